package notify

import (
	"strings"
	"testing"
)

func TestFramesThatCoverTheInboxRejectFilters(t *testing.T) {
	filters := map[string]string{"workspace": `"acme"`, "workspaceId": `7`, "kinds": `["a"]`, "kind": `"a"`, "ids": `[3]`, "q": `"x"`}

	for _, kind := range []string{"read", "seen", "ack"} {
		for name, value := range filters {
			frame := `{"` + name + `":` + value + `,"type":"` + kind + `","upTo":9}`

			_, err := ParseClientFrame([]byte(frame))
			if err == nil || !strings.HasPrefix(err.Error(), name+" is not supported") {
				t.Errorf("%s: %v", frame, err)
			}
		}
	}

	if _, err := ParseClientFrame([]byte(`{"type":"read","after":5,"upTo":9}`)); err == nil {
		t.Error("a read frame ignores after")
	}
}

func TestFramesIgnoreFieldsThatNarrowNothing(t *testing.T) {
	for _, frame := range []string{
		`{"type":"read","upTo":9,"workspace":"","kinds":[ ],"ids":null,"id":0,"after":0,"requestId":"a"}`,
		`{"type":"state","id":9,"read":true,"workspace":"acme","kind":"a"}`,
		`{"type":"ping","workspace":"acme"}`,
	} {
		if _, err := ParseClientFrame([]byte(frame)); err != nil {
			t.Errorf("%s: %v", frame, err)
		}
	}
}
