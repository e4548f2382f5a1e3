package app_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const unconfirmedError = `"error":"unconfirmed"`

// retryNodes are two nodes of one deployment. Each write through stalled is stored, but gets 503 unconfirmed, because
// that node waits for replicas that don't exist.
type retryNodes struct {
	t                *testing.T
	stalled, healthy *apptest.Gateway
}

func startRetryNodes(t *testing.T, settings ...string) retryNodes {
	return retryNodes{
		t:       t,
		stalled: apptest.Start(t, append([]string{"HERALD_WAIT_REPLICAS=5", "HERALD_WAIT_TIMEOUT=10ms"}, settings...)...),
		healthy: apptest.Start(t, settings...),
	}
}

func (n retryNodes) expectUnconfirmed(body string, header ...string) {
	n.t.Helper()
	expectAnswer(n.t, postNotification(n.stalled, body, header...), 503, unconfirmedError)
}

func (n retryNodes) expectAccepted(body string, header ...string) gatewaytest.Answer {
	n.t.Helper()

	response := postNotification(n.healthy, body, header...)
	expectAnswer(n.t, response, 200, `{"ok":true`)

	return response
}

func (n retryNodes) expectStored(userID string, want int) {
	n.t.Helper()

	if got := storedFor(n.t, n.healthy, userID); got != want {
		n.t.Errorf("%s has %d notifications, want %d", userID, got, want)
	}
}

// postNotification sends a request or a batch. It uses the default API key unless header begins with another credential.
func postNotification(g *apptest.Gateway, body string, header ...string) gatewaytest.Answer {
	path := "/notify"
	if strings.HasPrefix(body, `{"notifications"`) {
		path += "/batch"
	}

	if len(header) > 0 && strings.HasPrefix(header[0], "Authorization") {
		return g.Do("POST", path, body, header...)
	}

	return g.Backend("POST", path, body, header...)
}

func storedFor(t *testing.T, g *apptest.Gateway, userID string) int {
	var export struct {
		Inbox struct{ NotificationsEverStored int }
	}
	g.Backend("GET", "/users/"+userID+"/export", "").Decode(t, &export)

	return export.Inbox.NotificationsEverStored
}

func remainingOf(response gatewaytest.Answer) int {
	remaining, _ := strconv.Atoi(response.Header.Get("X-RateLimit-Remaining"))

	return remaining
}

func onServerAndCluster(t *testing.T, test func(t *testing.T, redisURL string)) {
	t.Run("server", func(t *testing.T) {
		t.Parallel()
		test(t, redistest.StartAlone(t).URL())
	})
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		test(t, redistest.StartCluster(t, 3, false).URL())
	})
}

func TestRetryWithoutKeyCompletesTheFirstRequest_Race(t *testing.T) {
	t.Parallel()

	// W stands for the name of the way, which is also its user, topic or kind.
	const single = `{"userId":"W","message":1}`

	ways := map[string]struct {
		body string
		cost int
		list string // a path whose response has the text below once for each notification; "": the inbox
		text string
	}{
		"single":    {body: single, cost: 1},
		"workspace": {body: `{"userId":"W","message":1,"workspace":"acme","ttl":600}`, cost: 1},
		"group":     {body: `{"userId":"W","message":1,"group":{"key":"g"}}`, cost: 1},
		"collapse":  {body: `{"userId":"W","message":1,"collapseKey":"c"}`, cost: 1},
		"emailonly": {body: `{"userId":"W","message":1,"inbox":false,"email":{"text":"Hi"},"fallback":{"after":"1h","via":["email"]}}`, cost: 1},
		"many":      {body: `{"userIds":["a","W","b"],"message":1}`, cost: 3},
		"batch":     {body: batchOf(single), cost: 1},
		"mixed":     {body: batchOf(`{"userId":"a","message":1,"delay":600}`, single), cost: 2},
		"due":       {body: `{"userId":"W","message":1,"deliverAt":"2020-01-01T00:00:00Z"}`, cost: 1},
		"scheduled": {body: `{"userId":"W","message":1,"delay":600}`, cost: 1, list: "/users/W/scheduled", text: `"deliverAt"`},
		"topic":     {body: `{"topics":["W"],"message":1,"kind":"W"}`, cost: 1, list: "/broadcasts?state=all", text: `"kind":"W"`},
		"everyone":  {body: `{"everyone":true,"message":1,"kind":"W","delay":600}`, cost: 1, list: "/broadcasts?state=all", text: `"kind":"W"`},
	}

	onServerAndCluster(t, func(t *testing.T, redisURL string) {
		smtp := mailtest.StartMock(t, mailtest.MockOptions{})
		nodes := startRetryNodes(t, mailSettings("smtp://"+smtp.Addr, "REDIS_URL="+redisURL, "HERALD_PUBLISH_LIMIT=10000/1h")...)
		remaining := 10000

		for name, way := range ways {
			named := func(text string) string { return strings.ReplaceAll(text, "W", name) }
			count := func() int {
				if way.list == "" {
					return storedFor(t, nodes.healthy, name)
				}

				return strings.Count(nodes.healthy.Backend("GET", named(way.list), "").Body, named(way.text))
			}

			nodes.expectUnconfirmed(named(way.body))
			nodes.expectUnconfirmed(named(way.body))

			for accepted := 1; accepted <= 2; accepted++ {
				response := nodes.expectAccepted(named(way.body))
				await.Within(10*time.Second, func() bool { return count() >= accepted }) // one that is due takes a moment

				if got := count(); got != accepted {
					t.Errorf("%s: %d notifications after %d accepted requests", name, got, accepted)
				}
				if charged := remaining - remainingOf(response); charged != way.cost {
					t.Errorf("%s: accepted request %d and its attempts cost %d", name, accepted, charged)
				}
				remaining = remainingOf(response)
			}
		}
	})
}

func TestEachAcceptedRetryMeansOneNotification_Race(t *testing.T) {
	t.Parallel()

	const requests = 8

	for userID, body := range map[string]string{
		"single": `{"userId":"single","message":1}`,
		"group":  `{"userId":"group","message":1,"group":{"key":"g"}}`,
		"many":   `{"userIds":["a","many"],"message":1}`,
	} {
		t.Run(userID, func(t *testing.T) {
			t.Parallel()

			nodes := startRetryNodes(t, "REDIS_URL="+redistest.Start(t).URL())
			together := func(g *apptest.Gateway, count, status int) {
				var all sync.WaitGroup
				for range count {
					all.Go(func() {
						if response := postNotification(g, body); response.Status != status {
							t.Errorf("%d %s, want %d", response.Status, response.Body, status)
						}
					})
				}
				all.Wait()
			}

			together(nodes.stalled, requests, 503)
			together(nodes.healthy, requests, 200)
			nodes.expectStored(userID, requests)

			together(nodes.healthy, requests, 200)
			nodes.expectStored(userID, 2*requests)
		})
	}
}

func TestOnlyTheSameRequestOfTheSameClientIsARetry(t *testing.T) {
	t.Parallel()

	const (
		body     = `{"userId":"ana","message":1}`
		otherKey = "another-key-that-is-long-enough-for-herald"
	)

	token := func(subject string) string {
		claims := gatewaytest.Claims{"sub": subject, "scope": "publish", "exp": time.Now().Add(time.Hour).Unix()}

		return "Authorization: Bearer " + gatewaytest.Token(claims)
	}
	nodes := startRetryNodes(t, "REDIS_URL="+redistest.Start(t).URL(), "HERALD_API_KEYS=backend:"+gatewaytest.Key+",other:"+otherKey,
		"HERALD_JWT_BACKENDS=shop,backend")

	nodes.expectUnconfirmed(body)
	nodes.expectUnconfirmed(body, token("shop"))

	nodes.expectAccepted(`{"userId":"ana","message":2}`)
	nodes.expectAccepted(body, "Authorization: Bearer "+otherKey)
	nodes.expectAccepted(body, token("backend"))
	nodes.expectAccepted(body, "Idempotency-Key: k")
	nodes.expectStored("ana", 6)

	nodes.expectAccepted(body)
	nodes.expectAccepted(body, token("shop"))
	nodes.expectStored("ana", 6)
}

func TestRetryRepeatsNoEphemeralOrSkippedNotification(t *testing.T) {
	t.Parallel()

	nodes := startRetryNodes(t, "REDIS_URL="+redistest.Start(t).URL())
	expectAnswer(t, nodes.healthy.Backend("PUT", "/users/bo/preferences", `{"muted":["ads"]}`), 200, "")

	for body, want := range map[string]string{
		`{"userId":"ana","message":1,"ephemeral":true}`: `{"ok":true,"nodes":`,
		`{"userId":"bo","message":1,"kind":"ads"}`:      `"skipped":"muted"`,
	} {
		nodes.expectUnconfirmed(body)

		for _, replay := range []string{"true", ""} {
			response := nodes.expectAccepted(body)
			if !strings.Contains(response.Body, want) || response.Header.Get("Idempotency-Replay") != replay {
				t.Errorf("%s: got %s and %v", body, response.Body, response.Header)
			}
		}
	}
}

func TestUnconfirmedRequestIsForgottenAfterTenMinutes(t *testing.T) {
	t.Parallel()

	server, clock := redistest.StartWithClock(t)
	nodes := startRetryNodes(t, "REDIS_URL="+server.URL(), "HERALD_IDEMPOTENCY_TTL=1m")
	requests := []string{`{"userId":"%s","message":1}`, `{"userIds":["%s","b"],"message":2}`}

	for _, request := range requests {
		nodes.expectUnconfirmed(fmt.Sprintf(request, "early"))
		nodes.expectUnconfirmed(fmt.Sprintf(request, "late"))
	}

	clock.Set(9 * time.Minute)
	for _, request := range requests {
		nodes.expectAccepted(fmt.Sprintf(request, "early"))
	}

	clock.Set(11 * time.Minute)
	for _, request := range requests {
		nodes.expectAccepted(fmt.Sprintf(request, "late"))
	}

	nodes.expectStored("early", 2)
	nodes.expectStored("late", 4)
}

func TestErasureLeavesNothingOfAnUnconfirmedRequest(t *testing.T) {
	t.Parallel()

	const toBoth = `{"userIds":["erased","bo"],"message":1}`

	server := redistest.StartAlone(t)
	rdb := server.Client()
	nodes := startRetryNodes(t, "REDIS_URL="+server.URL())

	nodes.expectUnconfirmed(`{"userId":"erased","message":1}`)
	nodes.expectUnconfirmed(toBoth)
	nodes.healthy.Backend("DELETE", "/users/erased", "")

	for _, key := range rdb.Keys(t.Context(), "*").Val() {
		isOfRetry := strings.HasPrefix(key, "retries") || strings.HasPrefix(key, "idempotency") || strings.HasSuffix(key, ":state")
		if isOfRetry && strings.Contains(key+rdb.Dump(t.Context(), key).Val(), "erased") {
			t.Errorf("%s names the user", key)
		}
	}

	nodes.expectAccepted(toBoth)
	nodes.expectStored("erased", 0)
	nodes.expectStored("bo", 1)
}

func TestRetryOfAStoppedRequestIsChargedForTheRest(t *testing.T) {
	t.Parallel()

	const recipients = 300

	for _, header := range [][]string{nil, {"Idempotency-Key: k"}} {
		for _, limit := range []int{recipients, 3 * recipients} {
			t.Run(fmt.Sprint(header, limit), func(t *testing.T) {
				t.Parallel()

				server := redistest.StartAlone(t)
				rdb := server.Client()
				settings := []string{
					"REDIS_URL=" + server.URL(),
					fmt.Sprintf("HERALD_PUBLISH_LIMIT=%d/1h", limit),
					fmt.Sprintf("HERALD_WORKSPACE_LIMIT=%d/1h", recipients),
				}
				first := apptest.Start(t, settings...)
				second := apptest.Start(t, settings...)
				body := `{"message":1,"workspace":"acme","userIds":` + numbered(recipients, `"u#"`) + `}`

				rdb.Set(t.Context(), "user:{u299}:log", "no stream", 0)
				expectAnswer(t, postNotification(first, body, header...), 503, unconfirmedError)
				expectAnswer(t, postNotification(second, body, header...), 503, unconfirmedError)
				rdb.Del(t.Context(), "user:{u299}:log")

				completed := postNotification(first, body, header...)
				expectAnswer(t, completed, 200, `"u299"`)
				if got := remainingOf(completed); got != limit-recipients {
					t.Errorf("%d of the limit are left", got)
				}

				for i := range recipients {
					if stored := rdb.XLen(t.Context(), fmt.Sprintf("user:{u%d}:log", i)).Val(); stored != 1 {
						t.Fatalf("u%d has %d notifications", i, stored)
					}
				}

				expectAnswer(t, postNotification(first, `{"userId":"a","message":1,"workspace":"acme"}`), 429, "HERALD_WORKSPACE_LIMIT")
			})
		}
	}
}

func TestRetryCompletesAStoppedBatchThatAlsoSchedules(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	rdb := server.Client()
	g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_PUBLISH_LIMIT=301/1h")
	nodes := retryNodes{t: t, stalled: g, healthy: g}
	body := batchOf(`{"userId":"ana","message":1,"delay":600}`, `{"message":1,"userIds":`+numbered(300, `"u#"`)+`}`)

	rdb.Set(t.Context(), "user:{u299}:log", "no stream", 0)
	nodes.expectUnconfirmed(body)
	rdb.Del(t.Context(), "user:{u299}:log")

	if left := remainingOf(nodes.expectAccepted(body)); left != 0 {
		t.Errorf("%d of the limit are left", left)
	}
	if scheduled := rdb.HLen(t.Context(), "user:{ana}:scheduled").Val(); scheduled != 1 {
		t.Errorf("%d notifications are scheduled", scheduled)
	}
	nodes.expectStored("u0", 1)
	nodes.expectStored("u299", 1)
}

func TestRetryCompletesARequestThatAnOutageHasStopped(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	proxy := faultproxy.Start(t, server.Addr)
	g := apptest.Start(t, "REDIS_URL=redis://"+proxy.Addr)
	nodes := retryNodes{t: t, stalled: g, healthy: g}
	body := `{"message":1,"userIds":` + numbered(300, `"u#"`) + `}`

	lastPiece := proxy.BlackholeAt("u299")
	go func() {
		select {
		case <-lastPiece:
			proxy.Refuse()
		case <-t.Context().Done():
		}
	}()
	nodes.expectUnconfirmed(body)
	expectAnswer(t, postNotification(g, body), 503, "")

	proxy.Pass()
	await.True(t, "the retry succeeds", func() bool { return postNotification(g, body).Status == 200 })
	nodes.expectStored("u0", 1)
	nodes.expectStored("u299", 1)
}

func TestRetryOnAClusterIsChargedForTheUsersWhoFailed(t *testing.T) {
	t.Parallel()

	const body = `{"userIds":["a","b","c"],"message":1}`

	cluster := redistest.StartCluster(t, 3, false)
	rdb := cluster.Client()
	g := apptest.Start(t, "REDIS_URL="+cluster.URL(), "HERALD_PUBLISH_LIMIT=3/1h")

	rdb.Set(t.Context(), "user:{b}:log", "no stream", 0)
	expectAnswer(t, postNotification(g, body, "Idempotency-Key: k"), 200, `{"ok":false`)
	rdb.Del(t.Context(), "user:{b}:log")

	expectAnswer(t, postNotification(g, body, "Idempotency-Key: k"), 200, `{"ok":true,"results"`)
	expectAnswer(t, postNotification(g, `{"userId":"a","message":1}`), 429, "")
}

func TestStoredRequestIsCompletedAtTheLimitAndInAFullRedis(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	nodes := startRetryNodes(t, "REDIS_URL="+server.URL(), "HERALD_PUBLISH_LIMIT=6/1h", "HERALD_WORKSPACE_LIMIT=6/1h")
	requests := [][]string{
		{`{"userId":"ana","message":1,"workspace":"acme"}`},
		{`{"userId":"ana","message":2,"workspace":"acme"}`, "Idempotency-Key: k"},
		{`{"userIds":["ana","bo"],"message":3,"workspace":"acme"}`},
	}

	for _, request := range requests {
		nodes.expectUnconfirmed(request[0], request[1:]...)
	}
	nodes.expectAccepted(`{"userIds":["a","b"],"message":1,"workspace":"acme"}`)

	for _, request := range requests {
		nodes.expectUnconfirmed(request[0], request[1:]...)
	}

	redistest.SetMaxMemory(t, server.Client(), 1)
	for _, request := range requests {
		nodes.expectUnconfirmed(request[0], request[1:]...)
		nodes.expectAccepted(request[0], request[1:]...)
	}

	nodes.expectStored("ana", len(requests))
	expectAnswer(t, postNotification(nodes.healthy, requests[0][0]), 429, "")
}

func TestRetryStoresWhatAFailoverHasLost(t *testing.T) {
	t.Parallel()

	requests := []string{`{"userId":"%s","message":1}`, `{"userIds":["%s","b"],"message":2}`}
	primary, replicas := redistest.StartReplicated(t, 1)
	before := retryNodes{t: t, stalled: apptest.Start(t, "REDIS_URL="+primary.URL(), "HERALD_WAIT_REPLICAS=2", "HERALD_WAIT_TIMEOUT=10ms")}
	promoted := replicas[0].Client()

	for _, request := range requests {
		before.expectUnconfirmed(fmt.Sprintf(request, "kept"))
	}
	primary.Client().Set(t.Context(), "last", 1, 0)
	await.True(t, "the replica has caught up", func() bool { return promoted.Exists(t.Context(), "last").Val() == 1 })

	promoted.Do(t.Context(), "replicaof", "no", "one")
	for _, request := range requests {
		before.expectUnconfirmed(fmt.Sprintf(request, "lost"))
	}

	after := retryNodes{t: t, healthy: apptest.Start(t, "REDIS_URL="+replicas[0].URL())}
	for _, userID := range []string{"kept", "lost"} {
		for _, request := range requests {
			after.expectAccepted(fmt.Sprintf(request, userID))
		}
		after.expectStored(userID, len(requests))
	}
}

// Each backend sends its events in order, and repeats every 503 on the other node. Its connections stay open, so the
// event loop serves the requests for one user.
func TestIntegrationBackendWithoutKeysNotifiesNobodyTwice_Race(t *testing.T) {
	t.Parallel()

	const backends, audience = 8, 300

	primary, replicas := redistest.StartReplicated(t, 1)
	rdb := primary.Client()
	settings := []string{"REDIS_URL=" + primary.URL(), "HERALD_WAIT_REPLICAS=1", "HERALD_WAIT_TIMEOUT=50ms"}
	nodes := []*apptest.Gateway{apptest.Start(t, settings...), apptest.Start(t, settings...)}

	var (
		accepted, unconfirmed, partway, full atomic.Int64
		events                               [backends]int64
		stop                                 atomic.Bool
		running                              sync.WaitGroup
	)

	usersOf := func(backend int) int { return []int{1, 1, 3, audience}[backend%4] }

	for backend := range backends {
		users := numbered(usersOf(backend), fmt.Sprintf(`"b%du#"`, backend))
		to := `"userIds":` + users
		if usersOf(backend) == 1 {
			to = `"userId":` + strings.Trim(users, "[]")
		}

		conns := []*backendConn{dialBackend(t, nodes[0]), dialBackend(t, nodes[1])}

		running.Go(func() {
			for attempt, done := 0, true; (!done || !stop.Load()) && t.Context().Err() == nil; attempt++ {
				status, response := conns[attempt%2].post(fmt.Sprintf(`{%s,"message":"%d %0500d"}`, to, events[backend], 0))
				done = status == 200

				switch {
				case done:
					events[backend]++
					accepted.Add(1)
				case status != 503:
					t.Errorf("%d %s", status, response)
					return
				case strings.Contains(response, "only some"):
					partway.Add(1)
				case strings.Contains(response, unconfirmedError):
					unconfirmed.Add(1)
				default:
					full.Add(1)
				}

				time.Sleep(2 * time.Millisecond) // keeps the logs below their length
			}
		})
	}
	t.Cleanup(running.Wait)

	awaitMore := func(what string, counter *atomic.Int64, more int64) {
		t.Helper()

		want := counter.Load() + more
		await.True(t, what, func() bool { return counter.Load() >= want })
	}

	awaitMore("requests are accepted", &accepted, 2*backends)
	replicas[0].Stop()
	awaitMore("requests are unconfirmed", &unconfirmed, 5*backends)
	replicas[0].Continue()
	awaitMore("requests are accepted", &accepted, 2*backends)

	// Redis may happen to become full between two requests.
	await.True(t, "a request stops partway", func() bool {
		redistest.Fill(t, rdb, 80)
		awaitMore("Redis is full", &full, backends)
		redistest.SetMaxMemory(t, rdb, 0)

		return partway.Load() > 0
	})

	stop.Store(true)
	running.Wait()

	var notifications int64
	for backend := range backends {
		for user := range usersOf(backend) {
			stored, _ := rdb.HGet(t.Context(), fmt.Sprintf("user:{b%du%d}:state", backend, user), "seq").Int64()
			if stored != events[backend] {
				t.Fatalf("user %d of backend %d has %d notifications for %d events", user, backend, stored, events[backend])
			}
			notifications += stored
		}
	}

	t.Logf("%d events and %d notifications; 503s: %d unconfirmed, %d partway, %d full",
		accepted.Load(), notifications, unconfirmed.Load(), partway.Load(), full.Load())
}

// backendConn publishes over one connection that stays open.
type backendConn struct {
	conn net.Conn
	in   *bufio.Reader
}

func dialBackend(t *testing.T, g *apptest.Gateway) *backendConn {
	conn, err := net.Dial("tcp", strings.TrimPrefix(g.URL, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	return &backendConn{conn: conn, in: bufio.NewReader(conn)}
}

// post returns the status 0 if the connection fails.
func (c *backendConn) post(body string) (status int, response string) {
	_, _ = fmt.Fprintf(c.conn, "POST /notify HTTP/1.1\r\nHost: herald\r\n%s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		gatewaytest.BearerKey, len(body), body)

	resp, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()

	text, _ := io.ReadAll(resp.Body)

	return resp.StatusCode, string(text)
}
