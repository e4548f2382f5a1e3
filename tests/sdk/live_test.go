package sdk_test

import (
	"encoding/json"
	"net/http"
	"slices"
)

func liveRoutes(s *scene, user string) {
	const about = "ticket/1?a&b=%2F ü"
	other := user + "-other"
	acme := with{"workspace": "acme"}

	seq := s.ok("updateLive", obj{"about": about, "workspace": "acme", "message": obj{"status": "open"}, "version": 2, "ttl": 600}).at("seq").v
	s.ok("updateLive", obj{"about": about, "workspace": "acme", "message": "old", "version": 1}).is(obj{"ok": true, "seq": seq, "stale": true})
	s.ok("getLive", about, acme).is(obj{"seq": seq, "message": obj{"status": "open"}, "viewers": obj{"count": 0, "users": list{}}})
	s.ok("getLive", about).is(obj{"seq": 0, "message": nil})

	access := obj{"about": about, "workspace": "acme", "allow": list{user, other}, "deny": list{other}, "ttl": 600, "viewers": true}
	s.ok("changeLiveAccess", access).is(obj{"ok": true, "seq": seq, "refused": list{other}})

	s.ok("changeLiveAccess", obj{"about": about, "noWorkspace": true, "deny": list{other}})
	s.fails("workspace_required", "deleteLive", about)

	s.ok("revokeLiveAccess", user, acme)
	s.ok("changeLiveAccess", obj{"about": about, "allow": list{user}}).is(obj{"seq": 0, "refused": list{}})
	s.ok("revokeLiveAccess", user)
	s.ok("changeLiveAccess", obj{"about": about, "allow": list{user}}).is(obj{"refused": list{user}})

	s.ok("deleteLive", about, with{"noWorkspace": true})
	s.ok("getLive", about, acme).is(obj{"seq": seq})
	s.ok("deleteLive", about, acme)
	s.ok("getLive", about, acme).is(obj{"seq": 0, "message": nil})
}

func liveValues(s *scene) {
	for _, message := range (list{nil, 0, false, "", list{}}) {
		s.ok("updateLive", obj{"about": "values", "message": message})

		state := s.ok("getLive", "values").is(obj{"message": message})
		if _, found := state.v.(obj)["message"]; !found {
			s.Errorf("the message %v has become no message", message)
		}
	}

	s.ok("updateLive", obj{"about": "values", "message": "first", "version": 0}).is(obj{"stale": nil})
	s.ok("updateLive", obj{"about": "values", "message": "second", "version": 0}).is(obj{"stale": true})
	s.ok("updateLive", obj{"about": "values", "message": "last", "version": int64(1) << 53}).is(obj{"stale": nil})
}

func emptyLiveNames(s *scene) {
	const user, about = "empty-live", "empty-live:1"
	s.allowInvalid()
	s.ok("updateLive", obj{"about": about, "message": 1})

	empties := list{""}
	if s.language != "Go" { // whose nil means that there is no filter
		empties = append(empties, nil, list{})
	}
	if s.fetch {
		empties = append(empties, "$undefined")
		s.fails("bad_request", "revokeLiveAccess", user, with{"workspaceId": "acme"})
		s.fails("bad_request", "deleteLive", about, with{"workspaceId": "acme"})
	}

	for _, empty := range empties {
		s.fails("bad_request", "deleteLive", empty)
		s.fails("bad_request", "revokeLiveAccess", user, with{"workspace": empty})

		if _, isList := empty.(list); !isList {
			s.fails("bad_request", "revokeLiveAccess", empty)
		}
	}

	s.ok("getLive", about).is(obj{"message": 1})
	s.ok("changeLiveAccess", obj{"about": about, "allow": list{user}}).is(obj{"refused": list{}})
}

func liveUpdateRetries(s *scene) {
	update := obj{"about": "retried", "message": 1}

	s.stub(problem(503, "unconfirmed"))
	s.fails("unconfirmed", "updateLive", update)
	s.sent(1)

	s.proxy.DropReplies(1, "HTTP/1.1 200")
	s.fails("network", "updateLive", update)
	s.sent(1)

	s.stub(problem(429, "rate_limited"))
	s.ok("updateLive", update)
	s.sent(2)

	update["version"] = 0
	s.proxy.DropReplies(1, "HTTP/1.1 200")
	s.ok("updateLive", update).is(obj{"stale": true})
	s.sent(2)
}

func liveDenialRetries(s *scene) {
	// An empty list allows nobody, so the wait may be longer than a grant's.
	s.stub(problem(503, "unconfirmed", "Retry-After", "5"))
	s.ok("changeLiveAccess", obj{"about": "denied", "allow": list{}, "deny": list{"denied"}})
	s.sent(2)

	for _, method := range []string{"deleteLive", "revokeLiveAccess"} {
		s.stub(problem(503, "unconfirmed"))
		s.ok(method, "denied")
		s.sent(2)

		// A node that lacks the route has denied nobody.
		s.stub(problem(503, "unavailable"), problem(404, "not_found"))
		s.fails("not_found", method, "denied")
		s.sent(2)
	}
}

func grantRetries(s *scene) {
	grant := obj{"about": "granted", "workspace": "acme", "allow": list{"granted"}}

	s.stub(problem(503, "unconfirmed"))
	s.ok("changeLiveAccess", grant)
	s.sent(2)

	s.stub(problem(429, "rate_limited", "Retry-After", "5"))
	s.fails("rate_limited", "changeLiveAccess", grant).is(obj{"retryable": true})
	s.sent(1)

	// The five seconds count from the first attempt.
	s.stub(slices.Repeat([]http.HandlerFunc{problem(429, "rate_limited", "Retry-After", "3")}, 3)...)
	s.fails("rate_limited", "changeLiveAccess", grant)
	if n := len(s.sent(-1)); n > 2 {
		s.Errorf("%d attempts that are three seconds apart", n)
	}

	grant["deny"] = list{"ungranted"}
	s.stub(problem(429, "rate_limited", "Retry-After", "60"), problem(503, "unavailable"))
	s.fails("rate_limited", "changeLiveAccess", grant)
	s.isDenial(s.sent(3)[2], "granted")

	// The caller learns if the denial failed too.
	s.stub(problem(429, "rate_limited", "Retry-After", "60"), problem(500, "internal"))
	s.fails("internal", "changeLiveAccess", grant)
	s.sent(2)

	s.stub(problem(403, "forbidden"))
	s.fails("forbidden", "changeLiveAccess", grant)
	s.sent(1)
}

// hangingGrant would send the grant again if its first attempt had the client's two minutes.
func hangingGrant(s *scene) {
	s.client["retryFor"] = 7200
	s.stub(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, problem(503, "unavailable"))

	access := obj{"about": "hanging", "workspace": "acme", "allow": list{"granted"}, "deny": list{"ungranted"}}
	s.fails("network", "changeLiveAccess", access).is(obj{"retryable": true})

	for _, r := range s.sent(3)[1:] {
		s.isDenial(r, "hanging")
	}
}

func (s *scene) isDenial(r request, about string) {
	s.Helper()

	body := value{s.T, convert[any](json.RawMessage(r.body))}
	body.is(obj{"about": about, "workspace": "acme", "deny": list{"ungranted"}, "allow": nil})
}
