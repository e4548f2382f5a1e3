// Package rebalance moves connections from full nodes to emptier ones, so that a new node gets its share
// (HERALD_REBALANCE). Read rebalance.go first; plan.go has the algorithm.
//
// Each node reports its number of connections with its heartbeat, and decides by itself how many clients to disconnect,
// as in a drain. The load balancer chooses where they reconnect. There is no leader, and nothing is stored.
//
// A node closes nothing while it is not ready, while any participating node drains, or while a heartbeat is missing, as
// when Redis is down.
package rebalance

import (
	"context"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"herald/internal/membership"
	"herald/internal/redis/redisx"
)

// A node's status is an integer that it sends with each heartbeat. The lowest bits hold its state, and the others its
// number of connections. Nodes of different releases read each other's status, so the format must not change.
const (
	stateBits = 2
	stateMask = 1<<stateBits - 1

	stateBystander = 0 // the node has HERALD_REBALANCE off, or is not ready
	stateReady     = 1
	stateStalled   = 2 // ready, but moving clients has not helped
	stateDraining  = 3
)

// self is this node's key in a loads map.
const self = ""

// Nodes provides the other nodes' statuses. *membership.Membership implements it.
type Nodes interface {
	Statuses() (statuses map[string]int, fresh bool)
}

// Connections counts and closes this node's connections. *hub.Hub implements it.
type Connections interface {
	Count() (sockets, users int)
	Shed(ctx context.Context, n int, within time.Duration, proceed func() bool) (closed int)
}

// Options configures a Rebalancer. All fields are required.
type Options struct {
	Nodes       Nodes
	Connections Connections
	Ready       func() bool // reports whether a load balancer should send clients to this node
	ConnectRate float64     // how many connections a node accepts per second; may be infinite
	Log         *slog.Logger
}

// Rebalancer moves clients away from this node. It is safe for concurrent use.
type Rebalancer struct {
	o    Options
	plan plan // owned by Run

	draining atomic.Bool
	stalled  atomic.Bool
	moved    atomic.Uint64
}

// New returns a Rebalancer. To participate, call Run, and send Status to the other nodes.
func New(o Options) *Rebalancer {
	return &Rebalancer{o: o, plan: newPlan(self, o.ConnectRate)}
}

// Run makes one decision in each round until ctx ends.
func (r *Rebalancer) Run(ctx context.Context) {
	for ctx.Err() == nil {
		began := time.Now()
		r.runRound(ctx)
		redisx.Sleep(ctx, round-time.Since(began))
	}
}

func (r *Rebalancer) runRound(ctx context.Context) {
	connections, _ := r.o.Connections.Count()

	l, bystanders, ok := r.others()
	if !ok {
		r.plan = r.plan.withOwn(connections).interrupt()
		return
	}
	l[self] = connections

	before := r.plan
	next, closes := before.next(l, bystanders)
	r.plan = next
	r.report(before, l)

	closed := r.o.Connections.Shed(ctx, closes, round, func() bool {
		_, _, ok := r.others()
		return ok
	})
	r.moved.Add(uint64(closed))
}

// Status returns the value that this node reports to the others through membership.Membership.SendStatus. It is 0 while
// the node is not ready.
func (r *Rebalancer) Status() int {
	connections, _ := r.o.Connections.Count()
	count := min(connections, membership.MaxStatus>>stateBits) << stateBits

	switch {
	case r.draining.Load():
		return stateDraining
	case !r.o.Ready():
		return 0
	case r.stalled.Load():
		return count | stateStalled
	}

	return count | stateReady
}

// BystanderStatus is like Status, but for a node with HERALD_REBALANCE off. The status still includes the number of
// connections, so that the other nodes stop moving clients if those pile up on this node.
func (r *Rebalancer) BystanderStatus() int { return r.Status()&^stateMask | stateBystander }

// others returns the other nodes' connection counts: l for the nodes with HERALD_REBALANCE on, and bystanders for the
// rest. ok is false if no client may be moved now.
func (r *Rebalancer) others() (l, bystanders loads, ok bool) {
	statuses, fresh := r.o.Nodes.Statuses()
	if !fresh || r.draining.Load() || !r.o.Ready() {
		return nil, nil, false
	}

	l = loads{}
	bystanders = loads{}

	for name, status := range statuses {
		switch status & stateMask {
		case stateDraining:
			return nil, nil, false
		case stateBystander:
			bystanders[name] = status >> stateBits
		default:
			l[name] = status >> stateBits
		}
	}

	return l, bystanders, true
}

// report logs how the plan has changed since the last round.
func (r *Rebalancer) report(before plan, l loads) {
	r.stalled.Store(r.plan.stalled())

	log := r.o.Log.With("connections", l[self], "mean", int(math.Round(l.mean())))

	switch {
	case r.plan.stalled() && r.plan.wait > before.wait:
		log.Warn("rebalancing backs off: "+Problem+"; "+Advice, "retry", r.plan.wait)
	case r.plan.gain > 0 && before.gain == 0:
		log.Info("rebalancing: the nodes' connections are uneven")
	case r.plan.gain == 0 && before.gain > 0 && l.within(1):
		log.Info("rebalancing has ended")
	}
}

// Problem and Advice are shown to the operator when moving clients has not balanced the nodes.
const (
	Problem = "the clients that were moved did not reach the emptier nodes, or too few did"
	Advice  = "give every node HERALD_REBALANCE=on and the same weight in the load balancer, and turn its session affinity off; " +
		"or set HERALD_REBALANCE=off on all nodes"
)

// Draining records that this node is draining. This node stops moving clients at once, and the other nodes stop when
// they read its next heartbeat.
func (r *Rebalancer) Draining() { r.draining.Store(true) }

// Moved returns how many connections this node has closed.
func (r *Rebalancer) Moved() uint64 { return r.moved.Load() }

// Stalled reports whether this node still has too many connections, although it has tried to move clients to other
// nodes.
func (r *Rebalancer) Stalled() bool { return r.stalled.Load() }

// IsStalled is like Stalled, but for the node with the given membership status.
func IsStalled(status int) bool { return status&stateMask == stateStalled }
