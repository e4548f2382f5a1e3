package stream

import (
	"context"
	"maps"
	"slices"

	"herald/auth"
	"herald/hub"
	"herald/internal/notify"
)

// Unpause checks the credentials of the users whom hub.Hub.Pause has paused. It closes the connections that a missed
// logout or revocation has ended, and then lets the others receive again.
//
// lookUp returns each user's last logout, and omits the users whom it cannot look up. Those users stay
// paused, and Unpause returns false. A session that cannot be looked up holds nobody back, and is checked again later.
func (s *Streams) Unpause(ctx context.Context, lookUp func(context.Context, []string) map[string]auth.Logout) (done bool) {
	return s.Hub.Unpause(recheckBatch, func(sockets map[string][]*hub.Socket) (unchecked []string) {
		found := lookUp(ctx, slices.Collect(maps.Keys(sockets)))

		var withSession []*hub.Socket
		for userID, list := range sockets {
			logout, ok := found[userID]
			if !ok {
				unchecked = append(unchecked, userID)
				continue
			}

			for _, sock := range list {
				switch {
				case sock.Data.(*stream).isEndedBy(logout):
					sock.Close(notify.CloseRevoked, 0)
				case sock.Session != "" && !hasLogin(sock):
					withSession = append(withSession, sock)
				}
			}
		}

		if len(withSession) > 0 {
			s.checkSessions(ctx, withSession)
		}

		return unchecked
	})
}

// isEndedBy reports whether a logout that the node may have missed ends the connection.
func (st *stream) isEndedBy(logout auth.Logout) bool {
	if st.loggedIn == 0 && !logout.NeedsIssueTime { // the token has no iat, and may connect again after the logout
		return st.sock.View().Opened.Before(logout.Cutoff)
	}

	return int64(st.loggedIn) < logout.Cutoff.Unix()
}

// loggedIn returns the time that decides whether a logout ends the connection, in Unix seconds. A logout with a later
// cutoff does.
func (s *Streams) loggedIn(a Admission) uint32 {
	since := a.CheckedAt

	switch {
	case a.ByTicket:
		since = since.Add(-auth.TicketLife)
	case a.Session == "" && a.Issued.Before(since):
		since = a.Issued
	}

	// A client can log in again between a logout and its cutoff, which is up to a second later. That connection must
	// stay open. If the client was authenticated before this node learned of the logout, the hub rejects it.
	return uint32(max(since.Unix(), s.o.RecentLogout(a.UserID).Unix(), 0))
}

// checkRenewal checks whether a token with which the client extends its connection is from before a logout. That is
// possible only if the token is older than the connection's login, or if only one of their times is known, so an
// ordinary renewal needs no lookup.
func (st *stream) checkRenewal(p auth.Principal) error {
	issued, loggedIn := max(p.Issued.Unix(), 0), int64(st.loggedIn)
	isOrdinary := issued == loggedIn || (loggedIn != 0 && issued > loggedIn)

	if st.s.o.CheckLogout == nil || isOrdinary {
		return nil
	}

	return st.s.o.CheckLogout(p)
}
