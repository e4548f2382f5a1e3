package due

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"herald/internal/redis/redisx"
)

var errDown = errors.New("the server is down")

// queue is a store in memory with a Runner. All tests run on synctest's clock, so times are exact.
type queue struct {
	*Runner
	began time.Time
	stop  func() // ends Run and waits for it

	mu      sync.Mutex
	waiting []*task  // guarded by mu: by time
	down    bool     // guarded by mu
	reads   int      // guarded by mu
	events  []string // guarded by mu: "<time> <task> <what>"
}

// task is a Job and a Renewer.
type task struct {
	name  string
	shard int
	at    time.Duration // after the start of the test
	takes time.Duration // for each step
	steps int           // beyond the first
	err   error         // of Work

	q    *queue
	done int
}

func (j *task) Next(context.Context) (bool, error) { return j.done <= j.steps, nil }
func (j *task) Renew(context.Context)              { j.q.note(j.name, "renew") }
func (j *task) Release(context.Context)            { j.q.note(j.name, "release") }

func (j *task) Work(ctx context.Context) error {
	j.q.note(j.name, "work")
	if redisx.Sleep(ctx, j.takes); ctx.Err() != nil {
		j.q.note(j.name, "aborted")
	}
	j.done++
	return j.err
}

// start runs a queue that already has some tasks.
func start(t *testing.T, o Options, tasks ...*task) *queue {
	if o.Lease == 0 {
		o.Lease = time.Hour
	}
	q := &queue{began: time.Now()}
	q.Runner = newRunner(false, q.take, o, q.peek)
	q.add(tasks...)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { q.Run(ctx) })
	q.stop = func() { cancel(); running.Wait() }
	t.Cleanup(q.stop)
	return q
}

func (q *queue) locked(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
}

// add stores tasks without telling the Runner, as another node does.
func (q *queue) add(tasks ...*task) { q.locked(func() { q.waiting = append(q.waiting, tasks...) }) }

func (q *queue) note(name, what string) {
	q.locked(func() { q.events = append(q.events, fmt.Sprint(time.Since(q.began), " ", name, " ", what)) })
}

func (q *queue) peek(_ context.Context, shards []int) ([]string, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.reads++; q.down {
		return nil, errDown
	}
	reply := []string{strconv.FormatInt(time.Since(q.began).Milliseconds(), 10)}
	for _, shard := range shards {
		if i := slices.IndexFunc(q.waiting, func(j *task) bool { return j.shard == shard }); i >= 0 {
			reply = append(reply, "1", strconv.FormatInt(q.waiting[i].at.Milliseconds(), 10))
		} else {
			reply = append(reply, "0", "")
		}
	}
	return reply, nil
}

func (q *queue) take(_ context.Context, shard, most int) (jobs []Job, more bool, _ error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.down {
		return nil, false, errDown
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(j *task) bool {
		switch {
		case j.shard != shard:
		case j.at > time.Since(q.began):
			q.Note(shard, q.began.Add(j.at))
		case len(jobs) == most:
			more = true
		default:
			j.q, jobs = q, append(jobs, j)
			return true
		}
		return false
	})
	return jobs, more, nil
}

// pass lets time pass until the test has run for d.
func (q *queue) pass(d time.Duration) {
	time.Sleep(time.Until(q.began.Add(d)))
	synctest.Wait()
}

// expect compares what has happened, in any order.
func (q *queue) expect(t *testing.T, want ...string) {
	t.Helper()
	q.locked(func() {
		if !slices.Equal(slices.Sorted(slices.Values(q.events)), slices.Sorted(slices.Values(want))) {
			t.Errorf("got  %q\nwant %q", q.events, want)
		}
	})
}

func TestJobsRunWhenTheyAreDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{Concurrent: 4}, &task{name: "a", at: time.Second}, &task{name: "b", at: 20 * time.Second})
		q.pass(21 * time.Second)
		q.add(&task{name: "noted", shard: 1, at: 22 * time.Second})
		q.Note(1, q.began.Add(22*time.Second))
		q.pass(23 * time.Second)
		q.add(&task{name: "announced", shard: 2, at: 24 * time.Second})
		q.Look()
		q.pass(25 * time.Second)
		q.add(&task{name: "unannounced", shard: 3, at: 26 * time.Second})
		q.pass(time.Hour)
		q.expect(t, "1s a work", "20s b work", "22s noted work", "24s announced work", "1m23s unannounced work")
	})
}

func TestTheNodesOfAShardTakeTurns(t *testing.T) {
	for turn, want := range []string{"30s a work", "30.5s a work", "1m0s a work"} {
		synctest.Test(t, func(t *testing.T) {
			q := start(t, Options{Turn: func(int) int { return turn }}, &task{name: "a", at: 30 * time.Second})
			q.pass(time.Hour)
			q.expect(t, want)
		})
	}
}

func TestOnlyAQueueWithEntriesIsReadOften(t *testing.T) {
	for want, tasks := range map[int][]*task{3: nil, 121: {{at: time.Hour}}} {
		synctest.Test(t, func(t *testing.T) {
			q := start(t, Options{Pending: time.Second}, tasks...)
			if q.pass(2 * time.Minute); q.reads != want || q.Pending() != int64(len(tasks)) {
				t.Errorf("%d reads, want %d; %d pending", q.reads, want, q.Pending())
			}
		})
	}
}

func TestConcurrency(t *testing.T) {
	const takes = 995 * time.Millisecond // ends between two attempts to claim
	for name, c := range map[string]struct {
		o    Options
		want []string
	}{
		"serial":  {Options{}, []string{"0s a work", "995ms b work", "1.99s c work"}},
		"slots":   {Options{Concurrent: 2}, []string{"0s a work", "0s b work", "995ms c work"}},
		"a limit": {Options{Concurrent: 3, Limit: func() int { return 1 }}, []string{"0s a work", "995ms b work", "1.99s c work"}},
		"slow":    {Options{Concurrent: 1, Slow: 95 * time.Millisecond}, []string{"0s a work", "100ms b work", "200ms c work"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := start(t, c.o, &task{name: "a", takes: takes}, &task{name: "b", takes: takes}, &task{name: "c", takes: takes})
				q.pass(time.Minute)
				if q.expect(t, c.want...); len(q.slots)+len(q.slow) > 0 {
					t.Error("a slot was not returned")
				}
			})
		})
	}
}

func TestSlowJobsAreBoundedToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tasks []*task
		for range 20 {
			tasks = append(tasks, &task{takes: time.Hour})
		}
		q := start(t, Options{Concurrent: 1, Slow: time.Second}, tasks...)
		if q.pass(time.Minute); len(q.events) != 1+slowPerSlot || !q.Full() {
			t.Errorf("%q", q.events)
		}
	})
}

func TestALeaseIsRenewedOnlyDuringWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{Concurrent: 1, Lease: 3 * time.Second}, &task{name: "a", takes: 3500 * time.Millisecond})
		q.pass(time.Minute)
		q.expect(t, "0s a work", "1s a renew", "2s a renew", "3s a renew")
	})
}

func TestAStopFinishesTheStepAndReleasesTheRest(t *testing.T) {
	for _, concurrent := range []int{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			q := start(t, Options{Concurrent: concurrent}, &task{name: "a", takes: time.Second, steps: 5}, &task{name: "b", shard: 1, at: time.Second})
			q.pass(1500 * time.Millisecond)
			q.stop()
			q.note("Run", "returned")
			q.expect(t, "0s a work", "1s a work", "2s a release", "2s Run returned")
		})
	}
}

func TestAStopAbortsWorkAfterTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{Concurrent: 1}, &task{name: "a", takes: time.Hour})
		q.pass(5 * time.Second)
		q.stop()
		q.note("Run", "returned")
		q.expect(t, "0s a work", "6s a aborted", "6s Run returned")
	})
}

func TestAFailedJobIsReleasedAndItsShardRetried(t *testing.T) {
	for _, concurrent := range []int{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			q := start(t, Options{Concurrent: concurrent}, &task{name: "a", at: time.Second, steps: 5, err: errDown})
			q.pass(time.Second)
			q.add(&task{name: "again"})
			q.pass(30 * time.Second)
			q.expect(t, "1s a work", "1s a release", "2s again work")
		})
	}
}

func TestAnOutageDelaysJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{Concurrent: 1}, &task{name: "a", at: time.Second})
		q.pass(time.Millisecond)
		q.locked(func() { q.down = true })
		q.pass(4500 * time.Millisecond)
		q.locked(func() { q.down = false })
		q.pass(time.Minute)
		q.expect(t, "5s a work")
	})
}

func TestPersistRetriesUntilItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{OutagePause: 2 * time.Second})
		ctx, cancel := context.WithTimeout(t.Context(), 7*time.Second)
		defer cancel()
		results := []error{errDown, errDown, nil, errDown, errDown}
		try := func() (err error) {
			q.note("store", "tried")
			err, results = results[0], results[1:]
			return err
		}
		if first, second := q.Persist(ctx, try), q.Persist(ctx, try); first != nil || !errors.Is(second, context.DeadlineExceeded) {
			t.Errorf("%v, then %v", first, second)
		}
		q.expect(t, "0s store tried", "2s store tried", "4s store tried", "4s store tried", "6s store tried")
	})
}

// An ordered queue relies on this to know that all entries that are due together have joined their lines.
func TestTheContextOfAClaimEndsWithTheVisit(t *testing.T) {
	var all []context.Context
	r := newRunner(false, func(ctx context.Context, _, _ int) ([]Job, bool, error) {
		if all = append(all, ctx); all[0].Err() != nil {
			t.Error("it has ended before the last claim")
		}
		return nil, len(all) < 3, nil
	}, Options{Concurrent: 1}, nil)
	if err := r.startJobs(t.Context(), 0); err != nil || len(all) != 3 || all[0].Err() == nil {
		t.Errorf("%d claims, %v; the context: %v", len(all), err, all[0].Err())
	}
}

func TestOnAClusterNoShardWaitsForAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := &queue{began: time.Now()}
		q.Runner = newRunner(true, q.take, Options{Lease: time.Hour}, q.peek)
		q.add(&task{name: "a", takes: time.Minute}, &task{name: "b", shard: 1, at: time.Second})
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		q.Run(ctx)
		q.expect(t, "0s a work", "1s b work")
	})
}

func TestDistantEntriesArePolledLessAndNewOnesStayPunctual(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{Pending: 250 * time.Millisecond, Distant: 900 * time.Millisecond}, &task{name: "distant", at: time.Hour})

		time.Sleep(9*time.Second + time.Millisecond)
		q.locked(func() {
			if q.reads != 11 {
				t.Errorf("%d reads in nine seconds, want 11", q.reads)
			}
		})

		// Another node adds it just after a read, with the shortest delay, and dies.
		q.add(&task{name: "new", shard: 1, at: 10*time.Second + time.Millisecond})
		time.Sleep(2 * time.Second)

		q.locked(func() {
			if want := []string{"10.001s new work"}; !slices.Equal(q.events, want) {
				t.Errorf("events %q, want %q", q.events, want)
			}
		})
	})
}

func TestNodeOutOfTurnPollsOftenWhileAnEntryIsNear(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := Options{Pending: 250 * time.Millisecond, Distant: 900 * time.Millisecond, Turn: func(int) int { return 2 }}
		q := start(t, o, &task{name: "orphan", at: 1900 * time.Millisecond})

		time.Sleep(3 * time.Second)

		q.locked(func() {
			if want := []string{"2.25s orphan work"}; !slices.Equal(q.events, want) {
				t.Errorf("events %q, want %q", q.events, want)
			}
		})
	})
}

func TestRunnerRemembersThatItWasFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := start(t, Options{Concurrent: 1}, &task{takes: time.Second})
		q.pass(time.Minute)

		if q.Full() || !q.WasFull() || q.WasFull() {
			t.Error("after its job, the runner should report once that it was full")
		}
	})
}
