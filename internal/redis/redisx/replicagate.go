package redisx

import "time"

// replicaGate makes replicas go on counting until the Sentinels rule out a failover. To the old primary, a promoted
// replica looks like one that has died, but every write that the promoted replica lacks will be lost.
//
// It belongs to an address instead of a replication ID, because an old primary can restart before it is demoted.
type replicaGate struct {
	addr      string    // of the primary; "" without Sentinels
	counted   int       // replicas that count
	keepingUp int       // replicas that would count without Sentinels
	dropped   time.Time // when keepingUp last fell
}

// update records how many replicas of the primary at addr keep up.
func (g *replicaGate) update(addr string, keepingUp int, sentinels SentinelReports, now time.Time) {
	if g.addr == "" && addr != "" {
		// A replica may have been promoted just before this node started.
		*g = replicaGate{addr: addr, counted: max(sentinels.replicas(), 1)}
	} else if addr != g.addr {
		*g = replicaGate{addr: addr}
	}

	switch {
	case keepingUp < g.keepingUp:
		g.dropped = now
	case now.Sub(g.dropped) < recoveryTime && !sentinels.unanimous(addr, now.Add(-helloPeriod)):
		keepingUp = min(keepingUp, max(g.keepingUp, 1)) // a second replica that flaps would keep making writes fail
	}
	g.keepingUp = keepingUp

	if keepingUp > g.counted || sentinels.ruleOutFailover(addr, g.dropped, now) {
		g.counted = keepingUp
	}
}

// required returns how many replicas must confirm a write, given the Sentinels' replies since a time. One is not enough
// while a failover may be running, because the replicas that are not promoted follow the old primary for a while.
func (g *replicaGate) required(sentinels SentinelReports, since time.Time) int {
	if sentinels.unanimous(g.addr, since) || sentinels.unequalReplicas() > 0 {
		return min(g.counted, 1)
	}

	return g.counted
}
