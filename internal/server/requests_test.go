package server

import (
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/limiter"
)

// TestAUsersRequestsAreLimited: a user who changes the inbox again and again would keep Redis busy, and
// with it everybody else.
func TestAUsersRequestsAreLimited(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, func(p *testOptions) { p.own = limiter.Limit{N: 4, Per: time.Hour} })
	user, other := h.cookie("42"), h.cookie("43")
	status := func(cookie string, header ...string) int {
		t.Helper()
		resp, _ := h.request("GET", "/inbox", "", append([]string{"Authorization", "", "Cookie", cookie}, header...)...)
		return resp.StatusCode
	}
	for range 5 {
		if got := status(user, "Origin", "https://evil.example"); got != 403 {
			t.Fatalf("for a page of another site: %d", got)
		}
	}
	for range 2 { // which those have not used up
		if got := status(user); got != 200 {
			t.Fatalf("within the limit: %d", got)
		}
	}
	c := h.connectWith(user, "")
	c.expect("hello 0 0")
	write := func(frame string) {
		t.Helper()
		if err := c.Write(t.Context(), websocket.MessageText, []byte(frame)); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		write(`{"type":"read","upTo":0}`)
		c.expect("read 0 0")
	}
	if got := status(user); got != 429 {
		t.Errorf("after two requests and two frames: %d, want 429", got)
	}
	write(`{"type":"read","upTo":0}`) // waits; the ping behind it does not
	write(`{"type":"ping"}`)
	c.expect("pong")
	if got := status(other); got != 200 {
		t.Errorf("another user: %d", got)
	}
}
