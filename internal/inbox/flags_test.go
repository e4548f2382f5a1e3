package inbox_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

// fill publishes n notifications to a user, and returns their ids.
func fill(t *testing.T, b *node, user string, n int) (ids []notify.ID) {
	t.Helper()
	for part := range slices.Chunk(slices.Repeat([]notify.Draft{draft(user, `1`)}, n), 500) {
		for _, r := range publish(t, b, part...) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// mark marks notifications, 100 in one call.
func mark(t *testing.T, b *node, user string, ids []notify.ID, read, archived *bool) (s inbox.State) {
	t.Helper()
	for part := range slices.Chunk(ids, 100) {
		var err error
		if s, err = b.markEach(t.Context(), user, "token", notify.MarkRequest{IDs: part, Read: read, Archived: archived}); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// TestIntegrationAMarkTakesAFewBytes: a user's marks cost Redis about 100 bytes for the key, and 8 for each.
func TestIntegrationAMarkTakesAFewBytes(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience, LogLength: 1 << 20})
	yes, no := true, false
	for _, n := range []int{10, 100, 1000, 5000} {
		for what, flags := range map[string][2]*bool{"archived": {nil, &yes}, "read": {&yes, nil}, "unread again": {&no, nil}} {
			user := what + strconv.Itoa(n)
			ids := fill(t, b, user, n)
			if what == "unread again" {
				if _, err := b.readUpTo(t.Context(), user, "token", notify.MaxID); err != nil {
					t.Fatal(err)
				}
			}
			want := 0
			if what == "unread again" {
				want = n
			}
			if s := mark(t, b, user, ids, flags[0], flags[1]); s.Unread != want {
				t.Errorf("%d %s: %d unread", n, what, s.Unread)
			}
			bytes := rdb.MemoryUsage(t.Context(), b.keys.Flags(user)).Val() + rdb.MemoryUsage(t.Context(), b.keys.Changes(user)).Val()
			t.Logf("%d %s: %d bytes, %.1f each", n, what, bytes, float64(bytes)/float64(n))
			if bytes > int64(150+10*n) {
				t.Errorf("%d notifications that are %s take %d bytes", n, what, bytes)
			}
		}
	}
}

// A device that was away for long hears what has changed since, though the times of marks are rounded.
func TestChangesAreNotRepeated(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		old := time.Now().Add(-24 * time.Hour).UnixMilli()
		id := strconv.FormatInt(old, 10)
		rdb.XAdd(t.Context(), &redis.XAddArgs{Stream: logKey("u"), ID: id + "-0", Values: []string{"f", notify.StoredHead + id + notify.StoredPrev + "0" + notify.StoredTS + id + `,"message":1}`, "n", "1"}})
		rdb.HSet(t.Context(), stateKey("u"), "last", id, "seq", "1")
		yes := true
		s := mark(t, b, "u", []notify.ID{notify.ID(old)}, &yes, nil)
		for since, want := range map[notify.ID]int{s.Changed: 1, s.Changed + 1: 0} {
			if c, err := b.Changes(t.Context(), "u", notify.MaxID, since); err != nil || len(c.Frames) != want || c.Last != s.Changed {
				t.Errorf("since %d: %+v, %v; want %d", since, c, err, want)
			}
		}
	})
}
