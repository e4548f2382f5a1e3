package publishing

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

const inAcme = `,"workspace":"acme"`

func TestPostAppliesTheWorkspaceLimit(t *testing.T) {
	t.Parallel()

	for name, inMemory := range map[string]bool{"in Redis": false, "in memory": true} {
		t.Run(name, func(t *testing.T) {
			server := redistest.Start(t)
			p, _, rdb := newPublisher(t, server)
			o := limiter.Options{Budget: budget, InMemory: inMemory, Merge: true}
			p.Limit = limiter.New(rdb, "publish", p.Limit.Limit(), o)
			p.WorkspaceLimit = limiter.New(rdb, "workspace", limiter.Limit{N: 7, Per: time.Hour}, o)
			p.LogDenials(slog.New(slog.DiscardHandler))

			post := func(client, key string) (Outcome, error) {
				r := one(t, "ana", inAcme)
				r.Idempotency.Key = key
				if !p.Postable(r) {
					t.Fatal("a request with a workspace is not postable")
				}

				var out Outcome
				done := make(chan error, 1)
				p.Post(client, r, func(o Outcome, err error, _ bool) {
					out = o
					done <- err
				})
				p.Flush()
				err := <-done

				return out, err
			}

			var over *WorkspaceError
			for i := range 8 { // the publisher's limit is 5
				_, err := post("first", fmt.Sprint("k", i))
				if errors.Is(err, ErrDenied) != (i >= 5) || errors.As(err, &over) {
					t.Fatalf("request %d of the first publisher: %v", i, err)
				}
			}
			for i := range 4 {
				out, err := post("second", "")
				if errors.As(err, &over) != (i >= 2) || out.Decision.Remaining != max(4-i, 3) {
					t.Fatalf("request %d of the second publisher: %+v, %v", i, out.Decision, err)
				}
			}

			if out, err := post("second", "k0"); err != nil || !out.Replayed {
				t.Errorf("a retry: %+v, %v", out, err)
			}
			if got := p.WorkspaceLimit.Stats(); got != (limiter.Stats{Allowed: 7, Denied: 2}) {
				t.Errorf("the stats are %+v", got)
			}
		})
	}
}

func TestConcurrentRejectedBatchesUseNoLimit(t *testing.T) {
	t.Parallel()

	p, _, rdb := newPublisher(t, redistest.Start(t))
	p.WorkspaceLimit = limiter.New(rdb, "workspace", limiter.Limit{N: 40, Per: time.Hour}, limiter.Options{Budget: budget, Merge: true})
	p.WorkspaceLimit.Allow(t.Context(), "acme", 37)

	var all sync.WaitGroup
	for i := range 20 {
		r := parse(t, "", `{"notifications":[{"userId":"a","message":1,"workspace":"beta"},{"userId":"a","message":1,"workspace":"acme"}]}`)
		all.Go(func() { _, _ = p.Publish(t.Context(), fmt.Sprint("c", i), r) })
	}
	all.Wait()

	stored := rdb.XLen(t.Context(), "user:{a}:log").Val()
	if d := p.WorkspaceLimit.Check(t.Context(), "beta", 0); stored != 6 || d.Remaining != 37 {
		t.Errorf("%d notifications are stored, and beta has %d left", stored, d.Remaining)
	}
}

func TestWorkspaceLimitFailsOpen(t *testing.T) {
	t.Parallel()

	p, _, rdb := newPublisher(t, redistest.Start(t))
	p.WorkspaceLimit = limiter.New(rdb, "workspace", limiter.Limit{N: 1, Per: time.Hour}, limiter.Options{Budget: budget})
	rdb.Set(t.Context(), p.WorkspaceLimit.Key("acme"), "not a zset", 0)

	for range 2 {
		if _, err := p.Publish(t.Context(), "c", one(t, "ana", inAcme)); err != nil {
			t.Fatal(err)
		}
	}

	if got := p.WorkspaceLimit.Stats(); got != (limiter.Stats{FailedOpen: 2}) {
		t.Errorf("the stats are %+v", got)
	}
}

func TestAnOutageUsesNoWorkspaceLimitInMemory(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	p, _, _ := newPublisher(t, server)
	p.WorkspaceLimit = limiter.New(nil, "workspace", limiter.Limit{N: 1, Per: time.Hour}, limiter.Options{InMemory: true})
	server.Kill()

	for range 2 {
		if _, err := p.Publish(t.Context(), "c", one(t, "ana", inAcme)); !errors.Is(err, redisx.ErrUnavailable) {
			t.Fatal(err)
		}
	}
}

func TestAFullRedisUsesNoWorkspaceLimit(t *testing.T) {
	t.Parallel()

	p, _, rdb := newPublisher(t, redistest.Start(t))
	p.WorkspaceLimit = limiter.New(nil, "workspace", limiter.Limit{N: 1, Per: time.Hour}, limiter.Options{InMemory: true})
	redistest.SetMaxMemory(t, rdb, 1)

	for _, fields := range []string{inAcme, inAcme + `,"delay":600`} {
		for _, key := range []string{"", "k"} {
			r := one(t, "ana", fields)
			r.Idempotency.Key = key

			_, err := p.Publish(t.Context(), "c", r)
			if left := p.WorkspaceLimit.Check(t.Context(), "acme", 0).Remaining; err == nil || left != 1 {
				t.Fatalf("%s with the key %q: %v, and %d is left", fields, key, err, left)
			}
		}
	}
}

func TestALostReplyCountsTowardTheWorkspaceLimit(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	proxy := faultproxy.Start(t, server.Addr)
	p, _, _ := newPublisher(t, &redistest.Server{Addr: proxy.Addr})
	p.WorkspaceLimit = limiter.New(nil, "workspace", limiter.Limit{N: 2, Per: time.Hour}, limiter.Options{InMemory: true})

	_, err := p.Publish(t.Context(), "c", one(t, "ana", inAcme))
	if err != nil {
		t.Fatal(err)
	}

	proxy.DropReplies(1, "\r\n")

	_, err = p.Publish(t.Context(), "c", one(t, "ana", inAcme))
	stored := server.Client().XLen(t.Context(), "user:{ana}:log").Val()
	left := p.WorkspaceLimit.Check(t.Context(), "acme", 0).Remaining

	if !errors.Is(err, redisx.ErrUnavailable) || stored != 2 || left != 0 {
		t.Errorf("%d notifications are stored, and %d is left: %v", stored, left, err)
	}
}

func TestDenialsAreLoggedAtABoundedRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		var p Publisher
		p.LogDenials(slog.New(slog.NewTextHandler(&log, nil)))

		deny := func(workspace string) { p.denials.record("shop", Outcome{}, &WorkspaceError{Workspace: workspace}) }
		want := func(text string, lines int) {
			t.Helper()
			if got := strings.Count(log.String(), text); got != lines {
				t.Errorf("%d lines have %q, want %d:\n%s", got, text, lines, &log)
			}
		}

		for range 100 {
			deny("acme")
		}
		deny("beta")
		want("workspace=acme", 1)
		want("workspace=beta", 1)

		for i := range 100 {
			deny(fmt.Sprint("w", i))
			p.denials.record("shop", Outcome{}, ErrDenied)
		}
		want("a workspace is over", denialLogBurst)
		want(`a key is over its rate limit" key=shop`, 1)

		time.Sleep(3 * denialMemory)
		deny("acme")
		want("workspace=acme", 2)
	})
}
