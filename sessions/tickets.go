package sessions

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/random"
	"herald/internal/base/recent"
	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

const (
	// revokedMemory is twice as long as a ticket is valid: nodes' clocks may differ.
	revokedMemory = 20 * time.Minute
	keyPeriod     = time.Hour
	keyRefresh    = time.Minute // interval at which a node reads the keys again
	// replicaPause is the longest pause after a replica has rejected the keys.
	replicaPause = 15 * time.Second
)

// record records a revocation before it happens, for nodes that miss its message. It may fail
// although the revocation succeeds, as when its shard is down. Then such a node
// admits a ticket of the session, and closes the connection when it looks the session up.
func (s *Store) record(ctx context.Context, entry string) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	_ = revokedScript.Run(ctx, s.rdb, []string{revokedKey(s.keys)}, entry, revokedMemory.Milliseconds()).Err()
}

// everySessionOf is the entry of revokedKey for all sessions of a user. It is no handle, which
// has no space.
func everySessionOf(userID string) string { return "user " + redisx.Escape(userID) }

// SharedKey is a key that all nodes have. Its ID is the period in which it signs.
type SharedKey struct {
	ID     uint32
	Secret [32]byte
}

// TicketStore keeps in memory what a node must know to accept resume tickets without a call to
// Redis: the keys that sign them, and which sessions were revoked in the last minutes. Run
// reads both from Redis. Later revocations come over the subscription (Heard).
//
// It is safe for concurrent use.
type TicketStore struct {
	// Static after construction.
	rdb     redisx.Commands
	budget  time.Duration
	keys    redisx.Keyspace
	log     *slog.Logger
	setKeys func([]SharedKey)
	seed    maphash.Seed

	revoked    recent.Map[uint64, struct{}] // hashes of the entries of revokedKey
	subscribed atomic.Int64                 // how often this node has subscribed
	complete   atomic.Int64                 // the subscription since which revoked has all revocations
	attempted  atomic.Bool                  // a read that began after the first subscription has ended
	wake       chan struct{}                // holds one token after a subscription; never closed
}

// NewTicketStore returns a TicketStore on rdb. setKeys gets the keys, the signing one first,
// after each time that Run has read them. Of the options TTL and MaxAge do not matter.
func NewTicketStore(rdb redis.UniversalClient, setKeys func([]SharedKey), o Options, log *slog.Logger) *TicketStore {
	return &TicketStore{
		rdb: rdb, budget: orDefault(o.Budget, 400*time.Millisecond), keys: o.Keys, log: log, setKeys: setKeys,
		seed: maphash.MakeSeed(), revoked: recent.Map[uint64, struct{}]{Life: revokedMemory}, wake: make(chan struct{}, 1),
	}
}

// Subscribed must be called after each subscription to RevokedChannel, before this node counts
// as subscribed: revocations may have been missed. Until Run has read them, Valid is false. It
// never blocks.
func (t *TicketStore) Subscribed() {
	t.subscribed.Add(1)
	wakeup.Send(t.wake)
}

// Heard records a revocation that came over the subscription.
func (t *TicketStore) Heard(r Revocation) {
	for _, handle := range r.Handles {
		t.add(handle)
	}
}

func (t *TicketStore) add(entry string) { t.revoked.Set(maphash.String(t.seed, entry), struct{}{}) }

func (t *TicketStore) has(entry string) bool {
	_, ok := t.revoked.Get(maphash.String(t.seed, entry))
	return ok
}

// Valid reports whether this node knows all revocations that matter for a ticket, and the
// session is not among them. After all sessions of a user were revoked, it is false for
// every session of that user for some minutes. handle is "" for a ticket without a session.
//
// A session can also be recorded under the hash of its handle. That happens if it was already gone when a backend
// revoked it, because the backend's value might have been the secret id, which must not be stored.
func (t *TicketStore) Valid(userID, handle string) bool {
	subscribed := t.subscribed.Load()
	return subscribed > 0 && t.complete.Load() == subscribed &&
		(handle == "" || !t.has(handle) && !t.has(Handle(handle)) && !t.has(everySessionOf(userID)))
}

// Starting reports whether this node has subscribed for the first time, and Run has yet to read the
// keys and revocations. A failed read ends that too, because clients can do without tickets.
func (t *TicketStore) Starting() bool {
	return t.subscribed.Load() > 0 && !t.attempted.Load()
}

// Run reads keys and revocations from Redis until ctx ends: at the start, after each
// subscription, and the keys every minute. While Redis is down it retries every second. A
// replica is asked less and less often, because each write that it rejects costs a connection.
func (t *TicketStore) Run(ctx context.Context) {
	backoff := retry.Backoff{Initial: time.Second, Max: replicaPause}
	failures := 0
	failing := false

	for ctx.Err() == nil {
		wait := keyRefresh
		subscribed := t.subscribed.Load() > 0
		err := t.read(ctx)
		if subscribed {
			t.attempted.Store(true)
		}

		if !redis.IsReadOnlyError(err) {
			failures = 0
		}

		if err != nil {
			failures++
			wait = backoff.Delay(failures)
			if !failing && ctx.Err() == nil {
				t.log.Info("resume tickets are not accepted now: clients use their credentials", "error", err)
			}
		}
		failing = err != nil

		wakeup.Wait(ctx, wait, t.wake)
	}
}

func (t *TicketStore) read(ctx context.Context) error {
	keys, err := t.readKeys(ctx)
	if err != nil {
		return fmt.Errorf("read ticket keys: %w", err)
	}
	t.setKeys(keys)
	subscribed := t.subscribed.Load()
	if subscribed == t.complete.Load() {
		return nil
	}
	if err := t.readRevoked(ctx); err != nil {
		return fmt.Errorf("read revocations: %w", err)
	}
	t.complete.Store(subscribed)
	return nil
}

// readKeys returns the keys of this period, the one before and the next. It creates those that
// are missing: the next one early, so that all nodes have it when the first one signs with it.
func (t *TicketStore) readKeys(ctx context.Context) ([]SharedKey, error) {
	ctx, cancel := context.WithTimeout(ctx, t.budget)
	defer cancel()
	now := time.Now().Unix() / int64(keyPeriod/time.Second)
	periods := [...]int64{now, now - 1, now + 1}
	var texts [len(periods)]*redis.StringCmd
	cmds, _ := redisx.Pipelined(ctx, t.rdb, func(p redisx.Pipeline) error {
		for i, period := range periods {
			name := signingKey(t.keys, period)
			p.SetNX(ctx, name, random.Hex(32), 4*keyPeriod)
			texts[i] = p.Get(ctx, name)
		}
		return nil
	})
	if err := redisx.Insist(ctx, t.rdb, cmds...); err != nil {
		return nil, err
	}
	keys := make([]SharedKey, len(periods))
	for i, text := range texts {
		secret, err := hex.DecodeString(text.Val())
		if err != nil || len(secret) != len(keys[i].Secret) {
			return nil, errors.New(signingKey(t.keys, periods[i]) + " is not 32 bytes in hex")
		}
		keys[i] = SharedKey{ID: uint32(periods[i]), Secret: [32]byte(secret)}
	}
	return keys, nil
}

// readRevoked adds what Redis has of the last minutes, 1,000 or so in a round trip. An entry
// that is added meanwhile may be missing: it is announced afterwards, and heard.
func (t *TicketStore) readRevoked(ctx context.Context) error {
	for cursor := uint64(0); ; {
		entries, next, err := t.scanRevoked(ctx, cursor)
		if err != nil {
			return err
		}
		for i := 0; i < len(entries); i += 2 { // each is followed by its score
			t.add(entries[i])
		}
		if cursor = next; cursor == 0 {
			return nil
		}
	}
}

func (t *TicketStore) scanRevoked(ctx context.Context, cursor uint64) (entries []string, next uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, t.budget)
	defer cancel()
	return redisx.ZScan(ctx, t.rdb, revokedKey(t.keys), cursor, "", 1000)
}
