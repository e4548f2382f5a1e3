package api

import (
	"fmt"

	"herald/internal/redis/appredis"
	"herald/internal/server/api/module"
)

var metricSessionRedisUp = module.NewMetric("session_redis_up", "1 if this node can read sessions from the Redis of HERALD_SESSION_REDIS_URL.")

// ErrUnreadableSession is the response to sessions.ErrUnreadable.
var ErrUnreadableSession = &module.Problem{
	Status: 503, Code: "unavailable", RetryAfter: 1,
	Detail: "the app's session cannot be read: it must be a Redis string of at most 1 MiB; keep less in it, or use HERALD_AUTH_URL",
}

// SessionRedisFailure adds the response to an error of the Redis that has the app's sessions.
func SessionRedisFailure(err error) error {
	problem := &module.Problem{
		Status: 503, Code: "unavailable", RetryAfter: 1,
		Detail: "the Redis with the app's sessions (HERALD_SESSION_REDIS_URL) " + appredis.Explain(err).Text + "; gateway doctor names the remedy",
	}

	return fmt.Errorf("%w: %w", problem, err)
}

// SessionRedis reports whether that Redis is available. An outage leaves the node ready, because only cookies need it.
func SessionRedis(watcher *appredis.Watcher) module.Module {
	return module.Module{
		Metrics: func(m module.Metrics) { m.Gauge(metricSessionRedisUp, module.OneIf(watcher.Outage() == nil)) },
		Health: func(fields map[string]any) {
			fields["sessionRedis"] = "ok"

			outage := watcher.Outage()
			if outage != nil {
				fields["sessionRedis"] = "unavailable"
				fields["sessionRedisCause"] = "the session Redis " + appredis.Explain(outage.Err).Text
			}
		},
		Incident: func() *module.Incident {
			outage := watcher.Outage()
			if outage == nil {
				return nil
			}

			return &module.Incident{
				Title: "The session Redis is unavailable", At: outage.Since, Ongoing: true,
				Detail: "It " + appredis.Explain(outage.Err).Text + ". Pages cannot connect with their cookie, but open connections keep working. Run `gateway doctor` to check HERALD_SESSION_REDIS_URL.",
			}
		},
	}
}
