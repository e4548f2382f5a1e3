package cache

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// heldReply is a hook that holds back the first reply of a script.
type heldReply struct {
	script        *redis.Script
	once          sync.Once
	held, release chan struct{}
}

func (*heldReply) DialHook(next redis.DialHook) redis.DialHook { return next }

func (*heldReply) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (h *heldReply) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if cmd.Name() == "evalsha" && cmd.Args()[1] == h.script.Hash() {
			h.once.Do(func() { close(h.held); <-h.release })
		}
		return err
	}
}

// waitingContext reports when its caller begins to wait.
type waitingContext struct {
	context.Context
	waits func()
}

func (c waitingContext) Done() <-chan struct{} { c.waits(); return c.Context.Done() }

func TestACallerDoesNotGetWhatExpiredInAStalledFlight(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		script *redis.Script
		ttl    time.Duration
	}{
		"read from Redis": {acquireScript, time.Hour},
		"loaded":          {storeScript, time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rdb := redistest.Start(t).Client()
			c := newCache(t, rdb, Options[string]{TTL: row.ttl, Stale: -1})
			load := func(value string) Loader[string] {
				return func(context.Context) (string, error) { return value, nil }
			}
			if _, err := c.Get(t.Context(), "k", load("old")); err != nil { // also loads the scripts
				t.Fatal(err)
			}
			if row.script == storeScript {
				rdb.Del(t.Context(), c.valueKey("k"))
			}
			hook := &heldReply{script: row.script, held: make(chan struct{}), release: make(chan struct{})}
			rdb.AddHook(hook)
			var first sync.WaitGroup
			defer first.Wait()
			first.Go(func() { _, _ = c.GetWithin(t.Context(), "k", time.Hour, load("old")) })
			<-hook.held
			held := time.Now()
			rdb.Del(t.Context(), c.valueKey("k")) // as its expiry does
			await.True(t, "the short TTL is over", func() bool { return time.Since(held) > time.Millisecond })

			ctx := waitingContext{t.Context(), sync.OnceFunc(func() { close(hook.release) })}
			if got, err := c.GetWithin(ctx, "k", time.Hour, load("new")); got != "new" || err != nil {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}
