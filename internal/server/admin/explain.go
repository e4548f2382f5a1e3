package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/server/api"
	"herald/internal/server/api/audit"
	"herald/web"
)

// userPage is GET /user?user=<id>, the page about a user. Like gateway explain, it begins with the newest failure,
// and shows the preferences for up to 20 workspaces.
func userPage(w http.ResponseWriter, _ *http.Request) { sendPage(w, web.User()) }

// explain is GET /explain.json?user=<id>: a report on the user. With notification=<id> it is
// why the user did not get that one.
func (a *Admin) explain(w http.ResponseWriter, r *http.Request) {
	userID := r.FormValue("user")
	if !slices.Equal(spellings(userID), []string{userID}) {
		userID = a.findUser(r.Context(), userID).UserID
	}
	if !notify.ValidUserID(userID) {
		http.Error(w, "user "+notify.ErrUserID.Error(), http.StatusBadRequest)
		return
	}
	q, err := api.TimelineQuery(userID, func(name string) []string { return r.Form[name] })
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	var answer any
	if q.Reference == "" {
		answer = a.Explainer.Report(r.Context(), q)
	} else if answer, err = a.Explainer.One(r.Context(), q); err != nil {
		http.Error(w, "notification "+err.Error(), http.StatusBadRequest)
		return
	}

	key, _ := a.keyOf(r) // guard has checked it
	audit.Entry{Action: audit.Timeline, By: key, Users: a.auditedUsers(r.Context(), userID)}.Log(a.o.Log)

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(answer) // an error means that the client has gone
}

// auditedUsers leaves out an e-mail address that was tried as an id, because an audit line must not have one.
func (a *Admin) auditedUsers(ctx context.Context, userID string) []string {
	if strings.Contains(userID, "@") && !a.Explainer.User(ctx, userID).Known {
		return nil
	}

	return []string{userID}
}
