package digests

import (
	"context"
	"strings"

	"herald/internal/redis/redisx"
)

var retryScript = lua.Script("digest", "retry.lua")

// LockRetry must precede each attempt after a window's first, and SettleAs releases the lock. It reports false if another
// holder is sending, or if waiting is no longer State.Waiting.
func (s *Store) LockRetry(ctx context.Context, w Window, waiting []string, holder string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	args := redisx.Values{"name": w.name(), "waiting": strings.Join(waiting, " "), "holder": holder}
	locked, err := s.run(ctx, retryScript, w.UserID, args).Bool()

	return locked, failure("lock a digest", err)
}
