package membership

import (
	"slices"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestForgottenNodeKeepsItsRecord(t *testing.T) {
	t.Parallel()

	rdb := redistest.Start(t).Client()
	m := New(rdb, "a", Options{Budget: time.Minute})
	rdb.HSet(t.Context(), m.aboutKey(), "b", `{"abilities":["x"]}`)

	if err := m.Forget(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}

	rdb.HIncrBy(t.Context(), m.nodesKey(), "b", 1) // its first heartbeat after the stall
	if !m.AllHave(t.Context(), "x") {
		t.Error("the node has lost its ability")
	}
}

// The last release drops the abilities of a node that it forgets, and asks about every name that has a count.
func TestRejoinedNodeLeavesNoCountUnderItsOldName(t *testing.T) {
	t.Parallel()

	rdb := client(t, redistest.Start(t).Addr)
	b := joinWith(t, rdb, "b", Options{Abilities: []string{"x"}})
	await.True(t, "the node to join", func() bool { return b.signals.Load() > 0 })

	rdb.HSet(t.Context(), b.aboutKey(), "b", `{"died":"2026-01-01T00:00:00Z"}`)
	rdb.HDel(t.Context(), b.nodesKey(), "b")
	await.True(t, "the node to rejoin", func() bool { return rdb.HExists(t.Context(), b.nodesKey(), "b.2").Val() })

	if count := rdb.HGet(t.Context(), b.nodesKey(), "b").Val(); count != deadMark {
		t.Errorf("the old name has the count %q", count)
	}
}

func TestOnlyTheLatestNameOfANodeIsLiving(t *testing.T) {
	t.Parallel()

	rdb := redistest.Start(t).Client()
	m := New(rdb, "a", Options{Budget: time.Minute})
	rdb.HSet(t.Context(), m.nodesKey(), "b", 1, "b.9", 1, "b.10", 1, "c", 1, "c.2", deadMark)
	rdb.HSet(t.Context(), m.aboutKey(), "b.10", `{"abilities":["x"]}`)
	beat(t, m)

	if !m.AllHave(t.Context(), "x") {
		t.Error("an earlier name counts as an old node")
	}
	if asked := m.livingNow(t.Context()); !slices.Equal(asked, []string{"b.10"}) {
		t.Errorf("questions go to %q", asked)
	}
}
