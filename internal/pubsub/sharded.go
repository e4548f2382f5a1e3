package pubsub

import (
	"context"
	"strings"
	"sync"
	"time"

	"herald/internal/redis/redisx"
)

// sharded keeps this node subscribed to the sharded channels of its users, on a Redis Cluster
// with RouteUser. Each primary has a connection of its own (shardConn). The node is subscribed to
// the ordinary channels too (routes): other programs use PUBLISH, and so do nodes without a lease
// (agreement).
//
// A user without a connection is unassigned. One goroutine looks up the primary that has the
// user's slot, and queues SSUBSCRIBE for its connection. Redis's answers decide what follows:
//
//	ssubscribe               subscribed; the join goes on, or the user is repaired
//	MOVED, CLUSTERDOWN       unassigned again; the topology is read meanwhile
//	sunsubscribe, unasked    the same: the slot has moved
//	the connection is lost   the same, for all of its users
type sharded struct {
	// Static after construction.
	b       *Bus
	work    signal        // raised when a user is unassigned
	refused chan struct{} // closed when Redis refuses sharded subscriptions

	// Owned by listen's goroutine.
	conns map[*Server]*shardConn

	mu         sync.Mutex
	users      map[string]*shardedUser // guarded by mu; by tag
	unassigned []*shardedUser          // guarded by mu
	later      []*shardedUser          // guarded by mu: unassigned after a pause
	primaries  []*Server               // guarded by mu: as the canary has found them
}

// shardedUser is a user whose sharded channel this node wants. Its fields are guarded by
// sharded.mu, but for the static id and tag.
type shardedUser struct {
	id, tag    string        // the tag is the escaped id
	at         *shardConn    // nil: unassigned
	batch      uint64        // of at's commands, that has the SSUBSCRIBE; 0: it is not sent
	subscribed bool          // Redis has confirmed it
	missed     bool          // messages may have been missed: repair when subscribed
	wait       chan struct{} // closed when subscribed; nil: no join waits
	until      time.Duration // as in follow
}

func newSharded(b *Bus) *sharded {
	return &sharded{
		b: b, work: make(signal, 1), refused: make(chan struct{}),
		conns: map[*Server]*shardConn{}, users: map[string]*shardedUser{},
	}
}

// on reports whether this node uses sharded subscriptions: s is not nil, and Redis has not rejected them.
func (s *sharded) on() bool {
	if s == nil {
		return false
	}
	select {
	case <-s.refused:
		return false
	default:
		return true
	}
}

// follow returns when Redis has confirmed the subscription to the user's channel.
func (s *sharded) follow(ctx context.Context, userID string) error {
	if !s.on() {
		return nil
	}
	wait := s.add(userID)
	if wait == nil {
		return nil
	}
	select {
	case <-wait:
	case <-s.refused: // the ordinary channels are enough
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// add returns what is closed when the user is subscribed, nil if that is so already.
func (s *sharded) add(userID string) (wait chan struct{}) {
	tag, isResource := strings.CutPrefix(userID, resourceMark)
	if !isResource {
		tag = redisx.Escape(userID)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.users[tag]
	if u == nil {
		u = &shardedUser{id: userID, tag: tag}
		s.users[tag] = u
		s.unassigned = append(s.unassigned, u)
		s.work.raise()
	}
	u.until = 0
	if u.subscribed {
		return nil
	}
	if u.wait == nil {
		u.wait = make(chan struct{})
	}
	return u.wait
}

// unassignLocked gives up a user's subscription, which Redis has refused or ended, and subscribes
// anew after a pause.
func (s *sharded) unassignLocked(u *shardedUser) {
	u.missed = u.missed || u.subscribed
	u.at, u.batch, u.subscribed = nil, 0, false
	if len(s.later) == 0 {
		s.b.servers.Reload()
		time.AfterFunc(reassignWait, s.reassign)
	}
	s.later = append(s.later, u)
}

// reassignWait is that pause.
const reassignWait = 20 * time.Millisecond

func (s *sharded) reassign() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unassigned, s.later = append(s.unassigned, s.later...), nil
	s.work.raise()
}

// listen subscribes until ctx ends, or until Redis refuses sharded subscriptions. It returns when
// its goroutines have exited.
func (s *sharded) listen(ctx context.Context, sub *Subscriber, h Handlers) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer func() { cancel(); all.Wait(); clear(s.conns) }()
	open := func(to *Server) *shardConn {
		c := s.conns[to]
		if c == nil {
			c = newShardConn(s, to, h)
			s.conns[to] = c
			own, stop := context.WithCancel(ctx)
			c.stop = stop
			all.Go(func() { c.run(own, sub) })
		}
		return c
	}
	h.Users.UserIDs(func(userID string) bool { s.add(userID); return true })
	t := time.NewTicker(s.b.o.Linger / 8)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.refused:
			return
		case <-s.work:
			s.followPrimaries(open)
			s.assign(ctx, open)
		case <-t.C:
			s.sweep(h.Users, s.b.now())
		}
	}
}

// found records the primaries of the cluster.
func (s *sharded) found(primaries []*Server) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.primaries = primaries
	s.work.raise()
}

// followPrimaries opens a connection to each primary, so that the first user need not wait for it,
// and closes those to servers that are none any more.
func (s *sharded) followPrimaries(open func(*Server) *shardConn) {
	s.mu.Lock()
	primaries := s.primaries
	s.primaries = nil
	s.mu.Unlock()
	if len(primaries) == 0 {
		return
	}
	left := map[*Server]bool{}
	for to := range s.conns {
		left[to] = true
	}
	for _, to := range primaries {
		open(to)
		delete(left, to)
	}
	for to := range left {
		c := s.conns[to]
		delete(s.conns, to)
		c.stop()
		c.lose()
	}
}

// assign subscribes for the unassigned users.
func (s *sharded) assign(ctx context.Context, open func(*Server) *shardConn) {
	s.mu.Lock()
	list := s.unassigned
	s.unassigned = nil
	s.mu.Unlock()
	for _, u := range list {
		to, err := s.b.servers.Of(ctx, s.b.names.shardedChannel(u.tag))
		var c *shardConn
		if err == nil {
			c = open(to)
		}
		s.mu.Lock()
		switch {
		case s.users[u.tag] != u || u.at != nil: // given up, or done
		case err != nil:
			s.unassignLocked(u)
		default:
			u.at = c
			c.queueLocked(u.tag, true)
		}
		s.mu.Unlock()
	}
}

// sweep gives up the channels of users who have had no socket here for a while, as routes.sweep
// does.
func (s *sharded) sweep(users Users, now time.Duration) {
	for tag, u := range locked(&s.mu, &s.users) {
		if lingered(&u.until, users.Connections(u.id) == 0, now, s.b.o.Linger) {
			delete(s.users, tag)
			if u.at != nil {
				u.at.queueLocked(tag, false)
			}
		}
	}
}

// refuse gives sharded subscriptions up, because Redis refuses them.
func (s *sharded) refuse(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.on() {
		return
	}
	s.b.agreement.onlyPlain()
	s.b.o.Log.Warn("Redis has no sharded pub/sub for this node: each notification goes to all servers of the cluster",
		"error", cause, "advice", "update Redis to 7.0 or later, allow SSUBSCRIBE, and restart the gateways")
	close(s.refused)
	clear(s.users)
}
