package fallback

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/recipients"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
	"herald/limiter"
)

// narrow is a tape with limits.
type narrow struct {
	*tape
	limits delivery.Limits
}

func (c narrow) Limits() delivery.Limits { return c.limits }

const (
	byPager     = `"fallback":{"after":1,"unless":"read","via":["pager"]}`
	pagerDigest = `"fallback":{"after":1,"unless":"read","via":["pager"],"digest":1}`
)

// node returns another Fallback on the office's Redis.
func (o *office) node(d Deps, channels ...delivery.Channel) *Fallback {
	d.Broker, d.Channels = o.b, channels
	return New(o.rdb, d, Options{Queue: delayed.Options{Budget: 30 * time.Second}})
}

func (o *office) run(f *Fallback) *Fallback {
	var running sync.WaitGroup
	running.Go(func() { f.Run(o.Context()) })
	o.Cleanup(running.Wait)
	return f
}

// await waits for n messages, and returns their users.
func (c *tape) await(t *testing.T, n int) (users []string) {
	t.Helper()
	await.True(t, fmt.Sprint(n, " messages via ", c.spec.Name), func() bool {
		for _, m := range c.take() {
			users = append(users, m.UserID)
		}
		return len(users) >= n
	})
	return users
}

func (o *office) queued(channel string) int64 {
	return o.rdb.ZCard(o.Context(), "delivery1:{"+channel+"}:items").Val()
}

func (o *office) prefer(userID, document string) {
	o.Helper()
	d, err := recipients.ParseDocument([]byte(document))
	o.must(errors.Join(err, o.b.Preferences().PutEach(o.Context(), []string{userID}, []recipients.Document{d})[0]))
}

// handOver leaves what has been published to a node without the pager, until n items are in its queue.
func (o *office) handOver(n int64, channels ...delivery.Channel) {
	o.Helper()
	o.must(o.rdb.Set(o.Context(), "delivery1:{pager}:served", 1, 0).Err())
	o.run(o.node(Deps{}, channels...))
	await.True(o.T, "the handover", func() bool { return o.queued("pager") == n })
}

func (o *office) publishCopy(userID, fields string) {
	o.Helper()
	r, err := notify.ParseRequest(fmt.Appendf(nil, `{"userId":%q,"message":1,%s}`, userID, fields))
	o.must(err)
	r.Broadcast = "b1"
	_, _, err = o.b.Publish(o.Context(), []notify.Draft{r.Draft}, broker.Idempotency{})
	o.must(err)
}

func TestABacklogHoldsUpNeitherUrgentMessagesNorOtherChannels(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	for range 20 {
		o.publishCopy("member", byPager)
	}
	o.publish("direct", "x", byPager)
	o.publish("digest", "x", pagerDigest)
	o.publish("group", "x", `"group":{"key":"g"},"fallback":{"after":1,"via":["webhook"]}`)
	o.publish("urgent", "x", `"urgency":"high","fallback":{"after":1,"via":["pager","webhook"]}`)
	o.handOver(23, o.hook)
	o.hook.await(t, 2)
	o.run(o.node(Deps{}, narrow{o.pager, delivery.Limits{Concurrent: 1, Rate: limiter.Limit{N: 4, Per: time.Hour}}}))
	got := slices.Clone(o.pager.await(t, 4))
	slices.Sort(got[1:3]) // two flows of one rank, of which either may have the first turn
	if !slices.Equal(got, []string{"urgent", "digest", "direct", "member"}) {
		t.Errorf("sent to %q", got)
	}
}

func TestWhatWaitsIsCheckedAgainInItsTurn(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	ctx, ids := t.Context(), map[string]notify.ID{}
	for suffix, fallback := range map[string]string{"": byPager, "-digest": pagerDigest} {
		for _, user := range []string{"read", "recalled", "muted", "unsubscribed", "erased", "kept"} {
			ids[user+suffix] = o.publish(user+suffix, "x", `"kind":"tips",`+fallback)
		}
		o.publishCopy("leaver"+suffix, fallback)
	}
	o.handOver(14)
	var members atomic.Int64
	f := o.node(Deps{InAudience: func(context.Context, string, string) (bool, error) { members.Add(1); return false, nil }}, o.pager)
	for _, suffix := range []string{"", "-digest"} {
		_, err1 := o.b.Boxes().Apply(ctx, inbox.Change{UserID: "read" + suffix, Device: "token", Kind: inbox.ReadUpTo, UpTo: ids["read"+suffix]})
		_, err2 := o.b.Boxes().Recall(ctx, "recalled"+suffix, ids["recalled"+suffix])
		o.prefer("muted"+suffix, `{"muted":["tips"]}`)
		o.prefer("unsubscribed"+suffix, `{"channels":{"*":{"pager":false}}}`)
		o.must(errors.Join(err1, err2, f.ForgetTraced(ctx, "erased"+suffix, everywhere)))
	}
	if n := o.queued("pager"); n != 12 {
		t.Errorf("%d items are left after the erasure", n)
	}
	o.run(f)
	await.True(t, "the queue to be empty", func() bool { return o.queued("pager") == 0 })
	if got := o.pager.await(t, 2); !slices.Equal(slices.Sorted(slices.Values(got)), []string{"kept", "kept-digest"}) || members.Load() == 0 {
		t.Errorf("sent to %q", got)
	}
}

func TestAMessageOutlastsADailyQuota(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	f := o.node(Deps{}, o.pager)
	for user, age := range map[string]time.Duration{"patient": 3 * 24 * time.Hour, "too late": delivery.LongestWait + time.Hour} {
		e := delayed.Entry{UserID: user, Added: time.Now().Add(-age).UnixMilli()}
		e.Text = "1r00+pager " + broker.KnownReference(e, o.publish(user, "x", `"kind":"k"`))
		o.must(named(f.channels, "pager").queue.Add(t.Context(), delivery.Item{Entry: e}))
	}
	o.run(f)
	await.True(t, "the queue to be empty", func() bool { return o.queued("pager") == 0 })
	if got := o.pager.await(t, 1); !slices.Equal(got, []string{"patient"}) || statsOf(f).GivenUp != 1 {
		t.Errorf("sent to %q; %+v", got, statsOf(f))
	}
}

func TestANodeLeavesEveryChannelToOneThatHasIt(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	browser := &tape{spec: via.WebPush}
	all := []*tape{browser, o.hook, o.pager}
	ctx, stop := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() { defer close(stopped); o.node(Deps{}, browser, o.hook, o.pager).Run(ctx) }()
	await.True(t, "the offers", func() bool { return len(o.rdb.Keys(ctx, "*:served").Val()) == len(all) })
	stop()
	<-stopped
	o.publish("alice", "x", `"fallback":{"after":1,"via":["webpush","webhook","pager","digest"]}`)
	o.publish("bob", "x", `"fallback":{"after":1,"via":["webpush","webhook","pager","digest"],"digest":1}`)
	o.run(o.node(Deps{}))
	await.True(t, "the handover", func() bool { return o.queued("webpush")+o.queued("webhook")+o.queued("pager") == 6 })
	if o.queued("digest") != 0 {
		t.Error("a message waits for a channel that no node has")
	}
	o.run(o.node(Deps{}, browser, o.hook, o.pager))
	for _, ch := range all {
		ch.await(t, 2)
	}
}

func TestTheEndOfQuietHoursWakesMessagesAndDigests(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	const always = `{"quietHours":{"from":"00:00","to":"24:00"}}`
	var awake atomic.Bool
	preferences := func(_ context.Context, userID string) (recipients.Preferences, error) {
		return recipients.Preferences{QuietHours: quietIf(userID == "fetched" && !awake.Load())}, nil
	}
	o.prefer("stored", always)
	o.prefer("asleep", always)
	users := []string{"stored", "fetched", "asleep"}
	for _, user := range users {
		o.publish(user, "x", byPager)
		o.publish(user, "y", pagerDigest)
	}
	f := o.run(o.node(Deps{Preferences: preferences}, o.pager))
	await.True(t, "all to be put aside, with one alarm for each user", func() bool {
		var alarms []string
		for _, key := range o.rdb.Keys(t.Context(), delivery.MainPartition.PostponedName()+":*").Val() {
			alarms = append(alarms, o.rdb.ZRange(t.Context(), key, 0, -1).Val()...)
		}
		return !slices.ContainsFunc(users, func(user string) bool {
			return o.rdb.ZCard(t.Context(), f.postponed[delivery.MainPartition].key(user)).Val() != 2
		}) &&
			len(alarms) == 3 && !slices.ContainsFunc(alarms, func(a string) bool { return !strings.HasSuffix(a, " ") })
	})
	o.prefer("stored", `{}`)
	awake.Store(true)
	o.b.Preferences().TellQuietChange(t.Context(), "fetched")
	if got := o.pager.await(t, 4); !slices.Equal(slices.Sorted(slices.Values(got)), []string{"fetched", "fetched", "stored", "stored"}) {
		t.Errorf("sent to %q", got)
	}
	if o.must(f.ForgetTraced(t.Context(), "asleep", everywhere)); o.rdb.Exists(t.Context(), f.postponed[delivery.MainPartition].key("asleep")).Val() != 0 {
		t.Error("an erased user's messages are left")
	}
}

func TestAnAlarmIsSetForTheEndOfFetchedQuietHours(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())

	now := time.Now().UTC().Truncate(quietPause).Add(quietPause)
	end := now.Add(5 * time.Minute)
	f := o.node(Deps{Preferences: func(context.Context, string) (recipients.Preferences, error) {
		hours := recipients.QuietHours{From: now.Add(-time.Hour).Format("15:04"), To: end.Format("15:04"), Timezone: "UTC"}
		return recipients.Preferences{QuietHours: &hours}, nil
	}}, o.pager)

	o.publish("alice", "x", `"kind":"k"`)
	o.rdb.ZAdd(t.Context(), f.postponed[delivery.MainPartition].key("alice"), redis.Z{Score: float64(end.Add(time.Hour).UnixMilli()), Member: "pager 2 1 x"})
	f.postponed[delivery.MainPartition].handleAlarm(t.Context(), delayed.Entry{UserID: "alice", Added: now.UnixMilli()})

	if got := o.alarms(); len(got) != 1 || !got[0].Equal(end) {
		t.Errorf("the alarms are at %v, want one at %v", got, end)
	}
}

// alarms returns when the alarms for postponed messages are due.
func (o *office) alarms() (times []time.Time) {
	for _, key := range o.rdb.Keys(o.Context(), delivery.MainPartition.PostponedName()+":*").Val() {
		for _, alarm := range o.rdb.ZRangeWithScores(o.Context(), key, 0, -1).Val() {
			times = append(times, time.UnixMilli(int64(alarm.Score)))
		}
	}

	return times
}

// A member that comes late, or the timer of a longer digest, adds the timer again.
func TestARepeatedTimerDoesNotGiveUpADigestThatWaits(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	o.f = o.node(Deps{}, narrow{o.pager, delivery.Limits{Concurrent: 1}})
	id := o.join("x")
	timer := o.timer()
	o.fire(timer, 0)
	timer.Age = 2 * maxFailingTime
	o.fire(timer, 0)
	o.expectReceipt(id, ":waiting")
	o.run(o.f)
	o.pager.await(t, 1)
}

func TestQuietHoursEndBeforeTheTurnThatMetThem(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	ctx, f, it := t.Context(), o.node(Deps{}, o.pager), delivery.Item{}
	it.UserID, it.Added = "alice", time.Now().UnixMilli()
	it.Text = "1r00+pager " + broker.KnownReference(it.Entry, o.publish("alice", "x", `"kind":"k"`))
	const items = "delivery1:{pager}:items"
	ch := named(f.channels, "pager")
	o.must(ch.queue.Add(ctx, it))
	member := o.rdb.ZRange(ctx, items, 0, 0).Val()[0]
	o.must(o.rdb.ZAdd(ctx, items, redis.Z{Score: float64(it.Added + 60_000), Member: member}).Err()) // the claim
	o.must(f.postpone(ctx, ch, it, 0))
	o.must(f.postponed[delivery.MainPartition].ring(ctx, delayed.Entry{UserID: "alice", Added: time.Now().UnixMilli()}))
	o.must(o.rdb.ZRem(ctx, items, member).Err()) // the end of the turn
	if o.must(f.postponed[delivery.MainPartition].ring(ctx, delayed.Entry{UserID: "alice", Added: time.Now().UnixMilli()})); o.queued("pager") != 1 {
		t.Error("the message is lost")
	}
}

// afterCommand is a hook that calls a function after each command.
type afterCommand func(redis.Cmder)

func (afterCommand) DialHook(next redis.DialHook) redis.DialHook { return next }

func (afterCommand) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (after afterCommand) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if err == nil {
			after(cmd)
		}

		return err
	}
}

// The user switches quiet hours off and on again, and the message has its turn before the alarm has finished with it.
func TestQuietHoursBeginAgainWhileAMessageIsReleased(t *testing.T) {
	t.Parallel()

	const items = "delivery1:{pager}:items"

	o := newOffice(t, redistest.Start(t).Client())
	ctx := t.Context()
	f := o.node(Deps{}, o.pager)
	ch := named(f.channels, "pager")

	it := delivery.Item{Entry: delayed.Entry{UserID: "alice", Added: time.Now().UnixMilli()}}
	it.Text = "1r00+pager " + broker.KnownReference(it.Entry, o.publish("alice", "x", `"kind":"k"`))
	postpone := func() { o.must(f.postpone(ctx, ch, it, 0)) }
	postpone()

	var hadTurn atomic.Bool

	o.rdb.AddHook(afterCommand(func(cmd redis.Cmder) {
		if slices.Contains(cmd.Args(), any(items)) && !hadTurn.Swap(true) {
			postpone()
			o.must(o.rdb.Del(ctx, items).Err())
		}
	}))

	for range 2 {
		o.must(f.postponed[delivery.MainPartition].ring(ctx, delayed.Entry{UserID: "alice", Added: time.Now().UnixMilli()}))
	}

	if !hadTurn.Load() || o.queued("pager") != 1 {
		t.Errorf("the message is lost; it had its turn: %v", hadTurn.Load())
	}
}

// Every node sets an alarm when quiet hours change. Two that ring together would both release a message.
func TestAUsersAlarmsRingInTurn(t *testing.T) {
	t.Parallel()
	o := newOffice(t, redistest.Start(t).Client())
	var ringing, rung atomic.Int64
	f := o.node(Deps{Preferences: func(ctx context.Context, _ string) (recipients.Preferences, error) {
		if ringing.Add(1) > 1 {
			t.Error("two alarms ring together")
		}
		o.rdb.Ping(ctx)
		ringing.Add(-1)
		rung.Add(1)
		return recipients.Preferences{}, nil
	}}, o.pager)
	o.publish("alice", "x", `"kind":"k"`)
	for node := range 8 {
		o.must(f.postponed[delivery.MainPartition].setAlarm(t.Context(), "alice", time.Now(), fmt.Sprint(node)))
	}
	o.run(f)
	await.True(t, "all alarms", func() bool { return rung.Load() == 8 })
}

var backlog = flag.Bool("backlog", false, "measure the delays behind 10,000 waiting messages")

func TestIntegrationDelaysBehindABacklog(t *testing.T) {
	if !*backlog {
		t.Skip("it measures time; run it with -backlog on an idle machine")
	}
	o := newOffice(t, redistest.StartAlone(t).Client())
	var arrived sync.Map
	for _, ch := range []*tape{o.pager, o.hook} {
		ch.respond = func(m delivery.Message) ([]delivery.Outcome, error) {
			arrived.Store(m.UserID+" "+ch.spec.Name, time.Now())
			return []delivery.Outcome{{Result: delivery.Sent}}, nil
		}
	}
	for i := range 10_500 {
		o.publish(fmt.Sprint("user", i), "x", `"urgency":"low",`+byPager)
	}
	began := time.Now()
	f := o.run(o.node(Deps{}, narrow{o.pager, delivery.Limits{Concurrent: 4, Rate: limiter.Limit{N: 50, Per: time.Second}}}, o.hook))
	await.True(t, "the backlog", func() bool { return o.queued("pager")+int64(f.Outcomes()["pager_sent"]) >= 10_500 })
	t.Logf("%d are waiting after %v", o.queued("pager"), time.Since(began))
	for round := range 3 {
		for _, c := range [][3]string{
			{"urgent", "pager", `"urgency":"high",` + byPager},
			{"group", "webhook", `"group":{"key":"g"},"fallback":{"after":1,"via":["webhook"]}`},
			{"both", "webhook", `"urgency":"low","fallback":{"after":1,"via":["pager","webhook"]}`},
		} {
			user, due := fmt.Sprint(c[0], round), time.Now().Add(time.Second)
			o.publish(user, "x", c[2])
			f.Notice()
			var at any
			await.True(t, user, func() (ok bool) { at, ok = arrived.Load(user + " " + c[1]); return ok })
			late := at.(time.Time).Sub(due)
			if t.Logf("%s via %s is %v late", user, c[1], late); late > 3*time.Second {
				t.Fail()
			}
		}
	}
	t.Logf("%d sent in %v", f.Outcomes()["pager_sent"], time.Since(began))
}

// Each step of each migration meets a message that is retried, a digest, and one that waits for quiet hours.
func TestIntegrationQueuesSurviveSlowMigrations(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false)
	var rdb redis.UniversalClient = cluster.Client()
	o := newOffice(t, rdb)
	o.b = broker.New(rdb, broker.Options{Budget: time.Second})
	sent, seen := map[string]int{}, map[string]bool{} // guarded by o.pager.mu
	o.pager.respond = func(m delivery.Message) ([]delivery.Outcome, error) {
		if !seen[m.EventID()] {
			seen[m.EventID()] = true
			return []delivery.Outcome{{Result: delivery.Retry, RetryAfter: time.Second}}, nil
		}
		frames := []string{m.Frame}
		if m.Digest != nil {
			frames = m.Digest.Frames
		}
		for _, frame := range frames {
			sent[frame]++
		}
		return []delivery.Outcome{{Result: delivery.Sent}}, nil
	}
	f := o.run(New(rdb, Deps{Broker: o.b, Channels: []delivery.Channel{narrow{o.pager, delivery.Limits{Concurrent: 2}}}}, Options{Queue: delayed.Options{Budget: time.Second}}))
	published := 0
	step := func() {
		for _, fallback := range []string{byPager, pagerDigest} {
			r, err := notify.ParseRequest([]byte(`{"userId":"alice","message":1,` + fallback + `}`))
			o.must(err)
			if _, _, err := o.b.Publish(t.Context(), []notify.Draft{r.Draft}, broker.Idempotency{}); err == nil { // not while the user's keys are apart
				published++
			}
		}
		f.Notice()
		for range 2 {
			cluster.AwaitScript(t)
		}
	}
	keys := broker.Fallbacks(f.keys)
	_, lane := keys.Of(t.Context(), rdb, "alice", 0)
	move := func(key string) {
		to := cluster.Primaries[(slices.Index(cluster.Primaries, cluster.Owner(key))+1)%3]
		cluster.MoveSlot(t, key, to, step)
	}
	move(lane)
	move("delivery1:{pager}:items")
	o.prefer("alice", `{"quietHours":{"from":"00:00","to":"24:00"}}`)
	step()
	move(f.postponed[delivery.MainPartition].key("alice"))
	o.prefer("alice", `{}`)
	await.True(t, "every message", func() bool {
		o.pager.mu.Lock()
		defer o.pager.mu.Unlock()
		return len(sent) >= published
	})
}
