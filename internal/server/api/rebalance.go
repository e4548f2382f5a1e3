package api

import (
	"herald/internal/server/api/module"
	"herald/internal/stream/rebalance"
)

var (
	metricMoved   = module.NewMetric("rebalance_moved_total", "Connections that this node closed for HERALD_REBALANCE.")
	metricStalled = module.NewMetric("rebalance_stalled", "1 while the nodes are uneven and this one has backed off, because moving clients did not help.")
)

// Rebalance returns the module that exports a Rebalancer's metrics.
func Rebalance(r *rebalance.Rebalancer) module.Module {
	return module.Module{Metrics: func(m module.Metrics) {
		m.Count(metricMoved, r.Moved())
		m.Gauge(metricStalled, module.OneIf(r.Stalled()))
	}}
}
