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

// resource is a live resource that is watched on this node.
type resource struct {
	tag       string
	watches   []*watch
	viewers   *viewerList   // nil until a watch is a viewer's
	due       time.Duration // when tick must look at the watches
	checkAt   int32         // the second in which all watches are checked, unless an update comes first
	failing   bool          // its last read has failed
	overtaken bool          // its viewers have changed while a read may have been in flight
}

// client is a connection that has watches.
type client struct {
	sock    *hub.Socket
	watches []*watch
	stalled bool          // the socket has a backlog, and a goroutine waits until that is gone
	settled chan struct{} // closed once no watch waits for its check; nil unless Open waits for that
}

// watch is one connection's interest in one resource. A node may have a million, so its size matters.
type watch struct {
	client   *client
	resource *resource
	held     *update // the newest update that could not be sent yet

	seq     int64         // of the update that the page has
	epoch   int64         // in which the grant is known to be valid
	expires time.Duration // when the grant ends

	index         int32  // in resource.watches
	viewersDigest uint32 // of the viewers that the page has
	viewersStep   uint16 // when it was sent them; see viewersStep

	state  state
	queued bool // it is in Dispatcher.pending
	unpaid bool // it has not been counted toward the user's request limit yet
	answer bool // the page waits for the answer to its watch
	missed bool // updates may have been lost or skipped since the page's
	viewer bool
	listed bool // a read may have given its user a lease
}

// state says whether a watch may be sent anything.
type state uint8

const (
	suspended state = iota // it needs a check
	checking               // Redis has been asked since it was suspended
	allowed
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
	if w == nil {
		w = d.insert(sock, tag)
	}

	w.seq = request.Seq
	w.viewersDigest = uint32(request.Viewers)
	w.answer = !request.Answered
	w.unpaid = !request.Answered
	d.suspend(w)

	if sock.Ended() { // Leave may have come before the client was listed
		d.removeAll(sock)
	}
}

func (d *Dispatcher) insert(sock *hub.Socket, tag string) *watch {
	d.mu.Lock()
	defer d.mu.Unlock()

	c := d.clients[sock]
	if c == nil {
		c = &client{sock: sock}
		d.clients[sock] = c
	}

	r := d.resources[tag]
	if r == nil {
		r = &resource{tag: tag, checkAt: d.nextCheck()}
		d.resources[tag] = r
	}

	w := &watch{client: c, resource: r, index: int32(len(r.watches))}
	c.watches = append(c.watches, w)
	r.watches = append(r.watches, w)
	d.watches.Add(1)

	return w
}

func (d *Dispatcher) removeAll(sock *hub.Socket) {
	for c := d.clients[sock]; c != nil && len(c.watches) > 0; {
		d.remove(c.watches[0])
	}
}

func (d *Dispatcher) remove(w *watch) {
	c, r := w.client, w.resource
	w.state = ended
	d.watches.Add(-1)
	d.unlist(w)

	last := r.watches[len(r.watches)-1]
	last.index = w.index
	r.watches[w.index] = last
	r.watches = slices.Delete(r.watches, len(r.watches)-1, len(r.watches))
	c.watches = slices.DeleteFunc(c.watches, func(other *watch) bool { return other == w })

	d.mu.Lock()
	defer d.mu.Unlock()

	if len(r.watches) == 0 {
		delete(d.resources, r.tag)
		d.dropViewers(r)
	}
	if len(c.watches) == 0 {
		delete(d.clients, c.sock)
	}
}
