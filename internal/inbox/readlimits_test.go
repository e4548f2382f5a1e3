package inbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

func TestTheFirstReadOfAUserIsSmall(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	readAll(t, b, "nobody") // loads the script
	publish(t, b, slices.Repeat([]notify.Draft{sized(60_000)}, 40)...)
	sent := func() (n int) {
		_, _ = fmt.Sscan(rdb.InfoMap(t.Context(), "stats").Item("Stats", "total_net_output_bytes"), &n)
		return n
	}
	before := sent()
	page, err := b.After(t.Context(), "u", 0, inbox.MaxPage, 128<<10)
	if n := (sent() - before) / 60_000; err != nil || len(page.Entries) != 3 || n < 3 || n > 24 {
		t.Errorf("Redis sent %d messages for a page of %d: %v", n, len(page.Entries), err)
	}
}

func TestARecallDuringAResumeDoesNotUndoAnUpdate(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		reader, writer, h := readerAndWriter(t, rdb)
		ids := fill(t, writer, "u", 4)
		for _, id := range ids[1:3] {
			if revision, err := writer.update(t.Context(), "u", id, []byte(`"new"`)); err != nil || revision != 2 {
				t.Fatal(revision, err)
			}
		}
		h.once("xrange", func() {
			h.once("hmget", func() { recall(t, writer, ids[1]) })
		})
		page, err := reader.After(t.Context(), "u", 0, inbox.MaxPage, 1<<20)
		if got, want := chain(page.Entries, ids), "0>1 [1>2] 2>3 3>4"; err != nil || got != want || !strings.Contains(page.Entries[2].JSON, `"new"`) {
			t.Errorf("%s, want %s: %+v, %v", got, want, page, err)
		}
	})
}

func TestStateEachTidiesOnlyAFewInboxes(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		var users []string
		for i := range 10 {
			d := draft(fmt.Sprint("u", i), `1`)
			d.TTL, users = time.Hour, append(users, fmt.Sprint("u", i))
			expired := redis.Z{Score: 1, Member: int64(publish(t, b, d)[0].ID)}
			if err := rdb.ZAdd(t.Context(), strings.TrimSuffix(logKey(users[i]), "log")+"expiring", expired).Err(); err != nil {
				t.Fatal(err)
			}
		}
		fill(t, b, "tidy", 2)
		states, err := b.StateEach(t.Context(), append(users, "tidy"))
		if err != nil || states[10] == nil || states[10].Unread != 2 {
			t.Fatalf("%+v, %v", states, err)
		}
		for i, user := range users {
			alone, err := b.State(t.Context(), user)
			if err != nil || alone.Unread != 0 || (states[i] == nil) != (i >= 4) || states[i] != nil && states[i].Unread != 0 {
				t.Errorf("%s has %+v, and alone %+v, %v", user, states[i], alone, err)
			}
		}
	})
}
