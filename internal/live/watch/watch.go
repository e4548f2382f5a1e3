package watch

import (
	"context"
	"slices"
	"time"

	"herald/hub"
	"herald/internal/base/wakeup"
	"herald/internal/live"
	"herald/internal/notify"
)

// resource is a live resource that is watched on this node. What few resources need is in the Dispatcher's maps.
type resource struct {
	mirror
	tag       string
	watches   []*watch
	viewers   *viewerList   // nil until a watch is a viewer's
	due       time.Duration // when tick must look at the watches
	users     int32         // how many of the watches are not visitors'
	checkAt   int32         // the second in which all watches are checked, unless an update comes first
	failing   bool          // its last read has failed
	overtaken bool          // its viewers have changed while a read may have been in flight
}

// client is a connection that has watches.
type client struct {
	sock    *hub.Socket
	watches []*watch
	stalled bool // a poll is full, or the socket has a backlog and a goroutine waits until that is gone
	polls   bool
	unpaid  uint16        // KiB of catching up that have not been charged yet
	polled  int32         // bytes that a poll has been sent
	settled chan struct{} // closed once no watch waits for its check; nil unless Open waits for that
}

// watch is one connection's interest in one resource. A node may have a million, so its size matters.
type watch struct {
	client   *client
	resource *resource

	seq     int64         // of the update that the page has
	epoch   int64         // in which the grant is known to be valid
	expires time.Duration // when the grant ends

	index         int32  // in resource.watches
	viewersDigest uint32 // of the viewers that the page has
	viewersStep   uint16 // when it was sent them; see viewersStep

	state   state
	queued  bool // it is in Dispatcher.pending
	unpaid  bool // it has not been counted toward the user's request limit yet
	answer  bool // the page waits for the answer to its watch
	missed  bool // updates may have been lost or skipped since the page's
	behind  bool // it could not be sent an update when that arrived
	lagging bool // it is in Dispatcher.lagging
	viewer  bool
	raw     bool // its page has no use for the news that an update may have come and expired
	listed  bool // a read may have given its user a lease
}

// state says whether a watch may be sent anything.
type state uint8

const (
	suspended state = iota // it needs a check
	checking               // Redis has been asked since it was suspended
	allowed
	postponed // see visitors.go
	ended
)

// Watch starts a watch, or checks its grant again.
func (d *Dispatcher) Watch(sock *hub.Socket, request notify.Watch) {
	request.Answered = false

	d.do(func() { d.add(sock, request) })
}

// openTimeout limits how long a resource that Redis cannot serve delays a stream's notifications.
const openTimeout = time.Second

// Open starts the watches of a new event stream or poll. It returns when they have been checked, so that one poll has the
// frames of all resources.
func (d *Dispatcher) Open(ctx context.Context, sock *hub.Socket, requests []notify.Watch) {
	settled := make(chan struct{})

	d.do(func() {
		for _, request := range requests {
			d.add(sock, request)
		}

		if c := d.clients[sock]; c != nil {
			c.settled = settled
		} else {
			close(settled)
		}
	})

	wakeup.Wait(ctx, openTimeout, settled)
}

// Unwatch ends a watch, if there is one.
func (d *Dispatcher) Unwatch(sock *hub.Socket, thing notify.Thing) {
	d.do(func() {
		if w := d.clients[sock].find(live.Tag(thing)); w != nil {
			d.remove(w)
		}
	})
}

// Leave ends all watches of a socket that has ended.
func (d *Dispatcher) Leave(sock *hub.Socket) {
	d.mu.Lock()
	c := d.clients[sock]
	d.mu.Unlock()

	if c != nil {
		d.do(func() { d.removeAll(sock) })
	}
}

func (c *client) find(tag string) *watch {
	if c == nil {
		return nil
	}

	for _, w := range c.watches {
		if w.resource.tag == tag {
			return w
		}
	}

	return nil
}

func (d *Dispatcher) add(sock *hub.Socket, request notify.Watch) {
	tag := live.Tag(request.Thing)
	c := d.clients[sock]

	w := c.find(tag)
	if w == nil && c != nil && len(c.watches) == notify.MaxWatches {
		sock.Send("error", notify.TooManyWatchesFrame(request.Thing))
		return
	}
	if sock.IsVisitor() && !d.o.Public.Has(request.Thing) {
		sock.Send("live", deniedFrame(request.Thing, 0))
		return
	}

	// A repeated watch with a seq never goes back, because the frames after that seq are on their way.
	if w == nil {
		w = d.insert(sock, tag)
		w.seq = request.Seq
	} else if request.Seq == 0 {
		w.seq = 0
	}

	w.raw = request.Raw
	w.viewersDigest = uint32(request.Viewers)
	w.answer = !request.Answered
	w.unpaid = !request.Answered

	if w.state != postponed {
		d.suspend(w)
	}

	if sock.Ended() { // Leave may have come before the client was listed
		d.removeAll(sock)
	}
}

func (d *Dispatcher) insert(sock *hub.Socket, tag string) *watch {
	c := d.clients[sock]
	if c == nil {
		c = &client{sock: sock, polls: sock.Transport() == "poll"}

		d.mu.Lock()
		d.clients[sock] = c
		d.mu.Unlock()
	}

	w := &watch{client: c}
	c.watches = append(c.watches, w)
	d.watches.Add(1)
	d.attach(w, tag)

	return w
}

// attach adds a watch to its resource.
func (d *Dispatcher) attach(w *watch, tag string) {
	r := d.resources[tag]
	if r == nil {
		r = &resource{tag: tag}

		d.mu.Lock()
		d.resources[tag] = r
		d.mu.Unlock()
	}

	if len(r.watches) == 0 {
		r.checkAt = d.nextCheck()
	}
	if !w.client.sock.IsVisitor() {
		r.users++
	}

	w.resource, w.index = r, int32(len(r.watches))
	r.watches = append(r.watches, w)
	d.settleVacancy(r)
}

func (d *Dispatcher) removeAll(sock *hub.Socket) {
	for c := d.clients[sock]; c != nil && len(c.watches) > 0; {
		d.remove(c.watches[0])
	}
}

func (d *Dispatcher) remove(w *watch) {
	if w.state != postponed {
		d.detach(w)
	}

	c := w.client
	w.state = ended
	d.watches.Add(-1)
	c.watches = slices.DeleteFunc(c.watches, func(other *watch) bool { return other == w })

	if len(c.watches) == 0 {
		d.polled[c.sock.IsVisitor()] -= int(c.polled)

		d.mu.Lock()
		delete(d.clients, c.sock)
		d.mu.Unlock()
	}
}

// lingerTime is how long a node keeps a list that nobody watches, so that the next poll or a reload reads only what is new.
const lingerTime = 30 * time.Second

// detach removes a watch from its resource.
func (d *Dispatcher) detach(w *watch) {
	r := w.resource
	d.unlist(w)

	last := r.watches[len(r.watches)-1]
	last.index = w.index
	r.watches[w.index] = last
	r.watches = slices.Delete(r.watches, len(r.watches)-1, len(r.watches))

	if !w.client.sock.IsVisitor() {
		r.users--
	}

	d.settleVacancy(r)
	if len(r.watches) > 0 {
		return
	}

	d.dropViewers(r)
	if r.hasAppends() {
		r.checkBy(d.now + lingerTime)
	} else {
		d.forget(r)
	}
}

func (d *Dispatcher) forget(r *resource) {
	d.mu.Lock()
	defer d.mu.Unlock()

	delete(d.resources, r.tag)
}
