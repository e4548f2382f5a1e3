package api

import (
	"herald/internal/redis/janitor"
	"herald/internal/server/api/module"
	"herald/patterns/lock"
)

var (
	metricLocks       = module.NewMetric("locks_total", "Lock events. An acquired lock may be counted again as extended, lost or unreleased.", "event")
	metricJanitorRuns = module.NewMetric("janitor_runs_total", "Runs of the janitor on this node.", "result")
	metricJanitor     = module.NewMetric("janitor_removed_total", "Keys that the janitor of this node removed, by kind; without_expiry: keys that got an expiry.", "kind")
)

// Locks exports the counters of the locks.
func Locks(l *lock.Locker) module.Module {
	return module.Module{Metrics: func(m module.Metrics) {
		st := l.Stats()
		module.CountEach(m, metricLocks, map[string]uint64{
			"acquired": st.Acquired, "taken": st.Taken, "unavailable": st.Unavailable, "extended": st.Extended, "lost": st.Lost, "unreleased": st.Unreleased,
		})
	}}
}

// Janitor removes stale keys once a day.
func Janitor(j *janitor.Janitor) module.Module {
	return module.Module{Run: j.Run, Metrics: func(m module.Metrics) {
		st := j.Stats()
		m.Count(metricJanitorRuns, st.Runs, "done")
		m.Count(metricJanitorRuns, st.Failures, "failed")
		module.CountEach(m, metricJanitor, st.Removed)
	}}
}
