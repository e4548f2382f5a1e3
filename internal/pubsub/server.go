package pubsub

import (
	"context"
	"sync/atomic"

	"herald/internal/redis/redisx"
)

// Servers finds the Redis primaries, as a redisx.Shards[Server] does.
type Servers interface {
	Only() *Server // nil on a cluster
	Of(ctx context.Context, key string) (*Server, error)
	All(ctx context.Context) []*Server
	Reload()
}

// Server is what the canary knows about one Redis primary: the only one, or one of a cluster.
type Server struct {
	// Static after construction.
	rdb     redisx.Commands
	clock   *redisx.Clock
	silence *redisx.Silence

	// Owned by the canary.
	doubted bool     // an examination is due
	unfit   *Trouble // what the last one found

	// On a cluster only.
	trouble   atomic.Pointer[Trouble] // what the last canary found
	canaryTag atomic.Pointer[string]  // of the canary's key, and of its sharded channel; nil: none is known
	heard     atomic.Int64            // ns since Bus.start when the canary was last heard on that channel; 0: never
}

// NewServer returns the Server for rdb, a client of one primary. The canary keeps clock and silence
// current, so publishers that share them know the server's time and state even on an idle node.
func NewServer(rdb redisx.Commands, clock *redisx.Clock, silence *redisx.Silence) *Server {
	return &Server{rdb: rdb, clock: clock, silence: silence}
}

func (s *Server) addr() string { return redisx.Addr(s.rdb) }
