package api

import (
	"context"

	"herald/internal/server/api/module"
	"herald/patterns/cache"
)

var (
	metricCache      = module.NewMetric("cache_total", "Cache events. hit, stale and miss are results; wait, load, load_error, redis_error, late and skipped are the work behind them.", "cache", "outcome")
	metricRecipients = module.NewMetric("recipients_total", "Notifications by their recipients' preferences; failed_open: delivered because those were unknown; last_fetched: decided by older ones, because your app did not return them. With HERALD_RECIPIENTS_URL, what only stored preferences stop also counts as wanted.", "decision")
)

// Cache exports the counters of a shared cache.
func Cache(name string, stats func() cache.Stats) module.Module {
	return module.Module{Metrics: func(m module.Metrics) {
		st := stats()
		module.CountEach(m, metricCache, map[string]uint64{
			"hit": st.Hits, "stale": st.Stale, "miss": st.Misses, "wait": st.Waits, "load": st.Loads,
			"load_error": st.LoadErrors, "redis_error": st.RedisErrors, "late": st.Late, "skipped": st.Skipped,
		}, name)
	}}
}

// FetchedPreferences erases the cached copy of a user's preferences.
func FetchedPreferences(forget func(ctx context.Context, userID string) error) module.Module {
	return module.Module{Erase: forget}
}
