package pubsub

import (
	"sync/atomic"
	"time"

	"herald/internal/redis/redisx"
)

// SubscriptionStats counts what came over the subscription.
type SubscriptionStats struct {
	Received      uint64 // messages, canaries included
	ForUsers      uint64 // the part of Received that is for users
	Foreign       uint64 // plain JSON from other programs, delivered as ephemeral
	Malformed     uint64 // not JSON, too large, or on a channel that names no user: dropped
	Subscriptions uint64 // times that Listen subscribed
	Lost          uint64 // outages in which it broke or fell silent

	CanaryAge time.Duration // since this node last heard its canary, or since New

	Routing  Routing // the one in use: RoutePattern or RouteUser
	Followed int     // users whose channels are subscribed
	Sharded  bool    // this node announces with SPUBLISH
}

// subscription is the state of Listen that other goroutines read.
type subscription struct {
	heard         atomic.Int64 // ns since Bus.start when the canary was last heard; 0: deaf
	lastHeard     atomic.Int64 // the same, and not reset when the subscription is lost
	received      atomic.Uint64
	canaries      atomic.Uint64 // of other nodes
	unwatched     atomic.Uint64 // messages of live resources that nobody watches here
	control       atomic.Uint64 // messages for this node: its canary, revocations, questions
	foreign       atomic.Uint64
	malformed     atomic.Uint64
	subscriptions atomic.Uint64
	lost          atomic.Uint64          // outages: faults that began while there was no other
	faults        atomic.Int32           // connections that have a fault now
	failures      atomic.Uint64          // connections that ended or could not be opened; only tests read it
	warnings      redisx.Throttle        // of dropped messages
	forbade       atomic.Bool            // a forbidden pattern has been logged
	denied        atomic.Pointer[string] // why Redis forbids the subscription itself; nil: it does not
}

func (s *subscription) hear(now time.Duration) {
	s.heard.Store(int64(now))
	s.lastHeard.Store(int64(now))
}

// forUsers returns how many messages for users were received.
func (s *subscription) forUsers() uint64 {
	others := s.canaries.Load() + s.control.Load() // before received, which grows first
	return s.received.Load() - others
}

// Hears reports whether this node hears its own subscription: its canary came back within the last three
// intervals, or later if Options.Budget allows for that.
func (b *Bus) Hears() bool {
	heard := b.sub.heard.Load()
	return heard != 0 && b.now()-time.Duration(heard) < b.silentAfter()+b.o.CanaryEvery
}

// HearsSome is Hears. On a Redis Cluster with RouteUser it is also true while the ordinary channels
// are being renewed and a shard can be heard, for at most renewalTime.
func (b *Bus) HearsSome() bool {
	if b.Hears() {
		return true
	}
	if !b.sharded.on() {
		return false
	}
	now, last := b.now(), time.Duration(b.sub.lastHeard.Load())
	return last != 0 && now-last < renewalTime && now-time.Duration(b.served.Load()) < b.silentAfter()+b.o.CanaryEvery
}

// renewalTime is how long a node takes new clients without the ordinary channels: it hears no
// revocations meanwhile.
const renewalTime = 10 * time.Second

// DeafSince returns the earliest time at which a subscription that is lost now may have missed a
// message.
func (b *Bus) DeafSince() time.Time {
	return b.start.Add(time.Duration(b.sub.lastHeard.Load()) - b.o.CanaryEvery)
}

// SubscriptionStats returns the counts so far.
func (b *Bus) SubscriptionStats() SubscriptionStats {
	s := &b.sub
	has, followed := b.routes.state()
	routing := RoutePattern
	if has.channels && !has.pattern {
		routing = RouteUser
	}
	return SubscriptionStats{
		Routing: routing, Followed: followed, Sharded: b.Sharded(),
		Received: s.received.Load(), ForUsers: s.forUsers(), Foreign: s.foreign.Load(), Malformed: s.malformed.Load(),
		Subscriptions: s.subscriptions.Load(), Lost: s.lost.Load(), CanaryAge: b.now() - time.Duration(s.lastHeard.Load()),
	}
}
