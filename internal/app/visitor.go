package app

import (
	"context"
	"net"
	"sync"

	"herald/internal/feature/bodies"
	"herald/internal/store/retention"
)

// Visitor is a gateway for a command. It opens no port, sends nothing, and has the retention of the deployment's
// nodes, whatever its own settings say.
type Visitor struct{ g *Gateway }

// NewVisitor builds one on REDIS_URL, or on the data of ReachData. The caller must call Close.
func NewVisitor(cfg *Config) (*Visitor, error) {
	g, err := New(cfg, Options{visiting: true})
	if err != nil {
		return nil, err
	}

	return &Visitor{g}, nil
}

// Close releases what NewVisitor has opened.
func (v *Visitor) Close() { v.g.Close() }

// Keeper returns the keeper of history and the deployment's retention, or why that could not be read.
func (v *Visitor) Keeper() (*retention.Keeper, retention.Policy, error) {
	if cause := v.g.blocker.cause.Load(); cause != nil {
		return nil, retention.Policy{}, *cause
	}

	return v.g.keeper, v.g.retention(), nil
}

// Bodies returns what frees email bodies.
func (v *Visitor) Bodies() *bodies.Sweeper { return v.g.bodies }

// GatherBroadcasts is broadcast.Broadcasts.Gather.
func (v *Visitor) GatherBroadcasts(ctx context.Context) (int, error) {
	return v.g.broadcasts.Gather(ctx)
}

// ServeAdmin serves the admin routes until ctx ends and l is closed.
func (v *Visitor) ServeAdmin(ctx context.Context, l net.Listener) {
	var subscribed sync.WaitGroup
	subscribed.Go(func() { subscription(v.g).Run(ctx) })
	defer subscribed.Wait()

	_ = v.g.admin.Serve(l) // it fails when l is closed
}

// Subscribed reports whether ServeAdmin receives the responses of running nodes.
func (v *Visitor) Subscribed() bool { return v.g.broker.Bus().Hears() }
