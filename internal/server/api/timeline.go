package api

import (
	"errors"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/operate/explain"
	"herald/internal/server/api/audit"
	"herald/internal/server/api/module"
)

// Timeline tells support what became of a user's notifications, and which users were missed.
func Timeline(e *explain.Explainer) module.Module {
	show := func(r module.Request, userID string) (any, error) {
		q, err := TimelineQuery(userID, r.Query)
		if err != nil {
			return nil, err
		}
		t, err := e.Timeline(r.Context(), q)
		if errors.Is(err, explain.ErrReference) {
			err = &notify.FieldError{Field: "notification", Problem: err.Error()}
		}
		return t, err
	}
	failures := func(r module.Request) (any, error) {
		q, err := FailureQuery(r.Query)
		if err != nil {
			return nil, err
		}
		return e.Journal.Failures(r.Context(), q)
	}
	guard := module.Backend(auth.ScopeTimeline, auth.ScopeSupport)
	return module.Module{
		Routes: []module.Route{
			{Pattern: "GET /users/:user/timeline", Guard: guard, Handle: module.OfUser(show), Audit: audit.Timeline},
			{Pattern: "GET /failures", Guard: guard, Handle: failures},
		},
		Run: e.Journal.Run, Close: e.Journal.Flush, Erase: e.Journal.Erase, EraseStage: module.Remains,
	}
}

// TimelineQuery reads the query parameters notification, before and limit, of which an empty one counts as absent. An
// error is a *notify.FieldError.
func TimelineQuery(userID string, query func(name string) []string) (q explain.Query, err error) {
	q.UserID = userID
	var before, limit string
	if err := readOnce(query, map[string]*string{"notification": &q.Reference, "before": &before, "limit": &limit}); err != nil {
		return q, err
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

// FailureQuery reads the query parameters channel, before and limit, as TimelineQuery does.
func FailureQuery(query func(name string) []string) (q explain.FailureQuery, err error) {
	var limit string
	err = readOnce(query, map[string]*string{"channel": &q.Channel, "before": &q.Before, "limit": &limit})
	switch channels := slices.Sorted(slices.Values(via.Names())); {
	case err != nil:
	case len(query("userId")) > 0: // ignoring it would show other users' failures as this one's
		err = &notify.FieldError{Field: "userId", Problem: "is not a filter; the user's timeline has their failures"}
	case q.Channel != "" && !slices.Contains(channels, q.Channel):
		err = &notify.FieldError{Field: "channel", Problem: "must be one of " + strings.Join(channels, ", ")}
	case q.Before != "" && !explain.ValidCursor(q.Before):
		err = &notify.FieldError{Field: "before", Problem: "must be the value of next from the previous page, or a time in Unix milliseconds"}
	case limit == "":
		q.Limit = defaultPage
	default:
		q.Limit, err = PageLimit([]string{limit})
	}
	return q, err
}

// readOnce reads query parameters that may each be given once.
func readOnce(query func(name string) []string, into map[string]*string) error {
	for name, to := range into {
		if values := query(name); len(values) > 1 {
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		} else if len(values) == 1 {
			*to = values[0]
		}
	}
	return nil
}
