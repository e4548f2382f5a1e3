package chaos

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var burstOfRelease = flag.Bool("chaos.release", false, "send the bursts to the last release, to compare")

// burst is a number of equal requests, all within the limits of one request.
type burst struct {
	name     string
	requests int
	atOnce   int
	users    int    // the recipients, for whom the first node subscribes
	request  string // the method and the path
	body     string // USERS stands for the recipients, MESSAGE for the message, and SOON for a time
	bytes    int    // of the message
	before   string // the bodies of the publishes that prepare the burst, one on each line
}

const toUsers = `{"userIds":USERS,"message":MESSAGE}`

var bursts = []burst{
	{name: "60 KB for 60 users", requests: 16, atOnce: 16, users: 60, body: toUsers, bytes: 60_000},
	{name: "an edit for 200 users", requests: 8, atOnce: 8, users: 200, request: "PATCH /notifications?about=doc&ref=1", body: `{"message":MESSAGE}`, bytes: 30_000,
		before: `{"userIds":USERS,"about":"doc","ref":"1","message":1}`},
	{name: "recalls in groups", requests: 1, atOnce: 1, users: 120, request: "DELETE /notifications?about=post&ref=new", bytes: 60_000,
		before: groupsWithALargeEarlierEvent(8)},
	{name: "the largest requests", requests: 8, atOnce: 8, users: 128, body: toUsers, bytes: 65_000},
	{name: "440 bytes for 1,000 users", requests: 64, atOnce: 64, users: 1000, body: toUsers, bytes: 440},
	{name: "just below the lease", requests: 64, atOnce: 64, users: 16, body: toUsers, bytes: 60_000},
	{name: "60 KB for one user", requests: 1000, atOnce: 128, users: 1, body: `{"userId":"u0","ephemeral":true,"message":MESSAGE}`, bytes: 60_000},
	{name: "just below the window", requests: 3000, atOnce: 128, users: 3, body: `{"userIds":USERS,"ephemeral":true,"message":MESSAGE}`, bytes: 5000},
	{name: "ephemeral broadcasts", requests: 600, atOnce: 128, body: `{"topics":["empty"],"ephemeral":true,"message":MESSAGE}`, bytes: 60_000},
	{name: "long lists of exceptions", requests: 400, atOnce: 128,
		body: `{"topics":["empty"],"ephemeral":true,"message":1,"except":` + longUserIDs(1000) + `}`},
	{name: "scheduled broadcasts", requests: 900, atOnce: 128, body: `{"topics":["empty"],"ephemeral":true,"deliverAt":SOON,"message":MESSAGE}`, bytes: 60_000},
}

// groupsWithALargeEarlierEvent returns the publishes for so many groups. Recalling the ref "new" announces each one's
// large message again.
func groupsWithALargeEarlierEvent(groups int) (bodies string) {
	for i := range groups {
		bodies += fmt.Sprintf(`{"userIds":USERS,"about":"post","ref":"old","group":{"key":"g%d"},"message":MESSAGE}`+"\n", i)
		bodies += fmt.Sprintf(`{"userIds":USERS,"about":"post","ref":"new","group":{"key":"g%d"},"message":1}`+"\n", i)
	}

	return bodies
}

func longUserIDs(n int) string {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf(`"%0128d"`, i)
	}

	return "[" + strings.Join(ids, ",") + "]"
}

// burstSite is a deployment whose Redis cuts a subscriber off at 16 MiB, which is half of the default.
type burstSite struct {
	t       *testing.T
	servers []*redis.Client
	nodes   []*gatewaytest.Gateway
	client  *http.Client
}

// Without -chaos.long, only the first three bursts are sent to the first two deployments.
func TestIntegrationBurstCutsNoNodeOff(t *testing.T) {
	type deployment struct {
		nodes, shards int
		routing       string
	}

	deployments := []deployment{{4, 1, "pattern"}, {4, 1, "user"}}
	list := bursts[:3]

	if *long {
		list = bursts
		deployments = nil

		for _, nodes := range []int{1, 4, 8} {
			deployments = append(deployments, deployment{nodes, 1, "pattern"}, deployment{nodes, 1, "user"})
			deployments = append(deployments, deployment{nodes, 3, "pattern"}, deployment{nodes, 3, "user"})
		}
		deployments = append(deployments, deployment{4, 1, "auto"})
	}

	for _, d := range deployments {
		t.Run(fmt.Sprintf("nodes=%d,shards=%d,%s", d.nodes, d.shards, d.routing), func(t *testing.T) {
			site := startBurstSite(t, d.nodes, d.shards, d.routing)
			for _, b := range list {
				site.check(b)
			}
		})
	}
}

func startBurstSite(t *testing.T, nodes, shards int, routing string) *burstSite {
	s := &burstSite{t: t, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 128}, Timeout: 2 * time.Minute}}
	t.Cleanup(s.client.CloseIdleConnections)

	var url string
	var servers []*redistest.Server
	if shards > 1 {
		cluster := redistest.StartCluster(t, shards, false)
		url, servers = cluster.URL(), cluster.Primaries
	} else {
		server := redistest.StartAlone(t)
		url, servers = server.URL(), []*redistest.Server{server}
	}

	program := gatewaytest.Build(t)
	limit := "pubsub 16mb 8mb 60"
	if *burstOfRelease {
		program = gatewaytest.LastRelease(t).Build(t, "cmd/gateway")
		limit = "pubsub 32mb 8mb 60"
	}

	for _, server := range servers {
		rdb := server.Client()
		s.servers = append(s.servers, rdb)

		err := rdb.ConfigSet(t.Context(), "client-output-buffer-limit", limit).Err()
		if err != nil {
			t.Fatal(err)
		}
	}

	for range nodes {
		s.nodes = append(s.nodes, gatewaytest.Launch(t, program, gatewaytest.Settings(url, "HERALD_ROUTING="+routing)...))
	}
	for _, g := range s.nodes {
		g.AwaitReady()
	}

	return s
}

// send returns the status of a backend's request, or 0 if there was no response.
func (s *burstSite) send(node int, request, body string) int {
	method, path, _ := strings.Cut(request, " ")
	req, _ := http.NewRequest(method, s.nodes[node%len(s.nodes)].URL+path, strings.NewReader(body))
	req.Header.Set("Authorization", strings.TrimPrefix(gatewaytest.BearerKey, "Authorization: "))
	req.Header.Set("Content-Type", "application/json")

	resp, err := s.client.Do(req)
	if err != nil {
		s.t.Logf("%s: %v", request, err)
		return 0
	}
	defer func() { _ = resp.Body.Close() }()

	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		s.t.Logf("%s: %s", request, text)
	}

	return resp.StatusCode
}

// prepare returns the body of the burst's requests. Each recipient polls once, and their node then stays subscribed to
// their channels for half a minute.
func (s *burstSite) prepare(b burst) string {
	users := make([]string, b.users)
	for i := range users {
		users[i] = fmt.Sprintf(`"u%d"`, i)
		s.nodes[0].Do("GET", "/poll?wait=0&token="+gatewaytest.UserToken(fmt.Sprint("u", i)), "")
	}

	soon := time.Now().Add(4 * time.Second).Format(`"` + time.RFC3339 + `"`)
	fill := strings.NewReplacer("SOON", soon, "USERS", "["+strings.Join(users, ",")+"]", "MESSAGE", `"`+strings.Repeat("x", b.bytes)+`"`)
	for body := range strings.Lines(b.before) {
		s.nodes[0].PublishBody(fill.Replace(body))
	}

	return fill.Replace(b.body)
}

func (s *burstSite) check(b burst) {
	body := s.prepare(b)
	lostBefore := s.lostSubscriptions()
	s.client.CloseIdleConnections() // a node closes one that was never used after ten seconds, perhaps just as it is taken

	ctx, stop := context.WithCancel(s.t.Context())
	var watchers sync.WaitGroup
	var peak int
	watchers.Go(func() { peak = s.largestBuffer(ctx) })

	bystander := s.startBystander()
	watchers.Go(func() { bystander.publish(ctx, s) })

	began := time.Now()
	failed := s.fire(b, body)
	await.True(s.t, "the last scheduled broadcast", func() bool {
		return !strings.Contains(s.nodes[0].Backend("GET", "/broadcasts", "").Body, `"id"`)
	})
	took := time.Since(began)

	stop()
	watchers.Wait()

	missing := bystander.finish(s)
	lost := s.lostSubscriptions() - lostBefore
	slices.Sort(bystander.times)

	s.t.Logf("%-26s took %5d ms; a small publish %3d ms, at most %4d ms; buffer %4.1f MiB", b.name, took.Milliseconds(),
		bystander.times[len(bystander.times)/2].Milliseconds(), slices.Max(bystander.times).Milliseconds(), float64(peak)/(1<<20))

	if failed+missing+lost > 0 {
		s.t.Errorf("%s: %d requests failed, %d subscriptions were lost, and the bystander missed %d events", b.name, failed, lost, missing)
	}
}

// fire sends the burst to all nodes in turn, and returns how many requests failed.
func (s *burstSite) fire(b burst, body string) int {
	request := b.request
	if request == "" {
		request = "POST /notify"
	}

	var sent, failed atomic.Int64
	var senders sync.WaitGroup

	for range b.atOnce {
		senders.Go(func() {
			for n := sent.Add(1); n <= int64(b.requests); n = sent.Add(1) {
				if s.send(int(n), request, body) != http.StatusOK {
					failed.Add(1)
				}
			}
		})
	}
	senders.Wait()

	return int(failed.Load())
}

func (s *burstSite) lostSubscriptions() (n int) {
	for _, g := range s.nodes {
		n += int(g.Metric("herald_subscriptions_lost_total"))
	}

	return n
}

var outputMemory = regexp.MustCompile(`\bomem=(\d+)`)

// largestBuffer samples the subscribers' output buffers until ctx ends.
func (s *burstSite) largestBuffer(ctx context.Context) (peak int) {
	for ; ctx.Err() == nil; rest(ctx, 5*time.Millisecond) {
		for _, rdb := range s.servers {
			clients, _ := rdb.Do(ctx, "client", "list", "type", "pubsub").Text()

			for _, match := range outputMemory.FindAllStringSubmatch(clients, -1) {
				bytes, _ := strconv.Atoi(match[1])
				peak = max(peak, bytes)
			}
		}
	}

	return peak
}

// bystander is a user on the last node, who gets small ephemeral events during a burst.
type bystander struct {
	conn     *websocket.Conn
	reading  sync.WaitGroup
	received atomic.Int64
	sawLast  atomic.Bool

	accepted int
	times    []time.Duration // of the publishes
}

func (s *burstSite) startBystander() *bystander {
	address := s.nodes[len(s.nodes)-1].URL + "/ws?token=" + gatewaytest.UserToken("bystander")

	conn, _, err := websocket.Dial(s.t.Context(), address, &websocket.DialOptions{HTTPClient: &http.Client{Transport: s.client.Transport}})
	if err == nil {
		_, _, err = conn.Read(s.t.Context()) // hello
	}
	if err != nil {
		s.t.Fatal(err)
	}

	b := &bystander{conn: conn}
	b.reading.Go(func() {
		for {
			_, frame, err := conn.Read(s.t.Context())
			switch {
			case err != nil:
				return
			case strings.Contains(string(frame), `"message":"small"`):
				b.received.Add(1)
			case strings.Contains(string(frame), `"message":"last"`):
				b.sawLast.Store(true)
			}
		}
	})

	return b
}

func (b *bystander) publish(ctx context.Context, s *burstSite) {
	for first := true; first || ctx.Err() == nil; first = false {
		began := time.Now()
		if s.send(0, "POST /notify", `{"userId":"bystander","ephemeral":true,"message":"small"}`) == http.StatusOK {
			b.accepted++
		}
		b.times = append(b.times, time.Since(began))

		rest(ctx, 5*time.Millisecond)
	}
}

// finish returns how many accepted events did not arrive. A stored notification marks their end, because it arrives even
// after a lost subscription.
func (b *bystander) finish(s *burstSite) int {
	s.nodes[0].Publish("bystander", `"last"`)
	await.True(s.t, "the bystander's last notification", b.sawLast.Load)

	_ = b.conn.CloseNow()
	b.reading.Wait()

	return b.accepted - int(b.received.Load())
}
