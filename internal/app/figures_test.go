package app_test

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// load is the part of a node's figures from which the dashboard computes its rates.
type load struct{ Published, Rejected, Delivered int }

func readAdmin(t *testing.T, g *apptest.Gateway, path string, body any) {
	t.Helper()

	admin := *g
	admin.URL = g.AdminURL
	admin.Do("GET", path, "").Decode(t, body)
}

// awaitLoad waits until the table of nodes, the charts and the metrics all have the figures.
func awaitLoad(t *testing.T, g *apptest.Gateway, step string, want load) {
	t.Helper()

	var table struct{ Nodes []struct{ Figures load } }
	var charts load
	reached := await.Within(time.Minute, func() bool {
		readAdmin(t, g, "/nodes.json", &table)
		readAdmin(t, g, "/stats.json", &charts)

		return table.Nodes[0].Figures == want && charts == want
	})
	if !reached {
		t.Fatalf("after %s, the table has %+v and the charts %+v, want %+v", step, table.Nodes[0].Figures, charts, want)
	}

	metrics := g.Metrics()
	for name, total := range map[string]int{
		"notifications_published": want.Published, "notifications_rejected": want.Rejected, "messages_delivered": want.Delivered,
	} {
		line := fmt.Sprintf("herald_%s_total %d\n", name, total)
		if !strings.Contains(metrics, line) {
			t.Fatalf("after %s, the metrics lack %s", step, line)
		}
	}
}

func userIDs(n int) string {
	var ids []string
	for i := range n {
		ids = append(ids, fmt.Sprintf(`"user%d"`, i))
	}

	return strings.Join(ids, ",")
}

// Ana has two connections, and has muted the kind "ad". Nobody else is connected.
func TestTheDashboardCountsNotificationsAndRejectionsApart(t *testing.T) {
	t.Parallel()
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, "REDIS_URL="+redistest.Start(t).URL(), "HERALD_PUBLISH_LIMIT=200/1h")...)

	succeed(t, g, "PUT", "/users/bo/contact", `{"email":"bo@example.com"}`)
	succeed(t, g, "PUT", "/users/ana/preferences", `{"muted":["ad"]}`)
	succeed(t, g, "POST", "/topics/team/members", `{"add":["ana","bo","cy"]}`)

	await.True(t, "the change of preferences to pass, which would count as delivered", func() bool {
		return !strings.Contains(g.Metrics(), "herald_messages_absent_total 0\n")
	})

	g.Open("ana", "ws", "")
	g.Open("ana", "events", "")

	const (
		single = `{"userId":"bo","message":1}`
		three  = `{"userIds":["ana","bo","cy"],"message":1}`
		topic  = `{"topics":["team"],"except":["cy"],"message":1}`
		later  = `{"userIds":["bo","cy"],"message":1,"delay":1}`
	)

	batch := func(items ...string) string { return `{"notifications":[` + strings.Join(items, ",") + `]}` }
	mixed := batch(single, three, `{"userId":"bo"}`)

	var total load
	for _, step := range []struct {
		name, path, body, key string
		status                int // default 200
		adds                  load
	}{
		{name: "a single send", body: single, adds: load{Published: 1}},
		{name: "userIds", body: three, key: "a", adds: load{Published: 3, Delivered: 2}},
		{name: "its retry", body: three, key: "a"},
		{name: "its key with another body", body: single, key: "a", status: 422, adds: load{Rejected: 1}},
		{name: "a batch with a mistake", path: "/notify/batch", body: mixed, key: "b", adds: load{Published: 4, Rejected: 1, Delivered: 2}},
		{name: "the batch's retry", path: "/notify/batch", body: mixed, key: "b"},
		{name: "a topic", body: topic, key: "c", adds: load{Published: 2, Delivered: 2}},
		{name: "the topic's retry", body: topic, key: "c"},
		{name: "a muted kind", body: `{"userIds":["ana","bo"],"kind":"ad","message":1}`, adds: load{Published: 1}},
		{name: "an ephemeral one", body: `{"userId":"ana","ephemeral":true,"message":1}`, adds: load{Published: 1, Delivered: 2}},
		{name: "an ephemeral broadcast", body: `{"topics":["team"],"ephemeral":true,"message":1}`, adds: load{Published: 1, Delivered: 2}},
		{name: "an announcement", body: `{"everyone":true,"message":1}`, adds: load{Published: 1, Delivered: 2}},
		{name: "one for tomorrow", body: `{"userId":"bo","message":1,"delay":86400}`},
		{name: "two that come due", body: later, key: "d", adds: load{Published: 2}},
		{name: "their retry", body: later, key: "d"},
		{name: "a live update", path: "/live", body: `{"about":"board","message":1}`},
		{name: "a bad live update", path: "/live", body: `{}`, status: 400},
		{name: "a body that is not JSON", body: `{`, status: 400, adds: load{Rejected: 1}},
		{name: "too many for the rate limit", body: `{"userIds":[` + userIDs(199) + `],"message":1}`, status: 429, adds: load{Rejected: 199}},
		{
			name: "an email-only one", adds: load{Published: 1},
			body: `{"userId":"bo","inbox":false,"message":{"title":"Receipt"},"fallback":{"after":1,"via":["email"]}}`,
		},
	} {
		var header []string
		if step.key != "" {
			header = []string{"Idempotency-Key: " + step.key}
		}

		response := g.Backend("POST", cmp.Or(step.path, "/notify"), step.body, header...)
		if response.Status != cmp.Or(step.status, http.StatusOK) {
			t.Fatalf("%s: %d %s", step.name, response.Status, response.Body)
		}

		total.Published += step.adds.Published
		total.Rejected += step.adds.Rejected
		total.Delivered += step.adds.Delivered
		awaitLoad(t, g, step.name, total)
	}

	g.Do("POST", "/notify", single, "Authorization: Bearer not-"+gatewaytest.Key)
	total.Rejected++
	awaitLoad(t, g, "a wrong key", total)

	awaitChannel(t, g, "email", "1 sent, 0 waiting, 0 failed, paused false", "")
}

// A connection that keeps sending simple requests bypasses the router.
func TestTheDashboardCountsWhatTheFastPathPublishesAndRejects(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "REDIS_URL="+redistest.Start(t).URL(), "HERALD_PUBLISH_LIMIT=150/1h")

	client := http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()

	for range 200 {
		request, err := http.NewRequestWithContext(t.Context(), "POST", g.URL+"/notify", strings.NewReader(`{"userId":"bo","message":1}`))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+gatewaytest.Key)
		request.Header.Set("Content-Type", "application/json")

		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, response.Body)
		_ = response.Body.Close()
	}

	awaitLoad(t, g, "200 requests", load{Published: 150, Rejected: 50})
}

func TestIntegrationTheDashboardCountsEachRecipientOfAPartlyFailedRequestOnce(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	g := apptest.Start(t, "REDIS_URL="+cluster.URL())

	const users = 30
	body := `{"userIds":[` + userIDs(users) + `],"message":1}`
	succeed(t, g, "POST", "/notify", body)
	awaitLoad(t, g, "a request for all shards", load{Published: users})

	cluster.Primaries[0].Kill()
	response := succeed(t, g, "POST", "/notify", body)
	stored := strings.Count(response.Body, `"id":`)
	if stored == 0 || stored == users {
		t.Fatalf("the request has not failed in part: %s", response.Body)
	}

	awaitLoad(t, g, "the death of a shard", load{Published: users + stored, Rejected: users - stored})
}

func TestAPollThatIsServedIsNotCountedAsAskedToRetry(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_CONNECT_RATE=1/1h")
	g.Open("ana", "ws", "")
	g.Open("bo", "poll", "")

	var stats struct {
		Limiters map[string]struct{ Denied int }
	}
	readAdmin(t, g, "/stats.json", &stats)

	if denied := stats.Limiters["connect-rate"].Denied; denied != 0 {
		t.Errorf("%d were asked to retry", denied)
	}
}
