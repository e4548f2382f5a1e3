package api

import (
	"errors"

	"herald/auth"
	"herald/internal/explain"
	"herald/internal/module"
	"herald/notify"
)

// Timeline tells support what became of a user's notifications.
func Timeline(e *explain.Explainer) module.Module {
	show := func(r module.Request, userID string) (any, error) {
		q, err := TimelineQuery(userID, r.Query)
		if err != nil {
			return nil, err
		}
		q.Private = true
		t, err := e.Timeline(r.Context(), q)
		if errors.Is(err, explain.ErrReference) {
			err = &notify.FieldError{Field: "notification", Problem: err.Error()}
		}
		return t, err
	}
	return module.Module{
		Routes: []module.Route{{Pattern: "GET /users/:user/timeline", Guard: module.Backend(auth.ScopeTimeline), Handle: module.OfUser(show)}},
		Run:    e.Journal.Run, Close: e.Journal.Flush, Erase: e.Journal.Erase, EraseStage: module.Remains,
	}
}

// TimelineQuery reads the query parameters notification, before and limit, of which an empty one counts as absent. An
// error is a *notify.FieldError.
func TimelineQuery(userID string, query func(name string) []string) (q explain.Query, err error) {
	q.UserID = userID
	var before, limit string
	for name, to := range map[string]*string{"notification": &q.Reference, "before": &before, "limit": &limit} {
		if values := query(name); len(values) > 1 {
			return q, &notify.FieldError{Field: name, Problem: "is given twice"}
		} else if len(values) == 1 {
			*to = values[0]
		}
	}
	if before != "" {
		if q.Before, err = notify.ParseID(before); err != nil || q.Before == 0 {
			return q, &notify.FieldError{Field: "before", Problem: "must be the value of next from the previous page, or the id of a notification"}
		} else if q.Reference != "" {
			return q, &notify.FieldError{Field: "before", Problem: "cannot be combined with notification"}
		}
	}
	if limit != "" {
		q.Limit, err = PageLimit([]string{limit})
	}
	return q, err
}
