package year

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// site is a deployment. Its clocks move while no node runs, so each day begins with the start of a node, which does
// the daily cleanup and whatever has become due.
type site struct {
	t         *testing.T
	program   string
	redisURL  string
	primaries []*redis.Client
	clock     *redistest.Clock
	services  *services
	firstNoon time.Time

	day       int
	ahead     time.Duration // of the machine's clock
	retention int           // days
	node      *gatewaytest.Gateway
	starts    int
	requests  int
	knownKeys map[string]bool
}

// days returns a lifetime that ends in the nth night. All use is at noon, so no result depends on the machine's speed.
func days(n int) time.Duration { return time.Duration(24*n-12) * time.Hour }

func startSite(t *testing.T) *site {
	redistest.Program(t) // skips before the build

	s := &site{t: t, program: buildGateway(t), services: startServices(t), retention: firstRetention}
	s.knownKeys = map[string]bool{}
	s.firstNoon = time.Now().UTC().Truncate(24 * time.Hour).Add(36 * time.Hour)

	if redistest.Chosen() == redistest.Sharded {
		cluster, clock := redistest.StartClusterWithClock(t, 3)
		s.redisURL, s.clock = cluster.URL(), clock
		for _, primary := range cluster.Primaries {
			s.primaries = append(s.primaries, primary.Client())
		}

		return s
	}

	server, clock := redistest.StartWithClock(t)
	s.redisURL, s.clock = server.URL(), clock
	s.primaries = append(s.primaries, server.Client())

	return s
}

func buildGateway(t *testing.T) string {
	if *lastRelease {
		return gatewaytest.BuildWithClockIn(t, gatewaytest.LastRelease(t).Dir(t))
	}

	return gatewaytest.BuildWithClock(t)
}

func (s *site) now() time.Time { return time.Now().Add(s.ahead) }

func (s *site) beginDay(day int) {
	s.day = day
	s.startAt(s.firstNoon.AddDate(0, 0, day))
	s.awaitLog("janitor is done")
}

// startAt moves the clocks, starts a node, and waits for what has become due.
func (s *site) startAt(when time.Time) {
	// Rounded up: a day that began just before noon would span two hours, and some keys have an entry for each.
	ahead := time.Until(when).Truncate(time.Second) + time.Second
	s.services.advance(ahead - s.ahead)
	s.clock.Set(ahead)
	s.ahead = ahead

	s.startNode()
	s.awaitQueues()
}

func (s *site) settings() []string {
	settings := gatewaytest.Settings(s.redisURL,
		fmt.Sprint("CLOCK_AHEAD=", int64(s.ahead.Seconds())),
		fmt.Sprint("HERALD_LOG_RETENTION=", days(s.retention)),
		fmt.Sprint("HERALD_SESSION_TTL=", days(month+1)),
		fmt.Sprint("HERALD_SESSION_MAX_AGE=", days(month+1)),
		"HERALD_JANITOR=03:30",
		"HERALD_PUBLISH_LIMIT=10000/s",
	)

	return append(settings, s.services.settings...)
}

func (s *site) startNode() {
	s.starts++
	s.node = gatewaytest.Launch(s.t, s.program, s.settings()...)
	s.node.AwaitReady()
}

func (s *site) stopNode() {
	s.node.CloseIdleConnections()
	if code := s.node.Stop(); code != 0 {
		s.t.Fatalf("day %d: exit code %d\n%s", s.day, code, s.node.Log())
	}
}

func (s *site) restartWith(retention int) {
	s.stopNode()
	s.retention = retention
	s.startNode()
}

// confirmRetention deletes what a lower retention hides. The nodes of this test never run for the 24 hours after which
// they would.
func (s *site) confirmRetention() {
	trim := exec.CommandContext(s.t.Context(), s.program, "trim", "--yes")
	trim.Env = s.settings()

	if out, err := trim.CombinedOutput(); err != nil || !strings.Contains(string(out), "Deleted") {
		s.t.Fatalf("gateway trim: %v\n%s", err, out)
	}
}

// await polls until pending returns "".
func (s *site) await(pending func() string) {
	s.t.Helper()

	var what string
	done := await.Within(2*time.Minute, func() bool {
		what = pending()
		return what == ""
	})
	if !done {
		s.t.Fatalf("day %d: still waiting for %s\n%s", s.day, what, s.node.Log())
	}
}

func (s *site) awaitLog(text string) {
	s.await(func() string {
		if strings.Contains(s.node.Log(), text) {
			return ""
		}

		return "the log line " + text
	})
}

const firstDueQueue = `
for _, key in ipairs(redis.call('KEYS', ARGV[1])) do
  if redis.call('ZCOUNT', key, '-inf', ARGV[2]) > 0 then return key end
end
return ''`

// awaitQueues waits until no message is queued, and all that is due has been claimed.
func (s *site) awaitQueues() {
	limit := s.now().UnixMilli()

	s.await(func() string {
		for _, primary := range s.primaries {
			for _, args := range [][]any{{"*}:due*", limit}, {"delivery*:items", "+inf"}} {
				key, err := primary.Eval(s.t.Context(), firstDueQueue, nil, args...).Text()
				must(s.t, err)

				if key != "" {
					return key
				}
			}
		}

		return ""
	})
}

// call sends a request that must succeed. body may be nil.
func (s *site) call(method, path string, body any, header ...string) gatewaytest.Answer {
	s.t.Helper()
	s.requests++

	text := ""
	if body != nil {
		text = encode(s.t, body)
	}

	response := s.node.Do(method, path, text, header...)
	if response.Status >= 300 {
		s.t.Fatalf("day %d: %s %s %s: %d %s", s.day, method, path, text, response.Status, response.Body)
	}

	return response
}

func (s *site) backend(method, path string, body any) gatewaytest.Answer {
	s.t.Helper()
	return s.call(method, path, body, gatewaytest.BearerKey)
}

func (s *site) browser(u *user, method, path string, body any) gatewaytest.Answer {
	s.t.Helper()
	return s.call(method, path, body, u.session.Cookie(), s.node.Origin())
}
