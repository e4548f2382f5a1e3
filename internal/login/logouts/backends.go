package logouts

import (
	"context"
	"time"

	"herald/auth"
)

// Limit: While Redis is down, a node accepts a logged-out token on a backend's route if it has neither heard of the
// logout lately, nor checked that user's tokens before. Otherwise an outage would lock out every backend.

// retryDelay is the time between two lookups for a backend while they fail.
const retryDelay = time.Second

// backend is what a node knows about the logouts of a user whose token has scopes. It is never changed once stored,
// and it is kept when it is outdated, for use during an outage.
type backend struct {
	logout       auth.Logout
	subscription int64     // during which the last lookup began
	until        time.Time // when the next lookup is due
	failing      bool      // the last lookup has failed
}

// CheckBackend fails with auth.ErrCredentials if a token on a backend's route was logged out. A token without iat
// always passes. It calls Redis about once a minute for each user, and takes no lock in between.
func (s *Store) CheckBackend(ctx context.Context, p auth.Principal) error {
	if p.Issued.IsZero() {
		return nil
	}

	known := s.backend(p.UserID)
	if known != nil && s.isCurrent(known) {
		return p.CheckLogout(known.logout)
	}

	return p.CheckLogout(s.refreshBackend(ctx, p.UserID, known))
}

func (s *Store) isCurrent(b *backend) bool {
	return b.subscription == s.subscriptions.Load() && time.Until(b.until) > 0 && (b.failing || s.hears())
}

// refreshBackend looks up a user's marks. known may be nil.
func (s *Store) refreshBackend(ctx context.Context, userID string, known *backend) auth.Logout {
	subscription := s.subscriptions.Load()

	// While Redis hangs, only this request waits for it.
	if known != nil && known.failing && known.subscription == subscription {
		s.setBackend(userID, backend{subscription: subscription, until: time.Now().Add(s.timeout), failing: true})
	}

	logout, err := s.Lookup(ctx, userID)

	switch {
	case err == nil:
		return s.setBackend(userID, backend{logout: logout, subscription: subscription, until: time.Now().Add(cacheLife)})
	case known == nil: // the next request tries again, so that the token is checked as soon as Redis is back
		return s.Recent(userID)
	}

	return s.setBackend(userID, backend{subscription: subscription, until: time.Now().Add(retryDelay), failing: true})
}

func (s *Store) backend(userID string) *backend {
	value, _ := s.backends.Load(userID)
	known, _ := value.(*backend)

	return known
}

func (s *Store) setBackend(userID string, b backend) auth.Logout {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.setBackendLocked(userID, b)
}

// setBackendLocked adds the logouts that the node knows already to b, stores b, and returns its logout.
func (s *Store) setBackendLocked(userID string, b backend) auth.Logout {
	b.logout = b.logout.Merge(s.Recent(userID))

	earlier := s.backend(userID)

	switch {
	case earlier != nil:
		b.logout = b.logout.Merge(earlier.logout)
	case s.backendCount < maxCached:
		s.backendCount++
	default:
		s.backends.Clear()
		s.backendCount = 1
	}

	s.backends.Store(userID, &b)

	return b.logout
}
