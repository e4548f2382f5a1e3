package app_test

import (
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/mailtest"
)

// Another node may send the emails that were waiting, or they may be recalled. This node then has none to try.
func TestAnIdleNodeNoticesThatTheMailServerIsBack(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	g := apptest.Start(t, mailSettings(server.URL)...)

	isPaused := func() bool {
		return strings.Contains(g.Backend("GET", "/users/ana/timeline", "").Body, "paused for everybody")
	}

	server.Kill()
	succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	succeed(t, g, "POST", "/notify", `{"userId":"ana","about":"a","message":"Hi","fallback":{"after":1,"via":["email"]}}`)
	await.True(t, "the pause", isPaused)

	succeed(t, g, "DELETE", "/notifications?about=a", "")
	server.Restart()

	await.True(t, "the end of the pause", func() bool { return !isPaused() })
}
