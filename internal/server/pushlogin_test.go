package server

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/channel/push"
	"herald/internal/stream"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/sessions"
)

// pushDevices subscribes browsers of the user 42, and knows them by name.
type pushDevices struct {
	h       *testServer
	service *pushtest.Service
	names   map[string]string // by id
}

func newPushDevices(t *testing.T) *pushDevices {
	return &pushDevices{newTestServer(t), pushtest.Start(t), map[string]string{}}
}

func (d *pushDevices) browser(name string) (string, push.Subscription) {
	text := d.service.Subscribe().Subscription
	sub, _ := push.ParseSubscription([]byte(text))
	d.names[sub.ID()] = name
	return text, sub
}

func (d *pushDevices) asUser(cookie string) []string {
	return []string{"Authorization", "", "Cookie", cookie, "Origin", d.h.url}
}

func (d *pushDevices) do(status int, method, path, body string, header ...string) string {
	d.h.t.Helper()
	resp, text := d.h.request(method, path, body, header...)
	if resp.StatusCode != status {
		d.h.t.Fatalf("%s %s: %s %s", method, path, resp.Status, text)
	}
	return text
}

// login subscribes a browser with a new session, and returns its cookie.
func (d *pushDevices) login(name string) string {
	d.h.t.Helper()
	cookie := d.h.cookie("42")
	text, _ := d.browser(name)
	d.do(204, "POST", "/push/subscriptions", text, d.asUser(cookie)...)
	return cookie
}

// storeOld stores a subscription as release 0.2.0 did.
func (d *pushDevices) storeOld(name string, at time.Time) {
	_, sub := d.browser(name)
	sub.At = at.UnixMilli()
	text, _ := json.Marshal(sub)
	d.h.client.HSet(d.h.t.Context(), "user:{42}:push", sub.ID(), text)
}

// expect checks which browsers get a message.
func (d *pushDevices) expect(want ...string) {
	d.h.t.Helper()
	outcomes, err := d.h.Push.Send(d.h.t.Context(), "42", push.Notification{Message: json.RawMessage(`1`)})
	var got []string
	for _, o := range outcomes {
		got = append(got, d.names[o.Subscription])
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		d.h.t.Errorf("sent to %q, want %q; %v", got, want, err)
	}
}

func handleOf(cookie string) string { return sessions.Handle(strings.TrimPrefix(cookie, "sid=")) }

func TestASubscriptionEndsWithItsRevokedSession(t *testing.T) {
	d := newPushDevices(t)
	a, b, expired := d.login("a"), d.login("b"), d.login("expired")
	d.login("c")
	text, _ := d.browser("token")
	d.do(204, "POST", "/push/subscriptions", text, "Authorization", "Bearer "+gatewaytest.UserToken("42"))
	d.h.redis.Del("session:" + handleOf(expired))
	d.expect("a", "b", "c", "expired", "token")
	d.do(200, "DELETE", "/sessions/current", "", d.asUser(a)...)
	d.expect("b", "c", "expired", "token")
	d.do(200, "DELETE", "/sessions/"+handleOf(b), "")
	d.expect("c", "expired", "token")
	d.do(200, "DELETE", "/users/42/sessions", "")
	d.expect("token")
}

func TestALogoutAfterTheSessionsExpiryEndsItsSubscription(t *testing.T) {
	d := newPushDevices(t)
	a, b, c := d.login("a"), d.login("b"), d.login("c")
	for _, cookie := range []string{a, b, c} {
		d.h.redis.Del("session:" + handleOf(cookie))
	}
	d.do(401, "DELETE", "/sessions/current", "", "Authorization", "", "Cookie", c, "Origin", "https://evil.example")
	d.do(401, "DELETE", "/sessions/current", "", d.asUser(a)...)
	d.expect("b", "c")
	d.do(404, "DELETE", "/sessions/"+handleOf(b), "")
	d.expect("c")
	d.do(200, "DELETE", "/users/42", "")
	if keys := d.h.redis.Keys(); slices.ContainsFunc(keys, func(key string) bool { return strings.HasPrefix(key, "push:") && key != "push:vapid" }) {
		t.Errorf("left: %q", keys)
	}
}

func TestARenewalMovesASubscriptionToTheNewSession(t *testing.T) {
	d := newPushDevices(t)
	first, second := d.h.cookie("42"), d.h.cookie("42")
	text, _ := d.browser("a")
	d.do(204, "POST", "/push/subscriptions", text, d.asUser(first)...)
	d.do(204, "POST", "/push/subscriptions", strings.Replace(text, "{", `{"login":{"token":true},`, 1), d.asUser(second)...)
	d.do(200, "DELETE", "/sessions/"+handleOf(first), "")
	d.expect("a")
	d.do(200, "DELETE", "/sessions/"+handleOf(second), "")
	d.expect()
}

func TestASubscriptionWithoutALoginEndsWithTheLastSessionThatMayHaveMadeIt(t *testing.T) {
	d := newPushDevices(t)
	a, b := d.h.cookie("42"), d.h.cookie("42")
	d.storeOld("earlier", time.Now().Add(-time.Hour))
	d.storeOld("a or b", time.Now())
	d.do(200, "DELETE", "/sessions/current", "", d.asUser(a)...)
	d.expect("a or b", "earlier")
	d.do(200, "DELETE", "/sessions/current", "", d.asUser(b)...)
	d.expect("earlier")
	d.do(200, "DELETE", "/users/42/sessions", "")
	d.expect()
}

// interrupted is a store that lets something happen before a call.
type interrupted struct {
	*sessions.Store
	peek, revoke chan func()
}

func interrupt(interruptions chan func()) {
	select {
	case f := <-interruptions:
		f()
	default:
	}
}

func (s interrupted) Peek(ctx context.Context, handle string) (sessions.Session, error) {
	interrupt(s.peek)
	return s.Store.Peek(ctx, handle)
}

func (s interrupted) Revoke(ctx context.Context, handle string) error {
	interrupt(s.revoke)
	return s.Store.Revoke(ctx, handle)
}

func TestSubscribingRacesWithRevoking(t *testing.T) {
	store := interrupted{peek: make(chan func(), 1), revoke: make(chan func(), 1)}
	d := &pushDevices{newTestServer(t, func(p *testOptions) {
		p.wrap = func(s *sessions.Store) stream.Sessions { store.Store = s; return store }
	}), pushtest.Start(t), map[string]string{}}
	text, _ := d.browser("a")

	cookie := d.h.cookie("42")
	store.revoke <- func() { d.do(204, "POST", "/push/subscriptions", text, d.asUser(cookie)...) }
	d.do(200, "DELETE", "/sessions/"+handleOf(cookie), "")
	d.expect()

	cookie = d.h.cookie("42")
	store.peek <- func() { _ = store.Store.Revoke(t.Context(), handleOf(cookie)) }
	d.do(401, "POST", "/push/subscriptions", text, d.asUser(cookie)...)
	d.expect()
}

func TestABackendListsAndRemovesSubscriptions(t *testing.T) {
	const path = "/users/42/push/subscriptions"
	d := newPushDevices(t)
	if got := d.do(200, "GET", path, ""); !strings.Contains(got, `"subscriptions":[]`) {
		t.Error(got)
	}
	cookie := d.login("a")
	var list struct{ Subscriptions []map[string]string }
	got := d.do(200, "GET", path, "")
	if err := json.Unmarshal([]byte(got), &list); err != nil || len(list.Subscriptions) != 1 {
		t.Fatal(got, err)
	}
	a := list.Subscriptions[0]
	if len(a) != 5 || d.names[a["id"]] != "a" || a["host"] != "127.0.0.1" || a["origin"] != d.h.url || a["session"] != handleOf(cookie) || a["renewedAt"] == "" {
		t.Error(got)
	}
	d.login("b")
	d.login("c")
	for _, target := range []string{path, path + "/" + a["id"]} {
		d.do(401, "DELETE", target, "", d.asUser(cookie)...)
		d.do(403, "DELETE", target, "", "Authorization", "Bearer "+gatewaytest.UserToken("42"))
	}
	d.do(404, "DELETE", "/users/43/push/subscriptions/"+a["id"], "")
	d.do(200, "DELETE", path+"/"+a["id"], "")
	d.do(404, "DELETE", path+"/"+a["id"], "")
	d.expect("b", "c")
	if got := d.do(200, "DELETE", path, ""); !strings.Contains(got, `"removed":2`) {
		t.Error(got)
	}
	d.expect()
}
