package simulation

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// unchanged returns the time after r in which nothing happened to a user but that time passed.
func (j *judge) unchanged(user string, r *rest) span {
	s := span{r.Looked.To, j.Rests[len(j.Rests)-1].Looked.To}

	for i := range j.Entries {
		e := &j.Entries[i]
		if e.From.After(r.To) && e.Do != wait && e.Do != publish && cmp.Or(e.User, user) == user {
			s.To = earlier(s.To, e.From)
		}
	}

	for _, n := range j.notices {
		if n.user == user && n.stored != no && n.born.To.After(r.To) {
			s.To = earlier(s.To, n.born.From)
		}
	}

	return s
}

// foreseeable reports whether nothing held up the user's messages during s that the gateway could not know of.
func (j *judge) foreseeable(user, channel string, s span) bool {
	if channel == "email" && j.hasBlockedFile(user) {
		return false
	}

	return !j.delayed(channel, s) && j.held(user, s, func(p person) bool { return p.Rejected || p.Ended }) == no
}

func (o outcome) foreseesSkip() bool {
	return strings.Contains(o.Detail, "will be skipped") || strings.Contains(o.Detail, "nothing can be sent")
}

// judgeForecast holds what a pending row says to what happened while nothing changed.
func (j *judge) judgeForecast(n *notice, channel string, o outcome, r *rest) {
	if o.State != "pending" {
		return
	}

	// With several messages, the row does not say which it describes.
	resends := n.resendsOn(channel, r.Looked)
	if len(resends) > 0 {
		deadline := j.deadline(n, channel)
		if len(resends) > 1 || deadline == nil || deadline.From.After(r.From) {
			return
		}

		n = resends[0]
	}

	check := j.brokenPromise
	if o.foreseesSkip() {
		check = j.brokenSkip
	}

	if broken := check(n, channel, o, r); broken != "" {
		j.blame("forecast ("+broken+")", n, "has for %s at %s: %s", channel, clock(r.Looked.To), o.Detail)
	}
}

func (j *judge) brokenSkip(n *notice, channel string, o outcome, r *rest) string {
	excused := j.excuses(n, channel, span{n.born.From, r.Looked.To}).atLeast(maybe)
	mayEnd := n.mayExpire() || j.givenUp(n, channel, time.UnixMilli(o.At))

	// A jump of the clock may pass both the end of the pause and the time at which it was due, or quiet hours released it.
	due := span{j.earliest(n, channel), j.doneBy(later(j.ready(n, channel), time.UnixMilli(o.At)))}
	jumpedOutOfPause := strings.Contains(o.Detail, "paused") && j.paused(n.user, due) == maybe

	// After the pause, the message for a later event of its group may still name it.
	quoted := strings.Contains(o.Detail, "paused") && len(n.followers(never)) > 0

	switch {
	case j.shown(n, channel, j.unchanged(n.user, r)) >= 0 && !jumpedOutOfPause && !quoted:
		return "not skipped"
	case n.asksFor(channel) && len(excused) == 0 && !mayEnd && !j.mayHaveMetPause(n, channel, j.ready(n, channel).Add(day)):
		return "no excuse"
	default:
		return ""
	}
}

var furtherWait = regexp.MustCompile(`waits for a digest|may then wait|then waits until`)

func (j *judge) brokenPromise(n *notice, channel string, o outcome, r *rest) string {
	stable := j.unchanged(n.user, r)
	foreseeable := j.foreseeable(n.user, channel, stable)

	for _, excuse := range j.excuses(n, channel, r.Looked).atLeast(yes) {
		if excuse != "no_receiver" || foreseeable {
			return "excused, " + excuse
		}
	}

	if o.At == 0 || !foreseeable {
		return ""
	}

	at := time.UnixMilli(o.At)
	arrived := j.arrival(n, channel, "")
	alone := !j.mayBeBroughtForward(n, channel)

	soonest := at
	if alone && j.earliest(n, channel).Before(stable.To) {
		soonest = later(at, j.earliest(n, channel))
	}

	expires := n.was(span{soonest, soonest}, "expired") == yes && n.was(span{stable.To, stable.To}, "expired") == yes
	if expires && arrived.Equal(never) {
		return "expires first"
	}

	if alone && stable.overlaps(span{arrived, arrived}) && arrived.Before(at.Add(-lateSlack)) {
		return "came earlier"
	}

	// A row may give the time at which a further wait begins, if it says so.
	then := j.restAfter(later(at, r.To).Add(lateSlack))
	if then == nil || then.To.After(stable.To) || arrived.Before(then.Looked.To) || j.lag(n.user, channel, r, at) > 0 {
		return ""
	}

	waits := furtherWait.MatchString(o.Detail) || j.hushed(n, channel, then.span)

	jumpedIntoPause := channel != "email" && j.obeysPause(n, channel) && j.paused(n.user, span{at, then.To}) == maybe

	if !waits && !jumpedIntoPause && !j.heldUnforeseeably(n, channel, at, then) && n.was(then.span, "expired") == no && !j.givenUp(n, channel, then.To) {
		return "did not come"
	}

	return ""
}

// heldUnforeseeably reports whether the flood limit may hold n at r for a reason that a forecast of a time could not know.
// Nobody knows what a digest will leave for further emails before it is written. And if the limit's period was to
// follow n's own window, or a digest that cannot carry n's files, a jump of the clock may have put off its beginning.
func (j *judge) heldUnforeseeably(n *notice, channel string, forecast time.Time, r *rest) bool {
	if !j.mayFlood(n, channel) || !j.mayHoldBack(n, channel, r) {
		return false
	}

	begins := forecast.Add(-floodPeriod)
	leavesDigest := n.Files != "" && j.collected(n, channel) != no
	putOff := (n.ownsWindow(channel) || leavesDigest) && j.reached(begins).After(begins)

	return putOff || j.mayBeContinued(n, r) || j.lostItsPlace(n, channel, forecast)
}

// lostItsPlace reports whether a jump of the clock has passed the time of n's message, and another message of its flow
// went out when that jump ended. The two were then due together, although the other one was to come later.
func (j *judge) lostItsPlace(n *notice, channel string, forecast time.Time) bool {
	landing := span{j.reached(forecast), j.doneBy(forecast)}
	inFlow := func(o *notice) bool { return o.Kind == n.Kind && o.Workspace == n.Workspace }

	for i, m := range j.Messages {
		rival := m.User == n.user && m.Channel == channel && slices.ContainsFunc(slices.Concat(j.items[i]...), inFlow)
		if rival && landing.From.After(forecast) && landing.overlaps(span{m.At, m.At}) {
			return true
		}
	}

	return false
}

// mayBeBroughtForward reports whether n may go out with another event of its group or digest.
func (j *judge) mayBeBroughtForward(n *notice, channel string) bool {
	// After a jump of the clock, n may also join an interval that was to end before n was due.
	due := n.due(channel).From
	jumped := j.reached(due).After(due)

	// Or it may join a pause's summary that was to go out before.
	if jumped && j.mayHaveMetPause(n, channel, j.reached(due)) && j.mayBeSummarized(n, channel, j.doneBy(due)) {
		return true
	}

	return len(n.peers) > 0 || slices.ContainsFunc(j.delays(n, channel), func(delay string) bool {
		_, err := time.ParseDuration(delay)
		joins := delay == "digest" || delay == "expiry" || (err == nil && jumped)

		return joins && len(j.companions(n, channel, delay)) > 0
	})
}

// lag returns by how much jumps of the clock have delayed the digests that were to open between r and a time.
func (j *judge) lag(user, channel string, r *rest, until time.Time) time.Duration {
	var longest time.Duration

	for _, n := range j.notices {
		opens := n.due(channel).To.After(r.From) && n.due(channel).To.Before(until)
		if n.user != user || n.stored == no || !n.asksFor(channel) || !opens {
			continue
		}

		opened := j.doneBy(n.due(channel).To)

		for _, delay := range j.delays(n, channel) {
			if delay != "immediate" {
				longest = max(longest, j.closes(n, channel, delay, opened).To.Sub(j.closes(n, channel, delay, n.due(channel).From).To))
			}
		}
	}

	return longest
}

var nextEmail = regexp.MustCompile(`The next email is [^.]* on (\d+ \w+ at \d\d:\d\d) UTC`)

// summarized is how many of the newest notifications a summary looks at.
const summarized = 20

// judgeSummary holds what the summary says about the next e-mail to what happened while nothing changed.
func (j *judge) judgeSummary(user string, r *rest) {
	text := r.Summaries[user].Text

	broken := j.brokenSummary(user, text, r)
	if broken == "" {
		return
	}

	f := fault{rule: "summary (" + broken + ")", user: user, detail: fmt.Sprintf("%s's says at %s: %s", user, clock(r.Looked.To), text)}
	if !slices.ContainsFunc(j.faults, f.sameAs) {
		j.faults = append(j.faults, f)
	}
}

func (j *judge) brokenSummary(user, text string, r *rest) string {
	stable := j.unchanged(user, r)
	if text == "" || !j.foreseeable(user, "email", stable) {
		return ""
	}

	next := never
	for _, m := range j.Messages {
		if m.User == user && m.Channel == "email" && m.At.After(r.To) && m.At.Before(stable.To) {
			next = earlier(next, m.At)
		}
	}

	if strings.Contains(text, "Nothing is waiting") && next.After(r.Looked.To) && next.Before(never) {
		return "something was waiting"
	}

	match := nextEmail.FindStringSubmatch(text)
	if match == nil {
		return ""
	}

	at, err := time.Parse("2006 2 January at 15:04", fmt.Sprint(r.To.Year(), " ", match[1]))
	if err != nil {
		return "no date"
	}

	// A jump may pass the end of a window and the time of a later fallback, which then still joins that window.
	joinedLate := func(n *notice) bool {
		due := n.due("email").From
		waits := n.user == user && n.stored != no && n.asksFor("email") && j.collected(n, "email") != no

		return waits && due.After(r.To) && j.reached(due).After(due) && j.doneBy(due).After(next) && j.earliest(n, "email").Before(next)
	}

	// Or it may pass both the end of a window and that of the paused day which would have held its email.
	escapedPause := func(n *notice) bool {
		if n.user != user || n.stored == no || !n.asksFor("email") {
			return false
		}

		ready := j.earliest(n, "email")
		jump := span{ready, j.reached(ready)}

		return ready.After(r.To) && !next.Before(jump.To) && !next.After(j.doneBy(ready)) && j.paused(user, jump) == maybe
	}

	jumpedOver := slices.ContainsFunc(j.notices, joinedLate) || slices.ContainsFunc(j.notices, escapedPause)

	early := next.Before(at.Add(-lateSlack)) && next.After(r.Looked.To) && !jumpedOver
	if early && len(r.Timelines[user]) <= summarized {
		return "came earlier"
	}

	then := j.restAfter(later(at, r.To).Add(time.Minute + lateSlack + j.lag(user, "email", r, at)))
	if then == nil || then.To.After(stable.To) || next.Before(then.Looked.To) {
		return ""
	}

	// A jump may have passed the time, and ended in quiet hours or after an expiry.
	jumped := span{at, then.To}
	expired := func(n *notice) bool { return n.user == user && n.was(jumped, "expired") == maybe }

	if j.quiet(user, jumped) == maybe && j.quiet(user, then.span) != no {
		return ""
	}

	if j.paused(user, span{at.Add(time.Minute + lateSlack), then.To}) == maybe {
		return ""
	}

	// Or it has passed both that time and the one at which a fallback was to join the window, which then closed first.
	// The summary gives only the minute.
	missedWindow := func(n *notice) bool {
		due := n.due("email").To
		joins := n.user == user && n.stored != no && n.asksFor("email") && j.collected(n, "email") != no

		return joins && due.After(r.From) && due.Before(at.Add(time.Minute)) && j.reached(due).After(later(at, due))
	}

	// A forecast counts the emails that wait for quiet hours toward a pause's summary, although some may expire first.
	expiresFirst := func(n *notice) bool { return n.user == user && n.was(span{r.To, at}, "ttl ended") == maybe }
	heldTwice := min(j.quiet(user, r.span), j.paused(user, r.span)) != no

	if j.ShortLog && heldTwice && slices.ContainsFunc(j.notices, expiresFirst) {
		return ""
	}

	if slices.ContainsFunc(j.notices, expired) || slices.ContainsFunc(j.notices, missedWindow) {
		return ""
	}

	return "did not come"
}
