package pubsub

import (
	"sync"
	"testing"

	"herald/internal/testing/redistest"
)

func TestIntegrationALeaseReplacesTheLastEntryWhileItsSlotMigrates(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 2, false)
	const key = "announcing"
	from, to := cluster.Primaries[0], cluster.Primaries[1]
	if to == cluster.Owner(key) {
		from, to = to, from
	}
	rdb := from.Client()
	defer rdb.Close()
	rdb.HSet(t.Context(), key, "gone", "LEASE 1 1")
	cluster.MoveSlot(t, key, to, sync.OnceFunc(func() {
		err := agreementScript.Run(t.Context(), rdb, []string{key}, "node", "LEASE", 60_000, 5_000).Err()
		if nodes := rdb.HKeys(t.Context(), key).Val(); err != nil || len(nodes) != 1 || nodes[0] != "node" {
			t.Errorf("entries of %q (%v), want only the new one", nodes, err)
		}
	}))
}
