package gatewaytest

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// On a busy machine, a short fallback delay, digest window or pause can end before a test has published everything that
// it needs to. With the functions in this file, the test itself decides when such a period ends.

// Backend is implemented by Gateway, and by the gateways of package apptest.
type Backend interface {
	Backend(method, path, body string, header ...string) Answer
}

// SetClock sets the clock of a gateway's Redis ahead of the machine's clock. It returns once the gateway has learned
// the new time, because until then the gateway may reject a publish as late.
func SetClock(t testing.TB, g Backend, clock *redistest.Clock, ahead time.Duration) {
	t.Helper()
	clock.Set(ahead)

	for _, probe := range []string{`{"userId":"probe","ephemeral":true,"message":1}`, `{"topics":["nobody"],"message":1}`} {
		await.True(t, "the gateway to follow the clock", func() bool {
			return g.Backend("POST", "/notify", probe).Status < http.StatusMultipleChoices
		})
	}
}

// AwaitNotDue waits until GET /sending reports exactly n fallbacks and digests that are not due yet. Notifications that
// have been collected into the same digest count as one.
func AwaitNotDue(t testing.TB, g Backend, n int) {
	t.Helper()

	matches := func() bool {
		var sending struct{ NotDue *int }
		g.Backend("GET", "/sending", "").Decode(t, &sending)

		return sending.NotDue != nil && *sending.NotDue == n
	}

	// A count misses a fallback that a node claims just then, so a second one must confirm it.
	await.True(t, fmt.Sprint("notDue to be ", n), func() bool {
		if !matches() {
			return false
		}

		return matches()
	})
}

// WhilePaused calls publish while sending is paused, and resumes sending once every fallback is due. A digest window
// stays open during the pause, so even a very short window collects all the published notifications.
func WhilePaused(t testing.TB, g Backend, publish func()) {
	t.Helper()

	post := func(path string) {
		response := g.Backend("POST", path, "")
		if response.Status >= http.StatusMultipleChoices {
			t.Fatalf("%s: %d %s", path, response.Status, response.Body)
		}
	}

	post("/sending/pause")
	publish()
	AwaitNotDue(t, g, 0)
	post("/sending/resume")
}
