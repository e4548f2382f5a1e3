package app

import (
	"context"
	"errors"
	"time"

	"herald/internal/server/api/module"
)

// ErrInterrupted is the cause with which to end Run's context after SIGINT,
// which mostly comes from a terminal.
var ErrInterrupted = errors.New("interrupted")

// lastRequests is the time limit for requests that still run when the drain is over, so that
// the process exits within a second.
const lastRequests = 500 * time.Millisecond

// drainTimes returns the arguments of stop. cause is why Run ends: the cause of its context, or
// nil after a failure. After Ctrl-C there is no delay. With the embedded Redis the drain
// then takes a second at most, because no other node has to take over the clients.
func (g *Gateway) drainTimes(cause error) (delay, within time.Duration) {
	switch {
	case cause == ErrInterrupted && g.cfg.embedded:
		return 0, min(g.cfg.Drain, time.Second)
	case cause == ErrInterrupted || cause == nil:
		return 0, g.cfg.Drain
	}
	return g.cfg.DrainDelay, g.cfg.Drain
}

// stop drains the connections and shuts both servers down. During delay it still serves
// everything but is not ready, because load balancers notice that late.
func (g *Gateway) stop(delay, within time.Duration) error {
	end := time.Now().Add(delay + within + lastRequests)
	g.stopped = true
	g.notify(func(m module.Module) func() { return m.Draining })
	g.server.BeginDrain()
	g.log.Info("draining", "connections", g.Connections(), "delay", delay, "within", within)
	time.Sleep(delay)
	g.hub.Drain(context.Background(), within)
	if soon := time.Now().Add(2 * time.Second); soon.Before(end) {
		end = soon
	}
	ctx, cancel := context.WithDeadline(context.Background(), end)
	defer cancel()
	err := g.server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		g.log.Info("closed connections whose requests did not end in time") // a slow client is no failure
		err = nil
	}
	return errors.Join(err, g.admin.Shutdown(ctx))
}
