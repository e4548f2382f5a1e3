package inbox

import (
	"context"
	"testing"

	"github.com/alicebob/miniredis/v2"
)

// Four pipelines are in flight, so 64 resumes are.
func TestSixteenResumesFitInAPipeline(t *testing.T) {
	b, _ := batchBoxes(t, miniredis.RunT(t).Addr(), "ann")
	group, err := b.reads.groups.Of(t.Context(), b.keys.State("ann"))
	if err != nil {
		t.Fatal(err)
	}
	send, weight := group.Send, 0
	group.Send = func(ctx context.Context, trips []*trip) {
		weight = group.Weight(trips[0])
		send(ctx, trips)
	}
	for _, size := range []string{"unknown", "known"} {
		page, err := b.After(t.Context(), "ann", 0, MaxPage, 128<<10)
		if err != nil || len(page.Entries) != 1 || weight == 0 || 16*weight > group.MaxWeight {
			t.Errorf("with frames of %s size a resume weighs %d of %d: %+v, %v", size, weight, group.MaxWeight, page, err)
		}
	}
}
