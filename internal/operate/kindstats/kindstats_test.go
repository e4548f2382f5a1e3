package kindstats

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

// slowCounter returns a Counter whose census takes some time, and how many it has begun.
func slowCounter(t *testing.T, takes time.Duration, err error) (*Counter, *atomic.Int64) {
	var begun atomic.Int64
	c := newCounter(func(ctx context.Context) (*tally, error) {
		begun.Add(1)
		redisx.Sleep(ctx, takes)

		return newTally(), err
	})
	t.Cleanup(c.Close)

	return c, &begun
}

func TestOneTallyServesAllParametersForFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, begun := slowCounter(t, 10*time.Second, nil)
		ask := func(q Query) {
			if _, err := c.Report(t.Context(), q); err != nil {
				t.Error(err)
			}
		}

		var requests sync.WaitGroup
		for i := range 50 {
			requests.Go(func() { ask(Query{Days: i + 1, Workspace: fmt.Sprint("w", i)}) })
		}
		requests.Wait()

		time.Sleep(289 * time.Second)
		ask(Query{Days: 99})
		if n := begun.Load(); n != 1 {
			t.Errorf("%d censuses within five minutes, want 1", n)
		}

		time.Sleep(2 * time.Second)
		ask(Query{Days: 99})
		if n := begun.Load(); n != 2 {
			t.Errorf("%d censuses after five minutes, want 2", n)
		}
	})
}

func TestSlowTallyOutlastsItsRequest(t *testing.T) {
	for _, failure := range []error{nil, errors.New("broken")} {
		synctest.Test(t, func(t *testing.T) {
			c, begun := slowCounter(t, 22*time.Second, failure)

			if _, err := c.Report(t.Context(), Query{Days: 1}); !errors.Is(err, ErrPending) {
				t.Errorf("the first request: %v", err)
			}

			time.Sleep(5 * time.Second)
			_, err := c.Report(t.Context(), Query{Days: 1})
			if !errors.Is(err, failure) || begun.Load() != 1 {
				t.Errorf("the retry: %v after %d censuses, want %v after 1", err, begun.Load(), failure)
			}
		})
	}
}

func TestFailedTallyIsNotReused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, begun := slowCounter(t, time.Second, errors.New("broken"))

		for range 2 {
			if _, err := c.Report(t.Context(), Query{Days: 1}); !errors.Is(err, redisx.ErrUnavailable) {
				t.Error(err)
			}
		}
		if n := begun.Load(); n != 2 {
			t.Errorf("%d censuses, want 2", n)
		}
	})
}

func TestEveryStepYields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var steps, calls int
		d := Deps{Yielding: func(_ context.Context, step func() error) error { steps++; return step() }}

		err := d.paced(t.Context(), 100, func(int) error {
			calls++
			time.Sleep(2 * time.Millisecond)

			return nil
		})
		if err != nil || calls != 100 || steps != 10 {
			t.Errorf("%d calls in %d steps, want 100 in 10: %v", calls, steps, err)
		}
	})
}

func TestPeriodEndsAfterWholeDays(t *testing.T) {
	const day = 24 * time.Hour

	var u user
	for _, age := range []time.Duration{0, day - 1, day, 30*day - 1, 30 * day, 365*day - 1, 365 * day, 70_000 * day} {
		u.items = append(u.items, inbox.ItemStats{Kind: "a", Age: age})
	}
	c := newTally()
	c.addUser(u)
	c.chooseKinds(func(string) string { return "" })

	for days, want := range map[int]int{1: 2, 2: 3, 30: 4, 365: 6} {
		if got := c.report(Query{Days: days}).Kinds[0].Stored; got != want {
			t.Errorf("%d days: %d, want %d", days, got, want)
		}
	}
}

func TestCountlessKindsAndWorkspacesAreTruncated(t *testing.T) {
	var u user
	for i := range 70_000 {
		name := fmt.Sprint("order.", i)
		u.items = append(u.items, inbox.ItemStats{Kind: name, Workspace: name}, inbox.ItemStats{Kind: "usual"})
	}
	c := newTally()
	c.addUser(u)
	c.chooseKinds(func(string) string { return "" })

	r := c.report(Query{Days: 1})
	if !r.Truncated || len(r.Kinds) != 500 || r.Kinds[0] != (Kind{Kind: "usual", Stored: 70_000}) || len(c.scopes) > 10_001 {
		t.Errorf("truncated: %v, %d kinds, the first %+v, %d scopes", r.Truncated, len(r.Kinds), r.Kinds[0], len(c.scopes))
	}
}
