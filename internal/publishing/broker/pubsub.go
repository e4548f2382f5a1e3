package broker

import (
	"context"
	"errors"
	"time"

	"herald/internal/base/failpoint"
	"herald/internal/pubsub"
	"herald/internal/redis/redisx"
)

// Bus returns this node's subscription.
func (b *Broker) Bus() *pubsub.Bus { return b.bus }

// Single reports whether all keys are on one server. Reading the states of many users at once needs that.
func (b *Broker) Single() bool { return b.shards.Only() != nil }

func (b *Broker) newBus() *pubsub.Bus {
	o := &b.o
	return pubsub.New(b.rdb, servers{b.shards}, pubsub.Options{
		Budget: o.Budget, CanaryEvery: o.CanaryEvery, Node: o.Node, Routing: o.Routing, Linger: o.Linger,
		Keys: o.Keys, Log: o.Log, Tracer: o.Tracer, Vital: vital, TrialKey: b.trialKey,
	})
}

// vital are the commands without which no notification can be stored or read. The doctor tries all
// others too; a node without one of those still does most of its work.
var vital = []string{
	"time", "xadd KEY 1-0 f 1", "xlen KEY", "xrange KEY - +", "xrevrange KEY + -", "exists KEY", "pttl KEY", "pexpire KEY 1000", "del KEY",
	"hset KEY f 1", "hmget KEY f", "del KEY", "zrangebyscore KEY 0 0", "getrange KEY 0 0",
}

// suspect makes the next canary examine the servers if err says that a command is missing.
func (b *Broker) suspect(err error) {
	if _, rejected := err.(rejection); rejected || redisx.Forbidden(err) {
		b.bus.Examine()
	}
}

// servers presents the shards as pubsub.Servers, so that publishes and the canary share one topology.
type servers struct{ *redisx.Shards[shard] }

func (s servers) Only() *pubsub.Server {
	if only := s.Shards.Only(); only != nil {
		return only.watched
	}
	return nil
}

func (s servers) Of(ctx context.Context, key string) (*pubsub.Server, error) {
	of, err := s.Shards.Of(ctx, key)
	if err != nil {
		return nil, err
	}
	return of.watched, nil
}

func (s servers) All(ctx context.Context) (all []*pubsub.Server) {
	for _, shard := range s.Shards.All(ctx) {
		all = append(all, shard.watched)
	}
	return all
}

var errSilent = errors.New("no response from Redis")

// silencePast is how long Redis may be silent, beyond the budget, until publishes are refused
// without being sent.
const silencePast = 200 * time.Millisecond

// refuseIfSilent refuses a publish while Redis leaves earlier calls unanswered. They are
// what finds out that Redis answers again.
func (s *shard) refuseIfSilent() error {
	if s.silence.Length() > s.b.o.Budget+silencePast && !failpoint.On(failpoint.NoDeadline) {
		return redisx.Unavailable("publish", errSilent)
	}
	return nil
}
