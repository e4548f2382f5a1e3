package api

import (
	"slices"

	"herald/internal/base/capacity"
	"herald/internal/server/api/module"
)

var metricCapacityLimit = module.NewMetric("ceiling_reached",
	"1 while this node is at a capacity limit: work has waited for 10 s because all slots of a pool are busy. The setting label names the setting that raises the limit. If there is none, add a node.",
	"pool", "setting")

// CapacityLimits returns the module that reports, in /health and the metrics, which of this node's worker pools have
// reached their capacity limit.
func CapacityLimits(w *capacity.Watcher) module.Module {
	return module.Module{
		Ceilings: w.Reached,
		Run:      w.Run,
		Health: func(fields map[string]any) {
			if reached := w.Reached(); len(reached) > 0 {
				fields["ceilings"] = reached
			}
		},
		Metrics: func(m module.Metrics) {
			reached := w.Reached()
			for _, pool := range w.Pools {
				i := slices.IndexFunc(reached, capacity.ReachedLimit{Pool: pool.Name, Limit: capacity.Slots}.Same)

				setting := pool.Setting.Name
				if i >= 0 && reached[i].Suggested == 0 { // raising the setting would not help
					setting = ""
				}

				m.Gauge(metricCapacityLimit, module.OneIf(i >= 0), pool.Name, setting)
			}
		},
	}
}
