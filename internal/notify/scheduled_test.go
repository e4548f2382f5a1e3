package notify

import "testing"

func TestUnpackIgnoresFieldsOfLaterReleases(t *testing.T) {
	d, err := Unpack([]byte(`{"later":{"a":[1]},"kind":"k","type":"t","userId":"u"}` + "\n1\n"))
	if err != nil || d.Kind != "k" || d.UserID != "" || string(d.Message) != "1\n" {
		t.Errorf("%+v, %v", d, err)
	}
}

func TestUnpackRejectsDamagedEntries(t *testing.T) {
	for _, packed := range []string{"", "{}", "\n1", "[]\n1", "{\n1", `{"ttl":"1"}` + "\n1", `{"kind":1}` + "\n1"} {
		if d, err := Unpack([]byte(packed)); err == nil {
			t.Errorf("%q is read as %+v", packed, d)
		}
	}
}

func TestAPublisherCannotSendTheTraceParentAsAField(t *testing.T) {
	if r, err := ParseRequest([]byte(`{"userId":"u","message":1,"traceparent":"x"}`)); err == nil {
		t.Errorf("%+v", r)
	}
}

func TestSameTail(t *testing.T) {
	message := []byte("1")
	for _, c := range []struct {
		d    Draft
		same bool
	}{
		{Draft{Message: message, UserID: "other"}, true},
		{Draft{Message: message, Urgency: UrgencyHigh}, false},
		{Draft{Message: []byte("2")}, false},
		{Draft{}, false},
		{Draft{Message: message, Kind: "k"}, false},
		{Draft{Message: message, CollapseKey: "k"}, false},
		{Draft{Message: message, TraceParent: "p"}, false},
	} {
		if SameTail(&Draft{Message: message}, &c.d) != c.same {
			t.Errorf("%+v: want %t", c.d, c.same)
		}
	}
}
