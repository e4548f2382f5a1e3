package delivery

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// Limit: Nodes with different channels add a delay. A node that lacks a channel leaves its messages to the others,
// which can add 4 s and change the order of a user's webhooks. Its messages are skipped only once no node has had the
// channel for 7 days. Give all nodes the same settings; the log and gateway doctor warn if they differ.

// servedKey: string; "1". Exists while a node has the channel, and for servedFor after that, so that an
// outage of the only such node loses nothing.
func servedKey(keys redisx.Keyspace, channel string) string {
	return servedFamily.Key(keys, channel)
}

// Served reports whether any node has a channel.
func Served(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, channel string) (bool, error) {
	n, err := rdb.Exists(ctx, servedKey(keys, channel)).Result()
	return n == 1, err
}

// Orphaned reports whether the nodes that had a channel have been gone for some minutes, while its messages are still
// kept for them.
func Orphaned(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, channel string) bool {
	left := rdb.PTTL(ctx, servedKey(keys, channel)).Val()

	return left > 0 && left < servedFor-3*tendEvery
}

const (
	servedFor = LongestWait
	tendEvery = time.Minute
	// replicaPause follows a write that a replica has rejected, because each of those costs new connections.
	replicaPause = 15 * time.Second
	// servedMemory is how long a node relies on what it has read. It is below the shortest delay of a
	// fallback, so a node that has started before a publish is known in time.
	servedMemory = 900 * time.Millisecond
)

// tend tells the other nodes that this one has the channel, until ctx ends.
func (q *Queue) tend(ctx context.Context) {
	for ctx.Err() == nil {
		pause, err := tendEvery, q.advertise(ctx)
		if redis.IsReadOnlyError(err) {
			pause = replicaPause
		} else if err != nil {
			pause = time.Second
		}
		wakeup.Wait(ctx, pause, q.lost)
	}
}

// DataLost makes Run tell the other nodes at once that this one has the channel. It never blocks.
func (q *Queue) DataLost() { wakeup.Send(q.lost) }

func (q *Queue) advertise(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	if q.spec.Custom {
		if err := redisx.Insist(ctx, q.rdb, q.rdb.HSet(ctx, customNamesFamily.Key(q.o.Keys), q.spec.Name, 1)); err != nil {
			return err
		}
	}

	return redisx.Insist(ctx, q.rdb, redisx.SetAndRenew(ctx, q.rdb, servedKey(q.o.Keys, q.spec.Name), 1, servedFor))
}

// elsewhere is what a node without the channel has last read of servedKey.
type elsewhere struct {
	mu     sync.Mutex
	at     time.Time // guarded by mu
	served bool      // guarded by mu
	err    error     // guarded by mu: nil once any read has succeeded
	known  bool      // guarded by mu
}

// Served reports whether any node has the channel. If Redis fails it returns what it last knew, or else
// redisx.ErrUnavailable.
func (q *Queue) Served(ctx context.Context) (bool, error) {
	if q.channel != nil {
		return true, nil
	}
	e := &q.elsewhere
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Since(e.at) > servedMemory {
		ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
		defer cancel()
		if served, err := Served(ctx, q.rdb, q.o.Keys, q.spec.Name); err == nil {
			e.served, e.known, e.err = served, true, nil
		} else if !e.known {
			e.err = redisx.Unavailable("find a node for "+q.spec.Name, err)
		}
		e.at = time.Now()
	}
	return e.served, e.err
}
