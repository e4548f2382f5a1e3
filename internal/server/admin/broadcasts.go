package admin

import (
	"context"
	"net/http"
	"strconv"

	"herald/internal/publishing/broadcast"
)

// How many jobs the dashboard lists at first, and how many more it can ask for.
const shownBroadcasts, shownFinished, mostBroadcasts = 10, 5, 1000

// broadcastList is the body of /broadcasts.json.
type broadcastList struct {
	Broadcasts    []broadcast.Status `json:"broadcasts"` // the first unfinished jobs
	Unfinished    int64              `json:"unfinished"`
	Finished      []broadcast.Status `json:"finished"` // the newest, without live announcements
	MoreFinished  bool               `json:"moreFinished,omitempty"`
	Announcements []broadcast.Status `json:"announcements"`     // all live ones, newest first
	Problem       string             `json:"problem,omitempty"` // why they could not be read

	// On a Redis Cluster the finished ones need every shard, and an outage must not hide the paused jobs.
	FinishedProblem string `json:"finishedProblem,omitempty"`
}

// broadcasts is GET /broadcasts.json?more=<number>. Redis is read only for this request, so a dashboard that nobody has open
// costs nothing.
func (a *Admin) broadcasts(w http.ResponseWriter, r *http.Request) {
	none := []broadcast.Status{}
	body := broadcastList{Broadcasts: none, Finished: none, Announcements: none}
	if a.Broadcasts != nil {
		more, _ := strconv.ParseUint(r.URL.Query().Get("more"), 10, 31) // 0 is the default

		if list, err := a.readBroadcasts(r.Context(), min(int(more), mostBroadcasts)); err != nil {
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

func (a *Admin) readBroadcasts(ctx context.Context, more int) (l broadcastList, err error) {
	if l.Broadcasts, l.Unfinished, err = a.Broadcasts.Unfinished(ctx, shownBroadcasts+more); err != nil {
		return l, err
	}
	if l.Announcements, err = a.Broadcasts.Live(ctx); err != nil {
		return l, err
	}
	if l.Finished, err = a.Broadcasts.Finished(ctx, shownFinished+more+1); err != nil {
		l.Finished, l.FinishedProblem = []broadcast.Status{}, problem(err)
	}

	l.MoreFinished = len(l.Finished) > shownFinished+more
	l.Finished = l.Finished[:min(len(l.Finished), shownFinished+more)]

	return l, nil
}
