package fallback

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/channel/push"
	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// overtaking is an inbox whose responses overtake each other: each yields as often as its id decides.
type overtaking struct{ *inbox.Boxes }

func (b overtaking) Notification(ctx context.Context, userID string, id notify.ID) (inbox.Notification, bool, error) {
	for range rand.New(rand.NewPCG(1, uint64(id))).IntN(200) {
		runtime.Gosched()
	}
	return b.Boxes.Notification(ctx, userID, id)
}

// The push service does not respond, and the outbox rejects one event once.
func TestEventsOfAUserAreStoredInOrder(t *testing.T) {
	const n = 300
	var mu sync.Mutex
	got := map[string][]notify.ID{}
	var rejected atomic.Bool
	var pushes atomic.Int64
	w := newWorldAt(t, redistest.Start(t).Addr)
	w.event = func(m delivery.Message) error {
		if m.ID == w.ids[100] && !rejected.Swap(true) {
			return errors.New("busy")
		}
		mu.Lock()
		defer mu.Unlock()
		got[m.UserID] = append(got[m.UserID], m.ID)
		return nil
	}
	w.push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
		pushes.Add(1)
		<-t.Context().Done()
		return nil, nil
	}
	var list []delayed.Addition
	for number := 1; number <= n; number++ {
		for _, user := range []string{"ann", "bob", "carl"} {
			w.store(user, number, "")
			list = append(list, delayed.Addition{UserID: user, Text: fmt.Sprint("1a30 f:", number), Delay: time.Second})
		}
	}
	keys := broker.Fallbacks(redisx.Keyspace{})
	if err := errors.Join(keys.Add(t.Context(), w.rdb, list)...); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		f := New(w.rdb, w.deps(), Options{Queue: delayed.Options{Budget: 10 * time.Second, Concurrent: 128}})
		f.sources.Inbox = overtaking{w.b.Boxes()}
		w.run(f)
	}
	await.True(t, "all events and push messages", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(got["ann"])+len(got["bob"])+len(got["carl"]) >= len(list) && pushes.Load() >= int64(len(list))
	})
	for user, ids := range got {
		if len(ids) != n || !slices.IsSorted(ids) {
			t.Errorf("%s: %v", user, ids)
		}
	}
}

func TestAFailureRepeatsOnlyThePartThatFailed(t *testing.T) {
	w := newWorld(t, 7)
	w.push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
		return nil, redisx.ErrUnavailable
	}
	if later := w.node().handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a30 f:7"}); len(later) != 1 || later[0].Text != "1a10 f:7 " {
		t.Errorf("after a failed push: %q", later)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.event = func(delivery.Message) error { return redisx.ErrUnavailable }
	w.push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
		cancel() // it has not waited for the event
		return []push.Outcome{{Subscription: "phone", Result: push.Delivered}}, nil
	}
	f := w.node()
	later := f.handle(ctx, delayed.Entry{UserID: "alice", Text: "1a30 f:7"})
	if len(later) != 1 || later[0].Text != "1a20 f:7 " || statsOf(f) != (stats{Pushed: 1}) {
		t.Fatalf("after a failed event: %q, %+v", later, statsOf(f))
	}
	f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: later[0].Text, Age: delivery.LongestWait + time.Second})
	w.expectReceipt("alice", 7, "backend given_up", "phone sent")
}

func TestAHiddenPageCancelsOnlyTheEvent(t *testing.T) {
	for _, c := range []struct {
		entry                 string
		hidden, visible, seen bool
		want                  stats
	}{
		{entry: "1a30 f:7", hidden: true, want: stats{Pushed: 1}},
		{entry: "1a20 f:7", hidden: true, want: stats{Needless: 1}},
		{entry: "1a30 f:7", hidden: true, visible: true, want: stats{Needless: 1}},
		{entry: "1a30 f:7", hidden: true, seen: true, want: stats{Needless: 1}},
		{entry: "1s30 f:7", hidden: true, want: stats{Pushed: 1, Told: 1}},
		{entry: "1r30 f:7", seen: true, want: stats{Pushed: 1, Told: 1}},
	} {
		w := newWorld(t, 7)
		if c.hidden {
			w.ack(7, "laptop", true)
		}
		if c.visible {
			w.ack(7, "phone", false)
		}
		if c.seen {
			w.must(w.b.Boxes().Apply(t.Context(), inbox.Change{UserID: "alice", Kind: inbox.SeenUpTo, UpTo: w.ids[7]}))
		}

		f := w.node()
		if f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: c.entry}); statsOf(f) != c.want {
			t.Errorf("%+v: got %+v", c, statsOf(f))
		}
	}
}

func TestThePauseForABusyPushService(t *testing.T) {
	for _, c := range []struct{ asked, overdue, want time.Duration }{
		{0, 0, time.Minute}, {2 * time.Second, 0, 2 * time.Second}, {time.Hour, 0, time.Hour},
		{0, 10 * time.Minute, 5 * time.Minute}, {time.Second, 10 * time.Hour, 15 * time.Minute},
	} {
		if got := delivery.RetryDelay(delivery.RetryFacts{RetryAfter: c.asked, Overdue: c.overdue}); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestARetryForASubscriptionThatHasEndedIsInTheReceipt(t *testing.T) {
	w := newWorld(t, 7)
	w.must(nil, w.b.Boxes().Reached(t.Context(), "alice", w.ids[7], inbox.Delivery{Subscription: "phone", Outcome: inbox.DeliveryWaiting}))
	w.push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) { return nil, nil }
	w.node().handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 f:7 phone"})
	w.expectReceipt("alice", 7, "phone expired")
}

// slowInbox never returns one notification.
type slowInbox struct {
	sendpolicy.Inbox
	slow notify.ID
}

func (s slowInbox) Notification(ctx context.Context, userID string, id notify.ID) (inbox.Notification, bool, error) {
	if id == s.slow {
		<-ctx.Done()
	}

	return s.Inbox.Notification(ctx, userID, id)
}

func TestASlowLookupOfALaterFallbackHoldsNoEarlierEventBack(t *testing.T) {
	w := newWorldAt(t, redistest.Start(t).Addr, 7, 8)
	f := w.node()
	f.sources.Inbox = slowInbox{Inbox: f.sources.Inbox, slow: w.ids[8]}
	keys := broker.Fallbacks(redisx.Keyspace{})
	both := []delayed.Addition{{UserID: "alice", Text: "1a20 f:7"}, {UserID: "alice", Text: "1a21 f:8"}}
	if err := errors.Join(keys.Add(t.Context(), w.rdb, both)...); err != nil {
		t.Fatal(err)
	}
	w.run(f)
	if got := next(t, w); got != "event alice 7" {
		t.Error(got)
	}
}
