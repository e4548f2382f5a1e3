// Package appredis watches a Redis that belongs to the app, and from which Herald only reads sessions. internal/app runs
// a Watcher for HERALD_SESSION_REDIS_URL. The package stores nothing, and sends only PSUBSCRIBE and PING itself.
package appredis

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/retry"
	"herald/internal/redis/redisx"
)

const (
	probeInterval = time.Second

	// pingInterval is how long a subscription may be silent before it gets a PING, and then before it is replaced.
	pingInterval = 3 * time.Second

	// deniedPause is the time between two attempts to subscribe while the user's ACL forbids that.
	deniedPause = 10 * time.Second
)

// Watcher receives keyspace events, and finds out whether sessions can be read. All fields are required.
type Watcher struct {
	Subscriber *redis.Options
	Pattern    string
	Log        *slog.Logger

	Probe      func(context.Context) error // reads from Redis as a login does
	Message    func(channel, event string) // must not block
	Subscribed func()                      // is called after each new subscription, because events may have been missed

	outage atomic.Pointer[Outage]
}

// Outage is a time in which sessions cannot be read.
type Outage struct {
	Since time.Time
	Err   error // of the last probe
}

// Outage returns nil unless the last probe has failed.
func (w *Watcher) Outage() *Outage { return w.outage.Load() }

// Run watches until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	var listening sync.WaitGroup
	defer listening.Wait()
	listening.Go(func() { w.listen(ctx) })

	for ok := true; ok; ok = redisx.Sleep(ctx, probeInterval) {
		w.probe(ctx)
	}
}

func (w *Watcher) probe(ctx context.Context) {
	err := w.Probe(ctx)

	switch before := w.Outage(); {
	case ctx.Err() != nil:
	case err != nil && before == nil:
		w.outage.Store(&Outage{Since: time.Now(), Err: err})
		w.Log.Warn("the session Redis is unavailable, so requests with a cookie get 503", "error", err, "advice", Explain(err).Advice)
	case err != nil:
		w.outage.Store(&Outage{Since: before.Since, Err: err})
	case before != nil:
		w.outage.Store(nil)
		w.Log.Info("the session Redis is back", "after", time.Since(before.Since).Round(time.Second))
	}
}

// listen keeps a subscription open until ctx ends.
func (w *Watcher) listen(ctx context.Context) {
	client := redis.NewClient(w.Subscriber)
	defer func() { _ = client.Close() }()

	backoff := retry.Backoff{Initial: 50 * time.Millisecond, Max: time.Second}

	var warning sync.Once

	for failures := 1; ctx.Err() == nil; failures++ {
		err := w.receive(ctx, client)

		pause := backoff.Delay(failures)
		if redisx.Forbidden(err) {
			pause = deniedPause
			warning.Do(func() {
				w.Log.Warn("the session Redis rejects the subscription to keyspace events, so logouts wait for the next check; gateway doctor names the missing ACL rule", "error", err)
			})
		}

		redisx.Sleep(ctx, pause)
	}
}

// receive subscribes, and returns why the subscription has ended.
func (w *Watcher) receive(ctx context.Context, client *redis.Client) error {
	subscription := client.PSubscribe(ctx)
	defer func() { _ = subscription.Close() }()

	stop := context.AfterFunc(ctx, func() { _ = subscription.Close() })
	defer stop()

	err := subscription.PSubscribe(ctx, w.Pattern)

	for pinged := false; err == nil; {
		var reply any
		reply, err = subscription.ReceiveTimeout(ctx, pingInterval)

		switch reply := reply.(type) {
		case *redis.Subscription:
			w.Subscribed()
		case *redis.Message:
			w.Message(reply.Channel, reply.Payload)
		}

		pinged = !pinged && errors.Is(err, os.ErrDeadlineExceeded)
		if pinged {
			err = subscription.Ping(ctx)
		}
	}

	return err
}
