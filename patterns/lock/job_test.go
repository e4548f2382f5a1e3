package lock

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/redistest"
)

const day = 24 * time.Hour

// atNoon is a hook that makes TIME return noon, so that no day ends during a test. Scripts and
// expiry keep the server's clock.
type atNoon struct{}

func (atNoon) DialHook(next redis.DialHook) redis.DialHook { return next }

func (atNoon) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if clock, ok := cmd.(*redis.TimeCmd); ok && err == nil {
			clock.SetVal(noon)
		}
		return err
	}
}

func (atNoon) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

var noon = time.Date(2026, 3, 31, 12, 0, 0, 0, time.UTC)

// noonLocker is a patient locker for whose jobs it is always noon.
func noonLocker(t *testing.T, addrs []string) *Locker {
	t.Helper()
	l := locker(t, addrs, patient())
	for _, n := range l.nodes {
		n.(*redis.Client).AddHook(atNoon{})
	}
	return l
}

// run runs a daily job that counts its calls and returns fail.
func run(t *testing.T, l *Locker, calls *atomic.Int32, fail error) (bool, error) {
	t.Helper()
	return l.RunOncePerPeriod(t.Context(), "job", day, func(context.Context, Token) error { calls.Add(1); return fail })
}

func markers(t *testing.T, l *Locker) (n int) {
	t.Helper()
	for _, node := range l.nodes {
		keys, err := node.(redis.Cmdable).Keys(t.Context(), "cron:*").Result()
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range keys {
			if left := node.(redis.Cmdable).PTTL(t.Context(), k).Val(); left <= day || left > 2*day {
				t.Errorf("%s lives for %v", k, left)
			}
			if k != "cron:job:2026-03-31" {
				t.Errorf("the marker is %s", k)
			}
		}
		n += len(keys)
	}
	return n
}

func TestJobRunsOnceOnManyNodes(t *testing.T) {
	t.Parallel()
	addrs := addrs(servers(t, 3))
	var calls, ran atomic.Int32
	var wg sync.WaitGroup
	for range 8 {
		l := noonLocker(t, addrs)
		wg.Go(func() {
			for range 5 {
				ok, err := run(t, l, &calls, nil)
				if err != nil {
					t.Error(err)
				}
				if ok {
					ran.Add(1)
				}
			}
		})
	}
	wg.Wait()
	if calls.Load() != 1 || ran.Load() != 1 {
		t.Errorf("called %d times, reported %d times; want 1", calls.Load(), ran.Load())
	}
	if n := markers(t, locker(t, addrs, oneTry())); n != 3 {
		t.Errorf("%d markers", n)
	}
}

func TestFailedJobIsRepeatedUntilItSucceeds(t *testing.T) {
	t.Parallel()
	l := noonLocker(t, addrs(servers(t, 3)))
	var calls atomic.Int32
	if ran, err := run(t, l, &calls, errWork); !ran || !errors.Is(err, errWork) {
		t.Errorf("%t, %v", ran, err)
	}
	if n := markers(t, l); n != 0 {
		t.Errorf("%d markers after a failure", n)
	}
	if ran, err := run(t, l, &calls, nil); !ran || err != nil {
		t.Errorf("%t, %v", ran, err)
	}
	if ran, err := run(t, l, &calls, nil); ran || err != nil {
		t.Errorf("completed, but run again: %t, %v", ran, err)
	}
	if calls.Load() != 2 {
		t.Errorf("%d calls", calls.Load())
	}
}

// A slow node whose lock has passed on stores no marker. Its late success doesn't hide
// the other node's failure, and it reports that the job may have run twice.
func TestSlowNodeDoesNotMarkTheJobAsCompleted(t *testing.T) {
	t.Parallel()
	addrs := addrs(servers(t, 3))
	slow, other := noonLocker(t, addrs), noonLocker(t, addrs)
	var calls atomic.Int32
	ran, err := slow.RunOncePerPeriod(t.Context(), "job", day, func(context.Context, Token) error {
		for _, n := range slow.nodes { // as if the node had been paused beyond its TTL
			if err := n.(redis.Cmdable).Del(t.Context(), lockKey("cron:job")).Err(); err != nil {
				t.Error(err)
			}
		}
		if ran, err := run(t, other, &calls, errWork); !ran || !errors.Is(err, errWork) {
			t.Errorf("the other node: %t, %v", ran, err)
		}
		return nil
	})
	if !ran || !errors.Is(err, ErrLost) {
		t.Errorf("the slow node: %t, %v", ran, err)
	}
	if n := markers(t, slow); n != 0 {
		t.Errorf("%d markers", n)
	}
	if ran, err := run(t, other, &calls, nil); !ran || err != nil {
		t.Errorf("the next try: %t, %v", ran, err)
	}
	if ran, err := run(t, slow, &calls, nil); ran || err != nil {
		t.Errorf("completed, but run again: %t, %v", ran, err)
	}
}

func TestJobSurvivesTheLossOfAMinority(t *testing.T) {
	t.Parallel()
	all := servers(t, 3)
	l := noonLocker(t, addrs(all))
	var calls atomic.Int32
	all[0].Kill()
	if ran, err := run(t, l, &calls, nil); !ran || err != nil {
		t.Errorf("with one down: %t, %v", ran, err)
	}
	all[0].Restart() // without its data
	all[1].Kill()    // had the marker
	if ran, err := run(t, l, &calls, nil); ran || err != nil {
		t.Errorf("with another node down: %t, %v", ran, err)
	}
	all[2].Kill()
	if ran, err := run(t, l, &calls, nil); ran || !errors.Is(err, ErrUnavailable) {
		t.Errorf("without a quorum: %t, %v", ran, err)
	}
	if calls.Load() != 1 {
		t.Errorf("%d calls", calls.Load())
	}
}

// A job that succeeds although its context has ended is marked as completed.
func TestJobCompletedAfterCancellationIsMarked(t *testing.T) {
	t.Parallel()
	l := noonLocker(t, addrs(servers(t, 1)))
	ctx, cancel := context.WithCancel(t.Context())
	ran, err := l.RunOncePerPeriod(ctx, "job", day, func(context.Context, Token) error { cancel(); return nil })
	if !ran || err != nil || markers(t, l) != 1 {
		t.Errorf("%t, %v, %d markers", ran, err, markers(t, l))
	}
}

func TestDaysAreCountedByRedisClocks(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	l := locker(t, []string{srv.Addr}, patient())
	var calls atomic.Int32
	untilNoon := time.Until(time.Now().Truncate(day).Add(day + day/2))
	for _, step := range []struct {
		ahead time.Duration
		want  int32
	}{{0, 1}, {day, 2}, {day, 2}, {0, 2}, {2 * day, 3}} {
		clock.Set(untilNoon + step.ahead)
		if _, err := run(t, l, &calls, nil); err != nil || calls.Load() != step.want {
			t.Errorf("%v ahead: %d calls, want %d; %v", step.ahead, calls.Load(), step.want, err)
		}
	}
}

func TestPeriodsAreNamedByTheirBeginning(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 31, 23, 59, 59, 999, time.FixedZone("", 3600))
	for period, want := range map[time.Duration]string{
		day: "2026-03-31", time.Hour: "20260331T220000Z", 7 * day: "2026-03-30", 90 * time.Second: "20260331T225830Z",
	} {
		if got := date(now, period); got != want {
			t.Errorf("%v: %s, want %s", period, got, want)
		}
	}
}

// A Redis Cluster serves as the only node of a Locker.
func TestLocksAndJobsOnACluster(t *testing.T) {
	t.Parallel()
	rdb := redistest.StartCluster(t, 3, false).Client()
	rdb.AddHook(atNoon{})
	a, b := New([]redis.UniversalClient{rdb}, oneTry()), New([]redis.UniversalClient{rdb}, oneTry())
	var last Token
	for _, resource := range []string{"a", "b", "c", "a"} {
		err := a.WithLock(t.Context(), resource, ttl, func(_ context.Context, tok Token) error {
			if err := b.WithLock(t.Context(), resource, ttl, nil); !errors.Is(err, ErrTaken) {
				t.Errorf("%s is locked twice: %v", resource, err)
			}
			if tok <= last {
				t.Errorf("token %d after %d", tok, last)
			}
			last = tok
			return nil
		})
		if err != nil {
			t.Errorf("lock %s: %v", resource, err)
		}
	}
	for _, job := range []string{"one", "two", "three"} {
		var calls atomic.Int32
		count := func(context.Context, Token) error { calls.Add(1); return nil }
		ran, err := a.RunOncePerPeriod(t.Context(), job, day, count)
		again, err2 := b.RunOncePerPeriod(t.Context(), job, day, count)
		if !ran || again || err != nil || err2 != nil || calls.Load() != 1 {
			t.Errorf("%s: run %t, %v, then %t, %v", job, ran, err, again, err2)
		}
	}
}
