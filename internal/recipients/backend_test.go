package recipients

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/notify"
)

func draftsFor(prefix string, n int) []notify.Draft {
	drafts := make([]notify.Draft, n)
	for i := range drafts {
		drafts[i].UserID = fmt.Sprint(prefix, i)
	}
	return drafts
}

// mutingAfter is a backend at which everyone has muted everything.
func mutingAfter(delay func(user string) time.Duration) Lookup {
	return func(ctx context.Context, user string) (Preferences, error) {
		select {
		case <-time.After(delay(user)):
			return Preferences{Muted: []string{"*"}}, nil
		case <-ctx.Done():
			return Preferences{}, ctx.Err()
		}
	}
}

func TestAHealthyBackendNeverFailsOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int64
		backend := mutingAfter(func(string) time.Duration { return 400 * time.Millisecond })
		d := New(func(ctx context.Context, user string) (Preferences, error) {
			defer running.Add(-1)
			if n := running.Add(1); n > maxRequests {
				t.Errorf("%d requests at once", n)
			}
			return backend(ctx, user)
		}, Options{})
		var publishes sync.WaitGroup
		for i := range 505 {
			drafts := draftsFor(fmt.Sprint(i, "-"), 1)
			if i < 5 {
				drafts = draftsFor(fmt.Sprint(i, "-"), 1000)
			}
			publishes.Go(func() { d.Apply(t.Context(), drafts) })
		}
		publishes.Wait()
		if s := d.Stats(); s != (Stats{Muted: 5500}) {
			t.Errorf("%+v", s)
		}
	})
}

func TestUsersWhoseLookupsHangCostTheOthersNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hangs := func(i int) bool { return i < 16 || i%10 == 9 }
		d := New(mutingAfter(func(user string) time.Duration {
			if i, _ := strconv.Atoi(user); hangs(i) {
				return time.Hour
			}
			return 20 * time.Millisecond
		}), Options{})
		drafts := draftsFor("", 1000)
		for i, open := range d.Apply(t.Context(), drafts) {
			if open != hangs(i) || open == (drafts[i].Skip != 0) {
				t.Fatalf("user %d: failed open %t, skip %q", i, open, drafts[i].Skip)
			}
		}
		if s := d.Stats(); s.FailedOpen != 115 {
			t.Errorf("%+v", s)
		}
	})
}

func TestABackendThatHangsIsNotAskedForEveryone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var delay, requests atomic.Int64
		delay.Store(int64(time.Hour))
		d := New(mutingAfter(func(string) time.Duration { requests.Add(1); return time.Duration(delay.Load()) }), Options{})
		var publishes sync.WaitGroup
		for range 10 {
			publishes.Go(func() { d.Apply(t.Context(), draftsFor("", 1000)) })
		}
		publishes.Wait()
		if s := d.Stats(); s.FailedOpen != 10_000 || requests.Load() > 10*maxRequests {
			t.Errorf("%+v after %d requests", s, requests.Load())
		}
		delay.Store(int64(20 * time.Millisecond))
		if d.Apply(t.Context(), draftsFor("", 1000)) != nil || d.Stats().Muted != 1000 {
			t.Errorf("right after the recovery: %+v", d.Stats())
		}
	})
}

func TestALongQueueIsOverloadAndNoReasonToFailOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(mutingAfter(func(string) time.Duration { return 400 * time.Millisecond }), Options{})
		var publishes sync.WaitGroup
		publish := func(prefix string, n int) {
			for _, draft := range draftsFor(prefix, n) {
				publishes.Go(func() { d.Apply(t.Context(), []notify.Draft{draft}) })
			}
			time.Sleep(time.Second)
		}
		if publish("few", 500); d.Overloaded() {
			t.Error("overloaded by a backlog of 5 s")
		}
		if publish("many", 1000); !d.Overloaded() {
			t.Error("not overloaded by a backlog of 16 s")
		}
		if publishes.Wait(); d.Overloaded() || d.Stats() != (Stats{Muted: 1500}) {
			t.Errorf("afterwards: %t, %+v", d.Overloaded(), d.Stats())
		}
	})
}
