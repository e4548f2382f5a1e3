// Package login finds out whose cookies a request has by passing them to the app's "who am I" route
// (HERALD_AUTH_URL). All nodes share the results in Redis, under the SHA-256 of the Visit. The
// cookies themselves go only to the app.
//
// A login is a session that expires with its cache entry. The hub's timer then has it looked up again,
// with the cookies that only its stream keeps. That copy can be older than the browser's cookies, so it
// never proves a logout: once it is replaced, expired or rejected, the connection closes, and the browser brings
// the current ones.
package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/auth"
	"herald/internal/redis/redisx"
	"herald/patterns/cache"
)

// ErrUnavailable means that the app has not said whether a user is logged in.
var ErrUnavailable = errors.New("the app's login cannot be checked")

const (
	// timeout limits a caller's wait, the wait for a turn at the app, and the request to the app. A
	// lookup that outlasts its caller goes on, so a retry finds its result.
	timeout = 5 * time.Second
	// longestLoad is a wait for a turn and a request.
	longestLoad = 2 * timeout
	// refusalTTL is short because some apps keep the cookie when a user logs in, and a page tries for
	// 5 s. It also bounds the keys that made-up cookies cause.
	refusalTTL = 2 * time.Second
)

// Options configures a Checker. The zero value works.
type Options struct {
	TTL    time.Duration // how long a result holds; default 60 s
	Budget time.Duration // timeout of one call to Redis; default 400 ms
	Keys   redisx.Keyspace
	Log    *slog.Logger // default: discarded

	// Concurrency bounds this node's requests to the app, from 1 to MaxConcurrency. Default: DefaultConcurrency.
	Concurrency int

	Forward Forward
	// Rolling names the cookies whose old values may be repeated after the app has replaced them. A name
	// covers its chunks (name.0, name.1), and a final * any ending.
	Rolling []string

	// InMemory keeps the results in this process instead of in Cache, for a deployment of one node.
	InMemory bool

	// Cache has the prefixes and log of the cache. New sets its budget and lifetimes.
	Cache cache.Options[Result]
}

// Result is what is cached of a logged-in user.
type Result struct {
	UserID string `json:"userId"`
	Until  int64  `json:"until"` // when the app must be asked again; Unix ms by the clock of the node that asked

	Replaced bool   `json:"replaced,omitempty"` // the app has replaced one of the cookies
	Names    string `json:"names,omitempty"`    // which ones
	Life     int64  `json:"life,omitempty"`     // the shortest lifetime of the rolling cookies that it has reissued, in seconds

	asked, expires time.Time // with Options.InMemory: when the app was asked, and Until by the monotonic clock
}

// Checker looks logins up. It is safe for concurrent use.
type Checker struct {
	// Cache must be subscribed and closed by the owner.
	Cache *cache.Cache[Result]
	// LoggedOut is called when the app itself has said that a browser's own cookies are nobody's, before any
	// caller learns of it. The owner may set it before the first lookup.
	LoggedOut func(ctx context.Context, v Visit, from Caller)

	app      *App
	rdb      redisx.Commands
	o        Options
	memory   *memoryCache // nil without Options.InMemory
	turns    turns
	outcomes outcomes
	outage   outage
	closings closings
}

// New returns a Checker. It contacts neither the app nor Redis.
func New(app *App, rdb redis.UniversalClient, o Options) *Checker {
	o.TTL, o.Budget = cmp.Or(o.TTL, time.Minute), cmp.Or(o.Budget, 400*time.Millisecond)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	co := o.Cache
	co.Budget = o.Budget // with less, a storm that slows Redis would reach the app
	co.TTL, co.NotFoundTTL, co.Stale = o.TTL, min(o.TTL, refusalTTL), -1
	co.Jitter = -1 // Result.Until must be the end of the entry
	co.LoadTimeout, co.Lease, co.Wait = longestLoad, longestLoad+time.Second, timeout-time.Second
	c := &Checker{Cache: cache.New(rdb, "login", co), app: app, rdb: rdb, o: o}
	if o.InMemory {
		c.memory = newMemoryCache(o.TTL)
	}
	c.turns.size = o.Concurrency
	c.turns.init()
	c.outcomes.init(o.Log.With("route", app.String()))
	c.closings.log, c.closings.young = c.outcomes.log, o.TTL+youngFor
	return c
}

// Lookup returns the login that a Visit proves. Its handle is the Cookie header's SHA-256, and it
// expires when the app must be asked again. The error is auth.ErrNoLogin or ErrUnavailable.
func (c *Checker) Lookup(ctx context.Context, visit string, from Caller) (auth.Principal, error) {
	v := Visit(visit)
	r, err := c.lookup(ctx, v, from, ownCookies)
	if err != nil {
		return auth.Principal{}, err
	}
	return auth.Principal{
		UserID: r.UserID, Name: r.UserID, Method: auth.MethodLogin, SessionHandle: v.Device(), Expires: c.expiry(r),
		Replaced: r.Replaced, ReplacedNames: r.Names,
	}, nil
}

// expiry returns when the app must be asked again.
func (c *Checker) expiry(r Result) time.Time {
	return time.Now().Add(min(time.Until(time.UnixMilli(r.Until)), c.o.TTL)) // the other node's clock may be ahead
}

// cookieSource says where the cookies of a lookup come from.
type cookieSource int

const (
	ownCookies cookieSource = iota // the browser has just sent them
	keptCopy                       // an open connection has kept them
)

func (c *Checker) lookup(ctx context.Context, v Visit, from Caller, source cookieSource) (Result, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	get := c.Cache.Get
	if c.memory != nil {
		get = c.memory.get
	}

	r, err := get(ctx, v.key(), func(ctx context.Context) (Result, error) { return c.load(ctx, v, from, source) })
	if u, ok := errors.AsType[*unlisted](err); ok {
		r, err = u.Result, nil
	}
	switch {
	case errors.Is(err, cache.ErrNotFound):
		return Result{}, auth.ErrNoLogin
	case err != nil:
		return Result{}, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	c.outcomes.noteAdmission() // perhaps by another node
	return r, nil
}

// Who returns the user of a visit, or "" for nobody. certain is false unless the app itself has said so,
// or there are no cookies. A cached refusal does not tell that, so Who always asks the app, within the
// small share of suspect callers.
func (c *Checker) Who(ctx context.Context, v Visit) (userID string, certain bool) {
	if v == "" {
		return "", true
	}
	leave, err := c.turns.take(ctx, Caller{Suspect: true})
	if err != nil {
		c.outcomes.note(busy, err)
		return "", false
	}
	defer leave()
	r, err := c.app.ask(ctx, v)
	c.outcomes.note(r.outcome, err)
	return r.userID, r.outcome == admitted || r.loggedOut
}

var errReplacing = errors.New("and replaced a cookie")

// unlisted is a result that Forget could not find. It is an error so that the cache does not store it.
type unlisted struct{ Result }

func (*unlisted) Error() string { return "the login is not in its user's list" }

// maxAsks limits the requests of one lookup.
const maxAsks = 3

var errOutdated = errors.New("the user's sessions were revoked during each request")

// load asks the app, and asks again if the user's logins were forgotten meanwhile.
func (c *Checker) load(ctx context.Context, v Visit, from Caller, source cookieSource) (Result, error) {
	until := time.Now().Add(c.o.TTL) // the cache counts from here too
	leave, err := c.turns.take(ctx, from)
	if err != nil {
		c.outcomes.note(busy, err)
		return Result{}, err
	}
	defer leave()
	for range maxAsks {
		began := time.Now()
		r, err := c.ask(ctx, v, from, source)
		if err != nil {
			return Result{}, err
		}
		r.Until = until.UnixMilli()
		if c.memory != nil {
			r.asked, r.expires = began, until
		}
		listed, outdated := c.list(ctx, r.UserID, v.key(), began)
		switch {
		case outdated:
		case listed:
			return r, nil
		default:
			return Result{}, &unlisted{r}
		}
	}
	c.outcomes.note(failed, errOutdated)
	return Result{}, errOutdated
}

// ask makes one request to the app. It fails with cache.ErrNotFound if the app admits nobody.
func (c *Checker) ask(ctx context.Context, v Visit, from Caller, source cookieSource) (Result, error) {
	r, err := c.app.ask(ctx, v)
	c.outcomes.note(r.outcome, err)
	c.turns.newLogins.finish(from, r.outcome)
	replaced := v.replacedBy(r.setCookies, c.o.Rolling)
	c.outage.note(r.outcome == failed, time.Now())
	if r.outcome == failed {
		if replaced.names != "" {
			err = fmt.Errorf("%w, %w", err, errReplacing)
		}
		return Result{}, err
	}
	if r.loggedOut && source == ownCookies && c.LoggedOut != nil {
		c.LoggedOut(ctx, v, from)
	}
	if r.outcome != admitted {
		return Result{}, cache.ErrNotFound
	}
	return Result{UserID: r.userID, Replaced: replaced.names != "", Names: replaced.names, Life: int64(replaced.life.Seconds())}, nil
}

// Outcomes counts this node's lookups that missed the cache, by the label of the metric.
func (c *Checker) Outcomes() map[string]uint64 { return c.outcomes.counts() }
