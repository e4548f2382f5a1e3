package explain

import (
	"fmt"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

func TestLinesOfAClockThatWasBehindTakeNoRecentLinesWithThem(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	rdb := redistest.Start(t).Client()

	add := func(count int, age time.Duration) {
		for range count {
			rdb.RPush(ctx, "journal", fmt.Sprint("1\t", time.Now().Add(-age).UnixMilli(), "\t"))
		}
	}
	add(30, 48*time.Hour)
	add(2, 0)
	add(100, 365*24*time.Hour)
	add(2, 0)

	removed, err := trimScript.Run(ctx, rdb, []string{"journal"}, (24 * time.Hour).Milliseconds(), journalLength).Int()
	left := rdb.LLen(ctx, "journal").Val()
	if err != nil || removed != 30 || left != 104 {
		t.Errorf("%d lines were removed and %d are left: %v", removed, left, err)
	}
}
