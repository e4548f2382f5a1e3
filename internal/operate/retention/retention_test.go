package retention

import (
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	_ "herald/internal/operate/explain" // declares the journal
	"herald/internal/testing/redistest"
)

func TestEachLongerRetentionIsAppliedOnce(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	rdb, ctx, log := redistest.StartAlone(t).Client(), t.Context(), inbox.Keys{}.Log("ana")
	stored := strconv.FormatInt(time.Now().Add(-5*day).UnixMilli(), 10)
	rdb.XAdd(ctx, &redis.XAddArgs{Stream: log, ID: stored + "-0", Values: []string{"f", "{}"}})
	rdb.Do(ctx, "acl", "setuser", "default", "-setex") // the doctor does not ask for it
	rdb.Set(ctx, inbox.Keys{}.Log("damaged"), "text", day)
	for i, step := range []struct{ retention, want time.Duration }{{90 * day, 85 * day}, {90 * day, 2 * day}, {7 * day, 2 * day}, {90 * day, 85 * day}} {
		rdb.Expire(ctx, log, 2*day)
		New(rdb, Options{Inbox: inbox.Options{LogRetention: step.retention, Budget: time.Minute}, Settle: 1}).Run(ctx)
		if left := rdb.TTL(ctx, log).Val(); left.Round(day) != step.want {
			t.Errorf("start %d, with %v: the log lives for %v, want %v", i+1, step.retention, left, step.want)
		}
	}
}

func TestALongerRetentionKeepsAnIdleUsersJournal(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour

	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	log, journal := inbox.Keys{}.Log("ana"), inbox.Keys{}.UserKey("ana", "journal")

	rdb.XAdd(ctx, &redis.XAddArgs{Stream: log, Values: []string{"f", "{}"}})
	rdb.Expire(ctx, log, 7*day)
	rdb.LPush(ctx, journal, "an event")
	rdb.Expire(ctx, journal, 7*day)

	New(rdb, Options{Inbox: inbox.Options{LogRetention: 90 * day, Budget: time.Minute}, Settle: 1}).Run(ctx)

	if left := rdb.TTL(ctx, journal).Val(); left.Round(day) != 90*day {
		t.Errorf("the journal lives for %v, want 90 days", left)
	}
}

func TestAReadBeforeTheScanAppliesTheRaise(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour

	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	log := inbox.Keys{}.Log("ana")

	for _, age := range []time.Duration{8 * day, 2 * day} {
		id := strconv.FormatInt(time.Now().Add(-age).UnixMilli(), 10)
		rdb.XAdd(ctx, &redis.XAddArgs{Stream: log, ID: id + "-0", Values: []string{"f", `{"id":` + id + `,"ts":` + id + `}`}})
	}
	rdb.Expire(ctx, log, 5*day)

	New(rdb, Options{Inbox: inbox.Options{LogRetention: 90 * day, Budget: time.Minute}}).BeforeRead(ctx, "ana")

	if entries, left := rdb.XLen(ctx, log).Val(), rdb.TTL(ctx, log).Val(); entries != 1 || left.Round(day) != 88*day {
		t.Errorf("the log has %d entries, and lives for %v", entries, left)
	}
}

func TestARaiseKeepsWhatAShortRetentionStillHad(t *testing.T) {
	t.Parallel()

	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	log := inbox.Keys{}.Log("ana")

	// The first publish set the expiry for an hour. A node with the raised retention made the second, and did not renew it.
	for _, age := range []time.Duration{50 * time.Minute, time.Minute} {
		id := strconv.FormatInt(time.Now().Add(-age).UnixMilli(), 10)
		rdb.XAdd(ctx, &redis.XAddArgs{Stream: log, ID: id + "-0", Values: []string{"f", `{"id":` + id + `,"ts":` + id + `}`}})
	}
	rdb.Expire(ctx, log, 14*time.Minute)

	New(rdb, Options{Inbox: inbox.Options{Budget: time.Minute}}).BeforeRead(ctx, "ana")

	if entries := rdb.XLen(ctx, log).Val(); entries != 2 {
		t.Errorf("the log has %d entries", entries)
	}
}
