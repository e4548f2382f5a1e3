package waiting

import (
	"slices"
	"testing"
	"time"

	"herald/tests/model/site"
)

func TestACollapseKeyWorksWithinOneWorkspace(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	workspaces := []string{`null`, `"acme"`, `"beta"`}

	for range 2 {
		for _, workspace := range workspaces {
			d.notify(`"message":"Build failed","collapseKey":"build","workspace":`+workspace, byEmail)
		}

		d.pass(time.Minute)
	}

	var inbox struct {
		Items []struct{ CollapseKey, Workspace string }
	}
	d.User("ana", "GET", "/inbox", "").Decode(t, &inbox)

	want := []struct{ CollapseKey, Workspace string }{{"build", ""}, {"build", "acme"}, {"build", "beta"}}
	if !slices.Equal(inbox.Items, want) {
		t.Errorf("the inbox has %v, want %v", inbox.Items, want)
	}

	threads := map[string]int{}
	for _, m := range d.expectEmails(6) {
		threads[m.Header.Get("References")]++
	}

	for root, n := range threads {
		if n != 2 {
			t.Errorf("the thread %q has %d emails, want 2", root, n)
		}
	}
}
