package push

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

func TestEveryServiceTakesEveryMessage(t *testing.T) {
	hi := json.RawMessage(`"Hi"`)
	list := []Notification{
		{Message: hi}, {Message: hi, ID: 1, TTL: time.Millisecond, Urgency: notify.UrgencyLow},
		{Message: hi, ID: 1_798_222_653_000, TTL: 400 * 24 * time.Hour, Urgency: notify.UrgencyHigh},
		{Message: hi, ID: 1<<53 - 1}, {Message: hi, ID: 5, CollapseKey: "a"}, {Message: hi, ID: 6, CollapseKey: "Köln: 李/+="},
	}
	for _, letter := range []string{"x", "李", "🙂", `\u0001`, `\"`, `\u2028`} {
		text := strings.Repeat(letter, 5000)
		list = append(list, Notification{
			ID: 1_798_222_653_001, Kind: strings.Repeat("k", notify.MaxKindBytes),
			Message: json.RawMessage(`{"title":"` + text + `","text":"` + text + `","url":"/?` + strings.Repeat(letter, 330) + `"}`),
		})
	}
	rdb := newRedis(t)
	nodes := []*Sender{newSender(t, rdb, Options{}), newSender(t, rdb, Options{}), newSender(t, rdb, Options{})}
	for _, p := range pushtest.Profiles {
		b := pushtest.StartAs(t, p).Subscribe()
		subscribe(t, nodes[0], p.Name, b)
		for i, n := range list {
			if o := send(t, nodes[i%len(nodes)], p.Name, n); len(o) != 1 || o[0].Result != Delivered {
				t.Fatalf("%s, message %d: %+v", p.Name, i, o)
			}
			m := b.Messages()[i]
			if m.Size != len(m.Payload)+overhead || m.Size > 2800 || !strings.Contains(m.Payload, `"body":"`) {
				t.Errorf("%s, message %d: %d bytes for %s", p.Name, i, m.Size, m.Payload)
			}
		}
	}
}

func TestOnlyAPushThatReplacesAnotherHasATopic(t *testing.T) {
	s, b := newSender(t, newRedis(t), Options{}), pushtest.Start(t).Subscribe()
	subscribe(t, s, "42", b)

	digest := order.summarize(&delivery.Digest{Window: 5, Count: 1})
	for _, n := range []Notification{order, digest} {
		send(t, s, "42", n)
	}
	for i, key := range []string{"7", "7", "8"} {
		send(t, s, "42", Notification{ID: notify.ID(20 + i), Message: order.Message, CollapseKey: key})
	}

	var topics []string
	for _, m := range b.Messages() {
		topics = append(topics, m.Header.Get("Topic"))
	}

	if len(topics) != 5 || topics[0] != "" || topics[1] != "" || len(topics[2]) != 32 || topics[2] != topics[3] || topics[3] == topics[4] {
		t.Errorf("the topics are %q", topics)
	}
}

func TestAnErrorThatGoogleCallsPermanentIsNotRetried(t *testing.T) {
	s, b := newSender(t, newRedis(t), Options{}), pushtest.Start(t).Subscribe()
	subscribe(t, s, "42", b)

	for text, want := range map[string]Result{
		"permanent internal error encountered, do not retry the request.\n":                   Refused,
		"transient internal error encountered, retry the request with exponential backoff.\n": Retry,
	} {
		b.Answer(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, text, http.StatusInternalServerError) })

		outcomes := send(t, s, "42", order)
		if len(outcomes) != 1 || outcomes[0].Result != want {
			t.Errorf("%q: %+v", text, outcomes)
		}
	}

	b.Answer(nil)
	if outcomes := send(t, s, "42", order); len(outcomes) != 1 || outcomes[0].Result != Delivered {
		t.Errorf("the subscription has not stayed: %+v", outcomes)
	}
}

func TestALongOriginLeavesRoomForTheText(t *testing.T) {
	if encoded := order.encode("https://" + strings.Repeat("a", 4000)); len(encoded) > maxPayload || !strings.Contains(string(encoded), "& more") {
		t.Errorf("%s", encoded)
	}
}

func TestATokenIsUsedForHours(t *testing.T) {
	key, err := ParseKey("q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94")
	if err != nil {
		t.Fatal(err)
	}
	var last string
	var changed time.Time
	start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for now := start; now.Sub(start) < 48*time.Hour; now = now.Add(20 * time.Minute) {
		header, err := key.authorization(originOf("https://WEB.push.apple.com:443/x?y"), defaultSubject, now)
		if err != nil {
			t.Fatal(err)
		}
		if header != last {
			if now.Sub(changed) < time.Hour {
				t.Fatalf("a new token after %v", now.Sub(changed))
			}
			last, changed = header, now
		}
		var claims struct {
			Aud string
			Exp int64
		}
		text, _ := decode(strings.Split(header, ".")[1])
		err = json.Unmarshal(text, &claims)
		if left := time.Unix(claims.Exp, 0).Sub(now); err != nil || claims.Aud != "https://web.push.apple.com" || left < time.Hour || left > 23*time.Hour {
			t.Fatalf("at %v: %s, %v", now, text, err)
		}
	}
}

func TestSubjectsThatAppleRejectsHaveAWarning(t *testing.T) {
	rdb := newRedis(t)
	for subject, warns := range map[string]bool{
		defaultSubject: false, "mailto:ops@shop.co.uk": false, "https://shop.dev:8443/contact": false, "https://host.tail.ts.net": false,
		"mailto:me@localhost": true, "mailto:me@LOCALHOST.": true, "https://localhost:3000": true, "mailto:me@app.invalid": true,
		"mailto:me@nas.local": true, "mailto:me@server": true, "https://10.0.0.1": true, "https://[::1]/": true, "https://": true,
		"mailto: me@shop.com": true, "mailto:<me@shop.com>": true, "mailto:@shop.com": true, "mailto:me@": true,
	} {
		if got := SubjectWarning(subject); CheckSubject(subject) != nil || (got != "") != warns {
			t.Errorf("%q: %q", subject, got)
		}
		s := newSender(t, rdb, Options{Subject: subject})
		b := pushtest.StartAs(t, pushtest.Apple).Subscribe()
		subscribe(t, s, "42", b)
		o := send(t, s, "42", order, idOf(b.Endpoint))[0]
		if rejected := o.Status == http.StatusForbidden; rejected && !warns || subject == "mailto:me@localhost" && !rejected {
			t.Errorf("%q: %+v", subject, o)
		}
	}
}

func TestReasonsBesideTheStatus(t *testing.T) {
	s := newSender(t, newRedis(t), Options{})
	b := pushtest.Start(t).Subscribe()
	subscribe(t, s, "42", b)
	for _, c := range []struct {
		status              int
		header, value, body string
		want                Result
	}{
		{200, "X-WNS-Status", "received", "", Delivered},
		{200, "X-WNS-Status", "channelthrottled", "", Retry},
		{200, "X-WNS-Status", "dropped", "", Refused},
		{400, "X-WNS-Error-Description", "a conflict", "", Refused},
		{400, "Apns-Id", "", `{"reason":"IdleTimeout"}`, Retry},
		{202, "Location", "/m/1", "", Delivered},
	} {
		b.Answer(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(c.header, c.value)
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		})
		if o := send(t, s, "42", order)[0]; o.Result != c.want || c.want != Delivered && !strings.Contains(o.Err.Error(), c.value) {
			t.Errorf("%+v: %+v", c, o)
		}
	}
}

func TestKeysInPlainBase64(t *testing.T) {
	s := newSender(t, newRedis(t), Options{})
	for service, plain := pushtest.Start(t), false; !plain; {
		b := service.Subscribe()
		sub, _ := ParseSubscription([]byte(b.Subscription))
		raw, _ := decode(sub.Keys.P256dh)
		key := base64.StdEncoding.EncodeToString(raw)
		b.Subscription, plain = strings.Replace(b.Subscription, sub.Keys.P256dh, key, 1), strings.ContainsAny(key, "+/")
		subscribe(t, s, "42", b)
		if o := send(t, s, "42", order, sub.ID()); len(o) != 1 || o[0].Result != Delivered {
			t.Fatalf("%+v", o)
		}
	}
}

func TestAFullRedisStillSendsAndRemoves(t *testing.T) {
	rdb := redistest.StartAlone(t).Client()
	t.Cleanup(func() { _ = rdb.Close() })
	s := newSender(t, rdb, Options{})
	service := pushtest.Start(t)
	for range 3 {
		subscribe(t, s, "42", service.Subscribe())
	}
	first := send(t, s, "42", order)[0].Subscription
	if err := rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil || rdb.Set(t.Context(), "x", 1, 0).Err() == nil {
		t.Fatalf("Redis is not full: %v", err)
	}
	s = newSender(t, rdb, Options{}) // it has not read the key yet
	if err := s.End(t.Context(), "42", func(sub Subscription) bool { return sub.ID() == first }); err != nil {
		t.Fatal(err)
	}
	if o := send(t, s, "42", order); len(o) != 2 || o[0].Result != Delivered {
		t.Errorf("%+v", o)
	}
	if err := s.UnsubscribeAll(t.Context(), "42"); err != nil {
		t.Fatal(err)
	}
	if keys := rdb.Keys(t.Context(), "*").Val(); len(keys) != 1 || keys[0] != "push:vapid" {
		t.Errorf("left: %q", keys)
	}
}

// mutedConn drops what it writes once it is muted, as a NAT does that has forgotten the connection.
type mutedConn struct {
	net.Conn
	muted atomic.Bool
}

func (c *mutedConn) Write(p []byte) (int, error) {
	if c.muted.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

type mutingListener struct {
	net.Listener
	last atomic.Pointer[mutedConn]
}

func (l *mutingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.last.Store(&mutedConn{Conn: c})
	return l.last.Load(), nil
}

func TestASilentConnectionIsReplaced(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusCreated) }))
	l := &mutingListener{Listener: server.Listener}
	server.Listener, server.EnableHTTP2 = l, true
	server.StartTLS()
	t.Cleanup(server.Close)
	s := newSender(t, newRedis(t), Options{Timeout: 500 * time.Millisecond})
	transport := s.http.Transport.(*http.Transport)
	transport.HTTP2.SendPingTimeout /= 20
	transport.HTTP2.PingTimeout /= 20
	transport.TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	service := pushtest.Start(t)
	b := service.Subscribe()
	b.Subscription = strings.Replace(b.Subscription, service.URL, server.URL, 1)
	subscribe(t, s, "42", b)
	delivered := func() bool { return send(t, s, "42", order)[0].Result == Delivered }
	await.True(t, "a message", delivered)
	l.last.Load().muted.Store(true)
	await.True(t, "a message over a new connection", delivered)
}
