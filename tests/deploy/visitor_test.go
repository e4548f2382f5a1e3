package deploy

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
)

// visitor is one user's client. It returns and resumes as herald.js does.
type visitor struct {
	// Static after construction.
	user    string
	proxy   string // host:port
	events  bool   // uses server-sent events instead of a WebSocket
	cookie  string // the header line
	tickets bool   // returns with the ticket of its last connection
	frozen  bool   // keeps its first connection, and reads nothing after hello

	mu     sync.Mutex
	open   bool            // guarded by mu: hello has arrived, and the connection is not closed
	joined []time.Time     // guarded by mu: when each hello arrived
	left   time.Time       // guarded by mu: when the last connection closed
	away   []time.Duration // guarded by mu: from each close to the next hello
	heard  map[int]int     // guarded by mu: how often each notification arrived, by its number
	last   int64           // guarded by mu: where to resume
	ticket string          // guarded by mu

	reordered int    // guarded by mu: notifications that arrived after a newer one
	affinity  string // guarded by mu: a further cookie, for the proxy
}

// run keeps the visitor connected until ctx ends.
func (v *visitor) run(ctx context.Context) {
	for failures := 0; ctx.Err() == nil; {
		greeted, wait := v.stream(ctx)
		if failures++; greeted {
			failures = 0
		}
		if wait == 0 { // no bye, so full jitter over a range that doubles
			wait = time.Duration(rand.Int64N(int64(time.Second << min(failures, 5))))
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

// visitorFrame has the fields of the frames that a visitor follows.
type visitorFrame struct {
	Type         string
	ID, Last     int64
	Ticket       string
	Message      struct{ N int }
	RetryAfterMs int
}

// stream holds one connection until it closes. wait is what its bye asked for.
func (v *visitor) stream(ctx context.Context) (greeted bool, wait time.Duration) {
	dial := v.dialWebSocket
	if v.events {
		dial = v.dialEvents
	}
	read, closeNow, err := dial(ctx)
	if err != nil {
		return false, 0
	}
	defer func() { _ = closeNow() }()
	for {
		text, err := read()
		var f visitorFrame
		if err != nil || json.Unmarshal(text, &f) != nil {
			v.mu.Lock()
			defer v.mu.Unlock()
			v.open, v.left = false, time.Now()
			return greeted, wait
		}
		greeted = greeted || f.Type == "hello"
		if f.Type == "bye" {
			wait = time.Duration(f.RetryAfterMs) * time.Millisecond
		}
		v.take(f)
		if v.frozen {
			<-ctx.Done()
		}
	}
}

// take records a frame.
func (v *visitor) take(f visitorFrame) {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch f.Type {
	case "hello":
		if v.joined == nil {
			v.last = f.Last
		} else {
			v.away = append(v.away, time.Since(v.left))
		}
		v.open, v.ticket = true, f.Ticket
		v.joined = append(v.joined, time.Now())
	case "ticket":
		v.ticket = f.Ticket
	case "notification":
		v.heard[f.Message.N]++
		if f.ID < v.last {
			v.reordered++
		}
		v.last = f.ID
	}
}

// count returns how often a notification has arrived.
func (v *visitor) count(n int) int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.heard[n]
}

// resumption returns the query and the headers of the next connect.
func (v *visitor) resumption() (query string, header http.Header) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if v.joined != nil {
		query = "?since=" + strconv.FormatInt(v.last, 10)
	}

	return query, http.Header{"Cookie": {strings.TrimPrefix(v.cookie, "Cookie: ") + v.affinity}}
}

func (v *visitor) dialWebSocket(ctx context.Context) (read func() ([]byte, error), closeNow func() error, _ error) {
	protocols := []string{"herald.v1"}
	v.mu.Lock()
	if v.tickets && v.ticket != "" {
		protocols = append(protocols, "ticket."+v.ticket)
	}
	v.mu.Unlock()

	dialing, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	query, header := v.resumption()
	conn, _, err := websocket.Dial(dialing, "ws://"+v.proxy+"/ws"+query, &websocket.DialOptions{HTTPHeader: header, Subprotocols: protocols})
	if err != nil {
		return nil, nil, err
	}

	read = func() ([]byte, error) {
		_, text, err := conn.Read(ctx)
		return text, err
	}

	return read, conn.CloseNow, nil
}

func (v *visitor) dialEvents(ctx context.Context) (read func() ([]byte, error), closeNow func() error, _ error) {
	query, header := v.resumption()
	req, err := http.NewRequestWithContext(ctx, "GET", "http://"+v.proxy+"/events"+query, nil)
	if err != nil {
		return nil, nil, err
	}
	req.Header = header
	req.Close = true

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, nil, err
	}

	lines := bufio.NewReader(resp.Body)
	read = func() ([]byte, error) {
		for {
			line, err := lines.ReadBytes('\n')
			text, isData := bytes.CutPrefix(line, []byte("data: "))
			if isData || err != nil {
				return text, err
			}
		}
	}

	return read, resp.Body.Close, nil
}
