package logouts

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

const user = "auth0|5f"

// subscribed returns the store of a node that has just subscribed, and has read the recent logouts.
func subscribed(t *testing.T, rdb *redis.Client, hears *bool) *Store {
	t.Helper()

	s := New(rdb, Options{
		Keys: redisx.Keyspace{Prefix: "shop:"}, Timeout: time.Minute,
		Hears: func() bool { return *hears }, AllHaveAbility: func(context.Context) bool { return true },
	})
	s.pageSize = 2
	s.Subscribing()

	err := s.Refresh(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	return s
}

func record(t *testing.T, s *Store, userID string, cutoff time.Time) Logout {
	t.Helper()

	logout, err := s.Record(t.Context(), Logout{UserID: userID, Cutoff: cutoff})
	if err != nil {
		t.Fatal(err)
	}

	return logout
}

func expectCutoff(t *testing.T, s *Store, want time.Time) {
	t.Helper()

	got, err := s.Lookup(t.Context(), user)
	if err != nil || !got.Cutoff.Equal(want) {
		t.Errorf("the cutoff is %v (%v), want %v", got, err, want)
	}
}

func TestCutoffNeverMovesBackAndExpiringKeysLastThirtyDays(t *testing.T) {
	rdb := redistest.Start(t).Client()
	s := subscribed(t, rdb, new(false))
	cutoff := time.Now().Truncate(time.Second)

	record(t, s, user, cutoff)
	if got := record(t, s, user, cutoff.Add(-time.Minute)); !got.Cutoff.Equal(cutoff) {
		t.Errorf("the cutoff moved to %v", got.Cutoff)
	}
	expectCutoff(t, s, cutoff)

	for _, key := range []string{"shop:user:{auth0%7C5f}:logout1", "shop:logouts1"} {
		if left := rdb.TTL(t.Context(), key).Val(); left.Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("%s lives for %v", key, left)
		}
	}
}

func TestNewNodeLearnsOfEveryRecentLogout(t *testing.T) {
	// Redis returns a small sorted set in one page.
	rdb := redistest.Start(t, "--zset-max-ziplist-entries", "0").Client()
	first := subscribed(t, rdb, new(true))
	now := time.Now().Truncate(time.Second)

	record(t, first, user, now.Add(-time.Hour))
	for i := range 30 {
		record(t, first, fmt.Sprint(i), now)
	}

	second := subscribed(t, rdb, new(true))
	for i := range 30 {
		if second.AllowsTickets(fmt.Sprint(i)) {
			t.Errorf("user %d may use tickets", i)
		}
	}

	expectCutoff(t, second, now.Add(-time.Hour))
	if !second.AllowsTickets(user) {
		t.Error("an old logout still blocks tickets")
	}
	if n := rdb.ZCard(t.Context(), "shop:logouts1").Val(); n != 30 {
		t.Errorf("the list has %d entries, want only the recent 30", n)
	}
}

func TestNodeThatMayHaveMissedALogoutAsksRedis(t *testing.T) {
	server := redistest.Start(t)
	hears := true
	s := subscribed(t, server.Client(), &hears)
	cutoff := time.Now().Truncate(time.Second)
	record(t, s, user, cutoff)

	hears = false
	expectCutoff(t, s, cutoff)

	s.Unsubscribed()
	if checked := s.LookupAll(t.Context(), []string{user}); len(checked) != 0 {
		t.Errorf("an unsubscribed node counts users as checked: %v", checked)
	}

	hears = true
	s.Subscribing()
	expectCutoff(t, s, cutoff)
	if s.AllowsTickets("bo") {
		t.Error("tickets are allowed before the recent logouts were read")
	}

	server.Kill()
	_, err := s.Lookup(t.Context(), "bo")
	if !errors.Is(err, redisx.ErrUnavailable) || len(s.LookupAll(t.Context(), []string{"bo"})) != 0 {
		t.Errorf("without Redis, a user counts as checked: %v", err)
	}
}

func TestHeardLogoutReplacesACachedMark(t *testing.T) {
	s := subscribed(t, redistest.Start(t).Client(), new(true))
	cutoff := time.Now().Truncate(time.Second)

	s.Remember(record(t, s, "bo", cutoff))
	expectCutoff(t, s, time.Time{})

	heard, ok := Parse(record(t, s, user, cutoff).String())
	if !ok {
		t.Fatal("the announcement cannot be parsed")
	}
	s.Remember(heard)
	expectCutoff(t, s, cutoff)
}

func FuzzParse(f *testing.F) {
	f.Add("1800000000 auth0|5f")
	f.Add("1800000000 ")
	f.Add("+1800000000 ana")
	f.Add("soon ana")

	f.Fuzz(func(t *testing.T, text string) {
		logout, ok := Parse(text)
		if !ok {
			return
		}

		again, ok := Parse(logout.String())
		if !ok || again != logout {
			t.Errorf("%q is %v, and then %v", text, logout, again)
		}
	})
}
