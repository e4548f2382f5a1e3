package broker

import (
	"slices"
	"testing"
	"time"

	"herald/internal/testing/redistest"
	"herald/notify"
)

// Redis 8, Valkey and Kvrocks never take a removed id again. Without XSETID, neither does Redis 7.0.
func TestAnUndoneRequestDoesNotFailTheNextOne(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t, "--rename-command", "XSETID", "")
	rdb := client(t, server.Addr)
	first := publish(t, New(rdb, Options{Budget: patience}), draft("u", `1`))[0].ID
	clock.Set(-time.Hour) // ids now count up, as they do within a millisecond

	b := New(rdb, Options{Budget: patience})
	rdb.Set(t.Context(), b.keys.Log("broken"), "no stream", 0)
	failing := []notify.Draft{draft("u", `2`), draft("u", `3`), draft("new", `1`), draft("new", `2`), draft("broken", `1`)}
	for range 2 {
		if _, _, err := b.Publish(t.Context(), failing, Idempotency{}); err == nil {
			t.Fatal("published to a broken log")
		}
	}
	next := publish(t, b, draft("u", `4`))[0].ID

	var ids []notify.ID
	for _, f := range readAll(t, b, "u") {
		ids = append(ids, f.ID)
	}
	if want := []notify.ID{first, next}; !slices.Equal(ids, want) {
		t.Errorf("the log has %v, want %v", ids, want)
	}
	if keys, err := rdb.Keys(t.Context(), "*{new}*").Result(); err != nil || len(keys) > 0 {
		t.Errorf("a user who got nothing has the keys %q; %v", keys, err)
	}
}
