package api

import (
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

var metricUnprotected = module.NewMetric("redis_unprotected_primaries", "Primaries whose writes are unprotected or blocked, because no replica keeps up or the replicas' priorities differ. It is 0 for a Redis that has never had a replica. If HERALD_WAIT_REPLICAS is a number, only the priorities count.")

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
			if protection.Blocked {
				fields["writes"] = "blocked"
				fields["writesCause"] = protection.Cause + ", so " + redisx.BlockedAdvice
			} else if protection.Cause != "" {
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

			if protection.Blocked {
				return &module.Incident{
					Title: "Writes are blocked", At: protection.Since, Ongoing: true,
					Detail: "Because " + protection.Cause + ", " + redisx.BlockedAdvice + ".",
				}
			}

			return &module.Incident{
				Title: "Writes are unprotected", At: protection.Since, Ongoing: true,
				Detail: "A failover of Redis could lose accepted writes, because " + protection.Cause + ". Run `gateway doctor` to check the replicas.",
			}
		},
	}
}
