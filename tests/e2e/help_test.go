package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// node starts a real Redis and one gateway on it.
func node(t *testing.T, settings ...string) (*gatewaytest.Gateway, *redistest.Server) {
	t.Helper()
	r := redistest.Start(t)
	return gatewaytest.Start(t, gatewaytest.Settings(r.URL(), settings...)...), r
}

const (
	patientWithRedis = gatewaytest.PatientWithRedis
	// quickToGiveUp is for a test that waits for many timeouts, or for a lease, which is five.
	quickToGiveUp = "HERALD_REDIS_TIMEOUT=3s"
)

// durable are the arguments of a Redis that loses nothing when it is killed: it writes its file
// before it responds. With everysec it would not during an fsync, and with always it would wait
// for a disk that other tests keep busy.
var durable = []string{"--appendonly", "yes", "--appendfsync", "no"}

// twoNodes starts a real Redis and two gateways on it. Redis sends the second one only the
// messages for its own users.
func twoNodes(t *testing.T, settings ...string) (a, b *gatewaytest.Gateway, r *redistest.Server) {
	t.Helper()
	r = redistest.Start(t)
	a, b = twoNodesOn(t, r, settings...)
	return a, b, r
}

func twoNodesOn(t *testing.T, r *redistest.Server, settings ...string) (a, b *gatewaytest.Gateway) {
	t.Helper()
	a = gatewaytest.Start(t, gatewaytest.Settings(r.URL(), settings...)...)
	b = gatewaytest.Start(t, gatewaytest.Settings(r.URL(), append([]string{"HERALD_ROUTING=user"}, settings...)...)...)
	return a, b
}

// heardBy reports whether a receipt says that n nodes heard the announcement. On a cluster it
// counts only those that listen at the user's server.
func heardBy(r gatewaytest.Receipt, n int) bool {
	return r.Nodes == n || redistest.Chosen() == redistest.Sharded && r.Nodes < n
}

// publishAgain publishes once Redis is back, and returns the id. A node is ready when one server
// of a cluster answers it; the user's may still be away.
func publishAgain(t *testing.T, g *gatewaytest.Gateway, userID, message string) int64 {
	t.Helper()
	var r gatewaytest.Receipt
	eventually(t, "publishing works again", func() bool {
		a := g.Backend("POST", "/notify", `{"userId":"`+userID+`","message":`+message+`}`)
		return a.Status == http.StatusOK && json.Unmarshal([]byte(a.Body), &r) == nil
	})
	return r.ID
}

// awaitAnnouncements returns when the gateway has handled all that was announced for the user so far.
// A connection that opens earlier may get those changes too, beside the ones that it resumes.
func awaitAnnouncements(t *testing.T, g *gatewaytest.Gateway, userID string) {
	t.Helper()
	witness := connectAs(t, g, userID)
	g.PublishBody(`{"userId":"` + userID + `","message":"last","ephemeral":true}`)
	witness.first(t, "notification")
}

// headroom is the time that a test gives itself for a few requests before something ends or is due: a
// token, a session, a delay. A busy machine may stall for seconds.
const headroom = 8 * time.Second

// rarePings is the setting for a socket that reads nothing, and so answers no ping, while parallel
// subtests run or wait for other tests.
const rarePings = "HERALD_PING=5m"

// eventually polls for an effect of another process that gives no event.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	await.True(t, what, ok)
}

func eventuallyWithin(t testing.TB, patience time.Duration, what string, ok func() bool) {
	t.Helper()
	if !await.Within(patience, ok) {
		t.Fatalf("waited %v for: %s", patience, what)
	}
}

// problem is the body of every error answer (RFC 9457).
type problem struct {
	Type       *string `json:"type"`
	Title      string  `json:"title"`
	Status     int     `json:"status"`
	Detail     string  `json:"detail"`
	Error      string  `json:"error"`
	RetryAfter int     `json:"retryAfter"`
}

// checkProblem checks that an answer is an error in the form that all errors have.
func checkProblem(t testing.TB, a gatewaytest.Answer, status int) (p problem) {
	t.Helper()
	if a.Status != status {
		t.Errorf("status %d, want %d: %s", a.Status, status, a.Body)
		return p
	}
	if got := a.Header.Get("Content-Type"); !strings.HasPrefix(got, "application/problem+json") {
		t.Errorf("%d with Content-Type %q, want application/problem+json: %s", status, got, a.Body)
		return p
	}
	a.Decode(t, &p)
	if p.Type == nil || *p.Type == "" || p.Title == "" || p.Status != status || p.Detail == "" || p.Error == "" {
		t.Errorf("%d lacks one of type, title, status, detail, error: %s", status, a.Body)
	}
	if strings.ContainsAny(p.Error, " \t\n") || len(p.Error) > 64 {
		t.Errorf("error %q is not short and stable", p.Error)
	}
	if status == http.StatusTooManyRequests && p.RetryAfter < 1 {
		t.Errorf("429 without retryAfter: %s", a.Body)
	}
	return p
}
