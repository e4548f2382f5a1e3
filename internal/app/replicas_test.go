package app_test

import (
	"net/http"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/faultproxy"
	"herald/internal/testing/redistest"
)

type writesHealth struct{ Status, Writes, WritesCause string }

func writesOf(t *testing.T, g *apptest.Gateway) (health writesHealth) {
	t.Helper()
	g.Do("GET", "/health", "").Decode(t, &health)

	return health
}

func adminStats(t *testing.T, g *apptest.Gateway) string {
	admin := *g
	admin.URL = g.AdminURL

	return admin.Do("GET", "/stats.json", "").Body
}

// replicatedWrites has a request for each way in which a write waits.
var replicatedWrites = map[string]struct{ method, path, body string }{
	"publish":   {"POST", "/notify", `{"userId":"ana","message":1}`},
	"schedule":  {"POST", "/notify", `{"userId":"ana","message":1,"delay":3600}`},
	"broadcast": {"POST", "/notify", `{"everyone":true,"message":1}`},
	"login":     {"POST", "/sessions", `{"userId":"ana"}`},
	"erase":     {"DELETE", "/users/bob", ""},
}

func TestStalledReplicationRejectsWritesByDefault(t *testing.T) {
	t.Parallel()

	for name, r := range replicatedWrites {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary, replicas := redistest.StartReplicated(t, 1)
			g := apptest.Start(t, "REDIS_URL="+primary.URL())
			await.True(t, "writes are protected", func() bool { return writesOf(t, g).Writes == "protected" })

			replicas[0].Stop()
			a := g.Backend(r.method, r.path, r.body, "Idempotency-Key: one")
			if a.Status != http.StatusServiceUnavailable || !strings.Contains(a.Body, `"unconfirmed"`) {
				t.Errorf("%d %s", a.Status, a.Body)
			}
		})
	}
}

func TestWritesSucceedAndAreReportedAsUnprotectedWhileTheReplicaIsDown(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	g := apptest.Start(t, "REDIS_URL="+primary.URL())

	const metric = "\nherald_redis_unprotected_primaries "
	await.True(t, "writes are protected", func() bool { return writesOf(t, g).Writes == "protected" })
	if !strings.Contains(g.Metrics(), metric+"0\n") {
		t.Error("the metric is not 0")
	}

	replicas[0].Kill()
	await.True(t, "writes are unprotected", func() bool { return writesOf(t, g).Writes == "unprotected" })

	for name, r := range replicatedWrites {
		if a := g.Backend(r.method, r.path, r.body); a.Status >= http.StatusMultipleChoices {
			t.Errorf("%s: %d %s", name, a.Status, a.Body)
		}
	}

	if got := writesOf(t, g); got.Status != "ok" || got.WritesCause != "no replica is connected" {
		t.Errorf("/health has %+v", got)
	}
	if !strings.Contains(g.Metrics(), metric+"1\n") {
		t.Error("the metric is not 1")
	}

	await.True(t, "the dashboard reports it", func() bool {
		return strings.Contains(adminStats(t, g), `"title":"Writes are unprotected"`)
	})
}

func TestIntegrationHealthExplainsWhyWritesWaitForTheSentinels(t *testing.T) {
	t.Parallel()
	s := redistest.StartSentinels(t, 1)
	g := apptest.Start(t, "REDIS_URL="+s.URL(), "HERALD_WAIT_TIMEOUT=250ms")
	await.True(t, "writes are protected", func() bool { return writesOf(t, g).Writes == "protected" })

	s.Watchers[1].Stop()
	s.Watchers[2].Stop()
	defer s.Watchers[2].Continue()
	s.Replicas[0].Kill()
	await.True(t, "the node misses the replica", func() bool { return writesOf(t, g).Writes != "protected" })

	got := writesOf(t, g)
	if got.Status != "ok" || got.Writes != "blocked" || !strings.Contains(got.WritesCause, "Sentinels") || !strings.Contains(got.WritesCause, "HERALD_WAIT_REPLICAS=0") {
		t.Fatalf("/health has %+v", got)
	}
	for name, r := range replicatedWrites {
		if a := g.Backend(r.method, r.path, r.body); a.Status != http.StatusServiceUnavailable {
			t.Errorf("%s: %d %s", name, a.Status, a.Body)
		}
	}
	await.True(t, "the dashboard reports it", func() bool {
		return strings.Contains(adminStats(t, g), `"title":"Writes are blocked"`)
	})

	publish := replicatedWrites["publish"]
	unwaiting := apptest.Start(t, "REDIS_URL="+s.URL(), "HERALD_WAIT_REPLICAS=0")
	if a := unwaiting.Backend(publish.method, publish.path, publish.body); a.Status != http.StatusOK {
		t.Errorf("with HERALD_WAIT_REPLICAS=0: %d %s", a.Status, a.Body)
	}

	s.Watchers[1].Continue()
	await.True(t, "two Sentinels of three end the waiting", func() bool { return writesOf(t, g).Writes == "unprotected" })

	// The second node stands for one that a rolling update starts.
	for _, node := range []*apptest.Gateway{g, apptest.Start(t, "REDIS_URL="+s.URL(), "HERALD_WAIT_TIMEOUT=250ms")} {
		if a := node.Backend(publish.method, publish.path, publish.body); a.Status != http.StatusOK {
			t.Errorf("with two Sentinels: %d %s", a.Status, a.Body)
		}
	}
}

func TestIntegrationWritesAreUnprotectedIfReplicaPrioritiesDiffer(t *testing.T) {
	t.Parallel()
	s := redistest.StartSentinels(t, 2)
	g := apptest.Start(t, "REDIS_URL="+s.URL(), "HERALD_WAIT_TIMEOUT=250ms")
	await.True(t, "writes are protected", func() bool { return writesOf(t, g).Writes == "protected" })

	s.Replicas[0].Client().ConfigSet(t.Context(), "replica-priority", "0")
	s.Watchers[0].Client().Do(t.Context(), "sentinel", "debug", "info-period", 500) // instead of ten seconds, since Redis 7

	await.True(t, "/health names the cause", func() bool { return strings.Contains(writesOf(t, g).WritesCause, "replica-priority") })
	if got := writesOf(t, g); got.Writes != "unprotected" {
		t.Errorf("/health has %+v", got)
	}

	s.Replicas[0].Stop()
	s.Replicas[1].Stop()
	publish := replicatedWrites["publish"]
	if a := g.Backend(publish.method, publish.path, publish.body); a.Status != http.StatusServiceUnavailable {
		t.Errorf("a write has not waited: %d %s", a.Status, a.Body)
	}
}

func TestWritesSucceedIfAProviderRejectsWaitInItsOwnWords(t *testing.T) {
	t.Parallel()
	primary, _ := redistest.StartReplicated(t, 1)
	primary.Client().Do(t.Context(), "acl", "setuser", "default", "-wait")

	provider := faultproxy.Start(t, primary.Addr)
	provider.Rename("-NOPERM", "-ERR no")
	g := apptest.Start(t, "REDIS_URL=redis://"+provider.Addr)

	for name, r := range replicatedWrites {
		if a := g.Backend(r.method, r.path, r.body); a.Status >= http.StatusMultipleChoices {
			t.Errorf("%s: %d %s", name, a.Status, a.Body)
		}
	}

	await.True(t, "/health names the cause", func() bool { return t.Failed() || writesOf(t, g).WritesCause == "Redis forbids WAIT" })
}

func TestWaitReplicasZeroNeverWaits(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	g := apptest.Start(t, "REDIS_URL="+primary.URL(), "HERALD_WAIT_REPLICAS=0")

	replicas[0].Stop()
	for name, r := range replicatedWrites {
		if a := g.Backend(r.method, r.path, r.body); a.Status >= http.StatusMultipleChoices {
			t.Errorf("%s: %d %s", name, a.Status, a.Body)
		}
	}
}

func TestWaitReplicasRejectsOtherValues(t *testing.T) {
	t.Parallel()

	for _, value := range []string{"-1", "on", "1.5"} {
		_, err := apptest.Build(t, nil, "REDIS_URL=redis://127.0.0.1:1", "HERALD_WAIT_REPLICAS="+value)
		if err == nil || !strings.Contains(err.Error(), "HERALD_WAIT_REPLICAS") {
			t.Errorf("%s: %v", value, err)
		}
	}
}
