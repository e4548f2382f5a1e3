package simulation

import (
	"slices"
	"time"
)

// judgeBells checks that each bell has what was stored and is not gone, and nothing else.
func (j *judge) judgeBells(r *rest) {
	for _, n := range j.notices {
		bell, ok := r.Bells[n.user]
		if !ok {
			continue
		}

		at := clock(r.Looked.To)
		present := min(n.inBell(r.Looked), verdictOf(!n.NoBell))
		shown := 0

		for _, i := range bell {
			found := i.Traces

			if found.names(n.id) && present == no {
				j.blame("bell has too much", n, "is in the bell at %s, but was not stored or is gone", at)
			}

			if found.shows(n.id) {
				shown++
				j.judgeItem(n, i, r.Looked)
			}
		}

		if shown > 1 {
			j.blame("bell repeats", n, "is in the bell %d times at %s", shown, at)
		}

		covered := slices.ContainsFunc(n.followers(r.Looked.To), func(o *notice) bool { return o.inBell(r.Looked) != no })
		if present == yes && shown == 0 && !covered && !n.buried(r.Looked.To) {
			j.blame("bell lacks", n, "is not in the bell at %s", at)
		}

		if n.Group != "" && n.stored != no {
			j.judgeCount(n, bell, r.Looked)
			j.judgeJoins(n, bell, r.Looked)
		}
	}
}

func (j *judge) judgeItem(n *notice, i item, s span) {
	for _, version := range i.Traces[n.id] {
		if n.outdated(version, s) {
			j.blame("bell is outdated", n, "has the text %s at %s", textOf(n.id, version), clock(s.To))
		}
	}

	if i.hasButtons() != n.Buttons || (n.Group == "" && !n.was(s, "answered").allows(i.Action != "")) {
		j.blame("bell's buttons", n, "has buttons: %t, and the action %q at %s", i.hasButtons(), i.Action, clock(s.To))
	}

	j.judgeToast(n, i)
	j.judgeActors(n, i, s)

	if !n.was(s, "read").allows(i.read()) || !n.was(s, "archived").allows(i.Archived) {
		j.blame("bell's marks", n, "is read: %t, archived: %t at %s", i.read(), i.Archived, clock(s.To))
	}
}

// judgeToast checks that quiet hours and a pause silence a notification, unless it is urgent. A paused day does not.
func (j *judge) judgeToast(n *notice, i item) {
	if len(n.namesakes) > 0 || !isCurrent() {
		return
	}

	stored := span{n.born.From.Add(-time.Second), n.born.To.Add(time.Second)}

	var paused []verdict
	for _, p := range j.settings(n.user, n.born) {
		paused = append(paused, verdictOf(stored.From.Before(p.pauseEnd())), verdictOf(stored.To.Before(p.pauseEnd())))
	}

	silent := min(max(j.quiet(n.user, n.born), agreed(paused)), yes-n.urgent())
	if !silent.allows(i.Quiet) {
		j.blame("toast", n, "was stored at %s with quiet: %t", clock(n.born.From), i.Quiet)
	}
}

// judgeCount checks that the items of n's group count the events that are not gone.
func (j *judge) judgeCount(n *notice, bell []item, s span) {
	least := 0
	most := 0

	for _, o := range append([]*notice{n}, n.namesakes...) {
		if o.id < n.id && o.stored != no {
			return // the group's first event speaks for it
		}

		if o.inBell(s) == yes {
			least++
		}

		if o.inBell(s) != no {
			most++
		}
	}

	count := 0
	for _, i := range bell {
		if n.inGroupOf(i) {
			count += i.Group.Count
		}
	}

	if count < least || count > most {
		j.blame("bell's count", n, "is in a group that counts %d events at %s, not %d to %d", count, clock(s.To), least, most)
	}
}

// judgeJoins checks that the events of a key are in one item exactly if they had to join.
func (j *judge) judgeJoins(n *notice, bell []item, s span) {
	own := itemNaming(bell, n)

	for _, o := range n.namesakes {
		other := itemNaming(bell, o)
		if own >= 0 && other >= 0 && n.id < o.id && !n.sharesItem(o).allows(own == other) {
			j.blame("bell's groups", n, "is in one item with note-%d: %t, at %s", o.id, own == other, clock(s.To))
		}
	}
}
