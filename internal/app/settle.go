package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"herald/internal/base/duration"
	"herald/internal/operate/retention"
	"herald/internal/redis/copymark"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

const (
	// settleTimeout is how long a starting node waits to read the deployment's retention from Redis. After that, the
	// node starts to listen anyway. If HERALD_REDIS_TIMEOUT is longer, the node waits for that long instead.
	settleTimeout = time.Second
	settleRetry   = 100 * time.Millisecond
)

var errUnsettled = errors.New("this node has not yet read the deployment's retention (HERALD_LOG_RETENTION) from Redis")

// settler is the feature that reads the deployment's recorded retention, and sets Gateway.retention.
//
// If a starting node cannot read the recorded retention, it assumes one and blocks its own Redis commands, so that
// nothing is stored, shown or deleted according to a wrong assumption. The node unblocks the commands once it has
// applied the real retention.
type settler struct{}

// Module implements Feature.
func (settler) Module(g *Gateway) (module.Module, error) {
	g.policy.Store(new(g.cfg.assumedRetention()))
	if g.cfg.embedded {
		return module.Module{}, nil
	}
	if g.o.visiting {
		g.adoptRetention()
		return module.Module{}, nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), max(settleTimeout, g.cfg.RedisTimeout))
	defer cancel()

	record, err := g.settle(ctx)
	if err == nil {
		g.record = &record
		return module.Module{}, nil
	}
	// The Redis commands that are blocked below will fail with err. A bare timeout would not tell their callers why, so
	// add that the retention has not been read yet.
	if ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", errUnsettled, err)
	}
	if stopsTheGateway(err) {
		return module.Module{}, err
	}

	g.blockUnsettled(err)

	return module.Module{Local: true, Run: g.settleLate, Outage: g.unsettledOutage}, nil
}

// stopsTheGateway reports whether an error from settle needs the operator, so that retrying would not help.
func stopsTheGateway(err error) bool {
	return errors.Is(err, ErrAmbiguousRetention) || errors.Is(err, copymark.ErrUnfinished)
}

// retention returns the policy that decides how much notification history this node shows. The node's own settings come
// first, and the deployment's recorded retention fills in whatever they leave unset.
func (g *Gateway) retention() retention.Policy { return *g.policy.Load() }

// keptHistory returns how long a notification is kept now. Under "auto", that shrinks once memory has run short.
func (g *Gateway) keptHistory() time.Duration {
	if g.retention().Auto && g.keeper != nil {
		return max(janitor.MinKept, g.keeper.Kept())
	}

	return g.retention().Duration
}

// logLength returns how many notifications a user's history holds.
func (g *Gateway) logLength() int { return g.retention().Length }

// adoptRetention makes a command-line tool use the retention that the deployment has recorded in Redis, and ignore the
// tool's own retention settings.
func (g *Gateway) adoptRetention() {
	if err := g.cfg.CheckCopy(context.Background(), g.commands); err != nil {
		g.blocker.block(err)
		return
	}

	record, err := g.cfg.RetentionStore(g.commands).Load(context.Background())
	if err != nil {
		g.blocker.block(err)
		return
	}

	g.record = &record
	g.policy.Store(new(record.Policy().OrDefault()))
}

// settle reads the deployment's recorded retention from Redis, merges this node's settings into it, and sets the policy
// that Gateway.retention returns.
func (g *Gateway) settle(ctx context.Context) (retention.Record, error) {
	cfg := g.cfg
	ctx = unblocked(ctx)

	record, err := cfg.LoadRetention(ctx, g.commands)
	if err != nil {
		return record, err
	}

	// Ignore a failed write: a Redis that rejects writes still serves reads, and retention.Enforcer tries the write
	// again later.
	record, _ = cfg.RetentionStore(g.commands).Sync(ctx, record.AfterStart(cfg.explicit))
	policy := cfg.explicit.Or(record.Inherited())
	g.policy.Store(&policy)

	if policy != cfg.explicit.OrDefault() {
		g.log.Info("using the deployment's retention", "retention", duration.Spell(policy.Duration), "auto", policy.Auto, "length", policy.Length)
	}
	if cfg.inheritsRetention() {
		for _, warning := range cfg.retentionConflicts(policy.Duration) {
			g.log.Warn("settings", "warning", warning)
		}
	}

	return record, nil
}

// settleLate retries settle until it succeeds or ctx ends. An error that needs the operator (see stopsTheGateway) shuts
// the gateway down instead.
func (g *Gateway) settleLate(ctx context.Context) {
	for redisx.Sleep(ctx, settleRetry) {
		record, err := g.settle(ctx)
		if err == nil {
			g.applyLate(record)
			return
		}

		g.blockUnsettled(err)
		if stopsTheGateway(err) {
			g.rejected <- err
			return
		}
	}
}

// applyLate updates the features that were built with an assumed retention.
func (g *Gateway) applyLate(record retention.Record) {
	policy := g.retention()

	g.broker.Boxes().Show(policy.Duration)
	g.members.SetShared(g.cfg.SharedSettings(policy))
	g.keeper.Adopt(record)

	if g.blocker.unblock() {
		g.notify(func(m module.Module) func() { return m.Wake })
	}
}

func (g *Gateway) blockUnsettled(cause error) {
	if g.cfg.needsRecord() {
		g.blocker.block(cause)
	}
}

func (g *Gateway) unsettledOutage() string {
	bus := g.broker.Bus()
	// Report the unread retention as the outage only while the connection to Redis works. Otherwise the Pub/Sub bus
	// already reports the connection's problem.
	if g.blocker.isBlocked() && bus.Hears() && bus.Trouble() == nil {
		return errUnsettled.Error()
	}

	return ""
}
