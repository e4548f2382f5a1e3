package waiting

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/sdk"
	"herald/tests/model/site"
)

func (d deployment) sending() (state sdk.Sending) {
	d.t.Helper()
	d.call("GET", "/sending", "").Decode(d.t, &state)

	return state
}

// flood sends ana each emails from each of n sources. source has the fields of a source, with %d for its number.
func (d deployment) flood(n, each int, source, fallback string) {
	for number := range n {
		item := fmt.Sprintf(`{"userId":"ana","message":"Flood",%s,%s}`, fmt.Sprintf(source, number), fallback)
		d.call("POST", "/notify/batch", `{"notifications":[`+strings.Join(slices.Repeat([]string{item}, each), ",")+`]}`)
	}
}

func TestAFloodOfManySmallSourcesIsASpikeThatOneDiscardEnds(t *testing.T) {
	for _, c := range []struct {
		name          string
		sources, each int
		source, all   string
	}{
		{"14 workspaces", 14, 40, `"workspace":"w%d","kind":"assigned"`, `"allWorkspaces":true,"kind":"assigned"`},
		{"14 kinds", 14, 40, `"workspace":"acme","kind":"k%d"`, `"workspace":"acme","allKinds":true`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{})
			d.Hold()
			d.notify(`"message":"Wanted","kind":"invoice"`, byEmail)
			d.flood(c.sources, c.each, c.source, byEmail)
			d.pass(time.Minute)

			total := c.sources * c.each

			wide := d.sending().Wide
			if len(wide) != 1 || !wide[0].Surge || wide[0].Burst.Count != total || wide[0].Waiting["email"] != total {
				t.Fatalf("want one spike of %d queued emails, got %+v", total, wide)
			}
			if !strings.Contains(d.Log(), "far more recipients than usual") {
				t.Error("the log does not warn of the flood")
			}

			d.call("POST", "/sending/discard", fmt.Sprintf(`{%s,"since":%d}`, c.all, wide[0].Burst.From))

			state := d.sending()
			queue := state.Channels["email"]

			if queue.Waiting-queue.Discarded != 1 || *queue.Flows[0].Kind != "invoice" || len(state.Wide) != 0 {
				t.Errorf("want only the invoice to be left, and to come first: %+v", state)
			}

			d.Release()
			d.pass(time.Minute)
			d.expectText(d.expectEmails(1)[0], "Wanted")
		})
	}
}

func TestAFloodOfMoreWorkspacesThanAreCountedIsASpike(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.flood(200, 3, `"workspace":"w%d","kind":"assigned"`, `"fallback":{"after":"1h","via":["email"]}`)
	d.pass(time.Minute)

	state := d.sending()
	if len(state.Wide) != 1 || !state.Wide[0].Surge || state.Wide[0].Count < 590 {
		t.Errorf("want one spike of about 600 recipients, got %+v", state.Wide)
	}

	for _, source := range state.Recent {
		if !strings.HasPrefix(*source.Workspace, "w") {
			t.Errorf("%q is listed as a workspace", *source.Workspace)
		}
	}
}

func TestDiscardedSourcesGiveWayToTheOthers(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.Hold()
	d.flood(14, 2, `"workspace":"w%02d","kind":"assigned"`, byEmail)
	d.pass(time.Minute)

	for _, source := range d.sending().Channels["email"].Flows {
		d.call("POST", "/sending/discard", fmt.Sprintf(`{"workspace":%q,"kind":"assigned"}`, *source.Workspace))
	}

	state := d.sending()
	queued := slices.DeleteFunc(state.Channels["email"].Flows, func(source sdk.Flow) bool { return source.Discarded })
	recent := slices.DeleteFunc(state.Recent, func(source sdk.RecentFlow) bool { return source.Discarded })

	if len(queued) != 4 || len(recent) != 4 || state.Channels["email"].Discarded != 20 {
		t.Errorf("want the four other sources, and 20 discarded emails: %+v", state)
	}
}

func TestDigestsWithOnlyDiscardedItemsLeaveAPausedQueue(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.Hold()
	d.notify(`"message":"Wanted","kind":"invoice"`, inEmailDigest)

	for _, user := range []string{"ana", "bo", "cy"} {
		d.call("PUT", "/users/"+user+"/contact", `{"email":"`+user+`@example.com"}`)
		d.call("POST", "/notify", `{"userId":"`+user+`","message":"Flood","kind":"assigned",`+inEmailDigest+`}`)
	}

	d.pass(time.Minute)
	d.pass(10 * time.Minute)

	if n := d.sending().Channels["email"].Waiting; n != 3 {
		t.Fatalf("%d digests are queued, want 3", n)
	}

	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"assigned"}`)
	d.Settle()

	if n := d.sending().Channels["email"].Waiting; n != 1 {
		t.Errorf("%d digests are still queued, want only the one with the invoice", n)
	}

	d.Release()
	d.pass(time.Minute)
	d.expectText(d.expectEmails(1)[0], "Wanted")
}
