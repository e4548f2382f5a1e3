package admin

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/server/api/module"
)

// known handles POST /known.json with {"text":…}. It responds with {"userId":…} if the text, as given or with its
// surrounding spaces trimmed, is the id of a known user. Otherwise it responds with {}. The dashboard's search box uses
// this route for text that may be an email address, because asking /explain.json would expose the address in a URL.
func (a *Admin) known(w http.ResponseWriter, r *http.Request) {
	body, p := readBody(w, r, module.Route{})
	if p != nil {
		sendProblem(w, p)
		return
	}

	var request struct {
		Text *string `json:"text"`
	}
	err := json.Unmarshal(body, &request)
	if err != nil || request.Text == nil {
		http.Error(w, "the body must be a JSON object with the string text", http.StatusBadRequest)
		return
	}

	for _, userID := range slices.Compact([]string{*request.Text, strings.TrimSpace(*request.Text)}) {
		if !notify.ValidUserID(userID) {
			continue
		}

		user := a.Explainer.User(r.Context(), userID)
		if user.Problem != "" {
			http.Error(w, "Redis is unavailable: "+user.Problem, http.StatusServiceUnavailable)
			return
		}
		if user.Known {
			a.answerJSON(w, r, map[string]string{"userId": userID})
			return
		}
	}

	a.answerJSON(w, r, struct{}{})
}
