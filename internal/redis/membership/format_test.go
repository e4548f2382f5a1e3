package membership

import (
	"errors"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

func TestRequireNamesTheNodesThatLackAFormat(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	other := New(rdb, "other", Options{Budget: time.Minute, About: About{Host: "web-1", Listen: ":3000", Version: "1", Format: Format}})
	if err := other.introduce(t.Context(), &introduction{}); err != nil {
		t.Fatal(err)
	}
	if _, err := other.beat(t.Context()); err != nil {
		t.Fatal(err)
	}
	m := New(rdb, "this", Options{Budget: time.Minute})
	if err := m.Require(t.Context(), Format); err != nil {
		t.Errorf("the format that it has: %v", err)
	}
	err := m.Require(t.Context(), Format+1)
	if old, ok := errors.AsType[*OutdatedError](err); !ok || len(old.Nodes) != 1 || old.Nodes[0] != "other (version 1 on web-1, :3000)" {
		t.Errorf("a newer format: %v", err)
	}
}
