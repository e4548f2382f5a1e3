package e2e

import (
	"fmt"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// polled is the answer to GET /poll.
type polled struct {
	Frames []message
	Last   int64
	Hello  *message
}

func poll(t *testing.T, g *gatewaytest.Gateway, query string, header ...string) (p polled) {
	t.Helper()
	a := g.Do("GET", "/poll"+query, "", header...)
	if a.Status != 200 {
		t.Fatalf("GET /poll%s: %d %s", query, a.Status, a.Body)
	}
	a.Decode(t, &p)
	return p
}

// TestPolling: polls are a stream in pieces, on any node, each notification once and in
// order.
func TestPolling(t *testing.T) {
	t.Parallel()
	a, b, _ := twoNodes(t)
	first := poll(t, a, "?wait=0", bearer("alice"))
	if first.Hello == nil || first.Hello.UserID != "alice" || len(first.Frames) != 0 || first.Last != 0 {
		t.Fatalf("the first poll: %+v", first)
	}
	const total = 300
	var publishing sync.WaitGroup
	defer publishing.Wait() // the last notification may arrive before its response
	publishing.Go(func() {
		for i := range total {
			if _, err := a.Try("POST", "/notify", fmt.Sprintf(`{"userId":"alice","message":%d}`, i), gatewaytest.BearerKey); err != nil {
				t.Error(err)
			}
		}
	})
	var got []string
	for last, nodes := int64(0), []*gatewaytest.Gateway{a, b}; len(got) < total; {
		p := poll(t, nodes[len(got)%2], "?since="+itoa(last), bearer("alice"))
		for _, m := range p.Frames {
			if m.Type != "notification" || m.ID <= last {
				t.Fatalf("after %d came %+v", last, m)
			}
			last, got = m.ID, append(got, string(m.Message))
		}
		if p.Last != last {
			t.Fatalf("last is %d, want %d", p.Last, last)
		}
	}
	for i, message := range got {
		if message != fmt.Sprint(i) {
			t.Fatalf("message %d is %s", i, message)
		}
	}
}

func TestPollIsRefusedAsOtherStreamsAre(t *testing.T) {
	t.Parallel()
	g, _ := node(t, "HERALD_ALLOWED_ORIGINS=https://app.example.com")
	checkProblem(t, g.Do("GET", "/poll", ""), 401)
	checkProblem(t, g.Do("GET", "/poll", "", bearer("alice"), "Origin: https://evil.example.com"), 403)
	if a := g.Do("HEAD", "/poll", "", bearer("alice")); a.Status != 405 {
		t.Errorf("HEAD: %d", a.Status)
	}
	for _, query := range []string{"wait=26", "wait=-1", "wait=x", "since=x"} {
		checkProblem(t, g.Do("GET", "/poll?"+query, "", bearer("alice")), 400)
	}
	answer := g.Do("GET", "/poll?wait=0", "", bearer("alice"), "Origin: https://app.example.com")
	for name, want := range map[string]string{
		"Access-Control-Allow-Origin": "https://app.example.com", "Access-Control-Allow-Credentials": "true",
		"Cache-Control": "no-store", "Vary": "Origin", "Content-Type": "application/json",
	} {
		if got := answer.Header.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if answer := g.Do("GET", "/poll?wait=1", "", bearer("alice")); answer.Status != 204 {
		t.Errorf("nothing came: %d %s", answer.Status, answer.Body)
	}
	session := g.CreateSession("alice")
	g.Publish("alice", "1")
	if p := poll(t, g, "?since=0&token="+gatewaytest.UserToken("alice"), session.Cookie()); len(p.Frames) != 1 || p.Frames[0].Prev != 0 {
		t.Errorf("by cookie: %+v", p)
	}
}
