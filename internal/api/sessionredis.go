package api

import (
	"fmt"

	"herald/internal/api/module"
	"herald/internal/redis/appredis"
	"herald/internal/redis/redisx"
)

var metricSessionRedisUp = module.NewMetric("session_redis_up", "1 if this node can read sessions from the Redis of HERALD_SESSION_REDIS_URL.")

var (
	errSessionRedisDown = &module.Problem{
		Status: 503, Code: "unavailable", RetryAfter: 1,
		Detail: "the Redis with the app's sessions (HERALD_SESSION_REDIS_URL) is not available",
	}
	errSessionRedisDenies = &module.Problem{
		Status: 503, Code: "unavailable", RetryAfter: 1,
		Detail: "the Redis with the app's sessions (HERALD_SESSION_REDIS_URL) does not permit reading them; gateway doctor names the missing ACL rule",
	}
)

// SessionRedisFailure adds the response to an error of the Redis that has the app's sessions.
func SessionRedisFailure(err error) error {
	if redisx.Forbidden(err) {
		return fmt.Errorf("%w: %w", errSessionRedisDenies, err)
	}

	return fmt.Errorf("%w: %w", errSessionRedisDown, err)
}

// SessionRedis reports whether that Redis is available. An outage leaves the node ready, because only cookies need it.
func SessionRedis(watcher *appredis.Watcher) module.Module {
	return module.Module{
		Metrics: func(m module.Metrics) { m.Gauge(metricSessionRedisUp, module.OneIf(watcher.Outage() == nil)) },
		Health: func(fields map[string]any) {
			fields["sessionRedis"] = "ok"
			if watcher.Outage() != nil {
				fields["sessionRedis"] = "unavailable"
			}
		},
		Incident: func() *module.Incident {
			outage := watcher.Outage()
			if outage == nil {
				return nil
			}

			return &module.Incident{
				Title: "The session Redis is unavailable", At: outage.Since, Ongoing: true,
				Detail: "Pages cannot connect with their cookie, but open connections keep working. Run `gateway doctor` to check HERALD_SESSION_REDIS_URL.",
			}
		},
	}
}
