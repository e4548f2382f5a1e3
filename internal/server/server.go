// Package server is the gateway's HTTP side: routes, checks, handlers, the table of
// errors, and the upgrade of a request to a stream. Only this package imports Fiber.
package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"herald/auth"
	"herald/hub"
	"herald/internal/base/recent"
	"herald/internal/base/retry"
	"herald/internal/channel/push"
	"herald/internal/inbox/history"
	"herald/internal/live"
	"herald/internal/login"
	"herald/internal/net/tracing"
	"herald/internal/notify"
	"herald/internal/publishing"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream"
	"herald/internal/stream/transport"
	"herald/limiter"
)

// Deps are the parts of the gateway that the server puts on the network. All but
// those marked optional are required.
type Deps struct {
	Hub         *hub.Hub
	Broker      *broker.Broker
	Sessions    stream.Sessions // an api.SessionManager too, unless another program keeps them
	Auth        *auth.Authenticator
	Tokens      *auth.Verifier
	Tickets     *auth.Tickets
	Refused     *limiter.Refusals // credentials, by client address
	Connects    *limiter.Limiter  // by user
	Rate        *limiter.Rate     // of connects on this node
	VisitorRate *limiter.Rate     // the same for visitors
	Public      live.Public       // what visitors may watch; without it there are none
	DemoPublic  live.Public       // what visitors may watch on the demo's routes
	Schedule    *schedule.Scheduler
	Publisher   *publishing.Publisher
	Push        *push.Sender
	Live        *live.Store    // optional
	Watches     stream.Watches // required if clients watch live resources
	History     *history.Log   // nil: refusals are not remembered
	Logins      *login.Checker // nil without HERALD_AUTH_URL
	Logouts     Logouts        // nil: no token is rejected because of a logout

	// LogOutErased is the first step of an erasure. Optional.
	LogOutErased api.ErasureLogout
	// Written returns to which devices of a user a notification was written, and when, as far as the
	// nodes remember. Optional.
	Written func(ctx context.Context, userID string, id notify.ID) map[string]time.Time
	// StepOutcomes returns a word for each channel of a notification's fallback: "pending", "sent", or the timeline's
	// reason why nothing was sent. Only the demo uses it. Optional.
	StepOutcomes func(ctx context.Context, userID string, id notify.ID) (map[string]string, error)

	// Modules are the features whose routes, health and erasure are served; the caller runs and closes
	// them.
	Modules []module.Module
}

// Logouts knows which tokens were logged out; see logouts.Store.
type Logouts interface {
	// CheckUser fails with auth.ErrCredentials if a token was logged out, and with another error if that is unknown.
	CheckUser(ctx context.Context, p auth.Principal) error
	// CheckBackend is CheckUser for a backend's route. It fails only with auth.ErrCredentials.
	CheckBackend(ctx context.Context, p auth.Principal) error
	// Recent returns the logouts that this node has learned of lately. It never blocks.
	Recent(userID string) auth.Logout
}

// Options configures a Server. The zero value works.
type Options struct {
	Cookie         string          // the session cookie's name; default sid
	Origins        auth.Origins    // besides the request's own host
	TrustedProxies limiter.Proxies // whose X-Forwarded, Forwarded and PROXY protocol headers are trusted; default none
	ProxyProtocol  bool            // trusted proxies begin each connection with a PROXY protocol header
	TLS            *tls.Config     // for connections over TCP; default: no TLS
	Ping           time.Duration   // ping interval that hello tells clients; default 25 s
	SessionCheck   time.Duration   // interval at which another program's sessions are looked up again; default 30 s
	Demo           bool            // anyone may log in as anyone
	DemoLocalOnly  bool            // the demo's routes reject requests from other machines, also through a proxy
	DashboardURL   string          // the demo page links it; default: no link
	Goroutines     bool            // a goroutine for each stream instead of event loops
	LogRequests    bool            // log a line for each request
	Tracer         *tracing.Tracer // of requests to publish; default: none is traced
	UserRequests   limiter.Limit   // of a user to the own API on this node; default: no limit
	Version        string          // shown in health
	Log            *slog.Logger    // default: discarded

	IgnoredParameters []string // query parameters that a backend's write may have although its route does not read them
}

// Server is the gateway's HTTP side.
type Server struct {
	Deps
	o   Options
	app *fiber.App

	features       []module.Module
	providerRoutes []route

	// Streams serves the WebSocket and event-stream connections. Its Run must be called.
	Streams *stream.Streams

	ctx    context.Context // ends with Shutdown, and every handler's calls to Redis with it
	cancel context.CancelFunc
	engine *transport.Engine
	bulk   *bulk

	connects *connects

	late    chan struct{}  // holds a token for each request that waits for its session; never closed
	returns *limiter.Local // connects by resume ticket, by user; Connects counts the others
	own     *limiter.Local // what users ask of their own API and in their streams, by user
	readers readers

	started time.Time
	panics  atomic.Uint64
	proxies proxies
	doubted doubtedNames
	outage  redisx.Throttle // of log lines

	errorCounts    errorCounts
	rejected       atomic.Uint64 // notifications; see rejected.go
	overloaded     atomic.Uint64 // publishes that would have waited too long
	arrivals       atomic.Uint64 // see Arrivals
	pipelined      atomic.Uint64 // pipelined requests that fair has delayed
	ticketCounts   ticketCounts
	cookieRefusals *cookieRefusals
	wrongKeys      *wrongKeys
	unreadLog      redisx.Throttle
	sharedLog      redisx.Throttle

	// backendBodies says for each request with a large body whether a backend has sent it. fasthttp clears the headers
	// of a chunked body that is too large, before it calls the error handler.
	backendBodies recent.Map[*fasthttp.RequestHeader, bool]

	auditedReads recent.Map[[2]string, bool] // by the reader's name and the user's ID

	leaving atomic.Bool // BeginDrain was called
}

// Limits on a request, before its sender is known.
const (
	maxBody        = 1 << 20          // bytes of a request's body
	maxHead        = 32 << 10         // bytes of a request's head: a JWT of 16 KiB and cookies fit
	readTimeout    = 10 * time.Second // for a request's head and body
	writeTimeout   = 10 * time.Second // for an answer
	idleTimeout    = 75 * time.Second // of a keep-alive connection: more than nginx's 60
	maxConcurrency = 256 << 10        // connections
)

// New returns a server that does not listen yet. Its event loops run; Shutdown
// ends them.
func New(d Deps, o Options) (*Server, error) {
	o.Cookie = cmp.Or(o.Cookie, "sid")
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	s := &Server{
		Deps: d, o: o, features: append(slices.Clip(d.Modules), api.Erasure(d.Broker, d.Modules, d.LogOutErased)), started: time.Now(), cookieRefusals: newCookieRefusals(),
		auditedReads: recent.Map[[2]string, bool]{Life: time.Minute, Most: 10_000},
		late:         make(chan struct{}, maxLate), returns: limiter.NewLocal(d.Connects.Limit()), own: limiter.NewLocal(o.UserRequests),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.wrongKeys = &wrongKeys{ctx: s.ctx, log: o.Log}
	s.backendBodies.Life = readTimeout
	s.unreadLog.Every = time.Minute
	s.sharedLog.Every = time.Minute
	so := stream.Options{Ping: o.Ping, SessionCheck: o.SessionCheck, Ticket: d.Tickets.Issue, Contact: s.contact, Turn: s.own.Wait, Charge: s.chargeRead, History: d.History, Log: o.Log, Panicked: s.panicked}
	if d.Logouts != nil {
		so.RecentLogout = func(userID string) time.Time { return d.Logouts.Recent(userID).Cutoff }
		so.CheckLogout = s.checkLogout
	}
	if d.Logins != nil {
		so.CheckLogin = api.CheckLogin(d.Logins, d.Push)
		so.LoginChecks = d.Logins.Share()
	}
	s.Streams = stream.New(stream.Deps{Hub: d.Hub, Bus: d.Broker.Bus(), Boxes: d.Broker.Boxes(), Tokens: d.Tokens, Sessions: d.Sessions, Watches: d.Watches}, so)
	s.app = fiber.New(fiber.Config{
		StrictRouting: true, CaseSensitive: true,
		// A buffer is held only while a request is read, not by idle connections.
		BodyLimit: maxBody, ReadBufferSize: maxHead, ReduceMemoryUsage: true, Concurrency: maxConcurrency,
		ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout,
		DisablePreParseMultipartForm: true, DisableStartupMessage: true, DisableDefaultContentType: true,
		ErrorHandler: s.fail,
	})
	s.app.Server().NoDefaultServerHeader = true
	s.app.Server().HeaderReceived = s.bodyLimit
	s.app.Server().Logger = fasthttpLog{o.Log}
	s.app.Server().ErrorHandler = s.lingering(s.loggedUnparsed(s.app.Server().ErrorHandler))
	if err := s.routes(); err != nil {
		return nil, err
	}
	s.app.Server().Handler = s.fair(s.logged(s.front(s.app.Handler())))
	var err error
	if s.engine, err = transport.NewEngine(transport.Options{Goroutines: o.Goroutines, Panicked: func(v any) { s.panicked("stream", v) }}); err != nil {
		return nil, err
	}
	s.connects = newConnects(s)
	s.bulk, err = newBulk(s)
	return s, err
}

// Serve answers on l until Shutdown, and closes l. It returns nil after Shutdown. It may be
// called for several listeners at once.
func (s *Server) Serve(l net.Listener) error {
	l, err := transport.Listen(l)
	if err != nil {
		return err
	}
	secure := s.o.TLS != nil && l.Addr().Network() == "tcp" // the peer on a Unix socket is a program of this machine
	plain := !secure && !s.o.ProxyProtocol && !s.o.Goroutines
	if plain {
		transport.DeferAccept(l)
	}
	l = patient{countingListener{l, &s.arrivals}, s.o.Log, &redisx.Throttle{}}
	if s.o.ProxyProtocol {
		l = &proxyListener{Listener: l, server: s}
	} else if plain {
		l = newHandshakes(l, s)
	}
	if secure {
		l = transport.Secure(l, s.o.TLS)
	}
	l = closedOnce{l, sync.OnceValue(l.Close)}
	defer context.AfterFunc(s.ctx, func() { _ = l.Close() })() // fasthttp misses a Shutdown that came before this call
	return s.app.Listener(l)
}

// closedOnce is a listener that may be closed several times.
type closedOnce struct {
	net.Listener
	close func() error
}

// Close implements net.Listener.
func (l closedOnce) Close() error { return l.close() }

// BeginDrain makes /health/ready answer 503, draining, so that load balancers stop to send
// clients. Everything is still served, but each HTTP connection closes after its next
// answer. Then drain the hub, which refuses new streams, and call Shutdown.
func (s *Server) BeginDrain() { s.leaving.Store(true) }

// Shutdown stops listening, waits for running requests and streams until ctx ends, and
// stops the event loops. Drain the hub first.
func (s *Server) Shutdown(ctx context.Context) error {
	s.BeginDrain()
	s.bulk.close()
	err := errors.Join(s.app.ShutdownWithContext(ctx), s.bulk.wait(ctx))
	s.cancel()
	err = errors.Join(err, s.Streams.Close(ctx))
	s.engine.Stop()
	return err
}

// patient is a listener that retries Accept.
type patient struct {
	net.Listener
	log *slog.Logger
	due *redisx.Throttle
}

// Accept retries with backoff until the listener is closed. fasthttp stops at the first
// error, also when the process is only out of file descriptors.
func (l patient) Accept() (net.Conn, error) {
	backoff := retry.Backoff{Initial: 5 * time.Millisecond, Max: time.Second}
	for attempt := 1; ; attempt++ {
		c, err := l.Listener.Accept()
		if err == nil || errors.Is(err, net.ErrClosed) {
			return c, err
		}

		if l.due.Allow() {
			l.log.Warn("no connection can be accepted", "error", err)
		}
		time.Sleep(backoff.Delay(attempt))
	}
}

// fasthttpLog passes fasthttp's messages on, at debug level: fasthttp logs every client
// that sent half a request.
type fasthttpLog struct{ log *slog.Logger }

func (l fasthttpLog) Printf(format string, args ...any) {
	l.log.Debug("http", "event", redact(format, args))
}
