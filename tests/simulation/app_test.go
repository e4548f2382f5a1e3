package simulation

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync"
	"testing"
	"time"
)

const (
	// cachedFor is how long the gateway may use fetched preferences without noticing that the app fails.
	cachedFor = 2*time.Minute + lateSlack
	// lastFetchedFor is how long it then applies them to the notifications that cannot wait.
	lastFetchedFor = 7 * day
)

// An app serves the preferences that the gateway fetches.
type app struct {
	url string

	mu      sync.Mutex
	now     func() time.Time     // the site's clock, once that runs
	bodies  map[string]string    // by user; an empty one stands for an error
	fetched map[string]time.Time // by user: the last response that the gateway must still have
}

func startApp(t testing.TB) *app {
	a := &app{now: time.Now, bodies: map[string]string{}, fetched: map[string]time.Time{}}

	server := httptest.NewServer(a)
	t.Cleanup(server.Close)

	a.url = server.URL

	return a
}

func (a *app) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()

	user := path.Base(r.URL.Path)

	body, known := a.bodies[user]
	if known && body == "" {
		w.WriteHeader(http.StatusBadGateway)
		return
	}

	a.fetched[user] = a.now()

	w.Header().Set("Content-Type", "application/json")
	_, _ = fmt.Fprint(w, cmp.Or(body, "{}"))
}

func (a *app) setClock(now func() time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.now = now
}

// set changes the response for a user, and returns when the gateway last got one, or zero.
func (a *app) set(user, body string) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.bodies[user] = body

	return a.fetched[user]
}

func (a *app) forget(user string) {
	a.mu.Lock()
	defer a.mu.Unlock()

	delete(a.fetched, user)
}

func (a *app) settings() []string {
	return []string{"HERALD_RECIPIENTS_URL=" + a.url + "/users/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s"}
}

// changeApp changes what the app returns for a user, and clears the gateway's cache. An app that goes down does not
// clear it, unless the player cannot tell what the gateway has.
func (p *player) changeApp(e *entry, next *person) {
	p.say("the app now has for %s: %s", e.User, cmp.Or(e.Body, "an error"))

	fetched := p.app.set(e.User, e.Body)
	next.AppFails = e.Body == ""

	if e.How == "down" && !fetched.IsZero() {
		next.Fetched = fetched
		return
	}

	p.backend("DELETE", "/users/"+e.User+"/preferences/cache", "")
	p.forgetFetch(e.User, next)
	next.App = preferencesIn(e.Body)
}

// forgetFetch notes that the gateway has dropped the preferences that it has fetched.
func (p *player) forgetFetch(user string, next *person) {
	if p.app == nil {
		return
	}

	p.app.forget(user)
	next.Fetched = time.Time{}

	if next.AppFails {
		next.App = preferences{}
	}
}

// during returns her settings as they may have applied during s. While the app fails, the last fetched preferences
// first count as current, then as old, and in the end not at all.
func (p person) during(s span) []person {
	if p.Fetched.IsZero() {
		return []person{p}
	}

	var found []person

	if s.From.Before(p.Fetched.Add(cachedFor)) {
		current := p
		current.AppFails = false
		found = append(found, current)
	}

	if s.From.Before(p.Fetched.Add(lastFetchedFor + cachedFor)) {
		found = append(found, p)
	}

	if s.To.After(p.Fetched.Add(lastFetchedFor - cachedFor)) {
		forgotten := p
		forgotten.App = preferences{}
		found = append(found, forgotten)
	}

	return found
}

// appFails says whether the app failed to return a user's preferences during s.
func (h *history) appFails(user string, s span) verdict {
	return h.held(user, s, func(p person) bool { return p.AppFails })
}

// skipsWaitForApp says whether n's message goes out while the app fails, by the last fetched preferences.
func (h *history) skipsWaitForApp(n *notice, channel string) verdict {
	locked := h.locked(n.Kind, channel) || h.locked(n.Kind, "inbox")

	return max(verdictOf(channel == "webhook" || locked), n.urgent())
}

// muted says whether a mute covered n's message during s. One that waits for the app is judged by its next response.
func (h *history) muted(n *notice, channel string, s span) verdict {
	byLastFetched := h.held(n.user, s, func(p person) bool { return p.muted(h.setup, n.event) })
	byCurrent := h.held(n.user, s, func(p person) bool {
		if p.AppFails {
			p.App = preferences{}
		}

		return p.muted(h.setup, n.event)
	})

	return max(byCurrent, min(byLastFetched, h.skipsWaitForApp(n, channel)))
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

	if len(events) == 0 || j.appFails(m.User, j.onItsWay(m, j.Start)) != yes {
		return
	}

	exempt := func(n *notice) bool { return j.skipsWaitForApp(n, m.Channel) != no }
	if !slices.ContainsFunc(events, exempt) {
		j.blame("unknown preferences", events[0], "came by %s at %s, while the app failed", m.Channel, clock(m.At))
	}
}
