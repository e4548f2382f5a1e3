package logouts

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Remember notes a logout that this node has heard or read.
func (s *Store) Remember(l Logout) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.used.Store(true)
	s.recent.Set(l.UserID, later(l.Cutoff, s.Recent(l.UserID)))
}

// Recent returns the cutoff of a user's logout in the last minutes, or the zero time. It does not call Redis.
func (s *Store) Recent(userID string) time.Time {
	if !s.used.Load() {
		return time.Time{}
	}

	cutoff, _ := s.recent.Get(userID)

	return cutoff
}

// AllowsTickets reports whether the user's resume tickets may be issued and accepted. A ticket does not say when it was
// issued, so none is accepted for as long as one from before the logout might be valid.
func (s *Store) AllowsTickets(userID string) bool {
	return s.upToDate() && time.Since(s.Recent(userID)) > recentLife
}

// Subscribing must be called whenever the node has subscribed to Channel anew. Refresh must follow.
func (s *Store) Subscribing() {
	s.subscriptions.Add(1)
	s.unsubscribed.Store(false)
}

// Unsubscribed must be called when the node has lost its subscription to Channel.
func (s *Store) Unsubscribed() { s.unsubscribed.Store(true) }

// Starting reports whether the node has subscribed for the first time, and has yet to try Refresh.
func (s *Store) Starting() bool { return s.subscriptions.Load() > 0 && !s.attempted.Load() }

func (s *Store) upToDate() bool {
	subscription := s.subscriptions.Load()

	return subscription > 0 && s.refreshed.Load() == subscription
}

// Refresh reads the recent logouts, unless it has done so since the node last subscribed. Only one goroutine may call
// it.
func (s *Store) Refresh(ctx context.Context) error {
	defer s.attempted.Store(true)

	subscription := s.subscriptions.Load()

	for cursor := uint64(0); s.refreshed.Load() != subscription; {
		pageCtx, cancel := context.WithTimeout(ctx, s.timeout)
		entries, next, err := redisx.ZScan(pageCtx, s.rdb, recentFamily.Key(s.keys), cursor, "", s.pageSize)
		cancel()
		if err != nil {
			return redisx.Unavailable("read the recent logouts", err)
		}

		for i := 0; i+1 < len(entries); i += 2 { // each user is followed by the score
			s.Remember(Logout{entries[i], time.Unix(keyschema.Number(entries[i+1]), 0)})
		}

		cursor = next
		if cursor == 0 {
			s.refreshed.Store(subscription)
		}
	}

	return nil
}

// Cutoff returns the cutoff of the user's last logout, or the zero time if there was none in the last 30 days.
func (s *Store) Cutoff(ctx context.Context, userID string) (time.Time, error) {
	if s.hears() && s.upToDate() {
		if !s.used.Load() {
			return time.Time{}, nil
		}

		// A logout that is newer than the cached mark is among the recent ones, which live longer than the cache.
		mark, ok := s.cached.Get(userID)
		if ok {
			return later(mark, s.Recent(userID)), nil
		}
	}

	marks, err := s.read(ctx, []string{userID})
	if err != nil {
		return time.Time{}, err
	}

	s.cached.Set(userID, marks[userID])

	return later(marks[userID], s.Recent(userID)), nil
}

// Cutoffs is Cutoff for the users of a node that has just subscribed. The result lacks the users whose marks could not
// be read. It is empty while the node is unsubscribed, because the node would miss the next logout.
func (s *Store) Cutoffs(ctx context.Context, userIDs []string) map[string]time.Time {
	if s.unsubscribed.Load() {
		return nil
	}

	if !s.upToDate() || s.used.Load() {
		marks, _ := s.read(ctx, userIDs)

		return marks
	}

	none := make(map[string]time.Time, len(userIDs))
	for _, userID := range userIDs {
		none[userID] = time.Time{}
	}

	return none
}

// read returns the marks that it could read, and an error if it could not read all of them.
func (s *Store) read(ctx context.Context, userIDs []string) (marks map[string]time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = markFamily.Of(s.keys, userID)
	}

	replies := make([]*redis.StringCmd, len(keys))
	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.Get(ctx, keys[i]) })

	marks = make(map[string]time.Time, len(userIDs))
	for i, reply := range replies {
		switch {
		case reply.Err() == nil:
			marks[userIDs[i]] = time.Unix(keyschema.Number(reply.Val()), 0)
		case errors.Is(reply.Err(), redis.Nil):
			marks[userIDs[i]] = time.Time{}
		default:
			err = redisx.Unavailable("look up a logout", reply.Err())
		}
	}

	return marks, err
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}

	return b
}
