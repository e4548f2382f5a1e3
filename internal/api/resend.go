package api

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"herald/auth"
	"herald/fallback"
	"herald/internal/api/audit"
	"herald/internal/api/module"
	"herald/internal/message/via"
	"herald/notify"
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
		channels, err := parseResend(body)
		if err != nil {
			return nil, err
		}

		found, err := f.Resend(r.Context(), strings.Clone(userID), id, channels)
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
		Guard:   module.Backend(auth.ScopePublish, auth.ScopeSupport),
		Confirm: true, Slots: module.AllSlots, // the queue is outside the user's slot
	}
}

// parseResend returns the channels of {"via":["email"]}, each once. An error is a *notify.FieldError.
func parseResend(body []byte) (channels []string, _ error) {
	known := slices.Sorted(slices.Values(via.Names()))
	invalid := &notify.FieldError{Field: "via", Problem: "must be an array with one or more of " + strings.Join(known, ", ")}

	err := notify.Members(body, func(name string, value []byte) error {
		switch {
		case name != "via":
			return &notify.FieldError{Field: strings.ToValidUTF8(name[:min(len(name), 64)], ""), Problem: "is not a known field: a resend has only via"}
		case channels != nil:
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		case json.Unmarshal(value, &channels) != nil:
			return invalid
		}
		return nil
	})
	if _, named := errors.AsType[*notify.FieldError](err); named {
		return nil, err
	}
	if err != nil {
		return nil, &notify.FieldError{Problem: "must be a JSON object" + resendExample}
	}

	unknown := func(name string) bool { return !slices.Contains(known, name) }
	if len(channels) == 0 || slices.ContainsFunc(channels, unknown) {
		return nil, invalid
	}

	slices.Sort(channels)
	return slices.Compact(channels), nil
}
