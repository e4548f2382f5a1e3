package hub

import (
	"strings"
	"time"
)

// VisitorMark and a client's address are the UserID of a socket without a user. No user ID has a control character.
const VisitorMark = "\n"

// IsVisitor reports whether the client has no user.
func (s *Socket) IsVisitor() bool { return strings.HasPrefix(s.UserID, VisitorMark) }

// Visitors returns the number of sockets without a user.
func (h *Hub) Visitors() int64 { return h.visitors.Load() }

// CheckVisitor returns the error that Join would return now for a visitor. address begins with VisitorMark.
func (h *Hub) CheckVisitor(address string) error {
	sh := h.shard(address)
	sh.mu.RLock()
	defer sh.mu.RUnlock()

	return h.checkVisitorLocked(sh.visitors[address])
}

// checkVisitorLocked keeps the last fifth of the node for users. u may be nil. Its shard's lock must be held.
func (h *Hub) checkVisitorLocked(u *user) error {
	switch {
	case h.draining.Load():
		return ErrDraining
	case h.fullAt(h.sockets.Load() * 5 / 4):
		return ErrFull
	case u != nil && h.o.MaxPerAddress > 0 && len(u.sockets) >= h.o.MaxPerAddress:
		return ErrCrowded
	}

	return nil
}

func (h *Hub) addVisitor(s *Socket) error {
	sh := h.shard(s.UserID)
	sh.mu.Lock()
	defer sh.mu.Unlock()

	u := sh.visitors[s.UserID]

	err := h.checkVisitorLocked(u)
	if err != nil {
		return err
	}
	if !h.reserve() {
		return ErrFull
	}

	if u == nil {
		u = &user{}
		sh.visitors[s.UserID] = u
	}

	u.mu.Lock()
	defer u.mu.Unlock()

	u.sockets = append(u.sockets, s)
	s.user = u
	h.visitors.Add(1)
	h.wheel.schedule(s, time.Unix(0, s.pingAt))

	return nil
}
