package redisx

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestBatchesTendToTheIdealSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var sizes []int
		g := Group[int]{MaxItems: 100, Ideal: 8, Send: func(_ context.Context, items []int) {
			mu.Lock()
			defer mu.Unlock()
			sizes = append(sizes, len(items))
		}}
		step := func(what string, posts int, pause time.Duration, want ...int) {
			t.Helper()
			for range posts {
				g.Post(0, func(error, bool) {})
			}
			g.Flush()
			time.Sleep(pause)
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if !slices.Equal(sizes, want) {
				t.Errorf("%s: batches of %v, want %v", what, sizes, want)
			}
			sizes = nil
		}
		step("a quiet node", 2, 0, 2)
		step("it does not wait", 1, 0, 1)
		step("a long queue is halved", 32, 0, 16, 8, 8)
		step("a few wait for the others", 3, 0)
		step("the others are back", 5, 0, 8)
		step("the others stay away", 3, maxLinger, 3)
		step("quiet again", 1, 0, 1)
	})
}

func TestBatchesOverlapOnlyWhileCallsWaitForReplicas(t *testing.T) {
	for blocked, want := range map[time.Duration]int{0: 1, time.Second: maxAlone} {
		synctest.Test(t, func(t *testing.T) {
			var inFlight atomic.Int32
			release := make(chan struct{})

			g := Group[int]{MaxItems: 100, Blocked: func() time.Duration { return blocked }}
			g.Send = func(context.Context, []int) {
				inFlight.Add(1)
				<-release
			}

			g.Post(0, func(error, bool) {})
			g.Flush()
			for range 100 {
				go func() { _ = g.Do(t.Context(), 0) }()
				synctest.Wait()
			}

			if got := int(inFlight.Load()); got != want {
				t.Errorf("blocked for %v: %d batches are in flight, want %d", blocked, got, want)
			}
			close(release)
		})
	}
}
