package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/delivery"
	"herald/internal/fallback"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/server/api/audit"
	"herald/internal/server/api/module"
)

const resendExample = `; a resend needs via, as in {"via":["email"]}`

// Resend returns the route that sends a stored notification again.
func Resend(f *fallback.Fallback) module.Route {
	resend := func(r module.Request, userID string) (any, error) {
		text, err := r.Param("id")
		if err != nil {
			return nil, err
		}
		id, err := notify.ParseID(text)
		if err != nil {
			return nil, &notify.FieldError{Field: "id", Problem: "must be the id of a notification"}
		}

		body, err := r.CheckedBody()
		if invalid, ok := errors.AsType[*notify.FieldError](err); ok {
			return nil, &notify.FieldError{Problem: invalid.Problem + resendExample}
		}
		if err != nil {
			return nil, err
		}
		channels, liftSuppression, err := parseResend(body)
		if err != nil {
			return nil, err
		}

		ctx := ResendContext(r.Context(), r.Principal(), liftSuppression)
		found, err := f.Resend(ctx, strings.Clone(userID), id, channels)
		if errors.Is(err, delivery.ErrSuppressed) {
			return nil, needsConsent(err.Error())
		}
		if err != nil {
			return nil, err
		}
		if !found {
			return nil, &module.Problem{Status: http.StatusNotFound, Code: "not_found", Detail: "the user has no notification with this id"}
		}

		return map[string]bool{"ok": true}, nil
	}

	return module.Route{
		Pattern: "POST /users/:user/notifications/:id/resend", Handle: module.OfUser(resend), Audit: audit.Resend,
		Guard: module.Backend(auth.ScopePublish, auth.ScopeSupport),
		// A resend writes to the channel's queue, which is not in the user's Redis Cluster slot.
		Confirm: true, Slots: module.AllSlots,
	}
}

// ResendContext returns a context that says who asks for a resend. If the user's address is suppressed, a resend by a
// key with the publish scope always lifts the suppression. A resend by any other key, such as a support key, lifts it
// only if liftSuppression is true.
func ResendContext(ctx context.Context, by auth.Principal, liftSuppression bool) context.Context {
	isBackend := by.Require(auth.ScopePublish) == nil

	return delivery.WithRequester(ctx, delivery.Requester{Name: by.Name, KeepsSuppression: !isBackend && !liftSuppression})
}

// parseResend parses a body such as {"via":["email"]}, and returns each channel once. Its errors are
// *notify.FieldError.
func parseResend(body []byte) (channels []string, liftSuppression bool, _ error) {
	known := slices.Sorted(slices.Values(via.Names()))
	invalid := &notify.FieldError{Field: "via", Problem: "must be an array with one or more of " + strings.Join(known, ", ")}

	err := notify.Members(body, func(name string, value []byte) error {
		switch {
		case name == "liftSuppression":
			if json.Unmarshal(value, &liftSuppression) != nil {
				return &notify.FieldError{Field: name, Problem: "must be true or false"}
			}
		case name != "via":
			return &notify.FieldError{Field: strings.ToValidUTF8(name[:min(len(name), 64)], ""), Problem: "is not a known field: a resend has only via and liftSuppression"}
		case channels != nil:
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		case json.Unmarshal(value, &channels) != nil:
			return invalid
		}
		return nil
	})
	if _, named := errors.AsType[*notify.FieldError](err); named {
		return nil, false, err
	}
	if err != nil {
		return nil, false, &notify.FieldError{Problem: "must be a JSON object" + resendExample}
	}

	unknown := func(name string) bool { return !slices.Contains(known, name) }
	if len(channels) == 0 || slices.ContainsFunc(channels, unknown) {
		return nil, false, invalid
	}

	slices.Sort(channels)
	return slices.Compact(channels), liftSuppression, nil
}
