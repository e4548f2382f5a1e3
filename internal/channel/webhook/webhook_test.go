package webhook

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"go.uber.org/goleak"

	"herald/internal/delivery/outbox"
	"herald/internal/net/fetch"
	"herald/internal/net/signature"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) {
	if addr := os.Getenv("WEBHOOK_CHILD"); addr != "" {
		readUntilKilled(addr)
	}
	goleak.VerifyTestMain(redistest.Settled(m))
}

const patience = 30 * time.Second

// receiver is an endpoint that verifies what it gets, with the official library for Go.
type receiver struct {
	*httptest.Server
	t      testing.TB
	secret Secret
	answer func(w http.ResponseWriter, e received) // optional: http.StatusOK

	mu  sync.Mutex
	got []received // guarded by mu: what was answered with 200
}

type received struct {
	ID   string `json:"-"`
	Type string
	Data struct {
		UserID, ID string
		Message    json.RawMessage
		IDs        []notify.ID
		UpTo       notify.ID
		Count      int
	}
}

func startReceiver(t testing.TB, secret Secret, answer func(http.ResponseWriter, received)) *receiver {
	r := &receiver{t: t, secret: secret, answer: answer}
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return // the sender has stopped
	}
	e := received{ID: req.Header.Get("webhook-id")}
	verifier, err := standardwebhooks.NewWebhookRaw(r.secret)
	if err == nil {
		err = verifier.Verify(body, req.Header)
	}
	if err != nil {
		r.t.Errorf("%s with %q: %v", body, req.Header, err)
	}
	if err := json.Unmarshal(body, &e); err != nil {
		r.t.Errorf("%s: %v", body, err)
	}
	status := &recorder{ResponseWriter: w, status: http.StatusOK}
	if r.answer != nil {
		r.answer(status, e)
	}
	if status.status == http.StatusOK {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.got = append(r.got, e)
	}
}

type recorder struct {
	http.ResponseWriter
	status int
}

func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

func (r *receiver) list() []received {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.got)
}

func start(t testing.TB, rdb redis.UniversalClient, o Options) *Sender {
	o.Outbox.Budget, o.Outbox.Lease, o.Outbox.Backoff = patience, patience, 10*time.Millisecond
	s := New(rdb, o)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return s
}

func client(t testing.TB) redis.UniversalClient {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: redistest.Start(t).Addr, PoolSize: 64}, 0))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func secrets(t testing.TB, fill ...string) []Secret {
	t.Helper()
	var texts []string
	for _, f := range fill {
		texts = append(texts, "whsec_"+base64.StdEncoding.EncodeToString([]byte(strings.Repeat(f, 24))))
	}
	list, err := ParseSecrets(texts)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// The receiver throttles, fails and hangs up now and then.
func TestEventsArriveInOrder(t *testing.T) {
	t.Parallel()
	var calls sync.Map // webhook-id → attempts
	key := secrets(t, "k")
	r := startReceiver(t, key[0], func(w http.ResponseWriter, e received) {
		n, again := calls.LoadOrStore(e.ID, 1)
		id, _ := strconv.Atoi(e.Data.ID)
		switch {
		case again && n == 1:
		case id%10 == 3:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		case id%10 == 5:
			w.WriteHeader(http.StatusInternalServerError)
		case id%10 == 7:
			panic(http.ErrAbortHandler)
		}
	})
	r.Config.ErrorLog = nil
	s := start(t, client(t), Options{URL: r.URL, Secrets: key})
	const users, events = 4, 10
	for i := range events {
		for user := range users {
			message := json.RawMessage(fmt.Sprintf(`{"text":"<%d> & more"}`, i))
			e := Event{Type: Unacked, UserID: strconv.Itoa(user), Data: map[string]any{"id": strconv.Itoa(i), "message": message}}
			if err := s.Send(t.Context(), e); err != nil {
				t.Fatal(err)
			}
		}
	}
	await.True(t, "all events", func() bool { return len(r.list()) >= users*events })
	next := map[string]int{}
	for _, e := range r.list() {
		user := e.Data.UserID
		if want := next[user]; e.Data.ID != strconv.Itoa(want) || string(e.Data.Message) != fmt.Sprintf(`{"text":"<%d> & more"}`, want) || e.Type != Unacked {
			t.Errorf("user %s got %+v, want event %d", user, e, want)
		}
		next[user]++
	}
}

func TestRotation(t *testing.T) {
	t.Parallel()
	old, both := secrets(t, "o"), secrets(t, "n", "o")
	rdb := client(t)
	receivers := []*receiver{startReceiver(t, old[0], nil), startReceiver(t, both[0], nil)}
	for _, r := range receivers { // the one that still has the old secret, and the one that has the new
		s := start(t, rdb, Options{URL: r.URL, Secrets: old, Outbox: outbox.Options{Keys: redisx.Keyspace{Prefix: r.URL}}})
		s.SetSecrets(both)
		if err := s.Send(t.Context(), Event{Type: Unacked, UserID: "a"}); err != nil {
			t.Fatal(err)
		}
		await.True(t, "the event", func() bool { return len(r.list()) == 1 })
	}
}

// The example of the specification's reference libraries.
func TestSign(t *testing.T) {
	t.Parallel()
	key, err := base64.RawStdEncoding.DecodeString("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	if err != nil {
		t.Fatal(err)
	}
	const signed = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
	for want, keys := range map[string][]Secret{signed: {key}, signed + " " + signed: {key, key}} {
		if got := signature.Header(keys, "msg_p5jXN8AQM9LWM0D4loKWxJek", time.Unix(1614265330, 0), []byte(`{"test": 2432232314}`)).Get("webhook-signature"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestParseSecrets(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "whsec_", "whsec_c2hvcnQ=", strings.Repeat("A", 44), "whsec_" + strings.Repeat("A", 100), "whsec_" + strings.Repeat("?", 44)} {
		if _, err := ParseSecrets([]string{text}); err == nil || text != "" && strings.Contains(err.Error(), text[len(text)/2:]) && len(text) > 6 {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := ParseSecrets(nil); err == nil {
		t.Error("no secret is accepted")
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request arrived") }))
	defer other.Close()
	moved := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect))
	defer moved.Close()
	s := New(nil, Options{URL: moved.URL, Secrets: secrets(t, "k")})
	defer s.poster.Close()
	s.post(t.Context(), outbox.Item{})
	if got := s.Health().Cause; !strings.Contains(got, "status 307") {
		t.Errorf("the cause is %q", got)
	}
}

func TestOnlyWantedEventsAreSent(t *testing.T) {
	t.Parallel()
	var none *Sender
	none.Look()
	none.Run(t.Context())
	for _, s := range []*Sender{none, New(nil, Options{})} { // without Redis, so an event that is sent panics
		if err := s.Send(t.Context(), Event{Type: Online, UserID: "a"}); err != nil || s.Wants(Offline) {
			t.Errorf("%v", err)
		}
	}
}

func TestPresenceEvents(t *testing.T) {
	t.Parallel()
	key := secrets(t, "k")
	r := startReceiver(t, key[0], nil)
	s := start(t, client(t), Options{URL: r.URL, Secrets: key, Events: []string{Online, Offline}})
	for i, online := range []bool{true, true, false} {
		if err := s.Presence(t.Context(), "a|1", online, 1+i/2); err != nil {
			t.Fatal(err)
		}
	}
	await.True(t, "the events", func() bool { return len(r.list()) == 3 })
	if l := r.list(); l[0].ID != l[1].ID || l[1].ID == l[2].ID || l[0].Type != Online || l[2].Type != Offline || l[2].Data.UserID != "a|1" {
		t.Errorf("%+v", l)
	}
}

func TestEndpointIsDisabledAfterADay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := New(nil, Options{})
		disabledBy := func(status int) bool {
			var err error
			if status != 200 {
				err = statusError(status)
			}
			s.observe(outbox.Item{}, err, fetch.Answer{Status: status})
			return s.Health().Status == "disabled"
		}
		disabledBy(500)
		time.Sleep(25 * time.Hour) // nothing was sent, so nothing is known
		if disabledBy(500) {
			t.Fatal("disabled by two failures")
		}
		for range 47 {
			time.Sleep(30 * time.Minute)
			if s.gate.Admit() != 0 || disabledBy(500) {
				t.Fatal("disabled before a day is over")
			}
		}
		time.Sleep(30 * time.Minute)
		if !disabledBy(500) {
			t.Fatal("not disabled after a day")
		}
		if time.Sleep(probeEvery); s.gate.Admit() != 0 {
			t.Error("no probe")
		}
		if wait := s.gate.Admit(); wait != probeEvery {
			t.Errorf("a second event beside the probe waits %v", wait)
		}
		if disabledBy(200) || s.gate.Admit() != 0 || s.gate.Admit() != 0 {
			t.Error("not enabled by a probe that succeeds")
		}
		if !disabledBy(410) {
			t.Error("not disabled by 410 Gone")
		}
	})
}

// TestAttemptsAreReported with their status, and whether there will be another one.
func TestAttemptsAreReported(t *testing.T) {
	t.Parallel()
	key := secrets(t, "k")
	for _, c := range []struct {
		maxAge time.Duration
		want   []Attempt
	}{
		{time.Hour, []Attempt{{Status: 500}, {Status: 200, Sent: true}}},
		{time.Nanosecond, []Attempt{{Status: 500}, {Status: 500, GivenUp: true}}},
	} {
		var failed atomic.Bool
		r := startReceiver(t, key[0], func(w http.ResponseWriter, _ received) {
			if !failed.Swap(true) {
				w.WriteHeader(http.StatusInternalServerError)
			}
		})
		tried := make(chan Attempt, 10)
		s := start(t, client(t), Options{
			URL: r.URL, Secrets: key, Outbox: outbox.Options{MaxAge: c.maxAge}, Tried: func(_ context.Context, a Attempt) { tried <- a },
		})
		if err := s.Send(t.Context(), Event{Type: Unacked, UserID: "alice", ID: "7"}); err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			want.UserID, want.ID = "alice", "7"
			if got := <-tried; got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
	}
}
