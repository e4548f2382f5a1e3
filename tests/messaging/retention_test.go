package messaging_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

const day = 24 * time.Hour

// history is a deployment whose Redis has a clock that the test moves.
type history struct {
	site
	server *redistest.Server
	clock  *redistest.Clock
}

func startHistory(t *testing.T, retention time.Duration) *history {
	t.Parallel()

	server, clock := redistest.StartWithClock(t)

	return &history{siteOn(t, server, server.Addr, "HERALD_LOG_RETENTION="+retention.String()), server, clock}
}

// restart moves the clock while no gateway runs.
func (h *history) restart(ahead, retention time.Duration) {
	h.Stop()
	h.clock.Set(ahead)
	h.site = siteOn(h.t, h.server, h.server.Addr, "HERALD_LOG_RETENTION="+retention.String())
}

func (h *history) keys(pattern string) []string {
	keys, err := h.rdb.Keys(h.t.Context(), pattern).Result()
	if err != nil {
		h.t.Fatal(err)
	}

	return keys
}

func TestListsEndSoonAfterTheRetention(t *testing.T) {
	const retention = 30 * day
	h := startHistory(t, retention)

	h.publish("a", `"userIds":["ana","bo"],"about":"issue:17"`)
	h.publish("b", `"userId":"ana","about":"issue:18"`)

	h.restart(retention-time.Hour, retention)
	h.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":2}`)
	h.Stop()

	for _, end := range []struct {
		pattern string
		after   time.Duration
	}{{"thing:*", day}, {"user:*:things", 3 * day}} {
		if len(h.keys(end.pattern)) == 0 {
			t.Fatalf("no key matches %s", end.pattern)
		}

		h.clock.Set(retention + end.after + 2*time.Hour)
		if keys := h.keys(end.pattern); len(keys) > 0 {
			t.Errorf("%v after the retention: %q", end.after, keys)
		}
	}
}

func TestRaisedRetentionExtendsTheLists(t *testing.T) {
	const raised = 60 * day
	h := startHistory(t, 7*day)

	h.call("POST", "/topics/watchers/members", `{"add":["cy"]}`)
	h.publish("a", `"userIds":["ana","bo"],"about":"issue:17"`)
	h.publish("b", `"topics":["watchers"],"about":"issue:17"`)
	h.awaitJobs()

	h.restart(day, raised)
	await.True(t, "the extension", func() bool {
		keys := slices.Concat(h.keys("*thing*"), h.keys("user:*:log"), h.keys("broadcast:*"))

		return !slices.ContainsFunc(keys, func(key string) bool {
			left := h.rdb.PTTL(t.Context(), key).Val()
			return left > day && left < raised-2*day
		})
	})

	h.restart(raised-day, raised)
	h.lists("/users/cy/inbox", "b")
	h.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":3}`)
	h.awaitJobs()
	for _, userID := range []string{"ana", "bo", "cy"} {
		h.lists("/users/"+userID+"/inbox", "")
	}
}

func TestSweepKeepsOnlyWhatIsScheduledFarAhead(t *testing.T) {
	const retention = 7 * day
	h := startHistory(t, retention)

	h.call("POST", "/topics/watchers/members", `{"add":["cy"]}`)
	h.publish("now", `"userId":"ana","about":"issue:17"`)
	h.publish("reminder", `"userId":"bo","about":"issue:17","delay":"600h"`)
	h.publish("job", `"topics":["watchers"],"about":"issue:17","delay":"600h"`)

	store := resources.NewFixed(h.server.Client(), inbox.Options{Budget: time.Minute, LogRetention: retention})
	sweepAt := func(ahead time.Duration, want string) {
		t.Helper()
		h.restart(ahead, retention)

		if _, err := store.Sweep(t.Context(), []string{"ana", "bo"}); err != nil {
			t.Fatal(err)
		}

		users, _, err := store.Members(t.Context(), notify.Thing{About: "issue:17"}, "")
		if got := strings.Join(users, " "); err != nil || got != want {
			t.Fatalf("after %v the thing lists %q, want %q: %v", ahead, got, want, err)
		}
	}
	sweepAt(retention-time.Hour, "ana bo")
	sweepAt(retention+day+2*time.Hour, "bo")
	if keys := h.keys("user:{ana}:things"); len(keys) > 0 {
		t.Errorf("the sweep has left %q", keys)
	}

	sweepAt(24*day, "bo")
	h.call("DELETE", "/notifications?about=issue:17", "", `{"recalled":2}`)
	h.lists("/users/bo/scheduled", "")
}
