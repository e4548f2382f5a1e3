package watch

import (
	"cmp"
	"runtime"
	"strconv"
	"time"

	"herald/hub"
	"herald/internal/base/wakeup"
	"herald/internal/notify"
)

// This file sends a watch what it lacks of its resource's mirror.

const (
	blockBytes = 16 << 10             // of the entries that are sent together
	turnPieces = 32                   // that a watch gets before the next one has its turn
	minCatchUp = 2 * time.Millisecond // of each round

	requestKiB = 256 // of catching up count as one request
)

// flush brings a watch up to date, if it is allowed and its socket has no backlog. One that lacks several entries waits
// for its turn.
func (d *Dispatcher) flush(w *watch) {
	if w.state != allowed || w.lagging {
		return
	}

	if lacked, _ := w.resource.lackedBy(w.seq); len(lacked) > 1 && !w.client.stalled {
		w.lagging = true
		d.lagging = append(d.lagging, w)
	} else {
		d.advance(w)
	}
}

// catchUp gives the lagging watches their turns. It takes about as long as the rest of the round has taken, so that
// neither they nor the pages that are up to date can starve the others.
func (d *Dispatcher) catchUp() {
	if len(d.lagging) == 0 {
		return
	}

	elapsed := time.Since(d.start)
	end := elapsed + max(elapsed-d.now, minCatchUp)

	for len(d.lagging) > 0 && time.Since(d.start) < end {
		w := pop(&d.lagging)
		w.lagging = false

		more := true
		for i := 0; more && i < turnPieces; i++ {
			more = d.advance(w)
		}
		if more {
			d.flush(w)
		}

		d.signalIfSettled(w.client)
	}

	wakeup.Send(d.work)
	runtime.Gosched() // so that the polls which are complete leave memory
}

// advance sends a watch its next piece. It reports whether the watch can take another one.
func (d *Dispatcher) advance(w *watch) (more bool) {
	r := w.resource
	if w.state != allowed || w.client.stalled {
		return false
	}

	// If updates were lost, one may have come and expired.
	if w.answer || w.seq != r.seq || (w.seq == 0 && w.missed && !w.raw) {
		if w.epoch != r.epoch || !r.canServe(w.seq) {
			d.suspend(w)
			return false
		}

		piece, seq := d.nextPiece(w)
		if !d.offer(w.client, piece) {
			return false
		}

		w.seq, w.answer = seq, false
		d.sent.Add(int64(len(piece.List)))
		d.charge(w.client, sizeOf(piece))
	}

	w.missed = false
	w.behind = w.seq != r.seq
	d.sendViewers(w)

	return w.behind
}

// charge counts the bytes with which a client catches up toward its request limit.
func (d *Dispatcher) charge(c *client, bytes int) {
	c.unpaid += uint16(bytes >> 10)
	if c.unpaid >= requestKiB {
		c.unpaid -= requestKiB
		d.o.Charge(c.sock.UserID, 1)
	}
}

// nextPiece returns the frames that follow a watch's position, and its position after them.
func (d *Dispatcher) nextPiece(w *watch) (_ *hub.Frames, seq int64) {
	r := w.resource
	lacked, continues := r.lackedBy(w.seq)

	first := &update{Seq: r.seq, Prev: r.prev}
	if len(lacked) > 0 {
		first = lacked[0]
	}

	fields := d.watchFields(w, first)
	if !continues && r.hasAppends() {
		fields += resetFields(r.seq)
	}
	if !continues && first.Continues() {
		fields += `,"trimmed":true`
	}

	if fields != "" || len(lacked) == 0 {
		return &hub.Frames{List: []notify.Frame{first.frame(r.head(), fields)}}, first.Seq
	}

	// A piece ends with its block, so pages that begin at different positions soon share the same pieces.
	count := 1
	for count < len(lacked) && lacked[count].end/blockBytes == first.end/blockBytes {
		count++
	}

	return d.sharedPiece(r, lacked[:count]), lacked[count-1].Seq
}

// watchFields returns the fields that a watch needs in its next frame.
func (d *Dispatcher) watchFields(w *watch, next *update) (fields string) {
	if w.answer {
		fields = `,"expiresIn":` + strconv.FormatInt(max(w.expires-d.now, 0).Milliseconds(), 10)
	}

	switch {
	case w.answer && !w.viewer:
		fields += `,"viewers":false`
	case !w.answer && w.missed && next.Seq != 0 && next.Prev == 0: // the page would take it for the first update
		fields = `,"missed":true`
	}

	return fields
}

// sharedPiece is resource.piece for the watches that are behind. They share it until none has needed it for a tick.
func (d *Dispatcher) sharedPiece(r *resource, updates []*update) *hub.Frames {
	key := [2]*update{updates[0], updates[len(updates)-1]}

	piece := cmp.Or(d.pieces[key], d.oldPieces[key])
	if piece == nil {
		piece = r.piece(updates)
	}

	d.pieces[key] = piece

	return piece
}

// agePieces forgets the pieces that no watch has needed since the last tick.
func (d *Dispatcher) agePieces() {
	clear(d.oldPieces)
	d.pieces, d.oldPieces = d.oldPieces, d.pieces
}
