package simulation

import (
	"slices"
	"time"
)

// This file has the rules for the emails that a pause or a digest has held (docs/pause-notifications.md).

// A heldEmail is a notice whose email has waited for nothing but a pause since a rest.
type heldEmail struct {
	*notice
	since   *rest
	arrived time.Time
	index   int // of the email that shows it, or -1
}

// pausedWhileDue reports whether the user was paused whenever n's own delays may have ended.
func (j *judge) pausedWhileDue(n *notice) bool {
	due := span{j.earliest(n, "email"), j.doneBy(later(n.due("email").To, j.ready(n, "email")))}

	for _, o := range n.peers { // whose email may take n along
		if o.asksFor("email") {
			due.From = earlier(due.From, j.earliest(o, "email"))
		}
	}

	return j.pausedThroughout(n.user, due)
}

// pausedThroughout reports whether the user was paused whenever the gateway could act during s.
func (h *history) pausedThroughout(user string, s span) bool {
	free := func(part span) bool { return h.paused(user, part) != yes }

	return s.To.Before(never) && !slices.ContainsFunc(h.awake(s), free)
}

// heldSince returns the first rest at which a pause certainly held n's email, whatever it had waited for before.
// It is nil if there is none.
func (j *judge) heldSince(n *notice, arrived time.Time) *rest {
	first := j.restAfter(later(n.due("email").To, j.ready(n, "email")))
	if j.pausedWhileDue(n) {
		return first
	}

	// It may be waiting for quiet hours that began before the pause, for the flood limit, or for a further email.
	for r := first; r != nil && r.To.Before(arrived); r = j.restAfter(r.To) {
		paused := r.span
		if j.mayFlood(n, "email") {
			paused.From = r.From.Add(-floodPeriod - lateSlack)
		}

		quiet := j.quiet(n.user, span{r.From.Add(-quietEnd), r.To})
		if j.paused(n.user, paused) == yes && quiet == no && !j.mayBeContinued(n, r) {
			return r
		}
	}

	return nil
}

func (j *judge) heldEmails() []heldEmail {
	var all []heldEmail

	for _, n := range j.notices {
		leavesEarly := n.NoBell && n.TTL != 0
		if n.stored != yes || !n.asksFor("email") || leavesEarly {
			continue
		}

		if !j.mustObeyPause(n, "email") || !j.mayEverMeetPause(n, "email") {
			continue
		}

		e := heldEmail{notice: n, arrived: j.arrival(n, "email", ""), index: j.shown(n, "email", span{j.Start, never})}
		e.since = j.heldSince(n, e.arrived)

		if j.mayOvertakeItsPlace(e) {
			continue
		}

		if e.since != nil && e.arrived.After(e.since.Looked.To) && j.staysHeld(e, e.since.To) {
			all = append(all, e)
		}
	}

	return all
}

// mayOvertakeItsPlace reports whether e is a replacement whose own delays ended after the pause, in the same jump of the
// clock as the wait that it has taken over. Either of them may then send it.
func (j *judge) mayOvertakeItsPlace(e heldEmail) bool {
	own := e.stepVia("email")
	ready := j.reached(e.born.From.Add(own.After)).Add(own.Digest)
	landing := span{j.reached(ready), j.doneBy(ready)}

	return len(e.waits["email"].holders) > 0 && landing.overlaps(span{e.arrived, e.arrived}) && j.paused(e.user, landing) == no
}

// staysHeld reports whether nothing has ended or disturbed a held email by t.
func (j *judge) staysHeld(e heldEmail, t time.Time) bool {
	life := span{e.firstCheck("email"), t}

	return j.doubt(e.notice, "email", life) == "" && !j.delayed("email", life) && !j.did(kill, life)
}

// judgeHeldEmails checks each summary, and the email at the end of a pause, by everything that is held at that moment.
func (j *judge) judgeHeldEmails() {
	held := j.heldEmails()

	for _, e := range held {
		if e.index < 0 || !j.Messages[e.index].At.Equal(e.arrived) || !j.staysHeld(e, j.doneBy(e.arrived)) {
			continue
		}

		if j.mayBeTakenAlong(e, held) {
			continue
		}

		j.judgeRelease(e)

		for _, o := range held {
			together := o.user == e.user && o.notice != e.notice && o.since.To.Before(e.arrived)
			if !together || !j.staysHeld(o, j.doneBy(e.arrived)) {
				continue
			}

			if j.window(o.notice, "email") == j.window(e.notice, "email") {
				j.judgeHeldTogether(e, o)
			} else {
				j.judgeOtherWorkspace(e, o, held)
			}
		}
	}

	j.judgeFullPause(held)
}

// mayBeTakenAlong reports whether a held email came after the pause with an event of its group that the pause may not
// have held. That event's own timer sends the whole group (docs/groups.md).
func (j *judge) mayBeTakenAlong(e heldEmail, held []heldEmail) bool {
	m := j.Messages[e.index]
	if j.paused(e.user, span{m.At, m.At}) == yes {
		return false
	}

	return slices.ContainsFunc(e.peers, func(o *notice) bool {
		isHeld := slices.ContainsFunc(held, func(other heldEmail) bool { return other.notice == o })

		return !isHeld && o.asksFor("email") && m.Traces.shows(o.id) && !j.earliest(o, "email").After(m.At)
	})
}

// judgeRelease checks when a held email has come, and that it says why it has waited.
func (j *judge) judgeRelease(e heldEmail) {
	m := j.Messages[e.index]
	waiting := span{e.since.From, m.At}

	hasPausedDays := j.held(e.user, span{e.born.From, m.At}, func(p person) bool { return len(p.General.PausedDays) > 0 })
	if !m.Paused && !m.Continues && !e.hasFiles() && hasPausedDays == no {
		j.blame("pause's sentence", e.notice, "was held by her pause, but its email at %s does not say so", clock(m.At))
	}

	tooEarly := j.held(e.user, waiting, func(p person) bool { return m.At.Before(p.releaseAfterDays(e.since.From)) })
	if tooEarly == yes && !j.mayBeSummarized(e.notice, "email", m.At) {
		j.blame("paused day", e.notice, "was held on a paused day, but came at %s, before her digest time", clock(m.At))
	}
}

// releaseAfterDays returns when an email goes out that a paused day holds at t. It is zero if t is on no such day.
func (p person) releaseAfterDays(t time.Time) time.Time {
	if !p.pausesDayOf(t) || p.pauseEnd().After(t) {
		return time.Time{}
	}

	for p.pausesDayOf(t) {
		t = p.nextDigest("daily", t)
	}

	return t.Add(-earlySlack)
}

// pauseEmails is how many emails list what a pause has held, before the last one counts the rest.
const pauseEmails = 3

// judgeHeldTogether checks what became of o when the email with e went out, while both were held.
func (j *judge) judgeHeldTogether(e, o heldEmail) {
	m := j.Messages[e.index]
	samePause := j.pausedThroughout(e.user, span{earlier(e.since.From, o.since.From), later(e.since.To, o.since.To)})

	if e.hasFiles() || m.Continues || !samePause {
		return
	}

	// A summary that waits for quiet hours may have been written before o was held.
	waiting := span{o.since.From, m.At}
	if j.paused(e.user, span{m.At, m.At}) != no && j.quiet(e.user, waiting) != no {
		return
	}

	sending := span{m.At, j.settledAfter(m.At)}
	emails := 0

	for _, other := range j.Messages {
		isList := other.User == m.User && other.Channel == "email" && len(other.Files) == 0
		if isList && sending.overlaps(span{other.At, other.At}) {
			emails++
		}
	}

	mayFollow := o.hasFiles() || j.full(e.index) || m.Follows > 0
	mayMeetLimit := j.floodLimited(o.notice, "email") && (o.hasFiles() || emails >= pauseEmails)

	released := later(e.since.To, j.onItsWay(m, j.Start).From)

	// The flood limit may have left o over from an earlier summary.
	leftOver := mayMeetLimit && slices.ContainsFunc(j.Messages, func(summary message) bool {
		return summary.User == m.User && summary.Paused && summary.At.After(o.due("email").From) && summary.At.Before(released)
	})

	switch {
	case o.hasFiles() && o.arrived.After(released) && o.arrived.Before(m.At) && !leftOver:
		j.blame("files first", o.notice, "came before the email with the others that her pause has held, at %s", clock(m.At))
	case o.arrived.After(m.At) && !mayFollow, o.arrived.After(sending.To) && !mayMeetLimit:
		j.blame("pause's email", o.notice, "was held, but was not in the email with %s at %s", e.notice, clock(m.At))
	case o.index < 0 && len(o.peers) == 0 && sending.overlaps(span{o.arrived, o.arrived}) && emails < pauseEmails:
		j.blame("pause's email", o.notice, "was only counted at %s, without a further email", clock(o.arrived))
	}
}

// judgeOtherWorkspace checks that a summary releases all that a pause holds. Since o has another workspace than e, it
// gets another email.
func (j *judge) judgeOtherWorkspace(e, o heldEmail, held []heldEmail) {
	m := j.Messages[e.index]
	sending := span{m.At, j.settledAfter(m.At)}
	waiting := span{earlier(e.since.From, o.since.From), sending.To}

	if e.hasFiles() || m.Continues || !j.pausedThroughout(e.user, waiting) {
		return
	}

	// A summary that waits for quiet hours may have been written before o was held.
	if j.quiet(e.user, span{o.since.From, sending.To}) != no {
		return
	}

	// A workspace whose own summary is due within five seconds waits for that.
	for _, other := range held {
		sameEmail := other.user == o.user && j.window(other.notice, "email") == j.window(o.notice, "email")
		due := span{other.born.From.Add(j.summaryEvery()), other.born.To.Add(j.summaryEvery())}

		if sameEmail && due.overlaps(span{m.At, m.At.Add(5 * time.Second)}) {
			sending.To = later(sending.To, j.doneBy(due.To))
		}
	}

	mayMeetLimit := j.floodLimited(o.notice, "email") && (o.hasFiles() || o.mustBeComplete())
	if o.arrived.After(sending.To) && !mayMeetLimit {
		j.blame("summary's workspaces", o.notice, "was still held after the summary with %s at %s", e.notice, clock(m.At))
	}
}

// judgeFullPause checks that a pause never keeps holding half as many notifications as an inbox has.
func (j *judge) judgeFullPause(held []heldEmail) {
	if !j.ShortLog {
		return
	}

	for i := range j.Rests {
		r := &j.Rests[i]
		counts := map[string]int{}

		for _, e := range held {
			waits := later(e.since.To, e.born.To).Add(time.Minute).Before(r.From) && e.arrived.After(r.Looked.To)
			if !waits || len(e.peers) > 0 || j.mayBeContinued(e.notice, r) || !j.staysHeld(e, r.To) {
				continue
			}

			counts[e.user]++

			waiting := span{e.since.From, r.To}
			if counts[e.user] == shortLog/2 && j.paused(e.user, waiting) == yes && j.quiet(e.user, waiting) == no {
				j.blame("no summary", e.notice, "is one of %d that her pause holds at %s", shortLog/2, clock(r.To))
			}
		}
	}
}

// judgePauseSentence checks that an email speaks of a pause only if one has held something.
func (j *judge) judgePauseSentence(index int) {
	m := j.Messages[index]
	events := slices.Concat(j.items[index]...)

	if m.Paused && len(events) > 0 && j.paused(m.User, span{later(j.Start, m.At.Add(-30*day)), m.At}) == no {
		j.blame("pause's sentence", events[0], "came at %s in an email about a pause that she never had", clock(m.At))
	}
}

// judgeSharedDigests checks that the notifications which wait for the same digest arrive in one email.
func (j *judge) judgeSharedDigests() {
	type waiter struct {
		*notice
		delay string
		index int
	}

	var all []waiter

	for _, n := range j.notices {
		if n.stored != yes || !n.asksFor("email") || n.hasFiles() || len(n.peers)+len(n.resends) > 0 {
			continue
		}

		if j.mayEverMeetPause(n, "email") {
			continue
		}

		delays := j.delays(n, "email")
		index := j.shown(n, "email", span{j.Start, never})

		if len(delays) == 1 && delays[0] != "immediate" && index >= 0 && (delays[0] != "digest" || !n.ownsWindow("email")) {
			all = append(all, waiter{n, delays[0], index})
		}
	}

	for _, n := range all {
		for _, o := range all {
			first := j.Messages[n.index]
			alike := o.user == n.user && o.delay == n.delay && j.window(o.notice, "email") == j.window(n.notice, "email")

			if !alike || o.index <= n.index || first.Continues || j.Messages[o.index].Continues {
				continue
			}

			waiting := span{earlier(n.born.From, o.born.From), j.Messages[o.index].At}
			joined := j.doneBy(o.due("email").To).Before(j.earliest(n.notice, "email"))
			undisturbed := !j.delayed("email", waiting) && !j.did(kill, waiting)

			joining := span{waiting.From, j.doneBy(later(n.due("email").To, o.due("email").To))}
			if joined && undisturbed && len(j.settings(n.user, joining)) == 1 {
				j.blame("split digest", o.notice, "was not in the same digest as %s at %s", n.notice, clock(first.At))
			}
		}
	}
}
