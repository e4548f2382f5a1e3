package inbox_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/footprint"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

// like returns an event of the user's only group. Its actor has a name, unless actor is "".
func like(user, actor, ref string) notify.Draft {
	d := groupEvent(user, "k", actor)
	d.Kind = "like"
	d.About = "post:9"
	d.Ref = ref
	d.Group.Actor.Name = strings.ToUpper(actor)

	return d
}

// sendLikes publishes n likes, whose actors and refs are numbered from 1.
func sendLikes(t *testing.T, b *node, user string, n int) (receipts []broker.Receipt) {
	t.Helper()

	var likes []notify.Draft
	for i := 1; i <= n; i++ {
		likes = append(likes, like(user, fmt.Sprintf("user%04d", i), fmt.Sprint(i)))
	}

	for batch := range slices.Chunk(likes, 100) {
		receipts = append(receipts, publish(t, b, batch...)...)
	}

	return receipts
}

func findRef(t *testing.T, b *node, user, ref string, kinds ...string) inbox.FindResult {
	t.Helper()

	found, err := b.Find(t.Context(), user, &notify.Selection{About: "post:9", Ref: ref, Kinds: kinds}, time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}

	return found
}

func recallMatches(t *testing.T, b *node, user string, found inbox.FindResult) (recalled int) {
	t.Helper()

	for _, m := range found.Matches {
		removed, err := b.broker.RecallFromGroup(t.Context(), user, m.ID, m.Origin)
		if err != nil {
			t.Fatal(err)
		}

		if removed {
			recalled++
		}
	}

	return recalled
}

// wantRecall recalls a ref, and checks how many events that removes and whether the caller would warn.
func wantRecall(t *testing.T, b *node, user, ref string, want int, wantWarning bool) {
	t.Helper()

	found := findRef(t, b, user, ref)
	if got := recallMatches(t, b, user, found); got != want || (found.MissedBefore != 0) != wantWarning {
		t.Fatalf("the recall of %s removed %d events, want %d; found %+v", ref, got, want, found)
	}
}

// wantRecallByID recalls an event, and checks whether it was found.
func wantRecallByID(t *testing.T, b *node, user string, id notify.ID, want bool) {
	t.Helper()

	found, err := b.broker.RecallEvent(t.Context(), user, id)
	if err != nil || found != want {
		t.Fatalf("%s: the recall of %d returned %t, %v; want %t", user, id, found, err, want)
	}
}

// The model is the list of the events that were published and not recalled. A third of the users have events without a
// resource, which only their IDs can recall.
func TestModelOfRecallsByRefAndID(t *testing.T) {
	t.Parallel()

	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience})
	b.broker.MixKinds()

	for seed := range 40 {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		user := fmt.Sprint("u", seed)
		actors := []string{"", `person"}`}

		for i := range 2 + seed%4*6 {
			actors = append(actors, fmt.Sprintf("person%02d", i))
		}

		var events []notify.Draft
		var receipts []broker.Receipt

		for step := 0; step < 40 || len(events) > 0; step++ {
			if step < 40 && (len(events) == 0 || rng.IntN(3) == 0) {
				var batch []notify.Draft
				for i := range []int{1, 1, 2, 12}[rng.IntN(4)] {
					d := like(user, actors[rng.IntN(len(actors))], fmt.Sprint(step, "/", i))
					if seed%2 == 1 && rng.IntN(4) == 0 { // the group holds some of these, so it has several gaps
						d.Kind, d.Fallback = fmt.Sprint("kind ", rng.IntN(3)), planned1s("", "").Fallback
					}

					if seed%3 == 0 {
						d.About, d.Ref = "", ""
					}

					batch = append(batch, d)
				}

				receipts = append(receipts, publish(t, b, batch...)...)
				events = append(events, batch...)
			} else {
				at := max(0, len(events)-1-rng.IntN([]int{3, len(events)}[rng.IntN(2)]))
				if seed%3 == 0 || rng.IntN(3) == 0 {
					wantRecallByID(t, b, user, receipts[at].ID, true)
				} else {
					wantRecall(t, b, user, events[at].Ref, 1, false)
				}

				wantRecallByID(t, b, user, receipts[at].ID, false)
				if events[at].Ref != "" {
					wantRecall(t, b, user, events[at].Ref, 0, false)
				}

				events = slices.Delete(events, at, at+1)
				receipts = slices.Delete(receipts, at, at+1)
			}

			checkGroupOf(t, b, user, events, actors[2:])
		}
	}
}

// checkGroupOf compares the user's item with the events that are left. No record of the group may name one of the
// candidates who has no event left.
func checkGroupOf(t *testing.T, b *node, user string, events []notify.Draft, candidates []string) {
	t.Helper()

	left := map[string]bool{}
	for _, d := range events {
		left[d.Group.Actor.ID] = true
	}

	delete(left, "")

	records := fmt.Sprint(b.rdb.ZRange(t.Context(), b.keys.Changes(user), 0, -1).Val(), b.rdb.HVals(t.Context(), b.keys.Edits(user)).Val())
	for _, actor := range candidates {
		if !left[actor] && strings.Contains(strings.ToLower(records), actor) {
			t.Fatalf("%s: %s has no event left, but is named in %s", user, actor, records)
		}
	}

	items := shownItems(t, b, user, inbox.Filter{})
	if len(items) != min(1, len(events)) {
		t.Fatalf("%s: %d events are shown as %+v", user, len(events), items)
	}

	for _, item := range items {
		wrong := func(a notify.Actor) bool { return !left[a.ID] || a.Name == "" }
		if g := item.Group; g.Count != len(events) || g.ActorCount != len(left) || slices.ContainsFunc(g.Actors, wrong) {
			t.Fatalf("%s: got %+v, want %d events by %v", user, g, len(events), left)
		}
	}
}

func TestRecallReachesTheFirst1000Events(t *testing.T) {
	t.Parallel()

	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience})
	likes := sendLikes(t, b, "u", 1010)

	wantRecall(t, b, "u", "1001", 0, true)
	wantRecall(t, b, "u", "1000", 1, false)
	wantRecall(t, b, "u", "2", 1, false)

	wantRecallByID(t, b, "u", likes[1000].ID, false)
	for _, i := range []int{2, 250, 500, 750, 998} {
		wantRecallByID(t, b, "u", likes[i].ID, true)
	}

	if items := shownItems(t, b, "u", inbox.Filter{}); items[0].Group.Count != 1003 {
		t.Errorf("got %+v, want 1,003 events", items)
	}
}

func TestTraceTakesTheMemoryThatTheManualSays(t *testing.T) {
	t.Parallel()

	rdb := redistest.StartAlone(t).Client()
	b := newNode(rdb, broker.Options{Budget: patience})

	usage := func(user string) int64 {
		size, err := rdb.MemoryUsage(t.Context(), b.keys.Changes(user), 0).Result()
		if err != nil {
			t.Fatal(err)
		}

		return size
	}

	for _, about := range []string{"post:9", ""} {
		user := "reader of " + about
		for i := range 1000 {
			d := like(user, fmt.Sprintf("user%04d", i), fmt.Sprint(i))
			if about == "" {
				d.About, d.Ref = "", ""
			}

			publish(t, b, d)
		}

		total := usage(user)
		for _, member := range rdb.ZRange(t.Context(), b.keys.Changes(user), 0, -1).Val() {
			if strings.HasPrefix(member, "1f") {
				rdb.ZRem(t.Context(), b.keys.Changes(user), member)
			}
		}

		each := (total - usage(user)) / 1000
		t.Logf("a group of 1,000 likes about %q takes %d bytes, and a trace %d", about, total, each)

		if each > footprint.CountedEvent*3/2 {
			t.Errorf("a trace takes %d bytes, want about %d", each, footprint.CountedEvent)
		}
	}
}

func TestRecallByRefAndKindFollowsTheKindsOfCountedEvents(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := newNode(rdb, broker.Options{Budget: patience})
		b.broker.MixKinds()

		mention := like("u", "ana", "m")
		mention.Kind = "mention.direct"

		publish(t, b, like("u", "bo", "first"), mention, like("u", "cy", ""))
		sendLikes(t, b, "u", 8)

		if found := findRef(t, b, "u", "m", "like"); len(found.Matches) != 0 || found.MissedBefore != 0 {
			t.Errorf("another kind finds %+v", found)
		}

		if n := recallMatches(t, b, "u", findRef(t, b, "u", "m", "mention.*")); n != 1 {
			t.Errorf("recalled %d events, want the mention", n)
		}

		if found := findRef(t, b, "u", "", "mention.*"); len(found.Matches) != 0 || found.MissedBefore != 0 {
			t.Errorf("only likes are left, but a search for mentions finds %+v", found)
		}

		if items := shownItems(t, b, "u", inbox.Filter{}); len(items) != 1 || items[0].Group.Count != 10 {
			t.Errorf("got %+v, want one group of 10", items)
		}
	})
}

func TestRecallByRefReachesEventsThatAreDroppedOrWithdrawnMeanwhile(t *testing.T) {
	t.Parallel()

	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience})
	sendLikes(t, b, "u", 7)
	second := findRef(t, b, "u", "2")

	for _, ref := range []string{"3", "6"} {
		if _, err := b.RecallCopy(t.Context(), "u", inbox.CopyRecall{ID: findRef(t, b, "u", ref).Matches[0].ID}); err != nil {
			t.Fatal(err)
		}
	}

	publish(t, b, like("u", "ana", "a"), like("u", "ana", "b"))

	if n := recallMatches(t, b, "u", second); n != 1 {
		t.Errorf("recalled %d events, want the one that was dropped after it was found", n)
	}

	wantRecall(t, b, "u", "3", 1, false)
	wantRecall(t, b, "u", "6", 1, false)
}

// Release 0.12.0 drops events without a trace, and leaves the trace when it recalls a broadcast's copy.
func TestRecallByRefAfterChangesByAnOlderRelease(t *testing.T) {
	t.Parallel()

	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience})
	ctx, changes := t.Context(), b.keys.Changes("u")
	sendLikes(t, b, "u", 10)

	traceOf := func(actor string) redis.Z {
		for _, z := range b.rdb.ZRangeWithScores(ctx, changes, 0, -1).Val() {
			if strings.HasSuffix(fmt.Sprint(z.Member), actor+`"like`) {
				return z
			}
		}

		return redis.Z{}
	}

	b.rdb.ZRem(ctx, changes, traceOf("user0002").Member)
	wantRecall(t, b, "u", "2", 0, true)

	trace, id := traceOf("user0003"), findRef(t, b, "u", "3").Matches[0].ID
	wantRecall(t, b, "u", "3", 1, false)
	b.rdb.ZAdd(ctx, changes, trace, redis.Z{Score: trace.Score, Member: fmt.Sprint("1r", id)})
	wantRecall(t, b, "u", "2", 0, true)
	wantRecall(t, b, "u", "3", 0, false)

	if left := traceOf("user0003"); left.Member != nil {
		t.Errorf("the trace %v is left", left)
	}
}

func TestRecallByRefFromAGroupThatHasEnded(t *testing.T) {
	t.Parallel()

	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience})
	for i, actor := range []string{"bo", "bo", "ana", "cy", "di", "ed", "flo", "gus", "hal", "ida"} {
		publish(t, b, like("u", actor, fmt.Sprint(i+1)))
	}

	if _, err := b.broker.Boxes().Apply(t.Context(), inbox.Change{UserID: "u", Kind: inbox.ReadUpTo, UpTo: findRef(t, b, "u", "10").Matches[0].ID}); err != nil {
		t.Fatal(err)
	}

	publish(t, b, like("u", "jo", "11"))
	wantRecall(t, b, "u", "3", 1, false)

	items := shownItems(t, b, "u", inbox.Filter{})
	if len(items) != 2 {
		t.Fatalf("got %+v, want two groups", items)
	}

	for _, item := range items {
		if g := item.Group; g.Count != 1 && (g.Count != 9 || g.ActorCount != 8) {
			t.Errorf("got %+v, want 9 events by 8 actors", g)
		}
	}

	if records := fmt.Sprint(b.rdb.ZRange(t.Context(), b.keys.Changes("u"), 0, -1).Val()); strings.Contains(records, "ANA") {
		t.Errorf("Ana is still named in %s", records)
	}
}

func TestAnOrdinaryReadOfAGroupLeavesOutItsTraces(t *testing.T) {
	t.Parallel()

	b := newNode(redistest.Start(t).Client(), broker.Options{Budget: patience})
	sendLikes(t, b, "u", 20)

	g, err := b.Group(t.Context(), "u", findRef(t, b, "u", "20").Matches[0].ID)
	if err != nil || g.Forgotten == 0 || strings.Contains(fmt.Sprint(g), `user0002"like`) {
		t.Errorf("got %v, %v; want a long group without traces", g, err)
	}
}
