package membership

import (
	"errors"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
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

func TestRequirementNamesTheOutdatedNodeUntilItStops(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()

	old := New(rdb, "old", Options{Budget: time.Minute, About: About{Version: "0.1.0"}})
	if _, err := old.announce(t.Context(), &introduction{}); err != nil {
		t.Fatal(err)
	}

	check := New(rdb, "this", Options{Budget: time.Minute, Abilities: []string{"a"}}).Requirement("a")

	outdated, ok := errors.AsType[*OutdatedError](check(t.Context()))
	if !ok || !strings.Contains(outdated.Error(), "old (version 0.1.0") {
		t.Fatalf("beside an old node: %v", outdated)
	}

	if err := old.leave(t.Context()); err != nil {
		t.Fatal(err)
	}

	await.True(t, "the check to pass", func() bool { return check(t.Context()) == nil })
}
