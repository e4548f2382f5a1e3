package app

import (
	"context"
	"math"
	"slices"
	"time"

	"herald/internal/membership"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
	"herald/internal/stream/rebalance"
)

type rebalanceSettings struct {
	Rebalance bool `default:"off" placeholder:"on|off" help:"Evens out connections by moving clients from this node to emptier nodes that also have this setting. It stops when each node is within 20% or 25 connections of the average. Your load balancer must give all nodes the same weight, and must not use session affinity."`
}

// Module implements Feature.
func (s *rebalanceSettings) Module(g *Gateway) (module.Module, error) {
	connectRate := math.Inf(1)
	if limit := g.cfg.connectRate; limit.N > 0 {
		connectRate = float64(limit.N) / limit.Per.Seconds()
	}

	r := rebalance.New(rebalance.Options{
		Nodes:       g.members,
		Connections: g.hub,
		ConnectRate: connectRate,
		Log:         g.log,
		Ready: func() bool {
			problem, _ := g.server.Readiness()
			return problem == ""
		},
	})

	m := api.Rebalance(r)
	if s.Rebalance {
		g.members.SendStatus(r.Status)
		m.Run = r.Run
		m.Draining = r.Draining
	} else {
		g.members.SendStatus(r.BystanderStatus)
	}

	return m, nil
}

// storedFindings implements storedFinder.
func (*rebalanceSettings) storedFindings(rdb redisx.Commands, keys redisx.Keyspace, timeout time.Duration) []redisinfo.Finding {
	members := membership.New(rdb, "doctor", membership.Options{Keys: keys, Budget: timeout})

	statuses, _ := members.StoredStatuses(context.Background()) // doctor's other checks report a Redis failure
	if !slices.ContainsFunc(statuses, rebalance.IsStalled) {
		return nil
	}

	return []redisinfo.Finding{{
		Name:   "rebalancing",
		Level:  redisinfo.Warn,
		Text:   "the nodes' connections are uneven, and " + rebalance.Problem,
		Advice: rebalance.Advice,
	}}
}
