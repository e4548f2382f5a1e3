package inbox

import (
	"fmt"
	"slices"
	"strings"
)

// eventRun summarizes consecutive events of one kind that a notification group counts but no longer stores (see
// internal/publishing/broker/times.lua). It stands for count events, which were published between from and from+width, in Unix ms.
type eventRun struct {
	kind               string // the shortDigest of the kind
	from, width, count int64
}

func parseRuns(members []string) (runs []eventRun) {
	for _, member := range members {
		if !strings.HasPrefix(member, "t") {
			continue
		}

		for _, text := range strings.Fields(member)[1:] {
			var r eventRun
			_, _ = fmt.Sscan(strings.ReplaceAll(text, ",", " "), &r.kind, &r.from, &r.width, &r.count) // cannot fail, because our script wrote it
			runs = append(runs, r)
		}
	}

	return runs
}

// DiscardedEvents are the events of a group that the operator has discarded.
type DiscardedEvents struct {
	Held      []*GroupEvent
	Forgotten map[string]int // how many of the group's dropped events were discarded, by kind
}

// CountForgotten estimates how many events of a kind the group has dropped from storage that were published in certain
// periods. The function covers reports whether a time, in Unix ms, is in one of those periods. The exact times are not
// stored, so the events of each eventRun are assumed to be evenly spaced.
func (g *Group) CountForgotten(kind string, covers func(published int64) bool) (n int) {
	var count func(r eventRun, first, last int64) int64
	count = func(r eventRun, first, last int64) int64 {
		begins := covers(r.from + r.width*first/max(1, r.count-1))
		ends := covers(r.from + r.width*last/max(1, r.count-1))

		switch {
		case (begins != ends && first < last) || last-first > r.count/128: // a discarded period may begin or end inside this range, so split it
			return count(r, first, (first+last)/2) + count(r, (first+last)/2+1, last)
		case begins:
			return last - first + 1
		default:
			return 0
		}
	}

	for _, r := range g.runs {
		if r.kind == shortDigest([]byte(kind)) {
			n += int(count(r, 0, r.count-1))
		}
	}

	return n
}

// FrameWithout is like FrameOf, but also leaves discarded events out of the frame's count and actors.
func (g *Group) FrameWithout(d DiscardedEvents, shown []*GroupEvent) string {
	if len(g.runs) == 0 || len(d.Held)+len(d.Forgotten) == 0 {
		return g.FrameOf(shown)
	}

	// First count as if nothing were discarded, and then subtract the discarded events.
	undiscarded := slices.DeleteFunc(slices.Clone(g.Events), func(e *GroupEvent) bool {
		return !slices.Contains(shown, e) && !slices.Contains(d.Held, e)
	})
	all := g.tallyOf(undiscarded)

	t := tally{Count: all.Count - len(d.Held), Actors: actorsOf(shown)}
	for _, n := range d.Forgotten {
		t.Count -= n
	}

	t.Count = max(t.Count, len(shown))

	// Estimate how many actors to subtract, because the actors of events that are no longer stored are unknown. Assume
	// that the discarded events came from a runaway loop, which used either the same actor every time or a new actor
	// every time. The discarded events that are still stored show which of the two it was.
	lost := all.Count - t.Count
	if len(d.Held) > 1 && len(actorsOf(d.Held)) <= 1 {
		lost = len(actorsOf(undiscarded)) - len(t.Actors)
	}

	t.ActorCount = min(t.Count, max(len(t.Actors), all.ActorCount-lost))
	t.Actors = t.Actors[:min(shownActors, len(t.Actors))]

	return t.writeTo(g.FrameOf(shown))
}
