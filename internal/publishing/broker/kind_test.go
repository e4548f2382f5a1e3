package broker

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

// eventsOfKinds returns an event of the user's group "k" for each word. The word "-" stands for no kind.
func eventsOfKinds(user, kinds string) (events []notify.Draft) {
	for kind := range strings.FieldsSeq(kinds) {
		d := eventOfKind(strings.Trim(kind, "-"), 0, "1")
		d.UserID = user
		events = append(events, d)
	}

	return events
}

func TestEachKindHasItsOwnGroup(t *testing.T) {
	t.Parallel()

	cases := map[string][]int{
		"mention comment":                         {1, 1},
		"mention comment comment mention comment": {2, 3},
		"- comment - - comment":                   {3, 2},
		"comment - comment comment -":             {3, 2},
		"a a.b b a.b a a":                         {1, 2, 3},
		"a a a a a a a a a b a":                   {1, 10},
	}

	onAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := New(rdb, Options{Budget: patience})

		for kinds, want := range cases {
			for _, d := range eventsOfKinds(kinds, kinds) {
				publish(t, b, d)
			}
			publish(t, b, eventsOfKinds(kinds+" in a batch", kinds)...)

			wantGroupCounts(t, b, kinds, want...)
			wantGroupCounts(t, b, kinds+" in a batch", want...)
		}
	})
}

// The model gives each kind a list of items, of which only the newest can take an event.
func TestMarksAndRecallsOfOneKindLeaveTheOthersAlone(t *testing.T) {
	t.Parallel()

	type item struct {
		id          notify.ID
		count       int
		read, ended bool
		kind        string
	}

	b := New(client(t, redistest.Start(t).Addr), Options{Budget: patience})

	for seed := range 20 {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		user := strconv.Itoa(seed)
		var items []item

		add := func(kind string, id notify.ID) {
			fresh := item{id: id, count: 1, kind: kind}

			i := slices.IndexFunc(items, func(it item) bool { return it.kind == kind && !it.ended })
			if i >= 0 && items[i].read {
				items[i].ended = true
			} else if i >= 0 {
				fresh.count += items[i].count
				items = slices.Delete(items, i, i+1)
			}

			items = append(items, fresh)
		}

		for range 50 {
			var err error
			i := rng.IntN(max(1, len(items)))
			step := rng.IntN(6)

			switch {
			case step < 3 || len(items) == 0:
				var kinds string
				for range 1 + rng.IntN(3) {
					kinds += []string{" a", " b", " -"}[rng.IntN(3)]
				}

				events := eventsOfKinds(user, kinds)
				for j, receipt := range publish(t, b, events...) {
					add(events[j].Kind, receipt.ID)
				}
			case step < 5:
				items[i].read = !items[i].read
				marks := notify.MarkRequest{IDs: []notify.ID{items[i].id}, Read: &items[i].read}
				_, err = b.boxes.Apply(t.Context(), inbox.Change{UserID: user, Kind: inbox.MarkEach, Marks: marks})
			default:
				_, err = b.boxes.Recall(t.Context(), user, items[i].id)
				items = slices.Delete(items, i, i+1)
			}
			if err != nil {
				t.Fatal(err)
			}

			var want []int
			for _, it := range items {
				want = append(want, it.count)
			}
			wantGroupCounts(t, b, user, want...)
		}
	}
}

func TestStoredGroupTakesEventsOnlyIfItHasOneKind(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.Start(t).Addr)
	older := New(rdb, Options{Budget: patience})
	older.MixKinds()
	b := New(rdb, Options{Budget: patience})

	for stored, want := range map[string][]int{
		"a":                   {1, 3},
		"a a a a a a a a a":   {1, 11},
		"b b":                 {3, 2},
		"b a":                 {2, 1, 2},
		"a b":                 {2, 1, 2},
		"a b a a a a a a a a": {10, 1, 2}, // the group only counts b
	} {
		for _, d := range eventsOfKinds(stored, stored) {
			publish(t, older, d)
		}
		for _, d := range eventsOfKinds(stored, "a b a") {
			publish(t, b, d)
		}

		wantGroupCounts(t, b, stored, want...)
	}

	// Nodes of both releases fill one group.
	for _, node := range []*Broker{b, older, b, older} {
		publish(t, node, eventsOfKinds("u", "a")...)
	}
	wantGroupCounts(t, b, "u", 4)
}
