package logouts

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/auth"
	"herald/internal/base/wakeup"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// marks holds the values of a user's two marks. A missing mark is "".
type marks struct{ lasting, expiring string }

func (m marks) isErasure() bool { return strings.HasPrefix(m.expiring, erasureSign) }

func (m marks) logout() auth.Logout {
	if m == (marks{}) {
		return auth.Logout{}
	}

	seconds := max(keyschema.Number(m.lasting), keyschema.Number(m.expiring))

	return auth.Logout{Cutoff: time.Unix(seconds, 0), NeedsIssueTime: m.expiring != "" && !m.isErasure()}
}

// cachedMarks is valid only during one subscription, because the node may miss a logout between two.
type cachedMarks struct {
	logout       auth.Logout
	subscription int64
}

// Remember notes a logout that this node has heard.
func (s *Store) Remember(l Logout) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.rememberLocked(hashOf(l.UserID), auth.Logout{Cutoff: l.Cutoff, NeedsIssueTime: !l.Erasure})

	known := s.backend(l.UserID)
	if known != nil {
		s.setBackendLocked(l.UserID, *known)
	}
}

// ExpectMarks makes the node look up marks, although it has heard of no logout.
func (s *Store) ExpectMarks() { s.used.Store(true) }

func (s *Store) rememberLocked(hash string, l auth.Logout) {
	earlier, _ := s.recent.Get(hash)

	s.recent.Set(hash, earlier.Merge(l))
	s.used.Store(true)
}

// Recent returns what the node has learned of a user's logouts in the last minutes. It does not call Redis.
func (s *Store) Recent(userID string) auth.Logout {
	if !s.used.Load() {
		return auth.Logout{}
	}

	logout, _ := s.recent.Get(hashOf(userID))

	return logout
}

// AllowsTickets reports whether the user's resume tickets may be issued and accepted. A ticket does not say when it was
// issued, so none is accepted for as long as one from before the logout might be valid.
func (s *Store) AllowsTickets(userID string) bool {
	return s.upToDate() && time.Since(s.Recent(userID).Cutoff) > recentLife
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
	if s.refreshed.Load() == subscription {
		return nil
	}

	hasExpiring, err := s.readList(ctx, expiringListFamily, hashOf)
	if err != nil {
		return err
	}

	s.allCopied.Store(!hasExpiring)
	if hasExpiring {
		wakeup.Send(s.uncopied)
	}

	_, err = s.readList(ctx, ListFamily, func(hash string) string { return hash })
	if err != nil {
		return err
	}

	s.refreshed.Store(subscription)

	return nil
}

// readList remembers the logouts in a list, and reports whether it has any.
func (s *Store) readList(ctx context.Context, list *keyschema.Family, toHash func(entry string) string) (found bool, _ error) {
	var cursor uint64

	for {
		pageCtx, cancel := context.WithTimeout(ctx, s.timeout)
		entries, next, err := redisx.ZScan(pageCtx, s.rdb, list.Key(s.keys), cursor, "", s.pageSize)
		cancel()
		if err != nil {
			return false, redisx.Unavailable("read the recent logouts", err)
		}

		s.mu.Lock()
		for i := 0; i+1 < len(entries); i += 2 { // each entry is followed by its score
			s.rememberLocked(toHash(entries[i]), auth.Logout{Cutoff: time.Unix(keyschema.Number(entries[i+1]), 0)})
			found = true
		}
		s.mu.Unlock()

		cursor = next
		if cursor == 0 {
			return found, nil
		}
	}
}

// CheckUser fails with auth.ErrCredentials if a token on a user's route was logged out, and with redisx.ErrUnavailable
// if that cannot be told.
func (s *Store) CheckUser(ctx context.Context, p auth.Principal) error {
	logout, err := s.Lookup(ctx, p.UserID)
	if err != nil {
		return err
	}

	return p.CheckLogout(logout)
}

// Lookup returns which of a user's tokens were logged out.
func (s *Store) Lookup(ctx context.Context, userID string) (auth.Logout, error) {
	subscription := s.subscriptions.Load()

	if s.hears() && s.upToDate() {
		if !s.used.Load() {
			return auth.Logout{}, nil
		}

		// A logout that is newer than the cached marks is among the recent ones, which live longer than the cache.
		cached, ok := s.cached.Get(userID)
		if ok && cached.subscription == subscription {
			return cached.logout.Merge(s.Recent(userID)), nil
		}
	}

	found, err := s.read(ctx, []string{userID})
	if err != nil {
		return auth.Logout{}, err
	}

	logout := found[userID].logout()
	s.cached.Set(userID, cachedMarks{logout, subscription})

	return logout.Merge(s.Recent(userID)), nil
}

// LookupAll is Lookup for the users of a node that has just subscribed. The result lacks the users whose marks could
// not be read. It is empty while the node is unsubscribed, because the node would miss the next logout.
func (s *Store) LookupAll(ctx context.Context, userIDs []string) map[string]auth.Logout {
	if s.unsubscribed.Load() {
		return nil
	}

	all := make(map[string]auth.Logout, len(userIDs))

	if s.upToDate() && !s.used.Load() {
		for _, userID := range userIDs {
			all[userID] = auth.Logout{}
		}

		return all
	}

	found, _ := s.read(ctx, userIDs)
	for userID, m := range found {
		all[userID] = m.logout()
	}

	return all
}

// read returns the marks that it could read, and an error if it could not read all of them.
func (s *Store) read(ctx context.Context, userIDs []string) (found map[string]marks, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	// The expiring mark is read first, because it is removed only after the lasting one has been written.
	keys := make([]string, 0, 2*len(userIDs))
	for _, userID := range userIDs {
		keys = append(keys, expiringFamily.Of(s.keys, userID), s.lastingKey(userID))
	}

	replies := make([]*redis.StringCmd, len(keys))
	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.Get(ctx, keys[i]) })

	found = make(map[string]marks, len(userIDs))
	for i, userID := range userIDs {
		expiring, lasting := replies[2*i], replies[2*i+1]

		failure := cmp.Or(failureOf(expiring), failureOf(lasting))
		if failure != nil {
			err = redisx.Unavailable("look up a logout", failure)
			continue
		}

		found[userID] = marks{lasting: lasting.Val(), expiring: expiring.Val()}
	}

	return found, err
}

// failureOf returns a reply's error. A missing key is none.
func failureOf(reply *redis.StringCmd) error {
	if errors.Is(reply.Err(), redis.Nil) {
		return nil
	}

	return reply.Err()
}
