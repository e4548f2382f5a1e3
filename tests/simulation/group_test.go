package simulation

import (
	"slices"
	"time"
)

// learnItems works out which events share an item, and what happened to each item. Each depends on
// the other: a mark covers the events that have joined, and keeps later ones from joining. So it
// begins with "maybe" for every pair, and repeats until nothing more becomes certain.
func learnItems(h *history, all []*notice) {
	own := map[*notice][]fact{}

	for _, n := range all {
		own[n] = n.facts

		for _, o := range n.namesakes {
			n.joins[o] = min(maybe, n.before(o), n.stored, o.stored)
		}
	}

	for changed := true; changed; {
		for _, n := range all {
			n.facts = slices.Clone(own[n])
			n.peers = slices.DeleteFunc(slices.Clone(n.namesakes), func(o *notice) bool { return n.sharesItem(o) == no })
			n.learnExpiry()
		}

		for _, e := range h.Entries {
			learnMark(e, all)
			learnWholeRecall(h, e, all)
		}

		// The bell decides only what the rules leave open.
		changed = refineJoins(all, (*notice).admits) || refineJoins(all, h.listedTogether)
	}
}

func refineJoins(all []*notice, decide func(n, o *notice) verdict) (changed bool) {
	for _, n := range all {
		for _, o := range n.peers {
			if n.joins[o] == maybe {
				n.joins[o] = decide(n, o)
				changed = changed || n.joins[o] != maybe
			}
		}
	}

	return changed
}

func (n *notice) sharesItem(o *notice) verdict { return max(n.joinedBy(o), o.joinedBy(n)) }

// admits says whether o joined n's item: that must have been open, the newest of its key, and lose nothing by it.
func (n *notice) admits(o *notice) verdict {
	open := yes - n.was(o.born, "read", "archived", "item recalled", "item expired", "erased", "trimmed")
	alive := yes - n.was(o.born, "recalled")
	v := min(n.before(o), o.stored, open, yes-o.harms(n))

	for _, p := range n.namesakes {
		if p == o {
			continue
		}

		between := min(n.before(p), p.before(o), p.stored)
		inItem := min(n.sharesItem(p), p.before(o))

		v = min(v, max(yes-between, n.joinedBy(p)), yes-min(inItem, o.harms(p)))
		alive = max(alive, min(inItem, yes-p.was(o.born, "recalled")))
	}

	return min(v, alive)
}

// harms says whether n, by joining, would end an earlier event.
func (n *notice) harms(held *notice) verdict {
	present := max(maybe, yes-held.was(n.born, "recalled"))

	return min(present, n.endsBefore(held))
}

// An event still joins a group if it ends a tenth of its ttl before an earlier one, within these limits.
const (
	minTTLTolerance = 2 * time.Second
	maxTTLTolerance = time.Minute
)

// endsBefore says whether n's ttl ends before that of an earlier event, by more than the tolerance.
func (n *notice) endsBefore(o *notice) verdict {
	if n.TTL == 0 || (o.TTL != 0 && n.TTL >= o.TTL) {
		return no
	}

	tolerated := n.expiry().add(min(max(n.TTL/10, minTTLTolerance), maxTTLTolerance))
	if tolerated.overlaps(o.expiry()) {
		return maybe
	}

	return verdictOf(tolerated.To.Before(o.expiry().From))
}

// listedTogether says whether a bell has listed n and the later o in one item, or in two.
func (h *history) listedTogether(n, o *notice) verdict {
	for _, r := range h.Rests {
		first := itemNaming(r.Bells[n.user], n)
		second := itemNaming(r.Bells[n.user], o)

		if first >= 0 && second >= 0 {
			return min(n.before(o), verdictOf(first == second))
		}
	}

	return maybe
}

func itemNaming(bell []item, n *notice) int {
	return slices.IndexFunc(bell, func(i item) bool { return i.Traces.names(n.id) })
}

// expiry returns when n's own ttl ends.
func (n *notice) expiry() span {
	if n.TTL == 0 {
		return span{never, never}
	}

	return span{n.born.From.Add(n.TTL - earlySlack), n.born.To.Add(n.TTL + lateSlack)}
}

// learnExpiry lets an event end with its item, which has the newest event's ttl. If its own ttl
// ends before that, the item may still count it.
func (n *notice) learnExpiry() {
	followers := n.followers(never)
	end := span{From: never}

	for _, o := range append(followers, n) {
		replaced := slices.ContainsFunc(followers, func(p *notice) bool { return p != o && min(n.joinedBy(p), o.before(p)) == yes })
		if !replaced {
			end.From = earlier(end.From, o.expiry().From)
			end.To = later(end.To, o.expiry().To)
		}
	}

	// A later event ends n early only within the tolerance, and need not end it at all.
	end.From = later(end.From, n.expiry().From.Add(-maxTTLTolerance))
	end.To = later(end.To, n.expiry().To)

	n.learn("ttl ended", n.expiry(), true)
	n.learn("item expired", end, true)
	n.learn("expired", span{earlier(n.expiry().From, end.From), end.To}, true)
}

// learnWholeRecall applies a broadcast's recall with only=group. It removes the items that have the broadcast.
func learnWholeRecall(h *history, e entry, all []*notice) {
	if e.Do != recall || e.How != "whole" {
		return
	}

	for _, n := range all {
		if n.id != e.Target || n.stored == no {
			continue
		}

		done := n.reachedBy(h, e)
		before := span{e.From, e.From}.add(-1)
		found := max(maybe, n.inBell(before))

		if e.Unsure {
			found = maybe
		}

		for _, o := range append([]*notice{n}, n.peers...) {
			stored := fact{span: o.born, sure: true, undone: never}.during(done)

			v := min(found, stored, max(verdictOf(o == n), n.sharesItem(o)))
			if v != no {
				o.learn("item recalled", done, v == yes)
				o.learn("recalled", done, v == yes)
			}
		}
	}
}
