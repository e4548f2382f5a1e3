package api

import (
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

var metricUnprotected = module.NewMetric("redis_unprotected_primaries", "Primaries whose writes wait for no replica, because none keeps up. It is 0 for a Redis that has never had a replica, and if HERALD_WAIT_REPLICAS is a number.")

// Replicas probes Redis's replicas, and reports whether they protect writes against a failover.
func Replicas(replicas *redisx.Replicas) module.Module {
	return module.Module{
		Run: replicas.Run, Subscribed: replicas.Recheck,
		Metrics: func(m module.Metrics) {
			protection, _ := replicas.Protection()
			m.Gauge(metricUnprotected, float64(protection.Unprotected))
		},
		Health: func(fields map[string]any) {
			protection, known := replicas.Protection()
			if protection.Cause != "" {
				fields["writes"] = "unprotected"
				fields["writesCause"] = protection.Cause
			} else if known {
				fields["writes"] = "protected"
			}
		},
		Incident: func() *module.Incident {
			protection, _ := replicas.Protection()
			if protection.Unprotected == 0 {
				return nil
			}

			return &module.Incident{
				Title: "Writes are unprotected", At: protection.Since, Ongoing: true,
				Detail: "Requests do not wait for a Redis replica, because " + protection.Cause + ". A failover could lose what they write. Run `gateway doctor` to check the replicas.",
			}
		},
	}
}
