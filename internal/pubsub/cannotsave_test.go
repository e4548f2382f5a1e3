package pubsub

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// stopSaving makes a server refuse writes, and PING, with MISCONF until resume is called.
func stopSaving(t *testing.T, s *redistest.Server) (resume func()) {
	t.Helper()
	if err := os.Mkdir(filepath.Join(s.Dir(), "dump.rdb"), 0o700); err != nil { // no file can replace it
		t.Fatal(err)
	}
	rdb := s.Client()
	save := func(when string) {
		if err := rdb.ConfigSet(t.Context(), "save", when).Err(); err != nil {
			t.Error(err)
		}
	}
	save("3600 1")
	await.True(t, "MISCONF", func() bool {
		_ = rdb.BgSave(t.Context()).Err() // one may be under way
		return redis.HasErrorPrefix(rdb.Ping(t.Context()).Err(), "MISCONF")
	})
	return func() { save("") }
}

// While Redis cannot save, users join and hear what other programs publish, and a lost subscription
// is renewed.
func TestARedisThatCannotSaveIsHeard(t *testing.T) {
	for _, routing := range []Routing{RoutePattern, RouteUser} {
		t.Run(string(routing), func(t *testing.T) {
			t.Parallel()
			srv := redistest.Start(t)
			n := joinServer(t, srv, calm(routing), "1")
			resume := stopSaving(t, srv)
			for _, user := range []string{"2", "3"} {
				n.join(t, user)
				cut(t, srv)
				next(t, n.subscribed)
				n.reaches(t, user)
				resume()
			}
		})
	}
}

// The same on a cluster, where each server has its own subscriptions.
func TestAShardThatCannotSaveIsHeard(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 1, false)
	n := joinCluster(t, c, calm(RouteUser), "1")
	resume := stopSaving(t, c.Primaries[0])
	n.join(t, "2")
	n.join(t, "3")
	resume()
	n.join(t, "4")
}
