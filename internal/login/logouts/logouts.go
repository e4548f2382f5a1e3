// Package logouts stores when each user was last logged out everywhere, by POST /users/<id>/logout or by an erasure. The
// server rejects tokens that were issued before that time, which is called the cutoff.
//
// A user has up to two marks. The lasting mark has the cutoff, never expires, and is named by a hash of the user's ID.
// The expiring mark lives for 30 days after a logout, and also rejects tokens without iat. Release 0.14.0 reads and
// writes only the expiring mark, so copy.go makes its marks last.
//
// Each kind of mark has a list of the recent logouts of all users. A node reads the lists whenever it has subscribed,
// and hears later logouts on Channel. If neither list exists, there was no logout, and the node looks up no marks. A
// node that may have missed a logout looks up every mark.
//
// While Redis is down, the lookup for a user's route fails with redisx.ErrUnavailable, and a backend's route uses what
// the node knows. Read logouts.go first, which writes to Redis, and then lookup.go and backends.go.
package logouts

import (
	"context"
	"embed"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/auth"
	"herald/internal/base/recent"
	"herald/internal/notify"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Channel is the pub/sub channel on which logouts are announced. redisx.Keyspace.Channel completes the name.
const Channel = "herald:logout"

// Ability is reported by the nodes that read lasting marks.
const Ability = "lasting-logouts"

const (
	markLife = 30*keyschema.Day + time.Minute // the minute covers the time until the cutoff

	// recentLife is twice the life of a resume ticket, because the nodes' clocks may differ.
	recentLife = 2 * auth.TicketLife

	cacheLife = time.Minute
	maxCached = 50_000

	// erasureSign precedes an erasure's cutoff in an announcement and in an expiring mark. Release 0.14.0 reads it as
	// part of the number.
	erasureSign = "+"
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua          = &redisx.Lua{Name: "internal/logouts", Files: luaFiles}
	markScript   = lua.Script("session", "mark.lua")
	raiseScript  = lua.Script("session", "raise.lua")
	recentScript = lua.Script("session", "recent.lua")
	forgetScript = lua.Script("session", "forget.lua")
)

// Options configures a Store.
type Options struct {
	Keys    redisx.Keyspace
	Timeout time.Duration // of each call to Redis
	// Hears reports whether the node's subscription works.
	Hears func() bool
	// AllHaveAbility reports whether every running node has Ability. Only a Store that writes needs it.
	AllHaveAbility func(context.Context) bool
}

// Store reads and writes logouts, and remembers the recent ones. It is safe for concurrent use.
type Store struct {
	// Static after construction.
	rdb      redisx.Commands
	keys     redisx.Keyspace
	timeout  time.Duration
	hears    func() bool
	allNew   func(context.Context) bool
	pageSize int64         // entries of a list that Refresh asks for at once
	uncopied chan struct{} // wakes Run; never closed

	used          atomic.Bool  // this node has learned of a logout
	unsubscribed  atomic.Bool  // the node has lost its subscription, and has no new one yet
	subscriptions atomic.Int64 // how often this node has subscribed
	refreshed     atomic.Int64 // the number of the last subscription after which Refresh succeeded
	attempted     atomic.Bool  // a call of Refresh has returned
	allCopied     atomic.Bool  // since the last Refresh, every expiring mark is known to have a lasting copy

	mu       sync.Mutex                      // held while an entry of recent or backends is replaced
	recent   recent.Map[string, auth.Logout] // by the hash of the user's ID
	cached   recent.Map[string, cachedMarks] // by user
	backends sync.Map                        // a *backend for each user ID; reading it takes no lock

	backendCount int // guarded by mu
}

// New returns a Store.
func New(rdb redisx.Commands, o Options) *Store {
	return &Store{
		rdb: rdb, keys: o.Keys, timeout: o.Timeout, hears: o.Hears, allNew: o.AllHaveAbility,
		pageSize: 1000, uncopied: make(chan struct{}, 1),
		recent: recent.Map[string, auth.Logout]{Life: recentLife},
		cached: recent.Map[string, cachedMarks]{Life: cacheLife, Most: maxCached},
	}
}

// Logout is a user's logout.
type Logout struct {
	UserID  string
	Cutoff  time.Time
	Erasure bool // it spares tokens without iat
}

func (l Logout) sign() string {
	if l.Erasure {
		return erasureSign
	}

	return ""
}

// String returns the text that nodes send to each other.
func (l Logout) String() string {
	return l.sign() + strconv.FormatInt(l.Cutoff.Unix(), 10) + " " + l.UserID
}

// Parse reads the result of Logout.String, and reports whether it was valid.
func Parse(text string) (Logout, bool) {
	digits, userID, _ := strings.Cut(text, " ")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	logout := Logout{UserID: userID, Cutoff: time.Unix(seconds, 0), Erasure: strings.HasPrefix(digits, erasureSign)}

	return logout, err == nil && notify.ValidUserID(userID)
}

// Record stores a logout, and returns it with the cutoff that applies, which is never earlier than the user's previous
// one. It works in a full Redis. An erasure stores the user's ID only if a node of 0.14.0 is running.
func (s *Store) Record(ctx context.Context, l Logout) (Logout, error) {
	now := l.Cutoff

	if !l.Erasure || !s.allNew(ctx) {
		cutoff, err := s.storeExpiring(ctx, l)
		if err != nil {
			return l, err
		}

		l.Cutoff = cutoff
	}

	cutoff, err := s.storeLasting(ctx, l, now)
	if err != nil {
		return l, err
	}

	l.Cutoff = cutoff

	// This logout needs no copy, so it must not make the nodes scan at their next start. A failure only costs that scan.
	if !l.Erasure && s.allCopied.Load() && s.allNew(ctx) {
		_ = s.noteCopied(ctx, now.Add(time.Second))
	}

	return l, nil
}

func (s *Store) storeExpiring(ctx context.Context, l Logout) (cutoff time.Time, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.timeout)
	defer cancel()

	mark := []string{expiringFamily.Of(s.keys, l.UserID)}
	seconds, err := markScript.Run(ctx, s.rdb, mark, l.Cutoff.Unix(), markLife.Milliseconds(), l.sign()).Int64()
	if err != nil {
		return cutoff, redisx.Unavailable("store a logout", err)
	}

	args := []any{seconds, l.Cutoff.Add(-recentLife).Unix(), markLife.Milliseconds(), l.UserID}
	if l.Erasure { // the list must still exist once the ID is removed, or 0.14.0 would ignore other users' marks
		args = append(args, hashOf(l.UserID))
	}

	err = recentScript.Run(ctx, s.rdb, []string{expiringListFamily.Key(s.keys)}, args...).Err()
	if err != nil {
		return cutoff, redisx.Unavailable("list a logout", err)
	}

	return time.Unix(seconds, 0), nil
}

// storeLasting writes the list first, because no node looks for a mark unless a list exists.
func (s *Store) storeLasting(ctx context.Context, l Logout, now time.Time) (cutoff time.Time, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.timeout)
	defer cancel()

	list := []string{ListFamily.Key(s.keys)}
	err := recentScript.Run(ctx, s.rdb, list, l.Cutoff.Unix(), now.Add(-recentLife).Unix(), 0, hashOf(l.UserID)).Err()
	if err != nil {
		return cutoff, redisx.Unavailable("list a logout", err)
	}

	seconds, err := raiseScript.Run(ctx, s.rdb, []string{s.lastingKey(l.UserID)}, l.Cutoff.Unix()).Int64()
	if err != nil {
		return cutoff, redisx.Unavailable("store a logout", err)
	}

	return time.Unix(seconds, 0), nil
}

// Announce publishes a recorded logout on Channel.
func (s *Store) Announce(ctx context.Context, l Logout) error { return s.publish(ctx, l.String()) }

// Repaired is the message on Channel after a repair, which stores marks without announcing each one.
const Repaired = "repaired"

// AnnounceRepair publishes Repaired.
func (s *Store) AnnounceRepair(ctx context.Context) error { return s.publish(ctx, Repaired) }

func (s *Store) publish(ctx context.Context, message string) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	err := s.rdb.Publish(ctx, s.keys.Channel(Channel), message).Err()

	return redisx.Wrap("announce a logout", err)
}
