package simulation

import (
	"cmp"
	"slices"
)

// learnFacts works out what each step did to each notice. The order matters: what ended a notice
// decides whether a later event joined or replaced it.
func learnFacts(h *history, all []*notice) {
	for _, n := range all {
		for _, e := range h.Entries {
			if e.From.After(n.accepted.To) && cmp.Or(e.User, n.user) == n.user {
				n.learnRecall(h, e)
				n.learnEdit(h, e)
				n.learnDiscard(e)

				if e.unschedules(n) {
					n.learn("unscheduled", e.span, true)
				}
			}
		}

		if n.background() {
			n.stored = min(n.stored, yes-n.was(n.born, gone...), yes-n.was(n.born, "unscheduled"))
		}

		if n.sighted && n.stored == maybe {
			n.stored = yes
		}
	}

	learnTrimming(h, all)
	learnItems(h, all)

	for _, n := range all {
		n.learnCollapse(all)
		n.learnAcks(h)
	}

	for _, n := range all {
		n.learnResends(h)
	}

	for _, n := range all {
		for _, channel := range channels {
			n.learnWait(h, all, channel)
		}
	}
}

// selects reports whether a recall or an edit names n.
func (e entry) selects(n *notice) bool {
	if e.How == "workspace" {
		return n.Workspace == e.Workspace
	}

	if e.About != "" && (n.About != e.About || n.Workspace != e.Workspace) {
		return false
	}

	return cmp.Or(e.Target, n.id) == n.id && cmp.Or(e.Kind, n.Kind) == n.Kind
}

func (n *notice) learnRecall(h *history, e entry) {
	// A scheduled broadcast reaches whoever is a member then.
	if (e.Do == erase || e.Do == remove) && n.Topics != nil && n.born.From.After(e.To) {
		return
	}

	switch {
	case e.Do == erase:
		n.learnUsersLoss(h, "erased", e.span, true)

	case e.Do == leave && n.Workspace == e.Workspace:
		n.learnUsersLoss(h, "recalled", e.span, true)

	case e.Do == remove && e.How == "recall" && slices.Contains(n.Topics, e.Topic):
		// She keeps what another of her topics got too. Whether a deleted one is still hers is open.
		if h.member(n, span{e.To, e.To}, true) == yes && !h.did(deleteTopic, span{n.accepted.From, e.To}) {
			return
		}

		done := span{e.From, h.doneBy(e.To)}
		n.learnUsersLoss(h, "recalled", done, len(n.Topics) == 1)

	case e.Do == recall && e.How != "item" && e.selects(n):
		done := n.reachedBy(h, e)
		sure := !e.Unsure

		if e.User == "" {
			n.learn("recalled", done, sure)
		} else {
			n.learnUsersLoss(h, "recalled", done, sure)
		}
	}
}

// learnUsersLoss is for a request about one user. It leaves a broadcast running, so her copy may
// still follow while she is a member.
func (n *notice) learnUsersLoss(h *history, what string, s span, sure bool) {
	if n.Topics != nil && n.born.To.After(s.From) {
		sure = sure && h.member(n, span{earlier(s.To, n.born.To), n.born.To}, false) == no
	}

	n.learn(what, s, sure)
}

// reachedBy returns when a recall or edit took effect on n.
func (n *notice) reachedBy(h *history, e entry) span {
	if n.Topics != nil && e.User == "" && !e.Finished {
		return span{e.From, h.doneBy(e.To)}
	}

	return e.span
}

func (n *notice) learnEdit(h *history, e entry) {
	if e.Do != edit || !e.selects(n) {
		return
	}

	n.edits = append(n.edits, revision{fact{span: n.reachedBy(h, e), sure: !e.Unsure, undone: never}, e.ID})
}

var markedAs = map[string]string{"readUpTo": "read", "readFilter": "read", "item": "item recalled"}

// learnMark applies a mark, or the recall of a whole item, to all events that the item counts.
func learnMark(e entry, all []*notice) {
	if e.Do != mark && (e.Do != recall || e.How != "item") {
		return
	}

	// All are decided before any is changed, because a mark closes a group.
	covered := map[*notice]verdict{}
	for _, n := range all {
		if n.user == e.User && n.stored != no && !n.born.From.After(e.To) {
			covered[n] = n.coveredBy(e)
		}
	}

	what := cmp.Or(markedAs[e.How], e.How)

	for n, v := range covered {
		// She may have seen what is below a position, also if its item now has a higher id or becomes unread.
		if (e.How == "seen" || e.How == "readUpTo") && n.serial <= e.Items[0].ID {
			n.learn("seen", e.span, false)
		}

		// A read position also counts for the wait of a replaced notification.
		if e.How == "readUpTo" && n.Collapse != "" && n.serial <= e.Items[0].ID {
			n.learn("below the read position", e.span, false)
		}

		switch {
		case v == no:
		case what == "unread":
			n.undo("read", e, v == yes)
		case what == "answered":
			n.learn(what, e.span, v == yes)
			n.learn("read", e.span, v == yes)
		case what == "item recalled":
			n.learn(what, e.span, v == yes)
			n.learn("recalled", e.span, v == yes)
		case what == "acked" || what == "received":
			n.facts = append(n.facts, n.ackFact(e, v == yes))
		default:
			n.learn(what, e.span, v == yes)
		}
	}
}

func (n *notice) undo(what string, e entry, sure bool) {
	for i, f := range n.facts {
		if f.what != what {
			continue
		}

		n.facts[i].undone = earlier(f.undone, e.From)
		if sure && f.over.IsZero() {
			n.facts[i].over = e.To
		}
	}

	n.learn("unread", e.span, sure)
}

func (n *notice) coveredBy(e entry) verdict {
	v := no
	for _, i := range e.Items {
		v = max(v, n.countedIn(i))
	}

	if e.How == "acked" || e.How == "received" {
		v = min(v, n.ackedWith(e))
	}

	if e.Unsure {
		v = min(v, maybe)
	}

	// What is stored between the listing and the request changes what the request finds.
	for _, o := range append([]*notice{n}, n.peers...) {
		if o.stored == no || !o.born.overlaps(e.span) {
			continue
		}

		listed := slices.ContainsFunc(e.Items, func(i item) bool { return i.Traces.names(o.id) })
		if !listed && (v != no || (e.How == "readFilter" && e.filters(o.Kind, o.Workspace, o.About))) {
			return maybe
		}
	}

	return v
}

// ackedWith says whether the ack of n's item counts for n, as it does for all of the item's events
// (docs/groups.md). After a recall, the item has the id of an event that it does not show.
func (n *notice) ackedWith(e entry) verdict {
	if slices.ContainsFunc(n.peers, func(o *notice) bool { return o.was(e.span, "recalled") != no }) {
		return maybe
	}

	return yes
}

// ackFact returns what an ack means for n. It stops counting when the later event that it was for is recalled.
func (n *notice) ackFact(e entry, sure bool) fact {
	ack := fact{span: e.span, what: e.How, sure: sure, undone: never}

	for _, o := range n.peers {
		for _, f := range o.facts {
			if f.what != "recalled" || !e.Items[0].Traces.shows(o.id) {
				continue
			}

			ack.undone = earlier(ack.undone, f.From)

			if sure && f.sure && ack.over.IsZero() {
				ack.over = f.To
			}
		}
	}

	return ack
}

// filters reports whether the filter of POST /inbox/read selects an item.
func (s step) filters(kind, workspace, about string) bool {
	inWorkspace := s.Workspace == "" || workspace == "" || workspace == s.Workspace

	return inWorkspace && cmp.Or(s.Kind, kind) == kind && cmp.Or(s.About, about) == about
}

func (n *notice) countedIn(i item) verdict {
	found := i.Traces
	if found.names(n.id) {
		return yes
	}

	if !n.inGroupOf(i) {
		return no
	}

	for _, o := range n.namesakes {
		if found.shows(o.id) {
			// An item shows an older event than n only if n was recalled, or is no longer held.
			return max(n.joinedBy(o), min(o.joinedBy(n), maybe))
		}
	}

	return maybe
}

// learnAcks adds what pages did that were open when n was stored. Each acknowledges that it has
// "received" n, and a visible page whose list shows n has "acked" it.
func (n *notice) learnAcks(h *history) {
	for i, opened := range h.Entries {
		if opened.Do != openPage || opened.User != n.user {
			continue
		}

		closed := span{never, never}
		for _, e := range h.Entries[i:] {
			if e.Do == closePages && e.User == n.user {
				closed = e.span
				break
			}
		}

		open := span{opened.From, closed.To}
		acked := span{later(n.born.From, opened.From), h.doneBy(n.born.To)}

		// After a restart, a page reconnects when it likes.
		connected := span{opened.From, acked.To}
		dropped := h.did(restart, connected) || h.did(kill, connected) || h.did(stall, connected)
		sure := opened.To.Before(n.born.From) && acked.To.Before(closed.From) && !dropped && max(h.quiet(n.user, n.born), h.paused(n.user, n.born)) == no

		learn := func(s span, sure bool) {
			n.learn("received", s, sure)

			if opened.How != "hidden" && opened.filters(n.Kind, n.Workspace, n.About) {
				n.learn("acked", s, sure)
			}
		}

		if n.born.overlaps(open) {
			learn(acked, sure)
		}

		for _, o := range n.followers(closed.To) {
			if o.born.overlaps(open) {
				learn(span{later(o.born.From, opened.From), never}, false)
			}
		}
	}
}
