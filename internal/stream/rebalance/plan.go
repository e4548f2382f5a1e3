package rebalance

import (
	"maps"
	"math"
	"slices"
	"time"
)

// round is the time between two decisions about how many connections to close. Heartbeats have the same interval.
const round = 2500 * time.Millisecond

const (
	// The nodes count as balanced while each node's number of connections is close to the mean. It may differ from the
	// mean by toleratedShare of the mean or by toleratedCount connections, whichever is more.
	toleratedShare = 0.2
	toleratedCount = 25

	// maxShare is the largest share of its connections that a node closes in one round. At this rate, clients are
	// disconnected more slowly than when a node drains with the default settings.
	maxShare = 0.1

	// In each round, a node takes the number of connections that it has above the mean, multiplies it by a factor (the
	// gain), and closes that many. If the load balancer picks the node with the fewest connections, every closed client
	// reconnects to the emptiest node, and a small gain is enough. With round robin over N nodes, only one client in N
	// reaches that node, so the gain grows from round to round.
	firstGain  = 0.15
	gainGrowth = 1.25
	maxGain    = 8

	// The gain stops growing once any node receives new connections at this share of its maximum connection rate. The
	// rest of that rate is left for moved clients that the heartbeats do not show yet, and for ordinary connects.
	intakeShare = 0.35

	// staleRounds is how many rounds old another node's connection count can be. The count is sent in one round, and
	// may be read in either of the next two.
	staleRounds = 3

	// settleRounds is how long it takes for a closed client to reconnect, and for its new node's heartbeat to be read.
	settleRounds = 5

	// Clients are moved in batches, called trials, to detect a load balancer that sends them back to the same node.
	// During a trial, the nodes estimate how many of the closed clients a round-robin balancer would send to the
	// emptier nodes. They close connections until this estimate reaches both minTrial and trialShare of the mean number
	// of connections per node. The trial passes if the emptier nodes really gain at least the fraction minProgress of
	// the estimate. To allow for a balancer that picks nodes at random, that threshold is lowered by `deviations`
	// standard deviations.
	trialShare  = 0.05
	minTrial    = 12
	minProgress = 0.75
	deviations  = 1.6

	// Until this many trials in a row have passed, a node stops closing connections while it waits for a trial's
	// result. One pass is not enough, because it can happen by chance.
	trustedPasses = 2

	// A node with HERALD_REBALANCE off never moves clients away, so they could pile up there. The other nodes therefore
	// stop moving clients once such a node is above the mean, and has grown by this share.
	maxSpill = 0.03

	firstBackoff = time.Minute
	maxBackoff   = time.Hour
)

// loads holds the number of connections of each participating node, by name.
type loads map[string]int

func (l loads) total() (sum int) {
	for _, n := range l {
		sum += n
	}

	return sum
}

func (l loads) mean() float64 { return float64(l.total()) / float64(len(l)) }

// within reports whether every node is within the given fraction of the tolerated distance from the mean.
func (l loads) within(part float64) bool { return l.withinMargin(part, 0) }

// withinMargin is like within, but allows each count to be wrong by margin connections.
func (l loads) withinMargin(part float64, margin int) bool {
	mean := l.mean()
	tolerated := part*max(toleratedShare*mean, toleratedCount) + float64(margin)

	for _, n := range l {
		if math.Abs(float64(n)-mean) > tolerated {
			return false
		}
	}

	return true
}

// excess returns how many connections all nodes together have above the mean.
func (l loads) excess() (total float64) {
	mean := l.mean()
	for _, n := range l {
		total += max(float64(n)-mean, 0)
	}

	return total
}

// largestRise returns the largest number of connections that any node has gained.
func (l loads) largestRise(before loads) (largest int) {
	for name, n := range l {
		largest = max(largest, n-before[name])
	}

	return largest
}

// belowMean returns the nodes that should receive the moved clients.
func (l loads) belowMean() loads {
	mean := l.mean()

	below := maps.Clone(l)
	maps.DeleteFunc(below, func(_ string, n int) bool { return float64(n) >= mean })

	return below
}

// withNewOf returns a copy of l, extended by the nodes from other that l lacks.
func (l loads) withNewOf(other loads) loads {
	all := loads{}
	maps.Copy(all, other)
	maps.Copy(all, l)

	return all
}

// closes returns how many connections each node closes in a round with the given gain.
func (l loads) closes(gain float64) loads {
	mean := l.mean()

	closes := loads{}
	for name, n := range l {
		excess := max(float64(n)-mean, 0)
		closes[name] = int(math.Ceil(min(gain*excess, maxShare*float64(n))))
	}

	return closes
}

// plan is the state that a node keeps from one round to the next.
type plan struct {
	self   string
	intake float64 // intakeShare, converted to connections per round

	known    loads // the loads when the last node joined
	previous loads // the loads of the previous round
	own      []int // this node's connections now, and in the previous staleRounds

	gain float64 // 0 while this node is not moving clients
	calm int     // how many rounds the nodes have been balanced

	bystanders loads // the nodes with HERALD_REBALANCE off, and their loads when moving started

	receivers loads   // the nodes that were below the mean when moving started, with their loads at the trial's start
	clients   int     // all nodes' clients at the trial's start, including the reconnecting ones
	expected  float64 // how many clients round robin would have given the receivers during the trial
	settling  int     // rounds spent waiting for the trial's result; 0 until it has closed enough connections
	passes    int     // how many trials in a row have passed
	failed    bool    // the last trial has failed

	backoff time.Duration // the wait after the last failed trial; 0 once the nodes are balanced
	wait    time.Duration // the remaining part of backoff
}

// newPlan returns the initial plan for a node. connectRate is how many connections a node accepts per second.
func newPlan(self string, connectRate float64) plan {
	return plan{self: self, intake: intakeShare * connectRate * round.Seconds()}
}

// next returns the plan after a round with the loads l, and how many connections this node must close in that round.
// bystanders holds the loads of the nodes with HERALD_REBALANCE off.
//
// Nodes start moving clients when any node is too far from the mean, even if that node is below it. For example, with
// nine full nodes and an empty one, only the empty node is far from the mean. They stop when all nodes are within half
// the tolerated distance, so that ordinary connects do not start the process again.
func (p plan) next(l, bystanders loads) (_ plan, closes int) {
	p = p.withOwn(l[p.self])

	if p.hasNewNode(l) {
		p = plan{self: p.self, intake: p.intake, own: p.own, known: l, previous: l}
	}

	rise := l.largestRise(p.previous)
	fall := p.previous.largestRise(l)
	p.previous = l
	p.wait = max(p.wait-round, 0)

	// No node counts a client while it is reconnecting, which can make the nodes look balanced for a moment. So reset
	// the plan only after they have been balanced for settleRounds.
	if l.within(0.5) {
		p.calm++
		if p.calm >= settleRounds {
			p = plan{self: p.self, intake: p.intake, own: p.own, known: p.known, previous: l}
		}

		return p, 0
	}
	p.calm = 0

	if p.gain == 0 {
		// The wait after a failed trial ends early if the expected number of clients reaches the emptier nodes after
		// all.
		waiting := p.wait > 0 && float64(p.received(l)) < p.expected

		// The other nodes' connection counts come from heartbeats, so they are out of date, and can be wrong in two
		// ways. They may have changed as much as this node's own count has recently. And a node whose count has just
		// fallen may already have regained its clients. Allow for both errors before deciding that the nodes are
		// unbalanced.
		recentChange := slices.Max(p.own) - slices.Min(p.own) + fall
		if waiting || l.withinMargin(1, recentChange) {
			return p, 0
		}

		p.gain = min(firstGain, p.intake/l.excess())
		p.wait = 0
		p.bystanders = nil
		p.receivers = l.belowMean()
		p.clients = 0
		p = p.startTrial(l)
	} else if float64(rise) < p.intake && p.expected > 0 && !p.paused() {
		p.gain = min(p.gain*gainGrowth, maxGain)
	}

	p.bystanders = p.bystanders.withNewOf(bystanders)
	if p.spills(l, bystanders) {
		p.expected = math.Inf(1) // so that this backoff does not end early
		return p.backOff(maxBackoff), 0
	}

	if p.settling > 0 || p.expected >= max(trialShare*l.mean(), minTrial) {
		p = p.judgeTrial(l)
	}

	if p.paused() {
		return p, 0
	}

	all := l.closes(p.gain) // the other nodes see the same loads, and so use about the same gain
	for name := range p.receivers {
		p.expected += max(all.mean()-float64(all[name]), 0)
	}

	return p, all[p.self]
}

// withOwn returns the plan with this node's count for a new round added.
func (p plan) withOwn(connections int) plan {
	earlier := p.own[max(len(p.own)-staleRounds, 0):]
	p.own = append(slices.Clone(earlier), connections)

	return p
}

// spills reports whether clients are piling up on a node with HERALD_REBALANCE off: that node is above the mean, and
// has grown by more than maxSpill since moving started.
func (p plan) spills(l, bystanders loads) bool {
	for name, before := range p.bystanders {
		if float64(bystanders[name]) > max(float64(before)*(1+maxSpill), l.mean()) {
			return true
		}
	}

	return false
}

func (p plan) hasNewNode(l loads) bool {
	for name := range l {
		if _, known := p.known[name]; !known {
			return true
		}
	}

	return false
}

func (p plan) startTrial(l loads) plan {
	receivers := loads{}
	for name := range p.receivers {
		receivers[name] = l[name]
	}

	p.receivers = receivers
	p.clients = max(p.clients, l.total())
	p.expected = 0
	p.settling = 0

	return p
}

// received returns how many moved clients have reached the emptier nodes (p.receivers) since the trial started. That is
// the growth of those nodes, minus their share of any newly arrived clients. Measuring the decrease on the full nodes
// instead would be misleading, because their counts also fall for a while if the clients reconnect to the same node.
func (p plan) received(l loads) (total int) {
	newPerNode := max(l.total()-p.clients, 0) / len(l)

	for name, before := range p.receivers {
		if now, ok := l[name]; ok {
			total += now - before - newPerNode
		}
	}

	return total
}

// judgeTrial checks whether enough of the moved clients have reached the emptier nodes. If so, it starts the next
// trial. Otherwise it waits settleRounds for more of them to arrive, and then backs off.
func (p plan) judgeTrial(l loads) plan {
	required := minProgress*p.expected - deviations*math.Sqrt(p.expected)
	if float64(p.received(l)) >= required {
		p.passes++
		p.failed = false

		return p.startTrial(l)
	}

	p.settling++
	if p.settling <= settleRounds {
		return p
	}

	if p.passes >= trustedPasses {
		// A node that has passed trustedPasses trials in a row keeps closing connections while it waits for a trial's
		// result. The clients that it closed last may still be reconnecting, so it is too early to count the trial as
		// failed. Reset passes, which stops the closing, and wait for another settleRounds.
		p.passes = 0
		p.settling = 1

		return p
	}

	return p.backOff(min(max(4*p.backoff, firstBackoff), maxBackoff))
}

func (p plan) backOff(wait time.Duration) plan {
	p.gain = 0
	p.passes = 0
	p.failed = true
	p.backoff = wait
	p.wait = wait

	return p
}

// paused reports whether the node must close no connections in this round.
func (p plan) paused() bool {
	return p.gain == 0 || (p.settling > 0 && p.passes < trustedPasses)
}

// stalled reports whether the nodes are unbalanced, and moving clients has not relieved this node.
func (p plan) stalled() bool {
	return p.failed && !p.previous.within(1) && float64(p.previous[p.self]) > p.previous.mean()
}

// interrupt returns the plan after a round in which no client may be moved. The current trial is abandoned, but a
// backoff continues.
func (p plan) interrupt() plan {
	p.gain = 0
	p.wait = max(p.wait-round, 0)

	return p
}
