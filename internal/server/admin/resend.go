package admin

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"herald/auth"
	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/server/api"
	"herald/internal/server/api/audit"
)

var resendScopes = []auth.Scopes{auth.ScopePublish, auth.ScopeSupport}

// resend handles POST /resend?user=<id>&notification=<id>&channel=<name>. It does the same as the API's resend route,
// and serves the dashboard's failures page.
func (a *Admin) resend(w http.ResponseWriter, r *http.Request) {
	key, p := a.requireKey(r, resendScopes...)
	if p != nil {
		sendProblemText(w, p)
		return
	}
	if a.Fallback == nil {
		http.Error(w, "this gateway cannot resend", http.StatusForbidden)
		return
	}

	query := r.URL.Query()
	userID := query.Get("user")
	if !notify.ValidUserID(userID) {
		http.Error(w, "user "+notify.ErrUserID.Error(), http.StatusBadRequest)
		return
	}

	id, err := notify.ParseID(query.Get("notification"))
	if err != nil {
		http.Error(w, "notification must be the id of a notification", http.StatusBadRequest)
		return
	}

	channels := query["channel"]
	if len(channels) != 1 || !slices.Contains(via.Names(), channels[0]) {
		http.Error(w, "channel must be one of "+strings.Join(via.Names(), ", "), http.StatusBadRequest)
		return
	}

	ctx := api.ResendContext(r.Context(), key, query.Get("liftSuppression") == "true")
	found, err := a.Fallback.Resend(ctx, userID, id, channels)
	if errors.Is(err, delivery.ErrSuppressed) {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}

	invalid, isInvalid := errors.AsType[*notify.FieldError](err)
	if !isInvalid && (found || err != nil) {
		audit.Entry{Action: audit.Resend, By: key, Users: []string{userID}, Failed: err != nil}.Log(a.o.Log)
	}

	switch {
	case isInvalid:
		http.Error(w, "channel "+invalid.Problem, http.StatusBadRequest)
	case err != nil:
		http.Error(w, problem(err), http.StatusServiceUnavailable)
	case !found:
		http.Error(w, "the user has no notification with this id", http.StatusNotFound)
	default:
		a.answerJSON(w, r, map[string]bool{"ok": true})
	}
}
