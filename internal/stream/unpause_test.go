package stream

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"herald/auth"
)

func loggedOutAt(cutoff time.Time) func(context.Context, []string) map[string]auth.Logout {
	return lookingUp(auth.Logout{Cutoff: cutoff, NeedsIssueTime: !cutoff.IsZero()})
}

func lookingUp(logout auth.Logout) func(context.Context, []string) map[string]auth.Logout {
	return func(_ context.Context, userIDs []string) map[string]auth.Logout {
		return map[string]auth.Logout{userIDs[0]: logout}
	}
}

func TestMissedErasureClosesOnlyEarlierConnectionsWithoutIssueTime(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		cutoff := time.Now().Add(time.Second)

		ended := n.connect(Admission{})
		ended.expect("hello 0")
		time.Sleep(time.Second)

		kept := n.connect(Admission{})
		kept.expect("hello 0")

		n.hub.Pause()
		n.publish()
		n.streams.Unpause(t.Context(), lookingUp(auth.Logout{Cutoff: cutoff}))

		ended.expect("bye 4002", "close 4002")
		kept.expect("1")
	})
}

func TestMissedLogoutClosesOnlyEarlierLogins(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		before := time.Now()
		cutoff := before.Add(time.Second)
		n.sessions["live"] = cutoff.Add(time.Hour)

		ended := []*client{n.connect(Admission{Issued: cutoff}), n.connect(Admission{Session: "live"})}
		time.Sleep(time.Second)

		// The node has not noticed yet that its subscription is broken.
		ended = append(ended, n.connect(Admission{Issued: before}), n.connect(Admission{}), n.connect(Admission{ByTicket: true}))
		kept := []*client{n.connect(Admission{Issued: cutoff}), n.connect(Admission{Session: "live"})}
		for _, c := range append(kept, ended...) {
			c.expect("hello 0")
		}

		n.hub.Pause()
		n.publish()
		n.streams.Unpause(t.Context(), loggedOutAt(cutoff))

		for _, c := range ended {
			c.expect("bye 4002", "close 4002")
		}
		for _, c := range kept {
			c.expect("1")
		}
	})
}

func TestCookieThatReturnsBeforeTheCutoffStaysConnected(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		cutoff := time.Now().Add(time.Second)
		n.streams.o.RecentLogout = func(string) time.Time { return cutoff }
		n.sessions["live"] = cutoff.Add(time.Hour)

		c := n.connect(Admission{Session: "live"})
		c.expect("hello 0")

		n.hub.Pause()
		n.publish()
		n.streams.Unpause(t.Context(), loggedOutAt(cutoff))
		c.expect("1")
	})
}

func TestMissedRevocationClosesBeforeTheNextNotification(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.sessions["handle"] = time.Now().Add(time.Hour)
		c := n.connect(Admission{Session: "handle"})
		c.expect("hello 0")
		synctest.Wait()

		n.set(func() { delete(n.sessions, "handle") })
		n.hub.Pause()
		n.publish()
		n.streams.Unpause(t.Context(), loggedOutAt(time.Time{}))
		c.expect("bye 4002", "close 4002")
	})
}

func TestPausedUserGetsNothingFromTheLog(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.publishMany(2)
		n.onRead = n.hub.Pause
		c := n.connect(Admission{Resume: 1, Resuming: true})
		c.expect("hello 2")
		synctest.Wait()

		n.streams.Unpause(t.Context(), loggedOutAt(time.Now()))
		c.expect("bye 4002", "close 4002")
	})
}

func TestLoggedOutTokenDoesNotExtendAConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		cutoff := time.Now()
		n.streams.o.CheckLogout = func(p auth.Principal) error {
			if !p.Issued.Before(cutoff) {
				t.Error("an ordinary renewal was looked up")
			}

			return p.CheckLogout(auth.Logout{Cutoff: cutoff})
		}
		n.tokens["old"] = auth.Principal{UserID: testUser, Issued: cutoff.Add(-time.Second), Expires: cutoff.Add(time.Hour)}
		n.tokens["new"] = auth.Principal{UserID: testUser, Issued: cutoff, Expires: cutoff.Add(10 * time.Second)}

		c := n.connect(Admission{Issued: cutoff, Expires: cutoff.Add(5 * time.Second)})
		c.send(`{"type":"token","token":"new"}`)
		c.send(`{"type":"token","token":"old"}`)
		c.expect("hello 0", "error", "bye 4001", "close 4001")
	})
}

func TestSessionIsQueuedOnceWhileRedisIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.unread = "handle"
		n.connect(Admission{Session: "handle"}).expect("hello 0")

		for range 10 {
			n.streams.poll()
		}
		synctest.Wait()

		queued, _ := n.streams.checks.take()
		if len(queued) != 1 {
			t.Errorf("the connection is queued %d times", len(queued))
		}
	})
}
