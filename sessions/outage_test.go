package sessions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// operations is everything that asks Redis, on one session.
func operations(ctx context.Context, s *Store, id string) map[string]func() error {
	handle := Handle(id)
	return map[string]func() error{
		"Create":    func() error { _, _, err := s.Create(ctx, "42", nil); return err },
		"Use":       func() error { _, err := s.Use(ctx, id); return err },
		"Peek":      func() error { _, err := s.Peek(ctx, handle); return err },
		"Update":    func() error { _, err := s.Update(ctx, handle, data{"a": json.RawMessage(`1`)}); return err },
		"Revoke":    func() error { return s.Revoke(ctx, handle) },
		"RevokeAll": func() error { _, err := s.RevokeAll(ctx, "42"); return err },
		"List":      func() error { _, err := s.List(ctx, "42"); return err },
		"Expiries":  func() error { _, err := s.Expiries(ctx, []Ref{{Handle: handle}}); return err },
	}
}

// wantOutage asserts that every operation says 503, and none "not logged in". It returns the errors.
func wantOutage(t *testing.T, s *Store, id string) map[string]error {
	t.Helper()
	errs := map[string]error{}
	for name, operation := range operations(t.Context(), s, id) {
		errs[name] = operation()
		if err := errs[name]; !errors.Is(err, ErrUnavailable) || errors.Is(err, ErrNotFound) {
			t.Errorf("%s: %v", name, err)
		}
	}
	return errs
}

// silent is a hook that stands in for a Redis that never responds.
type silent struct{}

func (silent) DialHook(next redis.DialHook) redis.DialHook { return next }

func (silent) ProcessHook(redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, _ redis.Cmder) error { <-ctx.Done(); return ctx.Err() }
}

func (silent) ProcessPipelineHook(redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		<-ctx.Done()
		for _, cmd := range cmds {
			cmd.SetErr(ctx.Err())
		}
		return ctx.Err()
	}
}

func TestACallToRedisTakesAtMostItsBudget(t *testing.T) {
	rdb := redis.NewClient(&redis.Options{})
	defer rdb.Close()
	rdb.AddHook(silent{})
	for option, budget := range map[time.Duration]time.Duration{0: 400 * time.Millisecond, 20 * time.Millisecond: 20 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			for name, operation := range operations(t.Context(), New(rdb, Options{Budget: option}), newID()) {
				began, want := time.Now(), budget
				if strings.HasPrefix(name, "Revoke") { // they first record the revocation for tickets
					want *= 2
				}
				if err := operation(); !errors.Is(err, ErrUnavailable) || time.Since(began) != want {
					t.Errorf("%s: %v after %v, want an outage after %v", name, err, time.Since(began), want)
				}
			}
		})
	}
}

func TestRedisStopped(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	client := func() *redis.Client { // without a timeout of its own, so only the budget can end a call
		rdb := redis.NewClient(&redis.Options{Addr: server.Addr, MaxRetries: -1, ContextTimeoutEnabled: true, ReadTimeout: -1})
		t.Cleanup(func() { _ = rdb.Close() })
		return rdb
	}
	warm, cold := client(), client()
	id, _ := create(t, New(warm, patient(Options{})), "42", nil)
	server.Stop()
	wantOutage(t, New(warm, Options{Budget: 20 * time.Millisecond}), id)
	wantOutage(t, New(cold, Options{Budget: 20 * time.Millisecond}), id)
	server.Continue()
	again := New(server.Client(), patient(Options{}))
	for name, operation := range operations(t.Context(), again, id) {
		if err := operation(); errors.Is(err, ErrUnavailable) {
			t.Errorf("%s after the outage: %v", name, err)
		}
	}
}

func TestRedisDown(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	rdb := server.Client()
	id, _ := create(t, New(rdb, patient(Options{})), "42", nil)
	server.Kill()
	wantOutage(t, New(rdb, Options{}), id)
}

func TestRedisRefuses(t *testing.T) {
	m, _, s := onMini(t, Options{})
	id, _ := create(t, s, "42", nil)
	for _, refusal := range []string{
		"LOADING Redis is loading the dataset in memory",
		"NOAUTH Authentication required.",
		"READONLY You can't write against a read only replica.",
		"MISCONF Redis is configured to save RDB snapshots",
	} {
		m.SetError(refusal)
		for name, err := range wantOutage(t, s, id) {
			if !strings.Contains(fmt.Sprint(err), refusal) {
				t.Errorf("%s did not return at the refusal: %v", name, err)
			}
		}
	}
	m.SetError("")
	if _, err := s.Use(t.Context(), id); err != nil {
		t.Errorf("after the refusals: %v", err)
	}
}

// Out of memory nothing new is stored, by halves least of all; reading and
// logging out go on.
func TestRedisOutOfMemory(t *testing.T) {
	rdb := redistest.Start(t).Client()
	s := New(rdb, patient(Options{}))
	id, one := create(t, s, "42", nil)
	create(t, s, "42", nil)
	memory := func(limit string) {
		if err := rdb.ConfigSet(t.Context(), "maxmemory", limit).Err(); err != nil {
			t.Fatal(err)
		}
	}
	rdb.HSet(t.Context(), s.sessionKey(one.Handle), "indexedAt", "1") // the first use renews the index too
	memory("1")
	_, _, err := s.Create(t.Context(), "43", nil)
	wantErr(t, "create", err, ErrUnavailable)
	if _, err = s.Use(t.Context(), id); err != nil {
		t.Fatalf("first use: %v", err)
	}
	if used, err := s.UseEach(t.Context(), []string{id}); err != nil || used[0].UserID != "42" {
		t.Errorf("use each: %+v, %v", used, err)
	}
	if one, err = s.Use(t.Context(), id); err != nil {
		t.Fatalf("use: %v", err)
	}
	_, err = s.Update(t.Context(), one.Handle, data{"a": json.RawMessage(`1`)})
	wantErr(t, "update", err, ErrUnavailable)
	if n := rdb.DBSize(t.Context()).Val(); n != 3 {
		t.Errorf("%d keys, want 3", n)
	}
	checkIndex(t, rdb)
	if got, err := s.Peek(t.Context(), one.Handle); err != nil || !sameSession(got, one) {
		t.Errorf("peek: %+v, %v; want %+v", got, err, one)
	}
	if err := s.Revoke(t.Context(), one.Handle); err != nil {
		t.Errorf("revoke: %v", err)
	}
	if n, err := s.RevokeAll(t.Context(), "42"); n != 1 || err != nil {
		t.Errorf("revoke all: %d, %v", n, err)
	}
	memory("0")
}

func TestCallerGaveUp(t *testing.T) {
	_, _, s := onMini(t, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := s.Use(ctx, newID())
	wantErr(t, "use", err, ErrUnavailable)
	wantErr(t, "use", err, context.Canceled)
}

// A part of a cluster that does not answer fails only the sessions that it has.
func TestAShardThatIsDownFailsOnlyItsSessions(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	s := New(cluster.Client(), patient(Options{}))
	stopped := cluster.Owner(indexKey("a"))
	var refs []Ref
	ids, down := map[string]string{}, map[string]bool{}
	for _, user := range []string{"a", "b", "c", "d", "e", "f"} {
		id, session := create(t, s, user, nil)
		ids[user], down[user] = id, cluster.Owner(indexKey(user)) == stopped
		if cluster.Owner(sessionKey(session.Handle)) != cluster.Owner(indexKey(user)) {
			t.Errorf("the session of %s is on another shard than the rest of the user", user)
		}
		refs = append(refs, Ref{Handle: session.Handle, UserID: user})
	}
	stopped.Stop()
	for user, id := range ids {
		if s.budget = time.Minute; down[user] {
			s.budget = 50 * time.Millisecond
		}
		if _, err := s.Use(t.Context(), id); down[user] != errors.Is(err, ErrUnavailable) || !down[user] && err != nil {
			t.Errorf("use of %s, whose shard is down: %t, %v", user, down[user], err)
		}
	}
	s.budget = 400 * time.Millisecond
	var expiries []time.Time
	var partial *PartialError
	await.True(t, "the other shards to respond within the budget", func() bool {
		var err error
		if expiries, err = s.Expiries(t.Context(), refs); err == nil {
			t.Fatal("expiries: no error")
		}
		return errors.As(err, &partial) && !slices.ContainsFunc(partial.Unknown, func(i int) bool { return !down[refs[i].UserID] })
	})
	for i, ref := range refs {
		if unknown := slices.Contains(partial.Unknown, i); unknown != down[ref.UserID] || unknown != expiries[i].IsZero() {
			t.Errorf("expiry of %s, whose shard is down: %t, %v", ref.UserID, down[ref.UserID], expiries[i])
		}
	}
	stopped.Continue()
}
