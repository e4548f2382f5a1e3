package e2e

import (
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func checkMetric(t *testing.T, g *gatewaytest.Gateway, series string, want float64) {
	t.Helper()
	if got := g.Metric(series); got != want {
		t.Errorf("%s is %v, want %v", series, got, want)
	}
}

func TestCutConnectionsAreCounted(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	checkCut := func(want float64) {
		t.Helper()
		eventually(t, "the connection to close", func() bool { return g.Metric("herald_connections") == 0 })
		checkMetric(t, g, `herald_connections_closed_total{code="1006"}`, want)
	}
	poll(t, g, "?wait=0", bearer("alice"))
	lossy{t: t, Gateway: g}.leave(connectAs(t, g, "alice"))
	checkCut(0)

	crash(connectAs(t, g, "alice")) // RST
	checkCut(1)
	_ = connectAs(t, g, "alice").conn.Close() // FIN
	checkCut(2)
	events := subscribe(t, g, "/events", bearer("alice"))
	events.expect(t, "hello")
	_ = events.resp.Body.Close()
	checkCut(3)
	checkMetric(t, g, `herald_connections_closed_total{code="1000"}`, 1)
	checkMetric(t, g, "herald_connections_dead_total", 0)
}

// A paused gateway loses its subscription, so it can get the notifications only from the log.
func TestRepairsAreCounted(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	g, other := twoNodesOn(t, r)
	checkMetric(t, g, "herald_repairs_total", 0)
	s := connectAs(t, g, "alice")
	other.Publish("alice", "1")
	s.expect(t, "notification")
	repairs, repaired := g.Metric("herald_repairs_total"), g.Metric("herald_messages_repaired_total")

	g.Pause()
	if err := r.Client().ClientKillByFilter(t.Context(), "TYPE", "pubsub").Err(); err != nil {
		t.Fatal(err)
	}
	const missed = 20
	for range missed {
		other.Publish("alice", "2")
	}
	g.Continue()
	for range missed {
		s.expect(t, "notification")
	}
	eventually(t, "the count of repaired messages", func() bool { return g.Metric("herald_messages_repaired_total") == repaired+missed })
	if n := g.Metric("herald_repairs_total") - repairs; n < 1 || n >= missed { // a busy gateway may subscribe twice
		t.Errorf("%v repairs for %d notifications, want about one", n, missed)
	}
	checkMetric(t, g, "herald_gaps_total", 0)
}
