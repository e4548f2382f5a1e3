package topics

import (
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

func TestErasureFindsASnapshotAfterAnyCrash(t *testing.T) {
	rdb, ctx := redistest.Start(t).Client(), t.Context()
	s := New(rdb, patient)
	deletion := Deletion{At: 1000, Send: true}

	for _, retried := range []bool{false, true} {
		for steps, failed := 0, true; failed; steps++ {
			must(t, s.Add(ctx, pair))
			failed = crashing(rdb, steps).DeleteWithHistory(ctx, "project:7", deletion, time.Hour) != nil

			if kept := rdb.Keys(ctx, "topic:*:snapshot*").Val(); len(kept) != 1 {
				t.Fatalf("after %d steps the snapshots are %q", steps, kept)
			}

			if retried {
				must(t, s.DeleteWithHistory(ctx, "project:7", deletion, time.Hour))

				for _, key := range rdb.Keys(ctx, "*").Val() {
					if rdb.TTL(ctx, key).Val() <= 0 {
						t.Errorf("retried after %d steps: %s never expires", steps, key)
					}
				}
			}

			must(t, s.Erase(ctx, "ana"))
			if left := rdb.Keys(ctx, "*").Val(); len(left) != 1 || left[0] != s.keys.Deletions("project:7") {
				t.Fatalf("after %d steps the erasure left %q", steps, left)
			}
		}
	}
}

func TestRecordsOfDeletionsAreBounded(t *testing.T) {
	rdb, ctx := redistest.Start(t).Client(), t.Context()
	s := New(rdb, patient)

	expect := func(d Deletion, records int64) {
		t.Helper()

		must(t, s.Add(ctx, pair))
		must(t, s.DeleteWithHistory(ctx, "project:7", d, time.Hour))
		if got := rdb.ZCard(ctx, s.keys.Deletions("project:7")).Val(); got != records {
			t.Errorf("after %+v there are %d records, want %d", d, got, records)
		}
	}

	expect(Deletion{At: 1000}, 1)
	expect(Deletion{At: 2000}, 1)
	expect(Deletion{At: 3000, Send: true}, 2)
	expect(Deletion{At: 4000}, 3)
	expect(Deletion{At: 5000 + time.Hour.Milliseconds(), Send: true}, 1)
}

func TestOvertakenDeletionDoesNotHideTheSnapshot(t *testing.T) {
	rdb, ctx := redistest.Start(t).Client(), t.Context()
	s := New(rdb, patient)
	now := time.Now().UnixMilli()

	must(t, s.Add(ctx, pair))
	must(t, s.DeleteWithHistory(ctx, "project:7", Deletion{At: now + 2, Oldest: now}, time.Hour))
	must(t, s.DeleteWithHistory(ctx, "project:7", Deletion{At: now + 1, Oldest: now}, time.Hour))

	found, err := s.DeletionsOf(ctx, []string{"project:7"}, now)
	must(t, err)
	if n := rdb.ZCard(ctx, s.keys.Snapshot("project:7", found[0])).Val(); n != 1 {
		t.Errorf("the broadcast belongs to %+v, which has %d members", found[0], n)
	}
}
