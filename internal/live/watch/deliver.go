package watch

import (
	"slices"
	"strconv"
	"strings"

	"herald/hub"
	"herald/internal/live"
	"herald/internal/notify"
)

const (
	frameOverhead = 128     // about the bytes that a frame has besides its message
	maxPieceBytes = 8 << 10 // of the updates that are offered to a socket together

	// A poll gets no more frames once it has maxPollBytes, or minPollBytes while all open polls have maxPolledBytes.
	// Users and visitors count separately.
	maxPollBytes   = 256 << 10
	minPollBytes   = 32 << 10
	maxPolledBytes = 8 << 20
)

// update is a message from a resource's channel, or an entry that a read has returned.
type update struct {
	live.Message
	end int // the cost of the entries up to this one, since its mirror began
}

func (u *update) cost() int { return len(u.Text) + live.EntryBytes }

// frame returns the update's frame. head is the resource's, and fields are further ones.
func (u *update) frame(head, fields string) notify.Frame {
	var name string

	switch {
	case u.Text == "":
	case u.Kind == live.Appended:
		name = `,"append":`
	default:
		name = `,"message":`
	}

	seq, prev := strconv.FormatInt(u.Seq, 10), strconv.FormatInt(u.Prev, 10)

	return notify.Frame{Event: "live", JSON: head + `,"seq":` + seq + `,"prev":` + prev + fields + name + u.Text + "}"}
}

// resetFields returns the fields of the first frame of a whole list.
func resetFields(last int64) string { return `,"reset":true,"last":` + strconv.FormatInt(last, 10) }

func (r *resource) head() string { return live.ThingOf(r.tag).FrameHead("live") }

// piece returns the frames of consecutive updates, for pages that have all before them.
func (r *resource) piece(updates []*update) *hub.Frames {
	head := r.head()
	piece := &hub.Frames{List: make([]notify.Frame, len(updates))}

	for i, u := range updates {
		var fields string
		if u.Kind == live.Appended && u.Prev == 0 {
			fields = resetFields(u.Seq)
		}

		piece.List[i] = u.frame(head, fields)
	}

	return piece
}

// deliver handles a resource's messages in order.
func (d *Dispatcher) deliver(r *resource, messages []*update) {
	for len(messages) > 0 {
		count := 1

		switch first := messages[0]; first.Kind {
		case live.Updated, live.Appended:
			count = pieceLength(messages)
			d.deliverUpdates(r, messages[:count])
		case live.AccessChanged:
			d.hear(r, first)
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
		if i > 0 && (m.Kind != first.Kind || m.Epoch != first.Epoch || m.Prev != messages[i-1].Seq || bytes > maxPieceBytes) {
			return i
		}
	}

	return len(messages)
}

// deliverUpdates sends consecutive updates to a resource's watches. Those that are up to date share one encoding.
func (d *Dispatcher) deliverUpdates(r *resource, updates []*update) {
	complete := true
	for _, u := range updates {
		complete = d.hear(r, u) && complete
	}

	d.settleVacancy(r)
	if len(r.watches) == 0 {
		return
	}

	piece := r.piece(updates)
	sent := 0

	for _, w := range r.watches {
		switch {
		case !complete && w.state == allowed:
			d.suspend(w)
		case d.offerNext(w, updates, piece):
			sent += len(updates)
		default:
			d.pass(w, after(updates, w.seq))
		}
	}

	d.sent.Add(int64(sent))

	// The mirror is ahead if a read has overtaken the subscription, which soon catches up. If it stays ahead, a failover
	// has taken its update back.
	if r.seq == updates[len(updates)-1].Seq {
		r.checkAt = d.nextCheck()
	} else {
		r.checkBy(d.now + catchUpTime)
	}
}

// offerNext sends the piece of some updates if they are the next ones that a watch needs.
func (d *Dispatcher) offerNext(w *watch, updates []*update, piece *hub.Frames) (sent bool) {
	first := updates[0]
	if w.state != allowed || w.seq != first.Prev || w.epoch != first.Epoch || w.answer || w.behind || w.missed {
		return false
	}

	sent = d.offer(w.client, piece)
	if sent {
		w.seq = updates[len(updates)-1].Seq
	}

	return sent
}

// pass handles new updates for a watch that could not take the shared piece. If it cannot take them now, it gets what
// the mirror has when it can.
func (d *Dispatcher) pass(w *watch, updates []*update) {
	if len(updates) == 0 {
		return
	}

	if w.state == allowed && !w.behind && d.offerNext(w, updates, d.sharedPiece(w.resource, updates)) {
		d.sent.Add(int64(len(updates)))
		return
	}

	skipped := len(updates)
	if !w.behind {
		skipped--
	}
	if skipped > 0 && updates[0].Kind == live.Updated {
		d.skipped.Add(int64(skipped))
		w.missed = true
	}

	w.behind = true
	d.flush(w)
}

// offer sends frames unless the client has a backlog. In that case its watches are flushed once the backlog is gone.
func (d *Dispatcher) offer(c *client, frames *hub.Frames) (sent bool) {
	if c.stalled {
		return false
	}
	if d.cork.Offer(c.sock, frames) {
		d.countIfPolled(c, frames)
		return true
	}

	c.stalled = true
	d.background.Go(func() { // Run waits for it
		c.sock.AwaitDrain(d.ctx)
		d.do(func() { d.resume(c) })
	})

	return false
}

// countIfPolled ends a poll's live frames once it has enough. It never has a backlog, because its answer is in memory.
func (d *Dispatcher) countIfPolled(c *client, frames *hub.Frames) {
	if !c.polls {
		return
	}

	bytes, isVisitor := sizeOf(frames), c.sock.IsVisitor()
	c.polled += int32(bytes)
	d.polled[isVisitor] += bytes

	c.stalled = c.polled >= maxPollBytes || (c.polled >= minPollBytes && d.polled[isVisitor] >= maxPolledBytes)
}

func sizeOf(frames *hub.Frames) (bytes int) {
	for _, frame := range frames.List {
		bytes += len(frame.JSON)
	}

	return bytes
}

// resume flushes the watches of a client whose backlog is gone. They take turns, so that a busy resource cannot keep the
// others waiting.
func (d *Dispatcher) resume(c *client) {
	c.stalled = false
	c.sock.Heard() // a slow page is alive, although its ping may wait behind many frames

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
