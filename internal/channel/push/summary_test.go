package push

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"herald/internal/delivery"
)

func TestADigestIsOneNotification(t *testing.T) {
	show := func(count int, frames ...string) notification {
		var p payload
		ch := NewChannel(func(_ context.Context, _ string, n Notification, _ ...string) ([]Outcome, error) {
			text := n.encode("https://example.com")
			if len(text) > maxPayload {
				t.Errorf("%d bytes", len(text))
			}
			return nil, json.Unmarshal(text, &p)
		}, nil)
		if _, err := ch.Send(t.Context(), delivery.Message{ID: 7, Frame: frames[0], Digest: &delivery.Digest{Window: 3, Count: count, Frames: frames}}); err != nil {
			t.Fatal(err)
		}
		return p.Notification
	}
	const newest = `{"message":{"title":"Ana","text":"See\nthis","url":"/post"}}`
	all, one := show(3, newest, `{"message":"Shipped"}`, `{"message":{"title":"Paid"}}`), show(1, newest)
	if all.Title != "Ana (+2)" || all.Body != "Ana: See this\nShipped\nPaid" || all.Navigate != "https://example.com/" || all.Data.ID != 0 || *all.Data.Digest != (summary{Window: 3, Count: 3}) {
		t.Errorf("%+v", all)
	}
	if one.Title != "Ana" || one.Navigate != "https://example.com/post" || one.Data.ID != 7 || one.Tag != all.Tag {
		t.Errorf("%+v", one)
	}
	long := `{"message":{"title":"` + strings.Repeat(`\"é`, 2000) + `"}}`
	if n := show(900, slices.Repeat([]string{long}, delivery.MaxDigest)...); !strings.HasSuffix(n.Title, "… (+899)") {
		t.Error(n.Title)
	}
}

func TestADigestNamesTheRangeOfItsIDs(t *testing.T) {
	frames := []string{
		`{"type":"notification","id":9,"prev":8,"ts":1,"message":1}`,
		`{"type":"notification","id":4,"prev":3,"ts":1,"message":1}`,
	}

	for _, want := range []summary{{Count: 2, First: 4, Last: 9}, {Count: 60, Last: 9}} {
		got := summaryOf(&delivery.Digest{Count: want.Count, Frames: frames})
		if *got != want {
			t.Errorf("got %+v, want %+v", *got, want)
		}
	}
}
