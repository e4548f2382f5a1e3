package limiter

import (
	"context"
	"fmt"
	"time"
)

// A request that is subject to several rate limits cannot be counted in all of their windows atomically, because on a
// Redis Cluster the windows are in different slots. So the caller reserves the request's cost in each window, and
// cancels all reservations if one limit denies it. Until a reservation is canceled, it can cause other requests to be
// denied, so call Check first if a denial is likely.

// Check decides on a cost as Allow does, but counts it neither in the window nor in Stats.
func (l *Limiter) Check(ctx context.Context, subject string, n int) Decision {
	return l.decideExactly(ctx, subject, -max(n, 0))
}

// Reserve is like Allow, but Cancel can take the cost back. The decision is not in Stats until you call Count.
func (l *Limiter) Reserve(ctx context.Context, subject string, n int) Decision {
	n = max(n, 0)

	d := l.decideExactly(ctx, subject, n)
	if d.Allowed && !d.FailedOpen && !l.limit.Off() {
		d.reserved = n
	}

	return d
}

// decideExactly decides by asking the window itself. Unlike Ask, it never uses the permits that a node takes in
// advance on a Redis Cluster. For a negative cost, it checks whether there is room for the absolute value, and counts
// nothing.
func (l *Limiter) decideExactly(ctx context.Context, subject string, cost int) Decision {
	switch {
	case l.limit.Off():
		return Decision{Allowed: true}
	case l.memory != nil:
		return l.decision(abs(cost), l.memory.ask(subject, cost))
	default:
		return l.decide(ctx, l.Key(subject), cost)
	}
}

func abs(n int) int { return max(n, -n) }

// Cancel takes back the cost that Reserve has counted for the subject. Call it at most once for each decision, and
// soon: in Redis, the cost can no longer be taken back once the window has gained 1,000 more entries. The cost also
// stays counted after an error.
func (l *Limiter) Cancel(ctx context.Context, subject string, d Decision) error {
	if d.reserved == 0 {
		return nil
	}

	if l.memory != nil {
		l.memory.refund(subject, d.Now, d.reserved)
		return nil
	}

	return l.cancelInRedis(ctx, l.Key(subject), d.Now, d.reserved)
}

// Revoke is like Cancel, but takes back n of the cost that Ask, Decide or Reserve has admitted. A cost that was paid with
// permits taken in advance, as on a busy Redis Cluster, stays counted, because it has no entry of its own.
func (l *Limiter) Revoke(ctx context.Context, subject string, n int, d Decision) error {
	if !d.Allowed || d.FailedOpen || l.limit.Off() {
		return nil
	}

	d.reserved = n

	return l.Cancel(ctx, subject, d)
}

func (l *Limiter) cancelInRedis(ctx context.Context, key string, admitted time.Time, cost int) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), l.budget)
	defer cancel()

	err := cancelScript.Run(ctx, l.window.rdb, []string{key}, admitted.UnixMicro(), cost).Err()
	if err != nil {
		return fmt.Errorf("cancel reservation: %w", err)
	}

	return nil
}

// Count adds a decision from Check or Reserve to Stats. It logs the decision if the request was allowed only because
// Redis did not respond.
func (l *Limiter) Count(d Decision) {
	l.count(d)
	l.CountFailedOpen(d)
}
