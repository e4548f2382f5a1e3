package recipients

import (
	"fmt"
	"testing"

	"herald/internal/notify"
)

func TestTurningOffInGeneralKeepsWhatIsOnInBothPlaces(t *testing.T) {
	general, err := ParseDocument([]byte(`{"channels":{"comment.*":{"email":false},"comment.mention":{"email":true}}}`))
	if err != nil {
		t.Fatal(err)
	}

	for _, patterns := range []int{0, maxPatterns} {
		acme := Document{scoped: true}
		acme.set("*", Email, true)
		for i := range patterns {
			acme.set(fmt.Sprint("kind", i), Email, true)
		}

		for _, off := range general.turnedOffSince(&Document{}) {
			acme.clearOptIn(off)
		}

		if err := acme.checkSize(); err != nil {
			t.Errorf("beside %d patterns: %v", patterns, err)
		}

		choice := Choice{Document: general, workspaces: map[string]*Document{"acme": &acme}}
		for kind, want := range map[string]bool{"comment.new": false, "comment.mention": true, "invoice": true} {
			got := choice.forbids(notify.Labels{Kind: kind, Workspace: "acme"}, Email) == ""
			if got != want {
				t.Errorf("beside %d patterns: email for %s is %t", patterns, kind, got)
			}
		}
	}
}
