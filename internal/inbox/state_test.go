package inbox_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

func TestReadState(t *testing.T) {
	t.Parallel()
	m := miniredis.RunT(t)
	m.ClockTTL(true)
	b := newNode(client(t, m.Addr()), broker.Options{Budget: patience})
	now := time.Now()
	m.SetTime(now)
	var ids []notify.ID
	for i := range 4 {
		d := draft("42", `1`)
		if i%2 == 0 {
			d.TTL = time.Minute
		}
		ids = append(ids, publish(t, b, d)[0].ID)
	}
	check := func(what string, want inbox.State, got inbox.State, err error) {
		t.Helper()
		want.Oldest, want.Room, want.Retention = ids[0], 996, 7*24*time.Hour
		if want.ExpiresIn == 0 {
			want.ExpiresIn = want.Retention - 2*time.Minute
		}
		if err != nil || got != want {
			t.Errorf("%s: %+v, %v; want %+v", what, got, err, want)
		}
	}
	s, err := b.State(t.Context(), "42")
	check("all", inbox.State{Last: ids[3], Unread: 4, Unseen: 4, ExpiresIn: time.Minute}, s, err)
	m.SetTime(now.Add(2 * time.Minute))
	s, err = b.State(t.Context(), "42")
	check("two expired", inbox.State{Last: ids[3], Unread: 2, Unseen: 2}, s, err)
	if log := readAll(t, b, "42"); log[0].JSON != "" || log[1].JSON == "" {
		t.Errorf("log %+v", log)
	}
	s, err = b.readUpTo(t.Context(), "42", "token", ids[1])
	check("first two read", inbox.State{Last: ids[3], Read: ids[1], Unread: 1, Unseen: 1, Moved: true}, s, err)
	s, err = b.readUpTo(t.Context(), "42", "token", ids[0])
	check("never back", inbox.State{Last: ids[3], Read: ids[1], Unread: 1, Unseen: 1}, s, err)
	s, err = b.readUpTo(t.Context(), "42", "token", notify.MaxID)
	check("never past the newest", inbox.State{Last: ids[3], Read: ids[3], Moved: true}, s, err)
}

func markReadOnACluster(t *testing.T, rdb redis.UniversalClient) {
	b := newNode(rdb, broker.Options{Budget: patience, States: redisx.New(rdb)})
	for i := range 10 {
		user := fmt.Sprint(i)
		r := publish(t, b, draft(user, `1`), draft(user, `2`))
		moved, err := b.readUpTo(t.Context(), user, "token", r[0].ID)
		state, err2 := b.State(t.Context(), user)
		if want := (inbox.State{Last: r[1].ID, Read: r[0].ID, Unread: 1, Unseen: 1, Oldest: r[0].ID, Room: 998, Retention: 7 * day, ExpiresIn: state.ExpiresIn}); err != nil || err2 != nil || !moved.Moved || state != want {
			t.Errorf("%+v, %v; %+v, %v; want %+v", moved, err, state, err2, want)
		}
	}
}
