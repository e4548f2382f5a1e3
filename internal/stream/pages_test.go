package stream

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// A small size makes this package's tests go past the first batch.
func init() { recheckBatch = 2 }

func TestRecheckReachesTheSessionsOfEveryBatch(t *testing.T) {
	inBubble(t, func(t *testing.T, n *node) {
		var clients []*client
		for i := range 3*recheckBatch + 1 {
			handle := fmt.Sprint("handle", i)
			n.set(func() { n.sessions[handle] = time.Now().Add(time.Hour) })

			clients = append(clients, n.connect(Admission{Session: handle}))
			clients[i].expect("hello 0")
		}
		synctest.Wait()

		n.set(func() { clear(n.sessions) })
		n.streams.Recheck()

		// A ping would come first if a connection had to wait for the periodic check.
		for _, c := range clients {
			c.expect("bye 4002", "close 4002")
		}
	})
}
