package server

import (
	"encoding/json"
	"strings"
	"testing"

	"herald/internal/channel/push"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

func TestPushRequests(t *testing.T) {
	h := newTestServer(t)
	b := pushtest.Start(t).Subscribe()
	cookie, token, own := h.cookie("42"), "Bearer "+gatewaytest.UserToken("42"), h.url
	foreign := strings.Replace(b.Subscription, "127.0.0.1", "192.168.0.1", 1)
	endpoint := `{"endpoint":"` + b.Endpoint + `"}`
	for _, c := range []struct {
		method, path, body string
		header             []string
		status             int
		says               string
	}{
		{"GET", "/push/key", "", []string{"Authorization", "", "Cookie", cookie}, 200, `{"key":"B`},
		{"GET", "/push/key", "", []string{"Authorization", token}, 200, `{"key":"B`},
		{"GET", "/push/key", "", []string{"Authorization", ""}, 401, "unauthorized"},
		{"GET", "/push/key", "", nil, 401, "unauthorized"}, // a backend's key is no user
		{"GET", "/push/key", "", []string{"Authorization", "", "Cookie", cookie, "Origin", "https://evil.example"}, 403, "origin_not_allowed"},
		{"POST", "/push/key", "", nil, 405, "method_not_allowed"},
		{"GET", "/push/subscriptions", "", nil, 405, "method_not_allowed"},
		{"POST", "/push/subscriptions", b.Subscription, []string{"Authorization", ""}, 401, "unauthorized"},
		{"POST", "/push/subscriptions", b.Subscription, []string{"Authorization", "", "Cookie", cookie}, 403, "origin_not_allowed"},
		{"POST", "/push/subscriptions", b.Subscription, []string{"Authorization", "", "Cookie", cookie, "Origin", "https://evil.example"}, 403, "origin_not_allowed"},
		{"POST", "/push/subscriptions", b.Subscription, []string{"Authorization", token, "Content-Type", "text/plain"}, 415, "unsupported_media_type"},
		{"POST", "/push/subscriptions", "{}", []string{"Authorization", token}, 400, "endpoint"},
		{"POST", "/push/subscriptions", foreign, []string{"Authorization", token}, 400, "HERALD_PUSH_HOSTS"},
		{"DELETE", "/push/subscriptions", "{}", []string{"Authorization", token}, 400, "endpoint"},
		{"DELETE", "/push/subscriptions", endpoint, []string{"Authorization", "", "Cookie", cookie}, 403, "origin_not_allowed"},
		{"POST", "/push/subscriptions", b.Subscription, []string{"Authorization", "", "Cookie", cookie, "Origin", own}, 204, ""},
		{"OPTIONS", "/push/subscriptions", "", []string{"Authorization", "", "Origin", own}, 204, ""},
	} {
		resp, body := h.request(c.method, c.path, c.body, c.header...)
		if resp.StatusCode != c.status || !strings.Contains(body, c.says) {
			t.Errorf("%s %s %q %s: %s %s, want %d with %s", c.method, c.path, c.header, c.body, resp.Status, body, c.status, c.says)
		}
		if strings.Contains(strings.Join(c.header, " "), own) && resp.Header.Get("Access-Control-Allow-Origin") != own {
			t.Errorf("%s %s has no CORS headers", c.method, c.path)
		}
	}

	notification := push.Notification{ID: 17, Message: json.RawMessage(`{"text":"Hello","url":"/orders"}`)}
	outcomes, err := h.Push.Send(t.Context(), "42", notification)
	if err != nil || len(outcomes) != 1 || outcomes[0].Result != push.Delivered {
		t.Fatalf("%+v, %v", outcomes, err)
	}
	if m := b.Messages()[0]; !strings.Contains(m.Payload, `"navigate":"`+own+`/orders"`) {
		t.Errorf("%s", m.Payload)
	}
	for _, end := range []struct{ path, body, authorization string }{
		{"/push/subscriptions", endpoint, token},
		{"/users/42", "", "Bearer " + secret},
	} {
		if resp, body := h.request("POST", "/push/subscriptions", b.Subscription, "Authorization", token); resp.StatusCode != 204 {
			t.Errorf("%s %s", resp.Status, body)
		}
		if resp, body := h.request("DELETE", end.path, end.body, "Authorization", end.authorization); resp.StatusCode/100 != 2 {
			t.Errorf("%s %s", resp.Status, body)
		}
		if outcomes, err := h.Push.Send(t.Context(), "42", notification); err != nil || outcomes != nil {
			t.Errorf("after DELETE %s: %+v, %v", end.path, outcomes, err)
		}
	}
}
