// Package foreign reads the log-in sessions of another program in Redis: a JSON string at
// <prefix><id>, with the user's id in it. The session expires with its key. It is live while the
// key exists and names a user.
//
// With Options.Slide the package extends the key's expiry; it writes nothing else. It ignores
// cookie.expires in the JSON, because connect-redis does not update that on use.
//
// The id is a secret and part of the key, so any reader of Redis can use it. Outside this package
// a session is named by its handle, the hex SHA-256 of the id. A key cannot be computed from a
// handle. So a Store remembers the ids of sessions that were used recently or have a connection
// (Forget). What must find a session later, as a push subscription does, keeps its ID in Herald's Redis.
package foreign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/redis/redisx"
	"herald/sessions"
)

// Format is how the other program writes its sessions and their cookie.
type Format string

const (
	// JSON: SETEX session:<id>, the id as it is in the cookie.
	JSON Format = "json"
	// Express is express-session with connect-redis: sess:<id>, and a cookie
	// s:<id>.<signature> (cookie-signature: HMAC-SHA256, base64 without padding). The cookie may lack "s:", as that of
	// @fastify/session does. Because it is signed, the id may have any length and any printable characters.
	Express Format = "express"
)

// Limits of a session.
const (
	MinIDBytes = 8       // of an id that is not signed
	MaxIDBytes = 256     // of [A-Za-z0-9_-], so that such an id cannot change the meaning of a key
	MaxBytes   = 1 << 20 // of a session's JSON; a longer one is sessions.ErrUnreadable
	MinSecret  = 8       // bytes of a cookie secret
)

// Options of a Store. The zero value works for JSON; Express needs Secrets.
type Options struct {
	Prefix   string        // of the keys; default session: or sess:, by the format
	UserPath string        // where the user's id is, names joined by dots; default userId or passport.user
	Secrets  []string      // Express: any of these may have signed the cookie
	Slide    time.Duration // a use extends the key's TTL to this, unless the key has no TTL; default 0: nothing is written
	Budget   time.Duration // longest that one Redis call may take; default 400 ms
}

// Session is a live session.
type Session struct {
	Handle, UserID string
	ExpiresAt      time.Time // by Redis's clock, in ms, UTC; zero: the key has no expiry
}

// Store reads the sessions of another program in one Redis. It is safe for concurrent use
// and needs no closing; the caller owns the client. Its errors are sessions.ErrNotFound
// for a session that is not live or has the wrong form (ErrMalformed if its cookie has), and
// ErrUnavailable if the session could not be read, which does not mean that it has ended.
type Store struct {
	// Static after construction.
	rdb    redisx.Commands
	format Format
	prefix string
	path   []string
	slide  time.Duration
	budget time.Duration

	secrets atomic.Pointer[[]string]

	mu    sync.Mutex
	known map[string]*known // guarded by mu: handle → what is behind it

	generations map[string][]string // guarded by mu: handle of a key's name → other handles in known that have this key
}

// known is a session that was used through this Store.
type known struct {
	id    string
	users []string // users that it named when it was used: one, unless it changed hands
	used  time.Time
}

// New returns a Store on rdb, which must not retry and must respect contexts
// (ContextTimeoutEnabled). It does not call Redis.
func New(rdb redisx.Commands, format Format, o Options) *Store {
	prefix, path := "session:", "userId"
	if format == Express {
		prefix, path = "sess:", "passport.user"
	}
	s := &Store{rdb: rdb, format: format, prefix: prefix, slide: o.Slide, budget: 400 * time.Millisecond, known: map[string]*known{}, generations: map[string][]string{}}
	if o.Prefix != "" {
		s.prefix = o.Prefix
	}
	if o.UserPath != "" {
		path = o.UserPath
	}
	s.path = strings.Split(path, ".")
	s.SetSecrets(o.Secrets)
	if o.Budget > 0 {
		s.budget = o.Budget
	}
	return s
}

// Prefix returns what the keys of the sessions begin with.
func (s *Store) Prefix() string { return s.prefix }

// SetSecrets replaces Options.Secrets.
func (s *Store) SetSecrets(secrets []string) { s.secrets.Store(&secrets) }

// Use returns the live session of a cookie and extends its expiry by Options.Slide. A
// cookie of the wrong form, or without a valid signature, is ErrNotFound without a call to
// Redis.
func (s *Store) Use(ctx context.Context, cookie string) (Session, error) {
	id, session, err := s.find(ctx, cookie, s.slide)
	if err != nil {
		return Session{}, fmt.Errorf("use session: %w", err)
	}
	s.remember(id, session)
	return session, nil
}

// Peek is Use without sliding.
func (s *Store) Peek(ctx context.Context, cookie string) (Session, error) {
	_, session, err := s.find(ctx, cookie, 0)
	if err != nil {
		return Session{}, fmt.Errorf("peek at session: %w", err)
	}
	return session, nil
}

// ID returns the session's id in a cookie, for Find. It does not call Redis.
func (s *Store) ID(cookie string) (string, error) { return s.sessionID(cookie) }

// Find returns the session with an id, without sliding it. The error is sessions.ErrNoUser if its key
// exists and names no user. With sessions.ErrUnreadable, the result still has the key's expiry.
func (s *Store) Find(ctx context.Context, id string) (Session, error) {
	if !s.validID(id) {
		return Session{}, sessions.ErrMalformed
	}
	return s.findID(ctx, id, 0)
}

func (s *Store) find(ctx context.Context, cookie string, slide time.Duration) (id string, _ Session, _ error) {
	id, err := s.sessionID(cookie)
	if err != nil {
		return "", Session{}, err
	}
	session, err := s.findID(ctx, id, slide)
	return id, session, err
}

func (s *Store) findID(ctx context.Context, id string, slide time.Duration) (Session, error) {
	return s.read(ctx, s.key(id), slide).session(id)
}

func (s *Store) key(id string) string {
	name, _ := splitID(id)

	return s.prefix + name
}

// session returns the session that an id finds in the row of its key.
func (r row) session(id string) (Session, error) {
	if r.err != nil {
		return Session{ExpiresAt: r.expires}, r.err
	}

	name, generation := splitID(id)
	if generation != cmp.Or(r.generation, name) {
		return Session{}, sessions.ErrNotFound
	}

	return Session{Handle: sessions.Handle(id), UserID: r.userID, ExpiresAt: r.expires}, nil
}

// Forever is how far ahead Expiries puts the end of a session that has none.
const Forever = 100 * 365 * 24 * time.Hour

// Expiries returns, for each session, when it expires unless it is used before;
// the zero time if it is gone or no longer that user's. It slides nothing. It is
// for looking many open connections' sessions up again: at most 250 in a round
// trip, and about a megabyte. With a *sessions.PartialError the sessions that it does not list
// are valid. A session that is sessions.ErrUnreadable causes that error, but is not listed: it lasts as long as its key.
func (s *Store) Expiries(ctx context.Context, held []sessions.Ref) ([]time.Time, error) {
	ids := s.ids(held)

	var keys []string
	for _, id := range ids {
		if id != "" {
			keys = append(keys, s.key(id))
		}
	}

	slices.Sort(keys)
	rows := s.readAll(ctx, slices.Compact(keys))

	expiries := make([]time.Time, len(held))
	var unknown []int
	var failed, unreadable error

	for i, id := range ids {
		if id == "" {
			continue
		}

		session, err := rows[s.key(id)].session(id)
		live := err == nil && session.UserID == held[i].UserID

		switch {
		case errors.Is(err, sessions.ErrUnreadable):
			live, unreadable = true, err
		case errors.Is(err, ErrUnavailable):
			unknown, failed = append(unknown, i), err
		}

		if live {
			expiries[i] = cmp.Or(session.ExpiresAt, time.Now().Add(Forever))
		}
	}

	err := errors.Join(failed, unreadable)
	if err != nil {
		return expiries, fmt.Errorf("expiries of sessions: %w", &sessions.PartialError{Unknown: unknown, Err: err})
	}

	return expiries, nil
}
