package sdk_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

const past = 1_700_000_000_000 // Unix ms

// sendingRoutes moves the scene to a gateway of its own, because a pause would hold the other scenarios' pushes.
func sendingRoutes(s *scene, user string) {
	s.use(redistest.Start(s.T).URL(), "HERALD_PUSH_HOSTS=127.0.0.1")
	browser := pushtest.Start(s.T).Subscribe()
	s.g.Do("POST", "/push/subscriptions", browser.Subscription, "Authorization: Bearer "+gatewaytest.UserToken(user))

	s.ok("pauseSending").is(obj{"paused": true})
	s.ok("getSending").is(obj{"paused": true})

	fallback := obj{"after": 1, "via": list{"webpush"}}
	s.ok("notify", obj{"userId": user, "message": 1, "workspace": "acme", "fallback": fallback})
	flows := func() value { return s.ok("getSending").at("channels.webpush.flows") }
	await.True(s.T, "the push is queued", func() bool { return flows().at("0").v != nil })
	flows().is(list{obj{"workspace": "acme", "kind": nil, "waiting": 1, "discarded": nil}})

	s.ok("discardMessages", with{"allWorkspaces": true, "kind": "old", "since": past - 1, "before": past}).is(obj{"before": past})
	s.ok("discardMessages", with{"workspace": "old", "allKinds": true, "since": past - 1, "before": past}).is(obj{"before": past})
	s.ok("discardMessages", with{"workspace": "acme", "noKind": true})
	flows().is(list{obj{"workspace": "acme", "discarded": true}})

	s.ok("resumeSending").is(obj{"paused": false})
	await.True(s.T, "the push is discarded", func() bool {
		return s.ok("getTimeline", user).at("notifications.0.channels.webpush.reason").v == "discarded"
	})
}

func discarded(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, `{"before":1}`) }

func discardSelections(s *scene) {
	for _, c := range []struct {
		selection with
		body      obj
	}{
		{with{"workspace": "acme", "kind": "assigned"}, obj{"workspace": "acme", "kind": "assigned"}},
		{with{"workspace": "null", "kind": "*", "allKinds": false}, obj{"workspace": "null", "kind": "*"}},
		{with{"noWorkspace": true, "allKinds": true}, obj{"workspace": nil, "allKinds": true}},
		{with{"allWorkspaces": true, "noKind": true, "since": 0, "before": past}, obj{"allWorkspaces": true, "kind": nil, "since": 0, "before": past}},
	} {
		s.stub(discarded)
		s.ok("discardMessages", c.selection)

		body := s.sent(1)[0].body
		if !reflect.DeepEqual(convert[obj](json.RawMessage(body)), convert[obj](c.body)) {
			s.Errorf("%v is sent as %s, want %v", c.selection, body, c.body)
		}
	}

	invalid := []with{
		{},
		{"workspace": "acme"},
		{"kind": "assigned"},
		{"workspace": "", "kind": "assigned"},
		{"workspace": nil, "kind": "assigned"},
		{"workspace": "acme", "kind": ""},
		{"workspace": "acme", "kind": nil},
		{"workspace": "acme", "allKinds": false},
		{"workspace": "acme", "allWorkspaces": true, "kind": "assigned"},
		{"workspace": "acme", "noKind": true, "allKinds": true},
	}

	var changes []with
	if s.language != "Go" { // whose types rule these out
		changes = append(changes, with{"since": nil}, with{"before": nil}, with{"since": "1h"}, with{"before": 1.5})
		changes = append(changes, with{"allKinds": "false"}, with{"kind": ""}, with{"workspace": list{"acme"}})
	}
	if s.fetch {
		changes = append(changes, with{"since": "$undefined"}, with{"kind": "$undefined"}, with{"workspace": "$undefined"}, with{"until": 5})
	}
	for _, change := range changes {
		selection := with{"workspace": "acme", "allKinds": true}
		maps.Copy(selection, change)
		invalid = append(invalid, selection)
	}

	for _, selection := range invalid {
		s.stub(discarded)
		s.fails("bad_request", "discardMessages", selection)
	}
	s.sent(0)
}

func discardRetries(s *scene) {
	untilNow := with{"workspace": "acme", "kind": "assigned"}

	s.stub(problem(504, "timeout"), discarded)
	s.fails("timeout", "discardMessages", untilNow)
	s.sent(1)

	s.stub(problem(429, "rate_limited"), discarded)
	s.ok("discardMessages", untilNow)
	s.sent(2)

	s.stub(problem(504, "timeout"), discarded)
	s.ok("discardMessages", with{"workspace": "acme", "kind": "assigned", "before": past})
	s.sent(2)
}
