package redisx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// ErrNoPrimary means that no Sentinel has named the primary yet.
var ErrNoPrimary = errors.New("the Sentinels name no primary")

// primary follows the primary that the Sentinels name. It asks each of them once a second, when one reports a
// failover, and when a write needs fresh replies. So one that hangs, or is cut off from the others, delays nothing.
// The newest configuration counts (config-epoch).
//
// go-redis's FailoverClient asks one Sentinel, and only while it dials. It leaves subscriptions
// where they are, and its Dialer cannot tell a Sentinel's connection from a server's.
type primary struct {
	// Static after construction.
	c    *Connector
	stop context.CancelFunc
	work sync.WaitGroup
	news []chan struct{} // one for each Sentinel; a token makes ask repeat its request

	once sync.Once            // of closing asked
	held atomic.Pointer[hold] // nil unless commands wait for a new primary

	mu      sync.Mutex
	answers []answer      // guarded by mu: the last one of each Sentinel
	addr    string        // guarded by mu; "" until a Sentinel has named it
	asked   chan struct{} // closed when a Sentinel has named the primary, or all have answered
}

// answer is what a Sentinel said last.
type answer struct {
	addr  string
	epoch int64
	at    time.Time // zero: it has named no primary
	err   error     // why not; nil if it did

	failingOver     bool // it is replacing addr
	unreachable     bool // addr has not replied to its pings for helloPeriod
	replicas        int  // the replicas that it knows, also those that are down
	otherSentinels  int  // the Sentinels that it knows, also those that are down
	unequalReplicas int  // see SentinelReports.unequalReplicas
}

const (
	askEvery = time.Second
	outdated = 5 * askEvery // age from which an answer is ignored
)

func follow(c *Connector) *primary {
	ctx, stop := context.WithCancel(context.Background())
	p := &primary{c: c, stop: stop, answers: make([]answer, len(c.t.Addrs)), asked: make(chan struct{})}
	for i, addr := range c.t.Addrs {
		sentinel, news := c.sentinel(addr), make(chan struct{}, 1)
		p.news = append(p.news, news)
		p.work.Go(func() { p.listen(ctx, sentinel, news) }) // both until Connector.Close, which waits
		p.work.Go(func() { p.ask(ctx, i, sentinel, news) })
	}
	return p
}

func (p *primary) close() {
	p.stop()
	p.work.Wait()
}

// ask asks one Sentinel until ctx ends, and then closes its client.
func (p *primary) ask(ctx context.Context, i int, sentinel *redis.SentinelClient, news <-chan struct{}) {
	defer func() { _ = sentinel.Close() }()
	tick := time.NewTicker(askEvery)
	defer tick.Stop()

	var unequal int
	var unequalAt time.Time
	for {
		a := p.c.askSentinel(ctx, sentinel)
		if a.err == nil && time.Since(unequalAt) > askEvery/2 {
			unequal, unequalAt = p.c.readUnequalReplicas(ctx, sentinel), time.Now()
		}
		a.unequalReplicas = unequal
		p.hear(i, a)

		Sleep(ctx, askGap)
		select {
		case <-tick.C:
		case <-news:
		case <-ctx.Done():
			return
		}
	}
}

func (c *Connector) sentinel(addr string) *redis.SentinelClient {
	o := Configure(&redis.Options{Addr: addr, CredentialsProvider: c.sentinelLogin, PoolSize: 1}, c.o.Timeout)
	o.Dialer = c.server(addr).Dialer(c.connect)
	return redis.NewSentinelClient(o)
}

func (c *Connector) askSentinel(ctx context.Context, sentinel *redis.SentinelClient) (a answer) {
	ctx, cancel := context.WithTimeout(ctx, dialFactor*c.o.Timeout)
	defer cancel()

	asked := time.Now()
	// This one knows a new primary before SENTINEL MASTER does.
	addr, err := sentinel.GetMasterAddrByName(ctx, c.t.Primary).Result()
	if errors.Is(err, redis.Nil) {
		err = fmt.Errorf("they do not know %q", c.t.Primary)
	}
	if err != nil || len(addr) != 2 {
		return answer{err: errors.Join(err)}
	}

	state, err := sentinel.Master(ctx, c.t.Primary).Result()
	if err != nil && !IsReply(err) { // an ACL may forbid it
		return answer{err: err}
	}

	a = answer{addr: net.JoinHostPort(addr[0], addr[1]), at: asked}
	a.replicas, _ = strconv.Atoi(cmp.Or(state["num-slaves"], "1"))
	a.otherSentinels, _ = strconv.Atoi(state["num-other-sentinels"])
	a.epoch, _ = strconv.ParseInt(state["config-epoch"], 10, 64)

	// Until a failover ends, state describes the old primary.
	if state["ip"] == addr[0] && state["port"] == addr[1] {
		silence, _ := strconv.ParseInt(state["last-ok-ping-reply"], 10, 64)
		a.unreachable = silence > helloPeriod.Milliseconds()
		a.failingOver = strings.Contains(state["flags"], "failover_in_progress")
	}

	return a
}

// hear records an answer. If there is a new primary, it closes the connections to others.
// Nobody sees the new address before they are closed, or a reply of the old primary would pass for one of the new.
func (p *primary) hear(i int, a answer) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if a.err != nil {
		p.answers[i].err = a.err
	} else {
		p.answers[i] = a
	}
	before := p.addr
	p.addr = newest(p.answers, before, time.Now())
	now := p.addr
	silent := slices.ContainsFunc(p.answers, func(a answer) bool { return a.at.IsZero() && a.err == nil })
	if now != "" || !silent {
		p.once.Do(func() { close(p.asked) })
	}
	if now != before {
		p.c.disconnect(func(l *link) bool { return l.addr != now })
		p.release()
	}
}

// newest returns the address of the newest configuration; among equal ones, present if it is
// one of them. Without answers it stays present.
func newest(answers []answer, present string, now time.Time) string {
	addr, epoch := present, int64(-1)
	for _, a := range answers {
		if a.at.IsZero() || now.Sub(a.at) > outdated {
			continue
		}
		if a.epoch > epoch || a.epoch == epoch && a.addr == present {
			addr, epoch = a.addr, a.epoch
		}
	}
	return addr
}

// address returns the primary's host:port. At first it waits for the Sentinels' answers.
func (p *primary) address(ctx context.Context) (string, error) {
	select {
	case <-p.asked:
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.addr != "" {
		return p.addr, nil
	}
	err := ErrNoPrimary
	for _, a := range p.answers {
		if a.err != nil {
			err = fmt.Errorf("%w: %w", ErrNoPrimary, a.err)
		}
	}
	return "", err
}

// SentinelState is what one Sentinel says.
type SentinelState struct {
	Addr    string
	Primary string // host:port
	Err     error  // why it names no primary
	Quorum  error  // why the Sentinels could replace no primary now; nil if they could
}

// Sentinels asks each Sentinel, one after the other.
func (c *Connector) Sentinels(ctx context.Context) (states []SentinelState) {
	if c.t.Shape != Sentinel {
		return nil
	}
	for _, addr := range c.t.Addrs {
		sentinel := c.sentinel(addr)
		a := c.askSentinel(ctx, sentinel)
		s := SentinelState{Addr: addr, Primary: a.addr, Err: a.err}
		if a.err == nil {
			s.Quorum = sentinel.CkQuorum(ctx, c.t.Primary).Err()
		}
		_ = sentinel.Close()
		states = append(states, s)
	}
	return states
}
