package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// trial publishes notifications with a fallback to users whose clients come and go.
type trial struct {
	t       *testing.T
	nodes   [3]atomic.Pointer[gatewaytest.Gateway]
	users   []string
	phones  []*pushtest.Browser // of the users
	backend *backend
	rdb     *redis.Client

	mu        sync.Mutex
	published []*sent     // guarded by mu
	outages   []time.Time // guarded by mu: when a gateway or Redis died
}

// sent is a notification that was acknowledged to its publisher.
type sent struct {
	user int
	id   int64
	hook bool // the fallback is an event for the backend, not a push message

	acked bool
	got   []time.Time // push messages or events
}

const (
	fallbackAfter = 2 * time.Second
	inTime        = time.Second     // within which a fallback is promised
	recovery      = 3 * time.Second // from an outage: the lease of what a dead gateway was sending
)

// backend counts the events that it gets.
type backend struct {
	*httptest.Server
	mu  sync.Mutex
	got map[string][]time.Time // guarded by mu: by user and id
}

func startBackend(t *testing.T) *backend {
	b := &backend{got: map[string][]time.Time{}}
	b.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var event struct {
			Data struct {
				UserID string
				ID     int64
			}
		}
		text, err := io.ReadAll(r.Body)
		if err != nil || json.Unmarshal(text, &event) != nil {
			w.WriteHeader(http.StatusBadRequest) // the gateway has died
			return
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		key := fmt.Sprint(event.Data.UserID, " ", event.Data.ID)
		b.got[key] = append(b.got[key], time.Now())
	}))
	t.Cleanup(b.Close)
	return b
}

// TestNothingStaysUnnoticed_Race: while gateways and Redis die, each notification is acknowledged by a
// device, or its fallback reaches the user. A push message comes twice only if something died.
func TestNothingStaysUnnoticed_Race(t *testing.T) {
	t.Parallel()
	users, notifications, rate := 40, 300, 50
	if *long {
		users, notifications, rate = 1000, 10_000, 150
	}
	r := redistest.Start(t, durable...)
	tr := &trial{t: t, backend: startBackend(t), rdb: r.Client()}
	// What a dead gateway was sending waits for five times the timeout.
	settings := gatewaytest.Settings(r.URL(), "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_REDIS_TIMEOUT=1s",
		"HERALD_WEBHOOK_URL="+tr.backend.URL, "HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u")
	if redistest.Chosen() != redistest.OneServer { // else a replica that takes over may lack what was acknowledged
		settings = append(settings, "HERALD_WAIT_REPLICAS=1")
	}
	start := func(i int) { tr.nodes[i].Store(gatewaytest.Start(t, settings...)) }
	for i := range tr.nodes {
		start(i)
	}
	tr.subscribe(users)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var clients, publishers sync.WaitGroup
	defer clients.Wait()
	present, leave := context.WithCancel(ctx)
	defer leave()
	for u := range users {
		if u%5 > 0 { // the others never come
			clients.Go(func() { tr.comeAndGo(present, u, chance(99, uint64(u))) })
		}
	}
	const together = 16
	var next atomic.Int64
	began := time.Now()
	for p := range together {
		publishers.Go(func() {
			r := chance(99, uint64(1_000_000+p))
			for i := next.Add(1); i <= int64(notifications); i = next.Add(1) {
				rest(ctx, time.Until(began.Add(time.Duration(i)*time.Second/time.Duration(rate))))
				tr.publish(ctx, int(i), r)
			}
		})
	}
	dice := chance(99, 2_000_000)
	for until := began.Add(time.Duration(notifications/rate) * time.Second); time.Now().Before(until) && !t.Failed(); {
		rest(ctx, time.Duration(1000+dice.IntN(2000))*time.Millisecond)
		if dice.IntN(6) == 0 {
			tr.outage()
			r.Restart()
			continue
		}
		i := dice.IntN(len(tr.nodes))
		tr.outage()
		tr.nodes[i].Load().Kill()
		start(i)
	}
	publishers.Wait()
	leave()
	clients.Wait()
	tr.awaitEnd()
	tr.report()
}

func (tr *trial) outage() {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.outages = append(tr.outages, time.Now())
}

func (tr *trial) node(r *rand.Rand) *gatewaytest.Gateway {
	return tr.nodes[r.IntN(len(tr.nodes))].Load()
}

// subscribe gives each user a phone. Like a browser, it retries after a 503.
func (tr *trial) subscribe(users int) {
	service := pushtest.Start(tr.t)
	tr.users, tr.phones = make([]string, users), make([]*pushtest.Browser, users)
	g := tr.nodes[0].Load()
	var all errgroup.Group
	all.SetLimit(32)
	for u := range users {
		all.Go(func() error {
			tr.users[u], tr.phones[u] = fmt.Sprint("user-", u), service.Subscribe()
			token := "Authorization: Bearer " + gatewaytest.UserToken(tr.users[u])
			var a gatewaytest.Answer
			var err error
			await.Within(startPatience, func() bool {
				a, err = g.Try("POST", "/push/subscriptions", tr.phones[u].Subscription, token, g.Origin())
				return err != nil || a.Status != http.StatusServiceUnavailable
			})
			if err == nil && a.Status != http.StatusNoContent {
				err = fmt.Errorf("%d %s", a.Status, a.Body)
			}
			return err
		})
	}
	if err := all.Wait(); err != nil {
		tr.t.Fatal("subscribe: ", err)
	}
}

// publish repeats the request until a gateway has accepted the notification.
func (tr *trial) publish(ctx context.Context, i int, r *rand.Rand) {
	s := &sent{user: r.IntN(len(tr.users)), hook: i%10 == 0}
	via := "webpush"
	if s.hook {
		via = "webhook"
	}
	body := fmt.Sprintf(`{"userId":%q,"message":%d,"fallback":{"after":"%v","via":[%q]}}`, tr.users[s.user], i, fallbackAfter, via)
	for ctx.Err() == nil {
		a, err := tr.node(r).Try("POST", "/notify", body, gatewaytest.BearerKey, fmt.Sprint("Idempotency-Key: ", i))
		var receipt gatewaytest.Receipt
		if err == nil && a.Status == http.StatusOK && json.Unmarshal([]byte(a.Body), &receipt) == nil {
			s.id = receipt.ID
			tr.mu.Lock()
			defer tr.mu.Unlock()
			tr.published = append(tr.published, s)
			return
		}
		rest(ctx, 20*time.Millisecond)
	}
}

// comeAndGo is a user's client. It acknowledges what it gets, is cut off at random, and stays away
// for a while.
func (tr *trial) comeAndGo(ctx context.Context, user int, r *rand.Rand) {
	for last := "0"; ctx.Err() == nil; {
		rest(ctx, time.Duration(r.IntN(6000))*time.Millisecond)
		header := http.Header{"Authorization": {"Bearer " + gatewaytest.UserToken(tr.users[user])}}
		conn, resp, err := websocket.DefaultDialer.DialContext(ctx, "ws://"+tr.node(r).Addr()+"/ws?since="+last, header)
		if err != nil {
			if resp != nil {
				_ = resp.Body.Close()
			}
			continue
		}
		cut := time.AfterFunc(time.Duration(r.IntN(4000))*time.Millisecond, func() { _ = conn.NetConn().Close() })
		for {
			var f frame
			if conn.ReadJSON(&f) != nil {
				break
			}
			if f.Type == "notification" {
				last = fmt.Sprint(f.ID)
				_ = conn.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, `{"type":"ack","upTo":%d}`, f.ID))
			}
		}
		cut.Stop()
		_ = conn.Close()
	}
}

// awaitEnd waits until each notification was acknowledged, or its fallback has come.
func (tr *trial) awaitEnd() {
	left := tr.published
	for until := time.Now().Add(time.Minute); len(left) > 0 && time.Now().Before(until); rest(tr.t.Context(), 200*time.Millisecond) {
		tr.collect()
		left = slices.DeleteFunc(slices.Clone(left), func(s *sent) bool { return len(s.got) > 0 || s.acked })
	}
	rest(tr.t.Context(), fallbackAfter+inTime) // for those that come twice
	tr.collect()
}

// collect reads what devices have acknowledged, and what the phones and the backend have got.
func (tr *trial) collect() {
	furthest := make([]int64, len(tr.users))
	for u, user := range tr.users {
		acks, err := tr.rdb.HVals(tr.t.Context(), "user:{"+user+"}:acks").Result()
		if err != nil {
			tr.t.Fatal(err)
		}
		for _, steps := range acks {
			upTo, _, _ := strings.Cut(steps, " ") // the newest step (internal/inbox/steps.lua)
			id, _ := strconv.ParseInt(upTo, 10, 64)
			furthest[u] = max(furthest[u], id)
		}
	}
	pushed := map[string][]time.Time{}
	for u, phone := range tr.phones {
		for _, m := range phone.Messages() {
			var payload struct {
				Notification struct{ Data struct{ ID int64 } }
			}
			if err := json.Unmarshal([]byte(m.Payload), &payload); err != nil {
				tr.t.Fatal(err)
			}
			key := fmt.Sprint(tr.users[u], " ", payload.Notification.Data.ID)
			pushed[key] = append(pushed[key], m.At)
		}
	}
	tr.backend.mu.Lock()
	defer tr.backend.mu.Unlock()
	for _, s := range tr.published {
		s.acked = s.id <= furthest[s.user]
		key := fmt.Sprint(tr.users[s.user], " ", s.id)
		if s.got = pushed[key]; s.hook {
			s.got = tr.backend.got[key]
		}
	}
}

func (tr *trial) report() {
	var acked, reached, both, none, twice, slow int
	var late []time.Duration
	for _, s := range tr.published {
		switch {
		case len(s.got) == 0 && s.acked:
			acked++
		case len(s.got) == 0:
			none++
			tr.t.Errorf("%s has not got %d, published %v after the start", tr.users[s.user], s.id, time.UnixMilli(s.id).Sub(tr.outages[0]))
		case s.acked:
			both++
		default:
			reached++
		}
		if len(s.got) > 1 {
			if twice++; !s.hook && !tr.diedBetween(s.got[0].Add(-inTime), s.got[1]) {
				tr.t.Errorf("%d was pushed to %s %d times, though nothing had died", s.id, tr.users[s.user], len(s.got))
			}
		}
		if len(s.got) > 0 {
			due := time.UnixMilli(s.id).Add(fallbackAfter)
			late = append(late, s.got[0].Sub(due))
			if s.got[0].Sub(due) > inTime && !tr.diedBetween(due.Add(-recovery), s.got[0]) {
				slow++
			}
		}
	}
	slices.Sort(late)
	tr.t.Logf("seed %d: %d notifications, %d outages\n  acked    %5d\n  reached  %5d\n  both     %5d  acked after the fallback\n  none     %5d\n  twice    %5d\nfallbacks were late by p50 %s, p99 %s, at most %s; %d of %d by more than %v, %d of them though all was well",
		seed, len(tr.published), len(tr.outages), acked, reached, both, none, twice, percentile(late, 50), percentile(late, 99), percentile(late, 100),
		len(late)-sortedBefore(late, inTime), len(late), inTime, slow)
}

func sortedBefore(late []time.Duration, limit time.Duration) int {
	n, _ := slices.BinarySearch(late, limit)
	return n
}

func (tr *trial) diedBetween(from, to time.Time) bool {
	return slices.ContainsFunc(tr.outages, func(at time.Time) bool { return at.After(from) && at.Before(to) })
}
