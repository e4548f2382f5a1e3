package admin

import (
	"errors"
	"net/http"

	"herald/internal/broadcast"
	"herald/internal/redisx"
)

// shownBroadcasts is the most that the dashboard lists.
const shownBroadcasts = 10

// broadcasts is GET /broadcasts.json: the first unfinished jobs, and how many there are. Redis is read only
// for this request, so a dashboard that nobody has open costs nothing.
func (a *Admin) broadcasts(w http.ResponseWriter, r *http.Request) {
	body := struct {
		Broadcasts []broadcast.Status `json:"broadcasts"`
		Unfinished int64              `json:"unfinished"`
		Problem    string             `json:"problem,omitempty"` // why they could not be read
	}{Broadcasts: []broadcast.Status{}}
	if a.Broadcasts != nil {
		switch list, all, err := a.Broadcasts.Unfinished(r.Context(), shownBroadcasts); {
		case errors.Is(err, redisx.ErrUnavailable):
			body.Problem = "Redis is unavailable" // the page names the cause with the node's state
		case err != nil:
			body.Problem = err.Error()
		default:
			body.Broadcasts, body.Unfinished = list, all
		}
	}
	a.answerJSON(w, r, body)
}
