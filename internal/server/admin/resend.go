package admin

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"herald/auth"
	"herald/internal/delivery"
	"herald/internal/fallback"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/server/api"
	"herald/internal/server/api/audit"
)

var resendScopes = []auth.Scopes{auth.ScopePublish, auth.ScopeSupport}

// resend handles POST /resend?user=<id>&notification=<id>&channel=<name>. Unlike the API's resend route, it queues the
// message only if the user is still missing it, and responds with "queued":false otherwise. The failures page adds
// seenAt and includeDiscarded; see explain.Explainer.MissedAt.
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

	seenAt, _ := strconv.ParseInt(query.Get("seenAt"), 10, 64) // 0 is the safe default

	missedAt, err := a.Explainer.MissedAt(r.Context(), userID, id, channels[0], seenAt, query.Get("includeDiscarded") == "true")
	if err != nil {
		http.Error(w, problem(err), http.StatusServiceUnavailable)
		return
	}

	ctx := api.ResendContext(r.Context(), key, query.Get("liftSuppression") == "true")
	queued, err := a.Fallback.ResendMissed(ctx, userID, id, channels[0], missedAt)
	invalid, isInvalid := errors.AsType[*notify.FieldError](err)
	entry := audit.Entry{Action: audit.Resend, By: key, Users: []string{userID}, Failed: err != nil}

	switch {
	case isInvalid:
		http.Error(w, "channel "+invalid.Problem, http.StatusBadRequest)
	case errors.Is(err, delivery.ErrSuppressed):
		http.Error(w, err.Error(), http.StatusConflict)
	case errors.Is(err, fallback.ErrNothingToResend):
		http.Error(w, err.Error(), http.StatusNotFound)
	case err != nil:
		entry.Log(a.o.Log)
		http.Error(w, problem(err), http.StatusServiceUnavailable)
	default:
		if queued {
			entry.Log(a.o.Log)
			a.Explainer.Journal.Flush() // the page may ask another node for the message's state
		}
		a.answerJSON(w, r, map[string]bool{"ok": true, "queued": queued})
	}
}
