package live

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"herald/internal/base/wakeup"
)

// frame is a frame from the gateway, with what the page knew when it arrived.
type frame struct {
	resource

	Type      string
	ID        int64
	Code      int
	Features  []string
	Seq, Prev int64
	Message   *message
	Append    []message
	Reset     bool
	Last      int64
	Trimmed   bool
	Visitor   bool
	UserID    string
	Ticket    string
	ExpiresIn int64
	Denied    bool
	RetryIn   int64
	Count     int
	Users     []string
	Digest    json.Number

	text         string // its beginning
	at           time.Time
	watchedSince time.Time // when this connection first asked for the resource
	had          int64     // the page's seq
	named        bool      // a watch on this connection had the frame's seq
	askedForAll  bool      // a watch on this connection had no seq
	leftover     bool      // the page has no seq, and the frame may belong to a watch that it has ended
	fromOldNode  bool
	hadViewers   []string
	unwanted     bool // the page has not watched the resource since the last round
	tooOften     bool
}

func (f frame) String() string { return f.at.Format(clock) + " " + f.text }

const clock = "04:05.000"

// watch is what a page shows of a resource.
type watch struct {
	answered, denied bool
	seq              int64
	list             []messageID
	unseen           int64 // the seq of a list that an old node has named, but cannot show
	viewers          []string
	digest           json.Number
}

// watchRequest is a watch frame, or an entry in the body of POST /events and POST /poll.
type watchRequest struct {
	resource

	Type     string      `json:"type,omitempty"`
	Seq      int64       `json:"seq,omitempty"`
	Answered bool        `json:"answered,omitempty"`
	Viewers  json.Number `json:"viewers,omitempty"`
}

// visitor is the user of a visitor's page.
const visitor = ""

// page is a client that follows the protocol, and reconnects by itself. The model's mutex guards its state, and must
// be held to call the methods in this file.
type page struct {
	model           *model
	deployment      *deployment
	number          int
	user, transport string
	tokenUser       string // whose token it sends; a visitor's must be ignored
	stop            func() // closes the page for good; call it without the mutex

	node       int // of the next connection
	connection *connection
	reading    chan struct{} // closed, unless the page is a slow reader at present

	watches       map[resource]*watch
	wanted        map[resource]bool // watched at some time since settled
	settled       time.Time
	since         int64
	notifications map[int64]bool
	awaitsPong    bool
	received      []frame // live and viewers frames that have not been judged

	updates            int // received so far
	updatesBeforeAlert int // that number at the latest notification
}

// connection is a WebSocket, an event stream or a single poll.
type connection struct {
	cancel context.CancelFunc

	old        bool // its node runs the last release
	greeted    bool
	hadViewers bool
	bye        int
	outbox     []any
	wake       chan struct{}

	watchedSince map[resource]time.Time
	named        map[int64]bool
	askedForAll  map[resource]bool
	unwatched    map[resource]bool
	viewerFrames map[resource]int // less one for each watch, which may be answered at once
}

func (p *page) String() string {
	return fmt.Sprintf("page %d (%s, %s, node %d)", p.number, cmp.Or(p.user, "a visitor"), p.transport, p.node)
}

// watch starts to watch a resource, or checks the grant again.
func (p *page) watch(r resource) {
	if p.watches[r] == nil {
		p.watches[r] = &watch{}
	}

	p.watches[r].answered = false
	p.watches[r].denied = false
	p.wanted[r] = true

	if p.transport == "ws" {
		p.sendWatch(r)
	} else {
		p.reconnect(p.node)
	}
}

func (p *page) sendWatch(r resource) {
	if p.connection.greeted {
		p.connection.asks(r, p.watches[r].seq)
		p.connection.send(watchRequest{resource: r, Type: "watch", Seq: p.watches[r].seq})
	}
}

func (p *page) unwatch(r resource) {
	delete(p.watches, r)

	if p.transport != "ws" {
		p.reconnect(p.node)
	} else if p.connection.greeted {
		p.connection.unwatched[r] = true
		p.connection.send(watchRequest{resource: r, Type: "unwatch"})
	}
}

// ping makes a round wait until the gateway has read all that the page has sent.
func (p *page) ping() {
	if p.transport == "ws" && p.connection.greeted {
		p.awaitsPong = true
		p.connection.send(map[string]string{"type": "ping"})
	}
}

func (p *page) reconnect(node int) {
	p.node = node
	p.connection.greeted = false
	p.connection.cancel()
}

// reload reconnects, and needs a new answer to each watch.
func (p *page) reload(node int) {
	for _, w := range p.watches {
		w.answered = false
	}

	p.reconnect(node)
}

// active returns the resources that the page watches, and has not been denied.
func (p *page) active() []resource {
	list := slices.SortedFunc(maps.Keys(p.watches), compareResources)

	return slices.DeleteFunc(list, func(r resource) bool { return p.watches[r].denied })
}

// watchList returns the body of a new event stream or poll.
func (p *page) watchList() map[string][]watchRequest {
	list := []watchRequest{}

	for _, r := range p.active() {
		w := p.watches[r]

		// Without that seq, an old node would answer each poll at once.
		seq := w.seq
		if p.connection.old {
			seq = cmp.Or(w.unseen, w.seq)
		}

		p.connection.asks(r, seq)

		// Event streams may say "answered" too, so half of them do.
		w.answered = w.answered && (p.transport == "poll" || p.number%2 == 0)

		request := watchRequest{resource: r, Seq: seq, Answered: w.answered}
		if w.answered {
			request.Viewers = w.digest
		}

		list = append(list, request)
	}

	return map[string][]watchRequest{"watch": list}
}

func (c *connection) asks(r resource, seq int64) {
	if c.watchedSince[r].IsZero() {
		c.watchedSince[r] = time.Now()
	}

	c.named[seq] = true
	c.askedForAll[r] = c.askedForAll[r] || seq == 0
	c.viewerFrames[r]--
}

func (c *connection) send(frame any) {
	c.outbox = append(c.outbox, frame)
	wakeup.Send(c.wake)
}

func (p *page) take(text []byte) {
	f := frame{at: time.Now(), text: string(text[:min(len(text), 200)])}

	err := json.Unmarshal(text, &f)
	if err != nil {
		p.model.violate("%s got %s: %v", p, f, err)
		return
	}

	if p.user == visitor && !slices.Contains([]string{"hello", "live", "ping", "pong", "bye"}, f.Type) {
		p.model.violate("%s got %s, which is only for users", p, f)
	}

	switch f.Type {
	case "hello":
		p.takeHello(f)
	case "notification":
		p.since = max(p.since, f.ID)
		p.notifications[f.ID] = true
		p.updatesBeforeAlert = p.updates
	case "live", "viewers":
		p.takeLive(f)
	case "pong":
		p.awaitsPong = false
	case "bye":
		p.connection.bye = f.Code
	case "error":
		p.model.violate("%s got %s", p, f)
	}
}

func (p *page) takeHello(f frame) {
	if !slices.Contains(f.Features, "live") {
		p.model.violate("%s got %s, without the feature live", p, f)
	}

	if !p.connection.old && !slices.Contains(f.Features, "live.append") {
		p.model.violate("%s got %s, without the feature live.append", p, f)
	}

	if f.Visitor != (p.user == visitor) || f.UserID != p.user || (f.Visitor && f.Ticket != "") {
		p.model.violate("%s got %s, which is for somebody else", p, f)
	}

	p.connection.greeted = true

	if p.transport == "ws" {
		for _, r := range p.active() {
			p.watches[r].answered = false
			p.sendWatch(r)
		}
	}
}

func (p *page) takeLive(f frame) {
	c := p.connection
	f.watchedSince = c.watchedSince[f.resource]
	f.unwanted = !p.wanted[f.resource]

	if f.watchedSince.IsZero() {
		p.model.violate("%s got %s, which it never asked for", p, f)
		return
	}

	w := p.watches[f.resource]
	if w == nil || w.denied {
		w = &watch{} // the frame was already on its way, or else it is unwanted
	}

	f.had = w.seq
	f.askedForAll = c.askedForAll[f.resource]
	f.leftover = w.seq == 0 && c.unwatched[f.resource]
	f.fromOldNode = c.old
	f.named = c.named[f.Seq]
	f.hadViewers = w.viewers

	switch {
	case f.Denied:
		w.denied = true
	case f.Type == "viewers":
		c.hadViewers = true
		c.viewerFrames[f.resource]++
		f.tooOften = float64(c.viewerFrames[f.resource]) > f.at.Sub(f.watchedSince).Seconds()+1
		w.viewers = f.Users
		w.digest = f.Digest
	default:
		p.updates++
		w.show(f)
		w.answered = w.answered || f.ExpiresIn > 0
	}

	p.received = append(p.received, f)
}

// show applies a live frame to the page's list. Unlike the browser client, it starts over at every reset, so that nothing
// which it already has can make up for a wrong one.
func (w *watch) show(f frame) {
	switch {
	case f.Seq == 0 || f.Reset || f.Message != nil:
		w.list = nil
	case f.Append == nil && f.fromOldNode:
		w.unseen = f.Seq
		return
	case f.Append == nil || f.leftover:
		return
	}

	w.unseen = 0
	w.seq = f.Seq
	w.list = append(w.list, idsOf(f.messages())...)
}

func (f frame) messages() []message {
	if f.Message != nil {
		return append([]message{*f.Message}, f.Append...)
	}

	return f.Append
}
