package server

import (
	"errors"
	"sync/atomic"
	"time"

	"herald/internal/redis/redisx"
	"herald/sessions"
)

// Among up to four session cookies of the same name, the live one counts. /ws and /events retry an unknown session
// once after 100 ms, in case the login has only just happened. Another program's session counts as deleted if it
// loses its user or disappears before its last known expiry. Its push subscription checks that before each message,
// and whenever half of the remaining lifetime has passed.

// cookieReasons are the reasons why a session cookie is refused, for the log and the metrics. A
// client gets the same 401 for all of them. The first that matches an error counts.
var cookieReasons = [...]struct {
	err          error
	name, advice string
}{
	{sessions.ErrSignature, "signature", "HERALD_SESSION_SECRETS must have the secret with which the app signs"},
	{sessions.ErrMalformed, "malformed", "another program's cookie may have the same name: see HERALD_SESSION_COOKIE"},
	{sessions.ErrNotJSON, "not_json", "the gateway reads only JSON sessions: for others, such as PHP's, set HERALD_AUTH_URL instead of HERALD_SESSION_FORMAT"},
	{sessions.ErrNoUser, "no_user", "the visitor has not logged in, or the app writes the user's id elsewhere: see HERALD_SESSION_USER_PATH"},
	{sessions.ErrNotFound, "ended", "the session has expired or was revoked, or is in another Redis or database; for another program's, see HERALD_SESSION_PREFIX"},
}

// cookieRefusals counts refused session cookies by reason, and logs each reason at most once
// a minute.
type cookieRefusals [len(cookieReasons)]struct {
	count atomic.Uint64
	log   redisx.Throttle
}

func newCookieRefusals() *cookieRefusals {
	r := new(cookieRefusals)
	for i := range r {
		r[i].log.Every = time.Minute
	}
	return r
}

// refusedCookie notes why credentials were refused, if a session cookie was the reason.
func (s *Server) refusedCookie(err error) {
	for i, reason := range cookieReasons {
		if !errors.Is(err, reason.err) {
			continue
		}
		r := &s.cookieRefusals[i]
		if n := r.count.Add(1); r.log.Allow() {
			s.o.Log.Info("rejected a session cookie", "reason", reason.name, "times", n, "advice", reason.advice)
		}
		return
	}
}

// unreadCookies notes a request whose only credentials may be cookies that the gateway does not read.
func (s *Server) unreadCookies() {
	if s.unreadLog.Allow() {
		s.o.Log.Info("rejected a request that has cookies, but no session cookie", "expected", s.o.Cookie,
			"advice", "if this visitor was logged in, set HERALD_AUTH_URL or HERALD_SESSION_FORMAT, or check HERALD_SESSION_COOKIE and the cookie's Domain and Path")
	}
}

// byReason returns the counts by the reason label of the metric.
func (r *cookieRefusals) byReason() map[string]uint64 {
	counts := map[string]uint64{}
	for i, reason := range cookieReasons {
		counts[reason.name] = r[i].count.Load()
	}
	return counts
}
