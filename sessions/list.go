package sessions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

const listedBytes = 4 << 20 // of data, after which List returns sessions without

var listedChunk = 500 // sessions without data in one round trip; tests lower it

// List returns the live sessions of a user, newest first, without sliding them. Its time
// is proportional to their number. It returns about 4 MiB of data, of the sessions whose
// absolute expiry is last; the Data of the others is nil, and Peek returns it.
func (s *Store) List(ctx context.Context, userID string) ([]Session, error) {
	sessions, err := s.list(ctx, userID)
	if err != nil {
		return nil, fmt.Errorf("list sessions: %w", err)
	}
	return sessions, nil
}

func (s *Store) list(ctx context.Context, userID string) ([]Session, error) {
	if err := checkUser(userID); err != nil {
		return nil, err
	}
	handles, err := s.handles(ctx, userID)
	if err != nil {
		return nil, err
	}
	sessions := make([]Session, 0, len(handles))
	var dead []string
	for left := listedBytes; len(handles) > 0; {
		chunk, whole := min(max(left/MaxDataBytes, 1), len(handles)), "1"
		if left <= 0 {
			chunk, whole = min(listedChunk, len(handles)), "0"
		}
		answers := s.runEach(ctx, peekScript, handles[:chunk], func(string) []any { return []any{whole} })
		for i, answer := range answers {
			session, err := parse(handles[i], answer)
			switch {
			case errors.Is(err, ErrNotFound):
				dead = append(dead, handles[i])
				continue
			case err != nil:
				return nil, err
			case whole == "0":
				session.Data = nil
			}
			for name, value := range session.Data {
				left -= len(name) + len(value)
			}
			sessions = append(sessions, session)
		}
		handles = handles[chunk:]
	}
	s.unindex(ctx, userID, dead)
	slices.SortFunc(sessions, newestFirst)
	return sessions, nil
}

// handles returns the handles in a user's index, the last expiry first.
func (s *Store) handles(ctx context.Context, userID string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	list, err := s.rdb.ZRevRange(ctx, s.indexKey(userID), 0, -1).Result()
	if err != nil {
		return nil, redisx.Unavailable("sessions", err)
	}
	return list, nil
}

// unindex removes handles of sessions that have ended. An error is ignored: such handles are
// harmless, and Sweep finds them.
func (s *Store) unindex(ctx context.Context, userID string, handles []string) {
	if len(handles) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	_ = s.rdb.ZRem(ctx, s.indexKey(userID), redisx.AppendArgs(nil, handles)...).Err()
}

// runEach runs a script for each session within one budget.
func (s *Store) runEach(ctx context.Context, script *redisx.Script, handles []string, args func(handle string) []any) []*redis.Cmd {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	calls := make([]redisx.Call, len(handles))
	for i, h := range handles {
		calls[i] = redisx.Call{Keys: []string{s.sessionKey(h)}, Args: args(h)}
	}
	return redisx.RunEach(ctx, s.rdb, script.Script, calls)
}

// newestFirst orders by creation time, then by handle for a stable order.
func newestFirst(a, b Session) int {
	if c := b.CreatedAt.Compare(a.CreatedAt); c != 0 {
		return c
	}
	return strings.Compare(a.Handle, b.Handle)
}
