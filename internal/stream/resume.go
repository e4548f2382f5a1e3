package stream

import (
	"errors"
	"time"

	"herald/hub"
	"herald/internal/base/retry"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// An id more than 250 ms ahead of Redis's clock may be forged, so it is checked against the log first.

// pageBytes is how many bytes of the log a resume reads at once. The socket's queue
// adds to this; the next page waits until the client has taken half the queue.
const pageBytes = 128 << 10

// lostBytes is about how much Redis has read when it finds that a client has missed too many changes.
const lostBytes = 1 << 20

// goLive goes live without reading the log if nothing newer has been announced.
func (st *stream) goLive(newest notify.ID) bool {
	target := st.s.Hub.Target(st.sock.UserID)
	return target <= newest && st.sock.GoLive(target)
}

// Released is hub.Options.OnRelease: the socket gets what quiet hours have held back. The counts come first,
// as they do in hello, because the changes that follow have none.
func (s *Streams) Released(sock *hub.Socket, since notify.ID) {
	st, ok := sock.Data.(*stream)
	if !ok {
		return
	}
	st.background(func() {
		before := sock.Changes()
		if state, ok := st.state(); ok && state.Changed >= since {
			st.sendCounts(before, state, 0)
		}
		st.catchUp(st, since)
	})
}

// sendCounts sends the counts of a state, and that all up to an id is read. before is Socket.Changes from before
// the state was read. If the frame of another change may have overtaken the counts, it sends newer ones.
func (st *stream) sendCounts(before int, state inbox.State, upTo notify.ID) {
	for ok := true; ok; upTo = 0 {
		st.sock.Send("read", state.ReadFrame(upTo))
		if st.sock.Changes() == before || !st.turn() {
			return
		}
		before = st.sock.Changes()
		state, ok = st.state()
	}
}

// catchUp tells the client what it has missed, page by page, until it reaches what has been
// announced. Then it goes live. since is when the client may first have missed a change of a
// notification. It returns how many entries of the log it has read.
//
// The changes come before the notifications that are newer. So wherever the connection is cut, the
// client knows every change that is older than its position, and the position is all it needs to
// resume:
//
//	Redis stores 5, 6, the recall of 3, 7    the client has 4
//	sent: recall 3, 5, 6, 7                  3 is gone, wherever the connection is cut
//	not sent: 5, 6, 7, recall 3              cut behind 7, the client would keep 3 for good
//
// What changes while a page is on its way may be announced before the page, which has what was
// before. GoLive notices that, and the next round tells it again.
func (st *stream) catchUp(r progress, since notify.ID) (entries int) {
	for {
		target := st.sock.Target()
		page, ok := r.page()
		entries += len(page.Entries)
		if !ok || !st.sendMissedRead(page.Read) || page.Changed >= since && !st.sendChanges(since) {
			return entries
		}
		since = page.Changed + 1
		if !st.sock.Resume(st.s.ctx, page.Frames()) || r.replayed() {
			return entries
		}
		if page.Full {
			if !st.turn() {
				return entries
			}
			continue
		}
		if st.sock.Last() < page.Last { // counted, but no longer in the log
			st.sock.SendGap(page.Last)
		}
		if st.sock.GoLive(target) {
			r.live()
			return entries
		}
	}
}

// sendMissedRead sends the read position if it has moved since hello and this node has not heard of that.
func (st *stream) sendMissedRead(upTo notify.ID) (ok bool) {
	if !st.sock.NeedsRead(upTo) {
		return true
	}
	before := st.sock.Changes()
	state, ok := st.state()
	if ok {
		st.sendCounts(before, state, upTo)
	}
	return ok
}

// sendChanges sends what has changed since a time of the notifications that the client has. If that
// is more than Redis remembers, a gap frame makes the client fetch them again.
func (st *stream) sendChanges(since notify.ID) (ok bool) {
	had := st.sock.Last()
	if had == 0 {
		return true
	}
	c, ok := st.changes(had, since)
	return ok && st.sock.SendAll(st.s.ctx, c.For(had))
}

// changes reads what has changed since a time of the notifications up to had. It retries as state does.
func (st *stream) changes(had, since notify.ID) (c inbox.Changes, ok bool) {
	ok = st.retry(func() (err error) {
		c, err = st.s.Boxes.Changes(st.s.ctx, st.sock.UserID, had, since)
		return err
	})
	st.charge(c.Frames)
	if c.Lost {
		st.s.o.Charge(st.sock.UserID, 0, lostBytes)
	}
	return c, ok
}

func (st *stream) charge(frames []notify.Frame) {
	bytes := 0
	for _, f := range frames {
		bytes += len(f.JSON)
	}
	st.s.o.Charge(st.sock.UserID, len(frames), bytes)
}

// state reads the user's state. Like page it retries until Redis answers or the
// client is gone.
func (st *stream) state() (state inbox.State, ok bool) {
	ok = st.retry(func() (err error) {
		state, err = st.s.Boxes.State(st.s.ctx, st.sock.UserID)
		return err
	})
	return state, ok
}

func (st *stream) page() (page inbox.Page, ok bool) {
	ok = st.retry(func() (err error) {
		page, err = st.s.Boxes.After(st.s.ctx, st.sock.UserID, st.sock.Last(), inbox.MaxPage, pageBytes)
		return err
	})
	st.charge(page.Entries)
	return page, ok
}

// retry calls f with backoff until it succeeds; false if the socket or the streams
// have ended. A read does not count while the user is paused, because the credentials may have ended.
func (st *stream) retry(f func() error) bool {
	return st.retryWhile(func() bool { return !st.sock.Ended() }, func() error {
		err := f()
		if err == nil && st.s.Hub.Paused(st.sock.UserID) {
			return errPaused
		}

		return err
	})
}

var errPaused = errors.New("the user's credentials are being checked")

// retryWhile is retry for as long as the result is wanted.
func (st *stream) retryWhile(wanted func() bool, f func() error) bool {
	backoff := retry.Backoff{Initial: 50 * time.Millisecond, Max: time.Second}
	for attempt := 1; st.s.ctx.Err() == nil && wanted(); attempt++ {
		if f() == nil {
			return true
		}

		redisx.Sleep(st.s.ctx, backoff.Delay(attempt))
	}
	return false
}
