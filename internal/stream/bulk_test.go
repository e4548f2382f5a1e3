package stream

import (
	"bufio"
	"testing"
	"testing/synctest"
	"time"
)

// connectAll opens streams of testUser together. The node reads the states of every second one later.
func (n *node) connectAll(all ...Admission) (clients []*client) {
	n.t.Helper()
	var list []Client
	for _, a := range all {
		a.UserID, a.CheckedAt = testUser, time.Now()
		conn, end := newPipe()
		n.t.Cleanup(func() { _ = end.Close() })
		list = append(list, Client{Conn: conn, Head: []byte("HEAD"), Admission: a})
		clients = append(clients, &client{n.t, end, bufio.NewReader(end)})
	}
	n.streams.OpenWebSockets(list)
	return clients
}

func (c *client) expectHead(want string) {
	c.t.Helper()
	if got, err := c.r.Peek(len(want)); string(got) != want {
		c.t.Fatalf("the answer begins with %q, %v", got, err)
	}
	_, _ = c.r.Discard(len(want))
}

func TestStreamsThatOpenTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.publishMany(3)
		clients := n.connectAll(Admission{}, Admission{}, Admission{Resuming: true, Resume: 1}, Admission{Resuming: true, Resume: 1})
		synctest.Wait()
		n.publish()
		for i, c := range clients {
			c.expectHead("HEAD")
			c.expect("hello 3")
			if i >= 2 {
				c.expect("2", "3")
			}
			c.expect("4")
		}
	})
}

func TestStreamsThatOpenTogetherWithoutRedis(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.set(func() { n.down = true })
		for _, c := range n.connectAll(Admission{}, Admission{}) {
			c.expectHead("HTTP/1.1 503 ")
		}
	})
}
