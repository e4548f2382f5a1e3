// Package push sends Web Push messages (RFC 8030) to the browsers of users who are away. It keeps
// the users' subscriptions in Redis, and the key that signs the messages, so every node can send.
//
// It does not retry. The outcomes of Send say to whom the caller should send again, and when.
package push

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"herald/internal/inbox/history"
	"herald/internal/net/fetch"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// subscriptionsKey: hash; id of a subscription → the subscription as JSON. It has at most
// maxSubscriptions fields. TTL: Options.Lifetime after the last Subscribe.
func (s *Sender) subscriptionsKey(userID string) string { return s.o.Keys.UserKey(userID, s.name) }

// ownerKey: string; "<Unix ms> <user id>", who subscribed an endpoint last, and when. It is removed
// with that subscription. TTL: Options.Lifetime.
func (s *Sender) ownerKey(id string) string { return s.o.Keys.Key(s.name + ":owner:" + id) }

// loginKey: string; the id of the subscription that a session made last. It outlives the session, so that
// a logout after the session's expiry finds the user. TTL: Options.Lifetime.
func (s *Sender) loginKey(handle string) string { return s.o.Keys.Key(s.name + ":login:" + handle) }

// vapidKey: string; the generated private key, in base64url. It has no TTL, because browsers
// must subscribe again when the key changes.
func (s *Sender) vapidKey() string { return vapidFamily.Key(s.o.Keys) }

// Options configures a Sender. The zero value works.
type Options struct {
	Key      Key             // signs the messages; default: generated once, and kept in Redis for all nodes
	Subject  string          // contact for the push services; default no one's
	Hosts    Hosts           // of push services; default: those of the browsers
	Lifetime time.Duration   // of a subscription that its page does not renew; default 90 days
	Timeout  time.Duration   // of a request to a push service; default 10 s
	Budget   time.Duration   // the longest a call to Redis may take; default 400 ms
	Keys     redisx.Keyspace // names of the keys
	Log      *slog.Logger    // default: nothing is logged
	History  *history.Log    // learns whose subscription another user has taken; optional

	// Foreign looks up another program's session by Login.Key. userID is "" if the session names no
	// user, and expires is zero if it does not expire. With ErrUnreadableSession, the session
	// counts as live until expires. nil: no program has such sessions.
	Foreign func(ctx context.Context, key string) (userID string, expires time.Time, found bool, err error)
	// ForeignClock returns the time by which those sessions expire. Default: the time of the Sender's Redis.
	ForeignClock func(ctx context.Context) (time.Time, error)

	// Locale looks up a user's language tag, for subscriptions that have none. It returns "" if the user has
	// none either. Send fails with its error. nil: such subscriptions get messages untranslated.
	Locale func(ctx context.Context, userID string) (string, error)
}

// Sender keeps subscriptions and sends messages to them. It is safe for concurrent use.
type Sender struct {
	// Static after construction.
	rdb  redisx.Commands
	http *http.Client
	o    Options

	name       string    // begins the names of the keys: "push", or that of a Registry
	registries []*Sender // the stores behind Registry, whose entries end with the same logins

	revoked chan revocation // for Run; never closed
	lost    chan struct{}   // holds a token after DataLost; never closed
	looks   *delayed.Queue  // when to look up a subscription's foreign session

	shared            atomic.Pointer[sharedKey] // what Redis had last; nil: not read yet
	refused, failures redisx.Throttle           // of log lines
}

// New returns a Sender. It opens its connections to push services with dial, which must refuse
// private addresses: users choose where they lead. With HTTPS_PROXY it uses that proxy instead, for
// public hosts only. rdb must not retry.
func New(rdb redisx.Commands, dial func(ctx context.Context, network, address string) (net.Conn, error), o Options) *Sender {
	o.Subject = cmp.Or(o.Subject, defaultSubject)
	o.Lifetime = cmp.Or(o.Lifetime, 90*24*time.Hour)
	o.Timeout = cmp.Or(o.Timeout, 10*time.Second)
	o.Budget = cmp.Or(o.Budget, 400*time.Millisecond)
	if o.Hosts == nil {
		o.Hosts, _ = ParseHosts(defaultHosts)
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	s := &Sender{rdb: rdb, o: o, name: "push", revoked: make(chan revocation, maxRevocations), lost: make(chan struct{}, 1), http: &http.Client{
		Timeout: o.Timeout, Transport: fetch.Transport(dial),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	s.looks = s.newLooks()
	return s
}

// Close closes idle connections to push services.
func (s *Sender) Close() { s.http.CloseIdleConnections() }
