package delivery

import "time"

// LongestGap is between two failures that count as one Trouble: while messages wait, attempts come more often.
const LongestGap = time.Hour

// health is what a Gate reports. It has no influence on the breaker, and is not safe for concurrent use.
type health struct {
	counters    Report
	lastFailure Trouble // of any kind; zero after a success
	trouble     Trouble // the last failure that may concern other messages too; zero once the gate is reset
}

// recordFailure takes a failure as the gate returns it.
func (h *health) recordFailure(now time.Time, kind failureKind, o Outcome) {
	since := h.lastFailure.Since
	gap := now.Sub(time.UnixMilli(h.lastFailure.At))
	if since == 0 || (gap > LongestGap && !h.trouble.Paused) {
		since = now.UnixMilli()
	}

	h.lastFailure = Trouble{Words: o.words(), Status: o.Status, At: now.UnixMilli(), Since: since}
	if kind == messageFailure || o.Result == Refused {
		return
	}

	// A possible outage is reported as a pause even while the breaker is closed: a small installation may never
	// have a LongRun.
	paused := h.trouble.Paused || o.Result == Pause || kind == possibleOutage
	h.trouble = h.lastFailure
	h.trouble.Paused = paused
}

// count takes every outcome as the gate returns it.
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

// report omits a trouble that is older than ttl, unless ttl is 0. A long run is reported until it ends.
func (h *health) report(now time.Time, ttl time.Duration, inLongRun bool) Report {
	r := h.counters

	age := now.Sub(time.UnixMilli(h.trouble.At))
	if ttl == 0 || age <= ttl {
		r.Trouble = h.trouble
	}

	if inLongRun {
		r.Trouble = r.Trouble.or(h.lastFailure)
		r.Trouble.Run = true
	}

	r.Paused = r.Trouble.Paused
	return r
}
