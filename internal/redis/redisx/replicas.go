package redisx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// ErrUnconfirmed means that the primary has a write, and too few replicas confirmed it in time, so a
// failover may undo it. It always comes wrapped in ErrUnavailable.
var ErrUnconfirmed = errors.New("not confirmed by the replicas")

// ErrWaitForbidden comes with ErrUnconfirmed if Redis has rejected WAIT.
var ErrWaitForbidden = errors.New("the server forbids WAIT")

// demoted matches the replies to WAIT of a server that has become a replica.
var demoted = regexp.MustCompile(`^(UNBLOCKED|READONLY|MASTERDOWN|MOVED|REDIRECT)\b|cannot be used with (replica|slave)`)

// forbidsWait reports whether an error of WAIT means that the server rejects that command. Each provider has its own
// wording.
func forbidsWait(err error) bool { return IsReply(err) && !demoted.MatchString(err.Error()) }

// checkWait returns ErrUnconfirmed unless the reply to WAIT counts enough replicas.
func checkWait(wait *redis.Cmd, wanted int) error {
	switch n, err := wait.Int(); {
	case forbidsWait(err):
		return fmt.Errorf("%w: %w: %w", ErrUnconfirmed, ErrWaitForbidden, err)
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
	servers *Shards[Replication]
	now     func() time.Time
	started time.Time
	failure chan struct{} // wakes Run after a write was not confirmed

	primaries   atomic.Pointer[[]*Replication] // of the last Probe; never nil
	everCounted atomic.Bool                    // a replica of some primary has counted
}

// AutoReplicas is the ReplicaOptions.Count with which writes wait for one replica while their primary has one that
// keeps up. replicaHealth and replicaGate have the rules.
const AutoReplicas = -1

// ReplicaOptions configures Replicas.
type ReplicaOptions struct {
	Count   int           // replicas that must confirm, or AutoReplicas
	Timeout time.Duration // how long they may take
	Budget  time.Duration // how long the round trip may take besides
	Keys    Keyspace
	Log     *slog.Logger // optional

	Sentinels func(refresh bool) SentinelReports // Connector.SentinelReports; optional
}

// Replication is the part of Replicas for one primary.
type Replication struct {
	// Static after construction.
	r       *Replicas
	server  Commands
	probing chan struct{} // holds a token during a probe; never closed

	confirmations Group[*confirmation]
	required      atomic.Int64 // replicas that a write waits for at least, or undecided
	failing       atomic.Bool  // writes wait for replicas, and the latest confirmation has failed; only for AutoReplicas

	mu      sync.Mutex
	health  replicaHealth // guarded by mu; only for AutoReplicas
	gate    replicaGate   // guarded by mu; only for AutoReplicas
	changed time.Time     // guarded by mu: when writes last began or ceased to wait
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
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Sentinels == nil {
		o.Sentinels = func(bool) SentinelReports { return SentinelReports{} }
	}

	r := &Replicas{rdb: rdb, o: o, now: time.Now, started: time.Now(), failure: make(chan struct{}, 1)}
	r.primaries.Store(new([]*Replication))
	r.servers = NewShards(rdb, func(server Commands) *Replication {
		p := &Replication{r: r, server: server, probing: make(chan struct{}, 1)}
		p.confirmations = Group[*confirmation]{MaxItems: maxConfirmations, Patient: true, Send: p.confirm}
		p.required.Store(int64(o.Count)) // AutoReplicas starts as undecided

		return p
	})

	return r
}

// Of returns the part for a primary, given the client that NewShards passes on for it.
func (r *Replicas) Of(server Commands) *Replication {
	if only := r.servers.Only(); only != nil {
		return only
	}

	return r.servers.at(server)
}

// Delay returns the longest time that a write may now wait for the replicas of any primary; 0 if no write waits.
func (r *Replicas) Delay() time.Duration {
	primaries := *r.primaries.Load()
	waits := slices.ContainsFunc(primaries, func(p *Replication) bool { return p.Delay() > 0 })

	if waits || (len(primaries) == 0 && r.o.Count != 0) {
		return r.o.Timeout
	}

	return 0
}

// Await returns when the replicas have everything that was written before the call, else
// ErrUnconfirmed. On a Redis Cluster it waits for the shards that own the slots.
func (r *Replicas) Await(ctx context.Context, slots SlotRange) error {
	if r.Delay() == 0 {
		return nil
	}

	return r.AwaitKeys(ctx, r.o.Keys.ScratchKeys(ctx, r.rdb, slots))
}

// AwaitKeys is Await for the shards that have the keys.
func (r *Replicas) AwaitKeys(ctx context.Context, keys []string) error {
	err := r.awaitEach(ctx, keys, func(key string) string { return r.o.Keys.scratchKey(SlotTag(Slot(key))) })
	if Moving(err) { // the writes may have gone to another primary
		all := r.o.Keys.ScratchKeys(ctx, r.rdb, AllSlots)
		err = r.awaitEach(ctx, all, func(key string) string { return r.randomKey(ctx, Shard(ctx, r.rdb, key)) })
	}

	if err != nil {
		return Unavailable("wait for replicas", err)
	}

	return nil
}

// awaitEach waits once for each primary that has some of the keys. scratch returns a scratch key on a key's primary.
func (r *Replicas) awaitEach(ctx context.Context, keys []string, scratch func(key string) string) error {
	errs := make([]error, len(keys))
	EachShard(ctx, r.rdb, keys, func(indexes []int) {
		errs[indexes[0]] = r.await(ctx, scratch(keys[indexes[0]]))
	})

	err := errors.Join(errs...)
	if err != nil {
		r.servers.Reload() // a slot may have moved
	}

	return err
}

func (r *Replicas) await(ctx context.Context, key string) error {
	c := &confirmation{key: key}
	p, err := r.servers.Of(ctx, key)
	if err == nil && p.Delay() > 0 {
		err = p.confirmations.Do(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, err)
	}
	return c.err
}

// confirm makes one write for a batch of callers, and waits for it.
func (p *Replication) confirm(_ context.Context, batch []*confirmation) {
	ctx, cancel := context.WithTimeout(context.Background(), p.r.o.Budget+p.r.o.Timeout+AnswerTime)
	defer cancel()

	if p.count(ctx) == 0 {
		return
	}

	err := p.writeScratch(ctx, batch[0].key)
	for _, c := range batch {
		c.err = err
	}
}

// writeScratch writes a scratch key, and waits for the replicas. It returns ErrUnconfirmed or nil.
func (p *Replication) writeScratch(ctx context.Context, key string) error {
	write := confirmCommand(ctx, key)

	err := p.Write(ctx, []*redis.Cmd{write})
	if write.Err() != nil {
		return fmt.Errorf("%w: %w", ErrUnconfirmed, write.Err())
	}

	return err
}

// Delay returns the longest time that a write may now wait for this primary's replicas; 0 if it does not wait.
func (p *Replication) Delay() time.Duration {
	if p.required.Load() == 0 {
		return 0
	}

	return p.r.o.Timeout
}

// count returns how many replicas a write waits for. If the primary cannot be judged, the write waits.
func (p *Replication) count(ctx context.Context) int {
	if p.required.Load() == undecided {
		p.probe(ctx, false)
	}

	if n := p.required.Load(); n != undecided {
		return int(n)
	}

	return 1
}

// Write is RoundTrip to the primary, and waits for the replicas on the same connection. It returns ErrUnconfirmed or
// nil. The commands have their own errors.
func (p *Replication) Write(ctx context.Context, cmds []*redis.Cmd) error {
	n := p.count(ctx)
	if n == 0 {
		RoundTrip(ctx, p.server, cmds)
		return nil
	}

	p.mu.Lock()
	id, gate := p.health.info.id, p.gate
	p.mu.Unlock()

	since := p.r.now().Add(-promotionDelay)
	if gate.counted > 1 {
		n = gate.required(p.r.o.Sentinels(true), since)
	}

	wait := p.r.waitCommand(ctx, n)
	RoundTrip(ctx, p.server, append(slices.Clip(cmds), wait))

	err := checkWait(wait, n)
	if err != nil && p.r.o.Count == AutoReplicas && p.excuses(ctx, wait, id, since) {
		return nil
	}

	if err == nil && n < gate.counted {
		return p.reconfirm(ctx, gate, wait)
	}

	return err
}

// reconfirm waits for the replicas again if the Sentinels' replies, which made one replica enough, have become too old
// during the write. A failover may have begun by then.
func (p *Replication) reconfirm(ctx context.Context, gate replicaGate, wait *redis.Cmd) error {
	required := gate.required(p.r.o.Sentinels(false), p.r.now().Add(-promotionDelay))
	if checkWait(wait, required) == nil {
		return nil
	}

	err := p.writeScratch(ctx, p.r.randomKey(ctx, gate.addr))
	if err == nil && p.r.o.Sentinels(false).primary != gate.addr {
		return fmt.Errorf("%w: the primary has been replaced", ErrUnconfirmed)
	}

	return err
}

func confirmCommand(ctx context.Context, key string) *redis.Cmd {
	return redis.NewCmd(ctx, "eval", confirmScript.Text, 1, key)
}

func (r *Replicas) waitCommand(ctx context.Context, replicas int) *redis.Cmd {
	return redis.NewCmd(ctx, "WAIT", replicas, r.o.Timeout.Milliseconds())
}
