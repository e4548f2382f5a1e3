package retention

import (
	"context"
	"encoding/json"
	"time"

	"herald/internal/redis/redisx"
)

// pendingChange is a lower retention or length that takes effect at the end of Grace.
type pendingChange struct {
	Version   int   `json:"v"`
	Retention int64 `json:"retention"` // ms
	Auto      bool  `json:"auto,omitempty"`
	Length    int   `json:"length"`
	Waited    int64 `json:"waited"` // ms
	At        int64 `json:"at"`     // the time up to which Waited is counted, in Unix ms by Redis's clock
}

func newPending(wanted Policy, now time.Time) pendingChange {
	return pendingChange{Version: 1, Retention: wanted.Duration.Milliseconds(), Auto: wanted.Auto, Length: wanted.Length, At: now.UnixMilli()}
}

// policy returns the pending policy, or the zero Policy if nothing is pending.
func (p pendingChange) policy() Policy {
	return Policy{Duration: time.Duration(p.Retention) * time.Millisecond, Auto: p.Auto, Length: p.Length}
}

// countedUpTo returns p with the time from p.At to now added to Waited. since is when this node started. Time before
// that is not counted, because it is possible that no node was running then. If two nodes do this at once, they store
// the same result, so no time is counted twice.
func (p pendingChange) countedUpTo(now, since time.Time) pendingChange {
	p.Waited += max(0, now.UnixMilli()-max(p.At, since.UnixMilli()))
	p.At = max(p.At, now.UnixMilli()) // never go back, although the clocks of a Cluster's primaries differ

	return p
}

// readPending reads the pending change. A damaged value counts as none, so the wait for Grace begins again.
func (s Store) readPending(ctx context.Context) (pendingChange, error) {
	return readJSON[pendingChange](ctx, s, pendingFamily.Key(s.Keys))
}

// writePending stores the pending change, and works when Redis is full. The zero value removes the key.
func (s Store) writePending(ctx context.Context, p pendingChange) error {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	key := pendingFamily.Key(s.Keys)
	if p == (pendingChange{}) {
		return s.Redis.Del(ctx, key).Err()
	}

	text, _ := json.Marshal(p) // numbers and booleans always encode

	return redisx.Insist(ctx, s.Redis, s.Redis.Set(ctx, key, string(text), 0))
}
