package stream

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"herald/auth"
)

func (n *node) checkLogin(_ context.Context, _, cookies string) (time.Time, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.login(cookies)
}

func TestALoginIsCheckedWhenItsResultExpires(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		start := time.Now()
		var checks []time.Duration
		n.set(func() {
			n.login = func(cookies string) (time.Time, error) {
				checks = append(checks, time.Since(start).Truncate(time.Second))
				if cookies != "a=1" {
					t.Errorf("checked %q", cookies)
				}
				switch len(checks) {
				case 1:
					return time.Now().Add(10 * time.Second), nil
				case 2:
					return time.Time{}, errDown
				}
				return time.Time{}, auth.ErrNoLogin
			}
		})
		c := n.connect(Admission{Session: "handle", Cookies: "a=1", Expires: start.Add(3 * time.Second)})
		c.expect("hello 0")
		n.streams.Recheck() // the session store does not have it
		c.expect("bye 4002", "close 4002")
		n.set(func() {
			if len(checks) != 3 || checks[0] != 3*time.Second || checks[1] != 13*time.Second || checks[2] < 14*time.Second || checks[2] > 16*time.Second {
				t.Errorf("checked after %v", checks)
			}
		})
	})
}

func TestASessionWithoutExpiryThatIsGoneAtTheJoinWasRevoked(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		c := n.connect(Admission{Session: "gone"})
		for frame := c.next(); frame != "bye 4002"; frame = c.next() {
			if frame != "hello 0" {
				t.Fatal(frame)
			}
		}
	})
}

func TestTicketsAreNotRenewedForALogin(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		n.connect(Admission{Session: "handle", Cookies: "a=1"}).expect("hello 0")
		synctest.Wait()
		if p := n.hub.OfSession(testUser, "handle")[0].Data.(*stream).principal(); p.Method != auth.MethodLogin {
			t.Errorf("a ticket would be issued for %+v", p)
		}
	})
}
