package membership

import (
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

func TestAllHaveAnAbility(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	join := func(name string, abilities ...string) *Membership {
		m := New(rdb, name, Options{Budget: time.Minute, Abilities: abilities})
		if _, err := m.announce(t.Context(), &introduction{}); err != nil {
			t.Fatal(err)
		}
		return m
	}
	m := join("this", "a", "b")
	check := func(when, ability string, want bool) {
		t.Helper()
		if got := m.AllHave(t.Context(), ability); got != want {
			t.Errorf("%s, %q: %t", when, ability, got)
		}
	}
	join("other", "a")
	check("with a new node", "a", true)
	check("with a new node", "b", false)
	join("old")
	check("with a node without abilities", "a", false)
	if err := m.Condemn(t.Context(), "old"); err != nil {
		t.Fatal(err)
	}
	check("after it has stopped", "a", true)
	rdb.HDel(t.Context(), m.aboutKey(), "other")
	check("with a node that has not described itself", "a", false)
}
