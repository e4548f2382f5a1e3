package delayed

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/queue/due"
	"herald/internal/testing/redistest"
)

// largestReply records the most entries that one command has returned.
type largestReply struct {
	redis.UniversalClient
	entries int
}

func (r *largestReply) ZRange(ctx context.Context, key string, start, stop int64) *redis.StringSliceCmd {
	cmd := r.UniversalClient.ZRange(ctx, key, start, stop)
	r.entries = max(r.entries, len(cmd.Val()))
	return cmd
}

func (r *largestReply) ZScan(ctx context.Context, key string, cursor uint64, match string, count int64) *redis.ScanCmd {
	cmd := r.UniversalClient.ZScan(ctx, key, cursor, match, count)
	page, _ := cmd.Val()
	r.entries = max(r.entries, len(page)/2)
	return cmd
}

func TestAnErasureReadsWhatIsDatedInSlices(t *testing.T) {
	t.Parallel()
	const userID, others = "a*", 3 * dueChunk
	ctx, rdb := t.Context(), client(t, redistest.Start(t).Addr)
	add(t, rdb, Addition{UserID: userID, Text: "listed", Delay: time.Hour})
	list, dueKey := testKeys.Of(ctx, rdb, userID, time.Hour)
	var members []redis.Z
	for i := range others {
		members = append(members, redis.Z{Score: float64(i), Member: Dated{UserID: "ab", Text: fmt.Sprint(i, " a%2A x")}.entry()})
		if i%100 == 0 {
			members = append(members, redis.Z{Score: float64(i), Member: Dated{UserID: userID, Text: fmt.Sprint(i)}.entry()})
		}
	}
	if err := rdb.ZAdd(ctx, dueKey, members...).Err(); err != nil {
		t.Fatal(err)
	}
	watched := &largestReply{UniversalClient: rdb}
	if err := New(watched, testKeys, nil, Options{Budget: patience}).Forget(ctx, userID); err != nil {
		t.Fatal(err)
	}
	if watched.entries > dueChunk {
		t.Errorf("one command has read %d entries", watched.entries)
	}
	if dated, listed := rdb.ZCard(ctx, dueKey).Val(), rdb.LLen(ctx, list).Val(); dated != others+1 || listed != 0 {
		t.Errorf("%d members and %d listed entries are left, want the %d of others and the list's delay", dated, listed, others)
	}
}

// A scan can miss both an entry and its successor.
func TestARetryThatOutlastsAnErasureIsWithdrawn(t *testing.T) {
	t.Parallel()
	ctx, rdb := t.Context(), client(t, redistest.Start(t).Addr)
	q := New(rdb, testKeys, nil, Options{Budget: patience, While: func(userID string) string { return "state:" + userID }})
	rdb.Set(ctx, "state:kept", 1, 0)
	for userID, want := range map[string]string{"kept": "0 kept retry", "erased": ""} {
		first := Dated{UserID: userID, Text: "first"}
		if err := testKeys.AddDated(ctx, rdb, []Dated{first})[0]; err != nil {
			t.Fatal(err)
		}
		_, dueKey := testKeys.Of(ctx, rdb, userID, 0)
		q.newJob(due.PossibleShards(rdb, userID)[0], first.entry(), 0).settle(ctx, []Next{{"retry", time.Hour}})
		if left := strings.Join(rdb.ZRange(ctx, dueKey, 0, -1).Val(), ","); left != want {
			t.Errorf("%s: %q is left, want %q", userID, left, want)
		}
		rdb.Del(ctx, dueKey)
	}
}
