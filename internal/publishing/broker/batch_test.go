package broker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// alone is how many publishes go alone before others queue (redisx.Group).
const alone = 4

// gate is a hook that holds scripts back until the test lets them pass.
type gate struct {
	pass  chan struct{}
	calls atomic.Int64
}

func (g *gate) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) { return next(ctx, network, addr) }
}

func (g *gate) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (g *gate) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if cmd.Name() == "evalsha" {
			g.calls.Add(1)
			<-g.pass
		}
		return next(ctx, cmd)
	}
}

// gated is a broker whose scripts wait, on a client that knows the script already.
func gated(t *testing.T, rdb *redis.Client, o Options) (*Broker, *gate) {
	t.Helper()
	publish(t, New(rdb, Options{Budget: patience}), draft("warm", "1"))
	g := &gate{pass: make(chan struct{})}
	rdb.AddHook(g)
	return New(rdb, o), g
}

// awaitTurn returns when n publishes are under way or wait.
func (b *Broker) awaitTurn(g *gate, n int) {
	for {
		if int(g.calls.Load())+b.shards.Only().batches.Queued() == n {
			return
		}
		runtime.Gosched()
	}
}

// What comes while a call is in flight goes in batches of half the queue, in order of arrival,
// and everyone gets the receipt of what is its own.
func TestPublishesThatWaitGoTogether(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b, g := gated(t, rdb, Options{Budget: patience})
		var wg sync.WaitGroup
		receipts := make([]Receipt, alone+maxBatch+9)
		user := func(i int) string {
			if i < alone { // in whatever order
				return fmt.Sprint("alone", i)
			}
			return fmt.Sprint("u", i%7)
		}
		for i := range receipts {
			wg.Go(func() { receipts[i] = publish(t, b, draft(user(i), fmt.Sprint(i)))[0] })
			b.awaitTurn(g, i+1)
		}
		close(g.pass)
		wg.Wait()
		if n := g.calls.Load(); n != alone+5 {
			t.Errorf("%d calls for %d alone, and 68, 34, 17, 16 and 2 together", n, alone)
		}
		logs := map[string][]notify.Frame{}
		for i, r := range receipts {
			if _, ok := logs[user(i)]; !ok {
				logs[user(i)] = readAll(t, b.Boxes(), user(i))
			}
			log := logs[user(i)]
			if log[0].ID != r.ID || !strings.HasSuffix(log[0].JSON, fmt.Sprintf(`"message":%d}`, i)) {
				t.Errorf("publish %d has receipt %d, the log %s", i, r.ID, log[0].JSON)
			}
			logs[user(i)] = log[1:]
		}
	})
}

// TestBatchOfKnownAndNewUsers: all have the same message.
func TestBatchOfKnownAndNewUsers(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		for _, here := range []bool{false, true} {
			b := New(rdb, Options{Budget: patience, IsHere: func(string) bool { return here }})
			known, fresh := fmt.Sprint("known ", here), fmt.Sprint("new ", here)
			publish(t, b, draft(known, `"same"`))
			one := draft(known, `"same"`)
			other := one
			other.UserID = fresh
			var batch [][]*request
			for _, d := range []notify.Draft{one, one, other, one} {
				batch = append(batch, b.whole(&Job{Drafts: []notify.Draft{d}}))
			}
			b.shards.Only().publishBatch(t.Context(), batch)
			for i, p := range batch {
				if r := p[0]; r.err != nil || r.receipts[0].Online != here {
					t.Errorf("publish %d: %+v, %v", i, r.receipts, r.err)
				}
			}
			for user, want := range map[string]int{known: 4, fresh: 1} {
				log, last := readAll(t, b.Boxes(), user), notify.ID(0)
				for _, f := range log {
					if f.Prev != last || !strings.HasSuffix(f.JSON, `"message":"same"}`) {
						t.Errorf("%s, behind %d: %+v", user, last, f)
					}
					last = f.ID
				}
				if len(log) != want {
					t.Errorf("%s has %d notifications, want %d", user, len(log), want)
				}
			}
		}
	})
}

// Redis knows the common script and lacks the others, so it runs that one first if they share a round trip.
func TestAUsersNotificationsKeepTheirOrderAcrossScripts(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := New(rdb, Options{Budget: patience, LogLength: 77}) // no other test has loaded its scripts
		publish(t, b, draft("warm", "0"))
		collapsing := draft("ann", "4")
		collapsing.CollapseKey = "order"
		var batch [][]*request
		for _, drafts := range [][]notify.Draft{
			{draft("ann", "1"), draft("bob", "1")}, {draft("ann", "2")}, {draft("bob", "2"), draft("ann", "3")}, {collapsing}, {draft("ann", "5")},
		} {
			batch = append(batch, b.whole(&Job{Drafts: drafts}))
		}
		b.shards.Only().publishBatch(t.Context(), batch)
		var got string
		for _, f := range readAll(t, b.Boxes(), "ann") {
			got += f.JSON[len(f.JSON)-2:]
		}
		if want := "1}2}3}4}5}"; got != want {
			t.Errorf("the log has %s, want %s", got, want)
		}
	})
}

// A user whose log is not a stream costs other users no message.
func TestPublishThatFailsFailsAlone(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b, g := gated(t, rdb, Options{Budget: patience})
		if err := rdb.Set(t.Context(), logKey("bad"), "x", 0).Err(); err != nil {
			t.Fatal(err)
		}
		var wg sync.WaitGroup
		users := append(slices.Repeat([]string{"first"}, alone), "a", "bad", "b")
		errs := make([]error, len(users))
		for i, user := range users {
			wg.Go(func() { _, _, errs[i] = b.Publish(t.Context(), []notify.Draft{draft(user, "1")}, Idempotency{}) })
			b.awaitTurn(g, i+1)
		}
		close(g.pass)
		wg.Wait()
		for i, user := range users {
			if bad := user == "bad"; bad != errors.Is(errs[i], redisx.ErrUnavailable) || bad == (errs[i] == nil) {
				t.Errorf("%s: %v", user, errs[i])
			}
		}
		for _, user := range []string{"a", "b"} {
			if n := len(readAll(t, b.Boxes(), user)); n != 1 {
				t.Errorf("%s has %d", user, n)
			}
		}
	})
}

// awaitPublishing returns once b has published to a user of its own. On a busy machine a short budget
// may take several attempts.
func awaitPublishing(t *testing.T, b *Broker) {
	t.Helper()
	for deadline := time.Now().Add(patience); ; {
		_, _, err := b.Publish(t.Context(), []notify.Draft{draft("warm", "1")}, Idempotency{})
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// While Redis is stopped each publish is answered within its own budget, however
// many wait, and nothing of it is stored when Redis goes on.
func TestStoppedRedisHoldsNoLineUp(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	rdb := client(t, srv.Addr)
	const budget = 200 * time.Millisecond
	b := New(rdb, Options{Budget: budget})
	patient := New(rdb, Options{Budget: patience})
	publish(t, patient, draft("a", "1"))
	awaitPublishing(t, b)
	srv.Stop()
	var wg sync.WaitGroup
	var late atomic.Int64
	for range 8 {
		wg.Go(func() {
			for range 5 {
				began := time.Now()
				if _, _, err := b.Publish(t.Context(), []notify.Draft{draft("a", "2")}, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
					t.Errorf("published to a stopped Redis: %v", err)
				}
				if time.Since(began) > budget+5*time.Second {
					late.Add(1)
				}
			}
		})
	}
	wg.Wait()
	srv.Continue()
	if n := late.Load(); n > 0 {
		t.Errorf("%d publishes waited for others' budgets", n)
	}
	awaitPublishing(t, b)
	publish(t, patient, draft("a", "3"))
	if log := readAll(t, patient.Boxes(), "a"); len(log) != 2 {
		t.Errorf("the log has %d entries: what was refused was stored", len(log))
	}
}

func TestCancelledPublishIsWithdrawn(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b, g := gated(t, rdb, Options{Budget: patience})
		var wg sync.WaitGroup
		for i := range alone {
			wg.Go(func() { publish(t, b, draft("first", "1")) })
			b.awaitTurn(g, i+1)
		}
		ctx, cancel := context.WithCancel(t.Context())
		withdrawn := make(chan error)
		go func() {
			_, _, err := b.Publish(ctx, []notify.Draft{draft("gone", "1")}, Idempotency{})
			withdrawn <- err
		}()
		b.awaitTurn(g, alone+1)
		cancel()
		if err := <-withdrawn; !errors.Is(err, context.Canceled) || !errors.Is(err, redisx.ErrUnavailable) {
			t.Errorf("got %v", err)
		}
		close(g.pass)
		wg.Wait()
		if log := readAll(t, b.Boxes(), "gone"); len(log) != 0 {
			t.Errorf("a withdrawn publish is stored: %+v", log)
		}
	})
}

// admitThree is a condition that lets three pass under each key, and fails where
// the key is not its own.
const admitThree = `
local function admit(key, n, clock)
  return math.max(0, 3 - redis.call('INCRBY', key, n) + n), 7, clock
end
`

// What is not admitted is neither stored nor counted as failed, and each answer
// is of its own key; where there is no answer everything passes.
func TestJobsOfEveryShapeAreLimited(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := New(rdb, Options{Budget: patience, Admit: admitThree})
		for i := range 4 {
			first := keyed(fmt.Sprint(i), "p", draft("first", "1"))
			first.Idempotency.First = true
			several := &Job{Drafts: []notify.Draft{draft("several", "1"), draft("other", "1")}}
			for _, j := range []*Job{first, several} {
				j.AdmitKey = j.Drafts[0].UserID
				if err := b.Do(t.Context(), j); err != nil || !j.Admission.Asked || j.Admission.Denied() != (i == 3) {
					t.Errorf("%s, job %d: %+v, %v", j.AdmitKey, i, j.Admission, err)
				}
			}
		}
		for _, user := range []string{"first", "several", "other"} {
			if log := readAll(t, b.Boxes(), user); len(log) != 3 {
				t.Errorf("%s has %d notifications, want 3", user, len(log))
			}
		}
	})
}

func TestPublishAdmitted(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		o := Options{Budget: patience, Admit: admitThree}
		publish(t, New(rdb, o), draft("warm", "1"))
		if err := rdb.LPush(t.Context(), "broken", "x").Err(); err != nil {
			t.Fatal(err)
		}
		g := &gate{pass: make(chan struct{})}
		rdb.AddHook(g)
		b := New(rdb, o)
		type result struct {
			r   Receipt
			a   Admission
			err error
		}
		keys := append(slices.Repeat([]string{""}, alone), "x", "y", "x", "broken", "x", "", "x", "y", "x")
		results := make([]result, len(keys))
		var wg sync.WaitGroup
		for i, key := range keys {
			wg.Go(func() {
				j := &Job{Drafts: []notify.Draft{draft(fmt.Sprint("u", i), "1")}, AdmitKey: key}
				results[i].err = b.Do(t.Context(), j)
				results[i].a = j.Admission
				if len(j.Receipts) > 0 {
					results[i].r = j.Receipts[0]
				}
			})
			b.awaitTurn(g, i+1)
		}
		close(g.pass)
		wg.Wait()
		seen := map[string]int{}
		for i, got := range results {
			key := keys[i]
			seen[key]++
			asked := key == "x" || key == "y"
			denied := asked && seen[key] > 3
			if got.err != nil || got.a.Asked != asked || got.a.Denied() != denied || (got.r.ID != 0) == denied {
				t.Errorf("%d under %q: %+v", i, key, got)
			}
			if want := max(0, 3-seen[key]); asked && (got.a.Clock != got.a.Numbers[2] || got.a.Numbers[1] != int64(want)) {
				t.Errorf("%d under %q has another's answer: %+v", i, key, got.a)
			}
			if n := len(readAll(t, b.Boxes(), fmt.Sprint("u", i))); (n == 0) != denied {
				t.Errorf("%d under %q: %d stored", i, key, n)
			}
		}
	})
}
