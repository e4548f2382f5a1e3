package fallback

import (
	"fmt"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/queue/delayed"
)

func TestAGroupsFallbackIsJudgedByItsNewestItem(t *testing.T) {
	const due, fields = time.Minute, `,"group":{"key":"g"},"fallback":{"after":60,"unless":"acked","via":["webpush"]}`
	for name, c := range map[string]struct {
		newest     time.Duration // after the first event
		acked      bool
		firstAcked bool
		recalled   bool
		late       time.Duration
		quiet      bool
		sent       bool
		next       string
	}{
		"offline":                       {newest: due - time.Millisecond, sent: true},
		"acknowledged":                  {newest: due - time.Millisecond, acked: true, firstAcked: true},
		"gone":                          {newest: time.Second, recalled: true},
		"offline since the first event": {newest: due - 5*time.Second, firstAcked: true, sent: true},
		"the ack may be on its way":     {newest: due - time.Millisecond, firstAcked: true, next: "[{60a10* f:1 2s}]"},
		"it has had time enough":        {newest: due + 2*ackTime - time.Millisecond, firstAcked: true, late: 2 * ackTime, sent: true},
		"quiet hours":                   {newest: due - time.Millisecond, quiet: true},
	} {
		t.Run(name, func(t *testing.T) {
			server, began := miniredis.RunT(t), time.Now().Add(-due)
			w := newWorldAt(t, server.Addr())
			w.quiet.Store(c.quiet)

			server.SetTime(began)
			first := w.store("alice", 1, fields)
			if c.firstAcked {
				w.ack(1, "phone", false)
			}

			if c.newest > due { // it has an entry of its own, so another event must be left for the first entry
				server.SetTime(began.Add(time.Second))
				w.store("alice", 3, fields)
			}

			server.SetTime(began.Add(c.newest))
			newest := w.store("alice", 2, fields)
			if c.acked {
				w.ack(2, "phone", false)
			}
			if c.recalled {
				w.must(w.b.Boxes().Recall(t.Context(), "alice", newest))
			}

			f := w.node()
			next := f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: "60a10* f:1", Added: int64(first), Age: due + c.late})
			if (len(next) > 0 || c.next != "") && fmt.Sprint(next) != c.next {
				t.Errorf("next is %v, want %q", next, c.next)
			}
			postponed := takePostponed(t, f)
			if c.quiet != (len(postponed) == 1 && postponed[0].Text == "60a10* 0 ") {
				t.Errorf("postponed %+v", postponed)
			}
			if (len(w.sent) > 0) != c.sent {
				t.Fatalf("%d messages", len(w.sent))
			}
			if c.sent {
				if got, want := <-w.sent, `push alice 2 "2" []`; got != want {
					t.Errorf("%s, want %s", got, want)
				}
			}
		})
	}
}
