package redisx

import "time"

// Reconnected returns when a server last began to respond on a new connection after an earlier one had ended, so that
// it may have other data than before. A pool that only grows does not count. The time is recorded before any caller
// gets a reply on that connection. shard is a result of Shard, and "" stands for all servers. For a shard that accepts
// no connections, the result is zero.
func (c *Connector) Reconnected(shard string) (last time.Time) {
	if shard != "" {
		server := c.server(shard)
		if !server.well() {
			return time.Time{}
		}

		return server.reconnectedAt()
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	for _, server := range c.servers {
		at := server.reconnectedAt()
		if at.After(last) {
			last = at
		}
	}

	return last
}

func (d *Dials) reconnectedAt() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.reconnected
}

func (d *Dials) noteClose() {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.steady = false
}
