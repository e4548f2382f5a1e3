package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// A killed node's users are offline within 15 seconds, also for a program that reads only Redis.
func TestPresenceForgetsAKilledNode(t *testing.T) {
	t.Parallel()
	a, b, r := twoNodes(t)
	connectAs(t, a, "alice")
	connectAs(t, b, "alice")
	connectAs(t, b, "bob")
	ask := func() string { return a.Backend("POST", "/presence", `{"userIds":["bob","alice",7]}`).Body }
	const all = `{"results":[{"userId":"bob","online":true,"connections":1,"nodes":1},{"userId":"alice","online":true,"connections":2,"nodes":2},` +
		`{"userId":"7","online":false,"connections":0,"nodes":0}]}`
	eventually(t, all, func() bool { return ask() == all })
	b.Kill()
	killed := time.Now()
	const left = `{"results":[{"userId":"bob","online":false,"connections":0,"nodes":0},{"userId":"alice","online":true,"connections":1,"nodes":1},` +
		`{"userId":"7","online":false,"connections":0,"nodes":0}]}`
	eventually(t, left, func() bool { return ask() == left })
	eventually(t, "the dead node's entries to be removed", func() bool {
		return r.Client().Exists(t.Context(), "user:{bob}:presence").Val() == 0 && r.Client().HLen(t.Context(), "user:{alice}:presence").Val() == 1
	})
	t.Logf("forgotten after %v", time.Since(killed).Round(100*time.Millisecond))
}

func TestPresenceOfManyRefusesBadRequests(t *testing.T) {
	t.Parallel()
	g, r := node(t, "HERALD_API_KEYS=backend:"+gatewaytest.Key+",publisher:0123456789abcdef-publish:publish")
	many := `"u0"`
	for i := range 1000 {
		many += fmt.Sprintf(`,"v%d"`, i)
	}
	for body, detail := range map[string]string{
		`{}`: "userIds", `{"userIds":[]}`: "userIds", `{"userIds":"a"}`: "userIds", `{"userIds":["a",""]}`: "userIds[1]",
		`{"userIds":["a"],"x":1}`: "x", `{"userIds":[` + many + `]}`: "1000",
	} {
		if p := checkProblem(t, g.Backend("POST", "/presence", body), 400); !strings.Contains(p.Detail, detail) {
			t.Errorf("%.60s: %q does not name %s", body, p.Detail, detail)
		}
	}
	checkProblem(t, g.Do("POST", "/presence", `{"userIds":["a"]}`), 401)
	checkProblem(t, g.Do("POST", "/presence", `{"userIds":["a"]}`, "Authorization: Bearer 0123456789abcdef-publish"), 403)
	checkProblem(t, g.Backend("GET", "/presence", ""), 405)
	r.Stop()
	checkProblem(t, g.Backend("POST", "/presence", `{"userIds":["a","b"]}`), 503)
	r.Continue()
}

// Three idle nodes send Redis at most five commands a second each, whatever a script calls
// included. They have webhooks, and a fallback was handled before.
func TestIntegrationIdleNodesCostRedisNearlyNothing(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	var g *gatewaytest.Gateway
	for i := range 3 {
		g = gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_WEBHOOK_URL=http://127.0.0.1:1/", "HERALD_WEBHOOK_SECRET="+webhookSecret,
			"HERALD_WEBHOOK_EVENTS=notification.unacked,notification.read,notification.expired", "HERALD_REBALANCE=on")...)
		user := fmt.Sprint("user", i)
		g.PublishBody(`{"userId":"` + user + `","message":1,"fallback":{"after":"1s","via":["webpush"]}}`)
		connectAs(t, g, user) // an idle connection costs nothing
	}
	rdb := r.Client()
	elapsed := uptimeOf(t, g).start()
	// A node stores the counts of its publishes after ten seconds.
	eventually(t, "the end of the start, which is not idle", func() bool { return elapsed() >= 11*time.Second })
	began, before := time.Now(), processed(t, rdb)
	eventually(t, "ten idle seconds", func() bool { return time.Since(began) >= 10*time.Second })
	sent, length := processed(t, rdb)-before-1, time.Since(began) // without INFO
	perNode := float64(sent) / length.Seconds() / 3
	t.Logf("%.1f commands a second for each node", perNode)
	if perNode > 5 {
		t.Errorf("%d commands in %v:\n%s", sent, length, rdb.Info(t.Context(), "commandstats").Val())
	}
}

// processed returns how many commands Redis has run.
func processed(t *testing.T, rdb *redis.Client) (n int) {
	t.Helper()
	info, err := rdb.Info(context.Background(), "stats").Result()
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(info, "total_commands_processed:")
	_, _ = fmt.Sscanf(rest, "%d", &n)
	return n
}
