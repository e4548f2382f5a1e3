package e2e

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// whenConfirmed retries a request for as long as it is unconfirmed.
func whenConfirmed(t *testing.T, request func() gatewaytest.Answer) (a gatewaytest.Answer) {
	t.Helper()
	eventually(t, "the replica confirms", func() bool {
		a = request()
		return !strings.Contains(a.Body, `"unconfirmed"`)
	})
	return a
}

// TestChangesWaitForReplicas: while the replica hangs, neither a request nor its retry reports a state that
// a failover would undo. Afterwards the replica has all of them.
func TestChangesWaitForReplicas(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	plain := gatewaytest.Start(t, gatewaytest.Settings(primary.URL(), patientWithRedis, "HERALD_WAIT_REPLICAS=0")...)
	g := gatewaytest.Start(t, gatewaytest.Settings(primary.URL(), patientWithRedis, "HERALD_WAIT_REPLICAS=1", "HERALD_WAIT_TIMEOUT=20ms")...)
	own, revoked, changed := plain.CreateSession("alice"), plain.CreateSession("alice"), plain.CreateSession("alice")
	plain.CreateSession("bob")
	plain.Publish("carol", "1")
	recalled, updated := plain.Publish("alice", "1").ID, plain.Publish("alice", "2").ID
	cancelled := scheduleForLater(t, plain, "alice")
	backend := func(method, path, body string, header ...string) func() gatewaytest.Answer {
		return func() gatewaytest.Answer { return g.Backend(method, path, body, header...) }
	}
	browser := func(method, path, body, credential string) func() gatewaytest.Answer {
		return func() gatewaytest.Answer { return g.Do(method, path, body, credential, g.Origin()) }
	}
	requests := []struct {
		name    string
		send    func() gatewaytest.Answer
		finally int
	}{
		{"publish", backend("POST", "/notify", `{"userId":"dave","message":1}`, "Idempotency-Key: now"), 200},
		{"schedule", backend("POST", "/notify", `{"userId":"dave","message":1,"delay":3600}`, "Idempotency-Key: later"), 200},
		{"update", backend("PATCH", fmt.Sprint("/users/alice/notifications/", updated), `{"message":3}`), 200},
		{"recall", backend("DELETE", fmt.Sprint("/users/alice/notifications/", recalled), ""), 404},
		{"cancel", backend("DELETE", "/scheduled/"+cancelled, ""), 404},
		{"login", backend("POST", "/sessions", `{"userId":"erin"}`), 201},
		{"change a session", backend("PATCH", "/sessions/"+changed.Handle, `{"data":{"role":"guest"}}`), 200},
		{"revoke", backend("DELETE", "/sessions/"+revoked.Handle, ""), 404},
		{"revoke all", backend("DELETE", "/users/bob/sessions", ""), 200},
		{"logout", browser("DELETE", "/sessions/current", "", own.Cookie()), 401},
		{"subscribe", browser("POST", "/push/subscriptions", rentedSubscription, bearer("alice")), 204},
		{"unsubscribe", browser("DELETE", "/push/subscriptions", `{`+rentedEndpoint+`}`, bearer("alice")), 204},
		{"erase", backend("DELETE", "/users/carol", ""), 200},
	}

	replicas[0].Stop()
	for _, r := range requests {
		for _, attempt := range []string{"", ", again"} {
			a := r.send()
			expectStatus(t, r.name+attempt, a, 503, `"error":"unconfirmed"`)
			if a.Header.Get("Retry-After") == "" || a.Header.Get("Set-Cookie") != "" {
				t.Errorf("%s: headers %v", r.name, a.Header)
			}
		}
	}
	expectStatus(t, "a read", g.Backend("GET", "/users/dave/inbox", ""), 200, `"unread":1`)
	expectStatus(t, "a bad request", g.Backend("DELETE", "/sessions/nonsense", ""), 400)
	expectStatus(t, "a stranger", g.Do("DELETE", "/users/carol", ""), 401)

	replicas[0].Continue()
	for _, r := range requests {
		expectStatus(t, r.name+", confirmed", whenConfirmed(t, r.send), r.finally)
	}
	gone := []string{"session:" + own.Handle, "session:" + revoked.Handle, "user:{bob}:sessions", "user:{alice}:scheduled", "user:{carol}:log"}
	if n, err := replicas[0].Client().Exists(t.Context(), gone...).Result(); n != 0 || err != nil {
		t.Errorf("the replica still has %d of %q: %v", n, gone, err)
	}
	if n := replicas[0].Client().HLen(t.Context(), "user:{dave}:scheduled").Val(); n != 1 {
		t.Errorf("the retries scheduled %d notifications", n)
	}

	if err := primary.Client().ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	expectStatus(t, "a deletion in a full Redis", whenConfirmed(t, backend("DELETE", "/users/alice/sessions", "")), 200)
}

// TestIntegrationOnlyItsOwnUsersWaitForAShardsReplica: on a Redis Cluster.
func TestIntegrationOnlyItsOwnUsersWaitForAShardsReplica(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 3, true)
	g := gatewaytest.Start(t, gatewaytest.Settings(c.URL(), patientWithRedis, "HERALD_WAIT_REPLICAS=1", "HERALD_WAIT_TIMEOUT=50ms")...)
	login := func(userID string) (s gatewaytest.Session) {
		whenConfirmed(t, func() gatewaytest.Answer { return g.Backend("POST", "/sessions", `{"userId":"`+userID+`"}`) }).Decode(t, &s)
		return s
	}
	deletions := func(userID string) (list []func() gatewaytest.Answer) {
		own, other := login(userID), login(userID)
		for _, path := range []string{"/sessions/" + other.Handle, "/users/" + userID + "/notifications/1", "/users/" + userID + "/sessions"} {
			list = append(list, func() gatewaytest.Answer { return g.Backend("DELETE", path, "") })
		}
		return append(list,
			func() gatewaytest.Answer { return g.Do("DELETE", "/sessions/current", "", own.Cookie(), g.Origin()) },
			func() gatewaytest.Answer {
				return g.Do("DELETE", "/push/subscriptions", `{`+rentedEndpoint+`}`, bearer(userID))
			})
	}
	const lonely, other = "alice", "bob" // in the slots 749 and 8955
	ofLonely, ofOther := deletions(lonely), deletions(other)
	_, port, _ := strings.Cut(c.Owner("user:{"+lonely+"}:log").Addr, ":")
	for _, replica := range c.Replicas {
		if strings.Contains(replica.Client().Info(t.Context(), "replication").Val(), "master_port:"+port+"\r") {
			replica.Kill()
		}
	}
	for i := range ofLonely {
		expectStatus(t, fmt.Sprint("deletion ", i), ofLonely[i](), 503, `"unconfirmed"`)
		if a := whenConfirmed(t, ofOther[i]); a.Status >= 500 {
			t.Errorf("deletion %d on another shard: %d %s", i, a.Status, a.Body)
		}
	}
	expectStatus(t, "an erasure, which concerns all shards", g.Backend("DELETE", "/users/"+other, ""), 503, `"unconfirmed"`)
}
