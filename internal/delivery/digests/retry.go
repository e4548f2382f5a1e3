package digests

import (
	"context"
	"strings"

	"herald/internal/redis/redisx"
)

var retryScript = lua.Script("digest", "retry.lua")

// LockRetry locks a digest window, so that only one caller retries sending the digest. Call it before every attempt but
// the first, and in the lane InOrder before the first too. SettleAs and Advance release the lock.
// LockRetry returns false if another holder has the lock. The argument waiting
// lists the receivers that still needed the digest when the caller read State.Waiting. LockRetry also returns false if
// that list or the window's closing time has changed since.
func (s *Store) LockRetry(ctx context.Context, w Window, waiting []string, closes int64, holder string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	args := redisx.Values{"name": w.name(), "waiting": strings.Join(waiting, " "), "closes": decimal(closes), "holder": holder}
	locked, err := s.run(ctx, retryScript, w.UserID, args).Bool()

	return locked, failure("lock a digest", err)
}
