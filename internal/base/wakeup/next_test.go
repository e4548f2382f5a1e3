package wakeup

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestNextReceivesUntilTheContextEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := make(chan struct{}, 1)

	Send(c)
	if !Next(ctx, c) {
		t.Error("Next missed a wake-up")
	}

	cancel()
	if Next(ctx, c) {
		t.Error("Next reported a wake-up that nobody sent")
	}
}

func TestEveryCallsAtOnceAndThenAtEachInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()

		start := time.Now()
		var calls []time.Duration
		Every(ctx, time.Minute, func() { calls = append(calls, time.Since(start)) })

		if want := []time.Duration{0, time.Minute, 2 * time.Minute}; !slices.Equal(calls, want) {
			t.Errorf("called after %v, want %v", calls, want)
		}
	})
}
