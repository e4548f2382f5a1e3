package revise_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/revise"
	"herald/internal/publishing/schedule"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

func newReviser(rdb redis.UniversalClient) revise.Reviser {
	return revise.Reviser{
		Broker:   broker.New(rdb, broker.Options{Budget: brokertest.Patience, LogLength: 2000}),
		Schedule: schedule.New(rdb, "n", nil, schedule.Options{Budget: brokertest.Patience, MaxPerUser: 2000}),
	}
}

func scheduleCopies(t *testing.T, r revise.Reviser, d notify.Draft, n int) {
	t.Helper()

	items := slices.Repeat([]schedule.Item{{Draft: d, When: notify.When{Delay: time.Hour}}}, n)
	for some := range slices.Chunk(items, 100) {
		if _, err := r.Schedule.Add(t.Context(), some, schedule.Fence{}); err != nil {
			t.Fatal(err)
		}
	}
}

func recall(t *testing.T, r revise.Reviser, userID string, sel notify.Selection, want int) {
	t.Helper()

	sel.Exact = true
	result, err := r.Recall(t.Context(), userID, &sel)
	if err != nil || result.Changed != want {
		t.Fatalf("recall of %+v: %+v, %v; want %d changes", sel, result, err, want)
	}
}

func TestRecallNeedsNoCommandForEachScheduledNotification(t *testing.T) {
	t.Parallel()

	rdb := brokertest.Client(t, redistest.Start(t).Addr)
	r := newReviser(rdb)
	recall(t, r, "loads the scripts", notify.Selection{About: "issue:1"}, 0)

	for userID, size := range map[string]int{"ana": 100, "bo": 1000} {
		scheduleCopies(t, r, notify.Draft{UserID: userID, About: "issue:2", Message: []byte("1")}, size-1)
		scheduleCopies(t, r, notify.Draft{UserID: userID, About: "issue:1", Message: []byte("1")}, 1)

		commands := redistest.CommandsDuring(t, rdb, func() { recall(t, r, userID, notify.Selection{About: "issue:1"}, 1) })
		t.Logf("%d scheduled: %d commands", size, commands)
		if commands > 60 {
			t.Errorf("a recall among %d scheduled notifications took %d commands", size, commands)
		}
	}
}

func TestRecallFindsExactlyTheSelectedScheduledNotifications(t *testing.T) {
	t.Parallel()

	brokertest.OnAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		const about = `<a href="ü\%d">`

		r := newReviser(rdb)
		large := []byte(`"` + strings.Repeat("x", 60<<10) + `"`)

		// Whole pages have no match, and some others mention the names without being selected.
		scheduleCopies(t, r, notify.Draft{UserID: "ana", Workspace: "w", Message: large}, 20)
		scheduleCopies(t, r, notify.Draft{UserID: "ana", About: about, Message: large}, 20)
		scheduleCopies(t, r, notify.Draft{UserID: "ana", About: about, Workspace: "w", Message: []byte("1")}, 3)
		scheduleCopies(t, r, notify.Draft{UserID: "ana", About: "w", Ref: about, Message: []byte(`"w"`)}, 2)

		recall(t, r, "ana", notify.Selection{About: about}, 20)
		recall(t, r, "ana", notify.Selection{Workspace: "w"}, 23)
		recall(t, r, "ana", notify.Selection{Workspace: "w"}, 0)
		recall(t, r, "ana", notify.Selection{}, 2)
	})
}

func TestRecallOfAWorkspaceTakesFewCommandsForEachNotification(t *testing.T) {
	t.Parallel()

	rdb := brokertest.Client(t, redistest.Start(t).Addr)
	r := newReviser(rdb)

	for userID, size := range map[string]int{"ana": 100, "bo": 1000} {
		drafts := slices.Repeat([]notify.Draft{{UserID: userID, Workspace: "w", Message: []byte("1")}}, 50)
		for range size / len(drafts) {
			if _, _, err := r.Broker.Publish(t.Context(), drafts, broker.Idempotency{}); err != nil {
				t.Fatal(err)
			}
		}

		commands := redistest.CommandsDuring(t, rdb, func() { recall(t, r, userID, notify.Selection{Workspace: "w"}, size) })
		t.Logf("%d notifications: %d commands", size, commands)
		if commands > 8*size {
			t.Errorf("a recall of %d notifications took %d commands", size, commands)
		}
	}
}

func TestRecallOfAWorkspaceRemovesEverySortOfNotification(t *testing.T) {
	t.Parallel()

	brokertest.OnAllServers(t, func(t *testing.T, rdb redis.UniversalClient) {
		const rounds = 15 // so that it takes several scripts

		r := newReviser(rdb)
		for i := range rounds {
			group := &notify.Group{Key: strconv.Itoa(i)}
			for _, d := range []notify.Draft{
				{Workspace: "other"}, {Workspace: "w", TTL: time.Hour}, {Workspace: "w", NoBell: true},
				{Workspace: "w", Group: group}, {Workspace: "w", Group: group},
			} {
				d.UserID, d.Message = "ana", []byte("1")
				brokertest.Publish[broker.Idempotency, broker.Receipt](t, r.Broker, d)
			}
		}

		recall(t, r, "ana", notify.Selection{Workspace: "w"}, 3*rounds)

		err := r.Broker.Boxes().EachFrame(t.Context(), "ana", func(frame string) {
			if notify.LabelsOf(frame).Workspace == "w" {
				t.Errorf("left: %s", frame)
			}
		})
		if err != nil {
			t.Fatal(err)
		}

		state, err := r.Broker.Boxes().State(t.Context(), "ana")
		if err != nil || state.Unread != rounds {
			t.Errorf("%+v, %v; want %d unread", state, err, rounds)
		}
	})
}
