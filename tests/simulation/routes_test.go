package simulation

import (
	"regexp"
	"slices"
	"testing"
	"time"
)

const (
	onlyReads   = "it changes nothing"
	onlyLogins  = "readers log in with tokens here; tests/model has sessions"
	onlyLive    = "a live update is no notification, so no delivery rule covers it"
	sameDevices = "another route adds or removes the same receivers"
)

// unusedRoutes says why the simulation leaves out a route that may change data.
var unusedRoutes = map[string]string{
	"POST /contacts/search":                        onlyReads,
	"POST /presence":                               onlyReads,
	"POST /events":                                 onlyReads,
	"POST /poll":                                   onlyReads,
	"POST /live":                                   onlyLive,
	"DELETE /live":                                 onlyLive,
	"POST /live/access":                            onlyLive,
	"DELETE /users/{user}/live":                    onlyLive,
	"POST /sessions":                               onlyLogins,
	"PATCH /sessions/{handle}":                     onlyLogins,
	"DELETE /sessions/{handle}":                    onlyLogins,
	"DELETE /sessions/current":                     onlyLogins,
	"DELETE /users/{user}/sessions":                onlyLogins,
	"POST /users/{user}/logout":                    "it ends logins, which no delivery rule covers; other routes remove the same receivers",
	"POST /users/{user}/devices":                   sameDevices,
	"DELETE /devices/{id}":                         sameDevices,
	"DELETE /users/{user}/devices/{id}":            sameDevices,
	"POST /push/replacement":                       sameDevices,
	"DELETE /push/subscriptions":                   sameDevices,
	"DELETE /users/{user}/push/subscriptions/{id}": sameDevices,
	"POST /push/read":                              "it is POST /inbox/state for one notification, with another credential",
	"POST /email/events/{provider}":                "it is POST /email/events in a provider's format",
	"DELETE /workspaces/{workspace}":               "it removes a name and a look; the manual does not say which digest pending items then share",
}

func TestEveryRouteAndFieldIsSimulatedOrExempt(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a gateway")
	}

	requests := requestsOfMoves(t)
	a := readAPI(t)
	routes := a.bodies()

	for route := range routes {
		used := len(requestsTo(route, requests)) > 0

		switch {
		case used && unusedRoutes[route] != "":
			t.Errorf("%s is used: remove it from unusedRoutes", route)
		case !used && unusedRoutes[route] == "":
			t.Errorf("%s: give it a move in generate_move_test.go and judge it, or say in unusedRoutes why not", route)
		}
	}

	for route := range unusedRoutes {
		if _, exists := routes[route]; !exists {
			t.Errorf("%s no longer exists: remove it from unusedRoutes", route)
		}
	}

	checkFields(t, a, requests)
}

// A request has a line such as "POST /notify".
type request struct{ line, body string }

var pathParameter = regexp.MustCompile(`\{\w+}`)

func requestsTo(route string, all []request) []request {
	pattern := regexp.MustCompile("^" + pathParameter.ReplaceAllString(route, "[^/?]+") + `($|\?)`)

	return slices.DeleteFunc(slices.Clone(all), func(r request) bool { return !pattern.MatchString(r.line) })
}

// requestsOfMoves plays one step of each sort that the generator makes, and returns the requests that succeeded.
func requestsOfMoves(t *testing.T) []request {
	var requests []request

	p := newPlayer(t, setup{Nodes: 1, App: true, SMS: true}, siteOptions())
	defer p.site.Close()

	p.site.OnResponse = func(method, path, body string, status int) {
		if status < 300 {
			requests = append(requests, request{method + " " + path, body})
		}
	}

	p.register(workspaces)

	direct := event{Users: []string{"ana"}, Buttons: true, Email: true}
	direct.Fallback = fallback{After: day, Via: []string{"email"}}

	mailed := event{Users: direct.Users, Fallback: fallback{After: time.Second, Via: []string{"email"}}}

	p.take(step{Do: setAddress, User: "ana"})
	p.take(step{ID: 1, Do: publish, Event: mailed})
	p.take(step{Do: wait, Wait: time.Minute})

	id := 1

	p.take(step{Do: throttle, How: "hold"})
	p.take(step{Do: repair})

	for i, s := range sortsOfSteps() {
		s.ID = 1000 + 3*i // which no publish has, and with which an edit has a body

		targets := []event{direct}
		if s.How == "id" {
			scheduled := event{Users: direct.Users, Delay: time.Hour, Batch: true}
			targets = append(targets, event{Topics: topics, Email: true}, scheduled)
		}

		for _, target := range targets {
			if s.Target != 0 {
				id++
				s.Target = id
				p.take(step{ID: id, Do: publish, Event: target})
			}

			if s.Do == endDevice {
				p.take(step{Do: addDevice, User: s.User, Channel: s.Channel})
			}

			p.take(s)
		}
	}

	return requests
}

// sortsOfSteps returns generated steps that may differ in their routes, as Ana's. Those come last that take away what others need.
func sortsOfSteps() []step {
	order := []action{bounce, complain, unsubscribe, "", deleteAddress, erase}
	withoutRoutes := []action{publish, crowd, openPage, outage, throttle, restart, stall, checkpoint, awaitCopies, wait}

	type sort struct {
		do                            action
		how, channel                  string
		backend, forAll, inWorkspace  bool
		withKind, withAbout, withBody bool
	}

	seen := map[sort]bool{}
	byAction := map[action][]step{}

	for seed := range uint64(200) {
		for _, s := range generate(seed, 2, false, false).Steps {
			key := sort{
				s.Do, s.How, s.Channel,
				s.Backend, s.User == "", s.Workspace != "",
				s.Kind != "", s.About != "", s.Body != "",
			}
			if seen[key] || slices.Contains(withoutRoutes, s.Do) {
				continue
			}

			seen[key] = true

			if s.User != "" {
				s.User = "ana"
			}

			place := s.Do
			if !slices.Contains(order, place) {
				place = ""
			}

			byAction[place] = append(byAction[place], s)
		}
	}

	var steps []step
	for _, place := range order {
		steps = append(steps, byAction[place]...)
	}

	return steps
}
