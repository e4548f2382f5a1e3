package delivery

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

// post is a channel with its queue. Its handler skips the items whose text is "skip".
type post struct {
	*Queue
	t       *testing.T
	limits  Limits
	respond func(text string) Outcome // nil: it is sent
	turns   atomic.Int64

	mu    sync.Mutex
	tried []string // guarded by mu
}

func newPost(t *testing.T, rdb redisx.Commands, limits Limits) *post {
	p := &post{t: t, limits: limits}
	p.Queue = NewQueue(rdb, p.Spec(), channelOf{p}, func(ctx context.Context, turn *Turn) []delayed.Next {
		if p.turns.Add(1); turn.Text == "skip" {
			return nil
		}
		if outcomes, err := turn.Send(ctx, Message{UserID: turn.UserID, Frame: turn.Text, Source: strings.TrimRight(turn.Text, "0123456789")}); err != nil || outcomes[0].Result != Sent {
			return []delayed.Next{{Text: turn.Text, After: 10 * time.Millisecond}}
		}
		return nil
	}, QueueOptions{Budget: 30 * time.Second})
	return p
}

func (*post) Spec() via.Spec   { return via.Spec{Name: "post"} }
func (p *post) Limits() Limits { return p.limits }

type channelOf struct{ *post }

func (c channelOf) Send(_ context.Context, m Message) ([]Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tried = append(c.tried, m.Frame); c.respond != nil {
		return []Outcome{c.respond(m.Frame)}, nil
	}
	return []Outcome{{Result: Sent}}, nil
}

func (p *post) add(userID, text string, added int64, rank Rank) {
	p.t.Helper()
	if err := p.Add(p.t.Context(), Item{Entry: delayed.Entry{UserID: userID, Text: text, Added: added}, Rank: rank}); err != nil {
		p.t.Fatal(err)
	}
}

func (p *post) start() {
	var running sync.WaitGroup
	running.Go(func() { p.Run(p.t.Context()) })
	p.t.Cleanup(running.Wait)
}

// expect waits for these attempts.
func (p *post) expect(want string) {
	p.t.Helper()
	var got []string
	await.True(p.t, want, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		got = slices.Clone(p.tried)
		return len(got) >= len(strings.Fields(want))
	})
	if strings.Join(got, " ") != want {
		p.t.Errorf("tried %q, want %q", got, want)
	}
}

func (p *post) stored() int64 { return p.rdb.ZCard(p.t.Context(), p.itemsKey(MainPartition)).Val() }

func onBoth(t *testing.T, test func(*testing.T, redisx.Commands)) {
	t.Parallel()
	t.Run("redis", func(t *testing.T) { t.Parallel(); test(t, redistest.Start(t).Client()) })
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: miniredis.RunT(t).Addr()}, time.Minute))
		t.Cleanup(func() { _ = rdb.Close() })
		test(t, rdb)
	})
}

func TestUrgentThenDirectThenBroadcasts(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p, now := newPost(t, rdb, Limits{Concurrent: 1}), time.Now().UnixMilli()
		p.add("a", "newsletter", now, RankOf(notify.UrgencyLow, true))
		p.add("b", "copy", now+1, RankOf(notify.UrgencyNormal, true))
		p.add("c", "tip", now+2, RankOf(notify.UrgencyLow, false))
		p.add("d", "second", now+4, RankOf(notify.UrgencyNormal, false))
		p.add("e|1", "first", now+3, RankOf(notify.UrgencyNormal, false))
		p.add("f", "alert", now+5, RankOf(notify.UrgencyHigh, true))
		p.add("g", "code", now+6, lastRank)
		p.add("g", "code", now+6, RankOf(notify.UrgencyHigh, false))
		p.add("g", "code", now+6, lastRank)
		p.add("e", "erased", now, 0)
		p.add("h", "ancient", now-(longestLife+time.Hour).Milliseconds(), 3)
		if p.Forget(t.Context(), "e") != nil || p.Review(t.Context(), neverEnds) != nil {
			t.Fatal("Redis has failed")
		}
		p.start()
		p.expect("code alert first second tip copy newsletter")
		await.True(t, "the queue to be empty", func() bool { return p.stored() == 0 })
	})
}

func TestWhatWaitsForTheRateIsNotTouched(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p, now := newPost(t, rdb, Limits{Rate: limiter.Limit{N: 2, Per: time.Hour}, Concurrent: 4}), time.Now().UnixMilli()
		for i := range 50 {
			p.add(fmt.Sprint(i), map[bool]string{true: "skip", false: "mail"}[i < 5], now+int64(i), 2)
		}
		p.start()
		p.expect("mail mail")
		await.True(t, "the rate to be used up", func() bool { return p.stored() == 43 })
		if n := p.turns.Load(); n != 7 {
			t.Errorf("%d items were checked, want the five needless ones and two more", n)
		}
	})
}

func TestAPauseKeepsAllAndOneCauseHoldsNoneUp(t *testing.T) {
	onBoth(t, func(t *testing.T, rdb redisx.Commands) {
		p, now := newPost(t, rdb, Limits{Concurrent: 1}), time.Now().UnixMilli()
		p.respond = func(text string) Outcome {
			if text == "bad" {
				return Outcome{Result: Pause, RetryAfter: map[bool]time.Duration{true: time.Millisecond, false: time.Hour}[len(p.tried) == 1]}
			}
			return Outcome{Result: Sent}
		}
		p.add("a", "bad", now, 0)
		p.add("b", "good", now, 2)
		p.start()
		p.expect("bad good bad")
		await.True(t, "the pause", func() bool { return p.gate.pauseLeft() > time.Minute })
		p.add("c", "later", now, 0)
		if jobs, _, err := p.claim(t.Context(), 0, 1); len(jobs) > 0 || err != nil || p.stored() != 2 {
			t.Errorf("in the pause %d were claimed, and %d are kept: %v", len(jobs), p.stored(), err)
		}
		other := newPost(t, rdb, Limits{Concurrent: 1}) // the pause may be due to the first node's settings
		other.start()
		other.expect("later")
	})
}

func TestOnlyFailuresUsePatience(t *testing.T) {
	t.Parallel()
	q := &Queue{gate: NewGate(GateOptions{})}
	for want, turn := range map[time.Duration][]Turn{
		0:         {{result: turnHeld}, {result: turnPaused}, {}},
		time.Hour: {{result: turnTried}},
	} {
		for _, turn := range turn {
			turn.q = q
			member, _ := turn.successor(delayed.Next{Text: "a b", After: time.Hour})
			if got := q.decode(member, "0", 0); got.Failing != want || got.Text != "a b" {
				t.Errorf("after %+v: %+v", turn, got)
			}
		}
	}
}

func TestAServicesFaultUsesNoPatience(t *testing.T) {
	t.Parallel()
	p := newPost(t, redistest.Start(t).Client(), Limits{})
	p.respond = func(string) Outcome { return Outcome{Result: Retry, Blameless: true} }
	var member string
	var after time.Duration
	for turn := (&Turn{q: p.Queue}); len(p.tried) < 12; turn = p.decode(member, "0", 0) {
		if _, err := turn.Send(t.Context(), Message{}); err != nil || turn.Failing != 0 {
			t.Fatalf("failing for %v: %v", turn.Failing, err)
		}
		member, after = turn.successor(delayed.Next{Text: "mail", After: time.Second})
	}
	if after != 15*time.Minute {
		t.Errorf("the last delay is %v", after)
	}
}

func TestAQueueEmptiesAFullRedis(t *testing.T) {
	t.Parallel()
	rdb := redistest.StartAlone(t).Client()
	p := newPost(t, rdb, Limits{Concurrent: 1})
	p.respond = func(string) Outcome {
		return Outcome{Result: map[bool]Result{true: Retry, false: Sent}[len(p.tried) == 1]}
	}
	p.add("a", "mail", time.Now().UnixMilli(), 2)
	if err := rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	p.start()
	p.expect("mail mail")
	await.True(t, "the queue to be empty", func() bool { return p.stored() == 0 })
}

func neverEnds(context.Context, *Turn) bool { return false }
