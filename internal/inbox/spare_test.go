package inbox_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

func ofKind(kind string) notify.Draft {
	return notify.Draft{UserID: "ana", Kind: kind, Message: []byte(`"Bo has assigned the issue to you"`)}
}

// expectSpared checks that Ana's log begins with the mention, and that her counts and a resume agree with it.
func expectSpared(t *testing.T, b *node, mention notify.ID) {
	t.Helper()

	var ids []notify.ID
	gaps := 0

	for position, more := notify.ID(0), true; more; {
		page, err := b.After(t.Context(), "ana", position, 7, 1<<30)
		if err != nil {
			t.Fatal(err)
		}

		for _, f := range page.Entries {
			if f.Prev != position {
				gaps++
			}
			if f.JSON != "" {
				ids = append(ids, f.ID)
			}
			position = f.ID
		}
		more = page.Full
	}

	state, _ := b.State(t.Context(), "ana")
	counts, _ := b.counts(t.Context(), "ana", nil)
	if ids[0] != mention || gaps != 1 || state.Unread != len(ids) || counts.Unread != len(ids) || counts.Kinds["mention"] != 1 {
		t.Fatalf("%d items from %d with %d gaps, for the mention %d: %+v, %+v", len(ids), ids[0], gaps, mention, state, counts)
	}
	if len(ids) <= b.o.LogLength || len(ids) > b.o.LogLength*3/2 {
		t.Fatalf("the log has %d items", len(ids))
	}
}

func TestNoWayOfTrimmingTakesTheMention(t *testing.T) {
	brokertest.OnAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 40})
		mention := publish(t, b, ofKind("mention"))[0].ID

		var flood []notify.ID
		for i := range 330 { // enough to renumber the log
			d := ofKind(fmt.Sprint("flood", i/110))
			d.CollapseKey = []string{"", fmt.Sprint(i)}[i%2]
			flood = append(flood, publish(t, b, d)[0].ID)
		}
		expectSpared(t, b, mention)

		last := flood[len(flood)-1]
		if changes, err := b.Changes(t.Context(), "ana", last, mention); err != nil || len(changes.Frames) > 0 {
			t.Errorf("trimming counts as changes: %+v, %v", changes, err)
		}
		for _, id := range []notify.ID{flood[0], flood[150], flood[250]} {
			if absent, err := b.Absence(t.Context(), "ana", id); absent.Why != inbox.Trimmed {
				t.Errorf("%+v, %v", absent, err)
			}
		}

		var rows []*inbox.ImportRow
		for i := range notify.ID(70) {
			rows = append(rows, &inbox.ImportRow{Draft: ofKind("imported"), ID: last + 1 + i, SentAt: int64(last)})
		}
		if err := inbox.NewImporter(rdb, inbox.Options{Budget: patience, LogLength: 40, LogRetention: day}).Store(t.Context(), rows); err != nil {
			t.Fatal(err)
		}
		expectSpared(t, b, mention)

		shorter := broker.Options{Budget: patience, LogLength: 20}
		if _, err := broker.New(rdb, shorter).Sweep(t.Context(), []string{"ana"}); err != nil {
			t.Fatal(err)
		}
		expectSpared(t, newNode(rdb, shorter), mention)
	})
}

func TestGroupsOfSeveralKindsDisplaceNothingThatIsSpared(t *testing.T) {
	t.Parallel()
	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience, LogLength: 20})
	b.broker.MixKinds()
	mentions := publish(t, b, ofKind("mention"), ofKind("mention"))

	for i := range 12 {
		for _, kind := range []string{"comment", fmt.Sprint("other", i), "comment"} {
			d := brokertest.GroupEvent("ana", fmt.Sprint(i), "bo")
			d.Kind = kind
			publish(t, b, d)
		}
	}
	for range 30 {
		publish(t, b, ofKind("comment"))
	}

	for _, mention := range mentions {
		if _, found, err := b.Notification(t.Context(), "ana", mention.ID); !found {
			t.Errorf("a mention is gone: %v", err)
		}
	}

	// The groups get the remaining room, but for a twentieth of the length, which saves the next publish a scan.
	before := len(storedFrames(t, b, "ana"))
	publish(t, b, ofKind("comment"))
	after := len(storedFrames(t, b, "ana"))

	if min(before, after) != 29 || max(before, after) != 30 {
		t.Errorf("the log has %d items, then %d; want 29 and 30 in turn", before, after)
	}
}

func TestTrimmedGroupsLeaveNothingBehindAMention(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	rdb := client(t, server.Addr)
	b := newNode(rdb, broker.Options{Budget: patience, LogLength: 20, LogRetention: 90 * day})
	mention := publish(t, b, ofKind("mention"))[0].ID

	for i := range 1500 {
		d := brokertest.GroupEvent("ana", fmt.Sprint(i), "bo")
		d.TTL = day
		id := publish(t, b, d, d)[1].ID

		_, _ = b.update(t.Context(), "ana", id, []byte("2"))
		_ = b.Reached(t.Context(), "ana", id, inbox.Delivery{Channel: "email", Outcome: inbox.DeliverySent})
	}

	expectSpared(t, b, mention)

	keys := inbox.Keys{}
	records := map[string]int64{
		"edits":    rdb.HLen(t.Context(), keys.Edits("ana")).Val(),
		"expiries": rdb.ZCard(t.Context(), keys.Expiring("ana")).Val(),
	}
	for _, member := range rdb.ZRange(t.Context(), keys.Changes("ana"), 0, -1).Val() {
		records[member[:1]]++
	}

	// The last 1,000 removals and updates stay for clients that come back. A removal may name what has replaced its item.
	if records["c"]+records["u"] > 1000 || records["b"] > records["c"] {
		t.Errorf("more than the last changes are left: %v", records)
	}

	items := rdb.XLen(t.Context(), keys.Log("ana")).Val()
	for sort, n := range records {
		if n > items && !slices.Contains([]string{"b", "c", "u"}, sort) {
			t.Errorf("%d records of the sort %q describe %d items", n, sort, items)
		}
	}

	clock.Set(17 * day)
	for i := range 50 {
		publish(t, b, ofKind("later"))

		if n := len(storedFrames(t, b, "ana")); i > 25 && n != 20 {
			t.Fatalf("a log of one flow has %d items", n)
		}
	}
}

// BenchmarkFullLog reports Redis's commands for a publish, and its longest script.
func BenchmarkFullLog(b *testing.B) {
	for _, c := range []struct {
		name, first string
		flows, size int
		length      int
	}{
		{"not full", "0", 1, 200, 1e6},
		{"one flow", "0", 1, 200, 1000},
		{"a mention", "mention", 1, 200, 1000},
		{"ten flows", "0", 10, 200, 1000},
		{"100 flows", "0", 100, 200, 1000},
		{"a mention and 7 KB", "mention", 1, 7000, 1000},
		{"a mention and 30 KB", "mention", 1, 30_000, 1000},
	} {
		b.Run(c.name, func(b *testing.B) {
			rdb := redistest.StartAlone(b, "--slowlog-log-slower-than", "100", "--slowlog-max-len", "100000").Client()
			publisher := broker.New(rdb, broker.Options{Budget: patience, LogLength: c.length})
			random := rand.New(rand.NewPCG(1, 0))

			d := ofKind(c.first)
			d.Message = []byte(strconv.Quote(strings.Repeat("x", c.size)))
			publishOne := func() {
				brokertest.Publish(b, publisher, d)
				d.Kind = strconv.Itoa(random.IntN(c.flows))
			}

			for range 1500 {
				publishOne()
			}

			rdb.ConfigResetStat(b.Context())
			rdb.Do(b.Context(), "slowlog", "reset")
			for b.Loop() {
				publishOne()
			}

			commands, _ := strconv.Atoi(regexp.MustCompile(`commands_processed:(\d+)`).FindStringSubmatch(rdb.Info(b.Context()).Val())[1])
			b.ReportMetric(float64(commands)/float64(b.N), "commands/op")

			var longest time.Duration
			for _, slow := range rdb.SlowLogGet(b.Context(), 100000).Val() {
				longest = max(longest, slow.Duration)
			}
			b.ReportMetric(longest.Seconds()*1000, "longest-ms")
		})
	}
}

func TestTrimmingKeepsAMentionInsideAGroupOfComments(t *testing.T) {
	brokertest.OnAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 20})
		b.broker.MixKinds()

		var group notify.ID
		for _, kind := range []string{"mention", "comment"} {
			d := brokertest.GroupEvent("ana", "issue", "bo")
			d.Kind = kind
			group = publish(t, b, d)[0].ID
		}

		for range 60 {
			publish(t, b, ofKind("comment"))
		}

		if frames := storedFrames(t, b, "ana"); frames[len(frames)-1].ID != group {
			t.Errorf("the group %d is gone", group)
		}
	})
}
