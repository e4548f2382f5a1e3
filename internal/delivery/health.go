package delivery

import "time"

// LongestGap is the longest time between two failures that still count as one incident (a Trouble). While messages are
// waiting, attempts are more frequent than this, so an ongoing outage is not split into several incidents.
const LongestGap = time.Hour

// health holds the counters and recent failures that a Gate reports. It has no influence on the circuit breaker, and is
// not safe for concurrent use.
type health struct {
	counters    Report
	lastFailure Trouble // the last failure of any kind; zero after a success
	trouble     Trouble // the last failure that may concern other messages too; zero once the gate is reset

	run Run // of all nodes, as far as this one has learned it

	loneFailures int  // this node's failures in a row since another node's success
	failsAlone   bool // they show a fault of this node, so the others' successes don't end its report
}

// recordSuccess ends the run of failures.
func (h *health) recordSuccess(now time.Time) {
	h.lastFailure = Trouble{}
	h.loneFailures = 0
	h.failsAlone = false
	h.run.SentAt = now.UnixMilli()
	clear(h.run.FailedAt)
}

// endedElsewhere reports whether another node's success has shown that the service works again.
func (h *health) endedElsewhere(now time.Time) bool {
	stillFails := h.failsAlone && now.Sub(time.UnixMilli(h.lastFailure.At)) <= TroubleLasts

	return h.lastFailure.At != 0 && h.run.SentAt > h.lastFailure.At && !stillFails
}

// recordFailure remembers a failure, so that the method report can return it. The argument o is the outcome as the Gate
// returns it to the queue, which may differ from the channel's original outcome.
func (h *health) recordFailure(now time.Time, userID string, kind failureKind, o Outcome) {
	since := h.lastFailure.Since
	gap := now.Sub(time.UnixMilli(h.lastFailure.At))

	concernsOneMessage := kind == messageFailure || o.Result == Refused

	if h.endedElsewhere(now) && (gap > TroubleLasts || h.loneFailures >= LongRun) {
		h.loneFailures = 0
	}
	if h.endedElsewhere(now) || h.loneFailures > 0 {
		h.loneFailures++
	}

	showsFault := h.endedElsewhere(now) && (h.loneFailures >= LongRun || !concernsOneMessage)
	h.failsAlone = gap <= TroubleLasts && (h.failsAlone || showsFault)
	h.run.addFailure(runKey(userID), now.UnixMilli())

	if since == 0 || (gap > LongestGap && !h.trouble.Paused) {
		since = now.UnixMilli()
	}

	h.lastFailure = Trouble{Words: o.words(), Status: o.Status, At: now.UnixMilli(), Since: since}
	if concernsOneMessage {
		return
	}

	// Report the channel as paused after a possibleOutage, even while the breaker is closed. The breaker opens for this
	// kind of failure only after messages to LongRun users have failed. A small installation may not have that many
	// users, so its operator would otherwise never see the outage as a pause.
	paused := h.trouble.Paused || o.Result == Pause || kind == possibleOutage
	h.trouble = h.lastFailure
	h.trouble.Paused = paused
}

// count adds an outcome to the counters. The argument o is the outcome as the Gate returns it to the queue, which may
// differ from the channel's original outcome.
func (h *health) count(now time.Time, o Outcome) {
	r := &h.counters
	if o.Throttled {
		r.Attempts.Postponed++
		return
	}

	r.Failing = o.Result.Pending()

	switch {
	case o.Result == Sent:
		r.Sent++
		return
	case o.Untried:
		r.Attempts.Postponed++
	case o.Result == Pause:
		r.Attempts.Paused++
	case o.Result == Retry && o.words() != "":
		r.Attempts.Retried++
	case o.Result == Refused:
		r.Attempts.Refused++
	}

	if !r.Failing {
		r.Failed++
	}
	if text := o.problem(); text != "" {
		r.LastError = &Failure{At: now, Text: text}
	}
}

// report returns the channel's state. It omits an incident whose last failure is older than ttl, unless ttl is 0. If
// inLongRun is set, because messages to LongRun users in a row have failed on this node, the incident is reported
// whatever its age. So it is if they have failed on all nodes together.
func (h *health) report(now time.Time, ttl time.Duration, inLongRun bool) Report {
	r := h.counters
	if h.endedElsewhere(now) {
		r.Failing = false
		return r
	}

	age := now.Sub(time.UnixMilli(h.trouble.At))
	if ttl == 0 || age <= ttl {
		r.Trouble = h.trouble
	}

	inOwnRun := inLongRun && (h.loneFailures == 0 || h.loneFailures >= LongRun)
	if inOwnRun || (h.run.isLong() && h.lastFailure.At != 0) {
		r.Trouble = r.Trouble.or(h.lastFailure)
		r.Trouble.Run = true
	}

	r.Paused = r.Trouble.Paused
	return r
}
