package app_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/delivery"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

func isSuppressed(g *apptest.Gateway, userID string) bool {
	return strings.Contains(g.Backend("GET", "/users/"+userID+"/contact", "").Body, `"bounced":{"at":`)
}

func awaitOccurrences(t *testing.T, g *apptest.Gateway, path, part string, n int) {
	t.Helper()
	await.True(t, fmt.Sprint(n, " of ", part, " in ", path), func() bool { return strings.Count(g.Backend("GET", path, "").Body, part) == n })
}

func TestRejectedAddressGetsOnlyLockedKinds(t *testing.T) {
	t.Parallel()
	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(`[{"kind":"billing","lockedChannels":["email"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 <{to}>: no such user"}, "")
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, "HERALD_KINDS_FILE="+kinds, "HERALD_SMTP_CONNECTIONS=1")...)

	for range 8 {
		publishMail(g, "ana", "news")
	}
	awaitOccurrences(t, g, "/users/ana/timeline", `"reason":"suppressed","detail"`, 7)
	awaitOccurrences(t, g, "/failures", `"userId"`, 1)
	if got := mock.Lines("RCPT"); len(got) != 1 {
		t.Errorf("attempts: %q", got)
	}

	mock.Apply(mailtest.Rule{}, "")
	publishMail(g, "ana", "billing")
	awaitMails(t, mock, 1)

	const path = "/users/ana/contact"
	contact := succeed(t, g, "GET", path, "").Body
	succeed(t, g, "PUT", path, contact)
	if !isSuppressed(g, "ana") {
		t.Error("the same address ended the suppression")
	}

	succeed(t, g, "PUT", path, `{"email":"ana@example.org"}`)
	succeed(t, g, "PUT", path, contact)
	if isSuppressed(g, "ana") {
		t.Error("another address did not end the suppression")
	}
}

func TestBrokenRelaySuppressesOnlyOneRun(t *testing.T) {
	t.Parallel()
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 no such user"}, "")
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr)...)

	const users = delivery.LongRun + 10
	for i := range users {
		publishMail(g, fmt.Sprint("user", i), "news")
	}
	awaitOccurrences(t, g, "/failures?limit=100", `"userId"`, users)

	suppressed := 0
	for i := range users {
		if isSuppressed(g, fmt.Sprint("user", i)) {
			suppressed++
		}
	}
	if suppressed != delivery.LongRun {
		t.Errorf("%d users are suppressed", suppressed)
	}
}

func TestLateBounceIsReportedAndErased(t *testing.T) {
	t.Parallel()
	var event atomic.Value
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		event.Store(string(body))
	}))
	t.Cleanup(backend.Close)

	redis := redistest.StartAlone(t)
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := apptest.Start(t, mailSettings("smtp://"+mock.Addr, "REDIS_URL="+redis.URL(), "HERALD_WEBHOOK_URL="+backend.URL,
		"HERALD_WEBHOOK_EVENTS=contact.bounced", "HERALD_WEBHOOK_SECRET=whsec_"+strings.Repeat("MDEy", 11))...)

	publishMail(g, "ana", "news")
	awaitOccurrences(t, g, "/users/ana/timeline", `"state":"sent"`, 1)
	succeed(t, g, "POST", "/email/events", `{"email":"ANA@example.com","type":"bounce","detail":"no such user ana@example.com"}`)

	expectAnswer(t, g.Backend("GET", "/users/ana/timeline", ""), 200, `"state":"failed"`)
	for _, path := range []string{"/failures", "/users/ana/contact"} {
		expectAnswer(t, g.Backend("GET", path, ""), 200, `"detail":"no such user ***@example.com"`)
	}
	await.True(t, "contact.bounced", func() bool {
		return strings.Contains(fmt.Sprint(event.Load()), `{"detail":"no such user ***@example.com","email":"ana@example.com","userId":"ana"}`)
	})

	succeed(t, g, "DELETE", "/users/ana", "")
	if keys := redis.Client().Keys(t.Context(), "*mailed1*").Val(); len(keys) > 0 {
		t.Errorf("left: %q", keys)
	}
}
