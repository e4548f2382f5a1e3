package app

import (
	"context"
	"net"
	"slices"
	"sync"

	"herald/internal/operate/bodies"
	"herald/internal/operate/retention"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// CommandGateway is a gateway that a command-line tool builds to work on a deployment's data. It opens no port and
// sends nothing. It uses the retention of the deployment's nodes, whatever its own settings say.
type CommandGateway struct{ g *Gateway }

// NewCommandGateway builds a CommandGateway that uses the Redis at REDIS_URL. If Config.ReachData was called first, it
// uses the data directory's Redis instead. The caller must call Close.
func NewCommandGateway(cfg *Config) (*CommandGateway, error) {
	g, err := New(cfg, Options{visiting: true})
	if err != nil {
		return nil, err
	}

	return &CommandGateway{g}, nil
}

// Close releases what NewCommandGateway has opened.
func (v *CommandGateway) Close() { v.g.Close() }

// Enforcer returns the retention enforcer and the deployment's retention. It fails if the retention could not be read.
func (v *CommandGateway) Enforcer() (*retention.Enforcer, retention.Policy, error) {
	if cause := v.g.blocker.cause.Load(); cause != nil {
		return nil, retention.Policy{}, *cause
	}

	return v.g.keeper, v.g.retention(), nil
}

// Bodies returns the sweeper that deletes unneeded email bodies.
func (v *CommandGateway) Bodies() *bodies.Sweeper { return v.g.bodies }

// EraseUser does what DELETE /users/<id> does to the stored data. It asks no node to close the user's connections,
// because the nodes that restored data lists may be long gone. It makes no logout, which would end the tokens of a user
// who has come back.
func (v *CommandGateway) EraseUser(ctx context.Context, userID string) error {
	closesConnections := func(m module.Module) bool { return m.EraseStage == module.Connections }
	modules := slices.DeleteFunc(slices.Clone(v.g.modules), closesConnections)

	return api.NewEraser(v.g.broker, modules).Erase(ctx, userID)
}

// CopyLogouts makes the logouts of release 0.14.0 last, as a node does at its start. It also tells the running nodes
// to look for logouts.
func (v *CommandGateway) CopyLogouts(ctx context.Context) error {
	_, err := v.g.logouts.CopyAll(ctx)
	if err != nil {
		return err
	}

	return v.g.logouts.AnnounceRepair(ctx)
}

// ServeAdmin serves the admin routes until ctx ends and l is closed.
func (v *CommandGateway) ServeAdmin(ctx context.Context, l net.Listener) {
	var subscribed sync.WaitGroup
	subscribed.Go(func() { subscription(v.g).Run(ctx) })
	defer subscribed.Wait()

	_ = v.g.admin.Serve(l) // Serve always fails once l is closed
}

// Subscribed reports whether the Redis Pub/Sub subscription that ServeAdmin starts is working. The admin routes need it
// to receive responses from the running nodes.
func (v *CommandGateway) Subscribed() bool { return v.g.broker.Bus().Hears() }
