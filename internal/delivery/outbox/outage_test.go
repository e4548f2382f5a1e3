package outbox

import (
	"testing"
	"time"

	"herald/internal/testing/await"
)

const day = 24 * time.Hour

func TestItemIsRetriedAfterALongOutage(t *testing.T) {
	t.Parallel()

	for _, outage := range []time.Duration{36 * time.Hour, 6 * day} {
		f := startFrozen(t)
		r := receiver{answer: func(Item) Outcome { return Retry(errSlowDown, 0) }}
		b := New(f.rdb, "test", r.Send, Options{Budget: patience})
		add(t, b, "a", "1")

		f.advance(outage)
		f.server.FastForward(outage)
		if err := b.expire(t.Context(), shardOf("a")); err != nil { // as a paused node does
			t.Fatal(err)
		}
		if !f.server.Exists(b.itemsKey("a")) {
			t.Fatalf("the item is gone after %v", outage)
		}

		run(t, b)
		await.True(t, "an attempt", func() bool { return b.Stats().Retried+b.Stats().GivenUp > 0 })
		if b.Stats().GivenUp > 0 {
			t.Errorf("one failure after %v has ended the item", outage)
		}
	}
}

func TestWhatANewNodeGivesUp(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		item    Item
		outcome Outcome
		want    bool
	}{
		"few failures":      {Item{Age: 2 * day, Attempts: 3}, Retry(errSlowDown, 0), false},
		"a day of failures": {Item{Age: day, Attempts: 150}, Retry(errSlowDown, 0), true},
		"a pause":           {Item{Age: 6 * day}, Pause(errSlowDown, time.Hour), false},
		"a week":            {Item{Age: 7 * day}, Pause(errSlowDown, time.Hour), true},
	} {
		b := New(nil, "test", nil, Options{})
		if givenUp := b.judge(c.item, c.outcome) == 0; givenUp != c.want {
			t.Errorf("%s: given up: %t", name, givenUp)
		}
	}
}

func TestAttemptIsNotRepeatedAfterALostRenewal(t *testing.T) {
	t.Parallel()

	f := startFrozen(t)
	b := New(f.rdb, "test", nil, Options{Budget: patience})
	add(t, b, "a", "1")

	jobs, _, err := b.claim(t.Context(), shardOf("a"), 1)
	if err != nil || len(jobs) != 1 {
		t.Fatalf("%d jobs, %v", len(jobs), err)
	}

	owner := jobs[0].(*claim)
	owner.since = time.Time{}

	f.advance(b.o.Lease)
	timedOut := *owner
	timedOut.Renew(t.Context())

	for range 4 {
		f.advance(b.o.Lease / 3)
		owner.Renew(t.Context())
	}

	if f.untilDue(b, "a") <= 0 {
		t.Error("the queue is due during the attempt")
	}
}
