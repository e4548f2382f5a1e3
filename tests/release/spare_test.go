package release

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestIntegrationFullInboxBesideRelease090(t *testing.T) {
	oneRelease(t, "0.9.0", func(t *testing.T, r gatewaytest.Release) {
		server := redistest.StartAlone(t)
		settings := gatewaytest.Settings(server.URL(), gatewaytest.PatientWithRedis, "HERALD_LOG_LENGTH=20", "HERALD_PUBLISH_LIMIT=off")

		old := gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), settings...)
		old.AwaitReady()
		g := gatewaytest.Start(t, settings...)

		hasMention := func(node *gatewaytest.Gateway) bool {
			body := node.Backend("GET", "/users/ana/inbox?limit=100", "").Body
			if !strings.Contains(body, fmt.Sprintf(`"unread":%d,`, strings.Count(body, `"message"`))) {
				t.Fatalf("the count differs from the list: %s", body)
			}

			return strings.Contains(body, "mention")
		}
		survivesFlood := func() bool {
			succeed(t, g, "POST", "/notify", `{"userId":"ana","kind":"mention","message":1}`)
			for range 40 {
				succeed(t, g, "POST", "/notify", `{"userId":"ana","message":1}`)
			}

			return hasMention(g)
		}

		if survivesFlood() {
			t.Error("the rule applies beside the release")
		}

		old.CloseIdleConnections()
		old.Stop()
		await.True(t, "the rule to begin", survivesFlood)

		// After a rollback the release reads the log, and its next publish cuts it.
		old = gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), settings...)
		old.AwaitReady()

		before := hasMention(old)
		succeed(t, old, "POST", "/notify", `{"userId":"ana","message":1}`)
		if !before || hasMention(old) {
			t.Errorf("before its publish the release had the mention: %t", before)
		}
	})
}
