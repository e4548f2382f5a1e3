package inbox_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

// costs measures what Redis does for user u's inbox.
type costs struct {
	*node
	t      *testing.T
	client *redis.Client

	kinds, messageBytes int
	ids                 []notify.ID
}

func newCosts(t *testing.T, items, kinds, messageBytes int) *costs {
	rdb := client(t, redistest.Start(t).Addr)
	c := &costs{node: newNode(rdb, broker.Options{Budget: patience}), t: t, client: rdb, kinds: kinds, messageBytes: messageBytes}
	c.add(items)

	return c
}

func (c *costs) add(n int) {
	for range n {
		i := len(c.ids)

		d := draft("u", strconv.Quote(strings.Repeat("x", c.messageBytes)))
		d.Kind = fmt.Sprint("kind", i%c.kinds)
		d.Workspace = "acme"
		d.About = fmt.Sprint("https://example.com/acme/tickets/", i)

		c.ids = append(c.ids, publish(c.t, c.node, d)[0].ID)
	}
}

func (c *costs) read(id notify.ID) {
	marks := notify.MarkRequest{IDs: []notify.ID{id}, Read: new(true)}

	s, err := c.Apply(c.t.Context(), inbox.Change{UserID: "u", Device: "phone", Kind: inbox.MarkEach, Marks: marks, OnlyCounts: true})
	if err != nil || !s.Moved {
		c.t.Fatalf("mark: %+v, %v", s, err)
	}
}

func (c *costs) badge() {
	if _, err := c.counts(c.t.Context(), "u", &notify.Selection{Workspace: "acme"}); err != nil {
		c.t.Fatal(err)
	}
}

func (c *costs) state() {
	if _, err := c.State(c.t.Context(), "u"); err != nil {
		c.t.Fatal(err)
	}
}

// bytesDuring returns how many bytes Redis receives and sends during f.
func (c *costs) bytesDuring(f func()) int {
	total := func() int {
		info := c.client.InfoMap(c.t.Context(), "stats")
		in, _ := strconv.Atoi(info.Item("Stats", "total_net_input_bytes"))
		out, _ := strconv.Atoi(info.Item("Stats", "total_net_output_bytes"))

		return in + out
	}

	start := total()
	before := total()
	f()

	return total() - before - (before - start) // without INFO
}

func TestABadgeCostsTheSameInALargerInbox(t *testing.T) {
	t.Parallel()

	events := map[string]func(*costs){
		"nothing":        func(*costs) {},
		"a notification": func(c *costs) { c.add(1) },
		"a mark":         func(c *costs) { c.add(1); c.badge(); c.read(c.ids[len(c.ids)-1]) },
		"a recall":       func(c *costs) { c.add(1); c.badge(); recall(c.t, c.node, c.ids[len(c.ids)-1]) },
	}

	for _, kinds := range []int{1, 5} {
		sizes := []*costs{newCosts(t, 100, kinds, 100), newCosts(t, 1000, kinds, 100)}
		for _, c := range sizes {
			mark(t, c.node, "u", c.ids[len(c.ids)/5:len(c.ids)-10], new(true), nil)
		}

		for name, event := range events {
			for what, read := range map[string]func(*costs){"a workspace's badge": (*costs).badge, "the whole badge": (*costs).state} {
				var bytes, commands [2]int

				for i, c := range sizes {
					measure := func() { read(c) }
					for range 2 { // the first round loads the scripts
						c.badge()
						event(c)
						bytes[i] = c.bytesDuring(measure)
					}

					c.badge()
					event(c)
					commands[i] = redistest.CommandsDuring(t, c.client, measure)
				}

				t.Logf("%d kinds, %s after %s: %v bytes and %v commands for 100 and 1,000 items", kinds, what, name, bytes, commands)
				if 2*bytes[1] > 3*bytes[0] || 2*commands[1] > 3*commands[0] {
					t.Errorf("%d kinds, %s after %s: it costs over half as much again for 1,000 items", kinds, what, name)
				}
			}
		}
	}
}

func TestAMarkWritesFewOfTheOthers(t *testing.T) {
	t.Parallel()

	c := newCosts(t, 900, 1, 100)
	mark(t, c.node, "u", c.ids[:880], new(true), nil)
	c.read(c.ids[880]) // makes room

	sets := func() string {
		return c.client.InfoMap(t.Context(), "commandstats").Item("Commandstats", "cmdstat_set")
	}
	before := sets()

	for i := range 10 {
		c.read(c.ids[899-i])
		c.add(1)
		c.read(c.ids[len(c.ids)-1])
	}

	if after := sets(); after != before {
		t.Errorf("all marks were written again: %s, and before %s", after, before)
	}
	if s, err := c.State(t.Context(), "u"); err != nil || s.Unread != 9 {
		t.Errorf("%+v, %v; want 9 unread", s, err)
	}
}

func TestTheFirstBadgeReadsNoMessages(t *testing.T) {
	t.Parallel()

	c := newCosts(t, 300, 5, 20_000)

	each := c.bytesDuring(c.badge) / 300
	t.Logf("%d bytes for each item of 20 KB", each)
	if each > 1000 {
		t.Error("the badge has read the messages")
	}
}

func TestAFullInboxOfSeveralKindsIsNotReadAgain(t *testing.T) {
	t.Parallel()

	c := newCosts(t, 1150, 5, 2000)

	each := c.bytesDuring(func() { c.add(200) }) / 200
	t.Logf("%d bytes for each publish of 2 KB", each)
	if each > 3*2000 {
		t.Error("trimming has read the older messages")
	}
	if n := c.client.XLen(t.Context(), logKey("u")).Val(); n > 1100 {
		t.Errorf("the log has %d entries", n)
	}
}

func TestManyExpiredNotificationsTakeFewCommands(t *testing.T) {
	t.Parallel()

	srv, clock := redistest.StartWithClock(t)
	rdb := client(t, srv.Addr)
	b := newNode(rdb, broker.Options{Budget: patience})

	d := draft("u", `1`)
	d.TTL = time.Hour
	publish(t, b, slices.Repeat([]notify.Draft{d}, 900)...)
	fill(t, b, "u", 1)
	clock.Set(2 * time.Hour)

	commands := redistest.CommandsDuring(t, rdb, func() {
		if s, err := b.State(t.Context(), "u"); err != nil || s.Unread != 1 {
			t.Errorf("%+v, %v; want 1 unread", s, err)
		}
	})
	if commands > 50 {
		t.Errorf("%d commands", commands)
	}
}
