package publishing

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/permits"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// TestUnderLoadAlmostNoPublishAsksTheLimitersShard, and each counts once, also while the limit's slot migrates.
func TestUnderLoadAlmostNoPublishAsksTheLimitersShard(t *testing.T) {
	t.Parallel()
	const limit, patience = 1_000_000, 30 * time.Second
	p, cluster, _, users := onThreeServers(t)
	rdb := redisx.NewCluster(&redis.ClusterOptions{Addrs: cluster.Addrs()}, patience) // no server is stopped here
	defer rdb.Close()
	p.Broker = broker.New(rdb, broker.Options{Budget: patience})
	p.Limit = limiter.New(rdb, "publish", limiter.Limit{N: limit, Per: time.Hour}, limiter.Options{Budget: patience, Merge: true})
	// With this life the load is high on any machine.
	pool := permits.Attach(p.Limit, permits.Options{Agreed: func(context.Context) bool { return true }, Life: 10 * time.Minute})
	defer pool.Close()

	key := p.Limit.Key("c")
	home, away := cluster.Owner(key), 0
	if cluster.Primaries[away] == home {
		away++
	}
	body, published := fmt.Sprintf(`{"notifications":[{"userId":%q,"message":1}]}`, users[away]), 0
	publish := func(n int) {
		for range n {
			published++
			out, err := p.Publish(t.Context(), "c", parse(t, "", body))
			if d := out.Decision; err != nil || d.FailedOpen || d.Remaining > limit-published+limit/100 || d.Remaining < limit-published-limit/100 {
				t.Fatalf("publish %d: %+v, %v", published, d, err)
			}
		}
	}
	publish(200)
	shard := home.Client()
	shard.ConfigResetStat(t.Context())
	publish(600)
	stats := regexp.MustCompile(`cmdstat_evalsha:calls=(\d+)`).FindStringSubmatch(shard.Info(t.Context(), "commandstats").Val())
	if stats == nil {
		t.Fatal("the limiter's shard has run no script")
	}
	if calls, _ := strconv.Atoi(stats[1]); calls > 30 {
		t.Errorf("600 publishes made %d calls to the limiter's shard", calls)
	}

	cluster.MoveSlot(t, key, cluster.Primaries[away], func() { publish(100) })
	pool.Close()
	if got := p.Limit.Stats(); got != (limiter.Stats{Allowed: uint64(published)}) {
		t.Errorf("%d publishes are counted as %+v", published, got)
	}
	if d := p.Limit.Allow(t.Context(), "c", 0); d.Remaining != limit-published {
		t.Errorf("after %d publishes, %d remain", published, d.Remaining)
	}
}
