package watch

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/hub"
	"herald/internal/live"
	"herald/internal/notify"
)

const (
	frameOverhead = 128     // about the bytes that a frame has besides its message
	maxPieceBytes = 8 << 10 // of the updates that are offered to a socket together
)

// update is a message from a resource's channel, or the result of a read.
type update struct {
	live.Message
	frames *hub.Frames // nil until it is first sent by itself
}

// frame returns the update's frame. head is the resource's, and fields are further ones.
func (u *update) frame(head, fields string) notify.Frame {
	messageField := ""
	if u.Text != "" {
		messageField = `,"message":`
	}

	seq, prev := strconv.FormatInt(u.Seq, 10), strconv.FormatInt(u.Prev, 10)

	return notify.Frame{Event: "live", JSON: head + `,"seq":` + seq + `,"prev":` + prev + fields + messageField + u.Text + "}"}
}

func (r *resource) head() string { return live.ThingOf(r.tag).FrameHead("live") }

// deliver handles a resource's messages in order.
func (d *Dispatcher) deliver(r *resource, messages []*update) {
	for len(messages) > 0 {
		count := 1

		switch first := messages[0]; first.Kind {
		case live.Updated:
			count = pieceLength(messages)
			d.deliverUpdates(r, messages[:count])
		case live.AccessChanged:
			d.changeAccess(r, first.Message)
		}

		messages = messages[count:]
	}
}

// pieceLength returns how many of the first messages are updates that can be sent as one piece.
func pieceLength(messages []*update) int {
	first := messages[0]
	bytes := 0

	for i, m := range messages {
		bytes += len(m.Text) + frameOverhead
		if i > 0 && (m.Kind != live.Updated || m.Epoch != first.Epoch || m.Prev != messages[i-1].Seq || bytes > maxPieceBytes) {
			return i
		}
	}

	return len(messages)
}

// deliverUpdates sends consecutive updates to a resource's watches. Those that are up to date share one encoding.
func (d *Dispatcher) deliverUpdates(r *resource, updates []*update) {
	first, last := updates[0], updates[len(updates)-1]
	head := r.head()

	piece := &hub.Frames{List: make([]notify.Frame, len(updates))}
	for i, u := range updates {
		piece.List[i] = u.frame(head, "")
	}

	ahead := false
	sent := 0

	for _, w := range r.watches {
		if w.state == allowed && w.held == nil && w.epoch == first.Epoch && w.seq < first.Seq && d.offer(w.client, piece) {
			w.seq = last.Seq
			sent += len(updates)

			continue
		}

		for _, u := range updates {
			d.pass(w, u)
		}

		ahead = ahead || (w.state == allowed && w.newest() > last.Seq)
	}

	d.sent.Add(int64(sent))

	// A watch is ahead if its read has overtaken the subscription, which soon catches up. If it stays ahead, a failover
	// has taken its update back.
	if ahead {
		r.checkBy(d.now + catchUpTime)
	} else {
		r.checkAt = d.nextCheck()
	}
}

func (w *watch) newest() int64 {
	if w.held != nil {
		return w.held.Seq
	}

	return w.seq
}

// pass sends an update to one watch, or holds it in place of an older one.
func (d *Dispatcher) pass(w *watch, u *update) {
	if w.state == allowed && u.Seq <= w.newest() {
		return
	}

	if w.held != nil {
		d.skipped.Add(1)
		w.missed = true
	}
	w.held = u

	if w.state == allowed && u.Epoch != w.epoch {
		d.suspend(w)
	}

	d.flush(w)
}

// flush sends a watch what it lacks, if it is allowed and its socket has no backlog.
func (d *Dispatcher) flush(w *watch) {
	if w.state != allowed || w.client.stalled {
		return
	}

	if u := w.held; u != nil && d.offer(w.client, d.framesFor(w, u)) {
		w.seq = u.Seq
		w.held = nil
		w.answer = false
		w.missed = false
		d.sent.Add(1)
	}

	d.sendViewers(w)
}

func (d *Dispatcher) framesFor(w *watch, u *update) *hub.Frames {
	var fields string

	switch {
	case w.answer && w.viewer:
		fields = w.expiresIn(d.now)
	case w.answer:
		fields = w.expiresIn(d.now) + `,"viewers":false`
	case w.missed && u.Seq != 0 && u.Prev == 0: // the page would take it for the first update since it saw none
		fields = `,"missed":true`
	}

	if fields != "" {
		return &hub.Frames{List: []notify.Frame{u.frame(w.resource.head(), fields)}}
	}

	if u.frames == nil {
		u.frames = &hub.Frames{List: []notify.Frame{u.frame(w.resource.head(), "")}}
	}

	return u.frames
}

func (w *watch) expiresIn(now time.Duration) string {
	return `,"expiresIn":` + strconv.FormatInt(max(w.expires-now, 0).Milliseconds(), 10)
}

// offer sends frames unless the client has a backlog. In that case its watches are flushed once the backlog is gone.
func (d *Dispatcher) offer(c *client, frames *hub.Frames) (sent bool) {
	if c.stalled {
		return false
	}
	if d.cork.Offer(c.sock, frames) {
		return true
	}

	c.stalled = true
	d.background.Go(func() { // Run waits for it
		c.sock.AwaitDrain(d.ctx)
		d.do(func() { d.resume(c) })
	})

	return false
}

// resume flushes the watches of a client whose backlog is gone. They take turns, so that a busy resource cannot keep the
// others waiting.
func (d *Dispatcher) resume(c *client) {
	c.stalled = false

	for i, w := range c.watches {
		d.flush(w)

		if c.stalled {
			c.watches = slices.Concat(c.watches[i:], c.watches[:i])
			return
		}
	}
}

// changeAccess suspends the watches of the users whom a message names, and moves the others to the new epoch.
func (d *Dispatcher) changeAccess(r *resource, m live.Message) {
	named := map[string]bool{}
	for userID := range strings.SplitSeq(m.Text, "\n") {
		named[userID] = true
	}

	for _, w := range r.watches {
		switch affected := m.Prev == 0 || named[w.client.sock.UserID]; {
		case w.state == checking && !affected: // if its read is older than this message, the next update shows that
		case w.state == allowed && w.epoch == m.Epoch: // its read was newer
		case w.state == allowed && w.epoch == m.Prev && !affected:
			w.epoch = m.Epoch
		default:
			d.suspend(w)
		}
	}
}
