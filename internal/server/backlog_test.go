package server

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/notify"
	"herald/internal/server/api"
	"herald/internal/testing/redistest"
)

// backlog is the number of missed notifications.
const backlog = 5000

// publishBacklog stores the backlog and returns the id before it.
func (h *testServer) publishBacklog(user string) notify.ID {
	h.t.Helper()
	before := h.publish(user, `"before"`)
	const batch = 250 // a publish has a budget
	for n := 0; n < backlog; n += batch {
		items := make([]string, batch)
		for i := range items {
			items[i] = fmt.Sprintf(`{"userId":%q,"message":{"n":%d,"pad":%q}}`, user, n+i, strings.Repeat("x", 170))
		}
		resp, body := h.request("POST", "/notify/batch", `{"notifications":[`+strings.Join(items, ",")+`]}`)
		if resp.StatusCode != 200 || strings.Contains(body, `"ok":false`) {
			h.t.Fatalf("%s %.200s", resp.Status, body)
		}
	}
	return before
}

func (c *wsClient) readBacklog(hello string) {
	c.t.Helper()
	c.expect(hello)
	for n := range backlog {
		if got, want := c.next().short(), fmt.Sprintf(`{"n":%d,`, n); !strings.HasPrefix(got, want) {
			c.t.Fatalf("got %.60s, want %s", got, want)
		}
	}
}

// A client that was away gets every notification in order, though they are many times its
// socket's queue.
func TestBacklog(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLog(2*backlog), withRedis(redistest.Start(t).Addr))
	since := h.publishBacklog("42")
	s, err := h.Broker.Boxes().State(t.Context(), "42")
	if err != nil {
		t.Fatal(err)
	}
	h.connect("42", fmt.Sprint("?since=", since)).readBacklog(fmt.Sprintf("hello %d %d", s.Last, backlog+1))
}

// BenchmarkBacklog measures from the dial to the last missed notification, on a real Redis.
func BenchmarkBacklog(b *testing.B) {
	h := newTestServer(b, withLog(2*backlog), withRedis(redistest.Start(b).Addr))
	since := h.publishBacklog("42")
	s, err := h.Broker.Boxes().State(b.Context(), "42")
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		c := h.connect("42", fmt.Sprint("?since=", since))
		c.readBacklog(fmt.Sprintf("hello %d %d", s.Last, backlog+1))
		_ = c.CloseNow()
	}
}

// What another program has written to a log must not keep the inbox reading.
func TestAnInboxEndsAtForeignEntries(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLog(1000))
	for i := range 2 * api.MaxPage {
		if _, err := h.redis.XAdd("user:{u}:log", fmt.Sprintf("%d-0", i+1), []string{"f", "x", "n", "1", "x", "0"}); err != nil {
			t.Fatal(err)
		}
	}
	if resp, body := h.request("GET", "/users/u/inbox", ""); resp.StatusCode != 200 || !strings.Contains(body, `"items":[]`) {
		t.Errorf("%d %s", resp.StatusCode, body)
	}
}
