package admin

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheHistoryKeepsTheLastFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var h history
		taken := 0
		go h.record(ctx, func() sample { taken++; return sample{At: time.Now(), Users: taken} })
		synctest.Wait()
		first := h.recent()
		if len(first) != 1 {
			t.Fatalf("%d samples at the start, want 1", len(first))
		}

		time.Sleep(time.Hour)
		synctest.Wait()
		got := h.recent()
		if len(got) != 61 || time.Since(got[0].At) != 5*time.Minute || got[60].Users != 721 {
			t.Errorf("after an hour: %d samples, from %+v to %+v", len(got), got[0], got[len(got)-1])
		}
		if first[0].Users != 1 {
			t.Error("a sample has changed after it was returned")
		}
	})
}
