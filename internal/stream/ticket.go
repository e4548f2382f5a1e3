package stream

import (
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/notify"
)

// Limit: A valid resume ticket can be rejected: while a node may have missed a revocation, beyond
// HERALD_USER_CONNECT_LIMIT, and for up to 20 minutes after a user was logged out or all of their sessions were
// revoked. If you write your own client, send the real credentials after a 401.

// renewTicket is the age at which a client's resume ticket is replaced: half of its life. So a
// client whose node dies has a valid one.
const renewTicket = auth.TicketLife / 2

// Pinged is the hub's Options.OnPing: every renewTicket it sends a new resume ticket with a ping.
func (s *Streams) Pinged(sock *hub.Socket) {
	st, ok := sock.Data.(*stream)
	if !ok || s.o.Ticket == nil || sock.IsVisitor() {
		return
	}
	now := uint32(time.Now().Unix())
	if st.ticketed == 0 {
		st.ticketed = now // hello came one ping ago
	}
	if now-st.ticketed < uint32(renewTicket/time.Second) {
		return
	}
	st.ticketed = now
	if ticket := s.o.Ticket(st.principal()); ticket != "" {
		sock.Send("ticket", notify.TicketFrame(ticket))
	}
}

// principal is what the client's credentials prove while its connection is open.
func (st *stream) principal() auth.Principal {
	p := auth.Principal{Method: auth.MethodJWT, UserID: st.sock.UserID, SessionHandle: st.sock.Session, Key: auth.KeyHash(st.key.Load())}
	switch {
	case st.cookies() != "":
		p.Method = auth.MethodLogin
	case p.SessionHandle != "":
		p.Method = auth.MethodSession
	}
	if st.expires.Load() != 0 {
		p.Expires = st.expiry()
	}
	return p
}
