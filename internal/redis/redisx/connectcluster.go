package redisx

import (
	"crypto/tls"
	"math/rand/v2"
	"slices"

	"github.com/redis/go-redis/v9"
)

// maxRedirects is how often a command follows MOVED and ASK. Two are usual while a slot moves.
const maxRedirects = 4

func (c *Connector) clusterClient() redis.UniversalClient {
	each := c.options(false)

	// From 9.24 on, go-redis chooses between a server's plain port and its TLS port by whether this is set. The
	// connections themselves get their TLS from dial.
	var usesTLS *tls.Config
	if c.t.TLS {
		usesTLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}

	return NewCluster(&redis.ClusterOptions{
		Addrs: c.t.Addrs, MaxRedirects: maxRedirects, TLSConfig: usesTLS,
		NewClient: func(node *redis.Options) *redis.Client {
			c.server(node.Addr) // now Subscriber knows it too
			o := *each
			o.Addr, o.NodeAddress = node.Addr, node.NodeAddress
			return c.guarded(&o)
		},
		// For pipelines these count, not those of the node's client.
		ReadTimeout: each.ReadTimeout, WriteTimeout: each.WriteTimeout,
	}, 0)
}

// anyServer is the address of no server: nextServer chooses one.
const anyServer = "any"

// nextServer returns the server of the cluster to subscribe to next: any of those that serve
// commands but the last one. So the subscriptions of many nodes are spread over the servers.
func (c *Connector) nextServer() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var all, well []string
	for addr, d := range c.servers {
		all = append(all, addr)
		if d.well() {
			well = append(well, addr)
		}
	}
	list := well
	if len(list) == 0 {
		list = append(all, c.t.Addrs...)
	}
	if others := slices.DeleteFunc(slices.Clone(list), func(addr string) bool { return addr == c.last }); len(others) > 0 {
		list = others
	}
	c.last = list[rand.N(len(list))]
	return c.last
}
