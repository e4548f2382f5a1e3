package stream

import (
	"sync"
	"testing"
	"time"

	"herald/auth"
)

// The clients of a removed key leave at an even rate, so they do not return all at once. One that
// shows a token of another key stays, and none gets a ticket that outlasts the removal.
func TestTheClientsOfARemovedKeyLeaveOneAfterTheOther(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		const old, next, count = 1, 2, 100
		hour := time.Now().Add(time.Hour)
		n.tokens["fresh"] = auth.Principal{UserID: testUser, Key: next, Expires: hour}
		last := time.Now().Add(KeyRemoval)
		n.set(func() {
			n.tickets = func(p auth.Principal) string {
				if p.Key == old && p.Expires.After(last) {
					t.Errorf("a ticket for the removed key until %v", p.Expires)
				}
				return "ticket"
			}
		})
		clients := make([]*client, count)
		for i := range clients {
			clients[i] = n.connect(Admission{Key: old, Expires: hour})
			clients[i].expect("hello 0")
		}
		if closing, again := n.streams.RemoveKeys([]auth.KeyHash{old}), n.streams.RemoveKeys([]auth.KeyHash{old}); closing != count || again != 0 {
			t.Errorf("%d and then %d connections close, want %d and 0", closing, again, count)
		}
		clients[count-1].send(`{"type":"token","token":"fresh"}`)
		removed := time.Now()
		left := make([]time.Duration, count-1)
		var reading sync.WaitGroup
		for i := range left {
			reading.Go(func() {
				clients[i].expect("bye 4001", "close 4001")
				left[i] = time.Since(removed)
			})
		}
		reading.Wait()
		early := 0
		for _, after := range left {
			if after <= count/2*time.Millisecond {
				early++
			}
		}
		if early < count/4 || early > count*3/4 {
			t.Errorf("%d of %d clients left in the first half of the time: %v", early, count, left)
		}
		clients[count-1].send(`{"type":"ping"}`)
		clients[count-1].expect("pong")
	})
}

func TestConnectionTakesTheExpiryOfItsNewKeysToken(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		const old, next = 1, 2
		n.tokens["brief"] = auth.Principal{UserID: testUser, Key: next, Expires: time.Now().Add(5 * time.Second)}

		c := n.connect(Admission{Key: old, Expires: time.Now().Add(24 * time.Hour)})
		c.expect("hello 0")
		c.send(`{"type":"token","token":"brief"}`)

		c.expect("bye 4001", "close 4001")
	})
}
