package hub

import (
	"context"
	"slices"
	"time"

	"herald/internal/notify"
)

// Join adds s to its user's sockets. From then on s is counted, Revoke and Drain
// close it, and GoLive notices what is announced for the user. authenticated is when
// the check of the credentials began. Errors: ErrDraining, ErrRevoked if the session
// was revoked or the user logged out since authenticated, ErrFull, ErrTooMany. After any other
// error, the client should retry.
//
// If the user has Options.MaxPerUser sockets, Join closes the least recently heard one with
// 4004, unless Options.RefuseNew is set. So sockets whose clients are gone lock no one out.
// The limits are per node, which saves a round trip.
func (h *Hub) Join(s *Socket, authenticated time.Time) error {
	if s.IsVisitor() {
		return h.addVisitor(s)
	}
	replaced, err := h.add(s, authenticated)
	if err != nil {
		return err
	}
	if replaced != nil {
		replaced.Close(notify.CloseTooManyConns, 0)
	}
	h.o.OnChange(s.UserID)
	return nil
}

// add also returns the socket that s replaces, nil if none. That one is sent nothing
// announced later, and does not count; the caller must close it.
func (h *Hub) add(s *Socket, authenticated time.Time) (replaced *Socket, err error) {
	sh := h.shard(s.UserID)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if h.draining.Load() { // under the lock that Drain takes to list the sockets
		return nil, ErrDraining
	}
	if s.Session != "" && (h.revokedSince(s.Session, authenticated) || h.revokedSince(everySessionOf(s.UserID), authenticated)) {
		return nil, ErrRevoked
	}
	if h.revokedSince(everyLoginOf(s.UserID), authenticated) {
		return nil, ErrRevoked
	}
	if h.pausedSince(authenticated) {
		return nil, errCheckedBeforePause
	}
	u := sh.users[s.UserID]
	if u == nil {
		u = &user{}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if h.o.MaxPerUser > 0 && len(u.sockets) >= h.o.MaxPerUser && u.countLocked() >= h.o.MaxPerUser {
		replaced = u.leastHeardLocked()
	}
	switch {
	case h.Full():
		return nil, ErrFull
	case replaced != nil && h.o.RefuseNew:
		return nil, ErrTooMany
	case !h.reserve():
		return nil, ErrFull
	}
	if replaced != nil {
		replaced.cutLocked()
	}
	sh.users[s.UserID] = u
	u.sockets = append(u.sockets, s)
	s.user = u
	h.wheel.schedule(s, time.Unix(0, s.pingAt))
	return replaced, nil
}

// countLocked returns the number of u's sockets that are neither revoked nor replaced.
func (u *user) countLocked() (n int) {
	for _, s := range u.sockets {
		if !s.cut {
			n++
		}
	}
	return n
}

// leastHeardLocked returns the socket, of those that countLocked counts, whose peer has been
// silent longest; nil if there is none.
func (u *user) leastHeardLocked() (least *Socket) {
	for _, s := range u.sockets {
		if !s.cut && (least == nil || s.heard.Load() < least.heard.Load()) {
			least = s
		}
	}
	return least
}

// reserve counts one socket more unless the node is full. Other shards reserve at
// the same time.
func (h *Hub) reserve() bool {
	for {
		n := h.sockets.Load()
		if h.fullAt(n) {
			return false
		}
		if h.sockets.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// Leave removes s from its user's sockets and closes its transport. It may be called
// more than once and for a socket that never joined.
func (h *Hub) Leave(s *Socket) {
	s.End()
	if !h.remove(s) {
		return
	}
	if s.IsVisitor() {
		h.visitors.Add(-1)
	} else {
		h.o.OnChange(s.UserID)
	}
	if h.sockets.Add(-1) == 0 && h.draining.Load() {
		h.signalEmpty()
	}
}

func (h *Hub) remove(s *Socket) bool {
	sh := h.shard(s.UserID)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	u := s.user
	if u == nil {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	i := slices.Index(u.sockets, s)
	if i < 0 {
		return false
	}
	u.sockets[i] = u.sockets[len(u.sockets)-1]
	u.sockets[len(u.sockets)-1] = nil
	u.sockets = u.sockets[:len(u.sockets)-1]
	s.cutLocked()
	if len(u.sockets) == 0 && s.IsVisitor() {
		delete(sh.visitors, s.UserID)
	} else if len(u.sockets) == 0 {
		delete(sh.users, s.UserID)
		h.unpauseLocked(u) // a repair may be waiting for the fanout
	}
	return true
}

// Full reports whether the node holds as many sockets as Options.MaxSockets allows.
func (h *Hub) Full() bool { return h.fullAt(h.sockets.Load()) }

func (h *Hub) fullAt(sockets int64) bool {
	return h.o.MaxSockets > 0 && sockets >= int64(h.o.MaxSockets)
}

// Draining reports whether Drain has begun.
func (h *Hub) Draining() bool { return h.draining.Load() }

// Greet sends the hello frame, the first of every connection, and sets the client's
// position to last. It returns true if a change, such as a read frame, was announced since the
// join: hello may be older than that.
func (s *Socket) Greet(hello []byte, last notify.ID) (missed bool) {
	u := s.user
	u.mu.Lock()
	defer u.mu.Unlock()
	m := notify.Frame{Event: "hello", ID: last, JSON: string(hello)}
	s.last, s.greeted, s.lacksRead = last, !s.cut, true
	s.first = last + 1
	u.sentReadLocked(idAfter(m.JSON, helloReadField), s)
	s.send(s.framing.Encode(m))
	missed, s.missed = s.missed, false
	return missed
}

// Resume sends entries of the log, in order, with a gap frame wherever an entry
// doesn't continue what the client has. It gathers frames and writes up to 64 KiB at
// once. It waits while the queue is more than half full, so a replay never makes a
// client a slow consumer. It returns false when the socket is closed or ctx ends.
func (s *Socket) Resume(ctx context.Context, entries []notify.Frame) bool {
	defer s.Uncork()
	for _, m := range entries {
		if m.ID <= s.last {
			continue
		}
		if m.Prev != s.last {
			s.gather(s.gapFrame(m.ID))
		}
		s.last = m.ID
		if m.JSON == "" { // expired: it counts for the chain only
			continue
		}
		if !s.awaitRoom(ctx) {
			return false
		}
		s.hub.stats.delivered.Add(1)
		s.gather(s.framing.Encode(m))
	}
	return true
}

// SendAll sends frames that have no place in the log. Like Resume it waits for room, and returns
// false when the socket is closed or ctx ends.
func (s *Socket) SendAll(ctx context.Context, frames []notify.Frame) bool {
	defer s.Uncork()
	for _, m := range frames {
		if !s.awaitRoom(ctx) {
			return false
		}
		s.gather(s.framing.Encode(m))
	}
	return true
}

// Target is Hub.Target for a socket that resumes. GoLive also notices what is announced from now on
// without a place in the log, such as a recall.
func (s *Socket) Target() notify.ID {
	s.user.mu.Lock()
	defer s.user.mu.Unlock()
	s.missed = false
	return s.user.seen
}

// Changes returns a number that differs once a change, such as a read frame, has been announced for the user.
func (s *Socket) Changes() int {
	if s.user == nil { // its join was refused
		return 0
	}
	s.user.mu.Lock()
	defer s.user.mu.Unlock()
	return int(s.user.changes)
}

// Last returns the id up to which s was sent everything. Only for the goroutine that
// resumes s.
func (s *Socket) Last() notify.ID { return s.last }

// gapFrame returns the gap frame that says that nothing between the client's last
// id and next is retained.
func (s *Socket) gapFrame(next notify.ID) []byte {
	s.hub.stats.gaps.Add(1)
	return s.framing.Encode(gapMessage(s.last, next, s.last))
}

// lostFrame returns the gap frame that says that nothing from the client's last id
// up to newest is retained, and moves s to newest.
func (s *Socket) lostFrame(newest notify.ID) []byte {
	s.hub.stats.gaps.Add(1)
	m := gapMessage(s.last, 0, newest)
	s.last = newest
	s.first = min(s.first, newest+1) // the client may have named an id that the log does not have
	return s.framing.Encode(m)
}

// SendGap sends a gap frame for everything up to newest that the client doesn't
// have, and moves its position there. Only for the goroutine that resumes s.
func (s *Socket) SendGap(newest notify.ID) { s.send(s.lostFrame(newest)) }

// GoLive makes s receive what is announced from now on. target is what Target
// returned before the last read of the log began. GoLive returns false if more was
// announced since; the caller must read the log again. That includes changes of notifications: the
// client got them at once, perhaps before what they are about.
//
//	announce 7 → Deliver sees s resuming, sets seen = 7
//	target = 6, read finds 6           GoLive(6): seen 7 > 6, read again
//	target = 7, read finds 7           GoLive(7): live
//
// What a socket has read counts as announced, because its announcement may still
// be on its way:
//
//	a and b ask for the newest id: 0   7 is stored, its announcement under way
//	a reads 7 and goes live            seen = 7
//	b: GoLive(0): seen 7 > 0, read again, or b would get a gap frame for 7
//
// Nothing announced before the flip can be missing, because everything is in
// the log before it is announced; nothing after it can be missing, because
// Deliver takes the same lock.
func (s *Socket) GoLive(target notify.ID) bool {
	u := s.user
	u.mu.Lock()
	defer u.mu.Unlock()
	if s.cut {
		return true // it has left or is revoked
	}
	if u.seen > target || s.missed {
		return false
	}
	if u.live > 0 && s.last < u.last { // the others have what the log has lost meanwhile
		s.SendGap(u.last)
	}
	if u.live == 0 {
		u.last = s.last
	}
	u.seen = max(u.seen, s.last)
	u.live++
	s.live, s.settled = true, true
	return true
}
