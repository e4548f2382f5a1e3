package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/auth"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/limiter"
)

func TestEveryBodyMayHaveAByteOrderMarkAndMistakesHaveAPlace(t *testing.T) {
	h := newTestServer(t)
	id := h.publish("42", "1")
	user := []string{"Authorization", "", "Cookie", h.cookie("42"), "Origin", h.url}
	upTo := fmt.Sprintf(`{"upTo":"%d"}`, id)
	for _, r := range []struct {
		method, path, body string
		header             []string
	}{
		{"POST", "/notify", `{"userId":"42","message":1}`, nil},
		{"POST", "/notify/batch", `{"notifications":[{"userId":"42","message":1}]}`, nil},
		{"PATCH", fmt.Sprint("/users/42/notifications/", id), `{"message":2}`, nil},
		{"POST", "/sessions", `{"userId":"42"}`, nil},
		{"POST", "/presence", `{"userIds":["42"]}`, nil},
		{"POST", "/inbox/read", upTo, user},
		{"POST", "/inbox/seen", upTo, user},
		{"POST", "/inbox/ack", upTo, user},
		{"POST", "/inbox/state", fmt.Sprintf(`{"ids":[%d],"read":true}`, id), user},
		{"POST", "/inbox/action", actionBody(h.publish("42", invitation), "accept"), user},
		{"POST", "/push/subscriptions", pushtest.Start(t).Subscribe().Subscription, user},
		{"DELETE", "/push/subscriptions", `{"endpoint":"http://127.0.0.1/a"}`, user},
	} {
		if resp, body := h.request(r.method, r.path, "\ufeff"+r.body, r.header...); resp.StatusCode > 299 {
			t.Errorf("%s: %s", r.path, body)
		}
		if resp, body := h.request(r.method, r.path, "{\n x}", r.header...); resp.StatusCode != 400 || !strings.Contains(body, "found 'x' at line 2, column 2") {
			t.Errorf("%s: %s", r.path, body)
		}
	}
}

func TestDurationsInQueries(t *testing.T) {
	h := newTestServer(t)
	for query, want := range map[string]int{"0.01": 200, "10ms": 200, "31": 400} {
		if resp, body := h.request("POST", "/notify?wait=ack&timeout="+query, `{"userId":"42","message":1}`); resp.StatusCode != want {
			t.Errorf("timeout=%s: %s", query, body)
		}
	}
	for query, want := range map[string]int{"0": 200, "0s": 200, "1m": 400, "18446744074": 400} {
		if resp, body := h.request("GET", "/poll?wait="+query, "", "Authorization", "", "Cookie", h.cookie("42"), "Origin", h.url); resp.StatusCode != want {
			t.Errorf("wait=%s: %s", query, body)
		}
	}
}

func TestAJoinedURLIsExplained(t *testing.T) {
	h := newTestServer(t)
	for path, want := range map[string]string{
		"/notify/": "for /notify, remove the doubled or trailing slash", "//notify": "for /notify, remove the doubled",
		"/api/herald/users/42/inbox": "for /users/:user/inbox, remove the prefix", "/nothing": `there is nothing at this path"`,
	} {
		if resp, body := h.request("GET", path, ""); resp.StatusCode != 404 || !strings.Contains(body, want) {
			t.Errorf("%s: %s", path, body)
		}
	}
}

func TestThePublishLimitIsNamed(t *testing.T) {
	h := newTestServer(t, func(p *testOptions) { p.publishes = limiter.Limit{N: 1, Per: time.Hour} })
	h.publish("42", "1")
	for _, users := range []string{`"userId":"a"`, `"userIds":["a","b"]`} {
		if resp, body := h.request("POST", "/notify", `{`+users+`,"message":1}`); resp.StatusCode != 429 || !strings.Contains(body, "HERALD_PUBLISH_LIMIT is 1/1h") {
			t.Errorf("%s: %s", users, body)
		}
	}
}

func TestTheScopesOnlineAndPresenceReadNoInbox(t *testing.T) {
	h := newTestServer(t)
	keys, err := auth.ParseAPIKeys([]string{"a:all-" + secret, "b:online-" + secret + ":online", "c:presence-" + secret + ":presence"})
	if err != nil {
		t.Fatal(err)
	}
	h.Auth.SetKeys(keys)
	token := gatewaytest.SignToken(gatewaytest.Claims{"alg": "HS256"}, gatewaytest.Claims{"sub": "b", "exp": 4e9, "scope": "online"}, gatewaytest.JWTSecret)
	for bearer, want := range map[string]string{
		"all-" + secret: "200 200 200", "presence-" + secret: "200 200 403", "online-" + secret: "200 200 403", token: "200 200 403",
	} {
		one, _ := h.request("GET", "/users/42/presence", "", "Authorization", "Bearer "+bearer)
		many, _ := h.request("POST", "/presence", `{"userIds":["42"]}`, "Authorization", "Bearer "+bearer)
		inbox, _ := h.request("GET", "/users/42/inbox", "", "Authorization", "Bearer "+bearer)
		if got := fmt.Sprint(one.StatusCode, many.StatusCode, inbox.StatusCode); got != want {
			t.Errorf("%.12s: %s, want %s", bearer, got, want)
		}
	}
}

func TestTheScheduledListShowsEveryFieldOfAPublish(t *testing.T) {
	h := newTestServer(t)
	const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	const fields = `"urgency":"high","collapseKey":"order:7","fallback":{"after":"600s","unless":"read","via":["webpush"]}`
	h.request("POST", "/notify", `{"userId":"42","message":1,"delay":"1h","ttl":60,`+fields+`}`, "Traceparent", parent)
	h.request("POST", "/notify", `{"userId":"42","message":2,"delay":"2h"}`)
	_, body := h.request("GET", "/users/42/scheduled", "")
	if !strings.Contains(body, `"ttl":60,"traceparent":"`+parent+`",`+fields+`,"message":1}`) || !strings.Contains(body, `Z","message":2}`) {
		t.Error(body)
	}
}
