package app

import (
	"time"

	"herald/internal/base/capacity"
	"herald/internal/login"
	"herald/internal/stream"
)

// The names of the pools that HERALD_AUTH_CONCURRENCY limits.
const (
	loginChecksPool = "login-checks"
	newLoginsPool   = "new-logins"
)

func (s *loginSettings) pools(g *Gateway) []capacity.Pool {
	shared := capacity.Pool{
		Slots:     g.logins.Share(),
		Setting:   capacity.Setting{Name: "HERALD_AUTH_CONCURRENCY", Value: s.concurrency(), Max: login.MaxConcurrency, PerSlot: 2},
		Condition: "if your app can take the load",
	}

	checks := shared
	checks.Name = loginChecksPool
	checks.Problem = "Logouts come late"
	checks.Work = "checks of open connections"
	checks.Sample = func() capacity.Sample { return sampleLoginChecks(g.server.Streams, s.ttl()) }

	logins := shared
	logins.Name = newLoginsPool
	logins.Problem = "New logins wait"
	logins.Work = "logins"
	logins.Sample = g.logins.SampleNewLogins

	return []capacity.Pool{checks, logins}
}

// sampleLoginChecks samples the pool that rechecks the logins of open connections. The pool counts as being at its
// limit if a check is overdue by more than a tenth of the TTL, and by more than half a second.
func sampleLoginChecks(streams *stream.Streams, ttl time.Duration) capacity.Sample {
	stats := streams.LoginStats()

	s := capacity.Sample{Done: stats.Checked, Failed: stats.Failed}
	if stats.Late > max(ttl/10, 500*time.Millisecond) {
		s.Limit = capacity.Slots
		s.Wanted = float64(streams.CountLogins()) / ttl.Seconds()
	}

	return s
}

// loginHealth returns the field "login" of GET /health.
func loginHealth(reached []capacity.ReachedLimit) map[string]any {
	statuses := map[string]string{loginChecksPool: "late", newLoginsPool: "busy"}

	for _, c := range reached {
		if status, ok := statuses[c.Pool]; ok {
			return map[string]any{"status": status, "detail": c.Problem + ": " + c.Detail + "; " + c.Advice}
		}
	}

	return map[string]any{"status": "ok"}
}
