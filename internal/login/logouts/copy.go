package logouts

import (
	"context"
	"time"

	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/redis/janitor"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// copyRetry is the time until Run tries again after a failure, or looks again for nodes of 0.14.0.
var copyRetry = retry.Backoff{Initial: 2 * time.Second, Max: 5 * time.Minute}

// clockMargin allows for a node whose clock is behind.
const clockMargin = time.Minute

// Run gives each expiring mark a lasting copy, until ctx ends. It scans for them after a new subscription, unless there
// was no logout since the last scan. Once no node of 0.14.0 runs, it removes the expiring marks of erasures.
func (s *Store) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.uncopied:
		}

		kept, err := s.copyNew(ctx)

		for failures := 0; err != nil || kept; {
			if err != nil {
				failures++
			}

			if !redisx.Sleep(ctx, copyRetry.Delay(failures)) {
				return
			}

			if err != nil {
				kept, err = s.copyNew(ctx)
			} else if s.allNew(ctx) {
				kept, err = s.CopyAll(ctx)
			}
		}

		s.allCopied.Store(true)
	}
}

// Copy gives a user's expiring mark a lasting copy. Call it for each logout that a node of 0.14.0 may have made.
func (s *Store) Copy(ctx context.Context, userID string) error {
	kept, err := s.copy(ctx, []string{userID}, false)
	if kept {
		wakeup.Send(s.uncopied)
	}

	return err
}

// copyNew is CopyAll, unless there was no logout since the last scan.
func (s *Store) copyNew(ctx context.Context) (kept bool, _ error) {
	readCtx, cancel := context.WithTimeout(ctx, 2*s.timeout)
	defer cancel()

	newest, err := s.rdb.ZRangeWithScores(readCtx, expiringListFamily.Key(s.keys), -1, -1).Result()
	if err != nil || len(newest) == 0 {
		return false, err
	}

	copied := s.rdb.Get(readCtx, copiedFamily.Key(s.keys)).Val() // a failure only costs a scan
	if int64(newest[0].Score) < keyschema.Number(copied) {
		return false, nil
	}

	return s.CopyAll(ctx)
}

// CopyAll gives every expiring mark a lasting copy, and removes those of erasures. It reports whether it has kept one
// of those for a node of 0.14.0.
func (s *Store) CopyAll(ctx context.Context) (kept bool, _ error) {
	began := time.Now()
	removes := s.allNew(ctx)
	options := janitor.Options{Budget: s.timeout, Step: 1000, Pause: time.Millisecond}

	err := janitor.ScanReachable(ctx, s.rdb, expiringFamily.Key(s.keys, "*"), options, func(keys []string) error {
		var userIDs []string
		for _, key := range keys {
			userID, _, ok := s.keys.CutUserKey(key)
			if ok {
				userIDs = append(userIDs, userID)
			}
		}

		keptHere, err := s.copy(ctx, userIDs, removes)
		kept = kept || keptHere

		return err
	})
	if err != nil || kept {
		return kept, err
	}

	return false, s.noteCopied(ctx, began.Add(-clockMargin))
}

// noteCopied stores that every logout before a time has its lasting mark.
func (s *Store) noteCopied(ctx context.Context, before time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	err := raiseScript.Run(ctx, s.rdb, []string{copiedFamily.Key(s.keys)}, before.Unix()).Err()

	return redisx.Wrap("note that logouts were copied", err)
}

// copy is CopyAll for some users. It removes the marks of erasures only if removes is set.
func (s *Store) copy(ctx context.Context, userIDs []string, removes bool) (kept bool, _ error) {
	found, err := s.read(ctx, userIDs)
	if err != nil {
		return false, err
	}

	for userID, m := range found {
		if keyschema.Number(m.expiring) > keyschema.Number(m.lasting) {
			_, err = s.storeLasting(ctx, Logout{UserID: userID, Cutoff: m.logout().Cutoff}, time.Now())
		}

		if err == nil && m.isErasure() && removes {
			err = s.forget(ctx, userID)
		}

		if err != nil {
			return false, err
		}

		kept = kept || (m.isErasure() && !removes)
	}

	return kept, nil
}

// forget removes an erased user's ID. The mark goes last, because a retry finds the user by it.
func (s *Store) forget(ctx context.Context, userID string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*s.timeout)
	defer cancel()

	err := s.rdb.ZRem(ctx, expiringListFamily.Key(s.keys), userID).Err()
	if err == nil {
		err = forgetScript.Run(ctx, s.rdb, []string{expiringFamily.Of(s.keys, userID)}).Err()
	}

	return redisx.Wrap("remove an erased user's logout", err)
}

// QueueRaise queues the write of a lasting mark's value, which never moves the cutoff back.
func QueueRaise(ctx context.Context, p redisx.Pipeline, key, value string) {
	raiseScript.Eval(ctx, p, []string{key}, keyschema.Number(value))
}
