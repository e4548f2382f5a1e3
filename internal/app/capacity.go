package app

import (
	"context"
	"slices"
	"time"

	"herald/internal/base/capacity"
	"herald/internal/base/processors"
	"herald/internal/membership"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// capacityWatch is the feature that detects when a worker pool reaches its capacity limit. It watches only the pools of
// the modules that were built before it. It stores the reached limits in this node's membership record in Redis, where
// `gateway doctor` reads them.
type capacityWatch struct{}

// Module implements Feature. It also sets g.capacityWatcher.
func (capacityWatch) Module(g *Gateway) (module.Module, error) {
	cores := processors.Cores()

	g.ceilings = &capacity.Watcher{
		Nodes: g.members.Count,
		Ready: func() bool {
			code, _ := g.server.Readiness()
			return code == ""
		},
		CPU: func() time.Duration { return time.Duration(float64(processors.Used()) / cores) },
		Changed: func(before, now []capacity.ReachedLimit) {
			g.members.SetCeilings(now)
			g.logCapacityLimits(before, now)
		},
	}

	for _, m := range g.modules {
		g.ceilings.Pools = append(g.ceilings.Pools, m.Pools...)
	}

	return api.CapacityLimits(g.ceilings), nil
}

// logCapacityLimits logs each capacity limit that this node has newly reached, or is no longer at. It does not log a
// configured rate limit, because reaching that is not a problem.
func (g *Gateway) logCapacityLimits(before, now []capacity.ReachedLimit) {
	for _, c := range now {
		if c.Limit == capacity.Slots && !slices.ContainsFunc(before, c.Same) {
			g.log.Warn("this node has reached a capacity limit", "pool", c.Pool, "detail", c.Problem+": "+c.Detail, "advice", c.Advice)
		}
	}

	for _, c := range before {
		if c.Limit == capacity.Slots && !slices.ContainsFunc(now, c.Same) {
			g.log.Info("this node is no longer at a capacity limit", "pool", c.Pool)
		}
	}
}

// storedFindings implements storedFinder.
func (capacityWatch) storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) []redisinfo.Finding {
	members := membership.New(rdb, "doctor", membership.Options{Keys: keys, Budget: timeout})

	// Ignore the error, because doctor's other checks report a Redis failure.
	nodes, _ := members.Registered(context.Background())
	if len(capacityFindings(nodes)) == 0 {
		return nil
	}

	// Check again with members.Running. That call takes seconds, but unlike members.Registered, it leaves out a node
	// that was killed.
	nodes, _ = members.Running(context.Background())

	return capacityFindings(nodes)
}

func capacityFindings(nodes []membership.About) (found []redisinfo.Finding) {
	for _, node := range nodes {
		if node.Ceilings == nil {
			continue
		}

		for _, c := range *node.Ceilings {
			f := redisinfo.Finding{Name: "ceiling", Text: c.Problem + ": " + c.Detail}
			if c.Limit == capacity.Slots {
				f.Level = redisinfo.Warn
				f.Text = c.Problem + " on " + node.Host + " " + node.Listen + ": " + c.Detail
				f.Advice = c.Advice
			}

			// Skip duplicates, because every node reports a rate limit that the nodes share.
			if !slices.Contains(found, f) {
				found = append(found, f)
			}
		}
	}

	return found
}
