package inbox_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// countedInbox is user u's inbox on a server whose clock only the test moves.
type countedInbox struct {
	variedInbox
	server   *miniredis.Miniredis
	shortcut bool // marks ask for only the counts, as the gateway's do
	commands int  // that the last readNewest has taken
}

func newCountedInbox(t *testing.T, length int, shortcut bool) *countedInbox {
	c := &countedInbox{server: miniredis.RunT(t), shortcut: shortcut}
	c.node = newNode(client(t, c.server.Addr()), broker.Options{Budget: patience, LogLength: length, LogRetention: 6 * time.Hour})

	return c
}

// readNewest returns the results of the mark, and what the user's devices are told.
func (c *countedInbox) readNewest(t *testing.T) []any {
	id := c.ids[len(c.ids)-1]
	marks := notify.MarkRequest{IDs: []notify.ID{id}, Read: new(true)}

	var s inbox.State
	var err error

	effects := c.effectsOf(t, func() {
		before := c.server.CommandCount()
		s, err = c.Apply(t.Context(), inbox.Change{UserID: "u", Device: "phone", Kind: inbox.MarkEach, Marks: marks, OnlyCounts: c.shortcut})
		c.commands = c.server.CommandCount() - before
	})
	if err != nil {
		t.Fatal(err)
	}

	changes, err := c.Changes(t.Context(), "u", notify.MaxID, id)
	if err != nil {
		t.Fatal(err)
	}

	return append(effects, s.Moved, s.Read, s.Unread, s.Unseen, changes, c.rdb.HGetAll(t.Context(), c.keys.Reads("u")).Val())
}

// step publishes a notification, and may then make another change.
func (c *countedInbox) step(t *testing.T, rng *rand.Rand) {
	ctx := t.Context()

	d := draft("u", `1`)
	switch rng.IntN(16) {
	case 0, 1, 2:
		d = groupEvent("u", "g", "ana")
	case 3:
		d = collapsing("k")
	case 4:
		d.TTL = time.Duration(1+rng.IntN(200)) * time.Second
	case 5:
		d.NoBell = true
	}
	d.Kind = []string{"", "a", "7"}[rng.IntN(3)]
	d.Workspace = []string{"", "acme", `",`}[rng.IntN(3)]
	c.ids = append(c.ids, publish(t, c.node, d)[0].ID)

	var err error
	switch id := c.ids[max(0, len(c.ids)-1-rng.IntN(12))]; rng.IntN(24) {
	case 0, 1:
		_, err = c.markEach(ctx, "u", "phone", notify.MarkRequest{IDs: []notify.ID{id}, Read: new(rng.IntN(2) == 0)})
	case 2:
		_, err = c.markEach(ctx, "u", "phone", notify.MarkRequest{IDs: []notify.ID{id}, Archived: new(rng.IntN(2) == 0)})
	case 3:
		_, err = c.readUpTo(ctx, "u", "laptop", c.ids[rng.IntN(1+len(c.ids)/8)])
	case 4:
		_, err = c.seenUpTo(ctx, "u", id)
	case 5:
		_, err = c.Recall(ctx, "u", id)
	case 6, 7, 8:
		_, _, err = c.RecallMatch(ctx, "u", inbox.Match{ID: c.ids[len(c.ids)-1]})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// checkCounts lists the unread items, counts them, and compares that with the counts.
func (c *countedInbox) checkCounts(t *testing.T) {
	query := inbox.Query{Limit: inbox.MaxPage, Unread: new(true), Archived: new(false)}
	page, err := c.List(t.Context(), "u", query)
	if err != nil {
		t.Fatal(err)
	}

	want := inbox.Counts{Unread: len(page.Items), Kinds: map[string]int{}, Workspaces: map[string]int{}}
	for _, item := range page.Items {
		labels := notify.LabelsOf(item.JSON)
		want.Kinds[labels.Kind]++
		want.Workspaces[labels.Workspace]++
	}
	delete(want.Kinds, "")
	delete(want.Workspaces, "")

	got, err := c.counts(t.Context(), "u", nil)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("counts: %+v, %v; want %+v", got, err, want)
	}
}

// Two inboxes get the same changes, and only one of them uses the stored counters for its marks.
func TestCountersChangeNoResult(t *testing.T) {
	t.Parallel()

	for seed, length := range []int{12, 300} {
		t.Run(fmt.Sprint("a log of ", length), func(t *testing.T) {
			t.Parallel()

			inboxes := []*countedInbox{newCountedInbox(t, length, false), newCountedInbox(t, length, true)}
			rng, now := rand.New(rand.NewPCG(uint64(seed), 0)), time.Now()
			shortcuts := 0 // marks that have saved at least a third of the commands

			for step := range 160 {
				stepSeed := rng.Uint64()
				reads := rng.IntN(4) > 0
				counts := rng.IntN(2) == 0
				pause := []time.Duration{0, time.Second, time.Minute, 10 * time.Minute}[rng.IntN(4)]
				now = now.Add(pause + time.Second)

				var results [2][]any
				for i, c := range inboxes {
					c.server.SetTime(now.Add(-pause))
					c.step(t, rand.New(rand.NewPCG(stepSeed, 0)))
					c.server.SetTime(now)

					if reads {
						results[i] = c.readNewest(t)
					}
					if counts && c.shortcut {
						c.checkCounts(t)
					}
				}

				if reads && 3*inboxes[1].commands <= 2*inboxes[0].commands {
					shortcuts++
				}

				for i := range results[0] {
					if !reflect.DeepEqual(results[0][i], results[1][i]) {
						t.Fatalf("step %d:\n got %+v\nwant %+v", step, results[1][i], results[0][i])
					}
				}
			}

			if shortcuts < 10 {
				t.Errorf("only %d marks took the shortcut, so the comparison shows little", shortcuts)
			}
		})
	}
}

// One expiry removes a mark and the other adds one, so the number of marks stays the same.
func TestCountersNoticeExpiriesOnBothSidesOfTheReadPosition(t *testing.T) {
	t.Parallel()

	c, ctx := newCountedInbox(t, 100, true), t.Context()
	now := time.Now()
	add := func(ttl time.Duration) notify.ID {
		now = now.Add(time.Second)
		c.server.SetTime(now)

		d := draft("u", `1`)
		d.TTL = ttl
		c.ids = append(c.ids, publish(t, c.node, d)[0].ID)

		return c.ids[len(c.ids)-1]
	}

	first := add(time.Minute)
	mark(t, c.node, "u", c.ids, new(true), nil)
	_, errRead := c.readUpTo(ctx, "u", "phone", first)
	_, errSeen := c.seenUpTo(ctx, "u", add(time.Minute))

	now = now.Add(time.Hour)
	c.server.SetTime(now)
	_, errState := c.State(ctx, "u")

	marks := notify.MarkRequest{IDs: []notify.ID{add(0)}, Read: new(true)}
	s, err := c.Apply(ctx, inbox.Change{UserID: "u", Device: "phone", Kind: inbox.MarkEach, Marks: marks, OnlyCounts: true})
	if err := errors.Join(errRead, errSeen, errState, err); err != nil || s.Unread != 0 {
		t.Errorf("%+v, %v; want nothing unread", s, err)
	}
}

func TestABadgeLeavesNothingBehind(t *testing.T) {
	t.Parallel()

	c, ctx := newCountedInbox(t, 100, true), t.Context()
	publish(t, c.node, inWorkspace("acme", 2)...)
	wantWorkspaces(t, c.node, map[string]int{"acme": 2})

	if _, err := c.readUpTo(ctx, "u", "phone", notify.MaxID); err != nil {
		t.Fatal(err)
	}
	wantWorkspaces(t, c.node, map[string]int{})
	if stored := c.rdb.HGet(ctx, stateKey("u"), "sources1").Val(); strings.Contains(stored, "acme") {
		t.Errorf("nothing is unread, but the state has %q", stored)
	}

	c.rdb.Del(ctx, stateKey("u"))
	wantWorkspaces(t, c.node, map[string]int{"acme": 2})
	if c.rdb.Exists(ctx, stateKey("u")).Val() == 1 {
		t.Error("a lost state was created again, without an expiry")
	}
}
