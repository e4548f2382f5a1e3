package explain

import (
	"strings"
	"testing"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

func TestAShortLineReadsAsAnOutcome(t *testing.T) {
	const at = 1_767_000_000_000

	for _, id := range []notify.ID{at - 600_000, at, at + 5} { // an id may be ahead of its time
		for _, want := range []inbox.Record{
			{Channel: "email", Address: "0123456789ab"},
			{Channel: "webpush", Subscription: "laptop"},
			{Channel: "webhook"},
		} {
			want.Outcome, want.At = inbox.DeliverySent, at
			line := lineOf(history.Event{
				At: time.UnixMilli(at), What: history.Outcome, Why: "sent", ID: id, Ref: want.Channel, Detail: want.Address + "\t" + want.Subscription,
			})

			e, ok := parseLine(line)
			if !ok || e.What != history.Outcome || e.Why != "sent" || e.ID != id || e.At.UnixMilli() != at || recordOf(e) != want {
				t.Errorf("%q reads as %+v, want %+v", line, e, want)
			}

			// Release 0.6.0 trims by the first two fields, and reads lines that have seven.
			if !strings.HasPrefix(line, "1\t1767000000000\t") || strings.Count(line, "\t") >= 6 {
				t.Errorf("release 0.6.0 would keep or misread %q", line)
			}
		}
	}
}
