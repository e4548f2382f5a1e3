package push

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/net/fetch"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

// newSender returns a node's Sender, which sends to push services of this machine too.
func newSender(t *testing.T, rdb redis.UniversalClient, o Options) *Sender {
	t.Helper()
	if o.Hosts == nil {
		o.Hosts = Hosts{"127.0.0.1"}
	}
	o.Budget = 30 * time.Second
	s := New(rdb, fetch.GuardedDialer(o.Hosts.Loopback()).DialContext, o)
	t.Cleanup(s.Close)
	return s
}

func newRedis(t *testing.T) *redis.Client {
	t.Helper()
	rdb := redistest.Start(t).Client()
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func subscribe(t *testing.T, s *Sender, userID string, b *pushtest.Browser) {
	t.Helper()
	sub, err := ParseSubscription([]byte(b.Subscription))
	if err != nil {
		t.Fatal(err)
	}
	sub.Origin = "https://app.example.com"
	if err := s.Subscribe(t.Context(), userID, sub); err != nil {
		t.Fatal(err)
	}
}

func send(t *testing.T, s *Sender, userID string, n Notification, only ...string) []Outcome {
	t.Helper()
	outcomes, err := s.Send(t.Context(), userID, n, only...)
	if err != nil {
		t.Fatal(err)
	}
	return outcomes
}

var order = Notification{
	ID: 17, Kind: "order.shipped", Message: json.RawMessage(`{"title":"Shipped","text":"Order <17> & more","url":"/orders/17"}`),
	Urgency: notify.UrgencyHigh, TTL: time.Hour,
}

func TestEachBrowserOfTheUserGetsTheMessage(t *testing.T) {
	s := newSender(t, newRedis(t), Options{Subject: "mailto:ops@example.com"})
	service := pushtest.Start(t)
	phone, laptop, other := service.Subscribe(), service.Subscribe(), service.Subscribe()
	subscribe(t, s, "42", phone)
	subscribe(t, s, "42", laptop)
	subscribe(t, s, "43", other)
	outcomes := send(t, s, "42", order)
	if len(outcomes) != 2 || outcomes[0].Result != Delivered || outcomes[1].Result != Delivered {
		t.Fatalf("%+v", outcomes)
	}
	key, err := s.Key(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"web_push":8030,"notification":{"title":"Shipped","body":"Order <17> & more",` +
		`"navigate":"https://app.example.com/orders/17","tag":"17","data":{"id":17,"kind":"order.shipped"}}}`
	for _, b := range []*pushtest.Browser{phone, laptop} {
		m := b.Messages()
		if len(m) != 1 || m[0].Payload != want || m[0].Key != key.Public || m[0].Subject != "mailto:ops@example.com" {
			t.Fatalf("%+v", m)
		}
		if h := m[0].Header; h.Get("TTL") != "3600" || h.Get("Urgency") != "high" || h.Get("Topic") != "" {
			t.Errorf("header %v", h)
		}
	}
	if n := len(other.Messages()); n != 0 {
		t.Errorf("another user got %d messages", n)
	}
	if outcomes := send(t, s, "nobody", order); outcomes != nil {
		t.Errorf("%+v", outcomes)
	}
}

func TestOutcomesFollowThePushService(t *testing.T) {
	s := newSender(t, newRedis(t), Options{})
	b := pushtest.Start(t).Subscribe()
	for _, c := range []struct {
		status     int
		retryAfter string
		want       Result
		wait       time.Duration
		remains    bool
	}{
		{0, "", Retry, 0, true}, // no response
		{429, "120", Retry, 2 * time.Minute, true},
		{406, "30", Retry, 30 * time.Second, true},
		{408, "", Retry, 0, true},
		{502, "soon", Retry, 0, true},
		{400, "", Refused, 0, true},
		{401, "", Refused, 0, true},
		{405, "", Refused, 0, true},
		{503, "", Retry, 0, true},
		{500, "Mon, 02 Jan 2006 15:04:05 GMT", Retry, 0, true},
		{413, "", Refused, 0, true},
		{403, "5", Refused, 0, true},
		{307, "", Refused, 0, true},
		{404, "", Gone, 0, false},
		{410, "", Gone, 0, false},
	} {
		subscribe(t, s, "42", b)
		var asked atomic.Int64
		b.Answer(func(w http.ResponseWriter, _ *http.Request) {
			if asked.Add(1); c.status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.Header().Set("Retry-After", c.retryAfter)
			w.Header().Set("Location", b.Endpoint)
			w.WriteHeader(c.status)
		})
		outcomes := send(t, s, "42", order)
		if len(outcomes) != 1 || outcomes[0].Result != c.want || outcomes[0].RetryAfter != c.wait || outcomes[0].Err == nil || asked.Load() != 1 {
			t.Errorf("%d: %+v, asked %d times", c.status, outcomes, asked.Load())
		} else if strings.Contains(outcomes[0].Err.Error(), "/push/") {
			t.Errorf("%d: the error has the address: %v", c.status, outcomes[0].Err)
		}
		if left, err := s.subscriptions(t.Context(), "42"); err != nil || len(left) == 1 != c.remains {
			t.Errorf("%d: %d subscriptions, %v", c.status, len(left), err)
		}
	}
}

func TestARetryReachesOnlyThoseThatMissedIt(t *testing.T) {
	s := newSender(t, newRedis(t), Options{})
	service := pushtest.Start(t)
	quick, busy := service.Subscribe(), service.Subscribe()
	subscribe(t, s, "42", quick)
	subscribe(t, s, "42", busy)
	busy.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTooManyRequests) })
	var again []string
	for _, o := range send(t, s, "42", order) {
		if o.Result == Retry {
			again = append(again, o.Subscription)
		}
	}
	busy.Answer(nil)
	if outcomes := send(t, s, "42", order, again...); len(outcomes) != 1 || outcomes[0].Result != Delivered {
		t.Errorf("%+v", outcomes)
	}
	if len(quick.Messages()) != 1 || len(busy.Messages()) != 1 {
		t.Errorf("%d and %d messages", len(quick.Messages()), len(busy.Messages()))
	}
}

func TestANameThatLeadsToAPrivateAddressIsNotReached(t *testing.T) {
	service := pushtest.Start(t)
	b := service.Subscribe()
	rdb := newRedis(t)
	subscribe(t, newSender(t, rdb, Options{}), "42", b)
	// The host is allowed, and what it resolves to is not.
	s := New(rdb, fetch.GuardedDialer(false).DialContext, Options{Hosts: Hosts{"127.0.0.1"}, Budget: 30 * time.Second})
	if o := send(t, s, "42", order); len(o) != 1 || !errors.Is(o[0].Err, fetch.ErrNotPublic) || len(b.Messages()) != 0 {
		t.Errorf("%+v", o)
	}
	s = newSender(t, rdb, Options{Hosts: Hosts{"push.example.com"}})
	if o := send(t, s, "42", order); len(o) != 1 || o[0].Result != Refused {
		t.Errorf("a host that is not allowed any more: %+v", o)
	}
}

func TestTheOldestSubscriptionGoes(t *testing.T) {
	rdb := newRedis(t)
	s := newSender(t, rdb, Options{Lifetime: time.Hour})
	service := pushtest.Start(t)
	var browsers []*pushtest.Browser
	for i := range maxSubscriptions + 2 {
		b := service.Subscribe()
		browsers = append(browsers, b)
		subscribe(t, s, "42", b)
		now := time.Now().UnixMilli() // ages are compared in milliseconds
		await.True(t, "the next millisecond", func() bool { return time.Now().UnixMilli() > now })
		if i == maxSubscriptions {
			subscribe(t, s, "42", browsers[1]) // renewed: now the third one is the oldest
		}
	}
	send(t, s, "42", order)
	for i, b := range browsers {
		want := 1
		if i == 0 || i == 2 {
			want = 0
		}
		if i != 1 && len(b.Messages()) != want {
			t.Errorf("browser %d: %d messages, want %d", i, len(b.Messages()), want)
		}
	}
	if left := rdb.PTTL(t.Context(), "user:{42}:push").Val(); left <= 0 || left > time.Hour {
		t.Errorf("the key lives for %v", left)
	}
}

func TestExpiredAndCancelledSubscriptionsGetNothing(t *testing.T) {
	rdb := newRedis(t)
	s := newSender(t, rdb, Options{})
	service := pushtest.Start(t)
	expired, cancelled := service.Subscribe(), service.Subscribe()
	expired.Subscription = strings.Replace(expired.Subscription, "null", fmt.Sprint(time.Now().Add(-time.Second).UnixMilli()), 1)
	subscribe(t, s, "42", expired)
	subscribe(t, s, "42", cancelled)
	if err := s.Unsubscribe(t.Context(), "42", cancelled.Endpoint); err != nil {
		t.Fatal(err)
	}
	if o := send(t, s, "42", order); len(o) != 0 {
		t.Errorf("%+v", o)
	}
	if n := rdb.HLen(t.Context(), "user:{42}:push").Val(); n != 0 {
		t.Errorf("%d subscriptions are stored", n)
	}
}

func TestAllNodesHaveOneKey(t *testing.T) {
	rdb := newRedis(t)
	var log bytes.Buffer
	o := Options{Log: slog.New(slog.NewTextHandler(&log, nil))}
	nodes := make([]*Sender, 8)
	keys := make([]Key, len(nodes))
	var group sync.WaitGroup
	for i := range nodes {
		nodes[i] = newSender(t, rdb, o)
		group.Go(func() { keys[i], _ = nodes[i].Key(t.Context()) })
	}
	group.Wait()
	for _, k := range keys {
		if k != keys[0] || k == (Key{}) {
			t.Fatalf("%d nodes have different keys", len(nodes))
		}
	}
	if n := strings.Count(log.String(), "STORED A NEW VAPID KEY"); n != 1 || strings.Contains(log.String(), keys[0].private) {
		t.Errorf("said %d times: %s", n, &log)
	}

	// Redis loses the key: a node that knows it stores it again.
	rdb.FlushAll(t.Context())
	nodes[0].shared.Store(&sharedKey{keys[0], time.Now().Add(-keyAge)})
	if k, err := nodes[0].Key(t.Context()); k != keys[0] || err != nil {
		t.Errorf("%v", err)
	}
	if k, err := newSender(t, rdb, o).Key(t.Context()); k != keys[0] || err != nil {
		t.Errorf("a new node has another key, or %v", err)
	}
}

func TestWithoutRedis(t *testing.T) {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: "127.0.0.1:1"}, time.Second))
	defer rdb.Close()
	s := newSender(t, rdb, Options{})
	_, keyErr := s.Key(t.Context())
	_, sendErr := s.Send(t.Context(), "42", order)
	for _, err := range []error{keyErr, sendErr, s.Subscribe(t.Context(), "42", Subscription{Endpoint: "http://127.0.0.1/"}), s.Unsubscribe(t.Context(), "42", "x")} {
		if !errors.Is(err, redisx.ErrUnavailable) {
			t.Errorf("%v", err)
		}
	}
	fixed, err := ParseKey("q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94")
	if err != nil {
		t.Fatal(err)
	}
	const public = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
	if k, err := newSender(t, rdb, Options{Key: fixed}).Key(t.Context()); k.Public != public || err != nil {
		t.Errorf("%+v, %v", k, err)
	}
}

func TestMalformedSubscriptionsAreRefused(t *testing.T) {
	good := pushtest.Start(t).Subscribe().Subscription
	for name, body := range map[string]string{
		"no JSON": "x", "empty": "{}", "array": "[]", "endpoint": strings.Replace(good, `"http`, `1,"x":"http`, 1),
		"point": strings.Replace(good, `"p256dh":"B`, `"p256dh":"A`, 1), "auth": strings.Replace(good, `"auth":"`, `"auth":"AAAA`, 1),
		"long": strings.Replace(good, "/push/", "/"+strings.Repeat("x", maxEndpoint), 1),
	} {
		var field *notify.FieldError
		if _, err := ParseSubscription([]byte(body)); !errors.As(err, &field) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if s, err := ParseSubscription([]byte(strings.Replace(good, "{", `{"new":{},"origin":"https://evil.example",`, 1))); err != nil || s.Origin != "" {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestEndpointsOfOtherHostsAreRefused(t *testing.T) {
	defaults, err := ParseHosts(defaultHosts)
	if err != nil || defaults.Loopback() {
		t.Fatalf("%v, %v", defaults, err)
	}
	local := Hosts{"127.0.0.1"}
	for endpoint, want := range map[string]bool{
		"https://fcm.googleapis.com/fcm/send/x": true, "https://FCM.googleapis.com:443/x": true, "https://web.push.apple.com/x": true,
		"https://wns2-par02p.notify.windows.com/w/?token=x": true, "https://jmt17.google.com/fcm/send/x": true, "https://www.google.com/x": false,
		"http://fcm.googleapis.com/x": false, "https://fcm.googleapis.com:22/x": false, "https://a@fcm.googleapis.com/x": false,
		"https://fcm.googleapis.com.evil.example/x": false, "https://push.apple.com/x": false, "https://a.b.push.apple.com/x": false,
		"https://evil.example/?fcm.googleapis.com": false, "https://127.0.0.1/x": false, "//fcm.googleapis.com/x": false, "": false, "https://[": false,
	} {
		if defaults.allow(endpoint) != want {
			t.Errorf("%s: allowed is %t", endpoint, !want)
		}
	}
	if !local.allow("http://127.0.0.1:8080/x") || local.allow("http://127.0.0.2:8080/x") || local.allow("ftp://127.0.0.1/x") {
		t.Error("127.0.0.1 is not what is allowed")
	}
	for _, text := range []string{"", "https://push.example.com", "push.example.com:443", "push.example.com/x", "a,,b", "*", "*.*.example.com", "a b"} {
		if h, err := ParseHosts(text); err == nil {
			t.Errorf("%q: %q", text, h)
		}
	}
	if s := newSender(t, newRedis(t), Options{Hosts: defaults}); s.Subscribe(t.Context(), "42", Subscription{Endpoint: "http://127.0.0.1/"}) == nil {
		t.Error("Subscribe accepts every host")
	}
}

func TestPayloads(t *testing.T) {
	const app = "https://app.example.com"
	for message, want := range map[string][3]string{
		`"Hello"`:                             {"New notification", "Hello", app + "/"},
		`{"title":"T","body":"B"}`:            {"T", "B", app + "/"},
		`{"text":"X","body":"B","url":"a?b"}`: {"New notification", "X", app + "/a?b"},
		`{"title":7,"text":null,"url":{}}`:    {"New notification", "", app + "/"},
		`{"order":17}`:                        {"New notification", "", app + "/"},
		`[1]`:                                 {"New notification", "", app + "/"},
		`{"url":"javascript:alert(1)"}`:       {"New notification", "", app + "/"},
		`{"url":"https://other.example/x"}`:   {"New notification", "", "https://other.example/x"},
	} {
		var p payload
		if err := json.Unmarshal(Notification{Message: json.RawMessage(message)}.encode(app), &p); err != nil {
			t.Fatal(err)
		}
		if n := p.Notification; p.WebPush != 8030 || [3]string{n.Title, n.Body, n.Navigate} != want {
			t.Errorf("%s: %+v", message, n)
		}
	}
}

func TestLongTextsAreCutBetweenCharacters(t *testing.T) {
	for _, letter := range []string{"x", "ü", "李", "🙂", `\n`, `\u0001`, `\"`} {
		text := strings.Repeat(letter, 60_000/len(letter))
		n := Notification{
			ID: 17, Kind: strings.Repeat("k", notify.MaxKindBytes), CollapseKey: "order-17",
			Message: json.RawMessage(`{"title":"` + text + `","text":"` + text + `","url":"/` + strings.Repeat("u", 2000) + `"}`),
		}
		encoded := n.encode("https://app.example.com")
		var p payload
		if err := json.Unmarshal(encoded, &p); err != nil || len(encoded) > maxPayload {
			t.Fatalf("%s: %d bytes, %v", letter, len(encoded), err)
		}
		for _, part := range []string{p.Notification.Title, p.Notification.Body} {
			if !utf8.ValidString(part) || strings.ContainsRune(part, utf8.RuneError) || part != "" && !strings.HasSuffix(part, "…") {
				t.Errorf("%s: %q", letter, part)
			}
		}
		if len(encoded) < maxPayload-6 {
			t.Errorf("%s: only %d bytes are used", letter, len(encoded))
		}
		if topic := n.topic(); len(topic) != 32 {
			t.Errorf("topic %q", topic)
		}
	}
}
