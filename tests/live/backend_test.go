package live

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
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

// publish starts an update in the background. A version of 0 is none.
func (s *scenario) publish(r resource, version int64, padding int) {
	u := &update{resource: r, version: version, padding: padding}
	node := s.backendNode()

	body := struct {
		resource

		Message message `json:"message"`
		Version int64   `json:"version,omitempty"`
	}{r, message{Padding: strings.Repeat("x", padding)}, version}

	s.locked(func() {
		u.epoch = s.epochs[r]
		body.Message.Update = len(s.updates)
		s.updates = append(s.updates, u)
	})

	s.log("update %d of %s, version %d, on node %d", body.Message.Update, r, version, node)

	s.publishing.Go(func() error {
		var response struct {
			Seq   int64
			Stale bool
		}

		c := s.request(node, "POST", "/live", body, &response)

		s.locked(func() {
			u.call = c
			u.seq = response.Seq
			u.stale = response.Stale
		})

		return nil
	})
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

// grant takes a ttl in seconds, or 0 for the default.
func (s *scenario) grant(r resource, viewers bool, ttl int, users ...string) {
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
		Seq     int64
		Message *message
		Viewers struct {
			Count int
			Users []string
		}
	}

	s.request(s.backendNode(), "GET", "/live?"+r.query(false), nil, &state)
	slices.Sort(state.Viewers.Users)

	s.mu.Lock()
	defer s.mu.Unlock()

	messageSeq := int64(0)
	if state.Message != nil {
		messageSeq = s.updates[state.Message.Update].seq
	}

	if state.Seq != s.newest[r] || messageSeq != state.Seq {
		s.violate("GET /live has seq %d of %s and the message of %d, but the newest is %d", state.Seq, r, messageSeq, s.newest[r])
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
