package redisx

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
)

// ConnectOptions configures a Connector. The zero value works.
type ConnectOptions struct {
	Timeout  time.Duration // of one call; default 300 ms. A new connection may take five times as long, TLS included
	Wait     time.Duration // how much longer an answer may take that waits for replicas; default 0
	PoolSize int           // the most connections of a client to one server, unless the URL has pool_size; default 64

	// Credentials returns a Topology whose users and passwords replace the Connector's. It is called
	// for each new connection, so that they may change. After an error the last good ones are used.
	// Default: they never change.
	Credentials func() (Topology, error)

	// TLS returns the settings of a connection with TLS. It is called for each, so that files
	// may change. Without ServerName the certificate must be for the host that is dialled.
	// Default: the authorities that this machine trusts.
	TLS func() (*tls.Config, error)
	// TCP takes over each TCP connection before TLS. Default: it stays as it is.
	TCP func(*net.TCPConn) (net.Conn, error)
}

// Connector makes the clients of one Redis, whatever its Topology. All of them share what is
// known of its servers: which is the primary, and which refuse connections (Dials). A Connector
// must be closed after its clients.
type Connector struct {
	// Static after construction.
	t       Topology
	o       ConnectOptions
	primary *primary // nil without Sentinels

	reread atomic.Pointer[Topology] // the last result of ConnectOptions.Credentials

	mu      sync.Mutex
	servers map[string]*Dials  // guarded by mu; by address
	open    map[*link]struct{} // guarded by mu
	last    string             // guarded by mu: the server that was last subscribed to, in a cluster
	reset   Throttle
	warm    warmer
	calls   calls
}

const defaultPoolSize = 64

// link is an open connection.
type link struct {
	net.Conn
	addr       string
	subscribes bool
}

// NewConnector returns a connector. With Sentinels it begins to ask them for the primary.
func NewConnector(t Topology, o ConnectOptions) *Connector {
	o.Timeout = cmp.Or(o.Timeout, 300*time.Millisecond)
	o.PoolSize = cmp.Or(t.pool.PoolSize, o.PoolSize, defaultPoolSize)
	c := &Connector{t: t, o: o, servers: map[string]*Dials{}, open: map[*link]struct{}{}}
	if t.Shape == Sentinel {
		c.primary = follow(c)
	}
	return c
}

// Close stops asking the Sentinels. It closes no client.
func (c *Connector) Close() {
	if c.primary != nil {
		c.primary.close()
	}
}

// Client returns a client for commands. It repeats no write, and with Sentinels it follows
// the primary. The caller must close it.
func (c *Connector) Client() redis.UniversalClient {
	if c.t.Shape == Cluster {
		return c.clusterClient()
	}
	o := c.options(false)
	o.Addr = c.t.Addrs[0]
	return c.guarded(o)
}

func (c *Connector) guarded(o *redis.Options) *redis.Client {
	rdb := redis.NewClient(o)
	rdb.AddHook(guard{c, rdb})
	c.warm.add(rdb)
	return rdb
}

// Subscriber returns the options of a client that subscribes: at the primary, or at any server
// of a cluster, which passes on what is published on the others. After each failure it tries
// the next one. With another Addr in the options a client subscribes at that server of the
// cluster. name is the client name in CLIENT LIST.
func (c *Connector) Subscriber(name string) *redis.Options {
	o := c.options(true)
	if o.Addr = c.t.Addrs[0]; c.t.Shape == Cluster {
		o.Addr = anyServer
	}
	// Options.ClientName would refuse to connect for a user without CLIENT SETNAME.
	o.OnConnect = func(ctx context.Context, cn *redis.Conn) error {
		_ = cn.ClientSetName(ctx, name).Err()
		return nil
	}
	return o
}

// options are those of a client of one data server.
func (c *Connector) options(subscribes bool) *redis.Options {
	o := c.t.pool
	o.Network, o.DB, o.CredentialsProvider = "", c.t.DB, c.login
	o.TLSConfig = nil // dial sees to it
	Configure(&o, c.o.Timeout)
	o.ReadTimeout += c.o.Wait // calls that do not wait for replicas have shorter contexts
	o.PoolSize = c.o.PoolSize
	o.MinIdleConns = 0 // Dials judges a connection when it is used
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		switch {
		case c.t.Shape == Sentinel:
			var err error
			if addr, err = c.primary.address(ctx); err != nil {
				return nil, err
			}
		case addr == anyServer:
			addr = c.nextServer()
		}
		return c.dial(ctx, network, addr, subscribes)
	}
	return &o
}

// dial connects to one server.
func (c *Connector) dial(ctx context.Context, network, addr string, subscribes bool) (net.Conn, error) {
	conn, err := c.server(addr).Dialer(c.connect)(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	l := &link{conn, addr, subscribes}
	conn.(interface{ onClose(func()) }).onClose(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.open, l)
	})
	c.mu.Lock()
	c.open[l] = struct{}{}
	c.mu.Unlock()

	if c.primary != nil && c.SentinelReports(false).primary != addr { // it changed during the dial
		_ = conn.Close()
		return nil, net.ErrClosed
	}

	return conn, nil
}

// server returns what limits the dials to a server.
func (c *Connector) server(addr string) *Dials {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := c.servers[addr]
	if d == nil {
		d = new(Dials)
		c.servers[addr] = d
	}
	return d
}

func (c *Connector) connect(ctx context.Context, network, addr string) (net.Conn, error) {
	began := time.Now()
	conn, err := c.connectOnce(ctx, network, addr)
	if err == nil && time.Since(began) > c.o.Timeout/distant {
		c.warm.begin(c.o.Timeout)
	}
	return conn, err
}

func (c *Connector) connectOnce(ctx context.Context, network, addr string) (net.Conn, error) {
	dialer := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 5 * time.Second, Count: 3}}
	conn, err := dialer.DialContext(ctx, network, addr)
	if tcp, ok := conn.(*net.TCPConn); ok && err == nil && c.o.TCP != nil {
		conn, err = c.o.TCP(tcp)
	}
	if err != nil || !c.t.TLS {
		return conn, err
	}
	secure, err := c.secure(ctx, conn, addr)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	if raw, ok := conn.(syscall.Conn); ok {
		return checkedTLS{secure, raw}, nil
	}
	return secure, nil
}

// checkedTLS lets the pool check the socket under an idle TLS connection, which go-redis does not do
// by itself. Redis sends its session tickets before its first reply, so anything that arrives later
// without a request is the end of the connection: an idle timeout, or a restart.
type checkedTLS struct {
	net.Conn
	socket syscall.Conn
}

// SyscallConn implements syscall.Conn.
func (c checkedTLS) SyscallConn() (syscall.RawConn, error) { return c.socket.SyscallConn() }

func (c *Connector) secure(ctx context.Context, conn net.Conn, addr string) (net.Conn, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.o.TLS != nil {
		var err error
		if config, err = c.o.TLS(); err != nil {
			return nil, err
		}
	}
	config.InsecureSkipVerify = config.InsecureSkipVerify || c.t.SkipVerify
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(addr)
	}
	secure := tls.Client(conn, config)
	return secure, secure.HandshakeContext(ctx)
}

// leaveReplica closes the connections for commands, because the server has become a replica.
// The next ones may lead to another server: the primary that the Sentinels name, or that the
// name of the host now means. A subscription that is left behind hears no canary, and is
// renewed.
func (c *Connector) leaveReplica() {
	if c.reset.Allow() {
		c.disconnect(func(l *link) bool { return !l.subscribes })
	}
}

// disconnect closes the connections that match. Calls on them fail.
func (c *Connector) disconnect(match func(*link) bool) {
	c.mu.Lock()
	var list []*link
	for l := range c.open {
		if match(l) {
			list = append(list, l)
		}
	}
	c.mu.Unlock()
	for _, l := range list {
		_ = l.Close()
	}
}

// guard is a hook that holds commands while the Sentinels replace the primary, and leaves a
// server that refuses a write as a replica.
type guard struct {
	c   *Connector
	rdb *redis.Client
}

func (g guard) pass(ctx context.Context) error {
	if g.c.primary == nil {
		return nil
	}
	return g.c.primary.pass(ctx)
}

func (g guard) see(ctx context.Context, err error) error {
	switch {
	case err != nil && redis.IsReadOnlyError(err):
		g.c.leaveReplica()
	case !isWarming(ctx):
		g.c.warm.keepSpare(g.rdb)
	}
	return err
}

// DialHook implements redis.Hook.
func (guard) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessHook implements redis.Hook.
func (g guard) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if err := g.pass(ctx); err != nil {
			cmd.SetErr(err)
			return err
		}
		began := time.Now()
		err := next(ctx, cmd)
		g.c.calls.add(cmd, time.Since(began))
		return g.see(ctx, err)
	}
}

// ProcessPipelineHook implements redis.Hook.
func (g guard) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if err := g.pass(ctx); err != nil {
			for _, cmd := range cmds {
				cmd.SetErr(err)
			}
			return err
		}
		began := time.Now()
		err := next(ctx, cmds)
		g.c.calls.add(cmds[0], time.Since(began))
		if err != nil && firstError(cmds) == nil { // go-redis sets none if a Sentinel answered with an error
			for _, cmd := range cmds {
				cmd.SetErr(err)
			}
		}
		return g.see(ctx, err)
	}
}
