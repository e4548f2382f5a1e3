package e2e

import (
	"testing"

	"herald/internal/testing/gatewaytest"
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
