package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// TestOnlyTheDeploymentsKeysOutliveItsUsers audits the lifetime of every key: a gateway uses each feature and
// dies. Months later a key must have expired, or another gateway must have removed it.
func TestOnlyTheDeploymentsKeysOutliveItsUsers(t *testing.T) {
	t.Parallel()
	const months = 100 * 24 * time.Hour
	r, clock := redistest.StartWithClock(t)
	hooks := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(hooks.Close)
	settings := gatewaytest.Settings(r.URL(), startBackend(t).settings(patientWithRedis, "HERALD_JANITOR=00:00",
		"HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_WEBHOOK_URL="+hooks.URL, "HERALD_WEBHOOK_SECRET="+webhookSecret,
		"HERALD_WEBHOOK_EVENTS=notification.unacked,notification.read,notification.expired,user.online,user.offline")...)
	g := gatewaytest.Start(t, settings...)
	useEveryFeature(t, g)
	g.Kill()

	rdb := r.Client()
	permanent := []string{"herald:beats1:{0}", "herald:created1", "herald:origin1:{0}", "herald:retention:policy", "herald:setback1:{0}", "push:vapid"}
	var lasting []string
	defer func() { t.Logf("keys without an expiry: %q", lasting) }()
	// The first successor publishes what was scheduled, and plans to report the end of its retention.
	for round, pending := range []string{"retention:", "none"} {
		clock.Set(time.Duration(round+1) * months)
		g = gatewaytest.Start(t, settings...)
		eventually(t, "the queues to be empty", func() bool {
			lasting = slices.DeleteFunc(rdb.Keys(t.Context(), "*").Val(), func(key string) bool {
				// A key that has just gone stays listed: its work may have moved to one that KEYS has not seen.
				return strings.HasPrefix(key, pending) || rdb.PTTL(t.Context(), key).Val() >= 0
			})
			slices.Sort(lasting)
			return slices.Equal(lasting, permanent)
		})
		g.Stop()
	}
	clock.Set(3 * months)

	keys := rdb.Keys(t.Context(), "*").Val()
	slices.Sort(keys)
	if !slices.Equal(keys, permanent) {
		t.Errorf("left: %q", keys)
	}
}

// useEveryFeature leaves a user connected, with work pending in every queue.
func useEveryFeature(t *testing.T, g *gatewaytest.Gateway) {
	session := g.CreateSession("ann")
	connectWith(t, g, session)
	var ids []any
	for _, more := range []string{`"kind":"k"`, `"ttl":3600`, `"fallback":{"after":"1h"}`, `"collapseKey":"c"`, `"collapseKey":"c"`} {
		ids = append(ids, g.PublishBody(`{"userId":"ann","message":1,`+more+`}`).ID)
	}
	own, backend := []string{session.Cookie(), g.Origin()}, []string{gatewaytest.BearerKey}
	for _, c := range []struct {
		method, path, body string
		header             []string
	}{
		{"POST", "/notify", `{"userId":"ann","message":1}`, append(backend, "Idempotency-Key: now")},
		{"POST", "/notify", `{"userId":"ann","message":1,"delay":3600}`, append(backend, "Idempotency-Key: later")},
		{"PATCH", fmt.Sprint("/users/ann/notifications/", ids[2]), `{"message":2}`, backend},
		{"DELETE", fmt.Sprint("/users/ann/notifications/", ids[4]), "", backend},
		{"DELETE", "/sessions/" + g.CreateSession("ann").Handle, "", backend},
		{"GET", "/push/key", "", own},
		{"POST", "/push/subscriptions", pushtest.Start(t).Subscribe().Subscription, own},
		{"GET", "/inbox?kind=k", "", own},
		{"POST", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, ids[0]), own},
		{"POST", "/inbox/seen", fmt.Sprintf(`{"upTo":%d}`, ids[1]), own},
		{"POST", "/inbox/state", fmt.Sprintf(`{"ids":[%d],"archived":true}`, ids[0]), own},
		{"POST", "/inbox/ack", fmt.Sprintf(`{"upTo":%d}`, ids[0]), own},
		{"POST", "/inbox/ack", fmt.Sprintf(`{"upTo":%d,"hidden":true}`, ids[1]), own},
	} {
		if a := g.Do(c.method, c.path, c.body, c.header...); a.Status >= 300 {
			t.Fatalf("%s %s: %d %s", c.method, c.path, a.Status, a.Body)
		}
	}
}
