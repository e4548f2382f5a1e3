package limiter

import (
	"testing"
	"time"

	"herald/internal/permits"
	"herald/internal/testing/redistest"
)

func TestRevokeKeepsTheBlocksOfAWindow(t *testing.T) {
	t.Parallel()

	const limit = 100_000

	l := New(redistest.Start(t).Client(), "publish", Limit{N: limit, Per: time.Hour}, Options{Budget: time.Minute})
	pool := l.attach(permits.Options{Life: time.Hour})
	defer pool.Close()

	expectHeld := func(want int) {
		t.Helper()

		if held := limit - l.Check(t.Context(), "c", 0).Remaining; held != want {
			t.Errorf("the window holds %d, want %d", held, want)
		}
	}

	decision := l.Ask(t.Context(), "c", 1000)
	granted, _, err := l.exchange(l.Key("c"), permits.Order{ID: "block", Want: 50})
	if granted != 50 {
		t.Fatalf("got %d permits: %v", granted, err)
	}

	err = l.Revoke(t.Context(), "c", 800, decision)
	if err != nil {
		t.Fatal(err)
	}
	expectHeld(250)

	_, _, _ = l.exchange(l.Key("c"), permits.Order{Returns: []permits.Return{{ID: "block", Spent: 10}}}) // checked below
	expectHeld(210)
}
