package fallback

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/broker"
	"herald/internal/delivery"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
	"herald/notify"
	"herald/push"
)

// fakeInbox has every notification. Its responses overtake each other: each yields as often as its id decides.
type fakeInbox struct{ *world }

func (fakeInbox) Notification(_ context.Context, _ string, id notify.ID) (broker.Notification, bool, error) {
	for range rand.New(rand.NewPCG(1, uint64(id))).IntN(200) {
		runtime.Gosched()
	}
	return broker.Notification{JSON: `{"message":1}`}, true, nil
}

func (fakeInbox) DropFallback(context.Context, string, string) {}

// The push service does not respond, and the outbox rejects one event once.
func TestEventsOfAUserAreStoredInOrder(t *testing.T) {
	const n = 300
	var mu sync.Mutex
	got := map[string][]notify.ID{}
	var rejected atomic.Bool
	var pushes atomic.Int64
	d := Deps{
		Inbox: fakeInbox{newWorld()},
		Event: func(_ context.Context, userID string, id notify.ID, _ json.RawMessage) error {
			if id == 100 && !rejected.Swap(true) {
				return errors.New("busy")
			}
			mu.Lock()
			defer mu.Unlock()
			got[userID] = append(got[userID], id)
			return nil
		},
		Push: func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
			pushes.Add(1)
			<-t.Context().Done()
			return nil, nil
		},
	}
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: redistest.Start(t).Addr}, 10*time.Second))
	var list []delayed.Addition
	for id := 1; id <= n; id++ {
		for _, user := range []string{"ann", "bob", "carl"} {
			list = append(list, delayed.Addition{UserID: user, Text: fmt.Sprint("1a30 ", id), Delay: time.Second})
		}
	}
	keys := broker.Fallbacks(redisx.Keyspace{})
	if err := errors.Join(keys.Add(t.Context(), rdb, list)...); err != nil {
		t.Fatal(err)
	}
	var nodes sync.WaitGroup
	t.Cleanup(func() { nodes.Wait(); _ = rdb.Close() })
	for range 3 {
		nodes.Go(func() {
			New(rdb, d, Options{Queue: delayed.Options{Budget: 10 * time.Second, Concurrent: 128}}).Run(t.Context())
		})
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
	w := newWorld(7)
	d := w.deps()
	d.Push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
		return nil, redisx.ErrUnavailable
	}
	if later := unstarted(t, d).handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a30 7"}); len(later) != 1 || later[0].Text != "1a10 7 " {
		t.Errorf("after a failed push: %q", later)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	d.Event = func(context.Context, string, notify.ID, json.RawMessage) error { return redisx.ErrUnavailable }
	d.Push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) {
		cancel() // it has not waited for the event
		return []push.Outcome{{Subscription: "phone", Result: push.Delivered}}, nil
	}
	f := unstarted(t, d)
	later := f.handle(ctx, delayed.Entry{UserID: "alice", Text: "1a30 7"})
	if len(later) != 1 || later[0].Text != "1a20 7 " || f.Stats() != (Stats{Pushed: 1}) {
		t.Fatalf("after a failed event: %q, %+v", later, f.Stats())
	}
	f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: later[0].Text, Age: delivery.LongestWait + time.Second})
	if last := w.reached[len(w.reached)-1]; last != "alice 7 backend given_up" {
		t.Errorf("recorded %q", w.reached)
	}
}

func TestAHiddenPageCancelsOnlyTheEvent(t *testing.T) {
	hidden, visible := broker.Holder{Acknowledged: true, Hidden: true}, broker.Holder{Acknowledged: true}
	for _, c := range []struct {
		entry string
		n     broker.Notification
		want  Stats
	}{
		{"1a30 7", broker.Notification{Devices: []broker.Holder{hidden}}, Stats{Pushed: 1}},
		{"1a20 7", broker.Notification{Devices: []broker.Holder{hidden}}, Stats{Needless: 1}},
		{"1a30 7", broker.Notification{Devices: []broker.Holder{visible, hidden}}, Stats{Needless: 1}},
		{"1a30 7", broker.Notification{Devices: []broker.Holder{hidden}, Seen: true}, Stats{Needless: 1}},
		{"1s30 7", broker.Notification{Devices: []broker.Holder{hidden}}, Stats{Pushed: 1, Told: 1}},
		{"1r30 7", broker.Notification{Seen: true}, Stats{Pushed: 1, Told: 1}},
	} {
		w := newWorld()
		w.state[7] = c.n
		f := unstarted(t, w.deps())
		if f.handle(t.Context(), delayed.Entry{UserID: "alice", Text: c.entry}); f.Stats() != c.want {
			t.Errorf("%s, %+v: %+v, want %+v", c.entry, c.n, f.Stats(), c.want)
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
	w := newWorld()
	w.state[7] = broker.Notification{Deliveries: []broker.Delivery{{Subscription: "phone", Outcome: broker.DeliveryWaiting}}}
	d := w.deps()
	d.Push = func(context.Context, string, push.Notification, ...string) ([]push.Outcome, error) { return nil, nil }
	unstarted(t, d).handle(t.Context(), delayed.Entry{UserID: "alice", Text: "1a10 7 phone"})
	if want := []string{"alice 7 phone expired"}; !slices.Equal(w.reached, want) {
		t.Errorf("recorded %q, want %q", w.reached, want)
	}
}

func TestASlowLookupOfALaterFallbackHoldsNoEarlierEventBack(t *testing.T) {
	w := newWorld(7, 8)
	d := w.deps()
	d.Mark = func(_ context.Context, drafts []notify.Draft) {
		if drafts[0].Urgency != notify.UrgencyNormal {
			<-t.Context().Done()
		}
	}
	rdb := redis.NewClient(redisx.Configure(&redis.Options{Addr: redistest.Start(t).Addr}, 10*time.Second))
	keys := broker.Fallbacks(redisx.Keyspace{})
	both := []delayed.Addition{{UserID: "alice", Text: "1a20 7"}, {UserID: "alice", Text: "1a21 8"}}
	if err := errors.Join(keys.Add(t.Context(), rdb, both)...); err != nil {
		t.Fatal(err)
	}
	var node sync.WaitGroup
	t.Cleanup(func() { node.Wait(); _ = rdb.Close() })
	node.Go(func() { New(rdb, d, Options{Queue: delayed.Options{Budget: 10 * time.Second}}).Run(t.Context()) })
	if got := next(t, w); got != "event alice 7" {
		t.Error(got)
	}
}
