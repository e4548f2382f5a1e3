package hub

import (
	"strconv"
	"strings"

	"herald/internal/notify"
)

// A read frame makes everything up to its id read, even what was marked as unread. So a repair must not
// repeat one. The state frames that would correct it may be cut off, and a resume does not bring them:
//
//	the client gets: read up to 5, 3 is unread, 6
//	a repair sends:  read up to 5, (cut) 3 is unread       the mark is older than 6, where it resumes
//
// A socket that has the read position gets only the counts from a repair.

const (
	upToField      = `,"upTo":`
	helloReadField = `,"read":`
)

// idAfter returns the id behind a field's name in a frame, 0 without one. Another field must follow.
func idAfter(frame, field string) notify.ID {
	_, rest, _ := strings.Cut(frame, field)
	digits, _, _ := strings.Cut(rest, ",")
	id, _ := notify.ParseID(digits)
	return id
}

// learnReadLocked notes a read position. If it is new, all of u's sockets lack it.
func (u *user) learnReadLocked(upTo notify.ID) {
	if upTo <= u.read {
		return
	}
	u.read = upTo
	for _, s := range u.sockets {
		s.lacksRead = true
	}
}

// sentReadLocked notes that these sockets of u are sent a read position.
func (u *user) sentReadLocked(upTo notify.ID, to ...*Socket) {
	u.learnReadLocked(upTo)
	for _, s := range to {
		s.lacksRead = s.lacksRead && upTo < u.read
	}
}

// NeedsRead reports whether upTo is the newest read position and s has not been sent it. Then the caller
// must send it, before the marks that may be newer.
func (s *Socket) NeedsRead(upTo notify.ID) bool {
	u := s.user
	u.mu.Lock()
	defer u.mu.Unlock()
	u.learnReadLocked(upTo)
	needs := s.lacksRead && upTo == u.read
	u.sentReadLocked(upTo, s)
	return needs
}

// rereadLocked returns what s is sent for the read frame of a repair.
func (s *Socket) rereadLocked(m notify.Frame) notify.Frame {
	upTo := idAfter(m.JSON, upToField)
	if !s.lacksRead {
		m.JSON = strings.Replace(m.JSON, upToField+strconv.FormatInt(int64(upTo), 10), upToField+"0", 1)
	}
	s.user.sentReadLocked(upTo, s)
	return m
}
