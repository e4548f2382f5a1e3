package simulation

import (
	"cmp"
	"maps"
	"slices"
)

// excuses are the verdicts on sentence 2, under the timeline's names for them.
type excuses map[string]verdict

// atLeast returns the excuses whose verdict is v or more certain.
func (e excuses) atLeast(v verdict) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e)), func(reason string) bool { return e[reason] < v })
}

func (n *notice) stepVia(channel string) fallback { return stepVia(n.steps, channel) }

func (n *notice) asksFor(channel string) bool {
	return slices.Contains(n.stepVia(channel).Via, channel)
}

// sentAnyway says whether n has "unless":"never" on a channel, which its resends keep. For a channel that no step
// names, that is open if the steps differ.
func (n *notice) sentAnyway(channel string) verdict {
	if n.isResend() {
		return n.original.sentAnyway(channel)
	}

	if n.asksFor(channel) {
		return verdictOf(n.stepVia(channel).Unless == "never")
	}

	var verdicts []verdict
	for _, f := range n.steps {
		verdicts = append(verdicts, verdictOf(f.Unless == "never"))
	}

	return agreed(verdicts)
}

// excuses says what may have excused n on a channel during s.
func (h *history) excuses(n *notice, channel string, s span) excuses {
	held := func(condition func(person) bool) verdict { return h.held(n.user, s, condition) }

	found := excuses{
		"muted":       h.muted(n, channel, s),
		"turned_off":  held(func(p person) bool { return !p.wants(h.setup, n.Kind, n.Workspace, channel) }),
		"no_receiver": held(func(p person) bool { return len(p.receivers(n.user, channel)) == 0 }),
		"read":        n.was(s, "read"),
		"archived":    n.was(s, "archived"),
	}

	for _, what := range gone {
		found[what] = n.was(s, what)
	}

	// An item that shows an earlier event again after a recall keeps its own lifetime (docs/openapi.yaml).
	hides := func(o *notice) bool { return n.joinedBy(o) == yes && o.inBell(s) == yes }
	if slices.ContainsFunc(n.peers, hides) && !slices.ContainsFunc(n.followers(s.To), n.shownAgainBefore) {
		found["expired"] = n.was(s, "expired", "ttl ended")
	}

	if n.asksFor(channel) && n.stepVia(channel).Unless != "read" {
		found["seen"] = n.was(s, "seen")
	}

	if n.asksFor(channel) && n.stepVia(channel).Unless == "acked" {
		found["acked"] = h.acked(n, channel, s)
	}

	for _, what := range []string{"read", "archived", "seen"} {
		found[what] = min(found[what], yes-n.sentAnyway(channel))
	}

	// An event without a fallback takes the unless of the message that shows it (docs/groups.md).
	sentAnyway := func(o *notice) bool { return o.stepVia(channel).Unless == "never" && o.asksFor(channel) }
	if n.stepVia(channel).After == 0 && !n.isResend() && slices.ContainsFunc(n.peers, sentAnyway) {
		found["read"] = min(maybe, found["read"])
		found["archived"] = min(maybe, found["archived"])
	}

	if channel == "email" {
		found["rejected"] = min(maybe, held(func(p person) bool { return p.Rejected }))
	}

	if channel == "email" && !h.locked(n.Kind, "email") {
		since := s
		if n.isResend() { // which ends a suppression first
			since = span{later(s.From, n.born.To), later(s.To, n.born.To)}
		}

		found["suppressed"] = max(found["rejected"], h.held(n.user, since, func(p person) bool { return p.Suppressed }))
	}

	if !n.isResend() {
		found["discarded"] = h.discarded(n, channel, s)
	}

	// Whether a pause was certain to skip it depends on when it came due; see endedBy.
	if channel != "email" && h.obeysPause(n, channel) {
		found["user_paused"] = min(maybe, verdictOf(h.mayBeSkippedByPause(n, s)))
	}

	if n.Topics != nil {
		n = cmp.Or(n.original, n)

		// If she has left and come back, the fallback may have ended or not.
		stayed := h.member(n, span{n.born.From, s.To}, true)
		found["left_topic"] = max(yes-h.member(n, s, true), min(maybe, yes-stayed))
	}

	return found
}

// shownAgainBefore reports whether recalls may have made n its item's newest event again by the time that o joined.
func (n *notice) shownAgainBefore(o *notice) bool {
	between := slices.DeleteFunc(n.followers(o.born.To), func(p *notice) bool { return p == o || p.before(o) == no })

	recalled := func(p *notice) bool { return p.was(o.born, "recalled") != no }
	stays := func(p *notice) bool { return min(n.joinedBy(p), p.before(o)) == yes && !recalled(p) }

	return slices.ContainsFunc(between, recalled) && !slices.ContainsFunc(between, stays)
}

// endedBy returns an excuse that held when n came due, or "". What was skipped then is not revived when the excuse ends.
// Settings count for a digest only when it closes, and receivers only at an attempt.
func (j *judge) endedBy(n *notice, channel string) string {
	final := []string{"read", "archived", "seen", "left_topic"}
	if j.collected(n, channel) == no {
		final = append(final, "muted", "turned_off", "suppressed")
	}

	excused := j.excuses(n, channel, span{j.reached(j.clockEnds(n, channel)), j.doneBy(n.due(channel).To)})

	for _, excuse := range final {
		if excused[excuse] == yes && !n.isResend() {
			return excuse
		}
	}

	if channel != "email" && j.skippedByPause(n, channel) {
		return "user_paused"
	}

	return ""
}

func (h *history) acked(n *notice, channel string, s span) verdict {
	if channel != "webhook" {
		return n.was(s, "acked")
	}

	// An ack does not cancel a webhook that is being retried (docs/openapi.yaml).
	due := n.due(channel).From
	if n.Group != "" {
		due = n.born.From
	}

	if h.down(channel, span{due, s.To}) {
		s.From = earlier(s.From, due)
	}

	return n.was(s, "acked", "received")
}
