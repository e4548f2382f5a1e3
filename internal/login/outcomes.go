package login

import (
	"log/slog"
	"sync/atomic"
	"time"

	"herald/internal/redis/redisx"
)

// outcome is how a lookup at the app has ended.
type outcome int

const (
	admitted outcome = iota
	refused
	redirected
	noID
	unreadable
	failed
	busy
)

const notLoggedIn = "HERALD_AUTH_URL names no user, so the request got 401"

var outcomeTexts = [...]struct {
	label, warning, advice string
	normal                 bool // many apps respond so to a visitor who is not logged in
}{
	admitted: {label: "admitted"},
	refused:  {label: "refused"},
	redirected: {"redirected", notLoggedIn,
		"redirects are not followed: if this visitor was logged in, check the URL's final slash; if the app redirects to HTTPS, set HERALD_AUTH_FORWARD=agent,address,proto", true},
	noID:       {"no_id", notLoggedIn, "if this visitor was logged in, check HERALD_AUTH_USER_PATH", true},
	unreadable: {"unreadable", notLoggedIn, "the route must respond with JSON that has the user id at HERALD_AUTH_USER_PATH", false},
	failed:     {"failed", "HERALD_AUTH_URL has failed", "requests get 503, and open connections stay", false},
	busy:       {"busy", "too many lookups are queued for HERALD_AUTH_URL", "if the app works, raise HERALD_AUTH_CONCURRENCY or make the route faster", false},
}

// outcomes counts outcomes, and warns of each at most once a minute.
type outcomes struct {
	log  *slog.Logger
	each [len(outcomeTexts)]struct {
		count atomic.Uint64
		due   redisx.Throttle
	}

	proven    atomic.Bool   // a user was admitted, so the settings were right
	streak    atomic.Uint64 // lookups that got 401 since then
	streakDue redisx.Throttle
}

func (s *outcomes) init(log *slog.Logger) {
	s.log, s.streakDue.Every = log, time.Minute
	for i := range s.each {
		s.each[i].due.Every = time.Minute
	}
}

// note no longer warns of a normal outcome once a user was admitted, which proves the settings right.
func (s *outcomes) note(o outcome, cause error) {
	n, text := s.each[o].count.Add(1), outcomeTexts[o]
	switch o {
	case admitted:
		s.noteAdmission()
	case refused, redirected, noID, unreadable:
		s.noteRefusal(o)
	}
	if cause == nil || text.normal && s.proven.Load() || !s.each[o].due.Allow() {
		return
	}
	s.log.Warn(text.warning, "error", cause, "times", n, "advice", text.advice)
}

// So many refusals in a row are more than a few visitors who are not logged in.
const (
	suspiciousAtFirst = 3
	suspiciousLater   = 100
)

func (s *outcomes) noteAdmission() {
	s.proven.Store(true)
	s.streak.Store(0)
}

func (s *outcomes) noteRefusal(o outcome) {
	n := s.streak.Add(1)
	if (n >= suspiciousLater || n >= suspiciousAtFirst && !s.proven.Load()) && s.streakDue.Allow() {
		s.log.Warn("HERALD_AUTH_URL admits nobody", "lookups", n, "last", outcomeTexts[o].label,
			"advice", "if these visitors were logged in, the app may need more than their cookies: see HERALD_AUTH_FORWARD in docs/login-cookies.md; behind a proxy, address, proto and host also need HERALD_TRUSTED_PROXIES")
	}
}

func (s *outcomes) counts() map[string]uint64 {
	counts := map[string]uint64{}
	for i, text := range outcomeTexts {
		counts[text.label] = s.each[i].count.Load()
	}
	return counts
}
