package hub

import (
	"strconv"

	"herald/internal/notify"
)

// A notification that was published in quiet hours goes at once only to sockets that have asked for that
// (Socket.Quiet). The others are parked: they are no longer live, but still get whatever has no place in the
// log. Once released, they read the log as a client does that resumes.
//
//	7 is quiet      a is parked at 6         Options.OnPark: find out when the hours end
//	8 is urgent     a is released            Options.OnRelease: a reads 7 and 8, and goes live
//
// A socket is never parked in front of a notification that must not wait (user.loud).

// parking is the state of a parked socket. Guarded by user.mu.
type parking struct {
	since notify.ID // the first notification that it has not got
	// replaced has the client's notifications by the quiet ones that have replaced them. Their recalls wait
	// too, so that the client shows an item for as long as the inbox has one.
	replaced map[notify.ID]notify.ID
}

// kindOf returns how a frame is sent that was announced, or read from the log.
func (h *Hub) kindOf(m notify.Frame) kind {
	switch {
	case m.ID != 0 && h.o.OnPark != nil && notify.IsQuiet(m.JSON):
		return quiet
	case m.ID != 0:
		return entry
	case h.o.OnPark != nil && (m.Event == "recall" || m.Event == "state"):
		return removal
	case m.Event == "notification" && notify.IsQuiet(m.JSON):
		return hushed
	}
	return ephemeral
}

// parkLocked parks a live socket in front of a quiet notification. It returns false if the socket gets that now.
func (s *Socket) parkLocked(id notify.ID) bool {
	u := s.user
	if s.Quiet || !s.live || s.last >= id || s.last < u.loud {
		return false
	}
	if len(u.parked) == 0 {
		u.parked = map[*Socket]*parking{}
		s.hub.o.OnPark(s.UserID)
	}
	u.parked[s] = &parking{since: id}
	u.live--
	s.live = false
	return true
}

// removalLocked returns what s is sent for a recall or state frame.
func (s *Socket) removalLocked(m notify.Frame) []notify.Frame {
	id, by := notify.Subject(m.JSON)
	u := s.user
	if by > 0 && !s.parkLocked(by) && s.live && !s.Quiet && s.last < by {
		u.loud = max(u.loud, by) // it gets the recall, so the replacement must follow
	}
	p := u.parked[s]
	if p == nil {
		return []notify.Frame{m}
	}
	shown, waits := p.replaced[id]
	delete(p.replaced, id)
	switch {
	case by > 0:
		if !waits && id <= s.last {
			shown, waits = id, true
		}
		if waits {
			if p.replaced == nil {
				p.replaced = map[notify.ID]notify.ID{}
			}
			p.replaced[by] = shown
		}
		return nil
	case waits: // the replacement no longer counts, so neither does what stood in for it
		return []notify.Frame{{Event: "recall", JSON: `{"type":"recall","id":` + strconv.FormatInt(int64(shown), 10) + "}"}, m}
	}
	for _, shown := range p.replaced {
		if shown == id { // a repair repeats the recall
			return nil
		}
	}
	return []notify.Frame{m}
}

// hurryLocked notes that the notifications up to id must not wait.
func (h *Hub) hurryLocked(u *user, id notify.ID) {
	u.loud = max(u.loud, id)
	for s, p := range u.parked {
		if s.last < id {
			delete(u.parked, s)
			s.settled = false
			h.o.OnRelease(s, p.since)
		}
	}
}

// recheckLocked reports u to Options.OnPark again, because the quiet hours may have changed.
func (h *Hub) recheckLocked(u *user) {
	if len(u.parked) > 0 {
		h.o.OnPark(u.sockets[0].UserID)
	}
}

// Parked reports whether a socket of the user waits for the end of quiet hours.
func (h *Hub) Parked(userID string) (parked bool) {
	h.withUser(userID, func(u *user) { parked = len(u.parked) > 0 })

	return parked
}

// Release passes the user's parked sockets to Options.OnRelease: the quiet hours have ended.
func (h *Hub) Release(userID string) {
	h.withUser(userID, func(u *user) {
		upTo := u.seen
		for _, p := range u.parked {
			upTo = max(upTo, p.since) // a recall may have parked it before the notification was announced
		}
		h.hurryLocked(u, upTo)
	})
}
