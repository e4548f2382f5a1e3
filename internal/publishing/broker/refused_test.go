package broker

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// asUser returns a client of a Redis user with those ACL rules.
func asUser(t *testing.T, srv *redistest.Server, rules ...any) *redis.Client {
	t.Helper()
	if err := srv.Client().Do(t.Context(), append([]any{"ACL", "SETUSER", "app", "on", ">password", "~*", "&*", "+@all"}, rules...)...).Err(); err != nil {
		t.Fatal(err)
	}
	o := *client(t, srv.Addr).Options()
	o.Username, o.Password = "app", "password"
	rdb := redis.NewClient(&o)
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// TestWhatIsStoredIsAcknowledgedThoughRedisForbidsPublish: every kind of publish, with each of
// the ways in which Redis can forbid PUBLISH.
func TestWhatIsStoredIsAcknowledgedThoughRedisForbidsPublish(t *testing.T) {
	t.Parallel()
	for _, rules := range [][]any{{"-publish"}, {"resetchannels", "&" + channelPattern + "x"}} {
		t.Run(fmt.Sprint(rules), func(t *testing.T) {
			srv := redistest.Start(t)
			b := New(asUser(t, srv, rules...), Options{Budget: patience})
			ephemeral := draft("a", `0`)
			ephemeral.Ephemeral = true
			key := Idempotency{Client: "c", Key: "k", Print: "p"}
			for what, drafts := range map[string][]notify.Draft{
				"one":   {draft("one", `1`)},
				"many":  {draft("many", `1`), draft("other", `1`)},
				"mixed": {draft("mixed", `1`), ephemeral},
			} {
				r, _, err := b.Publish(t.Context(), drafts, Idempotency{})
				if err != nil || r[0].ID == 0 || r[0].Nodes != 0 || r[len(r)-1].Nodes != 0 || r[len(r)-1].Skip != 0 {
					t.Errorf("%s: %+v, %v", what, r, err)
				}
				if log := readAll(t, b.Boxes(), what); len(log) != 1 || log[0].ID != r[0].ID {
					t.Errorf("%s: the log has %+v", what, log)
				}
			}
			if b.Bus().Trouble() == nil {
				t.Error("nothing records that Redis refused to announce")
			}
			for i := range 2 {
				r, replayed, err := b.Publish(t.Context(), []notify.Draft{draft("keyed", `1`)}, key)
				if err != nil || replayed != (i == 1) || r[0].Nodes != 0 || r[0].ID == 0 {
					t.Errorf("keyed: %+v, %v, %v", r, replayed, err)
				}
			}
			if err := srv.Client().HSet(t.Context(), "tickets", "1", "x").Err(); err != nil {
				t.Fatal(err)
			}
			due, err := b.PublishTickets(t.Context(), []notify.Draft{draft("due", `1`)}, []Ticket{{"tickets", "1"}})
			if err != nil || due[0].ID == 0 || due[0].Nodes != 0 {
				t.Errorf("scheduled: %+v, %v", due, err)
			}
			if state, err := b.Boxes().Apply(t.Context(), inbox.Change{UserID: "one", Device: "token", Kind: inbox.ReadUpTo, UpTo: notify.MaxID}); err != nil || !state.Moved {
				t.Errorf("read mark: %+v, %v", state, err)
			}
			// What is not stored reaches no user.
			if r, _, err := b.Publish(t.Context(), []notify.Draft{ephemeral}, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
				t.Errorf("ephemeral: %+v, %v", r, err)
			}
			if r, _, err := b.Publish(t.Context(), []notify.Draft{ephemeral, ephemeral}, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
				t.Errorf("ephemerals: %+v, %v", r, err)
			}
		})
	}
}

// TestWhatRedisRefusesIsNotStored: Redis forbids one command of the script, or one key has
// another type. Either the publish is acknowledged and stored, or neither.
func TestWhatRedisRefusesIsNotStored(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"hset", "xadd", "xtrim", "pexpire", "zadd", "xrange", "hmget", "zrange", "zrem"} {
		t.Run("no "+command, func(t *testing.T) {
			srv := redistest.Start(t)
			b := New(asUser(t, srv, "-"+command), Options{Budget: patience, LogLength: 2})
			reader := New(client(t, srv.Addr), Options{Budget: patience})
			expiring := draft("a", `1`)
			expiring.TTL = time.Hour
			acknowledged := 0
			for _, drafts := range [][]notify.Draft{{expiring}, {expiring, draft("b", `1`)}, {draft("a", `1`)}} {
				if _, _, err := b.Publish(t.Context(), drafts, Idempotency{}); err == nil {
					acknowledged++
				}
			}
			if n := len(readAll(t, reader.Boxes(), "a")); n != min(2, acknowledged) {
				t.Errorf("%d acknowledged, %d stored", acknowledged, n)
			}
			publish(t, reader, draft("known", `1`))
			_, _, err := b.Publish(t.Context(), []notify.Draft{draft("known", `2`)}, Idempotency{})
			if n := len(readAll(t, reader.Boxes(), "known")); (n == 2) != (err == nil) {
				t.Errorf("a known user has %d notifications after %v", n, err)
			}
		})
	}
	t.Run("the last user's log is a string", func(t *testing.T) {
		onBoth(t, func(t *testing.T, rdb *redis.Client) {
			b := New(rdb, Options{Budget: patience})
			first := publish(t, b, draft("old", `1`))[0]
			rdb.Set(t.Context(), logKey("bad"), "x", 0)
			key := Idempotency{Client: "c", Key: "k", Print: "p"}
			drafts := []notify.Draft{draft("old", `2`), draft("new", `2`), draft("old", `3`), draft("bad", `2`)}
			drafts[0].TTL, drafts[1].TTL = time.Hour, time.Hour
			if _, _, err := b.Publish(t.Context(), drafts, key); !errors.Is(err, redisx.ErrUnavailable) {
				t.Errorf("published: %v", err)
			}
			if old, young := readAll(t, b.Boxes(), "old"), readAll(t, b.Boxes(), "new"); len(old) != 1 || len(young) != 0 {
				t.Errorf("stored: %+v and %+v", old, young)
			}
			state, err := b.Boxes().State(t.Context(), "old")
			if err != nil || state.Last != first.ID || state.Unread != 1 {
				t.Errorf("state %+v, %v", state, err)
			}
			rdb.Del(t.Context(), logKey("bad"))
			r, replayed, err := b.Publish(t.Context(), drafts, key)
			if err != nil || replayed {
				t.Fatalf("a retry: %+v, %v, %v", r, replayed, err)
			}
			if log := readAll(t, b.Boxes(), "old"); len(log) != 3 || log[1].Prev != first.ID || log[2].Prev != log[1].ID {
				t.Errorf("after the retry: %+v", log)
			}
		})
	})
}

// TestARedisThatDoesNotWriteTakesNoPublish: neither stored nor ephemeral.
func TestARedisThatDoesNotWriteTakesNoPublish(t *testing.T) {
	t.Parallel()
	primary := redistest.Start(t)
	host, port, _ := strings.Cut(primary.Addr, ":")
	replica := redistest.Start(t, "--replicaof", host+" "+port)
	b := New(client(t, replica.Addr), Options{Budget: patience})
	ephemeral := draft("a", `1`)
	ephemeral.Ephemeral = true
	for _, drafts := range [][]notify.Draft{{draft("a", `1`)}, {ephemeral}, {ephemeral, ephemeral}, {ephemeral, draft("a", `1`)}} {
		if r, _, err := b.Publish(t.Context(), drafts, Idempotency{}); !errors.Is(err, redisx.ErrUnavailable) {
			t.Errorf("%+v, %v", r, err)
		}
	}
	if n := primary.Client().DBSize(t.Context()).Val(); n != 0 {
		t.Errorf("%d keys", n)
	}
	onPrimary := New(client(t, primary.Addr), Options{Budget: patience})
	publish(t, onPrimary, ephemeral)
	if n := primary.Client().DBSize(t.Context()).Val(); n != 0 {
		t.Errorf("an ephemeral publish leaves %d keys", n)
	}
}
