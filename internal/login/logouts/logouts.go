// Package logouts stores when each user was last logged out everywhere, by POST /users/<id>/logout. The server rejects
// tokens that were issued before that time, which is called the cutoff.
//
// Each user's cutoff is in a key of its own, the mark. One further key lists the recent logouts of all users. A node
// reads that list whenever it has subscribed, and hears later logouts on Channel. If the list does not exist, the route
// has not been used, and the node looks up no marks. A node that may have missed a logout looks up every mark.
//
// While Redis is down, a lookup fails with redisx.ErrUnavailable, so a token is never accepted unchecked. Read
// logouts.go first, which writes to Redis, and then lookup.go.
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

const (
	markLife = 30*keyschema.Day + time.Minute // the minute covers the time until the cutoff

	// recentLife is twice the life of a resume ticket, because the nodes' clocks may differ.
	recentLife = 2 * auth.TicketLife
)

//go:embed *.lua
var luaFiles embed.FS

var (
	lua          = &redisx.Lua{Name: "internal/logouts", Files: luaFiles}
	markScript   = lua.Script("session", "mark.lua")
	recentScript = lua.Script("session", "recent.lua")
)

// Store reads and writes logouts, and remembers the recent ones. It is safe for concurrent use.
type Store struct {
	// Static after construction.
	rdb      redisx.Commands
	keys     redisx.Keyspace
	timeout  time.Duration
	hears    func() bool
	pageSize int64 // entries of the list that Refresh asks for at once

	used          atomic.Bool  // this node has learned of a logout
	unsubscribed  atomic.Bool  // the node has lost its subscription, and has no new one yet
	subscriptions atomic.Int64 // how often this node has subscribed
	refreshed     atomic.Int64 // the number of the last subscription after which Refresh succeeded
	attempted     atomic.Bool  // a call of Refresh has returned

	mu     sync.Mutex                    // held while an entry of recent is compared and replaced
	recent recent.Map[string, time.Time] // cutoffs by user
	cached recent.Map[string, time.Time] // marks that were read from Redis, or the zero time for a missing mark
}

// New returns a Store. timeout applies to each call to Redis, and hears reports whether the node's subscription works.
func New(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration, hears func() bool) *Store {
	return &Store{
		rdb: rdb, keys: keys, timeout: timeout, hears: hears, pageSize: 1000,
		recent: recent.Map[string, time.Time]{Life: recentLife},
		cached: recent.Map[string, time.Time]{Life: time.Minute, Most: 50_000},
	}
}

// Logout is a user's logout.
type Logout struct {
	UserID string
	Cutoff time.Time
}

// String returns the text that nodes send to each other.
func (l Logout) String() string { return strconv.FormatInt(l.Cutoff.Unix(), 10) + " " + l.UserID }

// Parse reads the result of Logout.String, and reports whether it was valid.
func Parse(text string) (Logout, bool) {
	digits, userID, _ := strings.Cut(text, " ")
	seconds, err := strconv.ParseInt(digits, 10, 64)

	return Logout{userID, time.Unix(seconds, 0)}, err == nil && notify.ValidUserID(userID)
}

// Record stores a logout, and returns it with the cutoff that applies, which is never earlier than the user's previous
// one. It works in a full Redis.
func (s *Store) Record(ctx context.Context, l Logout) (Logout, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.timeout)
	defer cancel()

	mark := []string{markFamily.Of(s.keys, l.UserID)}
	cutoff, err := markScript.Run(ctx, s.rdb, mark, l.Cutoff.Unix(), markLife.Milliseconds()).Int64()
	if err != nil {
		return l, redisx.Unavailable("store a logout", err)
	}

	expired := l.Cutoff.Add(-recentLife).Unix()
	l.Cutoff = time.Unix(cutoff, 0)

	list := []string{recentFamily.Key(s.keys)}
	err = recentScript.Run(ctx, s.rdb, list, l.UserID, cutoff, expired, markLife.Milliseconds()).Err()
	if err != nil {
		return l, redisx.Unavailable("list a logout", err)
	}

	return l, nil
}

// Announce publishes a recorded logout on Channel.
func (s *Store) Announce(ctx context.Context, l Logout) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()

	err := s.rdb.Publish(ctx, s.keys.Channel(Channel), l.String()).Err()

	return redisx.Wrap("announce a logout", err)
}
