package simulation

import (
	"reflect"
	"regexp"
	"slices"
)

// This file has the rules for collapse keys (docs/reference/delivery-rules.md): which notification a key replaces, and which wait the
// replacement takes over.

// A replacedWait is the wait of one step, which a notice may have taken over from the notices that it replaced.
type replacedWait struct {
	began span

	// holders are the replaced notices that may already have had a place in a queue, a digest or quiet hours.
	holders []*notice
}

// waitBegan returns when the `after` of n's step on a channel began.
func (n *notice) waitBegan(channel string) span {
	wait, ok := n.waits[channel]
	if !ok || n.isResend() {
		return n.born
	}

	return wait.began
}

// sameKey returns the user's other notices with n's collapse key and workspace.
func (n *notice) sameKey(all []*notice) []*notice {
	var found []*notice

	for _, o := range all {
		same := o.user == n.user && o.Collapse == n.Collapse && o.Workspace == n.Workspace
		if same && o != n && n.Collapse != "" && o.stored != no {
			found = append(found, o)
		}
	}

	return found
}

func (n *notice) learnCollapse(all []*notice) {
	others := n.sameKey(all)

	for _, o := range others {
		v := min(n.before(o), o.stored, yes-n.was(o.born, "read", "archived"))

		// A key replaces only its previous notification, so one that was read in between stays.
		for _, p := range others {
			if p != o && min(n.before(p), p.before(o), p.stored) != no {
				v = min(v, max(maybe, yes-n.was(p.born, "read", "archived")))
			}
		}

		if v != no {
			n.learn("replaced", o.born, v == yes)
		}
	}
}

// learnWait works out when n's wait on a channel began. If the history leaves open whether n has taken over a wait,
// the span covers both beginnings.
func (n *notice) learnWait(h *history, all []*notice, channel string) {
	_, known := n.waits[channel]
	if known || n.Collapse == "" || n.stored == no || !n.asksFor(channel) {
		return
	}

	wait := replacedWait{began: n.born}
	n.waits[channel] = wait // ends the recursion if the order of two notices is unknown

	others := n.sameKey(all)

	for _, old := range others {
		v := min(n.replaces(old, others), n.sharesFallback(old))
		if v == no {
			continue
		}

		old.learnWait(h, all, channel)
		v = min(v, h.stillWaits(old, n, channel))

		switch v {
		case yes:
			wait.began = old.waitBegan(channel)
		case maybe:
			wait.began.From = earlier(wait.began.From, old.waitBegan(channel).From)
		case no:
			continue
		}

		if old.due(channel).From.Before(n.born.To) {
			wait.holders = slices.Concat(wait.holders, old.waits[channel].holders, []*notice{old})
		}
	}

	n.waits[channel] = wait
}

// replaces says whether old was the previous notice with n's key, and was unread in the inbox when n was stored.
func (n *notice) replaces(old *notice, others []*notice) verdict {
	ended := old.was(n.born, "read", "archived", "recalled", "expired", "erased", "trimmed")
	v := min(old.before(n), old.stored, yes-ended)

	for _, o := range others {
		if o != old {
			v = min(v, yes-min(old.before(o), o.before(n), o.stored))
		}
	}

	return v
}

// sharesFallback says whether n's fallback lets it take over old's waits.
func (n *notice) sharesFallback(old *notice) verdict {
	hasNever := slices.ContainsFunc(n.steps, func(f fallback) bool { return f.Unless == "never" })
	if n.hasFiles() || old.hasFiles() || hasNever {
		return no
	}

	sameStep := func(channel string) bool {
		own := n.stepVia(channel)
		other := old.stepVia(channel)
		own.Via = nil
		other.Via = nil

		return n.asksFor(channel) == old.asksFor(channel) && (reflect.DeepEqual(own, other) || !n.asksFor(channel))
	}

	if slices.ContainsFunc(channels, func(channel string) bool { return !sameStep(channel) }) {
		return no
	}

	// The manual leaves open whether the order of steps and channels matters.
	if !reflect.DeepEqual(n.steps, old.steps) {
		return maybe
	}

	return yes
}

// stillWaits says whether old's wait on a channel had neither sent its message nor ended when n replaced it.
func (h *history) stillWaits(old, n *notice, channel string) verdict {
	due := old.due(channel)
	excused := h.excuses(old, channel, span{n.born.From, h.doneBy(later(n.born.To, due.To))})
	v := yes - max(excused["seen"], excused["acked"])

	wasRead := old.was(span{old.born.From, n.born.To}, "read")
	if max(wasRead, excused["discarded"], excused["left_topic"]) != no {
		v = min(v, maybe)
	}

	if due.From.After(n.born.To) {
		return v
	}

	return min(v, h.stillHeld(old, n, channel))
}

// stillHeld is stillWaits for a notice that may have been due already.
func (h *history) stillHeld(old, n *notice, channel string) verdict {
	held := span{old.due(channel).From, n.born.To}
	resent := len(old.resendsOn(channel, span{never, never})) > 0
	counted := false

	for _, m := range h.Messages {
		if m.User != old.user || m.Channel != channel || m.At.Before(held.From) {
			continue
		}

		// After a failure or a kill, the message may still be waiting for another attempt.
		if m.Traces.names(old.id) {
			attempts := span{m.At, later(m.At, held.To)}
			return min(maybe, verdictOf(resent || h.delayed(channel, attempts) || h.mayRepeat(m.At)))
		}

		mayCount := m.Counted > 0 || len(m.Traces) >= digestLines
		counted = counted || (mayCount && m.At.Before(h.doneBy(held.To)))
	}

	if !resent && h.listedAsEnded(old, channel, n.born) {
		return no
	}

	excused := h.excuses(old, channel, held)
	delete(excused, "replaced")

	length := held.To.Sub(held.From)
	givenUp := length > giveUpWaiting || (length > giveUpFailing && h.delayed(channel, held))
	failed := givenUp || h.held(old.user, held, func(p person) bool { return p.Rejected || p.Ended }) != no

	// Other settings may apply to a replacement that differs in one of these.
	alike := old.Kind == n.Kind && old.About == n.About && old.Urgency == n.Urgency && old.TTL+n.TTL == 0

	if counted || failed || !alike || len(excused.atLeast(maybe)) > 0 {
		return maybe
	}

	return yes
}

// listedAsEnded reports whether a timeline before s has said that n's message was skipped or has failed. The rules for
// timelines check that reason.
func (h *history) listedAsEnded(n *notice, channel string, s span) bool {
	return slices.ContainsFunc(h.Rests, func(r rest) bool {
		rows := r.Timelines[n.user]

		i := n.rowIn(rows)
		if i < 0 || r.Looked.To.After(s.From) {
			return false
		}

		state := rows[i].Channels[channel].State

		return state == "skipped" || state == "failed"
	})
}

// threadOrTag finds an email's thread, or the tag by which a push notification replaces another.
var threadOrTag = regexp.MustCompile(`In-Reply-To:\[[^\]]+|"tag":"[^"]+`)

// judgeThreads checks that two workspaces' messages with the same collapse key share no email thread and no push tag.
func (j *judge) judgeThreads() {
	type thread struct{ to, name string }

	first := map[thread]*notice{}

	for i, m := range j.Messages {
		events := slices.Concat(j.items[i]...)
		key := thread{m.To, threadOrTag.FindString(m.Whole)}

		// Digests have tags of their own.
		if len(events) != 1 || events[0].Collapse == "" || key.name == "" || j.collected(events[0], m.Channel) != no {
			continue
		}

		n := events[0]
		if first[key] == nil {
			first[key] = n
		}

		if first[key].Workspace != n.Workspace {
			j.blame("shared thread", n, "came by %s with %s, like %s of another workspace", m.Channel, key.name, first[key])
		}
	}
}
