package pubsub

import (
	"context"
	"iter"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"herald/internal/redis/redisx"
)

// Routing says which messages Redis sends to a node.
type Routing string

const (
	// RoutePattern sends the messages for all users. The node drops most of them.
	RoutePattern Routing = "pattern"
	// RouteUser sends only the messages for users with a socket on the node. Each user's first
	// socket waits for a SUBSCRIBE.
	RouteUser Routing = "user"
	// RouteAuto begins as RoutePattern, and is RouteUser while the node would drop more
	// messages than it delivers, or if Redis does not permit the pattern. On a Redis Cluster it is
	// always RouteUser, because one node with the pattern makes the Cluster broadcast every message.
	RouteAuto Routing = "auto"
)

// Users are the users with a socket on this node (hub.Hub).
type Users interface {
	UserIDs(f func(userID string) bool)
	Connections(userID string) int
}

// Follow returns when messages for the user reach this node. Call it after the user's socket
// has joined Users, and before the log is read. With RoutePattern it returns at once. Otherwise
// it fails with redisx.ErrUnavailable if Redis does not confirm the subscription within
// Options.Budget. The channels are given up some time after the last socket has left; see
// Options.Linger.
//
// On a Redis Cluster with RouteUser the confirmation of the user's own shard is enough. The server
// with the ordinary channels may be another one. If it does not answer, the user is repaired once
// those channels are confirmed (Handlers.Missed).
func (b *Bus) Follow(ctx context.Context, userID string) error {
	fence := b.routes.follow(userID)
	if fence == 0 && b.sharded == nil {
		return nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	err := b.sharded.follow(ctx, userID)
	switch {
	case err != nil:
	case b.sharded.on():
		b.routes.awaitBriefly(ctx, userID, fence)
	default:
		err = b.routes.await(ctx, fence)
	}

	return redisx.Wrap("subscribe", err)
}

// FollowEach is Follow for several users at once.
func (b *Bus) FollowEach(ctx context.Context, userIDs []string) error {
	last := uint64(0)
	for _, userID := range userIDs {
		last = max(last, b.routes.follow(userID))
	}
	if last == 0 {
		return nil
	}
	ctx, cancel := b.budget(ctx)
	defer cancel()
	err := b.routes.await(ctx, last)

	return redisx.Wrap("subscribe", err)
}

// coverage is how the messages for local users reach this node. At least one field is true.
type coverage struct {
	pattern  bool // by the pattern of all users' channels
	channels bool // by the channels of each user with a socket here
}

func (r Routing) coverage() coverage {
	return coverage{pattern: r != RouteUser, channels: r == RouteUser}
}

// routes decides what is subscribed for the local users. It queues commands, which leave in
// order on one connection, so what is subscribed follows from the order in which they were
// queued:
//
//	join                          sweep
//	Users has the socket
//	                              lock, no socket? It has one: the channels stay
//	or:
//	                              lock, no socket: forget the user, queue UNSUBSCRIBE
//	Users has the socket
//	lock, the user is unknown:
//	queue SUBSCRIBE, PING 7
//	wait for PONG 7, read the log
//
// A change from the pattern to channels queues SUBSCRIBE for every local user, then
// PUNSUBSCRIBE; one back queues PSUBSCRIBE, and UNSUBSCRIBE when that is confirmed. In between
// Redis sends each message twice, one right behind the other, because it serves one command
// after the other. Those by the pattern count until PUNSUBSCRIBE is answered, and from the
// answer to PSUBSCRIBE on (receiver.byPattern). So a change loses nothing and doubles nothing.
type routes struct {
	// Static after construction.
	names  Names
	canary string // channel of this node's canary
	linger time.Duration
	work   signal // raised when something is queued

	mu        sync.Mutex
	want      coverage          // guarded by mu
	has       coverage          // guarded by mu: when everything queued has been done
	followed  map[string]follow // guarded by mu: users whose channels are subscribed; empty without has.channels
	joins     uint64            // guarded by mu: calls of follow
	queue     []byte            // guarded by mu: commands to send
	fence     uint64            // guarded by mu: number of the last PING that was queued
	confirmed uint64            // guarded by mu: number of the last PING that was answered
	next      uint64            // guarded by mu: number of the PING that Redis answers next
	answered  chan struct{}     // guarded by mu: closed and replaced when confirmed grows
	patterned uint64            // guarded by mu: the PING behind the last PSUBSCRIBE of the users' pattern
	early     map[string]uint64 // guarded by mu: users served before a PING was answered, with its number
}

// follow is a user whose channels are subscribed.
type follow struct {
	fence uint64        // the PING behind the SUBSCRIBE
	until time.Duration // since Bus.start, when the channels are given up unless the user is back; 0: the user was here
}

func newRoutes(n Names, o Options) *routes {
	return &routes{
		names: n, canary: n.Head + canaryMark + o.Node + ChannelSuffix, linger: o.Linger, work: make(signal, 1),
		want: o.Routing.coverage(), followed: map[string]follow{}, early: map[string]uint64{}, answered: make(chan struct{}),
	}
}

// follow subscribes to a user's channels. It returns the PING whose answer confirms that the
// user's messages reach this node, 0 if there is none to wait for.
func (s *routes) follow(userID string) (fence uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.joins++
	if !s.has.channels {
		return 0
	}
	f, ok := s.followed[userID]
	if !ok {
		f.fence = s.fence + 1
		s.queue = s.names.appendUser(s.queue, "SUBSCRIBE", userID)
		s.work.raise()
	}
	if !ok || f.until != 0 {
		f.until = 0
		s.followed[userID] = f
	}
	if f.fence <= s.confirmed {
		return 0
	}
	return f.fence
}

// await returns when Redis has answered a PING, or ctx ends.
func (s *routes) await(ctx context.Context, fence uint64) error {
	for {
		s.mu.Lock()
		done, answered := s.confirmed >= fence, s.answered
		s.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-answered:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// briefWait is how long a join waits for the ordinary channels if its shard has confirmed.
const briefWait = 50 * time.Millisecond

// awaitBriefly is await for a user who can be served without the answer. If it takes too long,
// confirm returns the user later. While one such user waits for that, others do not wait.
func (s *routes) awaitBriefly(ctx context.Context, userID string, fence uint64) {
	s.mu.Lock()
	late := len(s.early) > 0
	s.mu.Unlock()
	if !late {
		ctx, cancel := context.WithTimeout(ctx, briefWait)
		defer cancel()
		if s.await(ctx, fence) == nil {
			return
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed < fence {
		s.early[userID] = fence
	}
}

// confirm records that Redis has answered a PING, and everything queued before it. It returns the
// users who were served before that, and may have missed messages.
func (s *routes) confirm(fence uint64) (early []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.confirmed, s.next = fence, fence+1
	for userID, f := range s.early {
		if f <= fence {
			early = append(early, userID)
			delete(s.early, userID)
		}
	}
	close(s.answered)
	s.answered = make(chan struct{})
	if s.want != s.has {
		s.work.raise()
	}
	return early
}

// awaited returns the number of the PING that Redis answers next.
func (s *routes) awaited() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next
}

// ask sends a PING and returns its number.
func (s *routes) ask() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sealLocked()
	s.work.raise()
	return s.fence
}

// sealLocked queues the PING whose answer confirms the commands before it.
func (s *routes) sealLocked() {
	s.fence++
	s.queueLocked("PING", strconv.FormatUint(s.fence, 10))
}

// begin queues the commands of a new connection, with a PING behind each step: the control
// channels; each further pattern, because Redis may forbid it; the local users. Whoever has
// waited for the last connection may be confirmed before the last step is: its end is followed
// by a repair of all.
func (s *routes) begin(users Users, channels, patterns []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue, s.has, s.followed, s.next = nil, coverage{}, map[string]follow{}, s.fence+1
	for _, name := range channels {
		s.queueLocked("SUBSCRIBE", name)
	}
	s.sealLocked()
	for _, name := range patterns {
		s.queueLocked("PSUBSCRIBE", name)
		s.sealLocked()
	}
	s.reconcileLocked(users)
	s.sealLocked()
}

func (s *routes) queueLocked(command, argument string) {
	s.queue = appendBulk(appendCommand(s.queue, command, 1), argument)
}

// take returns the commands to send, nil if there are none.
func (s *routes) take(users Users) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.want != s.has {
		s.reconcileLocked(users)
	}
	if len(s.queue) == 0 {
		return nil
	}
	s.sealLocked()
	p := s.queue
	s.queue = nil
	return p
}

// reconcileLocked queues what leads to the coverage that is wanted.
func (s *routes) reconcileLocked(users Users) {
	if s.want.channels && !s.has.channels {
		s.has.channels = true
		s.queueLocked("SUBSCRIBE", s.canary)
		s.followAllLocked(users)
	}
	if s.want.pattern != s.has.pattern {
		command := "PUNSUBSCRIBE"
		if s.want.pattern {
			command, s.patterned = "PSUBSCRIBE", s.fence+1
		}
		s.has.pattern = s.want.pattern
		s.queueLocked(command, s.names.pattern)
	}
	// From here on follow waits for nothing, so the pattern must have been confirmed.
	if s.has.channels && !s.want.channels && s.confirmed >= s.patterned {
		s.has.channels = false
		s.queueLocked("UNSUBSCRIBE", s.canary)
		for userID := range s.followed {
			s.queue = s.names.appendUser(s.queue, "UNSUBSCRIBE", userID)
		}
		s.followed = map[string]follow{}
	}
}

// followAllLocked subscribes to the channels of all local users. One who joins meanwhile is
// among them, or calls follow afterwards.
func (s *routes) followAllLocked(users Users) {
	users.UserIDs(func(userID string) bool {
		s.followed[userID] = follow{fence: s.fence + 1}
		s.queue = s.names.appendUser(s.queue, "SUBSCRIBE", userID)
		return true
	})
}

// lingered reports whether a user has had no socket here for linger. The time is jittered, so that
// a crowd that left together is not given up at once. until is when it ends, 0 while the user is
// here.
func lingered(until *time.Duration, gone bool, now, linger time.Duration) bool {
	switch {
	case !gone:
		*until = 0
	case *until == 0:
		*until = now + linger + rand.N(linger/2+1)
	default:
		return now >= *until
	}
	return false
}

// sweep gives up the channels of users who have left, and lingered.
func (s *routes) sweep(users Users, now time.Duration) {
	for userID, f := range locked(&s.mu, &s.followed) {
		before := f.until
		if lingered(&f.until, users.Connections(userID) == 0, now, s.linger) {
			delete(s.followed, userID)
			s.queue = s.names.appendUser(s.queue, "UNSUBSCRIBE", userID)
			s.work.raise()
		} else if f.until != before {
			s.followed[userID] = f
		}
	}
}

// locked iterates over the map at m while it holds mu. It releases mu after every 256 entries, so that
// joins need not wait for all of them.
func locked[V any](mu *sync.Mutex, m *map[string]V) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		mu.Lock()
		defer mu.Unlock()
		seen := 0
		for key, value := range *m {
			if !yield(key, value) {
				return
			}
			if seen++; seen%256 == 0 {
				mu.Unlock()
				mu.Lock()
			}
		}
	}
}

// state returns how messages reach this node, and for how many users by their own channels.
func (s *routes) state() (has coverage, users int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.has, len(s.followed)
}

// joined returns how often follow was called.
func (s *routes) joined() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.joins
}

// cover changes what is wanted.
func (s *routes) cover(want coverage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.want != want {
		s.want = want
		s.work.raise()
	}
}
