package chaos

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// sentinelCuts are the ways in which a node loses the Sentinels. The first Sentinel leads each failover.
var sentinelCuts = []func(links []*faultproxy.Proxy){
	func(links []*faultproxy.Proxy) {
		for _, link := range links {
			link.Blackhole(faultproxy.Both)
		}
	},
	func(links []*faultproxy.Proxy) {
		for _, link := range links {
			link.Refuse()
		}
	},
	func(links []*faultproxy.Proxy) { links[0].Blackhole(faultproxy.Both) },
}

// TestIntegrationNodeThatCannotHearTheSentinelsLosesNothing cuts a node off right before SENTINEL FAILOVER, once or in
// the long form ten times. With two replicas, the one that is not promoted goes on confirming the old primary's writes.
func TestIntegrationNodeThatCannotHearTheSentinelsLosesNothing(t *testing.T) {
	parallelUnlessLong(t)

	for name, replicas := range map[string]int{"one replica": 1, "two replicas": 2} {
		t.Run(name, func(t *testing.T) {
			parallelUnlessLong(t)
			failOverUnheard(t, redistest.StartSentinels(t, replicas))
		})
	}
}

func failOverUnheard(t *testing.T, s *redistest.Sentinels) {
	var links []*faultproxy.Proxy
	var addrs []string
	for _, w := range s.Watchers {
		// A busy machine must neither cause a failover nor abort one.
		err := w.Client().Do(t.Context(), "sentinel", "set", redistest.SentinelMaster,
			"down-after-milliseconds", time.Hour.Milliseconds(), "failover-timeout", time.Minute.Milliseconds()).Err()
		if err != nil {
			t.Fatal(err)
		}

		link := faultproxy.Start(t, w.Addr)
		links, addrs = append(links, link), append(addrs, link.Addr)
	}

	// A name without a value restores the gateway's default.
	url := "redis+sentinel://" + strings.Join(addrs, ",") + "/" + redistest.SentinelMaster
	g := gatewaytest.Start(t, gatewaytest.Settings(url, gatewaytest.ProductTimeout, "HERALD_WAIT_TIMEOUT")...)
	load := startOnePerUser(t, g)

	failovers, between := 1, 300
	if *long {
		failovers, between = 10, 3000
	}

	leader := s.Watchers[0].Client()
	for i := range failovers {
		old := s.Current(t)
		admin := old.Client()
		await.True(t, "all replicas are online", func() bool {
			return strings.Count(admin.Info(t.Context(), "replication").Val(), "state=online") == len(s.Replicas)
		})

		// A Sentinel that has missed the last demotion would undo the promotion of that server.
		for _, w := range s.Watchers {
			sentinel := w.Client()
			await.True(t, "the Sentinels know the roles", func() bool {
				known := sentinel.Do(t.Context(), "sentinel", "replicas", redistest.SentinelMaster).Val()

				return strings.Count(fmt.Sprint(known), "master-link-status:ok") == len(s.Replicas)
			})
		}

		load.awaitMore(t, between)
		awaitWrites(t, g, "protected")

		sentinelCuts[i%len(sentinelCuts)](links)
		await.True(t, "a failover begins", func() bool {
			return leader.Do(t.Context(), "sentinel", "failover", redistest.SentinelMaster).Err() == nil
		})
		await.True(t, "a replica has taken over", func() bool { return s.Current(t) != old })

		sent := load.sent.Load()
		await.True(t, "the node has got more requests", func() bool { return load.sent.Load() > sent+200 })
		if *long {
			await.True(t, "the old primary is demoted", func() bool {
				return strings.Contains(admin.Info(t.Context(), "replication").Val(), "role:slave")
			})
		}

		for _, link := range links {
			link.Pass()
		}
		load.awaitMore(t, 100)
	}

	if lost := load.countLost(t, s.Current(t)); lost > 0 {
		t.Errorf("%d accepted notifications are lost in %d failovers", lost, failovers)
	}
}
