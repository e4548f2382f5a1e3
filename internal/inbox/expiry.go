package inbox

import (
	"context"
	"errors"
	"sync"
	"time"

	"herald/internal/notify"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// The webhook notification.expired adds a Redis round trip to each publish with a ttl, and to a user's first
// publish in each hour.
//
// Limit: notification.expired does not report every unread notification that ends. It leaves out imported ones,
// those beyond HERALD_LOG_LENGTH, and those that auto deletes while Redis is too full to queue the event. To hear
// of unread notifications before they end, publish with a webhook fallback and "unless":"read".

// A look is a check of one user's inbox for expired notifications, at a planned time. With
// Options.ExpiryEvents, one is planned before a notification with a ttl is published. Scripts that
// find a notification expired while it was unread mark it so (tidy.lua). The look finds
// these marks, and the others that have expired, and stores the event. A look for a publish that has
// failed finds nothing.
//
// Separate looks find what is older than the log's retention: see retention.go.

// PublishTime is how long a publish may take after something was planned for it. A slot that is moving
// delays it most.
const PublishTime = redisx.MoveTime + 5*time.Second

// expiryGrace is how long after the end of a notification the look is: the publish may take as long.
const expiryGrace = PublishTime

// expiries plans looks and runs them.
type expiries struct {
	ttl       *delayed.Queue
	retention *delayed.Queue
	planned   plannedLooks
}

// newExpiries returns nil without Options.ExpiryEvents.
func (b *Boxes) newExpiries() *expiries {
	if b.o.ExpiryEvents == nil {
		return nil
	}
	// A look is due ten seconds after its publish at the earliest. Until then nodes tell each other.
	o := delayed.Options{Budget: b.o.Budget, Pending: time.Minute, Log: b.o.Log, Turn: b.o.Turn, While: b.keys.State}
	return &expiries{
		ttl: delayed.New(b.rdb, expiryKeys(b.o.Keys), b.expire, o), retention: delayed.New(b.rdb, retentionKeys(b.o.Keys), b.expireOld, o),
		planned: newPlannedLooks(),
	}
}

func expiryKeys(keys redisx.Keyspace) delayed.Keys {
	return delayed.Keys{Keyspace: keys, Queue: "expiry"}
}

// ReportExpired tells the backend what has expired unread, until ctx ends. Without
// Options.ExpiryEvents it returns at once.
func (b *Boxes) ReportExpired(ctx context.Context) {
	if b.expiries == nil {
		return
	}
	var other sync.WaitGroup
	other.Go(func() { b.expiries.retention.Run(ctx) })
	b.expiries.ttl.Run(ctx)
	other.Wait()
}

// LookForExpired makes ReportExpired look for what other nodes have published. It never blocks.
func (b *Boxes) LookForExpired() {
	if b.expiries != nil {
		b.expiries.ttl.Look()
		b.expiries.retention.Look()
	}
}

// ForgetExpiries removes the planned looks at a user's inbox. It fails with redisx.ErrUnavailable.
func (b *Boxes) ForgetExpiries(ctx context.Context, userID string) error {
	if b.expiries == nil {
		return nil
	}
	return errors.Join(b.expiries.ttl.Forget(ctx, userID), b.forgetLooks(ctx, userID))
}

// PlansExpiry reports whether a draft needs PlanExpiry before it is published.
func (b *Boxes) PlansExpiry(d *notify.Draft) bool {
	return b.expiries != nil && !d.Ephemeral && !d.NoBell && d.Skip == 0 && (b.endsByTTL(d) || !b.expiries.planned.has(d.UserID, b.period()))
}

// endsByTTL reports whether a draft expires before the log's retention ends it.
func (b *Boxes) endsByTTL(d *notify.Draft) bool {
	return d.TTL > 0 && d.TTL+expiryGrace < b.Stored()
}

// soon is the delay below which the other nodes must be told of a look: they read the times of all
// looks every minute.
const soon = 2 * time.Minute

// PlanExpiry plans the looks for drafts that are about to be published. It returns an error for each
// draft, or nil if there is nothing to plan.
func (b *Boxes) PlanExpiry(ctx context.Context, drafts []notify.Draft) []error {
	var list []delayed.Addition
	var places, others []int
	tell := false
	for i := range drafts {
		switch d := &drafts[i]; {
		case !b.PlansExpiry(d):
		case b.endsByTTL(d):
			list, places = append(list, delayed.Addition{UserID: d.UserID, Delay: d.TTL + expiryGrace}), append(places, i)
			tell = tell || d.TTL < soon
		default:
			others = append(others, i)
		}
	}
	if len(list)+len(others) == 0 {
		return nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	keys, errs := expiryKeys(b.o.Keys), make([]error, len(drafts))
	for i, err := range keys.Add(ctx, b.rdb, list) {
		errs[places[i]] = err
	}
	if tell {
		b.expiries.ttl.Look()
		b.o.ExpiryPlanned()
	}
	b.planLooks(ctx, drafts, others, errs)
	for i, err := range errs {
		if err != nil {
			errs[i] = redisx.Unavailable("plan the report of an expiry", err)
		}
	}
	return errs
}

// expire is delayed.Handle.
func (b *Boxes) expire(ctx context.Context, e delayed.Entry) []delayed.Next {
	if err := b.reportEnded(ctx, e.UserID, 0); err != nil {
		return []delayed.Next{{Text: e.Text, After: time.Second}}
	}

	return nil
}

// reportEnded stores the events about what has ended unread. It also ends the notifications up to an id.
func (b *Boxes) reportEnded(ctx context.Context, userID string, upTo notify.ID) error {
	op := &operation{b: b, userID: userID, upTo: upTo, outbox: b.o.ExpiryEvents}

	for {
		v, err := b.changeWithEvent(ctx, "report an expiry", b.scripts.expire, op, &op.expiryEvent, 1)
		if err != nil || len(v) == 0 || v[0] != "1" {
			return err
		}
	}
}
