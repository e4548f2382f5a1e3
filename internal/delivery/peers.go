package delivery

import (
	"context"
	"hash/crc32"
	"maps"
	"time"

	"herald/internal/redis/redisx"
)

// Each node has gates of its own, and sees only its share of the messages. So a node whose messages fail asks the others
// what they have seen, and its gates report on the whole deployment. Their breakers still act by themselves, because a
// fault can concern one node alone.

// Run is what is known of a gate's latest outcomes, on one node or on several. Times are Unix ms.
type Run struct {
	SentAt int64 `json:"sentAt"` // of the last success

	// FailedAt has the last LongRun users whose messages have failed since then. Its keys are too short to identify
	// anyone.
	FailedAt map[uint16]int64 `json:"failedAt"`
}

// addFailure notes a user's failure, and forgets the oldest one if there are too many.
func (r *Run) addFailure(user uint16, at int64) {
	if r.FailedAt == nil {
		r.FailedAt = map[uint16]int64{}
	}

	r.FailedAt[user] = max(r.FailedAt[user], at)
	if len(r.FailedAt) <= LongRun {
		return
	}

	oldest := user
	for other, otherAt := range r.FailedAt {
		if otherAt < r.FailedAt[oldest] {
			oldest = other
		}
	}

	delete(r.FailedAt, oldest)
}

func (r *Run) merge(other Run) {
	r.SentAt = max(r.SentAt, other.SentAt)

	for user, at := range other.FailedAt {
		r.addFailure(user, at)
	}

	maps.DeleteFunc(r.FailedAt, func(_ uint16, at int64) bool { return at < r.SentAt })
}

func (r *Run) isLong() bool { return len(r.FailedAt) >= LongRun }

// runKey is the same on all nodes.
func runKey(userID string) uint16 { return uint16(crc32.ChecksumIEEE([]byte(userID))) }

// Runs has the run of each gate, by the name of its channel or app.
type Runs map[string]Run

// eachGate calls visit for the gate of each channel and of each app.
func (reports Reports) eachGate(visit func(name string, g *Gate)) {
	for channel, r := range reports {
		if r.gate != nil {
			visit(channel, r.gate)
		}

		if r.Apps != nil {
			r.Apps.eachGate(func(app string, g *Gate) { visit(channel+"/"+app, g) })
		}
	}
}

// Runs returns what this node tells the others.
func (reports Reports) Runs() Runs {
	runs := Runs{}

	reports.eachGate(func(name string, g *Gate) {
		g.mu.Lock()
		defer g.mu.Unlock()

		runs[name] = Run{SentAt: g.health.run.SentAt, FailedAt: maps.Clone(g.health.run.FailedAt)}
	})

	return runs
}

// Learn adds what a node has told. It calls GateOptions.Changed for each gate that then reports another state.
func (reports Reports) Learn(runs Runs) {
	reports.eachGate(func(name string, g *Gate) {
		before := g.Report().Trouble

		g.mu.Lock()
		g.health.run.merge(runs[name])
		g.mu.Unlock()

		if after := g.Report().Trouble; after.State() != before.State() || after.Run != before.Run {
			g.o.Changed()
		}
	})
}

// mustAsk reports whether a gate reports a problem that another node may have seen end, or has met a failure since a
// time.
func (reports Reports) mustAsk(since time.Time) (needed bool) {
	reports.eachGate(func(_ string, g *Gate) {
		r := g.Report()
		hasFailed := r.LastError != nil && !r.LastError.At.Before(since)

		needed = needed || hasFailed || r.Failing || r.Trouble != (Trouble{})
	})

	return needed
}

// askInterval is the time between two questions of a node to the others.
const askInterval = 2 * time.Second

// FollowPeers learns the other nodes' runs while this node has a problem, until ctx ends. A node whose messages succeed
// asks nothing.
func FollowPeers(ctx context.Context, reports func() Reports, ask func(context.Context) []Runs) {
	var asked time.Time

	for redisx.Sleep(ctx, askInterval) {
		if !reports().mustAsk(asked) {
			continue
		}

		asked = time.Now()

		for _, runs := range ask(ctx) {
			reports().Learn(runs)
		}
	}
}
