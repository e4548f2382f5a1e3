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
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) { searchAcrossUpdates(t, r, redistest.OneServer) })
}

func TestIntegrationSearchFindsContactsThatAnOldNodeStoredOnACluster(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) { searchAcrossUpdates(t, r, redistest.Sharded) })
}

// searchAcrossUpdates updates, rolls back and updates again.
func searchAcrossUpdates(t *testing.T, r gatewaytest.Release, topology redistest.Topology) {
	s := &stage{release: r, backend: startBackend(t)}
	s.startRedis(t, topology)
	oldProgram, todaysProgram := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)

	launch := func(program string) *gatewaytest.Gateway {
		s.program = program
		return s.launch(t)
	}
	stop := func(g *gatewaytest.Gateway) {
		g.CloseIdleConnections()
		g.Stop()
	}
	put := func(g *gatewaytest.Gateway, userID, name string) {
		succeed(t, g, "PUT", "/users/"+userID+"/contact", fmt.Sprintf(`{"email":"%s@example.com"}`, name))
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
	put(old, "bob", "bob")
	put(old, "leaver", "leaver")
	stop(old)

	today := launch(todaysProgram)
	awaitSearch(t, today, "before", "ana")

	old = launch(oldProgram)
	awaitSearch(t, old, "before", "ana")

	// The scans have ended, so each node finds the entry that the other has written.
	put(old, "bob", "during")
	awaitSearch(t, today, "during", "bob")
	put(today, "bob", "changed")
	awaitSearch(t, old, "changed", "bob")

	put(old, "leaver", "moved")
	stop(old)

	succeed(t, today, "DELETE", "/users/leaver", "")
	expectIndexed("ana", "bob")
	stop(today)

	old = launch(oldProgram)
	put(old, "ana", "rollback")
	put(old, "cy", "new")
	succeed(t, old, "DELETE", "/users/bob", "")
	stop(old)
	s.redis.Del(t.Context(), "herald:nodes") // as after a day

	today = launch(todaysProgram)
	awaitSearch(t, today, "rollback", "ana")
	awaitSearch(t, today, "new", "cy")
	awaitSearch(t, today, "before")
	expectIndexed("ana", "cy")
}

// awaitSearch searches for name@example.com until the response is complete. It must then have exactly these users.
func awaitSearch(t *testing.T, g *gatewaytest.Gateway, name string, userIDs ...string) {
	t.Helper()

	var got struct {
		UserIDs  []string
		Complete bool
	}
	await.True(t, "a complete search for "+name, func() bool {
		succeed(t, g, "POST", "/contacts/search", fmt.Sprintf(`{"email":"%s@Example.com"}`, name)).Decode(t, &got)
		return got.Complete
	})

	if !slices.Equal(got.UserIDs, userIDs) {
		t.Errorf("the search for %s finds %q, want %q", name, got.UserIDs, userIDs)
	}
}

// succeed sends a backend's request that must get 200.
func succeed(t *testing.T, g *gatewaytest.Gateway, method, path, body string) gatewaytest.Answer {
	t.Helper()

	a := g.Backend(method, path, body)
	if a.Status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
	}

	return a
}
