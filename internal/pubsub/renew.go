package pubsub

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"herald/internal/base/failpoint"
	"herald/internal/base/retry"
	"herald/internal/base/wakeup"
	"herald/internal/redis/redisx"
)

// renew calls listen until ctx ends, with a growing pause after each failure. It keeps both kinds of
// connection open: the one with the ordinary channels, and each shardConn.
func (r *receiver) renew(ctx context.Context, log *slog.Logger, listen func() error) {
	backoff := retry.Backoff{Initial: 20 * time.Millisecond, Max: time.Second}
	failures := 0

	defer r.endFault(slog.New(slog.DiscardHandler)) // a shard can leave the Cluster during its fault

	for ctx.Err() == nil {
		began := time.Now()
		err := listen()
		if ctx.Err() != nil {
			return
		}

		r.sub.failures.Add(1)
		if r.fault.since.IsZero() && r.sub.faults.Add(1) == 1 {
			r.sub.lost.Add(1)
		}
		r.fault.failed(log, err)

		if time.Since(began) > 10*time.Second {
			failures = 0
		}
		failures++

		redisx.Sleep(ctx, backoff.Delay(failures))
	}
}

// serve gives receive all that Redis sends: a message, or another reply. It returns when receive
// or tend fails, or ctx ends. Only closing the connection interrupts a read, so it is closed when
// tend returns.
func (r *receiver) serve(ctx context.Context, c *subscriberConn, d duties, receive func(from source, channel, payload []byte, other *reply) error) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	tended := make(chan error)
	go func() { // until the subscription ends; serve waits for it
		cause := r.tend(ctx, c, d)
		_ = c.Close()
		tended <- cause
	}()
	defer func() {
		cancel()
		if cause := <-tended; cause != nil { // the reader knows only that the connection is closed
			err = cause
		}
	}()
	for {
		from, channel, payload, err := c.next()
		if err == nil {
			err = receive(from, channel, payload, &c.last)
		}
		if err != nil {
			return err
		}
	}
}

// duties are what tend does for a connection.
type duties struct {
	work    signal                  // raised when take has commands
	take    func() []byte           // returns the commands to send, nil if there are none
	tick    func(now time.Duration) // called four times in Options.CanaryEvery; optional
	stopped func() bool             // see pulse.tick; optional
}

// tend sends what is queued. It returns when ctx ends; with an error when a write fails, when
// the canary has not been heard for silentAfter, or when the server has stopped.
func (r *receiver) tend(ctx context.Context, conn *subscriberConn, d duties) error {
	began := r.now()
	ticks := time.Tick(r.o.CanaryEvery / 4)
	var beats <-chan time.Time
	if d.stopped != nil {
		beats = time.Tick(r.o.Budget / pulseTicks)
	}
	for {
		if err := conn.send(d.take(), 2*r.o.CanaryEvery); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-d.work:
		case <-beats:
			if d.stopped() {
				return errSilent
			}
		case <-ticks:
			now := r.now()
			if now-max(began, time.Duration(r.alive.Load())) > r.silentAfter() && !failpoint.On(failpoint.NoWatchdog) {
				return errSilent
			}
			if d.tick != nil {
				d.tick(now)
			}
		}
	}
}

var errSilent = errors.New("no response from Redis")

// silentAfter is how long the canary may not come until a subscription is renewed. It may take
// as long as any call. On a cluster canaries come only as often as a server that does not answer times out.
func (b *Bus) silentAfter() time.Duration {
	if b.only != nil {
		return b.o.CanaryEvery + max(b.o.CanaryEvery, b.o.Budget)
	}
	return max(2*b.o.CanaryEvery, 3*b.o.Budget)
}

// signal wakes one goroutine. It has room for one token, and is never closed.
type signal chan struct{}

func (s signal) raise() { wakeup.Send(s) }

// fault is a time without a subscription that works. Its end is a canary that comes back,
// because Redis may accept subscriptions and deliver nothing.
type fault struct {
	since time.Time // zero: there is no fault
	tries int       // to subscribe since then that failed
	cause error     // of the last one
}

// failed logs the first failure of a fault. Others are logged at debug level, and the end of
// the fault tells the last one.
func (f *fault) failed(log *slog.Logger, err error) {
	if f.cause = err; f.since.IsZero() {
		f.since = time.Now()
		log.Warn("subscription lost, renewing", "error", err)
		return
	}
	f.tries++
	log.Debug("subscription not renewed", "error", err, "tries", f.tries)
}

// endFault ends the connection's fault, if it has one.
func (r *receiver) endFault(log *slog.Logger) {
	if f := &r.fault; !f.since.IsZero() {
		r.sub.faults.Add(-1)
		log.Info("subscription is back", "after", time.Since(f.since).Round(time.Millisecond), "tries", f.tries+1, "cause", f.cause)
		*f = fault{}
	}
}
