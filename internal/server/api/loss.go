package api

import (
	"strings"

	"herald/internal/redis/redisinfo"
	"herald/internal/server/api/module"
)

var metricDataLost = module.NewMetric("redis_data_lost_total", "Times that this node found Redis, or a shard of it, empty or rolled back.")

// Losses exports how often Redis has lost data.
func Losses(pulse *redisinfo.Pulse) module.Module {
	return module.Module{Metrics: func(m module.Metrics) { m.Count(metricDataLost, pulse.Losses()) }}
}

// AfterWrites changes the modules' routes in place, so that written is called after each request that may
// have written to Redis.
func AfterWrites(modules []module.Module, written func()) {
	for _, m := range modules {
		for i, route := range m.Routes {
			if !strings.HasPrefix(route.Pattern, "GET ") && route.Handle != nil {
				m.Routes[i].Handle = func(r module.Request) (any, error) {
					defer written()
					return route.Handle(r)
				}
			}
		}
	}
}
