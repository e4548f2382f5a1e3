package fallback

import (
	"math/rand/v2"
	"slices"
	"testing"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/testing/redistest"
)

// A waiting push gets a second entry when an urgent event joins its group. Both entries and their retries then run in
// a random order, and half of the attempts fail.
func TestUrgentEventSendsARetriedPushToEachDeviceOnce(t *testing.T) {
	t.Parallel()

	rdb := redistest.Start(t).Client()

	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 1))
		o := newOffice(t, rdb)
		o.must(rdb.FlushAll(t.Context()).Err())

		var got []string
		o.pager.respond = func(m delivery.Message) (outcomes []delivery.Outcome, _ error) {
			for _, device := range []string{"laptop", "phone"} {
				switch {
				case m.Receiver != "" && m.Receiver != device:
				case rng.IntN(2) == 0:
					outcomes = append(outcomes, delivery.Outcome{Receiver: device, Result: delivery.Retry})
				default:
					outcomes = append(outcomes, delivery.Outcome{Receiver: device, Result: delivery.Sent})
					got = append(got, device)
				}
			}

			return outcomes, nil
		}

		o.quiet = true
		waiting := o.sends(o.event("one", "normal", inAnHour).entry)
		urgent := o.event("two", "high", inADay)

		n, _, err := o.b.Boxes().Notification(t.Context(), "alice", urgent.id)
		o.must(err)
		content, err := delivery.Message{Frame: n.JSON}.Content()
		o.must(err)

		urge := delayed.Entry{UserID: "alice", Added: int64(urgent.id), Text: via.UrgeMark + inbox.CollapseName(content.CollapseKey)}
		for entries := []delayed.Entry{waiting, urge}; len(entries) > 0; {
			i := rng.IntN(len(entries))
			e := entries[i]
			entries = slices.Delete(entries, i, i+1)

			for _, next := range o.f.handle(t.Context(), e) {
				e.Text = next.Text
				entries = append(entries, e)
			}
		}
		o.f.handle(t.Context(), urgent.entry)

		slices.Sort(got)
		if !slices.Equal(got, []string{"laptop", "phone"}) {
			t.Errorf("seed %d: the push has reached %q", seed, got)
		}
	}
}
