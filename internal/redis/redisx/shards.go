package redisx

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/retry"
)

// Shards holds a T for each primary of a Redis Cluster; a single server is one shard. Keep in
// a T what must not be shared by servers: a queue, a clock, whether the server answers. Then a
// shard that is down delays only commands for its own keys. It is safe for concurrent use.
type Shards[T any] struct {
	// Static after construction.
	cluster topology // nil: a single server
	make    func(server Commands) *T
	only    *T // nil on a cluster

	mu     sync.RWMutex
	byAddr map[string]shard[T] // guarded by mu
}

type shard[T any] struct {
	server Commands
	value  *T
}

// topology is a redis.ClusterClient without its type, which Shards would carry to its users (see Commands).
type topology interface {
	primary(ctx context.Context, key string) (Commands, error)
	primaries(ctx context.Context) ([]Commands, error)
	reload(ctx context.Context)
}

type clusterTopology struct{ c *redis.ClusterClient }

// topologyOf returns nil for a single server.
//
//go:noinline
func topologyOf(rdb Commands) topology {
	if c := clusterOf(rdb); c != nil {
		return clusterTopology{c}
	}
	return nil
}

func (t clusterTopology) primary(ctx context.Context, key string) (Commands, error) {
	return t.c.MasterForKey(ctx, key)
}

func (t clusterTopology) primaries(ctx context.Context) ([]Commands, error) {
	return primaries(ctx, t.c)
}

func (t clusterTopology) reload(ctx context.Context) { t.c.ReloadState(ctx) }

// NewShards returns the shards of rdb. It calls make once for each server, with a client of
// that server alone. Such a client does not follow a slot that has moved; see Moving.
func NewShards[T any](rdb Commands, make func(server Commands) *T) *Shards[T] {
	s := &Shards[T]{make: make, byAddr: map[string]shard[T]{}}
	if s.cluster = topologyOf(rdb); s.cluster == nil {
		s.only = make(rdb)
	}
	return s
}

// Only returns the T of a single server, nil on a cluster.
func (s *Shards[T]) Only() *T { return s.only }

// Of returns the T of the server that has the key. On a cluster it fails if the client has
// never reached any server.
func (s *Shards[T]) Of(ctx context.Context, key string) (*T, error) {
	if s.only != nil {
		return s.only, nil
	}
	server, err := s.cluster.primary(ctx, key)
	if err != nil {
		return nil, err
	}
	return s.at(server), nil
}

// at returns the T of a server. go-redis replaces the client of a server that has left the
// cluster and is back.
func (s *Shards[T]) at(server Commands) *T {
	addr := Addr(server)
	s.mu.RLock()
	known := s.byAddr[addr]
	s.mu.RUnlock()
	if known.server == server {
		return known.value
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if known = s.byAddr[addr]; known.server != server {
		known = shard[T]{server, s.make(server)}
		s.byAddr[addr] = known
	}
	return known.value
}

// MovedTo returns the T of the server that err names, if err is Redis's answer that a slot has
// moved there (MOVED), and makes the client read the cluster's topology again. It returns nil
// for any other error, and if the server is new.
func (s *Shards[T]) MovedTo(ctx context.Context, err error) *T {
	addr, ok := redis.IsMovedError(err)
	if !ok || s.cluster == nil {
		return nil
	}
	s.cluster.reload(ctx)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.byAddr[addr].value
}

// Reload makes the client of a cluster read the topology again, in the background.
func (s *Shards[T]) Reload() {
	if s.cluster != nil {
		s.cluster.reload(context.Background())
	}
}

// All reads the cluster's topology, and returns the T of each primary. If no server answers
// before ctx ends, it uses the topology that it knows. It forgets servers that have left.
func (s *Shards[T]) All(ctx context.Context) []*T {
	if s.only != nil {
		return []*T{s.only}
	}
	servers, _ := s.cluster.primaries(ctx)
	all := make([]*T, len(servers))
	addrs := map[string]bool{}
	for i, server := range servers {
		all[i] = s.at(server)
		addrs[Addr(server)] = true
	}
	if len(all) > 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		maps.DeleteFunc(s.byAddr, func(addr string, _ shard[T]) bool { return !addrs[addr] })
	}
	return all
}

// Moving reports whether err is Redis's answer that the key's slot has moved, or is moving,
// to another server. Then the command was not run, and can be sent again.
func Moving(err error) bool {
	if err == nil {
		return false
	}
	_, moved := redis.IsMovedError(err)
	_, ask := redis.IsAskError(err)
	return moved || ask || redis.IsTryAgainError(err)
}

// MoveTime is how long a command without a deadline waits for a slot that is moving. Redis refuses
// a script (TRYAGAIN) while the old server has some of its keys and the new one the others. A key
// that does not exist counts as moved, so that may last as long as the move.
const MoveTime = 5 * time.Second

// Move paces the attempts of a command whose slot is moving. The zero value is ready to use.
type Move struct{ failures int }

// Wait waits before the next attempt: 1 ms at first, then twice as long each time, at most
// 32 ms. It reports false if the time until would be over.
func (m *Move) Wait(ctx context.Context, until time.Time) bool {
	m.failures++
	delay := retry.Backoff{Initial: time.Millisecond, Max: 32 * time.Millisecond}.Delay(m.failures)

	return time.Until(until) > delay && Sleep(ctx, delay)
}
