package server

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
)

func TestOverloadSaysWhenToTryAgain(t *testing.T) {
	overload := func(after time.Duration) error {
		return fmt.Errorf("publish: %w", &redisx.OverloadError{RetryAfter: after})
	}
	for want, err := range map[int]error{1: overload(time.Millisecond), 3: overload(2001 * time.Millisecond)} {
		if p := translate(err); p.status != 503 || p.code != "overloaded" || p.retryAfter != want {
			t.Errorf("%+v, want it after %d s", p, want)
		}
	}
	if p := translate(redisx.Unavailable("publish", overload(time.Second))); p != errUnavailable {
		t.Errorf("when Redis is the cause: %+v", p)
	}
}

// slowRedis takes 300 ms for each batch of publishes until the channel is closed.
type slowRedis chan struct{}

func (slowRedis) DialHook(next redis.DialHook) redis.DialHook { return next }

func (resume slowRedis) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if strings.HasPrefix(cmd.Name(), "eval") {
			select {
			case <-resume:
			case <-time.After(300 * time.Millisecond):
			}
		}
		return next(ctx, cmd)
	}
}

func (slowRedis) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// TestOverloadedBackendsAreRefused: more backends publish at once than Redis serves in time. Each gets an
// answer. What was accepted is stored, and what was refused is not, but counted.
func TestOverloadedBackendsAreRefused(t *testing.T) {
	h := newTestServer(t, withLog(10_000), withBudget(3*time.Second))
	backends := make([]*backend, 256)
	accepted, refused := 0, 0
	for i := range backends {
		backends[i] = newBackend(t, h)
		for range 2 {
			backends[i].published(plainRequest("u"))
			accepted++
		}
	}
	await.True(t, "the event loop has all connections", func() bool { return h.inBulk() == len(backends) })
	slow := make(slowRedis)
	resume := sync.OnceFunc(func() { close(slow) })
	defer resume()
	h.client.AddHook(slow)

	large := request("", `{"userId":"u","message":"`+strings.Repeat("x", 15<<10)+`"}`) // a batch has 17, and a larger one would wait for room instead
	answers := map[string]bool{}
	for range 2 { // the second time, the gateway has seen how slow Redis is
		for _, b := range backends {
			b.send(large)
		}
		await.True(t, "a publish is refused", func() bool { return h.overloaded.Load() > 0 })
		resume()
		for _, b := range backends {
			switch text := b.raw(); {
			case strings.HasPrefix(text, "HTTP/0.0 0 OK"):
				accepted++
			case strings.Contains(text, `"error":"overloaded"`) && strings.Contains(text, "\r\nRetry-After: 0\r\n"):
				refused++
				answers[text] = true
			default:
				t.Fatalf("%s", text)
			}
		}
	}
	if refused == 0 || len(answers) != 1 {
		t.Errorf("%d were refused, with %d different answers", refused, len(answers))
	}
	if n := h.overloaded.Load(); n != uint64(refused) {
		t.Errorf("%d were refused, and %d counted", refused, n)
	}
	if n := h.errorCounts.unavailable.Load(); n != uint64(refused) {
		t.Errorf("%d were refused, and %d errors counted", refused, n)
	}
	if n := h.client.XLen(t.Context(), "user:{u}:log").Val(); n != int64(accepted) {
		t.Errorf("%d were accepted, and %d stored", accepted, n)
	}
}
