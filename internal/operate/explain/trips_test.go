package explain

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"herald/internal/membership"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

func TestTimelineNeedsNoRoundTripForEachNotificationOrQueue(t *testing.T) {
	t.Parallel()

	rdb := brokertest.Client(t, redistest.Start(t).Addr)
	counter := &redistest.TripCounter{}
	rdb.AddHook(counter)

	e := New(Deps{
		Redis:    rdb,
		Broker:   broker.New(rdb, broker.Options{Budget: brokertest.Patience}),
		Journal:  NewJournal(rdb, redisx.Keyspace{}, brokertest.Patience, time.Hour, slog.Default()),
		Schedule: schedule.New(rdb, "n", nil, schedule.Options{Budget: brokertest.Patience}),
		Ask:      func(context.Context, string, []byte) []membership.Answer { return nil },
	})

	for userID, size := range map[string]int{"ana": 10, "bo": 100} {
		drafts := slices.Repeat([]notify.Draft{brokertest.Draft(userID, "1")}, size)
		receipts, _, err := e.Broker.Publish(t.Context(), drafts, broker.Idempotency{})
		if err != nil {
			t.Fatal(err)
		}

		id := receipts[0].ID
		read := func() {
			timeline, err := e.Timeline(t.Context(), Query{UserID: userID, Reference: fmt.Sprint(id)})
			if err != nil || timeline.Notifications[0].ID != id {
				t.Fatalf("%+v, %v", timeline, err)
			}
		}
		read() // loads the scripts

		trips := counter.During(read)
		t.Logf("%d notifications: %d round trips", size, trips)
		if trips > 22 {
			t.Errorf("the timeline of one of %d notifications took %d round trips", size, trips)
		}
	}
}
