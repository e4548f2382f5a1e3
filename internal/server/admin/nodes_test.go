package admin

import (
	"errors"
	"testing"
	"time"

	"herald/internal/membership"
	"herald/internal/redis/redisx"
)

func TestANodeIsWhatItAnswers(t *testing.T) {
	for _, row := range []struct {
		body  string
		err   error
		deaf  bool
		state string
	}{
		{body: `{"status":"ok","connections":7}`, state: "ready"},
		{body: `{"status":"draining"}`, state: "draining"},
		{body: `{"status":"unavailable","detail":"this node has lost its subscription to Redis"}`, state: "unready"},
		{body: `[]`, state: "silent"},
		{err: membership.ErrSilent, state: "silent"},
		{err: membership.ErrSilent, deaf: true, state: "unknown"},
		{err: redisx.Unavailable("ask", errors.New("refused")), state: "unknown"},
		{err: membership.ErrOld, state: "old"},
	} {
		n := newNodeState(membership.Answer{Node: "a", About: membership.About{Host: "web"}, Body: []byte(row.body), Err: row.err}, !row.deaf)
		if n.State != row.state || n.Host != "web" || (n.Detail == "") != (row.state == "ready") {
			t.Errorf("%s %v: %+v", row.body, row.err, n)
		}
		if n.Figures != nil && n.State == "ready" && n.Figures.Connections != 7 {
			t.Errorf("figures %+v", n.Figures)
		}
	}
	_, detail := readiness(figures{Status: "unavailable", Detail: "this node has lost its subscription to Redis"})
	if detail != "is not ready: it has lost its subscription to Redis" {
		t.Errorf("it %s", detail)
	}
}

// Each place has one row: that of the node that runs there, or of the last one that died.
func TestLostNodesAreShownOncePerPlace(t *testing.T) {
	first, second := time.Unix(2000, 0), time.Unix(1000, 0)
	lost := []membership.About{
		{Host: "a", Listen: ":1", Died: first}, {Host: "b", Listen: ":1", Died: first}, {Host: "b", Listen: ":1", Died: second}, {Host: "a", Listen: ":2", Died: second},
	}
	list := addLost([]nodeState{{Host: "a", Listen: ":1", State: "ready"}}, lost)
	if len(list) != 3 || list[0].State != "ready" || !list[0].Died.Equal(first) || list[1].State != "lost" || !list[1].Died.Equal(first) || !list[2].Died.Equal(second) {
		t.Errorf("%+v", list)
	}
}
