package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/delivery"
	"herald/internal/fallback"
	"herald/internal/notify"
	"herald/internal/operate/explain"
	"herald/internal/recipients"
	"herald/internal/server/api/audit"
	"herald/internal/server/api/module"
)

// Repairs returns the routes with which support staff turn a user's email back on, and resend missed emails.
func Repairs(store *recipients.Store, e *explain.Explainer, f *fallback.Fallback) []module.Route {
	a := repairAPI{store, e, f}
	guard := module.Backend(auth.ScopeSupport, auth.ScopePublish)

	return []module.Route{
		{
			Pattern: "POST /users/:user/resubscribe", Admin: "resubscribe.json", Guard: guard, Handle: module.OfUser(a.resubscribe),
			Audit: "resubscribe", Confirm: true, RawBody: true, MaxBody: maxRepairBody,
			Advice: `to end one unsubscribe, send the body {"workspace":…} or {"kind":…}`,
		},
		{
			Pattern: "GET /users/:user/repairs", Admin: "repairs.json", AdminOnly: true, Guard: guard, Handle: module.OfUser(a.preview),
			Audit: audit.Timeline,
		},
		{
			Pattern: "POST /users/:user/resend-missed", Admin: "resend-missed.json", AdminOnly: true, Guard: guard,
			Handle: module.OfUser(a.resendMissed), Audit: audit.Resend, Confirm: true, Slots: module.AllSlots, RawBody: true, MaxBody: maxRepairBody,
		},
	}
}

func maxRepairBody() int { return 4 << 10 }

type repairAPI struct {
	store     *recipients.Store
	explainer *explain.Explainer
	fallback  *fallback.Fallback
}

func needsConsent(detail string) error {
	return &module.Problem{Status: http.StatusConflict, Code: "needs_consent", Detail: detail}
}

const stillUnsubscribed = "the user is still unsubscribed from all email, which also stops this; resubscribe without workspace and kind to end that"

// readResubscription parses a request body that says which of a user's unsubscribes to undo. Only a backend may send
// the field userAsked.
func readResubscription(r module.Request, byUser bool) (recipients.Resubscription, error) {
	var workspace, kind *string
	request := recipients.Resubscription{ByUser: byUser}

	fields := map[string]any{"workspace": &workspace, "kind": &kind}
	if !byUser {
		fields["userAsked"] = &request.UserAsked
	}

	err := readOptionalBody(r, fields)
	if err != nil {
		return request, err
	}

	switch {
	case kind != nil && recipients.PatternFor(*kind) != *kind:
		err = &notify.FieldError{Field: "kind", Problem: `must be a kind, or "*" for the unsubscribe from all email`}
	case workspace != nil:
		request.Kind = *cmp.Or(kind, new(""))
		request.Workspace, err = *workspace, notify.CheckWorkspace(*workspace)
	case kind != nil:
		request.Kind = *kind
	case byUser:
		err = &notify.FieldError{Problem: `must name the unsubscribe by kind or workspace; {"kind":"*"} is that from all email`}
	}

	return request, err
}

func (a repairAPI) resubscribe(r module.Request, userID string) (any, error) {
	request, err := readResubscription(r, false)
	if err != nil {
		return nil, err
	}

	ended, left, err := a.store.Resubscribe(r.Context(), userID, request)
	if errors.Is(err, recipients.ErrNeedsConsent) {
		return nil, needsConsent(`the user has reported spam, or it is not known how they unsubscribed; if they have asked for email again, send "userAsked":true`)
	}
	if err != nil {
		return nil, err
	}

	if len(ended) > 0 {
		a.explainer.Journal.RecordResubscribe(r.Context(), strings.Clone(userID), r.Principal().Name)
	}

	var warnings []string
	if slices.ContainsFunc(left, recipients.Unsubscribe.FromAll) {
		warnings = append(warnings, stillUnsubscribed)
	}

	return struct {
		Ended []recipients.Unsubscribe `json:"ended"`
		warned
	}{ended, warnOfUser(userID, warnings...)}, nil
}

// preview shows what the resubscribe and resend-missed routes would do.
func (a repairAPI) preview(r module.Request, userID string) (_ any, err error) {
	var response struct {
		Resubscribe struct {
			Ends         []recipients.Unsubscribe `json:"ends"`
			NeedsConsent bool                     `json:"needsConsent"`
		} `json:"resubscribe"`
		Resend explain.MissedEmail `json:"resend"`
	}

	ends, err := a.store.Unsubscribes(r.Context(), userID)
	if err != nil {
		return nil, err
	}
	response.Resubscribe.Ends = ends
	response.Resubscribe.NeedsConsent = slices.ContainsFunc(ends, recipients.Unsubscribe.NeedsConsent)

	response.Resend, err = a.explainer.MissedEmail(r.Context(), userID)

	return response, err
}

func (a repairAPI) resendMissed(r module.Request, userID string) (any, error) {
	var includeDeclined, includeDiscarded, liftSuppression bool
	var ids []notify.ID // what the operator has agreed to; without them, a repeated request would go on to older emails

	err := readOptionalBody(r, map[string]any{
		"includeDeclined": &includeDeclined, "includeDiscarded": &includeDiscarded, "liftSuppression": &liftSuppression, "ids": &ids,
	})
	if err != nil {
		return nil, err
	}

	m, err := a.explainer.MissedEmail(r.Context(), userID)
	if err != nil {
		return nil, err
	}
	if m.NoAddress {
		return nil, &notify.FieldError{Field: "user", Problem: "has no email address, so nothing can be resent until your app stores one"}
	}

	list := m.Missed
	if includeDeclined {
		list = m.WithDeclined
	}
	if includeDiscarded {
		list = append(list, m.Discarded...)
	}
	if ids != nil {
		list = slices.DeleteFunc(list, func(missed explain.MissedNotification) bool { return !slices.Contains(ids, missed.ID) })
	}

	ctx := delivery.WithRequester(r.Context(), delivery.Requester{Name: r.Principal().Name, KeepsSuppression: !liftSuppression})
	resent := []explain.MissedNotification{}

	for _, missed := range slices.Backward(list) {
		queued, err := a.fallback.ResendMissed(ctx, strings.Clone(userID), missed.ID, recipients.Email, missed.At)
		if errors.Is(err, delivery.ErrSuppressed) {
			return nil, needsConsent(err.Error())
		}
		if err != nil && !errors.Is(err, fallback.ErrNothingToResend) {
			return nil, err
		}

		if queued {
			resent = slices.Insert(resent, 0, missed)
		}
	}

	return map[string]any{"resent": resent}, nil
}

// readOptionalBody decodes the fields of a JSON object, each into a *bool, a **string or a *[]notify.ID. An empty
// body counts as an empty object.
func readOptionalBody(r module.Request, fields map[string]any) error {
	body, err := r.Body()
	if err != nil || strings.TrimSpace(string(body)) == "" {
		return err
	}
	if err := notify.CheckJSON(body); err != nil {
		return &notify.FieldError{Problem: err.Error()}
	}

	seen := map[string]bool{}
	err = notify.Members(body, func(name string, value []byte) error {
		to, known := fields[name]
		if !known {
			names := strings.Join(slices.Sorted(maps.Keys(fields)), ", ")
			return &notify.FieldError{Field: strings.ToValidUTF8(name[:min(len(name), 64)], ""), Problem: "is not a known field (known: " + names + ")"}
		}
		if seen[name] {
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		}
		seen[name] = true

		if json.Unmarshal(value, to) == nil {
			return nil
		}

		switch to.(type) {
		case *bool:
			return &notify.FieldError{Field: name, Problem: "must be true or false"}
		case *[]notify.ID:
			return &notify.FieldError{Field: name, Problem: "must be an array of notification ids"}
		default:
			return &notify.FieldError{Field: name, Problem: "must be a string"}
		}
	})

	if _, named := errors.AsType[*notify.FieldError](err); err != nil && !named {
		return &notify.FieldError{Problem: "must be a JSON object, or empty"}
	}

	return err
}
