package inbox_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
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

// sentEvent is an event of a group as the test remembers it.
type sentEvent struct {
	notify.Draft
	id notify.ID
}

type shownItem struct {
	Kind    string
	SentAt  int64
	Message int
	Group   shownGroup
}

func itemOf(events []sentEvent) shownItem {
	newest, actors := events[len(events)-1], []notify.Actor{}
	for _, e := range slices.Backward(events) {
		if a := e.Group.Actor; a.ID != "" && !slices.ContainsFunc(actors, func(b notify.Actor) bool { return a.ID == b.ID }) {
			actors = append(actors, a)
		}
	}
	message, _ := strconv.Atoi(string(newest.Message))
	return shownItem{newest.Kind, newest.SentAt, message, shownGroup{Key: "k", Count: len(events), ActorCount: len(actors), Actors: actors[:min(3, len(actors))]}}
}

func shownItems(t *testing.T, b *node, user string, f inbox.Filter) (items []shownItem) {
	t.Helper()
	page, err := b.List(t.Context(), user, inbox.Query{Filter: f, Limit: 100})
	items = make([]shownItem, len(page.Items))
	for i := 0; i < len(items) && err == nil; i++ {
		err = json.Unmarshal([]byte(page.Items[i].JSON), &items[i])
	}
	if err != nil {
		t.Fatal(err)
	}
	return items
}

func recallEvent(t *testing.T, b *node, user string, id notify.ID, want bool) {
	t.Helper()
	if found, err := b.broker.RecallEvent(t.Context(), user, id); err != nil || found != want {
		t.Fatalf("recalling event %d found it: %t, want %t; %v", id, found, want, err)
	}
}

// sendEvents publishes the messages 1, 2, … in one group, each with an actor of its own.
func sendEvents(t *testing.T, b *node, user string, n int) (events []sentEvent) {
	for i := range n {
		d := groupEvent(user, "k", fmt.Sprint("actor", i))
		d.Message = []byte(fmt.Sprint(i + 1))
		events = append(events, sentEvent{d, publish(t, b, d)[0].ID})
	}
	return events
}

func wantItems(t *testing.T, b *node, user string, groups ...[]sentEvent) {
	t.Helper()
	want := []shownItem{}
	for _, events := range groups {
		want = append(want, itemOf(events))
	}
	if got := shownItems(t, b, user, inbox.Filter{}); !reflect.DeepEqual(got, want) {
		t.Fatalf("%s has\n%+v, want\n%+v", user, got, want)
	}
}

func earlierEvents(t *testing.T, b *node, user string) int {
	members := b.rdb.ZRange(t.Context(), b.keys.Changes(user), 0, -1).Val()
	return len(slices.DeleteFunc(members, func(m string) bool { return !strings.Contains(m, `"message"`) }))
}

func TestRecallingOneEventOfAGroup(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := newNode(rdb, broker.Options{Budget: patience, LogLength: 5})
		b.broker.MixKinds()

		for name, test := range map[string]func(*testing.T, *node){
			"at random": randomRecalls, "held events": heldEvents, "forgotten actors": forgottenActors, "a read item": eventOfAReadItem, "replaced events": replacedEvents,
			"fallback": fallbackOfRecalledEvents, "memory": eventsAreBounded,
		} {
			t.Run(name, func(t *testing.T) { test(t, b) })
		}
	})
}

func randomRecalls(t *testing.T, b *node) {
	rng := rand.New(rand.NewPCG(1, 2))
	var events []sentEvent
	kept := 0 // how many of the last events Redis has
	for step := range 120 {
		if kept < 2 || rng.IntN(5) < 2 {
			var batch []notify.Draft
			for i := range []int{1, 1, 2, 8}[rng.IntN(4)] {
				d := groupEvent("u", "k", []string{"", "ana", "bo", `"}`, fmt.Sprint(step / 4), fmt.Sprint("new", step, i)}[rng.IntN(6)])
				d.Message, d.Kind, d.SentAt = []byte(fmt.Sprint(10*step+i)), []string{"", "like", "a reply"}[rng.IntN(3)], rng.Int64N(3)
				if d.Group.Actor.ID != "" {
					d.Group.Actor.Name = string(d.Message)
				}
				batch = append(batch, d)
			}
			for i, r := range publish(t, b, batch...) {
				events, kept = append(events, sentEvent{batch[i], r.ID}), min(kept+1, 6)
			}
		} else {
			at := len(events) - 1 - rng.IntN(kept-1)
			recallEvent(t, b, "u", events[at].id, true)
			recallEvent(t, b, "u", events[at].id, false)
			events, kept = slices.Delete(events, at, at+1), kept-1
		}
		wantItems(t, b, "u", events)
		kind := itemOf(events).Kind
		c, err := b.counts(t.Context(), "u", nil)
		if err != nil || c.Unread != 1 || kind == "" && len(c.Kinds) > 0 || kind != "" && (c.Kinds[kind] != 1 || len(shownItems(t, b, "u", inbox.Filter{Kind: kind})) != 1) {
			t.Fatalf("an item of the kind %q is not listed, or counted as %+v; %v", kind, c, err)
		}
		if n := earlierEvents(t, b, "u"); n < kept-1 || n > kept+6 { // a recall leaves room for older ones
			t.Fatalf("%d frames are kept for %d events", n, kept)
		}
	}
}

func heldEvents(t *testing.T, b *node) {
	events := sendEvents(t, b, "five", 9)
	for n := 8; n > 3; n-- {
		recallEvent(t, b, "five", events[n].id, true)
		wantItems(t, b, "five", events[:n])
	}
	recallEvent(t, b, "five", events[3].id, true) // the first stands for the two that are only counted
	wantItems(t, b, "five", []sentEvent{events[1], events[2], events[0]})

	recallEvent(t, b, "five", events[0].id, true)
	recallEvent(t, b, "five", events[0].id, false)
	counted := slices.Clone(events[1:3])
	counted[1].Message = nil
	wantItems(t, b, "five", counted)

	next := sendEvents(t, b, "five", 1)
	wantItems(t, b, "five", append(counted, next...))
	if found, err := b.Recall(t.Context(), "five", next[0].id); !found || err != nil {
		t.Fatal(found, err)
	}
	recallEvent(t, b, "five", publish(t, b, draft("five", `1`))[0].ID, true)
	wantItems(t, b, "five")

	for _, count := range []int{6, 7, 9} { // the oldest of the last six, with and without others before it
		events = sendEvents(t, b, "five", count)
		recallEvent(t, b, "five", events[count-6].id, true)
		recallEvent(t, b, "five", events[count-6].id, false)
		wantItems(t, b, "five", slices.Delete(slices.Clone(events), count-6, count-5))
		if found, err := b.Recall(t.Context(), "five", events[count-1].id); !found || err != nil {
			t.Fatal(found, err)
		}
	}

	events = sendEvents(t, b, "five", 10) // the group only counts the second to the fourth
	recallEvent(t, b, "five", events[2].id, true)
	recallEvent(t, b, "five", events[2].id, false)
	wantItems(t, b, "five", slices.Delete(slices.Clone(events), 2, 3))
	if found, err := b.RecallGroup(t.Context(), "five", events[1].id); !found || err != nil {
		t.Fatal(found, err)
	}

	events = sendEvents(t, b, "five", 3)
	for range 2 {
		recallEvent(t, b, "five", events[0].id, true)
		events = events[1:]
		wantItems(t, b, "five", events)
	}
	recallEvent(t, b, "five", events[0].id, true)
	wantItems(t, b, "five")
}

// The first event's actor goes with it, unless she has an event that is only counted.
func forgottenActors(t *testing.T, b *node) {
	for _, actors := range []string{"abbbbbbbb", "aabbbbbbb", "abcdefghi", "abcbcbcbc", "abbbbbbab"} {
		var events []sentEvent
		for i, actor := range actors {
			d := groupEvent(actors, "k", string(actor))
			d.Message = []byte(fmt.Sprint(i))
			events = append(events, sentEvent{d, publish(t, b, d)[0].ID})
		}

		recallEvent(t, b, actors, events[0].id, true)
		wantItems(t, b, actors, events[1:])
	}
}

func eventOfAReadItem(t *testing.T, b *node) {
	read := sendEvents(t, b, "read", 3)
	if _, err := b.readUpTo(t.Context(), "read", "d", read[2].id); err != nil {
		t.Fatal(err)
	}
	unread := sendEvents(t, b, "read", 2)
	recallEvent(t, b, "read", read[0].id, true)
	recallEvent(t, b, "read", read[2].id, true)
	wantItems(t, b, "read", read[1:2], unread)
	if s, err := b.State(t.Context(), "read"); err != nil || s.Unread != 1 {
		t.Errorf("%+v, %v", s, err)
	}
}

func replacedEvents(t *testing.T, b *node) {
	ctx, events := t.Context(), sendEvents(t, b, "old", 3)
	update := func(message string) {
		t.Helper()
		events[0].Message = []byte(message)
		if rev, err := b.update(ctx, "old", events[0].id, events[0].Message); err != nil || rev == 0 {
			t.Fatal(rev, err)
		}
	}
	update(`77`)
	for range 2 {
		if _, err := b.RecallCopy(ctx, "old", inbox.CopyRecall{ID: events[1].id}); err != nil {
			t.Fatal(err)
		}
	}
	wantItems(t, b, "old", events)
	recallEvent(t, b, "old", events[2].id, true)
	wantItems(t, b, "old", events[:1]) // the recalled message has not come back, and the edit has
	update(`78`)
	wantItems(t, b, "old", events[:1])
	if found, err := b.Recall(ctx, "old", events[0].id); !found || err != nil {
		t.Fatal(found, err)
	}
	wantItems(t, b, "old")
	if n := earlierEvents(t, b, "old"); n != 0 {
		t.Errorf("%d frames are left of a recalled group", n)
	}
}

func fallbackOfRecalledEvents(t *testing.T, b *node) {
	send := func() notify.ID {
		d := groupEvent("away", "k", "ana")
		d.Fallback = planned1s("", "").Fallback
		return publish(t, b, d)[0].ID
	}
	follow := func(first, want notify.ID, count int) {
		t.Helper()
		g, err := b.FollowGroup(t.Context(), "away", first)
		if n := g.Newest; err != nil || n.ID != want || want != 0 && groupIn(t, n.JSON).Count != count {
			t.Errorf("the fallback of %d is about %q, want %d with %d events; %v", first, n.JSON, want, count, err)
		}
	}
	first, second := send(), send()
	recallEvent(t, b, "away", first, true)
	follow(first, second, 1)
	third := send()
	recallEvent(t, b, "away", third, true)
	follow(third, 0, 0)
	follow(first, third, 1) // as a retry does
	fourth := send()
	follow(fourth, fourth, 2)
}

func eventsAreBounded(t *testing.T, b *node) {
	for i := range 40 {
		publish(t, b, groupEvent("many", fmt.Sprint(i/2), "ana"))
	}
	if n := earlierEvents(t, b, "many"); n < 5 || n > 6 {
		t.Errorf("%d frames are kept for a log of five groups with two events", n)
	}
}

// Redis runs a script in a migrating slot if all of its keys exist, and rejects a key that it has deleted.
func TestIntegrationARecallCompletesWhileItsSlotMigrates(t *testing.T) {
	t.Parallel()
	cluster, ctx := redistest.StartCluster(t, 2, false), t.Context()
	b, user := newNode(clusterClient(t, cluster), broker.Options{Budget: patience, LogLength: 3}), usersOf(cluster, 1)[0][0]
	d := draft(user, `1`)
	d.TTL = time.Hour
	if _, err := b.markEach(ctx, user, "d", notify.MarkRequest{IDs: []notify.ID{publish(t, b, d)[0].ID}, Read: new(true)}); err != nil {
		t.Fatal(err)
	}
	id := publish(t, b, d, d, d)[1].ID // the only mark is now about a trimmed entry
	if _, err := b.update(ctx, user, id, []byte(`2`)); err != nil {
		t.Fatal(err)
	}
	b.rdb.HSet(ctx, b.keys.Presence(user), "node", "1 1")
	first := true
	cluster.MoveSlot(t, logKey(user), cluster.Primaries[1], func() {
		if first {
			first = false
			if found, err := b.Recall(ctx, user, id); !found || err != nil {
				t.Error(found, err)
			}
		}
	})
	if s, err := b.State(ctx, user); err != nil || s.Unread != 2 {
		t.Errorf("%+v, %v", s, err)
	}
}
