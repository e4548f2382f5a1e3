package server

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
	"herald/sessions"
)

// While Redis hangs, publishes and logins are refused and open streams stay open. No
// goroutines accumulate, and a refused publish is never delivered.
func TestOutage(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	h := newTestServer(t, withRedis(srv.Addr), withLog(100), withBudget(400*time.Millisecond))
	// A busy machine exceeds that budget also while Redis is well. So what must succeed is waited
	// for, or has a budget of its own.
	patient := redis.NewClient(redisx.Configure(&redis.Options{Addr: srv.Addr}, time.Minute))
	defer patient.Close()
	h.store = sessions.New(patient, sessions.Options{Budget: time.Minute})
	cookie := h.cookie("42")
	var c *wsClient
	await.True(t, "a stream", func() bool {
		var err error
		if c, err = h.dial(cookie, ""); err != nil {
			return false
		}
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		_, hello, _ := c.Read(ctx)
		return bytes.Contains(hello, []byte(`"hello"`))
	})
	publish := func(message string) {
		await.True(t, "a publish that Redis takes", func() bool {
			resp, _ := h.request("POST", "/notify", `{"userId":"42","message":"`+message+`"}`, "Idempotency-Key", message)
			return resp.StatusCode == 200
		})
	}
	publish("before")
	c.expect(`"before"`)
	calm := busy()

	srv.Stop()
	var wg sync.WaitGroup
	for range 300 {
		wg.Go(func() {
			r, _ := http.NewRequestWithContext(t.Context(), "POST", h.url+"/notify", strings.NewReader(`{"userId":"42","message":"during"}`))
			r.Header.Set("Authorization", "Bearer "+secret)
			r.Header.Set("Content-Type", "application/json")
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Error(err)
				return
			}
			_ = resp.Body.Close()
			if resp.StatusCode != 503 || resp.Header.Get("Retry-After") == "" {
				t.Errorf("publish: %s", resp.Status)
			}
		})
	}
	wg.Wait()
	if resp, body := h.request("GET", "/inbox", "", "Authorization", "", "Cookie", cookie); resp.StatusCode != 503 {
		t.Errorf("by cookie: %s %s", resp.Status, body)
	}
	await.True(t, fmt.Sprint("no more goroutines than the ", calm, " before, and a few"), func() bool { return busy() < calm+10 })

	srv.Continue()
	// What is refused until Redis has answered something is not delivered.
	publish("after")
	c.expect(`"after"`)
	if s, err := broker.New(patient, broker.Options{Budget: time.Minute}).Boxes().State(t.Context(), "42"); err != nil || s.Unread != 2 {
		t.Errorf("state %+v, %v", s, err)
	}
}

// busy counts the goroutines in our code or the Redis client's. It leaves out idle HTTP
// workers.
func busy() (n int) {
	buf := make([]byte, 8<<20)
	for _, stack := range strings.Split(string(buf[:runtime.Stack(buf, true)]), "\n\n") {
		if strings.Contains(stack, "herald/") || strings.Contains(stack, "go-redis") {
			n++
		}
	}
	return n
}
