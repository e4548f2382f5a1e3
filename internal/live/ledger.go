package live

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

var ledgerScript = lua.Script("live_ledger", "ledger.lua")

const (
	syncInterval = 100 * time.Millisecond // between two syncs of a busy node
	maxLedgerAge = time.Second            // after which a write waits for a sync, and the memory limit is read again

	// A write also waits for a sync once this node has added a fiftieth of the limit since the last one. Otherwise
	// several nodes would each fill the same room.
	unsyncedShare = 50
)

// ledger estimates the memory that live data takes. The data is in many hash slots, so its scripts only report their
// changes, and each node adds them to a hash in the background. The hash counts bytes by the second in which they expire.
// So expired data needs no bookkeeping, and changes that a crash has lost stop mattering when their data expires.
type ledger struct {
	store *Store
	work  chan struct{} // holds a token while a sync is wanted; never closed

	syncing sync.Mutex
	limitAt time.Time // guarded by syncing

	syncedAt atomic.Int64 // Unix ns when a sync last began or ended
	limit    atomic.Int64 // bytes; 0 means no limit
	unsynced atomic.Int64 // bytes that this node has added since a sync last began

	mu      sync.Mutex
	pending map[int64]int64 // guarded by mu: the changes that are not in Redis yet, by expiry second
	total   int64           // guarded by mu: bytes, with the pending changes
}

// Run keeps the ledger in Redis up to date until ctx ends.
func (s *Store) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if wakeup.Next(ctx, s.ledger.work) || s.ledger.hasPending() {
			s.ledger.syncing.Lock()
			s.ledger.syncLocked(context.WithoutCancel(ctx))
			s.ledger.syncing.Unlock()
		}

		redisx.Sleep(ctx, syncInterval)
	}
}

// StoredBytes returns this node's last estimate of the memory that live data takes. It does not wait for Redis.
func (s *Store) StoredBytes() int64 {
	s.ledger.mu.Lock()
	defer s.ledger.mu.Unlock()

	return max(s.ledger.total, 0)
}

// CurrentBytes is like StoredBytes, but asks Redis unless the estimate is recent.
func (s *Store) CurrentBytes(ctx context.Context) int64 {
	l := &s.ledger

	old := time.Since(time.Unix(0, l.syncedAt.Load())) > maxLedgerAge
	limit := l.limit.Load()
	behind := limit > 0 && l.unsynced.Load() > limit/unsyncedShare

	if (old || behind) && l.syncing.TryLock() {
		l.syncLocked(ctx)
		l.syncing.Unlock()
	}

	return s.StoredBytes()
}

// room returns how many bytes live data may still grow by. The last reserve bytes of the limit are kept for the resources
// that exist, so that their pages go on working while new resources are rejected.
func (s *Store) room(ctx context.Context) (room, reserve int64) {
	used := s.CurrentBytes(ctx)
	wakeup.Send(s.ledger.work)

	limit := s.ledger.limit.Load()
	if limit == 0 {
		return math.MaxInt32, 0
	}

	return limit - used, limit / 10
}

// replace records a script's report: the expiry second and size of some data before the script, and after it.
func (l *ledger) replace(report []int64) {
	if report[0] == report[2] && report[1] == report[3] {
		return
	}

	l.mu.Lock()
	l.pending[report[0]] -= report[1]
	l.pending[report[2]] += report[3]
	l.total += report[3] - report[1]
	l.mu.Unlock()

	l.unsynced.Add(report[3] - report[1])
	wakeup.Send(l.work)
}

func (l *ledger) hasPending() bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	return len(l.pending) > 0
}

// syncLocked adds the pending changes to the hash, and reads the total. After an error the changes are dropped, because
// Redis may have applied them.
func (l *ledger) syncLocked(ctx context.Context) {
	s := l.store

	l.unsynced.Store(0)
	l.syncedAt.Store(time.Now().UnixNano())
	defer func() { l.syncedAt.Store(time.Now().UnixNano()) }()

	if time.Since(l.limitAt) > maxLedgerAge {
		l.limit.Store(s.o.MemoryLimit(ctx))
		l.limitAt = time.Now()
	}

	call := redisx.Call{Keys: []string{ledgerFamily.Key(s.o.Keys)}}

	l.mu.Lock()
	for second, bytes := range l.pending {
		call.Args = append(call.Args, second, bytes)
	}
	clear(l.pending)
	before := l.total
	l.mu.Unlock()

	total, err := s.run(ctx, ledgerScript, call).Int64()
	if err != nil {
		return
	}

	l.mu.Lock()
	l.total += total - before
	l.mu.Unlock()
}
