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

const day = 24 * time.Hour

// changeFive publishes five notifications, which are then read, archived, edited, recalled and expired.
func changeFive(t *testing.T, b *node) []notify.ID {
	t.Helper()
	ids := fill(t, b, "u", 4)
	brief := draft("u", `1`)
	brief.TTL = time.Millisecond
	ids = append(ids, publish(t, b, brief)[0].ID)
	nextTime(t, b.rdb)
	mark(t, b, "u", ids[:1], new(true), nil)
	mark(t, b, "u", ids[1:2], nil, new(true))
	if _, err := b.update(t.Context(), "u", ids[2], []byte(`"edited"`)); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Recall(t.Context(), "u", ids[3]); err != nil {
		t.Fatal(err)
	}
	return ids
}

// checkUnread compares the messages that are listed as unread, and their count.
func checkUnread(t *testing.T, b *node, want ...string) {
	t.Helper()
	page, err := b.List(t.Context(), "u", inbox.Query{Filter: inbox.Filter{Unread: new(true), Archived: new(false)}, Limit: inbox.MaxPage})
	var got []string
	for _, item := range page.Items {
		_, message, _ := strings.Cut(item.JSON, `"message":`)
		got = append(got, strings.TrimSuffix(message, "}"))
	}
	if err != nil || !slices.Equal(got, want) || page.State.Unread != len(want) {
		t.Errorf("listed %q, counted %d, %v; want %q", got, page.State.Unread, err, want)
	}
}

func checkNoGap(t *testing.T, b *node) {
	t.Helper()
	var position notify.ID
	for _, m := range readAll(t, b, "u") {
		if m.Prev != position {
			t.Errorf("a resume has a gap between %d and %d", position, m.ID)
		}
		position = m.ID
	}
}

func TestNothingComesBackAfterAWeek(t *testing.T) {
	t.Parallel()
	for retention, want := range map[time.Duration][]string{7 * day: {`6`}, 30 * day: {`"edited"`, `6`}} {
		t.Run(fmt.Sprint("then the retention is ", retention), func(t *testing.T) {
			srv, clock := redistest.StartWithClock(t)
			rdb := client(t, srv.Addr)
			changeFive(t, newNode(rdb, broker.Options{Budget: patience}))
			clock.Set(6 * day)
			b := newNode(rdb, broker.Options{Budget: patience, LogRetention: retention})
			publish(t, b, draft("u", `6`))
			clock.Set(7*day + 5*time.Hour)
			checkUnread(t, b, want...)
			if each, err := b.StateEach(t.Context(), []string{"u"}); err != nil || each[0] != nil && each[0].Unread != len(want) {
				t.Errorf("a connect: %+v, %v", each[0], err)
			}
		})
	}
}

// TestEveryKeyOfAnInboxEnds also shows that allKeys, which Erase removes, lacks none.
func TestEveryKeyOfAnInboxEnds(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	ids := changeFive(t, b)
	long := draft("u", `1`)
	long.TTL = 300 * day
	publish(t, b, long)
	for _, hidden := range []bool{true, false} {
		if _, err := b.AcknowledgeRange(t.Context(), "u", "phone", notify.Ack{UpTo: ids[4], Hidden: hidden}); err != nil {
			t.Fatal(err)
		}
	}
	fill(t, b, "u", 32) // enough for the index to be stored
	if _, err := b.List(t.Context(), "u", inbox.Query{Filter: inbox.Filter{Kind: "none"}, Limit: 1}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		at   time.Duration
		want []string
	}{{7*day - time.Hour, b.keys.All("u")}, {7*day + 3*time.Hour, []string{b.keys.State("u")}}, {38 * day, nil}} {
		clock.Set(step.at)
		got := rdb.Keys(t.Context(), "*").Val()
		slices.Sort(got)
		if slices.Sort(step.want); !slices.Equal(got, step.want) {
			t.Errorf("after %v: %q, want %q", step.at, got, step.want)
		}
	}
}

func TestSweepRemovesOutlivedMessages(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	changeFive(t, b)
	clock.Set(6 * day)
	if _, err := b.update(t.Context(), "u", fill(t, b, "u", 1)[0], []byte(`6`)); err != nil {
		t.Fatal(err)
	}
	clock.Set(8 * day)
	_, err := b.broker.Sweep(t.Context(), []string{"u"})
	if entries, edits := rdb.XLen(t.Context(), b.keys.Log("u")).Val(), rdb.HLen(t.Context(), b.keys.Edits("u")).Val(); err != nil || entries != 1 || edits != 1 {
		t.Errorf("%d entries and %d edits are left, %v; want one each", entries, edits, err)
	}
	checkUnread(t, b, `6`)
}

func TestAnInboxThatLostItsMarksOpensConsistently(t *testing.T) {
	t.Parallel()
	onBoth(t, lostMarks)
}

func lostMarks(t *testing.T, rdb redis.UniversalClient) {
	b := newNode(rdb, broker.Options{Budget: patience})
	changeFive(t, b)
	publish(t, b, draft("u", `6`))
	rdb.Del(t.Context(), b.keys.All("u")[2:]...)
	checkUnread(t, b, `1`, `1`, `1`, `6`)
	checkNoGap(t, b)
}

// What a replacement costs follows the size of the marks.
func TestReplacementsLeaveLittleBehind(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	changeFive(t, b)
	batch := make([]notify.Draft, 100)
	for i := range batch {
		batch[i] = draft("u", fmt.Sprint(i))
		batch[i].CollapseKey = fmt.Sprint(i % 2)
	}
	for range 20 {
		publish(t, b, batch...)
		checkUnread(t, b, `"edited"`, `98`, `99`)
	}
	checkNoGap(t, b)
	if size := rdb.StrLen(t.Context(), b.keys.Flags("u")).Val(); size > 8*270 {
		t.Errorf("the marks have %d bytes", size)
	}
	if life := rdb.PTTL(t.Context(), b.keys.Log("u")).Val(); life < 7*day {
		t.Errorf("the log lives for %v", life)
	}
}

func TestReplacementsPushNothingOutOfTheLog(t *testing.T) {
	t.Parallel()
	b := newNode(client(t, redistest.Start(t).Addr), broker.Options{Budget: patience})
	fill(t, b, "u", 950)
	d := draft("u", `2`)
	d.CollapseKey = "k"
	publish(t, b, slices.Repeat([]notify.Draft{d}, 100)...)
	if s, err := b.State(t.Context(), "u"); err != nil || s.Unread != 951 || s.Room != 49 {
		t.Errorf("%+v, %v; want 951 unread", s, err)
	}
}

func TestAFullRedisStillListsAndRecalls(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	ids := changeFive(t, b)
	rdb.ConfigSet(t.Context(), "maxmemory", "1")
	checkUnread(t, b, `"edited"`)
	if found, err := b.Recall(t.Context(), "u", ids[2]); !found || err != nil {
		t.Errorf("recall: %t, %v", found, err)
	}
	checkUnread(t, b)
}

func TestEntriesWithoutATTLHaveAnEndOfZero(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 2})
		for range 3 { // a new user, a known one, a full log
			publish(t, b, draft("u", `1`))
			if newest := rdb.XRevRangeN(t.Context(), b.keys.Log("u"), "+", "-", 1).Val()[0]; newest.Values["x"] != "0" {
				t.Errorf("%+v", newest)
			}
		}
	})
}

func TestAPublishAfterARaiseBringsNothingBack(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)
	changeFive(t, newNode(rdb, broker.Options{Budget: patience}))

	clock.Set(6 * day)
	publish(t, newNode(rdb, broker.Options{Budget: patience}), draft("u", `6`))

	clock.Set(7*day + 5*time.Hour)
	b := newNode(rdb, broker.Options{Budget: patience, LogRetention: 90 * day})
	publish(t, b, draft("u", `7`))

	checkUnread(t, b, `6`, `7`)
}

func TestAClockSteppedBackIsNoRaise(t *testing.T) {
	t.Parallel()
	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)

	// The second id is six days ahead of the clock, so the log seems to expire too early.
	for i, at := range []time.Duration{6 * day, 0, 6*day + 12*time.Hour} {
		clock.Set(at)
		publish(t, newNode(rdb, broker.Options{Budget: patience}), draft("u", fmt.Sprint(i)))
	}

	checkUnread(t, newNode(rdb, broker.Options{Budget: patience}), `0`, `1`, `2`)
}
