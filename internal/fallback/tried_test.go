package fallback

import (
	"slices"
	"strings"
	"testing"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

func TestADigestsResultMayArriveBeforeSendReturns(t *testing.T) {
	t.Parallel()

	const options = `"after":"1h","unless":"read","via":["webhook"],"digest":"1h"`

	// outcomes returns the positions of the events that are recorded as sent.
	outcomes := func(lastEvent func(o *office) event) (sent []int) {
		o := newOffice(t, redistest.Start(t).Client())
		o.b.MixKinds()

		first := o.eventOf("comment", "first", options)
		o.f.handle(o.Context(), first.entry)
		ids := []notify.ID{first.id, lastEvent(o).id}

		o.f.past = &history.Log{Keep: func(e history.Event) {
			if e.What == history.Outcome {
				sent = append(sent, slices.Index(ids, e.ID))
			}
		}}

		o.hook.respond = func(m delivery.Message) ([]delivery.Outcome, error) {
			o.eventOf("comment", "too late for the digest", options)
			o.f.Tried(o.Context(), "webhook", Attempt{UserID: "alice", ID: m.EventID(), Status: 200, Sent: true})

			return []delivery.Outcome{{Result: delivery.Sent}}, nil
		}

		o.f.handle(o.Context(), o.timer())
		slices.Sort(sent)

		return sent
	}

	// The result belongs to the event that heads the group in the digest, and the timeline shares it with the others.
	for name, c := range map[string]struct {
		lastEvent func(o *office) event
		head      int
	}{
		"not due":          {func(o *office) event { return o.eventOf("comment", "last", options) }, 1},
		"without fallback": {func(o *office) event { return o.eventOf("comment", "last", "") }, 1},
		"muted": {func(o *office) event {
			defer o.prefer("alice", `{"muted":["like"]}`)

			return o.eventOf("like", "last", options)
		}, 0},
	} {
		if got := outcomes(c.lastEvent); !slices.Equal(got, []int{c.head}) {
			t.Errorf("%s: the result is recorded for the events %v, want %d", name, got, c.head)
		}
	}
}

func TestADigestsResultIsNotForAnEventThatItsAttemptLeftOut(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())

	first := o.eventOf("comment", "first", `"after":"1h","unless":"read","via":["webhook"],"digest":"1h"`)
	o.f.handle(o.Context(), first.entry)
	last := o.eventOf("comment", "last", `"after":"1h","unless":"read","via":["pager"]`)
	o.f.handle(o.Context(), o.timer())
	stored := o.hook.take()[0]

	attempt, _, err := o.f.Refresh(o.Context(), "webhook", "alice", stored.EventID(), stored.Frame)
	o.must(err)

	sent := map[notify.ID]bool{}
	o.f.past = &history.Log{Keep: func(e history.Event) {
		if e.What == history.Outcome && !strings.Contains(e.Detail, sendpolicy.ForEarlierEvents) {
			sent[e.ID] = true
		}
	}}
	o.f.Tried(o.Context(), "webhook", Attempt{UserID: "alice", ID: stored.EventID(), Status: 200, Sent: true})

	shown := listing(attempt)
	if !sent[first.id] || sent[last.id] != strings.Contains(shown, "last") {
		t.Errorf("the digest shows %q; recorded as sent: the first event %t, the last %t", shown, sent[first.id], sent[last.id])
	}
}
