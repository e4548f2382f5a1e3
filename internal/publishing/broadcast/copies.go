package broadcast

import (
	"context"
	"math"
	"time"

	"golang.org/x/sync/errgroup"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// copy publishes copies as their recipients want them, and counts the new ones.
func (b *Broadcasts) copy(ctx context.Context, drafts []notify.Draft, copies []broker.Copy) ([]broker.Receipt, error) {
	receipts, err := withoutForeign(b.publisher.Copy(ctx, drafts, copies))
	var sum tally
	for _, r := range receipts {
		if !r.Repeated && (r.Err == nil || foreign(r.Err)) {
			sum.add(r)
		}
	}
	b.counts.delivered.Add(uint64(sum.delivered))
	b.counts.skipped.Add(uint64(sum.skipped))
	b.counts.failed.Add(uint64(sum.failed))
	return receipts, err
}

func (t *tally) add(r broker.Receipt) {
	switch {
	case r.Err != nil:
		t.failed++
	case r.Skip != 0:
		t.skipped++
	case r.ID != 0:
		t.delivered++
	}
}

// foreign reports whether a user's key holds something of another program. No retry would help, and that
// user must not hold up all others.
func foreign(err error) bool { return broker.Foreign(err) }

// withoutForeign returns the result of a publish without an error if only such users have failed.
func withoutForeign(receipts []broker.Receipt, err error) ([]broker.Receipt, error) {
	if !foreign(err) {
		return receipts, err
	}
	if receipts == nil { // on a Redis Cluster, when there was nobody else
		return []broker.Receipt{{Err: err}}, nil
	}
	for _, r := range receipts {
		if r.Err != nil && !foreign(r.Err) {
			return receipts, r.Err
		}
	}
	return receipts, nil
}

// skipBarred is the reason with which bar skips copies. Preferences never give it.
const skipBarred = notify.SkipQuiet

// wasMuted reports whether a score of a broker.Copy.Key is that of a copy which preferences have ruled out.
func wasMuted(score float64) bool {
	return notify.Skip(math.Round(8 * (score - math.Trunc(score)))).Muted()
}

// copyID returns the notification that a score of a broker.Copy.Key names; 0 for a skipped copy.
func copyID(score float64) notify.ID {
	if score != math.Trunc(score) {
		return 0
	}
	return notify.ID(score)
}

// revision is a copy that an edit or recall has not reached yet, or that a user lacks.
type revision struct {
	userID string
	id     notify.ID // 0: there is no copy
	of     *record
}

// concurrentRevisions returns how many changes of revise are in flight. More of them share a sync, but even a slow
// server must get through all within one timeout.
func (b *Broadcasts) concurrentRevisions() int {
	const timePerChange = 30 * time.Millisecond

	return min(max(8, int(b.o.Budget/timePerChange)), stepWeight/copyWeight)
}

// revise edits or recalls copies. One that is gone needs neither.
func (b *Broadcasts) revise(ctx context.Context, list []revision) error {
	var all errgroup.Group
	all.SetLimit(b.concurrentRevisions())
	for _, c := range list {
		if c.id == 0 {
			continue
		}
		all.Go(func() (err error) {
			if c.of.recalled {
				recall := inbox.CopyRecall{ID: c.id, OnlyEvent: c.of.onlyEvent, WholeGroup: c.of.wholeGroup, Trace: c.of.group, SentAt: c.of.at}
				err = b.broker.RecallCopy(ctx, c.userID, recall)
			} else {
				err = b.broker.Boxes().UpdateCopy(ctx, c.userID, c.id, c.of.draft.Message)
			}
			if foreign(err) {
				return nil
			}
			return err
		})
	}
	return all.Wait()
}
