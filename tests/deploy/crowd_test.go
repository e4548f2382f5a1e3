package deploy

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

const (
	crowdPages = 3000
	crowdUsers = 300

	// The timeouts of the browser client (web/client/src/connection.js).
	helloTimeout = 10 * time.Second
	pongTimeout  = 5 * time.Second
)

// crowd is many open pages. A tenth of them use event streams, a tenth poll, and the others have WebSockets.
type crowd struct {
	url  string // Herald's, behind the proxy
	http *http.Client

	pages      []*page
	connecting chan struct{} // limits the first attempts that run at once
}

// page reconnects like the browser client, but changes to an event stream after the first WebSocket without a hello.
type page struct {
	user string
	path string // of its first transport

	connected atomic.Bool // it has had a hello
	notified  atomic.Bool

	mu       sync.Mutex
	watchdog *time.Timer // ends the current attempt
	open     bool        // the current attempt has had its hello
}

// openPages returns when all pages are connected. They stay open until the test ends.
func openPages(t *testing.T, url string) *crowd {
	t.Helper()

	c := &crowd{url: url, http: client(t, "127.0.0.1"), connecting: make(chan struct{}, 50)}
	c.http.Timeout = 0

	var running sync.WaitGroup
	t.Cleanup(running.Wait)

	for i := range crowdPages {
		p := &page{user: fmt.Sprint("user", i/10), path: "/ws"}
		switch i % 10 {
		case 0:
			p.path = "/events"
		case 1:
			p.path = "/poll"
		}
		c.pages = append(c.pages, p)

		running.Go(func() { c.run(t.Context(), p) })
	}

	c.await(t, "lack a connection", func(p *page) bool { return p.connected.Load() })

	return c
}

// await fails the test unless ok becomes true of all pages.
func (c *crowd) await(t *testing.T, problem string, ok func(*page) bool) {
	t.Helper()

	began := time.Now()
	missing := map[string]int{}
	all := await.Within(patience, func() bool {
		clear(missing)
		for _, p := range c.pages {
			if !ok(p) {
				missing[p.path]++
			}
		}

		return len(missing) == 0
	})
	if !all {
		t.Fatalf("these pages %s: %v", problem, missing)
	}
	t.Logf("after %.0f s, no pages %s", time.Since(began).Seconds(), problem)
}

// awaitNotification waits until each page has had a notification. A page that has none after pongTimeout reconnects,
// as the client does when its ping gets no response.
func (c *crowd) awaitNotification(t *testing.T) {
	t.Helper()

	for _, p := range c.pages {
		p.mu.Lock()
		if p.open && !p.notified.Load() {
			p.watchdog.Reset(pongTimeout)
		}
		p.mu.Unlock()
	}

	c.await(t, "lack the notification", func(p *page) bool { return p.notified.Load() })
}

func (c *crowd) run(ctx context.Context, p *page) {
	c.connecting <- struct{}{}
	started := sync.OnceFunc(func() { <-c.connecting })

	for path := p.path; ctx.Err() == nil; {
		attempt, cancel := context.WithCancel(ctx)

		p.mu.Lock()
		p.watchdog, p.open = time.AfterFunc(helloTimeout, cancel), false
		p.mu.Unlock()

		c.listen(attempt, p, path, func(frames string) {
			started()
			p.receive(frames)
		})
		if path == "/ws" && attempt.Err() != nil && !p.open {
			path = "/events"
		}
		cancel()
		started()

		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}

	started()
}

func (p *page) receive(frames string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if !p.open && strings.Contains(frames, `"hello"`) {
		p.open = true
		p.connected.Store(true)
		p.watchdog.Stop()
	}

	if strings.Contains(frames, `"type":"notification"`) {
		p.notified.Store(true)
		p.watchdog.Stop()
	}
}

// listen makes one attempt to connect, and passes on what arrives until the connection ends.
func (c *crowd) listen(ctx context.Context, p *page, path string, receive func(frames string)) {
	url := c.url + path + "?since=0&token=" + gatewaytest.UserToken(p.user)

	switch path {
	case "/ws":
		c.readWebSocket(ctx, url, receive)
	case "/events":
		c.readLines(ctx, url, receive)
	case "/poll":
		ok := c.readLines(ctx, url+"&wait=0", receive)
		for ok && !p.notified.Load() {
			ok = c.readLines(ctx, url, receive)
		}
		if ok {
			<-ctx.Done() // each further poll would return the notification at once
		}
	}
}

func (c *crowd) readWebSocket(ctx context.Context, url string, receive func(string)) {
	conn, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: c.http, Subprotocols: []string{"herald.v1"}})
	if err != nil {
		return
	}
	defer conn.CloseNow()

	for {
		_, frame, err := conn.Read(ctx)
		if err != nil {
			return
		}
		receive(string(frame))
	}
}

// readLines reports whether the request was successful and its response complete.
func (c *crowd) readLines(ctx context.Context, url string, receive func(string)) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}

	resp, err := c.http.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()

	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		receive(lines.Text())
	}

	return lines.Err() == nil && resp.StatusCode < http.StatusMultipleChoices
}

// notifyAll sends each user one notification through the proxy, with a backend's timeout and retries.
func (c *crowd) notifyAll(t *testing.T) {
	t.Helper()

	users := make([]string, crowdUsers)
	for i := range users {
		users[i] = fmt.Sprintf(`"user%d"`, i)
	}
	body := `{"userIds":[` + strings.Join(users, ",") + `],"message":"m1"}`

	web := client(t, "127.0.0.1")
	web.Timeout = pongTimeout

	await.True(t, "a node has accepted the notification", func() bool {
		req, err := http.NewRequest(http.MethodPost, c.url+"/notify", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header = asBackend()
		req.Header.Set("Idempotency-Key", "m1")

		resp, err := web.Do(req)
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		_, _ = io.Copy(io.Discard, resp.Body)

		return resp.StatusCode == http.StatusOK
	})
}
