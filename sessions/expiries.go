package sessions

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// expiriesChunk limits the handles of one pipeline. Each pipeline has the whole budget, so
// that many handles don't exceed it.
const expiriesChunk = 1000

// Ref names a session, and the user that a connection was opened for.
type Ref struct{ Handle, UserID string }

// PartialError means that some sessions could not be read, as when a part of a Redis Cluster does not respond. The
// results of those that are not Unknown are valid.
type PartialError struct {
	Unknown []int // indexes of the sessions that were not read
	Err     error // the cause
}

func (e *PartialError) Error() string {
	return fmt.Sprintf("some sessions were not read: %v", e.Err)
}

// Unwrap returns the cause.
func (e *PartialError) Unwrap() error { return e.Err }

// Expiries returns the expiry of each session, or the zero time if the session does not
// exist or the handle is malformed. A session never changes its user, so UserID is not
// compared. Expiries does not slide. A node uses it to re-check many sessions whose revocations
// it may have missed.
//
// Times are by this node's clock, late by at most the duration of the call. With a
// *PartialError the sessions that it does not list are valid.
func (s *Store) Expiries(ctx context.Context, refs []Ref) ([]time.Time, error) {
	expiries := make([]time.Time, len(refs))
	var unknown []int
	var failed error
	for from := 0; from < len(refs); from += expiriesChunk {
		to := min(from+expiriesChunk, len(refs))
		missed, err := s.expiries(ctx, refs[from:to], expiries[from:to])
		if err != nil {
			failed = err
		}
		for _, i := range missed {
			unknown = append(unknown, from+i)
		}
	}
	if failed == nil {
		return expiries, nil
	}
	return expiries, fmt.Errorf("expiries of sessions: %w", &PartialError{unknown, redisx.Unavailable("sessions", failed)})
}

// expiries stores its results in into, which must be as long as refs. It returns which it
// could not read.
func (s *Store) expiries(ctx context.Context, refs []Ref, into []time.Time) (missed []int, failed error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	var keys []string
	var of []int // the keys' refs
	for i, ref := range refs {
		if ValidHandle(ref.Handle) {
			keys, of = append(keys, s.sessionKey(ref.Handle)), append(of, i)
		}
	}
	left := make([]*redis.DurationCmd, len(keys))
	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) { left[i] = p.PTTL(ctx, keys[i]) })
	now := time.Now()
	for i, cmd := range left {
		switch d, err := cmd.Result(); {
		case err != nil:
			missed, failed = append(missed, of[i]), err
		case d > 0: // -2 means no key and -1 no expiry; every live session has one
			into[of[i]] = now.Add(d).UTC()
		}
	}
	return missed, failed
}
