package redisx

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// ErrUnconfirmed means that the primary has a write, and too few replicas confirmed it in time, so a
// failover may undo it. It always comes wrapped in ErrUnavailable.
var ErrUnconfirmed = errors.New("not confirmed by the replicas")

// Confirmed returns ErrUnconfirmed unless the reply to WAIT counts enough replicas.
func Confirmed(wait *redis.Cmd, wanted int) error {
	switch n, err := wait.Int(); {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	case n < wanted:
		return fmt.Errorf("%w: %d of %d have it", ErrUnconfirmed, n, wanted)
	}
	return nil
}

var confirmScript = lua.Script("eval", "confirm.lua")

// Replicas waits until replicas have what a primary has. It is safe for concurrent use.
//
// WAIT covers only the writes of its own connection. But a primary replicates in order, so a replica
// that has one more write also has all earlier ones, whichever connection or node made them. That
// covers the first attempt of a request whose retry finds nothing left to do.
type Replicas struct {
	// Static after construction.
	rdb     Commands
	o       ReplicaOptions
	servers *Shards[Group[*confirmation]]
}

// ReplicaOptions configures Replicas.
type ReplicaOptions struct {
	Count   int           // replicas that must confirm
	Timeout time.Duration // how long they may take
	Budget  time.Duration // how long the round trip may take besides
	Keys    Keyspace
}

// confirmation is one caller's wait for one primary.
type confirmation struct {
	key string // a scratch key on that primary
	err error
}

// maxConfirmations is how many callers share one WAIT.
const maxConfirmations = 4096

// NewReplicas returns the Replicas of rdb. Concurrent callers share a WAIT, because each WAIT blocks a
// connection.
func NewReplicas(rdb Commands, o ReplicaOptions) *Replicas {
	r := &Replicas{rdb: rdb, o: o}
	r.servers = NewShards(rdb, func(server Commands) *Group[*confirmation] {
		return &Group[*confirmation]{MaxItems: maxConfirmations, Patient: true, Send: func(_ context.Context, batch []*confirmation) {
			err := r.wait(server, batch[0].key)
			for _, c := range batch {
				c.err = err
			}
		}}
	})
	return r
}

// Await returns when the replicas have everything that was written before the call, else
// ErrUnconfirmed. On a Redis Cluster it waits for the shards that own the slots.
func (r *Replicas) Await(ctx context.Context, slots SlotRange) error {
	keys := r.o.Keys.ScratchKeys(ctx, r.rdb, slots)
	errs := make([]error, len(keys))
	EachShard(ctx, r.rdb, keys, func(indexes []int) {
		errs[indexes[0]] = r.await(ctx, keys[indexes[0]])
	})
	if err := errors.Join(errs...); err != nil {
		r.servers.Reload() // a slot may have moved
		return Unavailable("wait for replicas", err)
	}
	return nil
}

func (r *Replicas) await(ctx context.Context, key string) error {
	c := &confirmation{key: key}
	group, err := r.servers.Of(ctx, key)
	if err == nil {
		err = group.Do(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	}
	return c.err
}

func (r *Replicas) wait(server Commands, key string) error {
	ctx, cancel := context.WithTimeout(context.Background(), r.o.Budget+r.o.Timeout+AnswerTime)
	defer cancel()
	pipe := NewPipeline(server)
	wrote := pipe.Eval(ctx, confirmScript.Text, []string{key})
	wait := pipe.Do(ctx, "WAIT", r.o.Count, r.o.Timeout.Milliseconds())
	_, _ = pipe.Exec(ctx) // each command has its own error
	if err := wrote.Err(); err != nil {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	}
	return Confirmed(wait, r.o.Count)
}
