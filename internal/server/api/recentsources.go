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

func (d SendingDeps) recent(all sourcestats.Counts, now int64) []recentView {
	state := d.Store.Cached()
	dayBegan := now - sourcestats.Kept.Milliseconds()
	views := []recentView{}

	for _, source := range all.Largest(now, shownSources, sourcestats.Kept, 10*time.Minute) {
		history := slices.DeleteFunc(all[source], func(s sourcestats.Span) bool { return s.To < dayBegan })

		view := recentView{Workspace: orNull(source.Workspace), Kind: orNull(source.Kind), Count: history.Since(dayBegan), History: history, source: source}
		view.Locked = d.Catalogue().Locks(source.Kind, recipients.Email)

		for _, discard := range state.DiscardsOf(source.Labels(), view.Locked) {
			if discard.Before > history[0].From {
				count := history.Since(discard.Since) - history.Since(discard.Before)
				view.Discards = append(view.Discards, sourcestats.Span{From: discard.Since, To: discard.Before - 1, Count: count})
			}
		}
		slices.SortFunc(view.Discards, func(a, b sourcestats.Span) int { return cmp.Compare(a.From, b.From) })

		isDiscarded := func(s sourcestats.Span) bool {
			return state.Discards(source.Labels(), (s.From+s.To)/2, view.Locked) && state.Discards(source.Labels(), s.To, view.Locked)
		}

		// Look for a spike only in the time spans that no discard covers, so that a discarded flood does not hide the
		// next flood.
		left := slices.DeleteFunc(slices.Clone(history), isDiscarded)
		burst := left.Burst(now)
		view.Burst = left.LatestRise(burst, now)
		view.Spike = left.IsSpike(burst, now) || left.IsSpike(view.Burst, now)

		if !view.Spike {
			view.Burst = history.LatestRise(history.Latest().Burst(now), now)
			view.Discarded = isDiscarded(view.Burst)
		}

		views = append(views, view)
	}

	slices.SortStableFunc(views, func(a, b recentView) int { return cmp.Compare(b.Count, a.Count) })

	return views
}

// HasSpike reports whether any source (a workspace and a kind) has far more recipients than usual. It is false if Redis
// fails.
func (d SendingDeps) HasSpike(ctx context.Context) bool {
	all, now, _ := d.Sources.Read(ctx)

	return slices.ContainsFunc(d.recent(all, now), func(v recentView) bool { return v.Spike })
}

// watchSources periodically saves this node's recipient counts for each source (a workspace and a kind) to Redis, until
// ctx ends. It logs each spike in the counts once.
func (d SendingDeps) watchSources(ctx context.Context) {
	var logged map[sourcestats.Source]sourcestats.Span

	d.Sources.Run(ctx, func(all sourcestats.Counts, now int64) {
		spiking := map[sourcestats.Source]sourcestats.Span{}

		for _, v := range d.recent(all, now) {
			if !v.Spike {
				continue
			}

			spiking[v.source] = v.Burst
			if v.Burst.From > logged[v.source].To {
				d.Log.Warn("a source has far more recipients than usual; if that is a flood, discard it on the dashboard or with gateway sending",
					"workspace", v.source.Workspace, "kind", v.source.Kind, "recipients", v.Burst.Count, "since", v.Burst.From)
			}
		}

		logged = spiking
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
