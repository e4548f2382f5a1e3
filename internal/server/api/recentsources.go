package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/sourcestats"
	"herald/internal/notify/via"
	"herald/internal/recipients"
)

type recentView struct {
	Workspace *string             `json:"workspace"`
	Kind      *string             `json:"kind"`
	Count     int64               `json:"count"`
	History   sourcestats.History `json:"course"`
	Burst     sourcestats.Span    `json:"burst"`
	Spike     bool                `json:"surge,omitempty"`
	Discarded bool                `json:"discarded,omitempty"`
	Discards  []sourcestats.Span  `json:"discards,omitempty"`
	Locked    bool                `json:"locked,omitempty"`

	source sourcestats.Source
}

// undiscarded returns the parts of the last day's histories that no discard covers.
func (d SendingDeps) undiscarded(all sourcestats.Counts, now int64) sourcestats.Counts {
	left := sourcestats.Counts{}

	for source, history := range all {
		isOver := func(s sourcestats.Span) bool {
			return s.To < now-sourcestats.Kept.Milliseconds() || d.isDiscarded(source, s)
		}

		if spans := slices.DeleteFunc(slices.Clone(history), isOver); len(spans) > 0 {
			left[source] = spans
		}
	}

	return left
}

func (d SendingDeps) isDiscarded(source sourcestats.Source, s sourcestats.Span) bool {
	state := d.Store.Cached()
	locked := d.Catalogue().Locks(source.Kind, recipients.Email)

	return state.Discards(source.Labels(), (s.From+s.To)/2, locked) && state.Discards(source.Labels(), s.To, locked)
}

// recentSources returns the largest sources. Those that are wholly discarded get only the places that are left.
func recentSources(all, left sourcestats.Counts, now int64) (sources []sourcestats.Source) {
	for _, counts := range []sourcestats.Counts{left, all} {
		counts = maps.Clone(counts)
		maps.DeleteFunc(counts, func(s sourcestats.Source, _ sourcestats.History) bool {
			return s.Workspace == sourcestats.OtherWorkspaces
		})

		for _, source := range counts.Largest(now, shownSources, sourcestats.Kept, 10*time.Minute) {
			hasRoom := left[source] != nil || len(sources) < shownSources
			if hasRoom && len(sources) < 2*shownSources && !slices.Contains(sources, source) {
				sources = append(sources, source)
			}
		}
	}

	return sources
}

func (d SendingDeps) recent(all sourcestats.Counts, now int64) []recentView {
	state := d.Store.Cached()
	dayBegan := now - sourcestats.Kept.Milliseconds()
	left := d.undiscarded(all, now)
	views := []recentView{}

	for _, source := range recentSources(all, left, now) {
		history := slices.DeleteFunc(slices.Clone(all[source]), func(s sourcestats.Span) bool { return s.To < dayBegan })

		view := recentView{Workspace: orNull(source.Workspace), Kind: orNull(source.Kind), Count: history.Since(dayBegan), History: history, source: source}
		view.Locked = d.Catalogue().Locks(source.Kind, recipients.Email)

		for _, discard := range state.DiscardsOf(source.Labels(), view.Locked) {
			if discard.Before > history[0].From {
				count := history.Since(discard.Since) - history.Since(discard.Before)
				view.Discards = append(view.Discards, sourcestats.Span{From: discard.Since, To: discard.Before - 1, Count: count})
			}
		}
		slices.SortFunc(view.Discards, func(a, b sourcestats.Span) int { return cmp.Compare(a.From, b.From) })

		// Look for a spike only in the time spans that no discard covers, so that a discarded flood does not hide the
		// next flood.
		view.Burst, view.Spike = left[source].Spike(now)

		if !view.Spike {
			view.Burst = history.LatestRise(history.Latest().Burst(now), now)
			view.Discarded = d.isDiscarded(source, view.Burst)
		}

		views = append(views, view)
	}

	slices.SortStableFunc(views, func(a, b recentView) int { return cmp.Compare(b.Count, a.Count) })

	return views
}

// spikes returns the burst of each source, kind or workspace that has far more recipients than usual.
func (d SendingDeps) spikes(all sourcestats.Counts, now int64) map[sendcontrol.Selector]sourcestats.Span {
	spikes := map[sendcontrol.Selector]sourcestats.Span{}

	for _, v := range d.recent(all, now) {
		if v.Spike {
			spikes[sendcontrol.Selector{Workspace: v.source.Workspace, Kind: v.source.Kind}] = v.Burst
		}
	}

	for _, v := range (wideViews{}).largest(d.undiscarded(all, now), now, false) {
		spikes[v.selector] = v.Burst
	}

	return spikes
}

// HasSpike reports whether any source, kind or workspace has far more recipients than usual. It is false if Redis fails.
func (d SendingDeps) HasSpike(ctx context.Context) bool {
	all, now, _ := d.Sources.Read(ctx)

	return len(d.spikes(all, now)) > 0
}

// watchSources periodically saves this node's recipient counts for each source (a workspace and a kind) to Redis, until
// ctx ends. It logs each spike in the counts once.
func (d SendingDeps) watchSources(ctx context.Context) {
	var logged map[sendcontrol.Selector]sourcestats.Span

	d.Sources.Run(ctx, func(all sourcestats.Counts, now int64) {
		spikes := d.spikes(all, now)

		for s, burst := range spikes {
			if burst.From > logged[s].To {
				d.Log.Warn("a source has far more recipients than usual; if that is a flood, discard it on the dashboard or with gateway sending",
					"workspace", s.Workspace, "kind", s.Kind, "selection", s.Describe(), "recipients", burst.Count, "since", burst.From)
			}
		}

		logged = spikes
	})
}

// knowsSource reports whether a discard's selector matches any source (a workspace and a kind) that has published
// recently or has queued messages. It is true if Redis fails.
func (d SendingDeps) knowsSource(ctx context.Context, s sendcontrol.Selector) bool {
	all, _, err := d.Sources.Read(ctx)
	known := slices.Collect(maps.Keys(all))

	for _, channel := range via.Names() {
		survey, unread := d.Fallback.Survey(ctx, channel)
		err = cmp.Or(err, unread)

		for _, source := range survey.Flows {
			if !source.Digest {
				known = append(known, sourcestats.Source{Workspace: source.Workspace, Kind: source.Kind})
			}
		}
	}

	return err != nil || slices.ContainsFunc(known, func(f sourcestats.Source) bool {
		return (s.AllWorkspaces || s.Workspace == f.Workspace) && (s.AllKinds || s.Kind == f.Kind)
	})
}
