package watch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"herald/internal/live"
	"herald/internal/notify"
)

const (
	maxReads      = 128 // in flight at once
	retryInterval = time.Second
	// catchUpTime is how long a message may take to follow a read that has already seen its change.
	catchUpTime = 2 * time.Second
)

// suspend stops sending to a watch until Redis has been asked about it. A read that is already in flight does not count.
func (d *Dispatcher) suspend(w *watch) {
	w.state = suspended
	d.enqueue(w)
}

// enqueue includes a watch in the next read of its resource. The watches of a resource share that read.
func (d *Dispatcher) enqueue(w *watch) {
	if w.queued {
		return
	}

	r := w.resource
	waiting, known := d.pending[r]
	if !known {
		d.planRead(r)
	}

	w.queued = true
	d.pending[r] = append(waiting, w)
}

func (d *Dispatcher) planRead(r *resource) {
	if r.failing {
		d.retries = append(d.retries, r)
	} else {
		d.unread = append(d.unread, r)
	}
}

// startReads starts as many reads as may be in flight. Retries get only half of them, so that one shard of a Redis Cluster
// that hangs does not hold up the others.
func (d *Dispatcher) startReads() {
	for d.reading < maxReads && len(d.unread) > 0 {
		d.startRead(pop(&d.unread))
	}

	for d.reading < maxReads/2 && len(d.retries) > 0 {
		d.startRead(pop(&d.retries))
	}

	if len(d.pending) == 0 && d.unread != nil { // free the memory of a burst
		d.pending, d.unread = map[*resource][]*watch{}, nil
	}
}

func pop[T any](queue *[]T) T {
	first := (*queue)[0]
	clear((*queue)[:1])
	*queue = (*queue)[1:]

	return first
}

func (d *Dispatcher) startRead(r *resource) {
	waiting := d.pending[r]
	batch := slices.Clone(waiting[:min(len(waiting), live.MaxReadUsers)])
	d.pending[r] = waiting[len(batch):]

	batch = slices.DeleteFunc(batch, func(w *watch) bool { return !d.beginCheck(w) })
	if len(batch) == 0 {
		d.endRead(r)
		return
	}

	var userIDs []string
	before := r.mirror

	for _, w := range batch {
		if !w.client.sock.IsVisitor() {
			userIDs = append(userIDs, w.client.sock.UserID)
		}
		if !before.canServe(w.seq) {
			before = mirror{}
		}
	}

	d.heard[r] = nil

	d.reading++
	d.background.Go(func() { // Run waits for it
		snapshot, err := d.store.Read(d.ctx, r.tag, userIDs, before.seq)

		d.do(func() {
			if err == nil {
				d.refresh(r, before, snapshot)
			}

			delete(d.heard, r)
			d.reading--
			d.apply(r, batch, snapshot, err)
			d.endRead(r)
		})
	})
}

// beginCheck reports whether a watch takes part in a read. One that is allowed only has its viewer's lease renewed.
func (d *Dispatcher) beginCheck(w *watch) bool {
	w.queued = false

	if w.state != suspended {
		return w.state == allowed
	}

	w.unpaid = w.unpaid && !d.o.Admit(w.client.sock.UserID)
	if w.unpaid && w.client.sock.IsVisitor() {
		d.postpone(w)
		return false
	}
	if w.unpaid {
		w.resource.wakeBy(d.now)
		return false
	}

	w.missed = w.missed || w.behind // the read may no longer find what the page lacks
	w.state = checking

	return true
}

func (d *Dispatcher) endRead(r *resource) {
	if len(d.pending[r]) == 0 {
		delete(d.pending, r)
	} else {
		d.planRead(r)
	}
}

// apply gives the watches of a read its result.
func (d *Dispatcher) apply(r *resource, batch []*watch, snapshot live.Snapshot, err error) {
	r.failing = err != nil

	if snapshot.Viewers != nil && len(r.watches) > 0 {
		d.learnViewers(r, snapshot)
	}
	if snapshot.Life > 0 {
		r.checkBy(d.now + snapshot.Life)
	}

	d.settleVacancy(r)

	for _, w := range batch {
		grant, isUser := live.PublicGrant, !w.client.sock.IsVisitor()
		if isUser && err == nil {
			grant = pop(&snapshot.Grants)
		}
		if isUser && (err != nil || grant.Viewer) {
			d.noteLease(w, snapshot)
		}

		switch {
		case w.state == allowed && err == nil && w.epoch != snapshot.Epoch: // it could be sent no viewers
			d.suspend(w)
		case w.state != checking:
			continue
		case err != nil:
			w.state = suspended
			r.wakeBy(d.now + retryInterval)
		case grant.Left == 0:
			d.deny(w, grant.RetryIn)
		case d.mayHold(w):
			d.allow(w, grant, snapshot.Epoch)
		case w.seq != 0: // the page must learn that its list is gone
			d.allow(w, grant, snapshot.Epoch)
			d.postpone(w)
		default:
			d.postpone(w)
		}

		d.signalIfSettled(w.client)
	}

	if r.overtaken {
		r.overtaken = false
		r.renewViewersBy(d.now)
	}
}

func (d *Dispatcher) allow(w *watch, grant live.Grant, epoch int64) {
	w.state = allowed
	w.epoch = epoch
	w.expires = d.now + grant.Left
	w.viewer = grant.Viewer
	w.resource.wakeBy(w.expires)

	if w.viewer {
		w.client.sock.RequireReconnect()
	} else {
		d.unlist(w)
	}

	d.flush(w)
}

func (d *Dispatcher) deny(w *watch, retryIn time.Duration) {
	if !w.answer { // a poll that claims to have been answered has paid almost nothing
		d.o.Admit(w.client.sock.UserID)
	}

	w.client.sock.Send("live", deniedFrame(live.ThingOf(w.resource.tag), retryIn))
	d.remove(w)
}

func deniedFrame(thing notify.Thing, retryIn time.Duration) []byte {
	frame := fmt.Append(nil, thing.FrameHead("live"), `,"denied":true`)
	if retryIn > 0 {
		frame = fmt.Appendf(frame, `,"retryIn":%d`, retryIn.Milliseconds())
	}

	return append(frame, '}')
}

// signalIfSettled lets Open return once no watch of a client waits for a read or its turn.
func (d *Dispatcher) signalIfSettled(c *client) {
	settled := c.settled
	if settled == nil || slices.ContainsFunc(c.watches, func(w *watch) bool { return w.state < allowed || w.lagging }) {
		return
	}

	c.settled = nil
	d.do(func() { close(settled) }) // after this round's frames have been written
}

func (d *Dispatcher) second() int32 { return int32(d.now / time.Second) }

// wakeBy makes tick look at the resource at the given time, or earlier.
func (r *resource) wakeBy(at time.Duration) { r.due = min(r.due, at) }

// checkBy has all watches checked within a second after the given time, unless an update comes first.
func (r *resource) checkBy(at time.Duration) {
	r.checkAt = min(r.checkAt, int32(at/time.Second)+1)
	r.wakeBy(time.Duration(r.checkAt) * time.Second)
}

// nextCheck returns the checkAt of a resource that stays silent from now on.
func (d *Dispatcher) nextCheck() int32 { return int32(d.nextRenewal() / time.Second) }

// nextRenewal returns a time within live.MaxRenewInterval. It is random, so that resources take turns.
func (d *Dispatcher) nextRenewal() time.Duration {
	return d.now + live.MaxRenewInterval - rand.N(live.MaxRenewInterval/6)
}

// tick does what has come due: it checks grants and updates that have ended, repeats failed reads, and keeps the viewers
// current.
func (d *Dispatcher) tick() {
	d.keepLeases()
	d.peekAtQuiet()
	d.retryPostponed()
	d.agePieces()

	for _, r := range d.resources {
		r.shed()
		if r.due > d.now {
			continue
		}

		silent := r.checkAt <= d.second()
		if silent && len(r.watches) == 0 {
			d.forget(r)
			continue
		}
		if silent {
			r.checkAt = d.nextCheck()
		}

		r.due = time.Duration(r.checkAt) * time.Second
		renew := d.viewersAreDue(r, silent)

		for _, w := range r.watches {
			switch {
			case w.state == checking:
			case w.state == suspended || silent || w.expires <= d.now:
				d.suspend(w)
			default:
				r.wakeBy(w.expires)
				d.sendViewers(w)

				if renew && w.viewer {
					d.enqueue(w)
				}
			}
		}
	}
}
