package push

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"testing"
	"time"

	"herald/internal/queue/delayed"
	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

func subscribeWith(t *testing.T, s *Sender, userID string, b *pushtest.Browser, login Login) Subscription {
	t.Helper()
	sub, err := ParseSubscription([]byte(b.Subscription))
	if err == nil {
		sub.Login = login
		err = s.Subscribe(t.Context(), userID, sub)
	}
	if err != nil {
		t.Fatal(err)
	}
	return sub
}

func TestABrowserBelongsToTheUserWhoSubscribedLast(t *testing.T) {
	rdb := redistest.StartCluster(t, 3, false).Client()
	t.Cleanup(func() { _ = rdb.Close() })
	s := newSender(t, rdb, Options{})
	service := pushtest.Start(t)
	shared, own := service.Subscribe(), service.Subscribe()
	subscribe(t, s, "ann", own)
	old := subscribeWith(t, s, "ann", shared, Login{Token: true})
	old.At, old.Login = time.Now().Add(-time.Hour).UnixMilli(), Login{}
	stored, _ := json.Marshal(old)
	rdb.HSet(t.Context(), s.subscriptionsKey("carl"), old.ID(), stored) // as release 0.2.0 did
	subscribe(t, s, "bob", shared)
	if n := rdb.HLen(t.Context(), s.subscriptionsKey("ann")).Val(); n != 1 {
		t.Errorf("ann has %d subscriptions", n)
	}
	if err := s.Unsubscribe(t.Context(), "ann", shared.Endpoint); err != nil {
		t.Fatal(err)
	}
	for user, want := range map[string]int{"ann": 1, "bob": 1, "carl": 0} {
		if o := send(t, s, user, order); len(o) != want {
			t.Errorf("%s: %+v", user, o)
		}
	}
	if len(shared.Messages()) != 1 || len(own.Messages()) != 1 {
		t.Errorf("%d and %d messages", len(shared.Messages()), len(own.Messages()))
	}
}

func TestARenewalDuringALogoutStays(t *testing.T) {
	s := newSender(t, newRedis(t), Options{})
	b := pushtest.Start(t).Subscribe()
	subscribeWith(t, s, "42", b, Login{Session: "old"})
	err := s.End(t.Context(), "42", func(sub Subscription) bool {
		subscribeWith(t, s, "42", b, Login{Session: "new"})
		return sub.Login.Session == "old"
	})
	if list, _ := s.subscriptions(t.Context(), "42"); err != nil || len(list) != 1 || list[0].Login.Session != "new" {
		t.Errorf("%+v, %v", list, err)
	}
}

func TestARevocationThatIsOnlyHeardEndsItsSubscriptions(t *testing.T) {
	s := newSender(t, newRedis(t), Options{})
	service := pushtest.Start(t)
	subscribeWith(t, s, "42", service.Subscribe(), Login{Session: "a"})
	kept := subscribeWith(t, s, "42", service.Subscribe(), Login{Session: "b"})
	var running sync.WaitGroup
	running.Go(func() { s.Run(t.Context()) })
	t.Cleanup(running.Wait)
	s.Revoked("42", []string{"a"})
	await.True(t, "one subscription", func() bool {
		list, _ := s.subscriptions(t.Context(), "42")
		return len(list) == 1 && list[0].ID() == kept.ID()
	})
}

// No message is sent between the logout and the time when the session would have expired.
func TestForeignSessionsAreLookedUpBeforeTheyExpire(t *testing.T) {
	srv, clock := redistest.StartWithClock(t)
	rdb := srv.Client()
	t.Cleanup(func() { _ = rdb.Close() })
	start := time.Now()
	expiries := map[string]time.Duration{"deleted": time.Hour, "expires": time.Hour, "slides": time.Hour, "slides, deleted": time.Hour}
	var ahead time.Duration
	s := newSender(t, rdb, Options{Foreign: func(_ context.Context, key string) (string, time.Time, bool, error) {
		return "42", start.Add(expiries[key]), time.Since(start)+ahead < expiries[key], nil
	}})
	service := pushtest.Start(t)
	for key, left := range expiries {
		subscribeWith(t, s, "42", service.Subscribe(), Login{Session: key, Key: key, Until: start.Add(left).UnixMilli()})
	}
	planned := map[string]time.Time{} // as the queue has them
	for _, key := range rdb.Keys(t.Context(), "push:sessions:*").Val() {
		for _, z := range rdb.ZRangeWithScores(t.Context(), key, 0, -1).Val() {
			planned[z.Member.(string)[len("0 42 "):]] = time.UnixMilli(int64(z.Score))
		}
	}
	pass := func(until time.Duration) {
		for id, at := range planned {
			for at.Sub(start) < until {
				ahead = time.Until(at).Truncate(time.Second) + time.Second // the clock steps by seconds
				clock.Set(ahead)
				next := s.look(t.Context(), delayed.Entry{UserID: "42", Text: id, Age: at.Sub(time.UnixMilli(0))})
				if len(next) == 0 {
					delete(planned, id)
					break
				}
				at = at.Add(next[0].After)
				planned[id] = at
			}
		}
		ahead = time.Until(start.Add(until))
		clock.Set(ahead)
	}
	expiries["deleted"], expiries["slides"], expiries["slides, deleted"] = 0, 5*time.Hour, 5*time.Hour
	pass(3 * time.Hour)
	expiries["slides, deleted"] = 0
	pass(48 * time.Hour)
	list, err := s.subscriptions(t.Context(), "42")
	var left []string
	for _, sub := range list {
		left = append(left, sub.Login.Key)
	}
	if slices.Sort(left); err != nil || !slices.Equal(left, []string{"expires", "slides"}) || len(planned) > 0 {
		t.Errorf("left: %q, %v; still planned: %v", left, err, planned)
	}
	if err := s.UnsubscribeAll(t.Context(), "42"); err != nil || rdb.DBSize(t.Context()).Val() != 0 {
		t.Errorf("left: %q, %v", rdb.Keys(t.Context(), "*").Val(), err)
	}
}

func TestForeignSessionsExpireByTheirOwnClock(t *testing.T) {
	for ahead, stays := range map[time.Duration]bool{2 * time.Hour: true, -2 * time.Hour: false} {
		rdb := redistest.Start(t).Client()
		until := time.Now().Add(ahead / 2)

		// The session is gone. By this clock it has expired if the clock is ahead, and was deleted otherwise.
		s := newSender(t, rdb, Options{
			Foreign:      func(context.Context, string) (string, time.Time, bool, error) { return "", time.Time{}, false, nil },
			ForeignClock: func(context.Context) (time.Time, error) { return time.Now().Add(ahead), nil },
		})
		subscribeWith(t, s, "42", pushtest.Start(t).Subscribe(), Login{Session: "s", Key: "s", Until: until.UnixMilli()})

		list, err := s.subscriptions(t.Context(), "42")
		if err != nil || (len(list) == 1) != stays {
			t.Errorf("with a clock %v ahead, %d subscriptions are left, %v", ahead, len(list), err)
		}
	}
}
