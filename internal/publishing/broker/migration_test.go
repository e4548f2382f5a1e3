package broker

import (
	"context"
	"sync"
	"testing"
	"time"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

// A replacement may empty a key that the next notification of the same call needs. While the slot migrates,
// Redis does not let the script create that key again.
func TestIntegrationAPublishAfterAReplacementIsWholeWhileItsSlotMigrates(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	rdb := clusterClient(t, cluster)
	b, ctx := New(rdb, Options{Budget: patience}), t.Context()
	first, second, third := draft("a", `1`), draft("a", `2`), draft("a", `3`)
	first.CollapseKey, second.CollapseKey, first.TTL, third.TTL = "k", "k", time.Hour, time.Hour
	old := publish(t, b, draft("a", `0`), draft("a", `0`), first)

	// Redis runs the script only if all of its keys exist.
	read := true
	_, _, updateErr := b.Boxes().UpdateMessage(ctx, "a", old[0].ID, []byte(`5`))
	_, markErr := b.Boxes().Apply(ctx, inbox.Change{UserID: "a", Kind: inbox.MarkEach, Marks: notify.MarkRequest{IDs: []notify.ID{old[1].ID}, Read: &read}})
	if updateErr != nil || markErr != nil {
		t.Fatal(updateErr, markErr)
	}
	rdb.HSet(ctx, b.keys.Presence("a"), "node", "1 1")
	rdb.Set(ctx, b.preferences.Keys.Record("a"), "\x01\x00\x00\x00\x00\x00\x00\x00\x00\n{}", 0)
	drafts := []notify.Draft{second, third}
	tickets := held(t, rdb, drafts, "x", "y")

	to := cluster.Primaries[0]
	if to == cluster.Owner(b.keys.Log("a")) {
		to = cluster.Primaries[1]
	}
	cluster.MoveSlot(t, b.keys.Log("a"), to, sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, _ = b.PublishTickets(ctx, drafts, tickets) // what it leaves is published below
	}))
	if _, err := b.PublishTickets(ctx, drafts, tickets); err != nil {
		t.Fatal(err)
	}
	if n, err := rdb.ZCard(ctx, b.keys.Expiring("a")).Result(); n != 1 {
		t.Errorf("%d notifications will leave the count when they expire (%v), want 1", n, err)
	}
}
