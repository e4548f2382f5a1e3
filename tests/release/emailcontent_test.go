package release

import (
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

func TestIntegrationEmailContentBesideRelease090(t *testing.T) {
	oneRelease(t, "0.9.0", func(t *testing.T, r gatewaytest.Release) {
		server := redistest.StartAlone(t)
		smtp := mailtest.StartMock(t, mailtest.MockOptions{})
		settings := gatewaytest.Settings(server.URL(), gatewaytest.PatientWithRedis, "HERALD_SMTP_URL=smtp://"+smtp.Addr, "HERALD_EMAIL_FROM=a@example.com")

		startOld := func() *gatewaytest.Gateway {
			old := gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), settings...)
			old.AwaitReady()

			return old
		}

		g := gatewaytest.Start(t, settings...)
		batch := func(key string) string {
			const body = `{"notifications":[{"userId":"cy","message":1,"email":{}},{"userId":"cy","message":2}]}`

			return g.Backend("POST", "/notify/batch", body, "Idempotency-Key: "+key).Body
		}
		awaitStatus := func(status int) {
			await.True(t, "the new node to notice", func() bool {
				return g.Backend("POST", "/notify", `{"userId":"bo","message":1,"email":{}}`).Status == status
			})
		}
		holdComment := func() {
			succeed(t, g, "POST", "/sending/pause", "")
			succeed(t, g, "POST", "/notify", `{"userId":"ana","about":"a","ref":"b","message":"Short","email":{"html":"Removed"},"fallback":{"after":1,"via":["email"]}}`)
		}
		expectMail := func(sender *gatewaytest.Gateway, index int, want string) {
			succeed(t, sender, "POST", "/sending/resume", "")
			await.True(t, "the e-mail", func() bool { return len(smtp.Messages()) > index })

			if got := smtp.Messages()[index]; !strings.Contains(got, want) || strings.Contains(got, "Removed") {
				t.Errorf("want %s in %s", want, got)
			}
		}

		succeed(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
		holdComment()
		whole := batch("before")

		old := startOld()
		awaitStatus(409)
		succeed(t, old, "PATCH", "/notifications?about=a&ref=b", `{"message":"Short"}`)

		partial := batch("beside")
		if !containsAll(partial, []string{"outdated_node", `"id"`}) || batch("before") != whole || batch("beside") != partial {
			t.Errorf("beside the release: %s, %s, %s", partial, batch("before"), batch("beside"))
		}

		old.CloseIdleConnections()
		old.Stop()
		awaitStatus(200)
		expectMail(g, 0, "Short")

		if got := batch("beside"); got != partial {
			t.Errorf("the replay is %s, not %s", got, partial)
		}

		// The changelog's rollback, with an e-mail still pending.
		holdComment()
		g.CloseIdleConnections()
		g.Stop()
		old = startOld()

		rdb := server.Client()
		rdb.Del(t.Context(), append(keysLike(t, rdb, "email1:*"), keysLike(t, rdb, "user:*:email1")...)...)
		expectMail(old, 1, "Short")

		succeed(t, old, "DELETE", "/users/cy", "")
		if left := keysLike(t, rdb, "*{cy}*"); len(left) > 0 {
			t.Errorf("an erasure leaves %q", left)
		}
	})
}
