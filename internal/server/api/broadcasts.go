package api

import (
	"herald/auth"
	"herald/internal/channel/email/emailcontent"
	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
)

var (
	metricBroadcasts    = module.NewMetric("broadcasts_total", "Broadcasts accepted by this node.", "mode")
	metricCopies        = module.NewMetric("broadcast_copies_total", "Stored copies of broadcasts that this node has published.", "result")
	metricPauses        = module.NewMetric("broadcast_pauses_total", "Times that a broadcast job has paused on this node.", "reason")
	metricPausedRetries = module.NewMetric("broadcast_retries_total", "Failed retries of paused broadcast jobs on this node. It rises while a job stays paused.")
	metricDropped       = module.NewMetric("broadcasts_dropped_total", "Ephemeral broadcasts that this node could not deliver.")
	metricAnnouncements = module.NewMetric("announcements", "Broadcasts to everyone that have not ended, as this node knows them.")
)

// Broadcasts runs broadcast jobs, and lets backends list, change and recall them.
func Broadcasts(b *broadcast.Broadcasts, contents *emailcontent.Store) module.Module {
	return module.Module{
		Run: b.Run, Wake: b.Look, Contact: b.Contact, Routes: broadcastRoutes(b, contents),
		Channels: map[string]func(string){b.Channel(): b.Hear}, Subscribed: b.Changed,
		Erase: b.Erase, EraseStage: module.Pending,
		Metrics: func(m module.Metrics) {
			st := b.Stats()
			module.CountEach(m, metricBroadcasts, st.Accepted)
			module.CountEach(m, metricCopies, st.Copies)
			module.CountEach(m, metricPauses, st.Pauses)
			m.Count(metricPausedRetries, st.Retries)
			m.Count(metricDropped, st.Dropped)
			m.Gauge(metricAnnouncements, float64(st.Announcements))
		},
	}
}

// listedBroadcasts is the most that GET /broadcasts returns.
const listedBroadcasts = 100

// listBroadcasts is GET /broadcasts.
func listBroadcasts(r module.Request, b *broadcast.Broadcasts) (any, error) {
	first := func(name string) string { return append(r.Query(name), "")[0] }
	switch state, before := first("state"), first("before"); {
	case state == "all" && before != "" && !broadcast.ValidID(before):
		return nil, &notify.FieldError{Field: "before", Problem: "must be the id of a broadcast, such as the next of the previous page"}
	case state == "all":
		return allBroadcasts(r, b, before)
	case state != "" && state != "unfinished":
		return nil, &notify.FieldError{Field: "state", Problem: `must be "unfinished" or "all"`}
	case before != "":
		return nil, &notify.FieldError{Field: "before", Problem: "needs state=all"}
	}
	list, all, err := b.Unfinished(r.Context(), listedBroadcasts)
	return map[string]any{"broadcasts": list, "unfinished": all}, err
}

func allBroadcasts(r module.Request, b *broadcast.Broadcasts, before string) (_ any, err error) {
	limit := listedBroadcasts
	if v := r.Query("limit"); len(v) > 0 {
		if limit, err = PageLimit(v); err != nil {
			return nil, err
		}
	}
	list, next, err := b.All(r.Context(), before, limit)
	if err != nil {
		return nil, err
	}
	unfinished, err := b.CountUnfinished(r.Context())
	page := map[string]any{"broadcasts": list, "unfinished": unfinished, "next": nil}
	if next != "" {
		page["next"] = next
	}
	return page, err
}

func broadcastRoutes(b *broadcast.Broadcasts, contents *emailcontent.Store) []module.Route {
	guard := module.Backend(auth.ScopeBroadcast)
	route := func(method string, handle func(r module.Request, id string) (broadcast.Status, error)) module.Route {
		one := module.Route{
			Pattern: method + " /broadcasts/:id", Guard: guard, Slots: func(module.Request) redisx.SlotRange { return broadcast.Slot() },
			Handle: func(r module.Request) (any, error) {
				id, err := r.Param("id")
				if err != nil {
					return nil, err
				}
				return handle(r, id)
			},
		}

		if method != "GET" {
			one.Advice = "this route changes every recipient's copy; for one user, use " + method + " /users/:user/notifications/:id"
		}
		if method == "DELETE" {
			one.Parameters = []string{"only"}
		}

		return one
	}
	return []module.Route{
		{Pattern: "GET /broadcasts", Guard: guard, Handle: func(r module.Request) (any, error) { return listBroadcasts(r, b) }},
		route("GET", func(r module.Request, id string) (broadcast.Status, error) { return b.Status(r.Context(), id) }),
		route("DELETE", broadcastChanges{b, contents}.recall),
		route("PATCH", broadcastChanges{b, contents}.edit),
	}
}

type broadcastChanges struct {
	broadcasts *broadcast.Broadcasts
	emails     *emailcontent.Store
}

func (a broadcastChanges) recall(r module.Request, id string) (s broadcast.Status, _ error) {
	wholeGroup, err := notify.ParseOnly(r.Query("only"))
	if err != nil {
		return s, err
	}

	s, err = a.broadcasts.Recall(r.Context(), id, wholeGroup)
	if err != nil {
		return s, err
	}

	return s, a.emails.Delete(r.Context(), s.EmailID)
}

func (a broadcastChanges) edit(r module.Request, id string) (s broadcast.Status, _ error) {
	body, err := r.Body()
	if err != nil {
		return s, err
	}

	edit, err := a.emails.ParseEdit(body)
	if err != nil {
		return s, err
	}

	s, err = a.broadcasts.Status(r.Context(), id)
	if err != nil {
		return s, err
	}

	warnings, err := a.emails.Edit(r.Context(), edit, "", s.EmailID)
	if err != nil {
		return s, err
	}

	s, err = a.broadcasts.Edit(r.Context(), id, edit.Message)
	s.Warnings = warnings

	return s, err
}
