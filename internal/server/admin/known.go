package admin

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"herald/internal/notify"
	"herald/internal/operate/explain"
	"herald/internal/server/api/module"
)

// known handles POST /known.json with {"text":…}. It responds with {"userId":…} if findUser finds a known user.
// Otherwise it responds with {}. The dashboard's search box uses this route for text that may be an email address,
// because asking /explain.json would expose the address in a URL.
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

	user := a.findUser(r.Context(), *request.Text)
	switch {
	case user.Problem != "":
		http.Error(w, "Redis is unavailable: "+user.Problem, http.StatusServiceUnavailable)
	case user.Known:
		a.answerJSON(w, r, map[string]string{"userId": user.UserID})
	default:
		a.answerJSON(w, r, struct{}{})
	}
}

// findUser reports on the first of a pasted text's spellings that is a known user, or else on the last valid one. The
// result is zero if no spelling is a valid user ID.
func (a *Admin) findUser(ctx context.Context, text string) (user explain.User) {
	for _, userID := range spellings(text) {
		if notify.ValidUserID(userID) {
			user = a.Explainer.User(ctx, userID)
		}
		if user.Known || user.Problem != "" {
			break
		}
	}

	return user
}

// spellings returns the user IDs that a pasted text may mean, the most literal first. Copying can add line ends, spaces
// and invisible characters around an ID, and turn its spaces into no-break spaces. But an ID may really contain all of
// these, except for line ends and other control characters.
func spellings(text string) []string {
	literal := strings.TrimFunc(text, unicode.IsControl)
	trimmed := strings.TrimFunc(text, func(r rune) bool { return unicode.In(r, unicode.White_Space, unicode.Cf) })
	plain := strings.Join(strings.Fields(trimmed), " ")

	return slices.Compact([]string{literal, trimmed, plain})
}
