package outbox

import (
	"slices"
	"sync/atomic"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestAHoldStopsAQueueThatIsAlreadyClaimed(t *testing.T) {
	t.Parallel()

	var held atomic.Bool
	var holds atomic.Int32

	r := receiver{answer: func(it Item) Outcome {
		held.Store(it.ID == "0")
		return Done
	}}
	b := New(client(t, redistest.Start(t).Addr), "test", r.Send, Options{Budget: patience, Lease: patience, Held: func() bool {
		if !held.Load() {
			return false
		}

		holds.Add(1)

		return true
	}})

	want := numbers(3)
	add(t, b, "a", want...)
	run(t, b)

	await.True(t, "the hold", func() bool { return holds.Load() > 1 || len(r.list("a")) > 1 })
	if got := r.list("a"); len(got) != 1 {
		t.Fatalf("%v were sent", got)
	}

	held.Store(false)
	await.True(t, "the other items", func() bool { return slices.Equal(r.list("a"), want) })
}
