package stream

import (
	"context"
	"maps"
	"slices"
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/notify"
)

// Unpause checks the credentials of the users whom hub.Hub.Pause has paused. It closes the connections that a missed
// logout or revocation has ended, and then lets the others receive again.
//
// cutoffs returns the time of each user's last logout, and omits the users whom it cannot look up. Those users stay
// paused, and Unpause returns false. A session that cannot be looked up holds nobody back, and is checked again later.
func (s *Streams) Unpause(ctx context.Context, cutoffs func(context.Context, []string) map[string]time.Time) (done bool) {
	return s.Hub.Unpause(recheckBatch, func(sockets map[string][]*hub.Socket) (unchecked []string) {
		found := cutoffs(ctx, slices.Collect(maps.Keys(sockets)))

		var withSession []*hub.Socket
		for userID, list := range sockets {
			cutoff, ok := found[userID]
			if !ok {
				unchecked = append(unchecked, userID)
				continue
			}

			for _, sock := range list {
				switch {
				case int64(sock.Data.(*stream).loggedIn) < cutoff.Unix():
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
// possible only if the token is older than the connection's login, so an ordinary renewal needs no lookup.
func (st *stream) checkRenewal(p auth.Principal) error {
	if st.s.o.CheckLogout == nil || max(p.Issued.Unix(), 0) >= int64(st.loggedIn) {
		return nil
	}

	return st.s.o.CheckLogout(p)
}
