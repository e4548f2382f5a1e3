package inbox_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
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
		s, err = c.Apply(t.Context(), inbox.Change{UserID: "u", Device: "phone", Kind: inbox.MarkEach, Marks: marks, OnlyCounts: c.shortcut})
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

// checkCounts compares the counts with those of the listed items.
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

			for step := range 160 {
				stepSeed, reads, counts := rng.Uint64(), rng.IntN(4) > 0, rng.IntN(2) == 0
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

				for i := range results[0] {
					if !reflect.DeepEqual(results[0][i], results[1][i]) {
						t.Fatalf("step %d:\n got %+v\nwant %+v", step, results[1][i], results[0][i])
					}
				}
			}
		})
	}
}
