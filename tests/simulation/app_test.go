package simulation

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync"
	"testing"
)

// An app serves the preferences that the gateway fetches.
type app struct {
	url    string
	bodies sync.Map // by user; an empty one stands for an error
}

func startApp(t testing.TB) *app {
	a := &app{}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := a.bodies.LoadOrStore(path.Base(r.URL.Path), "{}")
		if body == "" {
			w.WriteHeader(http.StatusBadGateway)
			return
		}

		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)

	a.url = server.URL

	return a
}

func (a *app) settings() []string {
	return []string{"HERALD_RECIPIENTS_URL=" + a.url + "/users/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s"}
}

// appFails says whether the app failed to return a user's preferences during s.
func (h *history) appFails(user string, s span) verdict {
	return h.held(user, s, func(p person) bool { return p.AppFails })
}

// appMayDelay reports whether a failure of the app may have held a user's messages on a channel beyond the end of s.
func (h *history) appMayDelay(user, channel string, s span) bool {
	return h.App && channel != "webhook" && h.appFails(user, span{s.From.Add(-maxBackoff), s.To}) != no
}

// mayWaitForApp is appMayDelay for one notice. An urgent or locked one waits only with a digest or a group.
func (j *judge) mayWaitForApp(n *notice, channel string, s span) bool {
	if !j.appMayDelay(n.user, channel, s) {
		return false
	}

	exempt := n.Urgency == "high" || j.locked(n.Kind, channel)

	return !exempt || j.collected(n, channel) != no || len(n.peers) > 0
}

// judgeAppFailure checks that only webhooks, and urgent or locked messages, go out while the app fails.
func (j *judge) judgeAppFailure(index int) {
	m := j.Messages[index]
	events := slices.Concat(j.items[index]...)

	if m.Channel == "webhook" || len(events) == 0 || j.appFails(m.User, j.onItsWay(m, j.Start)) != yes {
		return
	}

	locked := func(n *notice) bool { return j.locked(n.Kind, m.Channel) || j.locked(n.Kind, "inbox") }
	exempt := func(n *notice) bool { return n.urgent() != no || locked(n) || slices.ContainsFunc(n.peers, locked) }

	if !slices.ContainsFunc(events, exempt) {
		j.blame("unknown preferences", events[0], "came by %s at %s, while the app failed", m.Channel, clock(m.At))
	}
}
