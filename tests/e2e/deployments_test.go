package e2e

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// TestDeploymentsOnOneRedisDoNotHearEachOther: user 42 of one deployment is another person
// than 42 of the others. Redis's pub/sub ignores databases.
func TestDeploymentsOnOneRedisDoNotHearEachOther(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	type deployment struct {
		url, prefix, channel string
		nodes                [2]*gatewaytest.Gateway
		socket               *socket
		session              gatewaytest.Session
	}
	all := []*deployment{
		{url: r.URL(), channel: "user:42:events"},
		{url: r.URL() + "/1", channel: "db1:user:42:events"},
		{url: r.URL(), prefix: "shop:", channel: "shop:user:42:events"},
		{url: r.URL() + "/1", prefix: "shop:", channel: "shop:db1:user:42:events"},
	}
	for _, d := range all {
		for i := range d.nodes {
			d.nodes[i] = gatewaytest.Start(t, gatewaytest.Settings(d.url, rarePings, "HERALD_KEY_PREFIX="+d.prefix)...)
		}
		d.session = d.nodes[0].CreateSession("42")
		d.socket, _ = connect(t, d.nodes[0], dialOptions{header: []string{d.session.Cookie()}})
	}
	for i, d := range all {
		want := []string{fmt.Sprintf(`"stored %d"`, i), fmt.Sprintf(`"ephemeral %d"`, i), fmt.Sprintf(`"plain %d"`, i)}
		stored := d.nodes[1].Publish("42", want[0])
		d.nodes[1].PublishBody(`{"userId":"42","message":` + want[1] + `,"ephemeral":true}`)
		if n := r.Client().Publish(t.Context(), d.channel, want[2]).Val(); n != 2 {
			t.Errorf("%s is heard by %d nodes, want 2", d.channel, n)
		}
		for _, message := range want {
			if m := d.socket.expect(t, "notification"); string(m.Message) != message {
				t.Errorf("deployment %d: got %s, want %s", i, m.Message, message)
			}
		}
		a := d.nodes[1].Do("POST", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, stored.ID), bearer("42"))
		if a.Status != 200 {
			t.Errorf("deployment %d: %d %s", i, a.Status, a.Body)
		}
		d.socket.expect(t, "read")
	}
	for i, d := range all {
		if got := d.socket.alive(t); len(got) > 0 {
			t.Errorf("deployment %d also got %s", i, rawOf(got))
		}
	}
	for i, d := range all {
		if a := d.nodes[1].Backend("DELETE", "/users/42/sessions", ""); a.Status != 200 || !strings.Contains(a.Body, `"revoked":1`) {
			t.Errorf("deployment %d: %d %s", i, a.Status, a.Body)
		}
		d.socket.expectClose(t, 4002)
		for _, other := range all[i+1:] {
			if got := other.socket.alive(t); len(got) > 0 {
				t.Errorf("a log-out elsewhere: %s", rawOf(got))
			}
		}
	}
}

// TestARedisUserHeldToAPrefixIsEnough: the rights of docs/redis.md.
func TestARedisUserHeldToAPrefixIsEnough(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	applyManualsACL(t, r)
	g := gatewaytest.Start(t, gatewaytest.Settings("redis://herald:a-long-password@"+r.Addr, "HERALD_KEY_PREFIX=shop:")...)
	other := gatewaytest.Launch(t, gatewaytest.Build(t), gatewaytest.Settings("redis://herald:a-long-password@"+r.Addr+"/1", "HERALD_KEY_PREFIX=shop:")...)
	eventually(t, "a node whose pattern is missing says so", func() bool {
		a, err := other.Try("GET", "/health/ready", "")
		return err == nil && strings.Contains(a.Body, `its rules need \u0026shop:db1:user:*:events`)
	})
	if h := healthOfRedis(t, g); h.UsedMemory == "" {
		t.Errorf("no alert on Redis's memory can fire: %+v", h)
	}

	session := g.CreateSession("alice")
	s, _ := connect(t, g, dialOptions{header: []string{session.Cookie()}})
	id := g.Publish("alice", `1`).ID
	s.expect(t, "notification")
	g.PublishBody(`{"userId":"alice","message":2,"delay":1}`)
	s.expect(t, "notification")
	for _, request := range [][3]string{
		{"POST", "/notify/batch", `{"notifications":[{"userId":"bob","message":1}]}`},
		{"GET", "/users/alice/presence", ""}, {"GET", "/users/alice/sessions", ""}, {"GET", "/users/alice/scheduled", ""},
	} {
		if a := g.Backend(request[0], request[1], request[2]); a.Status != 200 {
			t.Errorf("%s: %d %s", request[1], a.Status, a.Body)
		}
	}
	if a := g.Do("POST", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, id), session.Cookie(), g.Origin()); a.Status != 200 {
		t.Errorf("%d %s", a.Status, a.Body)
	}
	s.expect(t, "read")
	g.Backend("DELETE", "/sessions/"+session.Handle, "")
	s.expectClose(t, 4002)
	if strings.Contains(g.Log(), "NOPERM") {
		t.Errorf("Redis forbids something:\n%s", g.Log())
	}
}
