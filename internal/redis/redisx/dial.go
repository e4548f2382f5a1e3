package redisx

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"herald/internal/base/retry"
)

// lastPause is the longest that a failed or unfinished dial delays the next one.
const lastPause = time.Second

// dialBackoff spaces the dials of a Redis that refuses connections.
var dialBackoff = retry.Backoff{Initial: 250 * time.Millisecond, Max: lastPause}

// Dials limits dials to one server while it refuses them, soon to one a second for all clients
// that share it. go-redis dials for each command, at any rate, if Redis accepts a connection
// and then refuses to serve it: maxclients, a wrong password.
//
// A connection counts as good once Redis has sent anything but an error on it. Until one is
// good, dials go one by one. The zero value is ready to use.
type Dials struct {
	mu       sync.Mutex
	good     bool          // guarded by mu: the last connection that was judged
	trying   chan struct{} // guarded by mu: closed when the connection under trial is judged; nil: none is
	began    time.Time     // guarded by mu: of the trial
	failures int           // guarded by mu: consecutive failed dials; 0 while good
	next     time.Time     // guarded by mu: when the next dial may begin, unless good
	refusal  error         // guarded by mu: why the last one failed; nil while good

	steady      bool      // guarded by mu: no connection has ended or failed since the last good one
	reconnected time.Time // guarded by mu: when steady was last set
}

// ErrRefused means that Redis refused an earlier connection, and none was tried since.
var ErrRefused = errors.New("the last connection to Redis failed")

// ErrSilent is why a connection has failed on which Redis has sent nothing.
var ErrSilent = errors.New("it closed the connection, or did not respond")

// Dialer returns dial limited by d.
func (d *Dials) Dialer(dial func(ctx context.Context, network, addr string) (net.Conn, error)) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		trial, err := d.begin(ctx)
		if err != nil {
			return nil, err
		}
		c, err := dial(ctx, network, addr)
		if err != nil {
			d.judge(trial, err)
			return nil, err
		}
		own := &dialled{Conn: c, dials: d, trial: trial}
		if raw, ok := c.(syscall.Conn); ok {
			return checked{own, raw}, nil
		}
		return own, nil
	}
}

// well reports whether the last connection that was judged was good.
func (d *Dials) well() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.good
}

// begin waits until a dial may begin. trial is nil unless its connection is the only one.
func (d *Dials) begin(ctx context.Context) (trial chan struct{}, err error) {
	for {
		d.mu.Lock()
		switch {
		case d.good:
			d.mu.Unlock()
			return nil, nil
		case d.trying == nil && time.Now().Before(d.next):
			err := fmt.Errorf("%w: %w", ErrRefused, d.refusal)
			d.mu.Unlock()
			return nil, err
		case d.trying == nil || time.Since(d.began) >= lastPause:
			if d.trying != nil { // the pool has not used that connection
				close(d.trying)
			}
			d.trying, d.began = make(chan struct{}), time.Now()
			trial := d.trying
			d.mu.Unlock()
			return trial, nil
		}
		wait, most := d.trying, time.NewTimer(lastPause-time.Since(d.began))
		d.mu.Unlock()
		select {
		case <-wait:
		case <-most.C:
		case <-ctx.Done():
			err = ctx.Err()
		}
		if most.Stop(); err != nil {
			return nil, err
		}
	}
}

// judge records that a connection is good, or why it is not. While no connection is good,
// only the one under trial can be bad.
func (d *Dials) judge(trial chan struct{}, refusal error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	under := trial != nil && d.trying == trial
	switch {
	case errors.Is(refusal, context.Canceled): // says nothing about Redis
	case refusal == nil:
		d.good = true
		d.refusal = nil
		d.failures = 0

		if !d.steady {
			d.steady = true
			d.reconnected = time.Now()
		}
	case under || d.good:
		d.good = false
		d.steady = false
		d.refusal = refusal
		d.failures++
		d.next = time.Now().Add(dialBackoff.Delay(d.failures))
	}

	if d.trying != nil && (under || d.good) {
		close(d.trying)
		d.trying = nil
	}
}

// dialled is a connection that reports to Dials whether it is good.
type dialled struct {
	net.Conn
	dials *Dials
	trial chan struct{} // nil: it is not under trial

	good    atomic.Bool
	written atomic.Bool

	closed func() // called by Close; nil: nothing. Static once a client has the connection

	mu   sync.Mutex
	done bool   // guarded by mu: it has been judged
	said string // guarded by mu: what Redis has sent, while it is an error
}

// onClose sets what Close calls. The caller must not have passed the connection on yet.
func (c *dialled) onClose(f func()) { c.closed = f }

// checked is a connection that the pool can check while it is idle.
type checked struct {
	*dialled
	syscall.Conn
}

// Read implements net.Conn.
func (c *dialled) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && !c.good.Load() {
		c.hear(p[:n])
	}
	return n, err
}

func (c *dialled) hear(p []byte) {
	for line := range bytes.Lines(p) {
		if line[0] != '-' {
			c.good.Store(true)
			c.judge(nil)
			return
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	line, _, _ := bytes.Cut(p[1:min(len(p), 256)], []byte("\r\n"))
	c.said = string(line)
}

// judge reports once.
func (c *dialled) judge(refusal error) {
	c.mu.Lock()
	done := c.done
	c.done = true
	c.mu.Unlock()
	if !done {
		c.dials.judge(c.trial, refusal)
	}
}

// Write implements net.Conn. A Redis that has no room for a client says so and closes, before
// it has read anything; then the write fails, and its error is what Redis has said.
func (c *dialled) Write(p []byte) (int, error) {
	c.written.Store(true)
	n, err := c.Conn.Write(p)
	if err == nil || c.good.Load() {
		return n, err
	}
	said := make([]byte, 256)
	if c.SetReadDeadline(time.Now().Add(refusalTime)) == nil {
		if k, _ := c.Conn.Read(said); k > 0 {
			c.hear(said[:k])
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.said != "" {
		err = fmt.Errorf("%w: %s", ErrRefused, c.said)
	}
	return n, err
}

// refusalTime is how long to wait for the error that Redis sent before it closed a connection.
const refusalTime = 50 * time.Millisecond

// Close implements net.Conn.
func (c *dialled) Close() error {
	c.dials.noteClose()

	err := c.Conn.Close()
	if c.closed != nil {
		c.closed()
	}
	c.mu.Lock()
	said := c.said
	c.mu.Unlock()
	switch {
	case said != "":
		c.judge(errors.New(said))
	case c.written.Load():
		c.judge(ErrSilent)
	default: // go-redis has only tried whether it can dial
		c.judge(context.Canceled)
	}
	return err
}
