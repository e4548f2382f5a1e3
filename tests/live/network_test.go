package live

import (
	"bytes"
	"math/rand/v2"
	"net"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// route describes a connection from a node to Redis.
type route struct {
	node         int // -1 for a Sentinel's connection, and until the node has logged in
	shard        int
	subscription bool
}

// outage is what the network does to the routes that it selects.
type outage struct {
	selects      func(route) bool
	holdRequests bool
	holdReplies  bool // including the messages of a subscription
	drop         bool // closes the connections, new ones too, and loses what was held

	// lost counts messages about tickets, which then vanish without a sign, as they can between a Cluster's servers.
	lost *atomic.Int64
}

// ticketChannel matches a Pub/Sub message up to the word "ticket" in its channel's name.
var ticketChannel = regexp.MustCompile(`message\r\n(\$\d+\r\n\S*\*\S*\r\n)?\$\d+\r\n\S*ticket`)

// network relays the nodes' connections to Redis. Unlike a faultproxy.Proxy, it can tell nodes apart, and a node's
// subscription from its other connections.
type network struct {
	t       *testing.T
	running sync.WaitGroup

	mu        sync.Mutex
	changed   sync.Cond
	listeners []net.Listener // guarded by mu
	links     map[*link]bool // guarded by mu
	outage    outage         // guarded by mu
	closed    bool           // guarded by mu
}

type link struct {
	route // guarded by network.mu

	client, server net.Conn
}

func newNetwork(t *testing.T) *network {
	n := &network{t: t, links: map[*link]bool{}}
	n.changed.L = &n.mu

	t.Cleanup(n.close)

	return n
}

// proxy returns the address of a new proxy for the next shard.
func (n *network) proxy(target string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		n.t.Fatal(err)
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	shard := len(n.listeners)
	n.listeners = append(n.listeners, listener)

	n.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}

			n.relay(client, target, shard)
		}
	})

	return listener.Addr().String()
}

func (n *network) relay(client net.Conn, target string, shard int) {
	server, err := net.Dial("tcp", target)
	if err != nil {
		_ = client.Close()
		return
	}

	l := &link{node: -1, shard: shard, client: client, server: server}

	n.mu.Lock()
	defer n.mu.Unlock()

	n.links[l] = true
	if n.closed {
		n.cutLocked(l)
	}

	n.running.Go(func() { n.copy(l, server, client) })
	n.running.Go(func() { n.copy(l, client, server) })
}

func (n *network) copy(l *link, to, from net.Conn) {
	buffer := make([]byte, 32<<10)

	for {
		size, err := from.Read(buffer)
		if err != nil || !n.admit(l, buffer[:size], from == l.client) {
			break
		}

		if rand.IntN(8) == 0 { // so that connections overtake each other
			time.Sleep(rand.N(3 * time.Millisecond))
		}

		_, err = to.Write(buffer[:size])
		if err != nil {
			break
		}
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	n.cutLocked(l)
}

// admit waits while the data is held, and reports whether the link is still open.
func (n *network) admit(l *link, data []byte, request bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	if request {
		l.recognize(data)
	}

	for n.links[l] && n.outage.selects != nil && n.outage.selects(l.route) {
		if n.outage.drop {
			return false
		}

		if n.outage.lost != nil && !request {
			for _, match := range ticketChannel.FindAllIndex(data, -1) {
				data[match[1]-1] = 'x' // nobody watches that channel
				n.outage.lost.Add(1)
			}
		}

		if (request && !n.outage.holdRequests) || (!request && !n.outage.holdReplies) {
			break
		}

		n.changed.Wait()
	}

	return n.links[l]
}

func (r *route) recognize(request []byte) {
	for node := 0; node < nodeCount && r.node < 0; node++ {
		if bytes.Contains(request, []byte(redisUser(node))) {
			r.node = node
		}
	}

	if bytes.Contains(request, []byte("setname\r\n")) && bytes.Contains(request, []byte("herald-sub-")) {
		r.subscription = true
	}
}

// set replaces the outage. What the earlier one has held is delivered, unless the new one drops it.
func (n *network) set(next outage) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.outage = next

	for l := range n.links {
		if next.drop && next.selects(l.route) {
			n.cutLocked(l)
		}
	}

	n.changed.Broadcast()
}

// has reports whether an open connection is selected.
func (n *network) has(selects func(route) bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()

	for l := range n.links {
		if selects(l.route) {
			return true
		}
	}

	return false
}

func (n *network) cutLocked(l *link) {
	delete(n.links, l)
	_ = l.client.Close()
	_ = l.server.Close()

	n.changed.Broadcast()
}

func (n *network) close() {
	n.mu.Lock()
	n.closed = true

	for _, listener := range n.listeners {
		_ = listener.Close()
	}

	for l := range n.links {
		n.cutLocked(l)
	}
	n.mu.Unlock()

	n.running.Wait()
}
