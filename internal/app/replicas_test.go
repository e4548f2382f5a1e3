package app_test

import (
	"net/http"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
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
