package fallback

import (
	"context"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/queue/delayed"
)

// Reports returns what each of this node's channels has done. A queued channel reports for itself.
func (f *Fallback) Reports() map[string]delivery.Report {
	reports := map[string]delivery.Report{}
	for _, ch := range f.channels {
		if ch.here && !ch.Queued {
			reports[ch.Name] = ch.queue.Report()
		}
	}
	return reports
}

// Pools returns the slots of each of this node's channels. A queued channel has its own. The values are
// for the gateway's dashboard, and their type is not part of the API.
func (f *Fallback) Pools() (pools []any) {
	for _, ch := range f.channels {
		if ch.here && !ch.Queued {
			pools = append(pools, ch.queue.Pool())
		}
	}

	return pools
}

// heldPerShard bounds the work of Waiting.
const heldPerShard = 500

// Waiting returns, by channel and for all nodes, how many messages wait for their turn, for a retry or for their
// digest's window to close. atLeast reports that there were too many to count. It fails with
// redisx.ErrUnavailable.
func (f *Fallback) Waiting(ctx context.Context) (counts map[string]int64, atLeast bool, err error) {
	counts = map[string]int64{}
	for _, ch := range f.channels {
		if counts[ch.Name], err = ch.queue.Count(ctx); err != nil {
			return nil, false, err
		}
	}
	for _, q := range f.queues {
		texts, more, err := q.Held(ctx, heldPerShard)
		if err != nil {
			return nil, false, err
		}
		atLeast = atLeast || more
		for _, text := range texts {
			if w, ok := sendpolicy.ParseTimer(delayed.Entry{Text: text}); ok {
				counts[w.Channel]++
			} else if c, ok := sendpolicy.ParseEntry(text); ok {
				for _, name := range c.Via {
					counts[name]++
				}
			}
		}
	}
	return counts, atLeast, nil
}
