package api

import (
	"context"
	"log/slog"
	"strings"

	"herald/auth"
	"herald/internal/channel/webhook"
	"herald/internal/delivery"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/sourcestats"
	"herald/internal/fallback"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

// SendingPaused describes the pause of one node.
const SendingPaused = "HERALD_SENDING=paused: this node sends no email, push notification, badge or webhook"

// SharedPause describes the pause of all nodes.
func SharedPause(state *sendcontrol.State) string {
	if state.WentBack {
		return "sending is paused because Redis went back to an earlier state: no node sends email, push notifications, badges or webhooks"
	}
	if state.Restored() {
		return "sending is paused because a backup was restored: no node sends email, push notifications, badges or webhooks"
	}

	return "sending is paused: no node sends email, push notifications, badges or webhook fallbacks"
}

// ResumeAdvice says how to end the pause of all nodes.
func ResumeAdvice(state *sendcontrol.State) string {
	const resume = "to resume, run gateway sending resume, or use the dashboard"
	if state.WentBack {
		return "first repeat the unsubscribes and erasures that were lost, and discard the messages that were already sent; " + resume
	}

	return resume
}

// PauseDetail describes the pause of all nodes, and says how to end it.
func PauseDetail(state *sendcontrol.State) string {
	return SharedPause(state) + "; " + ResumeAdvice(state)
}

var (
	metricSendingPaused = module.NewMetric("sending_paused", "1 while sending is paused for all nodes, or this node runs with HERALD_SENDING=paused.")
	metricSetbackPause  = module.NewMetric("sending_paused_by_setback", "1 while sending is paused because Redis went back by more than 30 seconds.")
)

// SendingDeps holds the dependencies of the routes under /sending.
type SendingDeps struct {
	NodePaused bool // this node runs with HERALD_SENDING=paused
	Store      *sendcontrol.Store
	Sources    *sourcestats.Counter
	Fallback   *fallback.Fallback
	Webhooks   *webhook.Sender // nil if this node has none
	Catalogue  func() *recipients.Catalogue
	Log        *slog.Logger
	Troubles   delivery.Troubles

	// Tell makes all nodes reload the pause and the discards from Redis. It returns the names of the nodes that have
	// HERALD_SENDING=paused.
	Tell func(context.Context) (pausedNodes string)
}

// Sending returns the module with which the operator sees the queues, pauses them and discards a flood.
func Sending(d SendingDeps) module.Module {
	slots := func(module.Request) redisx.SlotRange { return d.Store.Slots() }

	change := func(action string, handle module.Handler, advice string) module.Route {
		return module.Route{
			Pattern: "POST /sending/" + action, Admin: "sending/" + action, Guard: module.Backend(auth.ScopeSending), Handle: handle,
			Audit: action, Confirm: true, Slots: slots, NoBody: action != "discard", Advice: advice,
		}
	}

	return module.Module{
		Routes: []module.Route{
			{Pattern: "GET /sending", Admin: "sending.json", Guard: module.Backend(auth.ScopeSending, auth.ScopeTimeline, auth.ScopeSupport), Handle: d.show},
			change("pause", d.pause, pauseIsForAll),
			change("resume", d.resume, pauseIsForAll),
			change("discard", d.discard, "select with workspace, kind, since and before in the body"),
		},
		Run: d.watchSources,
		Health: func(fields map[string]any) {
			switch {
			case d.NodePaused:
				fields["sending"] = map[string]string{"status": "paused", "detail": SendingPaused}
			case d.Store.Paused():
				fields["sending"] = map[string]string{"status": "paused", "detail": strings.TrimSuffix(PauseDetail(d.Store.Cached())+"; "+d.Store.Problem(), "; ")}
			case d.Store.Problem() != "":
				fields["sending"] = map[string]string{"status": "failing", "detail": d.Store.Problem()}
			}
		},
		Metrics: func(m module.Metrics) {
			m.Gauge(metricSendingPaused, module.OneIf(d.NodePaused || d.Store.Paused()))
			m.Gauge(metricSetbackPause, module.OneIf(d.Store.Cached().WentBack))
		},
	}
}

const pauseIsForAll = "a pause holds all workspaces and kinds; to end the messages of one, use POST /sending/discard"

// shownSources is how many sources GET /sending lists for each channel.
const shownSources = 10

type queueView struct {
	Waiting     int64        `json:"waiting"`
	OldestAgeMs int64        `json:"oldestAgeMs"`
	Discarded   int64        `json:"discarded,omitempty"`
	Sources     []sourceView `json:"flows"`
}

type sourceView struct {
	Workspace *string `json:"workspace"`
	Kind      *string `json:"kind"`
	Waiting   int64   `json:"waiting"`
	Digest    bool    `json:"digest,omitempty"`
	Discarded bool    `json:"discarded,omitempty"`
	Locked    bool    `json:"locked,omitempty"`
	Since     int64   `json:"since,omitempty"`
}

func (d SendingDeps) show(r module.Request) (any, error) {
	state, err := d.Store.Refresh(r.Context())
	if err != nil {
		return nil, err
	}

	// Count the messages that are not due before counting the channels' queues. A message moves into a queue when it
	// becomes due, so in the opposite order both counts could miss it.
	notDue, err := d.Fallback.NotDue(r.Context())
	if err != nil {
		return nil, err
	}

	channels := map[string]queueView{}
	wide := wideViews{}

	for _, channel := range via.All() {
		survey, err := d.Fallback.Survey(r.Context(), channel.Name)
		if err != nil {
			return nil, err
		}

		// A webhook fallback leaves the channel's queue for the outbox, where it is retried.
		if channel.Name == notify.ViaWebhook && d.Webhooks != nil {
			events, err := d.Webhooks.Waiting(r.Context())
			if err != nil {
				return nil, err
			}

			survey.Waiting += events
		}

		channels[channel.Name] = d.queueViewOf(r.Context(), survey, channel.Name, wide)
	}

	all, now, err := d.Sources.Read(r.Context())
	if err != nil {
		return nil, err
	}

	response := map[string]any{"paused": state.Paused, "notDue": notDue, "channels": channels, "recent": d.recent(all, now)}
	response["wide"] = wide.largest(d.undiscarded(all, now), now, state.Paused)

	if state.Paused {
		response["detail"] = PauseDetail(state)
	}

	return response, nil
}

// queueViewOf lists a queue's largest sources, and adds all that are not discarded to wide. The discarded sources get
// only the places that are left.
func (d SendingDeps) queueViewOf(ctx context.Context, survey fallback.Survey, channel string, wide wideViews) queueView {
	view := queueView{Waiting: survey.Waiting, OldestAgeMs: survey.Oldest.Milliseconds(), Sources: []sourceView{}}
	var discarded []sourceView

	for _, source := range survey.Flows {
		one := d.viewOf(ctx, source, channel, len(view.Sources) < shownSources)
		if one.Discarded {
			view.Discarded += source.Waiting
			discarded = append(discarded, one)

			continue
		}

		view.Sources = append(view.Sources, one)
		if !source.Digest {
			wide.addQueued(sourcestats.Source{Workspace: source.Workspace, Kind: source.Kind}, channel, one)
		}
	}

	view.Sources = append(view.Sources, discarded...)
	view.Sources = view.Sources[:min(len(view.Sources), shownSources)]

	return view
}

// viewOf describes a source. Unless it may be listed, it saves the read for the exact time of its oldest message.
func (d SendingDeps) viewOf(ctx context.Context, source fallback.FlowSurvey, channel string, mayBeListed bool) sourceView {
	view := sourceView{Workspace: orNull(source.Workspace), Kind: orNull(source.Kind), Waiting: source.Waiting, Digest: source.Digest}
	if source.Digest {
		return view
	}

	view.Since = source.Oldest.UnixMilli()
	if mayBeListed {
		view.Since = d.Fallback.Since(ctx, source).UnixMilli()
	}

	state := d.Store.Cached()
	view.Locked = channel == recipients.Email && d.Catalogue().Locks(source.Kind, channel)

	labels := notify.Labels{Workspace: source.Workspace, Kind: source.Kind}
	view.Discarded = state.Discards(labels, view.Since, view.Locked) && state.Discards(labels, source.Newest.UnixMilli(), view.Locked)

	return view
}

func orNull(name string) *string {
	if name == "" {
		return nil
	}

	return &name
}

type pauseView struct {
	Paused bool `json:"paused"`
	warned
}

func (d SendingDeps) pause(r module.Request) (any, error) {
	if err := d.Store.SetPaused(r.Context(), true); err != nil {
		return nil, err
	}

	d.Tell(r.Context())

	return pauseView{Paused: true}, nil
}

func (d SendingDeps) resume(r module.Request) (any, error) {
	if err := d.Store.SetPaused(r.Context(), false); err != nil {
		return nil, err
	}

	var view pauseView
	if nodes := d.Tell(r.Context()); nodes != "" {
		view.Warnings = []string{"these nodes send nothing until you restart them without HERALD_SENDING=paused: " + nodes}
	}

	for _, channel := range via.Names() {
		if t := d.Troubles.Of(r.Context(), channel); t.RisksLockout {
			view.Warnings = append(view.Warnings, "the password for "+channel+" was rejected, and more attempts could lock the account, "+
				"so a node that has that password does not try again before "+healthTime(t.NextProbe))
		}
	}

	return view, nil
}
