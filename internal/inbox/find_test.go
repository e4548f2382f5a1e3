package inbox_test

import (
	"testing"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

func TestASlowRecallFindsNothingThatWasPublishedAfterItBegan(t *testing.T) {
	t.Parallel()

	server, clock := redistest.StartWithClock(t)
	b := newNode(server.Client(), broker.Options{Budget: 2 * time.Hour})

	publishBoth := func() []broker.Receipt {
		plain, event := draft("ana", `1`), groupEvent("ana", "comments", "bo")
		plain.About, event.About = "issue:17", "issue:17"

		return publish(t, b, plain, event)
	}
	before := publishBoth()
	clock.Set(time.Hour)
	publishBoth()

	found, err := b.Boxes.Find(t.Context(), "ana", &notify.Selection{About: "issue:17"}, time.Now().Add(-30*time.Minute))
	if err != nil || len(found.Matches) != 2 || found.Matches[0].ID != before[0].ID || found.Matches[1] != (inbox.Match{ID: before[1].ID, Event: true}) {
		t.Errorf("found %+v, %v; want only %+v", found, err, before)
	}
}
