package export

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/recipients"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

func TestExportNeedsNoRoundTripForEachNotification(t *testing.T) {
	t.Parallel()

	rdb := brokertest.Client(t, redistest.Start(t).Addr)
	counter := &redistest.TripCounter{}
	rdb.AddHook(counter)

	b := broker.New(rdb, broker.Options{Budget: brokertest.Patience, LogLength: 2000})
	none := func(context.Context, string) (*recipients.Preferences, error) { return nil, nil }
	e := New(Deps{Redis: rdb, Budget: brokertest.Patience, Boxes: b.Boxes(), LastFetched: none})

	for userID, size := range map[string]int{"ana": 100, "bo": 1000} {
		for range size / 50 {
			drafts := slices.Repeat([]notify.Draft{brokertest.Draft(userID, "1")}, 50)
			if _, _, err := b.Publish(t.Context(), drafts, broker.Idempotency{}); err != nil {
				t.Fatal(err)
			}
		}

		var (
			text  []byte
			trips int
			err   error
		)

		commands := redistest.CommandsDuring(t, rdb, func() {
			trips = counter.During(func() { text, err = e.Export(t.Context(), userID) })
		})
		if err != nil {
			t.Fatal(err)
		}

		var document struct{ Notifications []any }
		err = json.Unmarshal(text, &document)
		if err != nil || len(document.Notifications) != size {
			t.Fatalf("%d of %d notifications: %v", len(document.Notifications), size, err)
		}

		t.Logf("%d notifications: %d commands, %d round trips", size, commands, trips)
		if commands > 100+4*size || trips > 60+size/20 {
			t.Errorf("an export of %d notifications took %d commands and %d round trips", size, commands, trips)
		}
	}
}
