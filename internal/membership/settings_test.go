package membership

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

func TestADifferenceInASharedSettingIsLoggedOnce(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client()
	var log strings.Builder
	join := func(name string, shared Shared) *Membership {
		m := New(rdb, name, Options{Budget: time.Minute, Shared: shared, About: About{Host: name}, Log: slog.New(slog.NewTextHandler(&log, nil))})
		if err := m.introduce(t.Context(), &introduction{}); err != nil {
			t.Fatal(err)
		}
		if _, err := m.beat(t.Context()); err != nil {
			t.Fatal(err)
		}
		return m
	}
	join("other", Shared{"SAME": "1", "RETENTION": "2", "ONLY_THERE": "3"})
	join("silent", nil)
	m, last := join("this", Shared{"SAME": "1", "RETENTION": "4", "ONLY_HERE": "5"}), comparison{}
	m.compare(t.Context(), &last)
	m.compare(t.Context(), &last)
	if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, `settings=RETENTION other="other " others=1`) {
		t.Errorf("logged %q", text)
	}
}
