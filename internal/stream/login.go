package stream

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/notify"
)

// A connection that the app's login admitted expires when the cached result does. So the cache's age and
// the interval of checks do not add up.

const (
	loginChecks = 16              // the default of Options.LoginChecks
	loginRetry  = 2 * time.Second // the average pause after a connection's check has failed

	// rejectedCopyRetryMs is in the bye frame after the app has rejected a connection's cookies. No other 4001 has a
	// retry time, so it tells the client that a 401 for the browser's own cookies is a logout, and not an expiry.
	rejectedCopyRetryMs = 1000
)

// hasLogin reports whether the app's login has admitted a socket.
func hasLogin(sock *hub.Socket) bool {
	st, ok := sock.Data.(*stream)
	return ok && st.cookies() != ""
}

func (st *stream) cookies() string {
	if q := st.requests.Load(); q != nil {
		return q.cookies
	}
	return ""
}

// checkLogin closes a connection whose cookies the app has replaced or rejected, or takes for another user's. It
// returns false if that is not known; the connection then stays open.
func (s *Streams) checkLogin(ctx context.Context, batch []*hub.Socket) bool {
	sock := batch[0]
	if sock.Ended() {
		return true
	}
	st := sock.Data.(*stream)
	until, err := s.o.CheckLogin(ctx, sock.UserID, st.cookies())
	switch {
	case errors.Is(err, auth.ErrReplaced) && errors.Is(err, auth.ErrNoLogin):
		sock.Close(notify.CloseExpired, rejectedCopyRetryMs)
	case errors.Is(err, auth.ErrReplaced):
		sock.Close(notify.CloseExpired, 0) // the browser returns with its current cookies
	case errors.Is(err, auth.ErrCredentials):
		sock.Close(notify.CloseRevoked, 0)
	case err != nil:
		st.setExpiry(time.Now().Add(loginRetry/2 + rand.N(loginRetry)))
		s.loginsFailed.Add(1)
		return false
	case time.Until(until) <= 0: // the app is slow, or another node's clock is behind
		st.setExpiry(time.Now().Add(time.Second))
	default:
		st.setExpiry(until)
	}

	s.loginsChecked.Add(1)

	return true
}

// LoginStats describes the checks of open connections that the app's login has admitted.
type LoginStats struct {
	Checked uint64        // checks that had a result
	Failed  uint64        // checks that must be retried
	Late    time.Duration // for how long the first connection in the queue has been due
}

// LoginStats returns the counts since New.
func (s *Streams) LoginStats() LoginStats {
	stats := LoginStats{Checked: s.loginsChecked.Load(), Failed: s.loginsFailed.Load()}
	if sock := s.logins.first(); sock != nil {
		stats.Late = time.Since(sock.Data.(*stream).expiry())
	}

	return stats
}

// CountLogins returns how many open connections the app's login has admitted. It visits all connections.
func (s *Streams) CountLogins() (n int) {
	s.Hub.WithSession(recheckBatch, func(batch []*hub.Socket) bool {
		for _, sock := range batch {
			if hasLogin(sock) {
				n++
			}
		}

		return true
	})

	return n
}
