package simulation

import "slices"

// learnResends adds the separate message that each resend owes.
func (n *notice) learnResends(h *history) {
	for _, e := range h.Entries {
		if e.Do != resend || e.Refused || e.User != n.user {
			continue
		}

		if e.Target != n.id {
			n.inheritResend(h, e)
			n.joinResend(h, e)

			continue
		}

		again := n.asResend(e.Channel, e.span)

		// It adds nothing to a pending resend, which may have just reached a receiver.
		for _, first := range n.resends {
			pending := h.doneBy(first.born.To).After(e.From) || h.delayed(e.Channel, e.span)
			if first.asksFor(e.Channel) && pending {
				again.stored = maybe
			}
		}

		n.resends = append(n.resends, again)
	}
}

// joinResend allows for the resend of another notification, whose failed digest may have had n too. The whole digest is
// then sent again (docs/pause-sending.md).
func (n *notice) joinResend(h *history, e entry) {
	if !n.asksFor(e.Channel) || n.born.From.After(e.To) {
		return
	}

	life := span{n.born.From, e.To}
	isBlocked := h.held(n.user, life, func(p person) bool { return p.Rejected || p.Suppressed }) != no
	mayBeGivenUp := h.backlogged(e.Channel, life) && life.To.Sub(life.From) > giveUpFailing

	if mayBeGivenUp || (e.Channel == "email" && isBlocked) {
		again := n.asResend(e.Channel, e.span)
		again.stored = maybe
		n.resends = append(n.resends, again)
	}
}

// inheritResend allows for the resend of an item whose later events are recalled while it waits. The item keeps its id,
// shows n again, and is sent "as it is now" (docs/pause-sending.md).
func (n *notice) inheritResend(h *history, e entry) {
	waiting := span{e.From, h.doneBy(e.To)}
	if h.delayed(e.Channel, waiting) || h.quiet(n.user, waiting) != no {
		waiting.To = never
	}

	followers := n.followers(e.To)
	resent := slices.IndexFunc(followers, func(o *notice) bool { return o.id == e.Target })
	hides := func(o *notice) bool { return n.joinedBy(o) == yes && o.was(waiting, "recalled") == no }

	if resent < 0 || slices.ContainsFunc(followers, hides) {
		return
	}

	for _, f := range followers[resent].facts {
		if f.what == "recalled" && f.overlaps(waiting) {
			again := n.asResend(e.Channel, f.span)
			again.stored = maybe
			n.resends = append(n.resends, again)

			return
		}
	}
}

// asResend returns n as a resend owes it: at once, with its urgency, unless it is read. See also sentAnyway.
func (n *notice) asResend(channel string, requested span) *notice {
	again := *n
	again.original = n
	again.resends = nil
	again.born = requested
	again.steps = []fallback{{Unless: "read", Via: []string{channel}}}

	return &again
}

func (n *notice) isResend() bool { return n.original != nil }

// resendsOn returns the resends until the end of s that stand for n: its own, and those of its item's later events.
func (n *notice) resendsOn(channel string, s span) []*notice {
	var found []*notice

	for _, o := range append(n.followers(s.To), n) {
		for _, again := range o.resends {
			if again.asksFor(channel) && again.born.From.Before(s.To) {
				found = append(found, again)
			}
		}
	}

	return found
}

// judgeResponses checks that a group's newest event can be resent.
func (j *judge) judgeResponses() {
	for _, e := range j.Entries {
		for _, n := range j.notices {
			if n.id != e.Target {
				continue
			}

			newest := len(n.followers(e.To)) == 0
			if e.Refused && e.User == n.user && newest && n.inBell(e.span) == yes {
				j.blame("resend refused", n, "got 404 at %s", clock(e.To))
			}
		}
	}
}
