package api

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/sourcestats"
)

// A flood can be spread over so many sources that none of them stands out, and that no list has room for them all. So
// GET /sending also adds up each kind in all workspaces, and all kinds of each workspace. A discard can select both.

// wideView is the sum of several sources. It leaves out what has been discarded.
type wideView struct {
	Workspace     *string `json:"workspace"`
	Kind          *string `json:"kind"`
	AllWorkspaces bool    `json:"allWorkspaces,omitempty"`
	AllKinds      bool    `json:"allKinds,omitempty"`

	Count   int64               `json:"count"`
	History sourcestats.History `json:"course"`
	Burst   sourcestats.Span    `json:"burst"`
	Spike   bool                `json:"surge,omitempty"`
	Waiting map[string]int64    `json:"waiting"` // by channel
	Since   int64               `json:"since,omitempty"`

	selector sendcontrol.Selector
	sources  map[sourcestats.Source]bool
	queued   int64
}

// wideViews collects the sums by their selectors.
type wideViews map[sendcontrol.Selector]*wideView

// of returns the sums to which a source belongs.
func (all wideViews) of(source sourcestats.Source) (views []*wideView) {
	selectors := []sendcontrol.Selector{{AllWorkspaces: true, Kind: source.Kind}}
	if source.Workspace != sourcestats.OtherWorkspaces {
		selectors = append(selectors, sendcontrol.Selector{Workspace: source.Workspace, AllKinds: true})
	}

	for _, s := range selectors {
		if all[s] == nil {
			all[s] = &wideView{
				Workspace: orNull(s.Workspace), Kind: orNull(s.Kind), AllWorkspaces: s.AllWorkspaces, AllKinds: s.AllKinds,
				History: sourcestats.History{}, Waiting: map[string]int64{}, selector: s, sources: map[sourcestats.Source]bool{},
			}
		}

		all[s].sources[source] = true
		views = append(views, all[s])
	}

	return views
}

// addQueued counts a source's messages in a channel's queue.
func (all wideViews) addQueued(source sourcestats.Source, channel string, queued sourceView) {
	for _, view := range all.of(source) {
		view.Waiting[channel] += queued.Waiting
		view.queued += queued.Waiting
		view.Since = min(cmp.Or(view.Since, queued.Since), queued.Since)
	}
}

// largest adds the sources' histories, and returns the sums of several sources that have a spike or queued messages. With
// evenIfCalm it returns the others too, because their messages may not be due yet. Spikes come first, then the longest
// queues, and then the most recipients in the last hour.
func (all wideViews) largest(histories sourcestats.Counts, now int64, evenIfCalm bool) []*wideView {
	for source, history := range histories {
		for _, view := range all.of(source) {
			view.History = view.History.Plus(history)
		}
	}

	for _, view := range all {
		view.findSpike(histories, now)
	}

	views := slices.AppendSeq([]*wideView{}, maps.Values(all))
	views = slices.DeleteFunc(views, func(v *wideView) bool { return len(v.sources) < 2 || (!v.Spike && v.queued == 0 && !evenIfCalm) })
	hourAgo := now - time.Hour.Milliseconds()

	slices.SortFunc(views, func(a, b *wideView) int {
		return cmp.Or(
			cmp.Compare(b.spikeCount(), a.spikeCount()),
			cmp.Compare(b.queued, a.queued),
			cmp.Compare(b.History.Since(hourAgo), a.History.Since(hourAgo)),
			cmp.Compare(a.selector.Describe(), b.selector.Describe()),
		)
	})

	return views[:min(len(views), shownSources)]
}

// findSpike sets the fields that follow from the history. A spike that comes mostly from one source is only that source's.
func (v *wideView) findSpike(histories sourcestats.Counts, now int64) {
	v.Count = v.History.Since(0)
	if len(v.sources) < 2 {
		return
	}

	v.Burst, v.Spike = v.History.Spike(now)

	for source := range v.sources {
		own := histories[source].Since(v.Burst.From) - histories[source].Since(v.Burst.To+1)
		if source.Workspace != sourcestats.OtherWorkspaces && 2*own > v.Burst.Count {
			v.Spike = false
		}
	}
}

func (v *wideView) spikeCount() int64 {
	if !v.Spike {
		return 0
	}

	return v.Burst.Count
}
