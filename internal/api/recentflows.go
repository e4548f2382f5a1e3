package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"herald/internal/message/via"
	"herald/internal/store/flows"
	"herald/internal/store/recipients"
	"herald/internal/store/sending"
)

type recentView struct {
	Workspace *string      `json:"workspace"`
	Kind      *string      `json:"kind"`
	Count     int64        `json:"count"`
	Course    flows.Course `json:"course"`
	Burst     flows.Span   `json:"burst"`
	Surge     bool         `json:"surge,omitempty"`
	Discarded bool         `json:"discarded,omitempty"`
	Locked    bool         `json:"locked,omitempty"`

	flow flows.Flow
}

func (d SendingDeps) recent(all flows.Counts, now int64) []recentView {
	state := d.Store.Known()
	dayBegan := now - flows.Kept.Milliseconds()
	views := []recentView{}

	for _, flow := range all.Leaders(now, shownFlows, flows.Kept, 10*time.Minute) {
		course := slices.DeleteFunc(all[flow], func(s flows.Span) bool { return s.To < dayBegan })

		view := recentView{Workspace: orNull(flow.Workspace), Kind: orNull(flow.Kind), Count: course.Since(dayBegan), Course: course, flow: flow}
		view.Locked = d.Catalogue().Locks(flow.Kind, recipients.Email)

		isDiscarded := func(s flows.Span) bool {
			return state.Discards(flow.Labels(), (s.From+s.To)/2, view.Locked) && state.Discards(flow.Labels(), s.To, view.Locked)
		}

		// A discarded flood must not hide the next one.
		left := slices.DeleteFunc(slices.Clone(course), isDiscarded)
		burst := left.Burst(now)
		view.Burst = left.LatestRise(burst, now)
		view.Surge = left.IsSurge(burst, now) || left.IsSurge(view.Burst, now)

		if !view.Surge {
			view.Burst = course.LatestRise(course.Latest().Burst(now), now)
			view.Discarded = isDiscarded(view.Burst)
		}

		views = append(views, view)
	}

	slices.SortStableFunc(views, func(a, b recentView) int { return cmp.Compare(b.Count, a.Count) })

	return views
}

// Surging reports whether a flow surges. It is false if Redis fails.
func (d SendingDeps) Surging(ctx context.Context) bool {
	all, now, _ := d.Flows.Read(ctx)

	return slices.ContainsFunc(d.recent(all, now), func(v recentView) bool { return v.Surge })
}

// watchFlows saves this node's counts until ctx ends, and logs each surge once.
func (d SendingDeps) watchFlows(ctx context.Context) {
	var logged map[flows.Flow]flows.Span

	d.Flows.Run(ctx, func(all flows.Counts, now int64) {
		surging := map[flows.Flow]flows.Span{}

		for _, v := range d.recent(all, now) {
			if !v.Surge {
				continue
			}

			surging[v.flow] = v.Burst
			if v.Burst.From > logged[v.flow].To {
				d.Log.Warn("a source has far more recipients than usual; if that is a flood, discard it on the dashboard or with gateway sending",
					"workspace", v.flow.Workspace, "kind", v.flow.Kind, "recipients", v.Burst.Count, "since", v.Burst.From)
			}
		}

		logged = surging
	})
}

// knowsFlow reports whether a discard is about a recent or queued flow. It is true if Redis fails.
func (d SendingDeps) knowsFlow(ctx context.Context, s sending.Selector) bool {
	all, _, err := d.Flows.Read(ctx)
	known := slices.Collect(maps.Keys(all))

	for _, channel := range via.Names() {
		survey, unread := d.Fallback.Survey(ctx, channel)
		err = cmp.Or(err, unread)

		for _, flow := range survey.Flows {
			if !flow.Digest {
				known = append(known, flows.Flow{Workspace: flow.Workspace, Kind: flow.Kind})
			}
		}
	}

	return err != nil || slices.ContainsFunc(known, func(f flows.Flow) bool {
		return (s.AllWorkspaces || s.Workspace == f.Workspace) && (s.AllKinds || s.Kind == f.Kind)
	})
}
