package admin

import (
	"errors"
	"net/http"
	"slices"

	"herald/auth"
	"herald/internal/operate/explain"
	"herald/internal/server/api"
	"herald/web"
)

// failuresPage is GET /failures?channel=<name>, the page of failed messages. The repeats for one user, channel and
// response share a row. A row that is "not sent" or "resend skipped" can be resent; one that is "queued", "sent since",
// "read in the inbox" or "no longer stored" cannot. One that was "sent to another device" is resent only by its own
// button, because that device would get it again.
func failuresPage(w http.ResponseWriter, _ *http.Request) { sendPage(w, web.Failures()) }

// failureList is the body of /failures.json. It extends the response of GET /failures, and also lists
// the emails that were skipped because their address had bounced.
type failureList struct {
	Failures  []explain.FollowUp `json:"failures"`
	Next      *string            `json:"next"`
	Partial   bool               `json:"partial"`   // older failures may have been dropped
	MayResend bool               `json:"mayResend"` // the key has the scope publish or support
}

// failures is GET /failures.json.
func (a *Admin) failures(w http.ResponseWriter, r *http.Request) {
	q, err := api.FailureQuery(func(name string) []string { return r.URL.Query()[name] })
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	q.Suppressed = true

	page, err := a.Explainer.Journal.Failures(r.Context(), q)
	if err != nil {
		http.Error(w, problem(err), http.StatusServiceUnavailable)
		return
	}

	followUps, err := a.Explainer.FollowUps(r.Context(), page.Failures)
	if err != nil {
		http.Error(w, problem(err), http.StatusServiceUnavailable)
		return
	}

	key, _ := a.keyOf(r)                                                            // guard has checked it
	isFromProxy := key.Method == auth.MethodAPIKey && r.Header.Get(keyHeader) == "" // such a key does not count in a POST
	mayResend := a.Fallback != nil && !isFromProxy && slices.ContainsFunc(resendScopes, key.Has)
	a.answerJSON(w, r, failureList{Failures: followUps, Next: page.Next, Partial: page.Partial, MayResend: mayResend})
}

// missed is GET /missed.json?channel=<name>&position=<position>, one step of explain.Explainer.SearchMissed.
func (a *Admin) missed(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	failures, next, err := a.Explainer.SearchMissed(r.Context(), query.Get("channel"), query.Get("position"))

	switch {
	case errors.Is(err, explain.ErrPosition):
		http.Error(w, "position "+err.Error(), http.StatusBadRequest)
	case err != nil:
		http.Error(w, problem(err), http.StatusServiceUnavailable)
	default:
		a.answerJSON(w, r, map[string]any{"failures": failures, "next": next})
	}
}
