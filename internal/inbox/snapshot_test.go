package inbox_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// interleaved is a hook that lets a test act between the commands of a pipeline, as other clients of
// Redis may. It also counts round trips.
type interleaved struct {
	before map[string]func() // by the name of a command
	trips  int
}

func (*interleaved) DialHook(next redis.DialHook) redis.DialHook { return next }

func (h *interleaved) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		h.trips++
		return next(ctx, cmd)
	}
}

func (h *interleaved) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) (err error) {
		h.trips++
		for i, cmd := range cmds {
			if act := h.before[cmd.Name()]; act != nil {
				act()
			}
			err = next(ctx, cmds[i:i+1])
		}
		return err
	}
}

// once acts before the next command with this name.
func (h *interleaved) once(name string, act func()) {
	h.before[name] = func() {
		delete(h.before, name)
		act()
	}
}

// readerAndWriter returns two brokers on the server of rdb. The reader has loaded its script.
func readerAndWriter(t *testing.T, rdb *redis.Client) (reader, writer *node, h *interleaved) {
	own, h := client(t, rdb.Options().Addr), &interleaved{before: map[string]func(){}}
	reader = newNode(own, broker.Options{Budget: patience})
	readAll(t, reader, "nobody")
	own.AddHook(h)
	return reader, newNode(rdb, broker.Options{Budget: patience}), h
}

func recall(t *testing.T, b *node, id notify.ID) {
	t.Helper()
	if found, err := b.Recall(t.Context(), "u", id); err != nil || !found {
		t.Fatalf("recall of %d: %t, %v", id, found, err)
	}
}

// chain describes entries by their places in ids: "1>2" continues the first with the second. Those without
// content are in brackets.
func chain(entries []notify.Frame, ids []notify.ID) string {
	var list []string
	for _, m := range entries {
		text := fmt.Sprint(slices.Index(ids, m.Prev)+1, ">", slices.Index(ids, m.ID)+1)
		if m.JSON == "" {
			text = "[" + text + "]"
		}
		list = append(list, text)
	}
	return strings.Join(list, " ")
}

func TestAResumeGetsNothingThatIsNewerThanAChangeItMissed(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		reader, writer, h := readerAndWriter(t, rdb)
		ids := fill(t, writer, "u", 4)
		h.once("xrange", func() {
			recall(t, writer, ids[1])
			recall(t, writer, ids[3])
			ids = append(ids, fill(t, writer, "u", 1)...)
		})
		page, err := reader.After(t.Context(), "u", 0, inbox.MaxPage, 1<<20)
		if got, want := chain(page.Entries, ids), "0>1 [1>2] 2>3 [3>4]"; err != nil || got != want || page.Last != ids[3] || page.Changed != 0 || page.Full {
			t.Errorf("%s, want %s: %+v, %v", got, want, page, err)
		}
	})
}

func TestAHoleThatGrowsDuringAResumeLeavesNoGap(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		reader, writer, h := readerAndWriter(t, rdb)
		ids := fill(t, writer, "u", 4)
		recall(t, writer, ids[1])
		h.once("zrangebyscore", func() { recall(t, writer, ids[2]) })
		page, err := reader.After(t.Context(), "u", 0, inbox.MaxPage, 1<<20)
		if got, want := chain(page.Entries, ids), "0>1 [1>2] 2>3 3>4"; err != nil || got != want {
			t.Errorf("%s, want %s: %v", got, want, err)
		}
	})
}

func TestAPageAgreesWithItsCounts(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		reader, writer, h := readerAndWriter(t, rdb)
		ids := fill(t, writer, "u", 5)
		for name, act := range map[string]func(){
			"publish": func() { fill(t, writer, "u", 3) },
			"recall":  func() { recall(t, writer, ids[1]) },
			"mark":    func() { mark(t, writer, "u", ids[2:3], new(true), nil) },
		} {
			h.once("xrevrange", act)
			page, err := reader.List(t.Context(), "u", inbox.Query{From: notify.MaxID, NewestFirst: true, Limit: 20})
			if err != nil {
				t.Fatal(err)
			}
			newest := page.Items[0].ID
			if unread := slices.DeleteFunc(page.Items, func(m inbox.Item) bool { return m.Read }); len(unread) != page.State.Unread || newest != page.State.Last {
				t.Errorf("%s: %d unread items up to %d, with %+v", name, len(unread), newest, page.State)
			}
		}
	})
}

func TestAnInboxThatKeepsChangingIsStillListed(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		reader, writer, h := readerAndWriter(t, rdb)
		ids, read := fill(t, writer, "u", 3), false
		h.before["xrange"] = func() {
			read = !read
			mark(t, writer, "u", ids[:1], &read, nil)
		}
		if page, err := reader.List(t.Context(), "u", inbox.Query{Limit: 20}); err != nil || len(page.Items) != 3 || page.Entries != 9 {
			t.Errorf("%+v, %v; want 3 items, each read 3 times", page, err)
		}
	})
}

func TestAPageWithTTLsAndMarksTakesOneRoundTrip(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		reader, writer, h := readerAndWriter(t, rdb)
		d := draft("u", `1`)
		d.Kind, d.TTL = "order", time.Hour
		r := publish(t, writer, slices.Repeat([]notify.Draft{d}, 30)...)
		if _, err := writer.readUpTo(t.Context(), "u", "token", r[4].ID); err != nil {
			t.Fatal(err)
		}
		mark(t, writer, "u", []notify.ID{r[29].ID}, new(true), nil)
		page, err := reader.List(t.Context(), "u", inbox.Query{From: notify.MaxID, NewestFirst: true, Limit: 20})
		if err != nil || len(page.Items) != 20 || !page.Items[0].Read || page.State.Unread != 24 || h.trips != 1 {
			t.Errorf("%d round trips for %+v, %v", h.trips, page, err)
		}
	})
}

// The scripts return only the first 2,048 marks.
func TestAPageOfAnInboxWithVeryManyMarks(t *testing.T) {
	t.Parallel()
	b := newNode(client(t, redistest.Start(t).Addr), broker.Options{Budget: patience, LogLength: 1 << 20})
	ids := fill(t, b, "u", 2200)
	mark(t, b, "u", ids[:2195], new(true), nil)
	page, err := b.List(t.Context(), "u", inbox.Query{From: notify.MaxID, NewestFirst: true, Limit: 10})
	if err != nil || len(page.Items) != 10 || page.State.Unread != 5 {
		t.Fatalf("%+v, %v", page, err)
	}
	for i, item := range page.Items {
		if item.Read != (i >= 5) {
			t.Errorf("item %d is read: %t", i, item.Read)
		}
	}
}

func TestLargeMessagesAreNotReadInVainTwice(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	publish(t, b, slices.Repeat([]notify.Draft{sized(60_000)}, 30)...)
	sent := func() (n int) {
		if _, err := b.After(t.Context(), "u", 0, inbox.MaxPage, 100_000); err != nil {
			t.Fatal(err)
		}
		_, _ = fmt.Sscan(rdb.InfoMap(t.Context(), "stats").Item("Stats", "total_net_output_bytes"), &n)
		return n
	}
	first := sent()
	if n := sent() - first; n < 120_000 || n > 180_000 {
		t.Errorf("Redis sent %d bytes for two messages", n)
	}
}

func TestAFullRedisListsAnInbox(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	fill(t, b, "u", 3)
	if err := rdb.ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	if page, err := b.List(t.Context(), "u", inbox.Query{Limit: 20}); err != nil || len(page.Items) != 3 || page.State.Unread != 3 {
		t.Errorf("%+v, %v", page, err)
	}
}

func TestAReaderFollowsASlotThatHasMoved(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	rdb := redisx.NewCluster(&redis.ClusterOptions{Addrs: cluster.Addrs()}, patience)
	t.Cleanup(func() { _ = rdb.Close() })
	b := newNode(rdb, broker.Options{Budget: patience})
	readAll(t, b, "u")
	source := cluster.Owner(logKey("u"))
	target := cluster.Primaries[1-slices.Index(cluster.Primaries, source)]
	cluster.MoveSlot(t, logKey("u"), target, nil) // an import raises the epoch, so no late gossip takes the slot back
	fill(t, newNode(client(t, target.Addr), broker.Options{Budget: patience}), "u", 2)
	if entries := readAll(t, b, "u"); len(entries) != 2 {
		t.Errorf("%+v", entries)
	}
}
