package release

import (
	"strings"
	"testing"

	"herald/internal/base/duration"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// An update keeps the retention of the release, although today's gateway is not given the setting.
func TestUpdateKeepsTheRetentionOfADataDirectory(t *testing.T) { lastRelease(t, updateADirectory) }

func TestUpdateKeepsAYearOfHistory(t *testing.T) { lastRelease(t, updateAfterMonths) }

func updateADirectory(t *testing.T, r gatewaytest.Release) {
	daysBySetting := map[string]float64{"365d": 365, "": 90}

	for setting, days := range daysBySetting {
		env := gatewaytest.Settings("", dataSettings(t, t.TempDir())...)

		publishWithRetention(t, r, env, setting)
		expectHistory(t, env, days)
	}
}

func updateAfterMonths(t *testing.T, r gatewaytest.Release) {
	server, clock := redistest.StartWithClock(t)
	env := gatewaytest.Settings(server.URL(), gatewaytest.PatientWithRedis)

	publishWithRetention(t, r, env, "365d")
	clock.Set(300 * duration.Day)
	expectHistory(t, env, 365)
}

func publishWithRetention(t *testing.T, r gatewaytest.Release, env []string, retention string) {
	t.Helper()

	g := gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), append(env, "HERALD_LOG_RETENTION="+retention)...)
	g.AwaitReady()
	g.PublishBody(`{"userId":"ana","message":"before the update"}`)
	g.Stop()
}

// expectHistory starts today's gateway twice. If the release has left no record, the first start infers the
// retention, and the second reads what that has recorded.
func expectHistory(t *testing.T, env []string, days float64) {
	t.Helper()

	for range 2 {
		g := gatewaytest.Launch(t, gatewaytest.Build(t), env...)
		g.AwaitReady()
		g.PublishBody(`{"userId":"ana","message":"a publish trims the log"}`)

		if got := g.Metric("herald_log_retention_seconds") / duration.Day.Seconds(); got != days {
			t.Errorf("the retention is %g days, want %g", got, days)
		}
		if inbox := g.Backend("GET", "/users/ana/inbox", "").Body; !strings.Contains(inbox, "before the update") {
			t.Errorf("the release's notification is gone: %s", inbox)
		}
		g.Stop()
	}
}
