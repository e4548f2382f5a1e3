package hub

import (
	"slices"
	"time"

	"herald/internal/notify"
)

// Revocation races with connecting, so the hub remembers revocations for a minute. A node accepts tickets only
// while it knows all revocations, and looks up the session after the join.
//
// Limit: A connection can outlast its credentials briefly. A node that is cut off from Redis closes a revoked
// session's connections when it reconnects. A connection that was opened within HERALD_JWT_LEEWAY of an expired
// token lasts until the leeway ends.

// Revoke closes the user's sockets that were authenticated by one of the
// sessions, with 4002. For at least a minute it also refuses joins that were
// authenticated before. The sockets get nothing that is announced later. If there
// are many, Revoke returns before they are closed.
func (h *Hub) Revoke(userID string, sessions []string) {
	sh := h.shard(userID)
	sh.mu.Lock() // a Join either sees revoked or is among the sockets below
	now := time.Now()
	for _, handle := range sessions {
		h.revoked.Set(handle, now)
	}
	sh.mu.Unlock()
	h.revoke(userID, ofSessions(sessions))
}

// RevokeAll is Revoke for all of the user's sockets, however they were authenticated. It refuses no
// joins: what proves the user may still be valid.
func (h *Hub) RevokeAll(userID string) { h.revoke(userID, func(*Socket) bool { return true }) }

// RevokeSessions is Revoke for every session of the user.
func (h *Hub) RevokeSessions(userID string) {
	h.Revoke(userID, []string{everySessionOf(userID)})
	h.revoke(userID, func(s *Socket) bool { return s.Session != "" })
}

// LogOut is Revoke for all of the user's sockets, however they were authenticated.
func (h *Hub) LogOut(userID string) {
	h.Revoke(userID, []string{everyLoginOf(userID)})
	h.RevokeAll(userID)
}

// everyLoginOf is like everySessionOf, but also stands for tokens.
func everyLoginOf(userID string) string { return "logout " + userID }

// everySessionOf is remembered in place of a handle, which has no space.
func everySessionOf(userID string) string { return "user " + userID }

func (h *Hub) revoke(userID string, which func(*Socket) bool) {
	list := h.userSockets(userID, which, (*Socket).cutLocked)
	if len(list) < h.fanMin {
		closeRevoked(list)
		return
	}
	h.fans.Go(func() { closeRevoked(list) }) // the caller may be the subscription, so only Hub.Close waits
}

func closeRevoked(sockets []*Socket) {
	for _, s := range sockets {
		s.Close(notify.CloseRevoked, 0)
	}
}

// cutLocked excludes s from what is announced from now on. Called with user.mu held.
func (s *Socket) cutLocked() {
	if s.live {
		s.user.live--
	}
	delete(s.user.parked, s)
	s.live, s.greeted, s.cut = false, false, true
}

// WithSession calls f with all sockets that a session authenticated, in batches of at
// most n, until f returns false. No lock is held while f runs.
func (h *Hub) WithSession(n int, f func([]*Socket) bool) {
	list := slices.DeleteFunc(h.all(), func(s *Socket) bool { return s.Session == "" })
	for group := range slices.Chunk(list, n) {
		if !f(group) {
			return
		}
	}
}

// WithToken returns all sockets of users that no session authenticated.
func (h *Hub) WithToken() []*Socket {
	return slices.DeleteFunc(h.all(), func(s *Socket) bool { return s.Session != "" || s.IsVisitor() })
}

// OfSession returns the user's sockets that the session authenticated.
func (h *Hub) OfSession(userID, session string) []*Socket {
	return h.userSockets(userID, ofSessions([]string{session}), func(*Socket) {})
}

// ofSessions selects the sockets that one of the sessions authenticated.
func ofSessions(sessions []string) func(*Socket) bool {
	return func(s *Socket) bool { return s.Session != "" && slices.Contains(sessions, s.Session) }
}

// userSockets calls locked with each of the user's sockets that which selects, and returns them.
func (h *Hub) userSockets(userID string, which func(*Socket) bool, locked func(*Socket)) (list []*Socket) {
	u := h.user(userID)
	if u == nil {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, s := range u.sockets {
		if which(s) {
			locked(s)
			list = append(list, s)
		}
	}
	return list
}

// revocationMemory is longer than any connection takes from authentication to Join. The hub
// remembers revoked sessions for that long, because of this schedule:
//
//	connect: session found          revoke: deleted, announced
//	                                revoke: no socket here yet
//	connect: Join                   → must be refused
const revocationMemory = time.Minute

// revokedSince reports whether the session was revoked at or after t.
func (h *Hub) revokedSince(session string, t time.Time) bool {
	at, ok := h.revoked.Get(session)
	return ok && !at.Before(t)
}
