// Package app builds and runs a whole gateway. features.go lists its parts, and each part has a file
// with its settings, their checks and its module.
//
// The package has no process-wide state and reads no environment, so a test can run several gateways
// in one process (internal/testing/apptest).
package app

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/auth"
	"herald/hub"
	"herald/internal/app/config"
	"herald/internal/base/capacity"
	"herald/internal/base/random"
	"herald/internal/channel/email/bounces"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/channel/mobile"
	"herald/internal/channel/push"
	"herald/internal/channel/webhook"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/sourcestats"
	"herald/internal/fallback"
	"herald/internal/inbox/history"
	"herald/internal/inbox/resources"
	"herald/internal/live"
	"herald/internal/live/watch"
	"herald/internal/login"
	"herald/internal/login/logouts"
	"herald/internal/membership"
	"herald/internal/net/tracing"
	"herald/internal/operate/bodies"
	"herald/internal/operate/explain"
	"herald/internal/operate/retention"
	"herald/internal/publishing"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/queue/due"
	"herald/internal/recipients"
	"herald/internal/recipients/topics"
	"herald/internal/recipients/workspaces"
	"herald/internal/redis/box"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server"
	"herald/internal/server/admin"
	"herald/internal/server/api/module"
	"herald/internal/stream/presence"
	"herald/internal/stream/quiet"
	"herald/patterns/lock"
)

// Options are what the process provides to a gateway. The zero value works.
type Options struct {
	Log     *slog.Logger // its level should be Config.Level; default: discarded
	Version string       // shown in /health, the log and the dashboard

	// NewTracer returns the tracer of a node, or nil. The gateway closes it. Default: no traces.
	NewTracer func(node string, log *slog.Logger) (*tracing.Tracer, error)
	// Sockets returns the sockets that systemd has passed. Default: none.
	Sockets func() []*os.File
	// DataChanged is told each state of the Redis of HERALD_DATA, and must not block. Optional.
	DataChanged func(box.State)

	visiting bool // see CommandGateway
}

// Gateway is one node. Its fields are static after New.
type Gateway struct {
	cfg     *Config
	o       Options
	log     *slog.Logger
	node    string // unique name of this node, random
	modules []module.Module
	closed  sync.Once
	warning atomic.Pointer[admin.Warning] // the last one in the log

	// What features provide to other features.
	dataLock      *box.Lock      // nil without HERALD_DATA
	dataFailed    <-chan error   // box.Server.Failed; nil without HERALD_DATA
	dataGuard     redis.Hook     // box.Server.Guard; nil without HERALD_DATA
	listeners     []net.Listener // of HERALD_LISTEN
	adminListener net.Listener   // nil if off
	certificate   certificate
	tracer        *tracing.Tracer // may be nil
	history       *history.Log
	budget        time.Duration // timeout of one call to Redis
	connector     *redisx.Connector
	commands      redis.UniversalClient
	shared        *redisx.Client                          // commands, with calls of concurrent connections sent together
	keys          redisx.Keyspace                         // names of all keys and channels
	conditions    redisinfo.Conditions                    // of the check at startup; 0 if it did not need to know
	lookups       map[string]func() (hits, misses uint64) // by cache
	locks         *lock.Locker
	members       *membership.Membership
	limits        limits
	webhooks      *webhook.Sender // nil without HERALD_WEBHOOK_URL
	broker        *broker.Broker
	workspaces    *workspaces.Store
	sending       *sendcontrol.Store
	flows         *sourcestats.Counter
	topics        *topics.Store
	things        *resources.Store
	emails        *emailcontent.Store
	bodies        *bodies.Sweeper
	hub           *hub.Hub
	repairer      *broker.Repairer
	waker         *quiet.Waker
	latency       *admin.Latency
	presence      *presence.Tracker
	live          *live.Store
	livePublic    live.Public // HERALD_LIVE_PUBLIC, and the demo's resource if there is a demo
	watches       *watch.Dispatcher
	directory     *recipients.Directory // nil without HERALD_RECIPIENTS_URL
	sessions      sessionStore
	logins        *login.Checker // nil without HERALD_AUTH_URL
	jwks          []*auth.JWKS   // of HERALD_JWKS_URL and HERALD_OIDC_ISSUER
	credentials   *credentials
	resume        *auth.Tickets
	logouts       *logouts.Store
	push          *push.Sender
	bounces       *bounces.Store
	sender        string // the address of HERALD_EMAIL_FROM, if it is set
	phones        *mobile.Channel
	publisher     *publishing.Publisher
	schedule      *schedule.Scheduler
	broadcasts    *broadcast.Broadcasts
	fallback      *fallback.Fallback
	troubled      chan struct{} // capacity 1; never closed
	ceilings      *capacity.Watcher
	sampler       *redisinfo.Sampler
	keeper        *retention.Enforcer // nil with the embedded Redis
	explainer     *explain.Explainer
	server        *server.Server
	reloader      *config.Reloader
	admin         *admin.Admin // also answers other nodes, so it exists without a listener

	// For a node that starts before it knows its retention; see settler.
	blocker  blocker
	policy   atomic.Pointer[retention.Policy] // see retention
	record   *retention.Record                // nil if it could not be read at the start
	rejected chan error                       // gets an error that stopsTheGateway; capacity 1; never closed

	stopped bool // Run has shut the server down

	dataServer atomic.Pointer[box.Server] // for the log; nil without HERALD_DATA

	lastLoss atomic.Pointer[module.Incident] // nil until Redis is found empty or set back
}

// New opens the listeners and builds all features. The caller must call Close.
func New(cfg *Config, o Options) (*Gateway, error) {
	g := &Gateway{cfg: cfg, o: o, node: random.Hex(8), history: &history.Log{}, lookups: map[string]func() (uint64, uint64){}}
	g.troubled = make(chan struct{}, 1)
	g.rejected = make(chan error, 1)

	handler := slog.DiscardHandler
	if o.Log != nil {
		handler = o.Log.Handler()
	}
	g.log = slog.New(diskLog{warned{handler, &g.warning}, &g.dataServer})

	for _, f := range cfg.features {
		m, err := f.Module(g)
		g.add(m)
		if err != nil {
			g.Close()
			return nil, err
		}
	}

	return g, nil
}

// add adds a module. A feature calls it if it has more than one.
func (g *Gateway) add(m module.Module) { g.modules = append(g.modules, m) }

// notify calls a part of each module that has it.
func (g *Gateway) notify(part func(module.Module) func()) {
	for _, m := range g.modules {
		if f := part(m); f != nil {
			f()
		}
	}
}

// Run serves until ctx ends, then drains and stops; see drainTimes. It returns nil after a clean stop.
// It may be called once.
func (g *Gateway) Run(ctx context.Context) error {
	g.log.Info("listening", "addr", g.publicText(), "admin", cmp.Or(g.AdminAddr(), "off"), "version", g.o.Version)

	work, stopWork := context.WithCancel(context.WithoutCancel(ctx))
	claiming, stopClaiming := context.WithCancelCause(work)
	var background, sending sync.WaitGroup
	for _, m := range g.modules {
		if m.Run != nil {
			background.Go(func() { g.runAfterLoading(work, !m.Local, m.Run) })
		}
		if m.Send != nil {
			sending.Go(func() { g.runAfterLoading(claiming, !m.Local, m.Send) })
		}
	}
	defer background.Wait()
	defer stopWork()
	defer sending.Wait() // first, because what is sent is still recorded

	failed := make(chan error, len(g.listeners)+1)
	var serving sync.WaitGroup
	for _, l := range g.listeners {
		serving.Go(func() { failed <- g.server.Serve(l) })
	}
	if g.adminListener != nil {
		serving.Go(func() { failed <- g.admin.Serve(g.adminListener) })
	}
	defer serving.Wait()

	var err error
	select {
	case <-ctx.Done():
	case err = <-g.rejected:
	case err = <-g.dataFailed:
	case err = <-failed:
		err = errors.Join(errors.New("a listener stopped"), err)
	}
	delay, within := g.drainTimes(context.Cause(ctx))
	stopClaiming(due.Drain{Until: time.Now().Add(delay + within)})
	return errors.Join(err, g.stop(delay, within))
}

// Close releases everything that New has opened. Call it after Run has returned, or instead of Run.
// Further calls do nothing.
func (g *Gateway) Close() {
	g.closed.Do(func() {
		for _, m := range slices.Backward(g.modules) {
			if m.Close != nil {
				m.Close()
			}
		}
	})
}

// Log returns the gateway's logger. The dashboard shows its last warning.
func (g *Gateway) Log() *slog.Logger { return g.log }
