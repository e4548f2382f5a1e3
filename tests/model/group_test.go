package model

import (
	"fmt"
	"slices"
	"strings"
)

// heldEvents is how many events a group holds in any case. The walker's groups have no more; longer ones are in the
// simulation (package simulation).
const heldEvents = 7

// groupKey returns the key for the next event of a group, which changes before the group could forget one.
func (w *walker) groupKey(t thing, name string) string {
	if w.groupEvents == nil {
		w.groupEvents = map[string]int{}
	}

	group := fmt.Sprint(t, name)
	generation := w.groupEvents[group] / heldEvents
	w.groupEvents[group]++

	return name + strings.Repeat("+", generation)
}

// event is what one publish has given a user.
type event struct {
	draft
	of     *broadcast // nil: a direct publish
	action string     // that the user has taken
}

// group is what an item knows besides the event that it shows.
type group struct {
	earlier []event // oldest first
	closed  bool    // an event has started a new group beside it
}

// wouldLoseTo reports whether an event would lose a part of its life if d joined.
func (it *item) wouldLoseTo(d draft) bool {
	outlives := func(e *event) bool { return d.ttl != 0 && (e.ttl == 0 || e.ttl > d.ttl) }

	return slices.ContainsFunc(it.held(), outlives)
}

// with returns the group after an event has stopped being the newest.
func (g group) with(e event) group {
	g.earlier = append(slices.Clone(g.earlier), e)

	return g
}

// held returns the events that can be changed, oldest first.
func (it *item) held() (events []*event) {
	for i := range it.earlier {
		events = append(events, &it.earlier[i])
	}

	return append(events, &it.event)
}

// actors returns all distinct ones, newest first.
func (it *item) actors() (actors []string) {
	for _, e := range slices.Backward(append(slices.Clone(it.earlier), it.event)) {
		if e.actor != "" && !slices.Contains(actors, e.actor) {
			actors = append(actors, e.actor)
		}
	}

	return actors
}

// recallEvents returns the held events that it has removed, and whether the item has nothing left to show.
func (it *item) recallEvents(selects func(*event) bool) (recalled []event, empty bool) {
	var kept []event
	for _, e := range it.held() {
		if !selects(e) {
			kept = append(kept, *e)
			continue
		}

		recalled = append(recalled, *e)
	}

	if len(kept) == 0 {
		return recalled, true
	}

	// The item keeps its lifetime.
	shown := kept[len(kept)-1]
	shown.expires = it.expires
	shown.ttl = it.ttl
	it.event = shown
	it.earlier = kept[:len(kept)-1]

	return recalled, false
}
