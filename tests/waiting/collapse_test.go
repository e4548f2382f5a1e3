package waiting

import (
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"herald/tests/model/site"
)

var pushTag = regexp.MustCompile(`"tag":"[^"]+"`)

func TestACollapseKeyWorksWithinOneWorkspace(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.AddBrowser("ana")

	workspaces := []string{`null`, `"acme"`, `"beta"`}

	for range 2 {
		for _, workspace := range workspaces {
			d.notify(`"message":"Build failed","collapseKey":"build","workspace":`+workspace, `"fallback":{"after":30,"via":["email","webpush"]}`)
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

	tags := map[string]int{}
	for _, m := range d.Received() {
		if m.Channel == "webpush" {
			tags[pushTag.FindString(m.Text)]++
		}
	}

	for _, counts := range []map[string]int{threads, tags} {
		if !slices.Equal(slices.Collect(maps.Values(counts)), []int{2, 2, 2}) {
			t.Errorf("want two messages for each workspace, got %v", counts)
		}
	}
}
