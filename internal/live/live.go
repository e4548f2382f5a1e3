// Package live stores live resources: the list of each, the grants of the users who may watch it, and its viewers.
// A plain update replaces the list, and an append extends it. The backend's routes write resources, and package watch
// reads them for the pages on this node.
//
// All keys of a resource are in one hash slot, so one script changes it and announces the change on its channel. The
// cost of an update does not depend on the number of viewers.
//
// A denial must also stop a node that never hears of it. So a resource's grants have an epoch, which changes with each
// denial, and each update carries the epoch in which it was published. A node sends an update only to the pages whose
// grants it knows to be valid in that epoch.
//
// While Redis is down, every write fails, and the watches wait. Read update.go and access.go first.
package live

import (
	"context"
	"embed"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/pubsub"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

//go:embed *.lua
var luaFiles embed.FS

var lua = &redisx.Lua{Name: "live", Files: luaFiles, Defaults: redisx.Settings{
	"REFUSAL_MS":     int(refusalTime.Milliseconds()),
	"DEFAULT_TTL_MS": int(notify.DefaultLiveTTL.Milliseconds()),
	"MAX_RENEW_MS":   int(MaxRenewInterval.Milliseconds()),
	"SHORT_LEASE_MS": int(shortLease.Milliseconds()),
	"LONG_LEASE_MS":  int(longLease.Milliseconds()),
	"LIST_BYTES":     MaxListBytes,
	"ENTRY_BYTES":    EntryBytes,
	"ADMIT":          "local admit", // see Store.limitedScript
}}

// A list keeps its newest MaxListBytes, in which each request counts as its JSON and EntryBytes.
const (
	MaxListBytes = 512 << 10
	EntryBytes   = 100
)

// Options configures a Store. All fields except Public are required.
type Options struct {
	Keys     redisx.Keyspace
	Timeout  time.Duration // of one call to Redis
	Bus      *pubsub.Bus
	Replicas *redisx.Replicas
	Limiter  *limiter.Limiter // of updates and grants, by API key
	Public   Public
	// MemoryLimit returns how many bytes live data may take, or 0 for no limit.
	MemoryLimit func(context.Context) int64
	// AllHaveAbility reports whether all other nodes have announced Ability.
	AllHaveAbility func(context.Context) bool
}

// Store reads and changes live resources. It is safe for concurrent use. Its methods fail with redisx.ErrUnavailable if
// Redis does not respond.
type Store struct {
	rdb     redisx.Commands
	o       Options
	ledger  ledger
	lease   lease
	batches redisx.Group[*Update]

	// limitedScript is update.lua with the rate limit inside, which saves a round trip. It is nil unless the limit is
	// counted on a single Redis server.
	limitedScript *redisx.Script

	updates, denials atomic.Uint64
}

// New returns a Store. Run must be called.
func New(rdb redisx.Commands, o Options) *Store {
	s := &Store{rdb: rdb, o: o}
	s.ledger = ledger{store: s, pending: map[int64]int64{}, work: make(chan struct{}, 1)}
	s.lease.current.Store(&renewal{})
	s.DoubtViewers() // which names the first lease
	s.batches = redisx.Group[*Update]{
		MaxItems: maxBatch, MaxWeight: maxBatchBytes, Weight: func(u *Update) int { return len(u.Message) },
		MaxWait: o.Timeout, Blocked: o.Replicas.Delay, Patient: true, Send: s.publishBatch,
	}

	if admit := o.Limiter.Lua(); admit != "" && !redisx.Clustered(rdb) {
		s.limitedScript = updateScript.With(redisx.Settings{"ADMIT": admit})
	}

	return s
}

// Counts returns how many updates this node has stored, and how many denials, since it started.
func (s *Store) Counts() (updates, denials uint64) { return s.updates.Load(), s.denials.Load() }

// Tag returns the name of a resource in Redis, which is also the hash tag of its keys.
func Tag(t notify.Thing) string {
	return redisx.Escape(t.Workspace) + pubsub.TagSeparator + redisx.Escape(t.About)
}

// ThingOf is the inverse of Tag.
func ThingOf(tag string) (t notify.Thing) {
	workspace, about, _ := strings.Cut(tag, pubsub.TagSeparator)
	t.Workspace, _ = redisx.Unescape(workspace)
	t.About, _ = redisx.Unescape(about)

	return t
}

// call returns a run of a script that includes resource.lua.
func (s *Store) call(tag string, userIDs []string, args ...any) redisx.Call {
	command, channel := s.o.Bus.ResourceChannel(tag)

	args = append([]any{command, channel}, args...)
	args = redisx.AppendArgs(args, userIDs)

	var keys []string
	for _, family := range []*keyschema.Family{updateFamily, grantsFamily, viewersFamily, leasesFamily, listFamily, idsFamily} {
		keys = append(keys, family.Key(s.o.Keys, tag))
	}

	return redisx.Call{Keys: keys, Args: args}
}

// run runs a script once.
func (s *Store) run(ctx context.Context, script *redisx.Script, call redisx.Call) *redis.Cmd {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout+redisx.AnswerTime)
	defer cancel()

	return script.Run(ctx, s.rdb, call.Keys, call.Args...)
}

// runEach is run for several calls.
func (s *Store) runEach(ctx context.Context, script *redisx.Script, calls []redisx.Call) []*redis.Cmd {
	if len(calls) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout+redisx.AnswerTime)
	defer cancel()

	return redisx.RunEach(ctx, s.rdb, script.Script, calls)
}

// deadline returns the time, in Unix ms by Redis's clock, after which a script must not write. A delayed update or grant
// could otherwise replace a newer update, or undo a denial. It is 0 while Redis's time is unknown.
func (s *Store) deadline(within time.Duration) int64 {
	ms, known := s.o.Bus.Clock().At(time.Now().Add(within))
	if !known {
		return 0
	}

	return ms
}

// ErrFull means that live data has reached its share of Redis's memory.
var ErrFull = errors.New("live data has reached a tenth of Redis's maxmemory: retry when some has expired, use a shorter ttl, or raise maxmemory")

// The outcomes of update.lua and grant.lua.
const (
	outcomeStored = iota
	outcomeStale
	outcomeFull
)
