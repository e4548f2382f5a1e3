package notify

import (
	"strings"
	"testing"
)

func TestAStoredFrameHasItsUrgencyWhateverItsTextsSay(t *testing.T) {
	const head = `{"type":"notification","id":2,"prev":1,"ts":2,`

	texts := []string{"", `,"urgency":"high"`, `\","urgency":"low",`, `,"message":`, `\`, "urgency"}

	for _, want := range []Urgency{UrgencyNormal, UrgencyLow, UrgencyHigh} {
		for _, text := range texts {
			drafts := []Draft{
				{Kind: text, CollapseKey: text, Workspace: text, About: text, Ref: text},
				{Group: &Group{Key: text, Actor: Actor{ID: text, Name: text, Avatar: text}}},
			}

			for _, d := range drafts {
				d.Urgency = want
				d.Message = []byte(`{"a":1,"urgency":"high","message":2}`)
				frame := string(AppendTail([]byte(head), &d))

				if got := UrgencyOf(frame); got != want {
					t.Errorf("%s has the urgency %v, want %v", frame, got, want)
				}
			}
		}
	}
}

func TestNormalAndEphemeralFramesNameNoUrgency(t *testing.T) {
	for _, d := range []Draft{{}, {Ephemeral: true, Urgency: UrgencyHigh}} {
		tail := string(AppendTail(nil, &d))

		if strings.Contains(tail, "urgency") {
			t.Errorf("%+v has the tail %s", d, tail)
		}
	}
}
