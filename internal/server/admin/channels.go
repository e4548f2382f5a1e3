package admin

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"herald/internal/delivery"
	"herald/internal/notify/via"
	"herald/internal/redis/redisx"
)

// channelState is a channel in /channels.json. Its report is the sum of the nodes that have responded.
type channelState struct {
	Name string `json:"name"`
	delivery.Report
	Waiting     *int64 `json:"waiting"`     // in Redis; null if that cannot be read
	Listed      *int   `json:"listed"`      // entries of GET /failures that no resend has delivered; null if they cannot be read
	Nodes       int    `json:"nodes"`       // that have the channel
	PausedNodes int    `json:"pausedNodes"` // a pause is per node

	Suppressed    int  `json:"suppressed,omitempty"`    // like Listed, the emails that were skipped after a bounce
	ListedAtLeast bool `json:"listedAtLeast,omitempty"` // older failures may have been dropped

	Queue *queueState `json:"queue,omitempty"` // of e-mail or pushes, if a node has the channel or messages wait
}

// queueState is a queue as in GET /sending, but without the flows, whose names need a key.
type queueState struct {
	Waiting     int64 `json:"waiting"`
	OldestAgeMs int64 `json:"oldestAgeMs"`
}

// channelList is the body of /channels.json.
type channelList struct {
	Channels   []channelState `json:"channels"`
	Nodes      int            `json:"nodes"`             // that are counted
	Unreported int            `json:"unreported"`        // nodes that did not respond
	AtLeast    bool           `json:"atLeast,omitempty"` // more messages wait than were counted
	Problem    string         `json:"problem,omitempty"` // why waiting is null, or a queue is missing

	NotDue int64 `json:"notDue"` // as in GET /sending

	SendingPaused bool `json:"sendingPaused,omitempty"` // the pause of all nodes, not a node's HERALD_SENDING
	Restored      bool `json:"restored,omitempty"`      // a restore has begun that pause
	WentBack      bool `json:"wentBack,omitempty"`      // a node has, because Redis went back; Restored is set too
	Surging       bool `json:"surging,omitempty"`
}

// reports returns those of this node's channels, by name.
func (a *Admin) reports() map[string]delivery.Report {
	reports := map[string]delivery.Report{}
	if a.Fallback != nil {
		reports = a.Fallback.Reports()
	}
	if a.Webhooks != nil {
		reports[via.Webhook.Name] = a.Webhooks.Report()
	}
	return reports
}

// channels is GET /channels.json. It has no titles and no addresses of users, so it needs no key.
func (a *Admin) channels(w http.ResponseWriter, r *http.Request) {
	var list channelList
	for _, name := range via.Names() {
		list.Channels = append(list.Channels, channelState{Name: name})
	}
	for _, answer := range a.Members.Ask(r.Context(), figuresQuestion, nil) {
		var f figures
		if answer.Err != nil || json.Unmarshal(answer.Body, &f) != nil {
			list.Unreported++
		} else {
			list.addNode(f.Channels)
		}
	}

	if a.Sending != nil {
		state := a.Sending()
		list.SendingPaused, list.Restored = state.Paused, state.Restored()
		list.WentBack = state.WentBack
	}

	err := a.addWaiting(r.Context(), &list)
	if err == nil {
		err = a.addQueues(r.Context(), &list)
	}
	if err != nil {
		list.Problem = problem(err)
	} else {
		a.addListed(r.Context(), &list)
		list.Surging = a.Surging != nil && a.Surging(r.Context())
	}

	a.answerJSON(w, r, list)
}

func (a *Admin) addQueues(ctx context.Context, l *channelList) (err error) {
	if a.Fallback == nil {
		return nil
	}

	l.NotDue, err = a.Fallback.NotDue(ctx)
	if err != nil {
		return err
	}

	for i, channel := range via.All() { // in the order of l.Channels
		survey, err := a.Fallback.Survey(ctx, channel.Name)
		if err != nil {
			return err
		}

		if l.Channels[i].Nodes > 0 || survey.Waiting > 0 {
			l.Channels[i].Queue = &queueState{Waiting: survey.Waiting, OldestAgeMs: survey.Oldest.Milliseconds()}
		}
	}

	return nil
}

func (a *Admin) addListed(ctx context.Context, l *channelList) {
	if a.Explainer == nil || a.Explainer.Journal == nil {
		return
	}

	counts, err := a.Explainer.Journal.CountFailures(ctx)
	if err != nil {
		return // the page shows that the number is not known
	}

	for i, c := range l.Channels {
		count := counts[c.Name]
		l.Channels[i].Listed = new(count.Failed)
		l.Channels[i].Suppressed = count.Suppressed
		l.Channels[i].ListedAtLeast = count.Partial
	}
}

func (l *channelList) addNode(reports map[string]delivery.Report) {
	l.Nodes++
	for i := range l.Channels {
		c := &l.Channels[i]
		if report, ok := reports[c.Name]; ok {
			c.Add(report)
			if c.Nodes++; report.Paused {
				c.PausedNodes++
			}
		}
	}
}

func (a *Admin) addWaiting(ctx context.Context, l *channelList) (err error) {
	counts := map[string]int64{}
	if a.Fallback != nil {
		if counts, l.AtLeast, err = a.Fallback.Waiting(ctx); err != nil {
			return err
		}
	}
	if a.Webhooks != nil {
		events, err := a.Webhooks.Waiting(ctx)
		if err != nil {
			return err
		}
		counts[via.Webhook.Name] += events
	}
	for i, c := range l.Channels {
		if unread := c.Name == via.Webhook.Name && c.Nodes > 0 && a.Webhooks == nil; !unread { // only other nodes have the outbox
			l.Channels[i].Waiting = new(counts[c.Name])
		}
	}
	return nil
}

// problem says why something could not be read.
func problem(err error) string {
	if errors.Is(err, redisx.ErrUnavailable) {
		return "Redis is unavailable" // the page names the cause with the node's state
	}
	return err.Error()
}
