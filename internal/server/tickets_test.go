package server

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/limiter"
	"herald/sessions"
)

// returning opens a WebSocket without credentials other than those in the query and the
// subprotocols.
func (h *testServer) returning(query string, protocols ...string) (*wsClient, int) {
	h.t.Helper()
	c, resp, err := websocket.Dial(h.t.Context(), h.url+"/ws"+query, &websocket.DialOptions{
		HTTPHeader: http.Header{"Origin": {h.url}}, Subprotocols: append([]string{"herald.v1"}, protocols...),
	})
	if err != nil {
		if resp == nil {
			h.t.Fatal(err)
		}
		return nil, resp.StatusCode
	}
	h.t.Cleanup(func() { _ = c.CloseNow() })
	return &wsClient{h.t, c}, resp.StatusCode
}

// awaitTickets returns when this node issues and accepts tickets.
func (h *testServer) awaitTickets() {
	h.t.Helper()
	await.True(h.t, "the keys and the revocations", func() bool {
		ticket := h.Tickets.Issue(auth.Principal{UserID: "probe", Method: auth.MethodJWT})
		_, ok := h.Tickets.Admit(auth.Credential{Value: ticket, Present: true}, auth.Credentials{})
		return ok
	})
}

func TestAClientReturnsByTicketWithoutALookUpOfItsSession(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	h.publish("42", `"before"`)
	hello := h.connect("42", "").next()
	if hello.Ticket == "" {
		t.Fatal("hello has no ticket")
	}
	before := h.lookups.Load()
	byQuery, _ := h.returning("?since=0&ticket=" + hello.Ticket)
	byProtocol, _ := h.returning("?since=0", "ticket."+hello.Ticket)
	for _, c := range []*wsClient{byQuery, byProtocol} {
		if c == nil {
			t.Fatal("refused")
		}
		if again := c.next(); again.Ticket != hello.Ticket {
			t.Errorf("the ticket was renewed by its use: %q", again.Ticket)
		}
		c.expect(`"before"`)
	}
	resp, body := h.openEvents("?ticket=" + hello.Ticket)
	if resp.StatusCode != 200 || !strings.Contains(body, `"type":"hello"`) {
		t.Errorf("/events: %s %q", resp.Status, body)
	}
	if n := h.lookups.Load() - before; n != 0 {
		t.Errorf("%d sessions were looked up", n)
	}
}

// openEvents returns the answer of GET /events and its body up to the first event.
func (h *testServer) openEvents(query string) (*http.Response, string) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), 20*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, "GET", h.url+"/events"+query, nil)
	if err != nil {
		h.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		h.t.Fatal(err)
	}
	defer resp.Body.Close()
	var body strings.Builder
	for b := make([]byte, 512); !strings.Contains(body.String(), "\n\n"); {
		n, err := resp.Body.Read(b)
		body.Write(b[:n])
		if err == io.EOF {
			break
		}
		if err != nil {
			h.t.Fatal(err)
		}
	}
	return resp, body.String()
}

func TestAfterALogOutTheTicketOpensNothing(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	one, all := h.cookie("42"), h.cookie("43")
	streams := map[string]*wsClient{one: h.connectWith(one, ""), all: h.connectWith(all, "")}
	tickets := map[string]string{}
	for cookie, c := range streams {
		tickets[cookie] = c.next().Ticket
	}
	if resp, body := h.request("DELETE", "/sessions/current", "", "Authorization", "", "Cookie", one, "Origin", h.url); resp.StatusCode != 200 {
		t.Fatalf("log out: %s %s", resp.Status, body)
	}
	if resp, body := h.request("DELETE", "/users/43/sessions", ""); resp.StatusCode != 200 {
		t.Fatalf("log out everywhere: %s %s", resp.Status, body)
	}
	for cookie, c := range streams {
		c.wantClose(notify.CloseRevoked) // this node has heard it
		if _, status := h.returning("?ticket=" + tickets[cookie]); status != 401 {
			t.Errorf("by ticket: %d, want 401", status)
		}
	}
}

// Redis was emptied, or lost the end of its data in a failover, without an announcement.
func TestATicketOfASessionThatIsGoneClosesItsConnection(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	cookie := h.cookie("42")
	ticket := h.connectWith(cookie, "").next().Ticket
	h.redis.Del("session:" + sessions.Handle(strings.TrimPrefix(cookie, "sid=")))
	c, status := h.returning("?ticket=" + ticket)
	if c == nil {
		t.Fatalf("refused with %d", status)
	}
	c.wantClose(notify.CloseRevoked)
}

func TestANodeThatMayHaveMissedRevocationsAsksForCredentials(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	cookie := h.cookie("42")
	ticket := h.connectWith(cookie, "").next().Ticket
	stop := h.blockRevocations()
	h.shared.Subscribed()
	if status, code := h.ask("?ticket=" + ticket); status != 401 || code != "unauthorized" {
		t.Errorf("by ticket: %d %s, want 401", status, code)
	}
	if status, _ := h.ask("?ticket="+ticket, "Cookie", cookie); status != 426 {
		t.Errorf("by ticket and cookie: %d, want 426 as by cookie alone", status)
	}
	stop()
	await.True(t, "the revocations are read", func() bool { status, _ := h.ask("?ticket=" + ticket); return status == 426 })
}

// blockRevocations makes the record of revocations unreadable until stop is called.
func (h *testServer) blockRevocations() (stop func()) {
	h.t.Helper()
	if err := h.redis.Set("revoked", "not a zset"); err != nil {
		h.t.Fatal(err)
	}
	return func() { h.redis.Del("revoked") }
}

func TestTheOriginRulesOfACookieHoldForItsTicket(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	byCookie := "?ticket=" + h.connect("42", "").next().Ticket
	for name, c := range map[string]struct {
		header []string
		want   int
	}{
		"own page":                   {[]string{"Origin", h.url}, 426},
		"page of another site":       {[]string{"Origin", "https://evil.example"}, 403},
		"the same without an Origin": {[]string{"Sec-Fetch-Site", "cross-site"}, 403},
		"no browser":                 {nil, 426},
	} {
		if status, _ := h.ask(byCookie, c.header...); status != c.want {
			t.Errorf("%s: %d, want %d", name, status, c.want)
		}
	}
}

func TestATokensTicketEndsWithTheToken(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	exp := time.Now().Add(8 * time.Second)
	token := gatewaytest.Token(gatewaytest.Claims{"sub": "42", "exp": exp.Unix()})
	c, status := h.returning("", "bearer."+token)
	if c == nil {
		t.Fatalf("refused with %d", status)
	}
	ticket := c.next().Ticket
	if ticket == "" || strings.Contains(ticket, token) {
		t.Fatalf("ticket %q", ticket)
	}
	c.wantClose(notify.CloseExpired)
	if status, _ := h.ask("?ticket=" + ticket); status != 401 {
		t.Errorf("after exp: %d, want 401", status)
	}
}

// A ticket needs no limiter in Redis, so each node limits its use by itself.
func TestAUserCannotReturnByTicketWithoutLimit(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, withLimits(limiter.Limit{}, limiter.Limit{N: 3, Per: time.Hour}, limiter.Limit{}))
	h.awaitTickets()
	ticket := h.connect("42", "").next().Ticket
	for i := range 6 {
		want := 426
		if i >= 3 {
			want = 401
		}
		if status, _ := h.ask("?ticket=" + ticket); status != want {
			t.Errorf("return %d: %d, want %d", i+1, status, want)
		}
	}
}

func TestOnlyStreamsTakeATicket(t *testing.T) {
	t.Parallel()
	h := newTestServer(t)
	h.awaitTickets()
	ticket := h.connect("42", "").next().Ticket
	if resp, _ := h.request("GET", "/inbox?ticket="+ticket, "", "Authorization", ""); resp.StatusCode != 401 {
		t.Errorf("/inbox: %s", resp.Status)
	}
}
