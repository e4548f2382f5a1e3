package simulation

import (
	"reflect"
	"slices"
	"time"

	"herald/tests/model/site"
)

const (
	// maxBackoff is how long after an outage a message may wait for its next attempt.
	maxBackoff = site.RetryWithin + 5*time.Minute

	// A message is given up after a day of failures, or after a week in all.
	giveUpFailing = 23 * time.Hour
	giveUpWaiting = 7*day - time.Hour

	// quietEnd is the "within seconds" after which messages follow the end of quiet hours.
	quietEnd = time.Minute
)

// due returns when the `after` of n's step on a channel ends.
func (n *notice) due(channel string) span {
	if n.isResend() {
		return span{n.born.From, n.born.To.Add(lateSlack)}
	}

	after := n.stepVia(channel).After
	began := n.waitBegan(channel)

	return span{began.From.Add(after - earlySlack), began.To.Add(after + lateSlack)}
}

// firstCheck returns the earliest time at which the reader's settings can decide about n. A group's
// event may be considered for the message of another.
func (n *notice) firstCheck(channel string) time.Time {
	first := n.due(channel).From

	for _, o := range n.peers {
		if o.stepVia(channel).After > 0 {
			first = earlier(first, later(n.born.From, o.due(channel).From))
		}
	}

	return first
}

// checks returns the parts of s in which an excuse may have ended n: when it came due, while it could
// be sent, and when its item had another message. An excuse that comes and goes in between,
// as in a digest's window, ends nothing. Nor has one after which the timeline still said "pending".
func (j *judge) checks(n *notice, channel string, s span) []span {
	for _, r := range j.Rests {
		i := n.rowIn(r.Timelines[n.user])
		if i < 0 || !r.To.Before(s.To) || n.isResend() || len(n.resendsOn(channel, r.Looked)) > 0 {
			continue
		}

		o := r.Timelines[n.user][i].Channels[channel]
		if o.State == "pending" && len(o.Receivers) < 2 {
			s.From = later(s.From, r.From)
		}
	}

	all := []span{{j.clockEnds(n, channel), j.doneBy(n.due(channel).To)}, {j.earliest(n, channel), s.To}}

	for _, m := range j.Messages {
		named := func(o *notice) bool { return m.Traces.names(o.id) }
		if m.User == n.user && m.Channel == channel && slices.ContainsFunc(n.peers, named) {
			all = append(all, j.onItsWay(m, n.born.From))
		}
	}

	var found []span

	for _, check := range all {
		if check.overlaps(s) {
			found = append(found, span{later(check.From, s.From), earlier(check.To, s.To)})
		}
	}

	return found
}

// clockEnds returns the earliest time at which n is due. Events of a group with the same
// fallback and urgency share the first one's clock (docs/groups.md).
func (j *judge) clockEnds(n *notice, channel string) time.Time {
	due := n.due(channel).From

	for _, o := range n.peers {
		if o.resembles(n) && o.joinedBy(n) != no && j.doneBy(o.due(channel).To).After(n.born.From) {
			due = earlier(due, o.due(channel).From)
		}
	}

	return due
}

func (n *notice) resembles(o *notice) bool {
	return n.Urgency == o.Urgency && reflect.DeepEqual(n.steps, o.steps)
}

// urgent says whether n passes quiet hours and schedules. Another event may raise its group's urgency.
func (n *notice) urgent() verdict {
	if n.Urgency == "high" {
		return yes
	}

	raised := slices.ContainsFunc(n.peers, func(o *notice) bool { return o.Urgency == "high" })

	return min(maybe, verdictOf(raised))
}

// delays returns the ways in which n may wait once it is due: immediate, digest, an interval, daily, weekly or expiry.
func (j *judge) delays(n *notice, channel string) []string {
	return remember(j.delayLists, debt{n, channel}, j.findDelays)
}

// findDelays includes the delays of the notices whose place n may have taken.
func (h *history) findDelays(n *notice, channel string) []string {
	found := h.ownDelays(n, channel)
	if n.isResend() {
		return found
	}

	for _, old := range n.waits[channel].holders {
		found = append(found, h.ownDelays(old, channel)...)
	}

	slices.Sort(found)

	return slices.Compact(found)
}

func (h *history) ownDelays(n *notice, channel string) []string {
	own := "immediate"
	if n.stepVia(channel).Digest > 0 {
		own = "digest"
	}

	if h.summarizes(channel) && own == "immediate" && !n.isResend() {
		return h.summarizedDelays(n, channel)
	}

	if channel != "email" || n.isResend() {
		return []string{own}
	}

	locked := h.locked(n.Kind, channel)
	exempt := max(n.urgent(), verdictOf(locked))

	var found []string
	if locked {
		found = append(found, "immediate")
	}

	for _, p := range h.settings(n.user, span{n.firstCheck(channel), h.doneBy(n.due(channel).To)}) {
		schedule := h.scheduleOf(p, n.event)

		if schedule == "" {
			found = append(found, own)
			continue
		}

		if exempt != no {
			found = append(found, "immediate")
		}

		if exempt == maybe {
			found = append(found, own)
		}

		if exempt != yes {
			found = append(found, schedule)
		}

		// An item that would end before Monday goes with a daily digest.
		if exempt != yes && schedule == "weekly" && n.mayExpire() {
			found = append(found, "daily")
		}

		// One that is only an email goes with an ordinary digest, shortly before it would expire.
		if exempt != yes && schedule != "immediate" && n.NoBell {
			scheduled := h.closes(n, channel, schedule, h.doneBy(n.due(channel).To))

			if n.TTL != 0 && h.mayExpireWaiting(n, scheduled.To) {
				found = append(found, "expiry")
			}
		}
	}

	if slices.Contains(found, "immediate") && h.mayFlood(n, channel) {
		found = append(found, "digest")
	}

	return found
}

// summarizes reports whether what quiet hours hold on a channel goes out as a digest.
func (s setup) summarizes(channel string) bool {
	return channel == "sms" || (s.QuietSummary && (channel == "webpush" || channel == "mobile"))
}

// summarizedDelays is for a step without a digest. Quiet hours and the flood limit still lead it into one.
func (h *history) summarizedDelays(n *notice, channel string) []string {
	switch collected := h.dueInQuietHours(n, channel); {
	case collected == yes:
		return []string{"digest"}
	case collected == maybe, h.mayFlood(n, channel):
		return []string{"digest", "immediate"}
	default:
		return []string{"immediate"}
	}
}

// dueInQuietHours says whether quiet hours held n's message when it came due.
func (h *history) dueInQuietHours(n *notice, channel string) verdict {
	due := span{n.firstCheck(channel), h.doneBy(n.due(channel).To)}

	return min(h.quiet(n.user, due), yes-n.urgent())
}

// closes returns when a delay ends that began at t.
// In a new zone a window keeps its date and hour (docs/preferences.md).
func (h *history) closes(n *notice, channel, delay string, t time.Time) span {
	switch delay {
	case "immediate":
		return span{t, t}
	case "expiry":
		lastChance := later(t, n.expiry().From.Add(-expiryLead))
		if h.quiet(n.user, span{t, n.expiry().To}) != no {
			return span{t, lastChance}
		}

		return span{lastChance, lastChance}
	case "digest":
		if h.mayFlood(n, channel) && n.ownsWindow(channel) { // its own window, and then the limit's period
			return span{t, t.Add(n.stepVia(channel).Digest + floodPeriod)}
		}

		if h.mayFlood(n, channel) && h.mayBeSingle(n, channel) {
			return span{t, t.Add(max(n.stepVia(channel).Digest, floodPeriod))}
		}

		return span{t, t}.add(n.stepVia(channel).Digest)
	}

	if interval, err := time.ParseDuration(delay); err == nil {
		return span{t, t}.add(interval)
	}

	end := span{never, t}

	longest := map[string]time.Duration{"daily": 2 * day, "weekly": 8 * day}[delay]

	for _, p := range h.settings(n.user, span{earlier(t, n.firstCheck(channel)), h.doneBy(t)}) {
		for _, since := range h.settings(n.user, span{n.firstCheck(channel), t.Add(longest)}) {
			next := since.onOwnClock(p.nextDigest(delay, t))
			end.From = earlier(end.From, later(t, next).Add(-earlySlack))
			end.To = later(end.To, next)
		}
	}

	return end
}

// window names the digest windows of n: a registered workspace has its own, and on a custom channel every workspace does.
func (h *history) window(n *notice, channel string) string {
	if channel == "sms" || slices.Contains(h.Registered, n.Workspace) {
		return n.Workspace
	}

	return ""
}

// companions returns the notices whose digest n may have joined.
func (j *judge) companions(n *notice, channel, delay string) []*notice {
	var found []*notice

	if delay == "immediate" {
		return nil
	}

	for _, o := range j.notices {
		if o == n || o.user != n.user || o.stored == no || !o.asksFor(channel) || j.window(o, channel) != j.window(n, channel) {
			continue
		}

		closed := j.deadline(o, channel)
		if closed != nil && closed.To.Before(n.due(channel).From) {
			continue
		}

		if len(j.delaysLike(o, channel, delay)) > 0 {
			found = append(found, o)
		}
	}

	return found
}

// delaysLike returns those of n's delays that use the same windows as another delay.
func (j *judge) delaysLike(n *notice, channel, delay string) []string {
	ordinary := func(delay string) bool { return delay == "digest" || delay == "expiry" }

	return slices.DeleteFunc(slices.Clone(j.delays(n, channel)), func(own string) bool {
		return own != delay && !(ordinary(own) && ordinary(delay))
	})
}

// earliest returns the time before which no message may go out for n's sake.
func (j *judge) earliest(n *notice, channel string) time.Time {
	return remember(j.earliests, debt{n, channel}, j.findEarliest)
}

func (j *judge) findEarliest(n *notice, channel string) time.Time {
	first := j.ownEarliest(n, channel)
	if channel != "webhook" || n.isResend() {
		return first
	}

	// A group's webhook that has brought n forward may wait, and lose its other events meanwhile.
	for _, o := range n.peers {
		if !o.asksFor(channel) {
			continue
		}

		stored := span{j.ownEarliest(o, channel), j.doneBy(j.ready(o, channel))}
		if n.born.From.Before(stored.To) && j.delayed(channel, stored) {
			first = earlier(first, later(stored.From, n.born.From))
		}
	}

	return first
}

func (j *judge) ownEarliest(n *notice, channel string) time.Time {
	due := j.clockEnds(n, channel)
	first := never

	for _, delay := range j.delays(n, channel) {
		first = earlier(first, j.closes(n, channel, delay, due).From)

		for _, o := range j.companions(n, channel, delay) {
			for _, shared := range j.delaysLike(o, channel, delay) {
				first = earlier(first, later(due, j.closes(o, channel, shared, o.due(channel).From).From))
			}
		}
	}

	return first
}

// passesQuietHours reports whether n may be sent in quiet hours at t, by itself or in an urgent digest.
func (j *judge) passesQuietHours(n *notice, channel string, t time.Time) bool {
	if channel == "webhook" || j.mayBeUrgent(n, channel, t) {
		return true
	}

	return slices.ContainsFunc(j.delays(n, channel), func(delay string) bool {
		return slices.ContainsFunc(j.companions(n, channel, delay), func(o *notice) bool {
			return j.clockEnds(o, channel).Before(t) && j.mayBeUrgent(o, channel, t)
		})
	})
}

// mayBeUrgent reports whether a message for n at t may show a new urgent event. In a resend, all are new.
func (j *judge) mayBeUrgent(n *notice, channel string, t time.Time) bool {
	return slices.ContainsFunc(append([]*notice{n}, n.peers...), func(o *notice) bool {
		if o.Urgency != "high" || o.born.From.After(t) {
			return false
		}

		decided := j.onItsWay(message{At: t}, o.born.From)
		resent := func(p *notice) bool { return len(p.resendsOn(channel, decided)) > 0 } // which leaves it new
		old := j.shown(o, channel, span{o.born.From, decided.From}) >= 0 && !slices.ContainsFunc(append(o.followers(t), o), resent)
		retried := j.down(channel, span{o.born.From, t}) || j.did(kill, span{o.born.From, t})

		return n.isResend() || ((!old || retried) && len(j.excuses(o, channel, decided).atLeast(yes)) == 0)
	})
}

// ready returns by when n's own delays have ended. If the history cannot tell yet, it returns the
// time that is worth waiting for.
func (j *judge) ready(n *notice, channel string) time.Time {
	r := j.restAfter(n.due(channel).To)
	if r == nil {
		return earlier(n.due(channel).To, n.wakes())
	}

	// A window opens when the gateway finds the fallback due, which after a jump is later than it was.
	ready := r.From
	for _, delay := range j.delays(n, channel) {
		if delay != "immediate" {
			ready = later(ready, j.closes(n, channel, delay, r.To).To.Add(lateSlack))
		}
	}

	return ready
}

// deadline returns the rest by whose end n must have arrived, unless it is excused. It is nil if
// the history has no such rest yet.
func (j *judge) deadline(n *notice, channel string) *rest {
	return remember(j.deadlines, debt{n, channel}, j.findDeadline)
}

func (j *judge) findDeadline(n *notice, channel string) *rest {
	r := j.firstChance(n, channel, later(n.due(channel).To, j.ready(n, channel)))
	if r == nil || !j.mayFlood(n, channel) {
		return r
	}

	// The flood limit is asked only when a message could go out.
	turn := j.firstChance(n, channel, n.due(channel).To)
	if channel == "email" && n.stepVia(channel).DigestBy != "" {
		turn = r
	}

	r = j.firstChance(n, channel, later(r.From, turn.To.Add(floodPeriod+lateSlack)))

	// The further emails of a digest may take several periods.
	for r != nil && j.mayBeContinued(n, r) && j.mayHoldBack(n, channel, r) {
		r = j.firstChance(n, channel, r.To.Add(floodPeriod+lateSlack))
	}

	return r
}

// firstChance returns the first rest after a time at which nothing may hold n back, or nil.
func (j *judge) firstChance(n *notice, channel string, ready time.Time) *rest {
	for r := j.restAfter(ready); r != nil; r = j.restAfter(r.From.Add(1)) {
		if !j.hushed(n, channel, r.span) && !j.backlogged(channel, r.span) && !j.mayWaitForApp(n, channel, r.span) {
			return r
		}
	}

	return nil
}

// hushed reports whether quiet hours or the user's pause may have held n during s.
func (j *judge) hushed(n *notice, channel string, s span) bool {
	if j.mayWaitForPause(n, channel, s) {
		return true
	}

	if channel == "webhook" || n.urgent() == yes || j.quiet(n.user, span{s.From.Add(-quietEnd), s.To}) == no {
		return false
	}

	return !j.raisedByGroup(n, channel, s)
}

// nextDue returns the next time at which something may be sent or stored, or never.
func nextDue(h *history, now time.Time) time.Time {
	j := newJudge(h)
	next := never

	for _, n := range j.notices {
		if n.stored != no {
			next = earlier(next, n.wakes())
		}
	}

	j.eachDebt(func(n *notice, channel string) {
		arrived := len(n.resends) == 0 && j.arrival(n, channel, "").Before(never)
		if arrived || j.deadline(n, channel) != nil {
			return
		}

		at := j.ready(n, channel)
		if at.Before(now) {
			at = now.Add(time.Minute)

			for at.Sub(now) < day && j.hushed(n, channel, span{at, at}) {
				at = at.Truncate(time.Hour).Add(time.Hour + 2*quietEnd)
			}

			if j.delayed(channel, span{now, now}) {
				at = later(at, now.Add(maxBackoff))
			}
		}

		next = earlier(next, at)
	})

	return later(next, now)
}

// wakes returns when n is to be stored, if the history does not know yet that it has been.
func (n *notice) wakes() time.Time {
	if n.born.To.Before(never) {
		return never
	}

	return n.accepted.To.Add(n.Delay)
}

// givenUp reports whether n may have failed or waited for too long by t.
func (j *judge) givenUp(n *notice, channel string, t time.Time) bool {
	tried := span{j.earliest(n, channel), t}
	if len(n.peers) > 0 {
		tried.From = n.born.From
	}

	for _, e := range j.entriesOf(outage) {
		// A mail server or an app that takes nothing pauses the channel, which counts against no message.
		pauses := (channel == "email" || channel == "sms") && e.How != "busy"

		failing := e.Channel == channel && !pauses && j.down(channel, tried)
		if failing && j.uptime(span{later(e.From, tried.From), t}) > giveUpFailing {
			return true
		}
	}

	if j.Retention == shortRetention && t.Sub(n.born.From) > 7*day-earlySlack {
		return true
	}

	// An email that the user's pause holds is not waiting in a queue.
	since := j.earliest(n, channel)

	for _, r := range j.Rests {
		waiting := span{since, r.To}
		if channel == "email" && r.From.After(since) && !r.To.After(t) && j.mustObeyPause(n, channel) &&
			j.paused(n.user, r.span) == yes && !j.delayed(channel, waiting) {
			since = r.From
		}
	}

	return t.Sub(since) > giveUpWaiting
}
