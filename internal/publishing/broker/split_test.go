package broker

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/digests"
	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

const withButtons = `{"actions":[{"id":"yes","label":"Yes"}]}`

func eventOfKind(kind string, ttl time.Duration, message string) notify.Draft {
	d := groupEvent("u", "k", "ana")
	d.Kind = kind
	d.TTL = ttl
	d.Message = []byte(message)

	return d
}

// wantGroupCounts checks how many events each of a user's items counts, oldest first.
func wantGroupCounts(t *testing.T, b *Broker, user string, want ...int) {
	t.Helper()

	var got []int
	groups := groupsOf(t, b.Boxes(), user)
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		got = append(got, groups[id].Count)
	}

	if !slices.Equal(got, want) {
		t.Errorf("%s: the items count %v events, want %v", user, got, want)
	}
}

func TestEventThatWouldHarmAnEarlierOneStartsANewGroup(t *testing.T) {
	t.Parallel()

	type events = []notify.Draft
	comment := eventOfKind("comment", 0, "1")
	brief := eventOfKind("comment", time.Hour, "1")
	thread := slices.Repeat(events{comment}, 8)

	lasting := func(seconds ...time.Duration) (list events) {
		for _, s := range seconds {
			list = append(list, eventOfKind("comment", s*time.Second, "1"))
		}

		return list
	}
	briefThread := slices.Repeat(events{brief}, 8)

	cases := map[string]struct {
		events events
		want   []int
	}{
		"shorter life":       {events{comment, brief, comment, comment}, []int{1, 3}},
		"shorter ttl":        {events{eventOfKind("comment", 2*time.Hour, "1"), brief}, []int{1, 1}},
		"forgotten events":   {slices.Concat(thread, thread, events{brief}), []int{16, 1}},
		"twice":              {events{comment, brief, comment, brief}, []int{1, 2, 1}},
		"within a tenth":     {lasting(315, 300), []int{2}},
		"beyond a tenth":     {lasting(345, 300), []int{1, 1}},
		"within a minute":    {lasting(3650, 3600), []int{2}},
		"beyond a minute":    {lasting(3680, 3600), []int{1, 1}},
		"small steps add up": {lasting(3680, 3640, 3600), []int{2, 1}},
		"long, one ttl":      {slices.Concat(briefThread, briefThread, briefThread), []int{24}},
		"forgotten end":      {slices.Concat(lasting(3600, 3645), briefThread, lasting(3560)), []int{10, 1}},
		"same ttl":           {events{eventOfKind("comment", time.Hour, "1"), brief}, []int{2}},
		"other ends sooner":  {events{eventOfKind("comment", time.Hour/2, "1"), brief, brief}, []int{3}},
		"ttl over retention": {events{comment, eventOfKind("comment", 1000*time.Hour, "1")}, []int{2}},
		"buttons":            {events{eventOfKind("comment", 0, withButtons), comment}, []int{2}},
		"another kind":       {events{comment, eventOfKind("typing", time.Hour, "1"), comment}, []int{1, 2}},
	}

	onAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		b := New(rdb, Options{Budget: patience})

		for name, c := range cases {
			var batch events
			for _, d := range c.events {
				d.UserID = name
				publish(t, b, d)

				d.UserID = name + " in a batch"
				batch = append(batch, d)
			}
			publish(t, b, batch...)

			wantGroupCounts(t, b, name, c.want...)
			wantGroupCounts(t, b, name+" in a batch", c.want...)
		}
	})
}

func TestPendingMessageFindsItsGroupAfterASplit(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := New(rdb, Options{Budget: patience})
	windows := digests.New(rdb, b.o.Keys, patience)

	mention := eventOfKind("mention", 0, "1")
	other := groupEvent("u", "other", "bo")
	receipts := publish(t, b, other, mention)
	receipts = append(receipts, publish(t, b, other, mention, eventOfKind("mention", time.Hour, "1"))...)

	check := func(when string) {
		got, err := windows.Newest(t.Context(), "u", mention.Replaces(), receipts[1].ID)
		if err != nil || got != receipts[3].ID {
			t.Errorf("%s: got the item %d, want %d; %v", when, got, receipts[3].ID, err)
		}
	}
	check("beside the new group")

	if _, err := b.Boxes().Recall(t.Context(), "u", receipts[4].ID); err != nil {
		t.Fatal(err)
	}
	check("after the new group's recall")
}

func TestButtonsFromAnEditStayAndCanBeAnswered(t *testing.T) {
	t.Parallel()
	b := New(client(t, redistest.Start(t).Addr), Options{Budget: patience})
	comment := eventOfKind("comment", 0, "1")

	id := publish(t, b, comment, eventOfKind("approval", 0, "1"))[1].ID
	if _, _, err := b.Boxes().UpdateMessage(t.Context(), "u", id, []byte(withButtons)); err != nil {
		t.Fatal(err)
	}

	publish(t, b, comment)
	wantGroupCounts(t, b, "u", 1, 2)

	if _, err := b.boxes.Act(t.Context(), "u", "device", id, "yes"); err != nil {
		t.Error(err)
	}
}

func TestEventThatWouldAddA101stPairStartsANewGroup(t *testing.T) {
	t.Parallel()
	b := New(client(t, redistest.Start(t).Addr), Options{Budget: patience})

	pair := func(user string, i int) notify.Draft {
		d := groupEvent(user, "k", "ana")
		d.Fallback = &notify.Fallback{After: time.Duration(1+i) * time.Minute, Unless: notify.FallbackRead, Via: []string{"email"}}

		return d
	}

	for user, batchSize := range map[string]int{"one by one": 1, "in batches": 60} {
		var events []notify.Draft
		for i := range 100 {
			events = append(events, pair(user, i))
		}

		// A known pair and an event without a fallback still join the full group.
		events = append(events, pair(user, 16), groupEvent(user, "k", "bo"), pair(user, 100), pair(user, 0))

		var first notify.ID
		for batch := range slices.Chunk(events, batchSize) {
			first = cmp.Or(first, publish(t, b, batch...)[0].ID)
		}

		wantGroupCounts(t, b, user, 102, 2)

		g, err := b.boxes.Group(t.Context(), user, first)
		if err != nil || len(g.Events) != 102 {
			t.Errorf("%s: the first group holds %d events, want all; %v", user, len(g.Events), err)
		}
	}
}
