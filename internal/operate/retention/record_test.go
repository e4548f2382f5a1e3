package retention

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/testing/redistest"
)

func TestIntegrationRetentionIsInferredFromStoredData(t *testing.T) {
	ctx := t.Context()
	rdb := redistest.StartAlone(t).Client()
	store := Store{Redis: rdb, Timeout: time.Minute}
	var keys inbox.Keys

	// doneKey was written two days ago.
	for name, c := range map[string]struct{ extended, logAge, logLife, want time.Duration }{
		"the default":               {Week, day, Week + time.Hour, 0},
		"the default, with events":  {Week + eventMargin, day, Week + time.Hour + eventMargin, 0},
		"a year, with events":       {365*day + eventMargin, day, 365*day + time.Hour + eventMargin, 365 * day},
		"the key has expired":       {0, 300 * day, 365*day + time.Hour, 365 * day},
		"no whole number of days":   {0, day, 1000*time.Hour + time.Minute, 1000 * time.Hour},
		"raised after the key":      {30 * day, day, 90*day + time.Second, 90 * day},
		"lowered after the publish": {30 * day, 3 * day, 90*day + time.Hour, 30 * day},
	} {
		rdb.FlushAll(ctx)
		if c.extended > 0 {
			rdb.Set(ctx, doneKey(store.Keys), c.extended.Milliseconds(), doneLife-2*day)
		}
		rdb.XAdd(ctx, &redis.XAddArgs{Stream: keys.Log("ana"), Values: []string{"f", "{}"}})
		rdb.PExpire(ctx, keys.Log("ana"), c.logLife-c.logAge)
		rdb.HSet(ctx, keys.State("ana"), "last", time.Now().Add(-c.logAge).UnixMilli())
		rdb.Set(ctx, keys.Log("damaged"), "no stream", 0)

		record, err := store.Load(ctx)
		if err != nil || record.Policy() != (Policy{Duration: c.want}) {
			t.Errorf("%s: %+v, %v; want %v", name, record.Policy(), err, c.want)
		}
	}
}

func TestIntegrationLatestChoiceWinsAfterALoss(t *testing.T) {
	ctx := t.Context()
	rdb := redistest.StartAlone(t).Client()
	store := Store{Redis: rdb, Timeout: time.Minute}

	earlier := Record{}.With(Policy{Duration: 365 * day, Length: 5000})
	later := earlier.With(Policy{Duration: 30 * day})

	for _, nodes := range [][]Record{{earlier, later, {}}, {{}, later, earlier}} {
		rdb.FlushAll(ctx)
		for _, record := range nodes {
			if _, err := store.Sync(ctx, record); err != nil {
				t.Fatal(err)
			}
		}

		got, err := store.Load(ctx)
		if err != nil || got.Policy() != (Policy{Duration: 30 * day, Length: 5000}) {
			t.Errorf("%+v, %v", got.Policy(), err)
		}
	}
}

func TestIntegrationRetentionRaisedDuringARollbackIsKept(t *testing.T) {
	ctx := t.Context()
	rdb := redistest.StartAlone(t).Client()
	store := Store{Redis: rdb, Timeout: time.Minute}
	auto := Policy{Duration: AutoDuration, Auto: true}

	record := Record{}.With(auto)
	record.Retention.At -= (2 * day).Milliseconds()
	if _, err := store.Sync(ctx, record); err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		extended, age time.Duration
		want          Policy
	}{
		"raised":            {365 * day, day, Policy{Duration: 365 * day}},
		"before the choice": {365 * day, 3 * day, auto},
		"the same in days":  {AutoDuration + eventMargin, day, auto},
		"forgotten":         {Week, day, auto},
	} {
		rdb.Set(ctx, doneKey(store.Keys), c.extended.Milliseconds(), doneLife-c.age)

		got, err := store.Load(ctx)
		if err != nil || got.Policy() != c.want {
			t.Errorf("%s: %+v, %v", name, got.Policy(), err)
		}
	}
}
