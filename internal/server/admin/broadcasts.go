package admin

import (
	"context"
	"net/http"

	"herald/internal/publishing/broadcast"
)

// The most that the dashboard lists.
const shownBroadcasts, shownFinished = 10, 5

// broadcastList is the body of /broadcasts.json.
type broadcastList struct {
	Broadcasts    []broadcast.Status `json:"broadcasts"` // the first unfinished jobs
	Unfinished    int64              `json:"unfinished"`
	Finished      []broadcast.Status `json:"finished"`          // the newest, without live announcements
	Announcements []broadcast.Status `json:"announcements"`     // all live ones, newest first
	Problem       string             `json:"problem,omitempty"` // why they could not be read

	// On a Redis Cluster the finished ones need every shard, and an outage must not hide the paused jobs.
	FinishedProblem string `json:"finishedProblem,omitempty"`
}

// broadcasts is GET /broadcasts.json. Redis is read only for this request, so a dashboard that nobody has open
// costs nothing.
func (a *Admin) broadcasts(w http.ResponseWriter, r *http.Request) {
	none := []broadcast.Status{}
	body := broadcastList{Broadcasts: none, Finished: none, Announcements: none}
	if a.Broadcasts != nil {
		if list, err := a.readBroadcasts(r.Context()); err != nil {
			body.Problem = problem(err)
		} else {
			body = list
		}
	}

	if !a.mayLookUpUsers(r) {
		removeNames(body.Broadcasts, body.Finished, body.Announcements)
	}

	a.answerJSON(w, r, body)
}

// removeNames keeps only the progress of each broadcast. The names that an app chooses often contain a user's ID, as
// the topic followers:ana does.
func removeNames(lists ...[]broadcast.Status) {
	for _, list := range lists {
		for i, s := range list {
			list[i] = broadcast.Status{
				ID: s.ID, State: s.State, Reason: s.Reason, Changing: s.Changing, Everyone: s.Everyone,
				Members: s.Members, Delivered: s.Delivered, Skipped: s.Skipped, Failed: s.Failed,
				DeliverAt: s.DeliverAt, FinishedAt: s.FinishedAt, ExpiresAt: s.ExpiresAt,
			}
		}
	}
}

func (a *Admin) readBroadcasts(ctx context.Context) (l broadcastList, err error) {
	if l.Broadcasts, l.Unfinished, err = a.Broadcasts.Unfinished(ctx, shownBroadcasts); err != nil {
		return l, err
	}
	if l.Announcements, err = a.Broadcasts.Live(ctx); err != nil {
		return l, err
	}
	if l.Finished, err = a.Broadcasts.Finished(ctx, shownFinished); err != nil {
		l.Finished, l.FinishedProblem = []broadcast.Status{}, problem(err)
	}
	return l, nil
}
