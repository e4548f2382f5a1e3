package inbox

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"herald/internal/notify"
)

// shownActors is how many actors a frame lists (tally.lua).
const shownActors = 3

// FrameOf returns the group's frame as if the group had only the shown events. shown must be oldest first, and not
// empty. The frame has the message of the last shown event, and neither counts nor names the events that are left out.
func (g *Group) FrameOf(shown []*GroupEvent) string {
	kinds, known := g.kindsOfForgotten()
	if len(shown) == len(g.Events) && (kinds != nil || !known) {
		return g.JSON
	}

	newest := shown[len(shown)-1]
	frame := newest.JSON
	if id, _, _ := notify.ParseStored(frame); id != g.ID {
		frame = strings.Replace(frame, notify.StoredHead+idText(id), notify.StoredHead+idText(g.ID), 1)
	}

	// The frame stored with an event counts that event and all earlier ones. So if exactly those events are to be
	// shown, the frame's counts are already correct.
	isShown := func(kind string) bool {
		return slices.ContainsFunc(shown, func(e *GroupEvent) bool { return e.Kind == kind })
	}
	forgottenAreShown := !known || (kinds != nil && len(slices.DeleteFunc(kinds, isShown)) == 0)
	if forgottenAreShown && slices.Equal(shown, g.Events[:len(shown)]) {
		return frame
	}

	return g.tallyOf(shown).writeTo(frame)
}

func (t tally) writeTo(frame string) string {
	before, rest, _ := strings.Cut(frame, `,"count":`)
	_, after, _ := strings.Cut(rest, `]},`)

	actors := make([]string, len(t.Actors))
	for i, actor := range t.Actors {
		actors[i] = string(actor)
	}

	return fmt.Sprintf(`%s,"count":%d,"actorCount":%d,"actors":[%s]},%s`, before, t.Count, t.ActorCount, strings.Join(actors, ","), after)
}

// tallyOf returns the counts and actors of a group that has only the shown events. The counts include events that the
// group no longer stores, if those are known to be of the same kinds as the shown events.
func (g *Group) tallyOf(shown []*GroupEvent) tally {
	t := tally{Actors: actorsOf(shown)}
	t.ActorCount = len(t.Actors)
	t.Actors = t.Actors[:min(shownActors, len(t.Actors))]

	kinds, _ := g.kindsOfForgotten()
	likeLeftOut := slices.ContainsFunc(g.Events, func(e *GroupEvent) bool {
		return slices.Contains(kinds, e.Kind) && !slices.Contains(shown, e)
	})

	if kinds != nil && !likeLeftOut {
		leftOut := len(actorsOf(g.Events)) - t.ActorCount
		t.Count = len(shown) + g.Forgotten
		t.ActorCount = min(t.Count, g.Events[len(g.Events)-1].tally.ActorCount-leftOut)

		return t
	}

	for _, e := range shown {
		t.Count += 1 + e.Forgotten
	}
	t.Count = min(t.Count, len(shown)+g.Forgotten) // some of the dropped events may have been recalled

	return t
}

// kindsOfForgotten returns the kinds of the events that the group counts but no longer stores. Only hashes of those
// kinds are recorded, so their names are taken from the stored events, and kinds is nil if any name cannot be found.
// known is false if the group has dropped no events, or has not recorded their kinds.
func (g *Group) kindsOfForgotten() (kinds []string, known bool) {
	if g.Forgotten == 0 || len(g.forgottenKinds) == 0 || strings.ContainsAny(g.forgottenKinds[0], ".*?") {
		return nil, false
	}

	for _, digest := range g.forgottenKinds {
		i := slices.IndexFunc(g.Events, func(e *GroupEvent) bool { return shortDigest([]byte(e.Kind)) == digest })
		if i < 0 {
			return nil, true
		}
		kinds = append(kinds, g.Events[i].Kind)
	}

	return kinds, true
}

// actorsOf returns the distinct actors of some events, newest first.
func actorsOf(events []*GroupEvent) (actors []json.RawMessage) {
	listed := map[string]bool{}
	for _, e := range slices.Backward(events) {
		if !e.HasActor {
			continue
		}

		var actor notify.Actor
		_ = json.Unmarshal(e.tally.Actors[0], &actor) // cannot fail, because it was parsed as JSON before
		if !listed[actor.ID] {
			listed[actor.ID] = true
			actors = append(actors, e.tally.Actors[0])
		}
	}

	return actors
}
