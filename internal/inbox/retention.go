package inbox

import (
	"context"
	"hash/maphash"
	"sync/atomic"
	"time"

	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// To report what the log's retention removes, a look (expiry.go) is planned for each period in
// which the user gets notifications: an hour, or a sixteenth of the retention if that is shorter.
// However many notifications there are, a user has one look for each period. It removes from the log
// what is older than the retention, so logs are stored for longer than that.

// retentionKeys names the keys of these looks. All of them are in the due zsets.
func retentionKeys(keys redisx.Keyspace) delayed.Keys {
	return delayed.Keys{Keyspace: keys, Queue: "retention"}
}

func (o *Options) period() time.Duration { return max(time.Second, min(time.Hour, o.stored()/16)) }

// period numbers the present period, by Redis's clock.
func (b *Boxes) period() int64 {
	now, known := b.node.LatestClock().At(time.Now())
	if !known {
		now = time.Now().UnixMilli()
	}
	return now / b.currentLimits().period().Milliseconds()
}

// LogLife returns how long notifications are stored: with Options.ExpiryEvents until they are
// reported, and as long again, in case that is late.
func (b *Boxes) LogLife() time.Duration { return b.currentLimits().logLife() }

func (o *Options) logLife() time.Duration {
	if o.ExpiryEvents == nil {
		return o.stored()
	}
	return o.stored() + o.reportMargin()
}

// reportMargin is how much longer a log must last so that its expired notifications can be reported.
func (o *Options) reportMargin() time.Duration { return 2 * (o.period() + expiryGrace) }

// planLooks plans the looks for drafts that have none in this period. Errors go to errs, by draft.
func (b *Boxes) planLooks(ctx context.Context, drafts []notify.Draft, places []int, errs []error) {
	period, list := b.period(), make([]delayed.Dated, len(places))
	for i, place := range places {
		list[i] = b.lookAfter(drafts[place].UserID, period)
	}
	keys := retentionKeys(b.o.Keys)
	for i, err := range keys.AddDated(ctx, b.rdb, list) {
		if errs[places[i]] = err; err == nil {
			b.expiries.planned.add(list[i].UserID, period)
		}
	}
}

func (b *Boxes) lookAfter(userID string, period int64) delayed.Dated {
	end := (period + 1) * b.currentLimits().period().Milliseconds()
	return delayed.Dated{UserID: userID, Added: end, Due: end + (b.Stored() + expiryGrace).Milliseconds()}
}

// expireOld is the delayed.Handle of these looks. One that was planned under a shorter retention comes too
// early, and hands over to the look of the next period.
func (b *Boxes) expireOld(ctx context.Context, e delayed.Entry) []delayed.Next {
	if e.Age < b.Stored() {
		look := b.lookAfter(e.UserID, e.Added/b.currentLimits().period().Milliseconds())
		if b.expiries.retention.AddDated(ctx, look) != nil {
			return []delayed.Next{{After: time.Second}}
		}
	}
	return b.expire(ctx, e)
}

// forgetLooks removes all that a user may have.
func (b *Boxes) forgetLooks(ctx context.Context, userID string) error {
	now := b.period()
	var list []delayed.Dated
	for period := now - b.LogLife().Milliseconds()/b.currentLimits().period().Milliseconds() - 1; period <= now; period++ {
		list = append(list, b.lookAfter(userID, period))
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	keys := retentionKeys(b.o.Keys)
	b.expiries.planned.forget(userID, now)
	return keys.ForgetDated(ctx, b.rdb, userID, list)
}

// plannedLooks remembers what this node has planned. It may forget something: to plan a look again
// changes nothing.
type plannedLooks struct {
	seed  maphash.Seed
	slots *[1 << 14]atomic.Uint64
}

func newPlannedLooks() plannedLooks {
	return plannedLooks{maphash.MakeSeed(), new([1 << 14]atomic.Uint64)}
}

func (p plannedLooks) slot(userID string, period int64) (slot *atomic.Uint64, hash uint64) {
	hash = maphash.Comparable(p.seed, struct {
		string
		int64
	}{userID, period})
	return &p.slots[hash%uint64(len(p.slots))], hash
}

func (p plannedLooks) has(userID string, period int64) bool {
	slot, hash := p.slot(userID, period)
	return slot.Load() == hash
}

func (p plannedLooks) add(userID string, period int64) {
	slot, hash := p.slot(userID, period)
	slot.Store(hash)
}

func (p plannedLooks) forget(userID string, period int64) {
	slot, hash := p.slot(userID, period)
	slot.CompareAndSwap(hash, 0)
}
