package stream

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/stream/transport"
	"herald/sessions"
)

// testUser is the user of every stream that a node opens. The ID needs escaping, as those of many identity providers do.
const testUser = "auth0|5f"

// pipeConn is a transport.Conn over two net.Pipes, one for each direction. Its buffer is
// what a kernel's send buffer is to a TCP connection.
type pipeConn struct {
	in, out net.Conn
	wake    chan struct{} // holds one token when flush has work; never closed

	mu     sync.Mutex
	buf    []byte                                      // guarded by mu
	step   func(func([]byte) (int, error)) (done bool) // guarded by mu: Drain's
	closed bool                                        // guarded by mu: for writing
}

// pipeEnd is the client's end of a pipeConn: it reads from one pipe and writes to another.
type pipeEnd struct {
	net.Conn
	up net.Conn
}

func (e *pipeEnd) Write(p []byte) (int, error) { return e.up.Write(p) }
func (e *pipeEnd) Close() error                { return errors.Join(e.up.Close(), e.Conn.Close()) }

const pipeBuffer = 64 << 10

// newPipe returns a connection and the client's end of it.
func newPipe() (*pipeConn, net.Conn) {
	in, up := net.Pipe()
	down, out := net.Pipe()
	c := &pipeConn{in: in, out: out, wake: make(chan struct{}, 1)}
	go c.flush()
	return c, &pipeEnd{down, up}
}

var _ transport.Conn = (*pipeConn)(nil)

func (c *pipeConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return 0, net.ErrClosed
	}
	n := min(len(p), pipeBuffer-len(c.buf))
	c.buf = append(c.buf, p[:n]...)
	c.signal()
	return n, nil
}

func (c *pipeConn) Drain(step func(func([]byte) (int, error)) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.step = step
	c.signal()
}

// Close lets the client read what was written, as shutdown does.
func (c *pipeConn) Close() {
	_ = c.in.SetReadDeadline(time.Unix(1, 0))
	c.CloseWrite()
}

func (c *pipeConn) CloseWrite() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.signal()
}

func (c *pipeConn) Abandon() { c.Close() }

func (c *pipeConn) Start(r transport.Receiver) error {
	go func() {
		var b [1024]byte
		for {
			n, err := c.in.Read(b[:])
			if n > 0 && !r.Receive(b[:n]) || err != nil {
				break
			}
		}
		r.End()
		c.Close()
		_ = c.in.Close()
	}()
	return nil
}

func (c *pipeConn) signal() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// flush moves the buffer to the client, and drains when it is empty.
func (c *pipeConn) flush() {
	defer func() { _ = c.out.Close() }()
	for {
		c.mu.Lock()
		p, step, closed := c.buf, c.step, c.closed
		c.buf = nil
		if len(p) == 0 {
			c.step = nil
		}
		c.mu.Unlock()
		switch {
		case len(p) > 0:
			if _, err := c.out.Write(p); err != nil {
				return
			}
		case closed:
			return
		case step != nil:
			if !step(c.Write) {
				c.Drain(step)
			}
		default:
			<-c.wake
		}
	}
}

// node is a gateway's streams with a hub, and with a log in memory instead of Redis.
type node struct {
	t       *testing.T
	hub     *hub.Hub
	streams *Streams
	cork    *hub.Cork
	library bool // its connections are transport.Blocking, and the library owns the WebSockets

	mu       sync.Mutex
	entries  []notify.Frame // guarded by mu
	last     notify.ID      // guarded by mu
	changes  []change       // guarded by mu
	down     bool           // guarded by mu
	deaf     bool           // guarded by mu: Follow fails
	followed bool           // guarded by mu: only then announcements arrive
	onFollow func()         // guarded by mu: called once, before the subscription
	onRead   func()         // guarded by mu: called once, when the log has been read
	sessions map[string]time.Time
	unread   string // guarded by mu: a session whose part of Redis does not answer

	acknowledged notify.ID // guarded by mu: by the last ack frame

	tokens  map[string]auth.Principal
	tickets func(auth.Principal) string // nil: there are none

	login func(cookies string) (time.Time, error) // guarded by mu
}

// newNode must be called in a synctest bubble.
func newNode(t *testing.T) *node {
	n := &node{t: t, tokens: map[string]auth.Principal{}, sessions: map[string]time.Time{}}
	n.hub = hub.New(hub.Options{
		MaxPerUser: -1,
		OnGap:      func(string) { t.Error("an announcement was lost") },
		OnExpiry:   func(s *hub.Socket) { n.streams.Expired(s) },
		OnPing:     func(s *hub.Socket) { n.streams.Pinged(s) },
	})
	n.cork = n.hub.NewCork()
	n.streams = New(Deps{Hub: n.hub, Bus: n, Boxes: n, Tokens: n, Sessions: n}, Options{Ticket: n.ticket, CheckLogin: n.checkLogin})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { n.streams.Run(ctx); close(done) }()
	t.Cleanup(func() {
		cancel()
		<-done
		n.hub.Close()
		if err := n.streams.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return n
}

func (n *node) set(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

var errDown = errors.New("redis is down")

func (n *node) Follow(context.Context, string) error {
	n.mu.Lock()
	onFollow := n.onFollow
	n.onFollow = nil
	n.mu.Unlock()
	if onFollow != nil {
		onFollow()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.deaf {
		return errDown
	}
	n.followed = true
	return nil
}

func (n *node) State(context.Context, string) (inbox.State, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.down {
		return inbox.State{}, errDown
	}
	return inbox.State{Last: n.last, Changed: n.lastChangeLocked()}, nil
}

func (n *node) FollowEach(ctx context.Context, userIDs []string) error {
	return n.Follow(ctx, "")
}

// StateEach leaves every second user to State.
func (n *node) StateEach(ctx context.Context, userIDs []string) ([]*inbox.State, error) {
	states := make([]*inbox.State, len(userIDs))
	for i := 0; i < len(userIDs); i += 2 {
		state, err := n.State(ctx, userIDs[i])
		if err != nil {
			return nil, err
		}
		states[i] = &state
	}
	return states, nil
}

func (n *node) After(_ context.Context, _ string, after notify.ID, limit, _ int) (inbox.Page, error) {
	n.mu.Lock()
	page := inbox.Page{Last: n.last, Changed: n.lastChangeLocked()}
	for _, m := range n.entries {
		if page.Full = len(page.Entries) == limit; page.Full {
			break
		}
		if m.ID > after {
			page.Entries = append(page.Entries, m)
		}
	}
	onRead := n.onRead
	n.onRead = nil
	n.mu.Unlock()
	if onRead != nil {
		onRead()
	}
	return page, nil
}

func (n *node) Apply(_ context.Context, c inbox.Change) (inbox.State, error) {
	switch c.Kind {
	case inbox.ReadUpTo:
		return inbox.State{Last: c.UpTo, Read: c.UpTo}, nil
	case inbox.SeenUpTo:
		return inbox.State{Last: c.UpTo}, nil
	}
	return inbox.State{Last: n.last}, nil
}

// change is a change of a notification at a time.
type change struct{ at, id notify.ID }

func (n *node) Changes(_ context.Context, _ string, had, since notify.ID) (c inbox.Changes, _ error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	c.Last, c.Lost = n.lastChangeLocked(), len(n.changes) > 1000
	for _, change := range n.changes {
		if change.at >= since && change.id <= had {
			c.Frames = append(c.Frames, change.frame())
		}
	}
	return c, nil
}

func (c change) frame() notify.Frame {
	return notify.Frame{Event: "recall", JSON: fmt.Sprintf(`{"type":"recall","id":%d}`, c.id)}
}

func (n *node) lastChangeLocked() notify.ID {
	if len(n.changes) == 0 {
		return 0
	}
	return n.changes[len(n.changes)-1].at
}

// recall announces that a notification has changed.
func (n *node) recall(id notify.ID) {
	n.mu.Lock()
	c := change{max(n.last, n.lastChangeLocked()+1), id}
	n.changes = append(n.changes, c)
	n.mu.Unlock()
	n.announce(c.frame())
}

func (n *node) AcknowledgeRange(_ context.Context, _, _ string, ack notify.Ack) (notify.ID, error) {
	n.set(func() { n.acknowledged = ack.UpTo })
	return ack.UpTo, nil
}

func (n *node) PostAck(_, _ string, ack notify.Ack, done func(error)) {
	n.set(func() { n.acknowledged = ack.UpTo })
	go done(nil)
}

func (n *node) Verify(_ context.Context, token string) (auth.Principal, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p, ok := n.tokens[token]
	if !ok {
		return p, auth.ErrCredentials
	}
	return p, nil
}

func (n *node) Expiries(_ context.Context, refs []sessions.Ref) ([]time.Time, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	expiries := make([]time.Time, len(refs))
	var unknown []int
	for i, ref := range refs {
		if expiries[i] = n.sessions[ref.Handle]; ref.Handle == n.unread {
			expiries[i], unknown = time.Time{}, append(unknown, i)
		}
	}
	if unknown != nil {
		return expiries, &sessions.PartialError{Unknown: unknown, Err: errDown}
	}
	return expiries, nil
}

// ticket returns no ticket, unless the test has set one.
func (n *node) ticket(p auth.Principal) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.tickets == nil {
		return ""
	}
	return n.tickets(p)
}

func (n *node) Forget(map[string]bool) {}

// publish stores a notification for testUser and announces it. Its message is its id.
func (n *node) publish() {
	n.mu.Lock()
	m := notify.Frame{Event: "notification", ID: n.last + 1, Prev: n.last}
	m.JSON = fmt.Sprintf(`{"type":"notification","id":%d,"prev":%d,"ts":1,"message":%[1]d}`, m.ID, m.Prev)
	n.entries, n.last = append(n.entries, m), m.ID
	n.mu.Unlock()
	n.announce(m)
}

// announce sends a frame to testUser's live sockets.
func (n *node) announce(m notify.Frame) {
	n.mu.Lock()
	followed := n.followed
	n.mu.Unlock()
	if !followed {
		return
	}
	n.cork.Deliver(testUser, m)
	n.cork.Uncork()
}

func (n *node) publishMany(count int) {
	for range count {
		n.publish()
	}
}

// client is the other end of a WebSocket stream.
type client struct {
	t    *testing.T
	conn net.Conn
	r    *bufio.Reader
}

// connect opens a WebSocket stream of testUser.
func (n *node) connect(a Admission) *client {
	n.t.Helper()
	return n.open(n.openWebSocket, a)
}

// openWebSocket chooses the implementation as the server does. The library ignores head.
func (n *node) openWebSocket(conn transport.Conn, head, early []byte, a Admission) error {
	own, ok := conn.(*transport.Blocking)
	if !ok {
		return n.streams.OpenWebSocket(conn, head, early, a)
	}
	return n.streams.AcceptWebSocket(own, &http.Request{Method: "GET", ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{
		"Connection": {"Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"dGhlIHNhbXBsZSBub25jZQ=="},
	}}, early, a)
}

// pipe returns a connection of the node's kind, and the client's end of it.
func (n *node) pipe() (transport.Conn, net.Conn) {
	if !n.library {
		return newPipe()
	}
	in, up := net.Pipe()
	down, out := net.Pipe()
	return transport.NewBlocking(serverEnd{&pipeEnd{in, out}}, func(v any) { n.t.Errorf("panic: %v", v) }), &pipeEnd{down, up}
}

// serverEnd can close its half, as a TCP connection can.
type serverEnd struct{ *pipeEnd }

func (e serverEnd) CloseWrite() error { return e.up.Close() }

type opener func(conn transport.Conn, head, early []byte, a Admission) error

func (n *node) open(open opener, a Admission) *client {
	n.t.Helper()
	a.UserID, a.CheckedAt = testUser, time.Now()
	conn, end := n.pipe()
	n.t.Cleanup(func() { _ = end.Close() })
	if err := open(conn, []byte("HEAD\r\n\r\n"), nil, a); err != nil {
		n.t.Fatal(err)
	}
	c := &client{n.t, end, bufio.NewReader(end)}
	c.skipHead()
	return c
}

// skipHead reads the test's head or the library's, if the response begins with one.
func (c *client) skipHead() {
	if head, _ := c.r.Peek(8); string(head) == "HEAD\r\n\r\n" {
		_, _ = c.r.Discard(8)
	} else if head, _ := c.r.Peek(12); string(head) == "HTTP/1.1 101" {
		_, _ = http.ReadResponse(c.r, nil)
	}
}

func (c *client) write(b []byte) {
	c.t.Helper()
	if _, err := c.conn.Write(b); err != nil {
		c.t.Fatal(err)
	}
}

func (c *client) send(format string, args ...any) {
	c.t.Helper()
	c.write(clientFrame(finBit|opText, fmt.Sprintf(format, args...)))
}

// expect reads frames and compares the short form of each.
func (c *client) expect(want ...string) {
	c.t.Helper()
	for i, w := range want {
		if got := c.next(); got != w {
			c.t.Fatalf("frame %d is %s, want %s", i, got, w)
		}
	}
}

// next returns a frame's short form, "end" at the end of the connection.
func (c *client) next() string {
	head, err := c.r.Peek(2)
	if err != nil {
		return "end"
	}
	op, size, skip := head[0]&opBits, int(head[1]), 2
	if size == 126 {
		if head, err = c.r.Peek(4); err != nil {
			return err.Error()
		}
		size, skip = int(binary.BigEndian.Uint16(head[2:])), 4
	}
	payload := make([]byte, skip+size)
	if _, err := io.ReadFull(c.r, payload); err != nil {
		return err.Error()
	}
	payload = payload[skip:]
	switch op {
	case opClose:
		return fmt.Sprint("close ", binary.BigEndian.Uint16(payload))
	case opText:
		return shortForm(payload)
	}
	return fmt.Sprint("opcode ", op)
}

func shortForm(frame []byte) string {
	var f struct {
		Type              string
		Last, After, Next notify.ID
		ID, UpTo          notify.ID
		Code              int
		Message, Read     json.RawMessage
	}
	if err := json.Unmarshal(frame, &f); err != nil {
		return fmt.Sprintf("%v: %s", err, frame)
	}
	switch f.Type {
	case "notification":
		return string(f.Message)
	case "hello":
		return fmt.Sprint("hello ", f.Last)
	case "gap":
		return fmt.Sprint("gap ", f.After, " ", f.Next)
	case "bye":
		return fmt.Sprint("bye ", f.Code)
	case "recall":
		return fmt.Sprint("recall ", f.ID)
	case "state":
		return fmt.Sprintf("state read=%s", f.Read)
	}
	return f.Type
}

func repeat(s string, n int) []string { return slices.Repeat([]string{s}, n) }

// readFrom begins to read.
func (c *client) readFrom(r io.Reader) { c.r = bufio.NewReader(r) }
