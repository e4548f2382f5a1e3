package e2e

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

// Version 11.2 has changed the cookie, and keeps a session's key when it regenerates the session.
func TestIntegrationFastifySessions(t *testing.T) {
	t.Parallel()
	installNode(t)

	for _, module := range []string{"@fastify/session", "fastify-session-11.1"} {
		t.Run(module, func(t *testing.T) {
			t.Parallel()
			r := redistest.StartAlone(t, "--notify-keyspace-events", "Kgx$")
			in := integrationIn(t, "sessions.md", "Use your Fastify sessions")

			const secret = "0123456789abcdef0123456789abcdef"
			own := strings.NewReplacer("redis://127.0.0.1:6379", r.URL(), "your-session-secret", secret)
			for i, setting := range in.settings {
				in.settings[i] = own.Replace(setting)
			}

			code := strings.Replace(in.files["app.js"], "@fastify/session", module, 1)
			cmd := exec.Command("node", "--input-type=module", "-e", "import {app, store, serve} from './fastify.mjs';\n"+code+"await serve(logIn);")
			cmd.Dir, cmd.Env = "node", append(os.Environ(), "SESSION_REDIS_URL="+r.URL(), "SESSION_SECRET="+secret)

			a := startRealApp(t, cmd, in)
			a.header.Set("X-Forwarded-Proto", "https") // the default cookie is Secure
			eventually(t, "the subscription", func() bool { return r.Client().PubSubNumPat(t.Context()).Val() == 1 })

			a.post("/login", "{}")
			first := a.cookie()
			old := connectByCookie(t, a.g, first)
			a.g.Publish("ana", "1")
			old.expect(t, "notification")

			a.post("/login", "{}")
			old.expectClose(t, 4002)
			expectGet(t, a.g, "/inbox", 401, first)
			expectUser(t, a.g, "ana", a.cookie())

			current := connectByCookie(t, a.g, a.cookie())
			a.post("/logout", "{}")
			current.expectClose(t, 4002)
		})
	}
}
