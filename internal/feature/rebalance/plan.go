package rebalance

import (
	"maps"
	"math"
	"time"
)

// round is the time between two decisions, and between two heartbeats.
const round = 2500 * time.Millisecond

const (
	// The nodes are even while each is within this share of the mean, or within this many connections of it.
	toleratedShare = 0.2
	toleratedCount = 25

	// maxShare is the most of its connections that a node closes in a round. That is slower than a default drain.
	maxShare = 0.1

	// A node closes its excess over the mean times a gain. With least connections, each client that moves reaches the
	// emptiest node, and a small gain is enough. With round robin only one of N does, so the gain grows.
	firstGain  = 0.15
	gainGrowth = 1.25
	maxGain    = 8

	// The gain stops growing while a node gets this share of the connects that it accepts. The rest is for the
	// growth that does not show yet, and for other clients.
	intakeShare = 0.35

	// settleRounds is how long it takes until a closed client has returned, and its node's heartbeat was read.
	settleRounds = 5

	// A trial is a number of closes, for each of which the emptier nodes must gain minProgress connections. It has
	// trialShare of the mean, and at least minTrial, so that a random balancer rarely fails it by chance.
	trialShare  = 0.1
	minTrial    = 15
	minProgress = 0.1

	firstBackoff = time.Minute
	maxBackoff   = time.Hour
)

// loads are the connections of the nodes that take part, by name.
type loads map[string]int

func (l loads) total() (sum int) {
	for _, n := range l {
		sum += n
	}

	return sum
}

func (l loads) mean() float64 { return float64(l.total()) / float64(len(l)) }

// within reports whether every node is within a part of the tolerated distance from the mean.
func (l loads) within(part float64) bool {
	mean := l.mean()
	tolerated := part * max(toleratedShare*mean, toleratedCount)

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

// largestRise returns the most connections that a node has gained.
func (l loads) largestRise(before loads) (most int) {
	for name, n := range l {
		most = max(most, n-before[name])
	}

	return most
}

// belowMean returns the nodes that should get the clients that move.
func (l loads) belowMean() loads {
	mean := l.mean()

	below := maps.Clone(l)
	maps.DeleteFunc(below, func(_ string, n int) bool { return float64(n) >= mean })

	return below
}

// result is how a trial has ended; 0 before the first.
type result int

const (
	passed result = iota + 1
	failed
)

// plan is what a node remembers from one round to the next.
type plan struct {
	self   string
	intake float64 // intakeShare, as connections in a round

	known    loads // at the time when the last node joined
	previous loads // of the last round

	gain float64 // 0 while this node is not moving clients
	calm int     // rounds for which the nodes have been even

	receivers loads // the nodes that were below the mean when moving started, as the trial found them
	clients   int   // of all nodes at the start of the trial, with those that were on their way
	closed    int   // in the trial
	settling  int   // rounds since the trial had enough closes
	lastTrial result

	backoff time.Duration // after the last failed trial; 0 once the nodes are even
	wait    time.Duration // what is left of it
}

// newPlan returns the plan of a node among others that accept connectRate connections a second.
func newPlan(self string, connectRate float64) plan {
	return plan{self: self, intake: intakeShare * connectRate * round.Seconds()}
}

// next returns the plan after a round with these loads, and how many connections to close in it.
//
// Moving starts when any node is out of tolerance, also below the mean: beside nine full nodes and an empty one, no
// node is far above it. It ends at half the tolerance, so that ordinary connects do not start it again.
func (p plan) next(l loads) (_ plan, closes int) {
	if p.hasNewNode(l) {
		p = plan{self: p.self, intake: p.intake, known: l, previous: l}
	}

	rise := l.largestRise(p.previous)
	p.previous = l
	p.wait = max(p.wait-round, 0)

	// Clients that are on their way are not counted, which can make the nodes look even for a moment.
	if l.within(0.5) {
		p.calm++
		if p.calm >= settleRounds {
			p = plan{self: p.self, intake: p.intake, known: p.known, previous: l}
		}

		return p, 0
	}
	p.calm = 0

	if p.gain == 0 {
		// A backoff ends early if clients reach the receivers after all.
		waiting := p.wait > 0 && p.received(l) < p.closed
		if waiting || l.within(1) {
			return p, 0
		}

		p.gain = min(firstGain, p.intake/l.excess())
		p.wait = 0
		p.receivers = l.belowMean()
		p.clients = 0
		p = p.startTrial(l)
	} else if float64(rise) < p.intake && p.closed > 0 && !p.paused() {
		p.gain = min(p.gain*gainGrowth, maxGain)
	}

	if p.settling > 0 || float64(p.closed) >= max(trialShare*l.mean(), minTrial) {
		p = p.judgeTrial(l)
	}

	if p.paused() {
		return p, 0
	}

	own := float64(l[p.self])
	excess := max(own-l.mean(), 0)
	closes = int(math.Ceil(min(p.gain*excess, maxShare*own)))
	p.closed += closes

	return p, closes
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
	p.closed = 0
	p.settling = 0

	return p
}

// received returns how many connections the receivers have gained since the start of the trial, beyond their share
// of new clients. The counts of the nodes that close would be no measure: they also fall while clients are on their
// way back to the same node.
func (p plan) received(l loads) (total int) {
	newPerNode := max(l.total()-p.clients, 0) / len(l)

	for name, before := range p.receivers {
		if now, ok := l[name]; ok {
			total += now - before - newPerNode
		}
	}

	return total
}

// judgeTrial starts the next trial if this one has helped. Otherwise it gives the clients time to arrive, and then
// backs off.
func (p plan) judgeTrial(l loads) plan {
	if float64(p.received(l)) >= minProgress*float64(p.closed) {
		p.lastTrial = passed
		return p.startTrial(l)
	}

	p.settling++
	if p.settling <= settleRounds {
		return p
	}

	p.gain = 0
	p.lastTrial = failed
	p.backoff = min(max(4*p.backoff, firstBackoff), maxBackoff)
	p.wait = p.backoff

	return p
}

// paused reports whether the node closes nothing now. It waits for the result of a trial unless the last one passed.
func (p plan) paused() bool {
	return p.gain == 0 || (p.settling > 0 && p.lastTrial != passed)
}

// stalled reports whether the nodes are uneven, and moving clients has not helped.
func (p plan) stalled() bool {
	return p.lastTrial == failed && !p.previous.within(1)
}

// interrupt returns the plan after a round in which no client may be moved. The trial is void, but a backoff goes on.
func (p plan) interrupt() plan {
	p.gain = 0
	p.wait = max(p.wait-round, 0)

	return p
}
