// Package sessions stores log-in sessions in Redis: create, use, update, list, and revoke
// one or all of a user.
//
// A session has two names. The id is the browser's secret: 256 random bits as 64
// lower-case hex digits, returned once by Create. The handle is the hex SHA-256 of that
// text. Only the handle is sent to Redis, logged or shown, so read access to the database
// does not allow anyone to log in.
//
// An operation on one session is one script, atomic in one round trip. An update or a use never
// revives a revoked session, and of two concurrent updates neither is lost. Redis's clock
// decides, never this process's.
//
// Each user has an index of sessions, for List and RevokeAll. It is in another slot of a Redis
// Cluster, so it is written in steps of their own, in an order that never leaves a usable
// session out of it.
//
// While Redis does not answer, every operation fails with ErrUnavailable within
// Options.Budget. Nothing is cached, and an outage is never reported as "logged out".
package sessions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var (
	// ErrNotFound means that there is no such live session: it never existed, has
	// expired or was revoked, or the id or handle is malformed.
	ErrNotFound = errors.New("no such session")

	// Why a cookie has no session, for logs and metrics. Each is an ErrNotFound.
	ErrMalformed = fmt.Errorf("%w: the cookie contains no session id", ErrNotFound)
	ErrSignature = fmt.Errorf("%w: the cookie was signed with another secret", ErrNotFound)
	ErrNoUser    = fmt.Errorf("%w: the session names no user", ErrNotFound)
	ErrNotJSON   = fmt.Errorf("%w, because it is not JSON", ErrNoUser)

	// ErrUnreadable means that another program's session exists, but is too large or of the wrong Redis type. It has
	// not ended, so this is an ErrUnavailable, and no ErrNotFound.
	ErrUnreadable = fmt.Errorf("%w: the session cannot be read", ErrUnavailable)

	// ErrData means that a data member was refused; the text says which and why.
	ErrData = errors.New("session data rejected")
)

// Session is the state of a session at the time of the call. Times are by Redis's clock,
// in milliseconds, UTC.
type Session struct {
	Handle, UserID        string
	CreatedAt, LastUsedAt time.Time
	ExpiresAt             time.Time // unless used before; never after AbsoluteExpiresAt
	AbsoluteExpiresAt     time.Time

	// Data has each member's JSON byte for byte as it was set. Use and List may leave it out.
	Data map[string]json.RawMessage
}

// Options configures a Store. The zero value works.
type Options struct {
	TTL    time.Duration   // from the last use to the end; default 24 h, at least 1 ms
	MaxAge time.Duration   // from creation to the end, whatever the use; default 30 days, at least 1 ms
	Budget time.Duration   // time limit of one call to Redis; default 400 ms
	Keys   redisx.Keyspace // names of the keys, and of RevokedChannel

	// DeferUses makes a use only read, unless its session is about to end. Run must then be called, which
	// stores the uses together every 5 s, as uses at that time. A crash loses the pending ones. It is for a
	// single Redis that syncs every write.
	DeferUses bool
}

// Store reads and writes the sessions of one Redis, which may be a cluster. It is safe for
// concurrent use. It has nothing to close; the caller closes the client.
type Store struct {
	// Static after construction.
	rdb    redisx.Commands
	ttl    time.Duration
	maxAge time.Duration
	budget time.Duration
	keys   redisx.Keyspace

	clustered bool // rdb is the client of a Redis Cluster

	deferred *deferredUses // nil without Options.DeferUses
}

// New returns a Store. rdb must not retry (MaxRetries -1), because a retried Create
// creates two sessions. It must obey contexts (ContextTimeoutEnabled), or Budget has no
// effect. New does not contact Redis.
func New(rdb redis.UniversalClient, o Options) *Store {
	s := &Store{
		rdb:    rdb,
		ttl:    orDefault(o.TTL, 24*time.Hour),
		maxAge: orDefault(o.MaxAge, 30*24*time.Hour),
		budget: orDefault(o.Budget, 400*time.Millisecond),
		keys:   o.Keys,

		clustered: redisx.Clustered(rdb),
	}
	if o.DeferUses && !s.clustered {
		s.deferred = &deferredUses{}
	}

	return s
}

// orDefault also raises d to 1 ms, the shortest lifetime in Redis.
func orDefault(d, value time.Duration) time.Duration {
	if d <= 0 {
		return value
	}
	return max(d, time.Millisecond)
}

// run runs a script on one key within the budget. A nil reply is ErrNotFound.
func (s *Store) run(ctx context.Context, script *redisx.Script, key string, args ...any) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	return result(script.Run(ctx, s.rdb, []string{key}, args...))
}

func checkUser(userID string) error {
	if !notify.ValidUserID(userID) {
		return fmt.Errorf("user id: %w", notify.ErrUserID)
	}
	return nil
}
