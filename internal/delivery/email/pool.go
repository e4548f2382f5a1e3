package email

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"
)

// idleTime is how long an unused connection stays open, and at most twice that.
const idleTime = 15 * time.Second

// The first and the longest pause. Each further failure doubles it. A rejection needs the operator, and
// providers lock an account after many failed logins, so its pauses are longer.
const (
	firstOutagePause, longestOutagePause     = time.Second, 30 * time.Second
	firstRejectedPause, longestRejectedPause = 5 * time.Second, 5 * time.Minute
)

var errPaused = errors.New("e-mail is paused")

// pool has a node's connections, and pauses while the server cannot be used.
type pool struct {
	server  Server
	log     *slog.Logger
	now     func() time.Time
	dialing chan struct{} // held during a dial, so that a wrong password is tried once and not for each message

	mu     sync.Mutex
	idle   []*connection // the most recently used last
	until  time.Time     // of the pause
	pause  time.Duration // 0: the server has worked since the last pause
	status int           // that caused the pause
	stats  Stats
}

// paused returns the rest of the pause, and the reply code that caused it.
func (p *pool) paused() (rest time.Duration, status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(p.until.Sub(p.now()), 0), p.status
}

// get returns a connection that works. The caller must pass it to put, or close it.
func (p *pool) get(ctx context.Context) (*connection, error) {
	for c := p.take(); c != nil; c = p.take() {
		if c.do(ctx, pingTimeout, c.smtp.Noop) == nil {
			return c, nil
		}
		_ = c.raw.Close()
	}
	select {
	case p.dialing <- struct{}{}:
		defer func() { <-p.dialing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if rest, _ := p.paused(); rest > 0 {
		return nil, errPaused
	}
	c, err := p.server.dial(ctx)
	if err == nil {
		p.count(func(s *Stats) { s.Connections++ })
	} else if ctx.Err() == nil {
		p.fail(err)
	}
	return c, err
}

func (p *pool) take() (c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		c, p.idle = p.idle[last], p.idle[:last]
	}
	return c
}

// put takes back a connection on which the server has accepted the sender.
func (p *pool) put(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.used = p.now()
	if p.idle = append(p.idle, c); p.pause != 0 && !c.used.Before(p.until) {
		p.pause = 0
		p.log.Info("e-mail works again", "server", p.server.String())
	}
}

// fail begins a pause, after an error that any other message would meet too.
func (p *pool) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if errors.Is(err, ErrLogin) {
		p.stats.FailedLogins++
	}
	if p.now().Before(p.until) {
		return
	}
	first, longest := firstOutagePause, longestOutagePause
	if p.status = statusOf(err); p.status >= 500 {
		first, longest = firstRejectedPause, longestRejectedPause
	}
	p.pause = min(max(2*p.pause, first), longest)
	p.until = p.now().Add(p.pause)
	p.log.Warn("e-mail is paused; messages wait for up to a day", "server", p.server.String(), "pause", p.pause, "error", err)
}

func (p *pool) count(change func(*Stats)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.stats)
}

// closeIdle closes the connections that have been unused for at least so long.
func (p *pool) closeIdle(unused time.Duration) {
	var old []*connection
	p.mu.Lock()
	for len(p.idle) > 0 && p.now().Sub(p.idle[0].used) >= unused {
		old, p.idle = append(old, p.idle[0]), p.idle[1:]
	}
	p.mu.Unlock()
	for _, c := range old {
		c.quit()
	}
}
