// Package admin serves the operators' listener: the dashboard, Prometheus metrics and
// profiles. Anything about a user, profiles and every change need an API key (see login.go). The figures
// need one only with Options.LoginRequired, so the listener belongs on a private address.
//
// A Host other than localhost, an IP address or the configured host gets 421. Only /metrics accepts every host,
// if the listener is open to other machines. An API key travels in Herald-Key, which leaves Authorization to a
// login proxy. Errors mask addresses.
//
// The dashboard's figures count:
//
//   - published: notifications per recipient, when they reach the log or the sockets; not replays or skipped ones
//   - rejected: notifications per recipient that got an error; a request that was not read counts as one
//   - sent: messages per device, since each running node started
//   - failed: entries in the list of failures; below it the running nodes' count, if that is higher
//   - waiting: queued messages, retries and open digests; not fallbacks before their delay, or in quiet hours
//   - queued: the part of waiting that is in a channel's queue, so without open digests
//   - users: connected users, once for each node that they are on
//   - a broadcast's total: the members of each of its topics, including those in except
//
// It warns at 80% of maxmemory or without a limit; below 10% of free disk, or without room for a second copy of
// the data; if the retention auto keeps less than its full time or cannot make room; and 50 hours after the last
// backup or without one. A channel is failing after a run of failures on any node. A node counts as dead after
// about 8 s of silence, and stays listed for an hour.
package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"os"
	"sync"
	"time"

	"herald/auth"
	"herald/hub"
	"herald/internal/base/histogram"
	"herald/internal/base/recent"
	"herald/internal/channel/webhook"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/fallback"
	"herald/internal/membership"
	"herald/internal/operate/explain"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
	"herald/limiter"
	"herald/web"
)

// Server is the public HTTP server, as the operators see it.
type Server interface {
	// Readiness returns the error code and detail of GET /health/ready, "" if the node is
	// ready.
	Readiness() (code, detail string)
	// Counters returns what the server has counted since the start of the node.
	Counters() Counters
}

// Counters are the public server's.
type Counters struct {
	Started time.Time
	Refused map[string]uint64 // requests answered with an error, by status
	Tickets map[string]uint64 // requests with a resume ticket, by result
	Cookies map[string]uint64 // refused session cookies, by reason
	Panics  uint64            // recovered panics

	Rejected   uint64                // notifications, once for each recipient
	Overloaded uint64                // publishes refused because they would have waited too long
	Pipelined  uint64                // pipelined requests whose answers were delayed
	Resumes    histogram.Counts[int] // messages that returning clients had missed
}

// Limit is a rate limit, as the operators see it.
type Limit interface{ Stats() limiter.Stats }

// Deps are the parts whose counters are shown. Those marked optional may be nil.
type Deps struct {
	Server     Server
	Hub        *hub.Hub
	Broker     *broker.Broker
	Limits     map[string]Limit // by scope
	Redis      *redisinfo.Sampler
	Members    *membership.Membership // this node among the others; New registers what it answers them
	Warning    func() *Warning        // the last warning in this node's log; nil: there is none
	Webhooks   *webhook.Sender        // optional
	Fallback   *fallback.Fallback     // optional
	Latency    *Latency               // optional
	Broadcasts *broadcast.Broadcasts  // optional
	Explainer  *explain.Explainer
	Auth       *auth.Authenticator // checks API keys; optional
	Refusals   *limiter.Refusals   // counts unknown keys; optional

	Sending       func() *sendcontrol.State  // returns the pause of all nodes; optional
	Surging       func(context.Context) bool // reports that a flow has far more recipients than usual; optional
	ChannelLabels func() map[string]string   // returns the labels of custom channels, by name; optional
	WrongKey      func(client netip.Addr)    // is told of each request with an unknown API key; optional

	// Handle serves the routes of Modules that have Admin. It is server.Server.HandleAdmin. Optional.
	Handle func(module.Route, module.Request) (any, error)

	RedisCalls func() map[string]histogram.Counts[time.Duration]

	// Modules are the features whose metrics are exported.
	Modules []module.Module
}

// Options configures an Admin. The zero value works.
type Options struct {
	Listen  string          // the configured address; its host is accepted in Host headers
	Version string          // shown on the dashboard
	Keys    redisx.Keyspace // the dashboard names its prefix and database
	Log     *slog.Logger    // default: discarded
	Level   *slog.LevelVar  // Log's; /log-level shows and changes it

	// LoginRequired makes the figures need a key too. Pages, assets and /metrics stay open.
	LoginRequired bool

	// Keyless are the scopes of a request without a key. If there are any, such a request may also read profiles and
	// change the log level. This is for the demo, and for a listener that only this process can reach.
	Keyless auth.Scopes
}

// Admin is the operators' HTTP server.
type Admin struct {
	Deps
	o       Options
	http    http.Server
	history history

	ctx    context.Context // of the modules' handlers; ends with Shutdown
	cancel context.CancelFunc

	access     map[string]access                       // by pattern
	isFigure   map[string]bool                         // the patterns that need no key unless the login is required
	fromModule map[string]bool                         // the patterns of the modules' routes
	wrongKeys  recent.Map[[sha256.Size]byte, struct{}] // those that have been counted
}

// Limits on a connection. There is none on an answer: a profile takes as long as it was
// asked to.
const (
	headTimeout = 10 * time.Second // for a request's head
	idleTimeout = 75 * time.Second // between two requests
)

// New returns a server that does not listen yet. It answers the dashboards of other nodes even if
// it never does.
func New(d Deps, o Options) *Admin {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))

	a := &Admin{Deps: d, o: o, access: map[string]access{}, isFigure: map[string]bool{}, fromModule: map[string]bool{}}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	a.wrongKeys.Life = time.Minute
	a.wrongKeys.Most = 1000

	d.Members.Answer(figuresQuestion, a.answerFigures)
	a.http = http.Server{Handler: newHosts(o.Listen).only(a.guard(a.routes())), ReadHeaderTimeout: headTimeout, IdleTimeout: idleTimeout}

	return a
}

// routes returns the listener's routes. A route needs a key that may look users up, unless it says otherwise.
func (a *Admin) routes() *http.ServeMux {
	mux := http.NewServeMux()
	handle := func(needs access, pattern string, handler http.HandlerFunc) {
		a.access[pattern] = needs
		mux.HandleFunc(pattern, handler)
	}
	handleFigure := func(needs access, pattern string, handler http.HandlerFunc) {
		a.isFigure[pattern] = true
		handle(needs, pattern, handler)
	}

	handle(byAnyone, "GET /{$}", page)
	handle(byAnyone, "GET /user", userPage)
	handle(byAnyone, "GET /failures", failuresPage)
	handle(byAnyone, "GET /kinds", kindsPage)
	handle(byAnyone, "GET /assets/{name}", asset)
	handle(byAnyone, "GET /key.json", a.showKey)
	handle(byAnyone, "GET /metrics", metricsHandler(a.Deps).ServeHTTP)

	handleFigure(byDashboardKey, "GET /stats.json", a.stats)
	handleFigure(byDashboardKey, "GET /nodes.json", a.nodes)
	handleFigure(byDashboardKey, "GET /channels.json", a.channels)
	handleFigure(byDashboardKey, "GET /broadcasts.json", a.broadcasts)
	handleFigure(byUnscopedKey, "GET /log-level", a.showLevel)

	handle(byLookupKey, "GET /explain.json", a.explain)
	handle(byLookupKey, "POST /known.json", a.known)
	handle(byLookupKey, "GET /failures.json", a.failures)
	handle(byLookupKey, "GET /missed.json", a.missed)
	handle(byLookupKey, "POST /resend", a.resend)
	a.mountModules(mux)

	handle(byUnscopedKey, "PUT /log-level", a.setLevel)
	handle(byUnscopedKey, "GET /debug/pprof/", pprof.Index)
	handle(byUnscopedKey, "GET /debug/pprof/cmdline", programName)
	handle(byUnscopedKey, "GET /debug/pprof/profile", pprof.Profile)
	handle(byUnscopedKey, "GET /debug/pprof/symbol", pprof.Symbol)
	handle(byUnscopedKey, "GET /debug/pprof/trace", pprof.Trace)

	return mux
}

// programName is GET /debug/pprof/cmdline. It leaves out the arguments, because any of them may be a secret.
func programName(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, os.Args[0]) // an error means that the client has gone
}

// Serve answers requests on l until Shutdown, and then returns nil. Meanwhile it records the history of
// the dashboard's charts.
func (a *Admin) Serve(l net.Listener) error {
	if a.history.recording.CompareAndSwap(false, true) {
		ctx, stop := context.WithCancel(context.Background())
		var recorder sync.WaitGroup
		recorder.Go(func() { a.history.record(ctx, a.sample) })
		defer recorder.Wait()
		defer stop()
	}
	if err := a.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Shutdown stops the server. It cuts off requests that take longer than a second, such
// as a profile.
func (a *Admin) Shutdown(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	defer a.cancel()

	if err := a.http.Shutdown(ctx); err != nil {
		return a.http.Close()
	}
	return nil
}

// page is GET /: the dashboard.
func page(w http.ResponseWriter, _ *http.Request) { sendPage(w, web.Dashboard()) }

// kindsPage is GET /kinds?workspace=<id>&days=<n>: the figures by kind.
func kindsPage(w http.ResponseWriter, _ *http.Request) { sendPage(w, web.Kinds()) }

func sendPage(w http.ResponseWriter, body []byte) {
	h := w.Header()
	h.Set("Content-Security-Policy", web.CSP)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Cache-Control", "no-cache")
	_, _ = w.Write(body) // an error means that the browser has gone
}
