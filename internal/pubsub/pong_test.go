package pubsub

import (
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	miniserver "github.com/alicebob/miniredis/v2/server"
)

// Kvrocks responds to the PING of a subscriber with the argument alone.
func TestAPlainPongConfirmsASubscription(t *testing.T) {
	m := miniredis.RunT(t)
	m.Server().SetPreHook(func(c *miniserver.Peer, name string, args ...string) bool {
		plain := strings.EqualFold(name, "ping") && len(args) == 1
		if plain {
			c.WriteBulk(args[0])
		}
		return plain
	})
	n := startNode(t, newBus(client(t, m.Addr()), calm(RouteUser)), m.Addr(), "1")
	next(t, n.subscribed)
	n.join(t, "2")
	n.reaches(t, "2")
}
