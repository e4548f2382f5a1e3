package delivery

import (
	"cmp"
	"log/slog"
	"sync"
	"time"

	"herald/internal/redis/redisx"
)

// A gate is a circuit breaker. Closed, it admits every attempt. Open, it pauses the channel. After the pause it is
// half-open, and one message at a time probes the service. Each question about a failure has its own file:
//
//   - failure.go says what the failure is about.
//   - failurehistory.go says whether, given the earlier attempts, it calls for a pause.
//   - breaker.go says how long the pause is, and what ends it.
//   - health.go says what is reported.
//   - delay.go says when the message is retried.
//
// Gates are per node, because the cause may be that node's settings. Each mobile app has its own, so that one app's
// credentials stop no other. So has the webhook endpoint, whose outbox schedules its own retries and shares a pause
// that the endpoint asks for through Redis. A gate's Report is the one source of /health, the metrics and the
// dashboard, and delivery.Troubles copies it to Redis for the doctor.

// GateOptions configures a Gate. The zero value works.
type GateOptions struct {
	Name       string           // the subject of log lines, such as "email"
	Log        *slog.Logger     // default: discarded
	Changed    func()           // is called when Report may have another Trouble; it must not block
	TroubleTTL time.Duration    // how long a Trouble is reported unless it recurs; default: until a success
	Now        func() time.Time // default time.Now
}

// Gate is the circuit breaker of a channel, an app or an endpoint: it holds messages back while their service fails.
// Each node has its own, because the cause may be this node's settings or network. It is safe for concurrent use.
//
// The outcome of an attempt passes through four parts:
//
//  1. classify (failure.go) says what kind of failure it is.
//  2. history (failurehistory.go) weighs it against earlier attempts, and returns a verdict.
//  3. breaker (breaker.go) opens if the verdict is a pause.
//  4. health (health.go) records it for Report.
type Gate struct {
	o        GateOptions // static after construction
	pauseLog redisx.Throttle

	mu      sync.Mutex
	history failureHistory
	breaker breaker
	health  health
}

// NewGate returns a Gate that admits all attempts.
func NewGate(o GateOptions) *Gate {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Changed == nil {
		o.Changed = func() {}
	}

	return &Gate{o: o, history: newFailureHistory()}
}

// Admit returns 0 if an attempt may begin, else how long to wait. An attempt must end with Observe or Abandon.
func (g *Gate) Admit() (wait time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.admitLocked()
}

// AdmitMessage is Admit for a gate that has no queue to put doubted messages last. A pause that they cause holds
// back only suspected messages, or they would take every probe.
func (g *Gate) AdmitMessage(userID, messageID string) (wait time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()

	key := keyOf(userID, messageID)
	if g.breaker.scope == suspectsOnly && g.history.suspicionOf(key.message) == unsuspected {
		return 0
	}

	return g.admitLocked()
}

func (g *Gate) admitLocked() time.Duration {
	wait := g.breaker.admit(g.o.Now())
	if wait > 0 {
		g.health.counters.Attempts.Postponed++
	}

	return wait
}

// Abandon ends an attempt that has not reached the service.
func (g *Gate) Abandon() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.breaker.endProbe()
}

// Observe takes the outcome of an attempt, and returns what is to be done with the message. That can differ: a
// failure may begin a pause or not, and a rejection may be doubted. messageID is the same in each attempt.
func (g *Gate) Observe(userID, messageID string, o Outcome) Outcome {
	g.mu.Lock()
	defer g.mu.Unlock()

	now := g.o.Now()
	key := keyOf(userID, messageID).withSource(o.source)
	kind := classify(o)
	g.breaker.endProbe()

	switch {
	case o.Result == Sent:
		g.onSuccessLocked(now, key)
	case kind != noFailure:
		o = g.onFailureLocked(now, userID, key, kind, o)
	}

	// While half-open, every outcome counts as the probe. One that has caused a pause has reopened the breaker by now.
	// Any other failure closes it if it has a status, and otherwise leaves it half-open.
	if o.Status != 0 && g.breaker.stateAt(now) == halfOpen {
		g.breaker.transition(responded)
	}

	g.health.count(now, o)
	return o
}

func (g *Gate) onSuccessLocked(now time.Time, key attemptKey) {
	// The first success also ends what was reported before a restart.
	if g.history.inLongRun() || g.health.run.isLong() || g.history.successes == 0 {
		g.o.Changed()
	}

	g.history.recordSuccess(now, key)
	g.health.recordSuccess(now)

	// A success during a pause does not end it, because the attempt may have begun before the outage.
	if g.breaker.stateAt(now) != open {
		g.resetLocked()
	}
}

func (g *Gate) onFailureLocked(now time.Time, userID string, key attemptKey, kind failureKind, o Outcome) Outcome {
	wasInLongRun := g.history.inLongRun()
	v := g.history.recordFailure(key, kind, o, g.breaker.stateAt(now))
	if g.history.inLongRun() && !wasInLongRun {
		g.o.Log.Error(g.o.Name+" has failed for each of its last recipients", "recipients", LongRun, "error", o.words())
	}

	o = g.applyLocked(now, v, o)
	if wasInLongRun || g.health.run.isLong() || o.Result != Refused { // a misconfigured relay calls every address unknown
		o.DeadAddress = false
	}

	g.health.recordFailure(now, userID, kind, o)
	if g.health.trouble.At == now.UnixMilli() || g.history.inLongRun() || g.health.run.isLong() {
		g.o.Changed()
	}

	return o
}

// applyLocked carries out a verdict, and returns the outcome for the message.
func (g *Gate) applyLocked(now time.Time, v reaction, o Outcome) Outcome {
	switch v {
	case pauseBriefly, pauseWithBackoff:
		return g.pauseLocked(now, v, o)

	case doubtAndPause:
		o.doubted = true
		return g.pauseLocked(now, v, o)

	case doubt:
		o.doubted = true
		o.Result = Retry
		o.RetryAfter = minRetryDelay

	case noPause:
		// A pause that is denied does not count against the message: a backlog may need the quotas of several days.
		if o.Result == Pause {
			o.Blameless = true
			o.Result = Retry
			o.RetryAfter = minRetryDelay
		}
	}

	return o
}

// pauseLocked trips the breaker, and returns an outcome that waits for the rest of the pause.
func (g *Gate) pauseLocked(now time.Time, v reaction, o Outcome) Outcome {
	wasOpen := g.breaker.stateAt(now) == open
	g.breaker.trip(now, v, o)

	o.Result = Pause
	o.RetryAfter = g.breaker.pauseLeft(now)

	if !wasOpen && (g.pauseLog.Allow() || !g.health.trouble.Paused) {
		g.o.Log.Warn(g.o.Name+" is paused; messages are kept", "pause", o.RetryAfter, "error", o.words())
	}

	return o
}

// Resume ends a pause early, so that the next attempt probes the service. It keeps a pause whose cause has
// Outcome.RisksLockout. The backoff and the reported trouble stay until the service has recovered.
func (g *Gate) Resume() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.breaker.endPause(g.o.Now())
	g.o.Changed()
}

// ResumeAll is Resume for a gate without a queue of its own. It admits all attempts, because attempts that met a probe
// would be postponed again.
func (g *Gate) ResumeAll() {
	g.Resume()

	g.mu.Lock()
	defer g.mu.Unlock()

	if g.breaker.stateAt(g.o.Now()) == halfOpen {
		g.breaker.transition(responded)
	}
}

// Reset closes the breaker, even during a pause, because the service has accepted the sender, whatever it has said
// about a message. The run and the suspects are kept, so a long run is still reported, as failing.
// A success also resets the gate, unless the breaker is open.
func (g *Gate) Reset() {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.resetLocked()
}

func (g *Gate) resetLocked() {
	if g.health.trouble.Paused {
		g.o.Log.Info(g.o.Name + " works again")
	}
	if g.health.trouble != (Trouble{}) {
		g.o.Changed()
	}

	g.breaker.transition(recovered)
	g.history.unclearErrors = 0
	g.health.trouble = Trouble{}
}

// Report returns what the gate has seen.
func (g *Gate) Report() Report {
	g.mu.Lock()
	defer g.mu.Unlock()

	now := g.o.Now()

	r := g.health.report(now, g.o.TroubleTTL, g.history.inLongRun())
	r.gate = g

	if r.Paused {
		r.Trouble.NextProbe = now.Add(g.breaker.pauseLeft(now)).UnixMilli()
		r.Trouble.RisksLockout = g.breaker.risksLockout
	}

	return r
}

// GiveUp counts messages that get no further attempt. The last error stays, because it names the cause.
func (g *Gate) GiveUp(n int) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.health.counters.Failed += uint64(n)
}

func (g *Gate) state() breakerState {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.breaker.stateAt(g.o.Now())
}

// pauseLeft returns the rest of the pause, 0 without one.
func (g *Gate) pauseLeft() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.breaker.pauseLeft(g.o.Now())
}

// concurrency returns how many attempts may be in flight: limit while the breaker is closed, else one.
func (g *Gate) concurrency(limit int) int {
	if g.state() == closed {
		return limit
	}
	return 1
}
