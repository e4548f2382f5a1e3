package live

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"syscall"
	"time"

	"github.com/coder/websocket"

	"herald/internal/testing/gatewaytest"
)

// Close codes.
const (
	loggedOut  = 4002
	overloaded = 4103
)

// maxPollBytes is the promised "about 256 KiB" of a poll's live frames, with room for one more request.
const maxPollBytes = (256 + 64) << 10

// browser has a small receive buffer, so that the gateway soon notices a slow reader.
var browser = &http.Client{Transport: &http.Transport{
	DisableKeepAlives: true,
	DialContext: (&net.Dialer{Control: func(_, _ string, conn syscall.RawConn) error {
		return conn.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 48<<10) })
	}}).DialContext,
}}

// run keeps the page connected until ctx ends.
func (p *page) run(ctx context.Context) {
	for ctx.Err() == nil {
		failed := p.connect(ctx)
		if failed {
			time.Sleep(50 * time.Millisecond)
		}
	}
}

// connect serves one connection, and judges how it has ended.
func (p *page) connect(ctx context.Context) (failed bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	began := time.Now()
	c := &connection{
		cancel: cancel, wake: make(chan struct{}, 1),
		watchedSince: map[resource]time.Time{}, named: map[int64]bool{}, viewerFrames: map[resource]int{},
		askedForAll: map[resource]bool{}, unwatched: map[resource]bool{},
	}

	var gateway *gatewaytest.Gateway
	var address string
	var body []byte

	p.model.locked(func() {
		p.connection = c
		p.awaitsPong = false

		if p.user == visitor && p.deployment.isOld(p.node) {
			p.node = (p.node + 1) % nodeCount
		}

		gateway = p.deployment.node(p.node)
		c.old = gateway == p.deployment.old
		address = fmt.Sprintf("%s/%s?since=%d&token=%s", gateway.URL, p.transport, p.since, url.QueryEscape(gatewaytest.UserToken(p.tokenUser)))

		if p.user == visitor {
			address += "&visitor"
		}

		if p.transport != "ws" {
			body, _ = json.Marshal(p.watchList())
		}
	})

	var err error
	if p.transport == "ws" {
		err = p.readSocket(ctx, c, address)
	} else {
		err = p.readResponse(ctx, address, body)
	}

	p.model.mu.Lock()
	defer p.model.mu.Unlock()

	if ctx.Err() != nil || (err == nil && c.bye == 0) {
		return false
	}

	// A viewer's event stream ends after 2.5 ping intervals, and the page must come straight back.
	if p.transport == "events" && c.hadViewers && time.Since(began) > time.Minute {
		return false
	}

	// The last release takes an erasure for a logout, which also ends tokens without iat.
	tokenEnded := c.old && p.model.erased[p.user]

	expected := tokenEnded || p.model.killed[gateway] || c.bye == overloaded || (p.model.erased[p.user] && c.bye == loggedOut)
	if !expected && (c.greeted || c.bye != 0 || errors.Is(err, errRejected)) {
		p.model.violate("%s was disconnected with code %d: %v", p, c.bye, err)
	}

	p.reload((p.node + 1) % nodeCount)

	return true
}

var errRejected = errors.New("rejected")

// deliver passes a frame to the page, unless the page has left the connection. It blocks while the page is slow.
func (p *page) deliver(ctx context.Context, text []byte) {
	var reading chan struct{}
	p.model.locked(func() { reading = p.reading })

	select {
	case <-reading:
	case <-ctx.Done():
	}

	p.model.locked(func() {
		if ctx.Err() == nil {
			p.take(text)
		}
	})
}

func (p *page) readSocket(ctx context.Context, c *connection, address string) error {
	conn, _, err := websocket.Dial(ctx, address, &websocket.DialOptions{HTTPClient: browser, Subprotocols: []string{"herald.v1"}})
	if err != nil {
		return err
	}

	var writing sync.WaitGroup
	defer writing.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer conn.CloseNow()

	conn.SetReadLimit(-1)
	writing.Go(func() { p.writeSocket(ctx, c, conn) })

	for {
		_, text, err := conn.Read(ctx)
		if err != nil {
			return err
		}

		p.deliver(ctx, text)
	}
}

func (p *page) writeSocket(ctx context.Context, c *connection, conn *websocket.Conn) {
	for {
		select {
		case <-c.wake:
		case <-ctx.Done():
			return
		}

		var frames []any
		p.model.locked(func() { frames, c.outbox = c.outbox, nil })

		for _, f := range frames {
			text, _ := json.Marshal(f)
			_ = conn.Write(ctx, websocket.MessageText, text) // the reader notices a broken connection
		}
	}
}

// readResponse reads an event stream or a poll. It returns nil only for a complete poll.
func (p *page) readResponse(ctx context.Context, address string, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, "POST", address, bytes.NewReader(body))
	if err != nil {
		return err
	}

	request.Header.Set("Content-Type", "application/json")

	response, err := browser.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	switch {
	case response.StatusCode == http.StatusNoContent:
		return nil
	case response.StatusCode == http.StatusServiceUnavailable:
		return errors.New(response.Status)
	case response.StatusCode != http.StatusOK:
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%w: %s %s", errRejected, response.Status, text)
	case p.transport == "poll":
		return p.readPoll(ctx, response.Body)
	}

	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		text, ok := bytes.CutPrefix(lines.Bytes(), []byte("data: "))
		if ok && json.Valid(text) { // a killed node may leave half a line
			p.deliver(ctx, text)
		}
	}

	return errors.Join(io.EOF, lines.Err())
}

func (p *page) readPoll(ctx context.Context, body io.Reader) error {
	var response struct {
		Hello  json.RawMessage
		Frames []json.RawMessage
	}

	err := json.NewDecoder(body).Decode(&response)
	if err != nil {
		return err
	}

	if response.Hello != nil {
		p.deliver(ctx, response.Hello)
	}

	liveBytes := 0

	for _, text := range response.Frames {
		p.deliver(ctx, text)

		if bytes.HasPrefix(text, []byte(`{"type":"live"`)) {
			liveBytes += len(text)
		}
	}

	p.model.locked(func() {
		if liveBytes > maxPollBytes && !p.connection.old {
			p.model.violate("%s got %d bytes of live frames in one poll", p, liveBytes)
		}
	})

	return nil
}
