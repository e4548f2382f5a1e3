package release

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestSearchFindsContactsThatAnOldNodeStored(t *testing.T) {
	eachRelease(t, "0.7.0", "0.8.0", func(t *testing.T, r gatewaytest.Release) { searchAcrossUpdates(t, r, redistest.OneServer) })
}

func TestIntegrationSearchFindsContactsThatAnOldNodeStoredOnACluster(t *testing.T) {
	eachRelease(t, "0.7.0", "0.8.0", func(t *testing.T, r gatewaytest.Release) { searchAcrossUpdates(t, r, redistest.Sharded) })
}

// searchAcrossUpdates updates, rolls back and updates again. r has no index of addresses.
func searchAcrossUpdates(t *testing.T, r gatewaytest.Release, topology redistest.Topology) {
	s := &stage{release: r, backend: startBackend(t)}
	s.startRedis(t, topology)
	oldProgram, todaysProgram := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)

	var today *gatewaytest.Gateway
	launch := func(program string) *gatewaytest.Gateway {
		s.program = program
		return s.launch(t)
	}
	stop := func(g *gatewaytest.Gateway) {
		g.CloseIdleConnections()
		g.Stop()
	}
	succeed := func(g *gatewaytest.Gateway, method, path, body string) gatewaytest.Answer {
		t.Helper()
		a := g.Backend(method, path, body)
		if a.Status != http.StatusOK {
			t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
		}

		return a
	}
	put := func(g *gatewaytest.Gateway, userID, name string) {
		succeed(g, "PUT", "/users/"+userID+"/contact", fmt.Sprintf(`{"email":"%s@example.com"}`, name))
	}
	// No response on the way may claim to be complete without the users.
	awaitSearch := func(name string, complete bool, userIDs ...string) {
		t.Helper()
		await.True(t, "the search for "+name, func() bool {
			var got struct {
				UserIDs  []string
				Complete bool
			}
			succeed(today, "POST", "/contacts/search", fmt.Sprintf(`{"email":"%s@Example.com"}`, name)).Decode(t, &got)

			found := slices.Equal(got.UserIDs, userIDs)
			if got.Complete && (!found || !complete) {
				t.Fatalf("%s: got %+v, want %q and complete %v", name, got, userIDs, complete)
			}

			return found && got.Complete == complete
		})
	}
	expectIndexed := func(want ...string) {
		t.Helper()
		var got []string
		for _, key := range keysLike(t, s.redis, "addresses1:*}") {
			got = append(got, s.redis.ZRange(t.Context(), key, 0, -1).Val()...)
		}

		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("the index has %q, want %q", got, want)
		}
	}

	old := launch(oldProgram)
	put(old, "ana", "before")
	put(old, "leaver", "leaver")

	today = launch(todaysProgram)
	awaitSearch("before", false, "ana")
	put(old, "bob", "during")
	awaitSearch("during", false, "bob")

	put(old, "leaver", "moved")
	succeed(today, "DELETE", "/users/leaver", "")
	expectIndexed("ana", "bob")

	put(old, "cy", "last")
	stop(old)
	awaitSearch("last", true, "cy")

	// A node that comes and goes between two searches.
	old = launch(oldProgram)
	put(old, "dee", "brief")
	stop(old)
	awaitSearch("brief", true, "dee")

	stop(today)
	old = launch(oldProgram)
	put(old, "ana", "rollback")
	succeed(old, "DELETE", "/users/bob", "")
	stop(old)
	s.redis.Del(t.Context(), "herald:nodes") // as after a day

	today = launch(todaysProgram)
	awaitSearch("rollback", true, "ana")
	awaitSearch("before", true)
	expectIndexed("ana", "cy", "dee")
}
