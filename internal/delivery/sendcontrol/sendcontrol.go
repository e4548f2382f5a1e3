// Package sendcontrol stores the controls that stop a flood of messages: the operator's pause of all sending, the
// operator's discards (orders to skip the messages from a period), and each user's FloodLimit. The routes under
// /sending write them, and the channels' queues and package sendpolicy obey them. Read sendcontrol.go first.
//
// Every message must be checked against the pause and the discards, together called the state, so each node keeps a
// copy of the state. Before a node acts on a copy older than maxAge, it compares the copy's version with the one in
// Redis. Whoever changes the state also tells all nodes to do so at once. While Redis is down, a node acts on its last
// copy. A node that has never read the state sends nothing, and neither does one that has reconnected to Redis and has
// not yet checked whether Redis has gone back.
package sendcontrol

import (
	"cmp"
	"context"
	"crypto/rand"
	"embed"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

const (
	// MaxDiscards is the maximum number of stored discards. Discards do not expire, because an outage can keep a
	// message that they cover waiting for any length of time.
	MaxDiscards = 1000
	// MinKept is how old a discard must be before it is removed to make room for a new one.
	MinKept = 90 * 24 * time.Hour

	// pollInterval is how often the state is read during a pause, and while Redis is failing.
	pollInterval = time.Second
	// idleAge is the age at which this node's copy of the state is refreshed even if no message needs it.
	idleAge = 10 * time.Second
	// maxAge is how old a node's copy of the state may be for the node to act on it without asking Redis.
	maxAge = 1500 * time.Millisecond
)

// The errors of Store.Discard.
var (
	ErrEmptyRange = errors.New("the discard begins after it ends")
	ErrTooMany    = errors.New("there are too many recent discards")
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "sending", Files: luaFiles, Defaults: redisx.Settings{"MOST": MaxDiscards, "KEPT": MinKept.Milliseconds()}}

	pauseScript   = lua.Script("eval", "pause.lua")
	discardScript = lua.Script("eval", "discard.lua")
)

// SetbackCheck finds out whether Redis has gone back. redisinfo.Pulse implements it.
type SetbackCheck interface {
	// Checked reports whether the check covers everything that the node has read so far. It may wait for Redis.
	Checked() bool
	// Overdue reports whether a necessary check has failed. It never waits.
	Overdue() bool
}

// Store reads and writes the operator's pause and discards, and keeps this node's copy of them. It is safe for
// concurrent use. Its methods fail with redisx.ErrUnavailable.
type Store struct {
	// OnResume is called when this node learns that the operator has resumed sending, even if sending was not paused.
	// It must not block. It is optional, and must be set before the Store is used.
	OnResume func()
	// Setbacks holds all messages while it has not checked. It is optional, and must be set before the Store is used.
	Setbacks SetbackCheck

	// Static after construction.
	rdb     redisx.Commands
	keys    redisx.Keyspace
	budget  time.Duration
	changed func(paused bool)

	// key names the Redis hash that holds the state. Its field "version" holds a random string that every change
	// replaces, and "paused" is "1" during a pause, or restoredPause and a time. Each discard has a field named by
	// Discard.field, whose value is Discard.Before. "setback" is the value of "paused" that PauseAfterSetback has last
	// stored, and "setback <tag>" the ID of a primary's last setback.
	key string

	refreshing sync.Mutex                // held during a refresh, so that an older state cannot replace a newer one
	state      atomic.Pointer[State]     // nil until a read has succeeded
	checked    atomic.Pointer[time.Time] // when a refresh last succeeded
	failing    atomic.Bool               // the last refresh has failed, so only Run tries Redis until one succeeds
}

// New returns a Store. budget is the timeout of one call to Redis. changed is called when this node learns that a pause
// has begun or ended. It must not block, and may be nil.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration, changed func(paused bool)) *Store {
	s := &Store{rdb: rdb, keys: keys, key: stateFamily.Key(keys), budget: budget, changed: changed}
	s.checked.Store(new(time.Time))

	return s
}

// Run keeps this node's copy of the pause and the discards current until ctx ends.
func (s *Store) Run(ctx context.Context) {
	for ; ctx.Err() == nil; redisx.Sleep(ctx, pollInterval) {
		if s.Paused() || s.failing.Load() || time.Since(*s.checked.Load()) > idleAge {
			_, _ = s.Refresh(ctx) // ignore the error, because the node's heartbeat logs failures of Redis
		}
	}
}

// Refresh reads the state from Redis, and makes it this node's copy.
func (s *Store) Refresh(ctx context.Context) (*State, error) {
	s.refreshing.Lock()
	defer s.refreshing.Unlock()

	return s.refreshLocked(ctx)
}

func (s *Store) refreshLocked(ctx context.Context) (*State, error) {
	state, err := s.read(ctx)
	s.failing.Store(err != nil && ctx.Err() == nil)
	if err != nil {
		return nil, err
	}

	wasPaused := s.Paused()
	before := s.state.Swap(state)
	s.checked.Store(new(time.Now()))

	if state.Paused != wasPaused && s.changed != nil {
		s.changed(state.Paused)
	}
	if before != nil && state.resumedSince(before) && s.OnResume != nil {
		s.OnResume()
	}

	return state, nil
}

func (s *Store) read(ctx context.Context) (*State, error) {
	ctx, cancel := context.WithTimeout(redisx.Unbatched(ctx), s.budget)
	defer cancel()

	version, err := s.rdb.HGet(ctx, s.key, "version").Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return nil, redisx.Unavailable("read the pause", err)
	}

	known := s.state.Load()
	if known != nil && known.version == version {
		return known, nil
	}

	fields, err := s.rdb.HGetAll(ctx, s.key).Result()
	if err != nil {
		return nil, redisx.Unavailable("read the pause", err)
	}

	return parseState(fields), nil
}

var errNeverRead = errors.New("no read has succeeded yet")

// current returns this node's copy of the state, and refreshes it first if it is older than maxAge.
func (s *Store) current(ctx context.Context) (*State, error) {
	if s.isStale() {
		s.refreshing.Lock()
		defer s.refreshing.Unlock()

		if s.isStale() {
			_, _ = s.refreshLocked(ctx)
		}
	}

	state := s.state.Load()
	if state == nil {
		return nil, redisx.Unavailable("read the pause", errNeverRead)
	}

	return state, nil
}

func (s *Store) isStale() bool { return !s.failing.Load() && time.Since(*s.checked.Load()) > maxAge }

// MustHold reports whether this node must hold back the messages of all channels now. That is the case during a pause,
// if the state has never been read, and until the node has checked for a setback.
func (s *Store) MustHold() bool {
	if s.isUnchecked() {
		return true
	}

	state, err := s.current(context.Background())

	return err != nil || state.Paused
}

// MustHoldWebhooks is MustHold for webhooks other than fallbacks, which only the pause after a restore holds.
func (s *Store) MustHoldWebhooks() bool {
	if s.isUnchecked() {
		return true
	}

	state, err := s.current(context.Background())

	return err != nil || state.Restored()
}

// isUnchecked must be called before the state is read, because the check may begin a pause.
func (s *Store) isUnchecked() bool { return s.Setbacks != nil && !s.Setbacks.Checked() }

// Discarded reports whether a discard covers the notification with this frame, according to this node's copy of the
// state. locked has the same meaning as in State.DiscardsOf.
func (s *Store) Discarded(ctx context.Context, frame string, locked bool) (bool, error) {
	state, err := s.current(ctx)
	if err != nil || len(state.discards) == 0 {
		return false, err
	}

	return state.Discards(notify.LabelsOf(frame), PublishedAt(frame), locked), nil
}

// Paused reports whether sending is paused, according to this node's copy of the state. It never waits for Redis.
func (s *Store) Paused() bool { return s.Cached().Paused }

// SetPaused begins or ends the pause.
func (s *Store) SetPaused(ctx context.Context, paused bool) error {
	if paused {
		return s.storePause(ctx, "1")
	}

	return s.storePause(ctx, "")
}

// PauseAfterRestore begins a pause that also holds webhooks.
func (s *Store) PauseAfterRestore(ctx context.Context) error {
	return s.storePause(ctx, restoredNow())
}

// PauseAfterSetback is PauseAfterRestore for a primary that has gone back, which a hash tag names. It pauses only once
// for each id, so that a resume holds.
func (s *Store) PauseAfterSetback(ctx context.Context, tag string, id int64) error {
	return s.storePause(ctx, restoredNow(), "setback "+tag, id)
}

func restoredNow() string { return restoredPause + strconv.FormatInt(time.Now().UnixMilli(), 10) }

// storePause runs pause.lua with args after the new version.
func (s *Store) storePause(ctx context.Context, args ...any) error {
	// This node notices a resume by comparing the new state with its earlier copy, so make sure that it has a copy.
	if s.state.Load() == nil {
		_, _ = s.Refresh(ctx)
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	err := pauseScript.Run(ctx, s.rdb, []string{s.key}, append([]any{rand.Text()}, args...)...).Err()

	return redisx.Wrap("store the pause", err)
}

// Discard stores a discard, and returns the end of its period in Unix ms. If d.Before is 0 or in the future, the period
// ends now.
func (s *Store) Discard(ctx context.Context, d Discard) (before int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	before, err := discardScript.Run(ctx, s.rdb, []string{s.key}, rand.Text(), d.field(), d.Since, d.Before).Int64()
	switch {
	case err != nil:
		return 0, redisx.Unavailable("store a discard", err)
	case before == 0:
		return 0, ErrEmptyRange
	case before < 0:
		return 0, ErrTooMany
	}

	// The discard's period may include the current millisecond. Wait for that to pass, so that the discard cannot cover
	// what the caller publishes next.
	redisx.Sleep(ctx, time.Millisecond)

	return before, nil
}

// Cached returns this node's copy of the state, or an empty state if it has none. It never waits for Redis.
func (s *Store) Cached() *State { return cmp.Or(s.state.Load(), &State{}) }

// Problem returns a message for the operator if this node cannot read the pause and the discards from Redis. The
// message says how the node behaves in the meantime. Otherwise Problem returns "".
func (s *Store) Problem() string {
	isOverdue := s.Setbacks != nil && s.Setbacks.Overdue()

	switch {
	case isOverdue && !s.failing.Load():
		return "this node sends no email, push notification or webhook until it has checked that Redis has not gone back; " +
			"Redis must accept writes for that"
	case !s.failing.Load():
		return ""
	case isOverdue || s.state.Load() == nil:
		return "this node cannot read the pause from Redis, so it sends no email, push notification or webhook"
	default:
		return "this node cannot read the pause from Redis, so it goes by what it last knew"
	}
}

// Slots returns the slot of the state's key in a Redis Cluster.
func (s *Store) Slots() redisx.SlotRange {
	slot := redisx.Slot(s.key)

	return redisx.SlotRange{First: slot, Last: slot}
}
