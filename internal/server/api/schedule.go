package api

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"herald/auth"
	"herald/internal/inbox/history"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

var (
	metricPending   = module.NewMetric("scheduled_pending", "Scheduled notifications in Redis at the last poll of this node.")
	metricAdded     = module.NewMetric("scheduled_total", "Notifications scheduled through this node.")
	metricPublished = module.NewMetric("scheduled_delivered_total", "Scheduled notifications published by this node.")
	metricCancelled = module.NewMetric("scheduled_cancelled_total", "Scheduled notifications cancelled through this node.")
	metricPostponed = module.NewMetric("scheduled_postponed_total", "Scheduled notifications that Redis failed to publish and that are postponed by a minute.")
	metricTakenBack = module.NewMetric("scheduled_taken_back_total", "Scheduled notifications removed by this node, because the request that they came with failed.")
	metricLate      = module.NewMetric("scheduled_late_seconds", "Delay of scheduled notifications that this node delivered.")
)

// Schedule publishes scheduled notifications when they are due, and lets backends list and cancel them.
// Cancellations are recorded in events, which may be nil.
func Schedule(s *schedule.Scheduler, events *history.Log, index *resources.Store) module.Module {
	api, guard := scheduleAPI{s, events, index}, module.Backend(auth.ScopePublish)
	return module.Module{
		Run: s.Run, Wake: s.Look,
		Routes: []module.Route{
			{Pattern: "GET /users/:user/scheduled", Guard: guard, Handle: module.OfUser(api.list)},
			{
				Pattern: "DELETE /users/:user/scheduled", Guard: guard, Handle: module.OfUser(api.cancelKey),
				Parameters: withWorkspace("scheduleKey"),
				Advice:     "this route cancels the scheduled notification with ?scheduleKey=, in the workspace that ?workspace= names",
			},
			{Pattern: "DELETE /scheduled/:id", Guard: guard, Handle: api.cancel, Slots: scheduledSlot},
		},
		Metrics: func(m module.Metrics) {
			st := s.Stats()
			m.Gauge(metricPending, float64(st.Pending))
			m.Count(metricAdded, st.Added)
			m.Count(metricPublished, st.Delivered)
			m.Count(metricCancelled, st.Cancelled)
			m.Count(metricPostponed, st.Failed)
			m.Count(metricTakenBack, st.TakenBack)
			module.Histogram(m, metricLate, st.Late, time.Second)
		},
		Erase: s.CancelAll, EraseStage: module.Sources,
	}
}

type scheduleAPI struct {
	scheduler *schedule.Scheduler
	events    *history.Log
	resources *resources.Store
}

func (a scheduleAPI) list(r module.Request, userID string) (any, error) {
	after := ""
	if v := r.Query("after"); len(v) > 0 {
		after = v[0]
		if _, user, ok := schedule.ParseID(after); !ok || user != userID {
			return nil, &notify.FieldError{Field: "after", Problem: "must be the id of a scheduled notification of this user"}
		}
	}
	limit, err := PageLimit(r.Query("limit"))
	if err != nil {
		return nil, err
	}
	list, more, err := a.scheduler.List(r.Context(), userID, after, limit)
	if err != nil {
		return nil, err
	}
	return encodeScheduled(userID, list, more), nil
}

// encodeScheduled returns a page of scheduled notifications. Their ids need no escapes.
func encodeScheduled(userID string, list []schedule.Entry, more bool) module.JSON {
	name, _ := json.Marshal(userID) // a string cannot fail
	b := fmt.Appendf(nil, `{"userId":%s,"scheduled":[`, name)
	for _, e := range list {
		if e.Pending && e.Draft.ScheduleKey != "" { // the notification that it replaces is still listed
			continue
		}
		if b[len(b)-1] != '[' {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{"id":"%s","deliverAt":"%s",`, e.ID, FormatDeliverAt(e.At))
		b = notify.AppendListed(b, &e.Draft)
	}
	if !more {
		return append(b, `],"next":null}`...)
	}
	return fmt.Appendf(b, `],"next":"%s"}`, list[len(list)-1].ID)
}

// FormatDeliverAt returns the field deliverAt of a response: RFC 3339 in UTC, with milliseconds.
func FormatDeliverAt(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func (a scheduleAPI) cancel(r module.Request) (any, error) {
	id, err := r.Param("id")
	if err != nil {
		return nil, err
	}
	labels, err := a.scheduler.Withdraw(r.Context(), id)
	if err != nil {
		return nil, err
	}
	_, userID, _ := schedule.ParseID(id)
	a.events.Add(history.Event{What: history.Cancelled, UserID: userID, Ref: id}.Labelled(labels))
	return map[string]int{"cancelled": 1}, nil
}

func (a scheduleAPI) cancelKey(r module.Request, userID string) (any, error) {
	keys := r.Query("scheduleKey")
	if len(keys) != 1 {
		return nil, &notify.FieldError{Field: "scheduleKey", Problem: "is required, and may be given only once"}
	}

	err := notify.CheckScheduleKey(keys[0])
	if err != nil {
		return nil, err
	}

	workspace, err := notify.OptionalWorkspace(r.Query("workspace"))
	if err != nil {
		return nil, err
	}

	omits, err := omitsWorkspace(r, workspace)
	if err != nil {
		return nil, err
	}

	removed, err := a.scheduler.CancelKey(r.Context(), userID, workspace, keys[0])
	for _, e := range removed {
		a.events.Add(history.Event{What: history.Cancelled, UserID: userID, Ref: e.ID}.Labelled(e.Draft.Labels()))
	}

	if err == nil && omits {
		err = a.checkCancellation(r.Context(), userID, keys[0], len(removed) > 0)
	}

	names := notify.Names{Workspace: workspace, ScheduleKey: keys[0]}

	return struct {
		Cancelled int `json:"cancelled"`
		warned
	}{min(len(removed), 1), warnOfUser(userID, names.Warnings()...)}, err
}

// checkCancellation fails if a cancellation without a workspace was meant for a workspace.
func (a scheduleAPI) checkCancellation(ctx context.Context, userID, key string, found bool) error {
	if !found {
		elsewhere, err := a.scheduler.HasKeyInWorkspace(ctx, userID, key)
		if !elsewhere {
			return err
		}
	}

	removal := resources.Removal{Target: "cancel\n" + userID + "\n" + key, Found: found}

	return requireWorkspace(ctx, a.resources, "the user has this scheduleKey only in a workspace, so nothing was canceled", removal)
}

// scheduledSlot returns the slot of the user in a scheduled notification's id.
func scheduledSlot(r module.Request) redisx.SlotRange {
	id, _ := r.Param("id")
	_, userID, _ := schedule.ParseID(id)
	return redisx.UserSlot(userID)
}
