package explain

import (
	"context"
	"slices"
	"sort"
	"strings"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/queue/delayed"
)

// A notification's message may be sent by the queue entry of an earlier one that it has replaced (inbox.Series).

// seriesOf returns the series of the notification with a frame, if that series includes the notification id.
func (e *Explainer) seriesOf(ctx context.Context, userID, frame string, id notify.ID) (*inbox.Series, error) {
	name := delivery.SeriesOf(frame)
	if name == "" {
		return nil, nil
	}

	return e.Broker.Boxes().Series(ctx, userID, name, id)
}

// maxSeriesEntries is how many queue entries of one step of a series are all given a forecast.
const maxSeriesEntries = 20

// thinSeries keeps only two entries of a step that has many: the first that still waits, and the newest. The entries
// must be sorted by age.
func (e *Explainer) thinSeries(ctx context.Context, f *facts, entries []delayed.Entry, trigger sendpolicy.Trigger) (kept []delayed.Entry) {
	steps := map[string][]delayed.Entry{}

	for _, stored := range entries {
		code, _, _ := strings.Cut(stored.Text, " ")
		steps[code] = append(steps[code], stored)
	}

	for code, step := range steps {
		if entry, _ := sendpolicy.ParseEntry(code); entry.Series == "" || len(step) <= maxSeriesEntries {
			delete(steps, code)
			continue
		}

		first := sort.Search(len(step)-2, func(i int) bool {
			pending, _ := e.pendingEntries(ctx, f, step[i:i+1], trigger) // the caller's own read reports a failure

			return slices.ContainsFunc(pending, func(m *sendpolicy.PendingMessage) bool { return m.Candidates[0].IsWaiting() })
		})
		kept = append(kept, step[first], step[len(step)-1])
	}

	for _, stored := range entries {
		if code, _, _ := strings.Cut(stored.Text, " "); steps[code] == nil {
			kept = append(kept, stored)
		}
	}

	return kept
}
