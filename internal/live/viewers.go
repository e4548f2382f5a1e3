package live

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/random"
	"herald/internal/redis/redisx"
)

// A viewer has one lease for each resource, whichever nodes their pages are on. It is long, so an idle viewer costs
// almost nothing. Only a change of the grant removes a lease. When it is in doubt, it is shortened, and every node that
// still has the viewer renews it before it ends. So a reload or a second tab cannot make a viewer flicker.
//
// A lease is in doubt if its viewer has left a node, or if it began before some node died. To make its death known, a
// node that has viewers holds one short lease of its own.

var (
	leaveScript = lua.Script("live_leave", "leave.lua")
	nodeScript  = lua.Script("live_node", "node.lua")
)

const (
	// MaxRenewInterval is how long a node may wait before it reads a watched resource again. That renews the long leases,
	// and keeps an update that has no ttl.
	MaxRenewInterval = 30 * time.Minute
	// NodeRenewInterval is how often a node that has viewers must call RenewNode.
	NodeRenewInterval = 2 * time.Second
	// LeaveDelay is how long a node waits for a viewer to return before it calls Leave.
	LeaveDelay = 2 * time.Second

	shortLease = 8 * time.Second
	longLease  = MaxRenewInterval + 10*time.Minute
	nodeLease  = 7 * time.Second
)

// Ability is what a node announces if it supports long leases. The nodes of release 0.14.0 cut them short.
const Ability = "live.leases"

// Term says which leases a node writes. When it changes, the node must renew the leases of all its viewers.
type Term struct {
	Death int64 // when a node last died, in Unix ms by Redis's clock
	Long  bool  // otherwise a lease must be renewed within a few seconds
}

// lease is this node's own lease.
type lease struct {
	current atomic.Pointer[renewal] // never nil
	name    atomic.Value            // a string

	renewing sync.Mutex
	held     bool      // guarded by renewing: the node has viewers
	triedAt  time.Time // guarded by renewing
}

// renewal is the result of the last successful run of node.lua.
type renewal struct {
	Term
	at time.Time
}

// Term returns the current term without asking Redis.
func (s *Store) Term() Term {
	last := s.lease.current.Load()

	return Term{Death: last.Death, Long: last.Long && time.Since(last.at) < nodeLease}
}

// RenewNode renews this node's lease, or ends it if the node has no more viewers. After an error, Term soon has short
// leases.
func (s *Store) RenewNode(ctx context.Context, hasViewers bool) {
	s.lease.renewing.Lock()
	defer s.lease.renewing.Unlock()

	s.lease.held = hasViewers
	s.renewNodeLocked(ctx)
}

// recentTerm is Term for a node that may not be calling RenewNode.
func (s *Store) recentTerm(ctx context.Context) Term {
	l := &s.lease

	if l.renewing.TryLock() {
		if !l.held && time.Since(l.triedAt) > NodeRenewInterval {
			s.renewNodeLocked(ctx)
		}
		l.renewing.Unlock()
	}

	return s.Term()
}

func (s *Store) renewNodeLocked(ctx context.Context) {
	l := &s.lease
	began := time.Now()
	defer func() { l.triedAt = time.Now() }()

	var length time.Duration
	if l.held {
		length = nodeLease
	}

	call := redisx.Call{Keys: []string{nodesFamily.Key(s.o.Keys)}, Args: []any{l.name.Load(), length.Milliseconds()}}

	death, err := s.run(ctx, nodeScript, call).Int64()
	if err != nil {
		return
	}

	long := l.held && s.o.AllHaveAbility(ctx)
	l.current.Store(&renewal{Term{death, long}, began})
}

// DoubtViewers lets this node's lease run out, and takes a new one. Call it when Redis may have lost a Leave.
func (s *Store) DoubtViewers() { s.lease.name.Store(random.Hex(12)) }

// Leave ends the leases of some users, by the tags of their resources, unless another node renews them. It returns the tags
// for which it has failed.
func (s *Store) Leave(ctx context.Context, users map[string][]string) (failed []string) {
	var calls []redisx.Call
	var tags []string

	for tag, userIDs := range users {
		for some := range slices.Chunk(userIDs, MaxReadUsers) {
			calls = append(calls, s.call(tag, some, (shortLease-LeaveDelay).Milliseconds()))
			tags = append(tags, tag)
		}
	}

	for first := 0; first < len(calls); first += scanCount {
		for i, cmd := range s.runEach(ctx, leaveScript, calls[first:min(first+scanCount, len(calls))]) {
			if cmd.Err() != nil {
				failed = append(failed, tags[first+i])
			}
		}
	}

	return slices.Compact(failed)
}
