package live

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"time"

	"herald/internal/testing/gatewaytest"
)

// request sends a backend's request, which must succeed. Any goroutine may call it.
func (s *scenario) request(node int, method, path string, body, response any) call {
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body)
	}

	c := call{began: time.Now()}
	answer, err := s.node(node).Try(method, path, string(text), gatewaytest.BearerKey)
	c.ended = time.Now()

	if err == nil && response != nil {
		err = json.Unmarshal([]byte(answer.Body), response)
	}

	if err != nil || answer.Status != 200 {
		s.locked(func() {
			s.violate("%s %s %.200s on node %d: %d %s %v", method, path, text, node, answer.Status, answer.Body, err)
		})
	}

	return c
}

// backendNode picks a node that can respond.
func (s *scenario) backendNode() int {
	node := s.random.IntN(nodeCount)
	if node == s.unusable {
		return (node + 1) % nodeCount
	}

	return node
}

// newNode picks a node that can respond, and that knows appends.
func (s *scenario) newNode() int {
	node := s.backendNode()
	for node == s.unusable || s.isOld(node) {
		node = (node + 1) % nodeCount
	}

	return node
}

// publish starts a plain update in the background. A version of 0 is none.
func (s *scenario) publish(r resource, version int64, padding int) {
	s.post(s.backendNode(), &update{resource: r, version: version, padding: padding})
}

// extend starts an append of one to three messages in the background. Most appends have an ID, and some have a long ttl.
func (s *scenario) extend(r resource, padding int) {
	u := &update{resource: r, appended: 1 + s.random.IntN(3), padding: padding, ttl: pick(s, []int{0, 0, 1800, 7200})}

	if s.random.IntN(4) > 0 {
		u.id = fmt.Sprint("append-", s.random.Int64())
		s.lastIDs[r] = u.id
	}

	s.post(s.newNode(), u)
}

// retry repeats the ID of a resource's latest append, if there is one. Its message is new, so that the judge can tell
// which attempt was stored.
func (s *scenario) retry(r resource) {
	if s.lastIDs[r] != "" {
		s.post(s.newNode(), &update{resource: r, appended: 1, id: s.lastIDs[r]})
	}
}

// change starts a plain update or an append.
func (s *scenario) change(r resource, padding int) {
	if s.random.IntN(2) == 0 {
		s.publish(r, 0, padding)
	} else {
		s.extend(r, padding)
	}
}

// post records an update, and sends it in the background.
func (s *scenario) post(node int, u *update) {
	var body updateRequest

	s.locked(func() {
		u.epoch = s.epochs[u.resource]
		u.index = len(s.updates)
		s.updates = append(s.updates, u)

		body = u.request()
		u.bytes = len(body.Message) + len(body.Append)
	})

	s.log("update %d of %s, version %d, appending %d, ID %q, ttl %d, on node %d", u.index, u.resource, u.version, u.appended, u.id, u.ttl, node)

	s.publishing.Go(func() error {
		var response struct {
			Seq              int64
			Stale, Duplicate bool
		}

		c := s.request(node, "POST", "/live", body, &response)

		s.locked(func() {
			u.call = c
			u.seq = response.Seq
			u.stale = response.Stale

			if u.appended > 0 {
				u.stale = response.Duplicate
			}
		})

		return nil
	})
}

type updateRequest struct {
	resource

	Message json.RawMessage `json:"message,omitempty"`
	Append  json.RawMessage `json:"append,omitempty"`
	ID      string          `json:"id,omitempty"`
	Version int64           `json:"version,omitempty"`
	TTL     int             `json:"ttl,omitempty"`
}

func (u *update) request() updateRequest {
	body := updateRequest{resource: u.resource, ID: u.id, Version: u.version, TTL: u.ttl}
	messages := u.messages()

	if u.appended > 0 {
		body.Append, _ = json.Marshal(messages)
	} else {
		body.Message, _ = json.Marshal(messages[0])
	}

	return body
}

// awaitUpdates returns when all updates have a response.
func (s *scenario) awaitUpdates() { _ = s.publishing.Wait() }

type accessRequest struct {
	resource

	Allow   []string `json:"allow,omitempty"`
	Deny    []string `json:"deny,omitempty"`
	TTL     int      `json:"ttl,omitempty"`
	Viewers *bool    `json:"viewers,omitempty"`

	NoWorkspace bool `json:"noWorkspace,omitempty"`
}

type accessResponse struct{ Refused []string }

// grant takes a ttl in seconds, or 0 for the default. A public resource gets no viewers, because its pages go on watching
// after a denial, and nothing says when the next grant lists them again.
func (s *scenario) grant(r resource, viewers bool, ttl int, users ...string) {
	viewers = viewers && !r.isPublic()
	node := s.backendNode()
	request := accessRequest{resource: r, Allow: users, TTL: ttl, Viewers: &viewers}

	// A grant that would not change the flag may omit it.
	s.locked(func() {
		a := s.accessOf(users[0], r)
		if len(users) == 1 && !s.isOld(node) && !a.expiring && viewers == (a.allowed && a.viewers) {
			request.Viewers = nil
		}
	})

	var response accessResponse
	c := s.request(node, "POST", "/live/access", request, &response)

	s.log("granted %s to %v, viewers %t, ttl %d, refused %v", r, users, viewers, ttl, response.Refused)

	s.locked(func() {
		for _, user := range users {
			s.granted(user, r, c, viewers, slices.Contains(response.Refused, user))
		}
	})
}

type denialKind string

const (
	byAccess         denialKind = "deny"
	byAllowAndDeny   denialKind = "allow and deny"
	byDeletion       denialKind = "DELETE /live"
	byUser           denialKind = "DELETE /users/<id>/live"
	byUserWorkspace  denialKind = "DELETE /users/<id>/live?workspace"
	byLeaveWorkspace denialKind = "leaving the workspace"
	byErasure        denialKind = "erasure"
)

// deny ends the user's access to r, and as much more as the kind of denial implies.
func (s *scenario) deny(kind denialKind, user string, r resource) *denial {
	d := &denial{}
	node := s.backendNode()
	userPath := "/users/" + url.PathEscape(user)
	noWorkspace := r.Workspace == "" && !s.isOld(node)

	s.log("denying %s to %s by %s on node %d", r, user, kind, node)

	switch kind {
	case byAccess:
		// The user stands alone, first or last in the list.
		users := [][]string{{user}, {user, "passer-by"}, {"passer-by", user}}[len(s.denials)%3]

		d.covers = func(u string, other resource) bool { return slices.Contains(users, u) && other == r }
		d.call = s.request(node, "POST", "/live/access", accessRequest{resource: r, NoWorkspace: noWorkspace, Deny: users}, nil)
	case byAllowAndDeny:
		var response accessResponse

		d.covers = func(u string, other resource) bool { return u == user && other == r }
		both := accessRequest{resource: r, NoWorkspace: noWorkspace, Allow: []string{user}, Deny: []string{user}}
		d.call = s.request(node, "POST", "/live/access", both, &response)

		if !slices.Contains(response.Refused, user) {
			s.locked(func() { s.violate("%s is in allow and in deny, but not in refused", user) })
		}
	case byDeletion:
		s.awaitUpdates() // so that each update is known to be before or after the deletion

		d.covers = func(_ string, other resource) bool { return other == r }
		d.call = s.request(node, "DELETE", "/live?"+r.query(noWorkspace), nil, nil)

		s.locked(func() { s.epochs[r]++ })

		if s.isOld(node) { // it knows no IDs, so it cannot end them
			delete(s.lastIDs, r)
		}
	case byUser:
		d.covers = func(u string, _ resource) bool { return u == user }
		d.call = s.request(node, "DELETE", userPath+"/live", nil, nil)
	case byUserWorkspace:
		d.covers = func(u string, other resource) bool { return u == user && other.Workspace == r.Workspace }
		d.call = s.request(node, "DELETE", userPath+"/live?workspace="+r.Workspace, nil, nil)
	case byLeaveWorkspace:
		d.covers = func(u string, other resource) bool { return u == user && other.Workspace == r.Workspace }
		d.call = s.request(node, "DELETE", userPath+"/workspaces/"+r.Workspace, nil, nil)
	case byErasure:
		s.locked(func() {
			s.erased[user] = true
			delete(s.notifications, user)
		})

		d.covers = func(u string, _ resource) bool { return u == user }
		d.call = s.request(node, "DELETE", userPath, nil, nil)
	}

	s.locked(func() { s.denied(d) })

	return d
}

func (r resource) query(noWorkspace bool) string {
	query := url.Values{"about": {r.About}}
	if r.Workspace != "" {
		query.Set("workspace", r.Workspace)
	} else if noWorkspace {
		query.Set("noWorkspace", "true")
	}

	return query.Encode()
}

func (s *scenario) notify(user string) (id int64) {
	var response struct{ ID int64 }
	s.request(s.backendNode(), "POST", "/notify", map[string]any{"userId": user, "message": message{}}, &response)

	s.locked(func() { s.notifications[user] = append(s.notifications[user], response.ID) })

	return response.ID
}

// wrongState compares GET /live with the model. Its viewers only have to be right in the end.
func (s *scenario) wrongState(r resource, final bool) (list []string) {
	var state struct {
		storedState

		Viewers struct {
			Count int
			Users []string
		}
	}

	node := s.backendNode()
	s.request(node, "GET", "/live?"+r.query(false), nil, &state)
	slices.Sort(state.Viewers.Users)

	s.mu.Lock()
	defer s.mu.Unlock()

	stored := s.lists[r]

	switch {
	case s.isOld(node) && stored.hasAppends():
		if state.Message != nil || state.Messages != nil {
			s.violate("GET /live on an old node shows %s of %s, which has appends", state.storedState, r)
		}
	case !state.equal(stored.state()):
		s.violate("GET /live has %s of %s, want %s", state.storedState, r, stored.state())
	}

	if !final {
		return nil
	}

	want := s.viewers(s.pages)[r]
	if state.Viewers.Count != len(want) || !slices.Equal(state.Viewers.Users, want) {
		list = append(list, fmt.Sprintf("GET /live has the viewers %+v of %s, want %v", state.Viewers, r, want))
	}

	return list
}
