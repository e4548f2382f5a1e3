package login

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"herald/auth"
	"herald/internal/testing/redistest"
	"herald/patterns/cache"
)

func TestTheCacheInMemoryHoldsALoginUntilItIsForgotten(t *testing.T) {
	var calls atomic.Int32
	var c *Checker
	app := startApp(t, "userId", func(w http.ResponseWriter, r *http.Request) {
		switch calls.Add(1) {
		case 3: // the user logs out while the response is on its way
			if err := c.Forget(r.Context(), "ana"); err != nil {
				t.Error(err)
			}
		case 4:
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, `{"userId":"ana"}`)
	})
	c = New(app, redistest.Start(t).Client(), Options{TTL: time.Hour, Budget: time.Minute, InMemory: true})
	t.Cleanup(c.Cache.Close)

	for i, step := range []struct {
		forget string
		calls  int32
		err    error
	}{{"bob", 1, nil}, {"bob", 1, nil}, {"ana", 2, nil}, {"bob", 2, nil}, {"ana", 4, auth.ErrNoLogin}} {
		if err := c.Forget(t.Context(), step.forget); err != nil {
			t.Fatal(err)
		}

		_, err := c.Lookup(t.Context(), "a=1", Caller{})
		if !errors.Is(err, step.err) || calls.Load() != step.calls {
			t.Fatalf("step %d: %v after %d requests", i, err, calls.Load())
		}
	}

	if st := c.Stats(); st.Hits != 2 || st.Misses != 3 {
		t.Errorf("%+v", st)
	}
}

func TestResultsAndRejectionsInMemoryExpire(t *testing.T) {
	for life, refusal := range map[time.Duration]error{time.Minute: nil, refusalTTL: cache.ErrNotFound} {
		synctest.Test(t, func(t *testing.T) {
			m := newMemoryCache(time.Minute)
			load := func(context.Context) (Result, error) {
				return Result{expires: time.Now().Add(time.Minute)}, refusal
			}

			for i, pause := range []time.Duration{0, life - 1, 1} {
				time.Sleep(pause)

				_, err := m.get(t.Context(), "key", load)
				if !errors.Is(err, refusal) || m.loads.Load() != uint64(1+i/2) {
					t.Errorf("life %v, lookup %d: %v after %d loads", life, i, err, m.loads.Load())
				}
			}
		})
	}
}
