// Package brokertest has the helpers that the tests of broker, internal/inbox and internal/pubsub share.
// The tests inside package broker import it, so it cannot import broker.
package brokertest

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// Patience is what tests that are not about time allow a busy machine.
const Patience = 2 * time.Minute

// Client returns a client as the gateway configures it.
func Client(t testing.TB, addr string) *redis.Client {
	rdb := redis.NewClient(redisx.Configure(&redis.Options{
		Addr: addr, DialTimeout: Patience,
		ReadTimeout: Patience, WriteTimeout: Patience, PoolTimeout: Patience, PoolSize: 64,
	}, 0))
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// ClusterClient returns a client as the gateway configures it.
func ClusterClient(t testing.TB, c *redistest.Cluster) *redis.ClusterClient {
	rdb := redisx.NewCluster(&redis.ClusterOptions{Addrs: c.Addrs(), PoolSize: 64}, Patience)
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// UsersOf returns n users of each primary.
func UsersOf(c *redistest.Cluster, n int) [][]string {
	users := make([][]string, len(c.Primaries))
	for i, missing := 0, n*len(users); missing > 0; i++ {
		user := fmt.Sprint("u", i)
		at := slices.Index(c.Primaries, c.Owner(LogKey(user)))
		if len(users[at]) < n {
			users[at] = append(users[at], user)
			missing--
		}
	}
	return users
}

// OnBoth runs a test on miniredis and on a real Redis.
func OnBoth[C redis.UniversalClient](t *testing.T, f func(t *testing.T, rdb C)) {
	t.Run("miniredis", func(t *testing.T) {
		m := miniredis.RunT(t)
		m.ClockTTL(true)
		f(t, redis.UniversalClient(Client(t, m.Addr())).(C))
	})
	t.Run("redis", func(t *testing.T) { f(t, redis.UniversalClient(Client(t, redistest.Start(t).Addr)).(C)) })
}

// OnAllServers is OnBoth, and a Cluster.
func OnAllServers(t *testing.T, f func(*testing.T, redis.UniversalClient)) {
	OnBoth(t, f)
	t.Run("cluster", func(t *testing.T) { f(t, ClusterClient(t, redistest.StartCluster(t, 3, false))) })
}

// OnACluster runs tests one after another on one cluster of three primaries, which it empties before each.
func OnACluster(t *testing.T, tests map[string]func(*testing.T, redis.UniversalClient)) {
	cluster := redistest.StartCluster(t, 3, false)
	rdb := ClusterClient(t, cluster)
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		t.Run(name, func(t *testing.T) {
			for _, s := range cluster.Primaries {
				if err := s.Client().FlushAll(t.Context()).Err(); err != nil {
					t.Fatal(err)
				}
			}
			tests[name](t, rdb)
		})
	}
}

// LogKey returns the key of a user's log, without a prefix.
func LogKey(userID string) string { return redisx.UserKey(userID, "log") }

// StateKey returns the key of a user's state, without a prefix.
func StateKey(userID string) string { return redisx.UserKey(userID, "state") }
