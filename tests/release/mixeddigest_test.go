package release

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// Release 0.13.0 collects the notifications of unregistered workspaces in one digest, also on a custom channel.
func TestWaitingDigestOfSeveralWorkspacesIsSplit(t *testing.T) {
	oneRelease(t, "0.13.0", func(t *testing.T, r gatewaytest.Release) {
		var mu sync.Mutex
		var received []string // guarded by mu; for each message, its workspace and those of its notifications

		app := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
			var message struct {
				Data struct {
					Workspace     string
					Notifications []struct{ Workspace string }
				}
			}
			_ = json.NewDecoder(req.Body).Decode(&message) // a broken message lists nothing

			mu.Lock()
			defer mu.Unlock()

			received = append(received, fmt.Sprintf("%q has %v", message.Data.Workspace, message.Data.Notifications))
		}))
		defer app.Close()

		file := filepath.Join(t.TempDir(), "channels.json")
		writeFile(t, file, fmt.Sprintf(`[{"name":"slack","everyone":true,"url":%q,"secret":%q}]`, app.URL, webhookSecret))

		server := redistest.Start(t)
		settings := gatewaytest.Settings(server.URL(), "HERALD_CHANNELS_FILE="+file)

		call := func(g *gatewaytest.Gateway, method, path, body string) {
			if got := g.Do(method, path, body, gatewaytest.BearerKey); got.Status != http.StatusOK {
				t.Fatalf("%s %s: %d %s", method, path, got.Status, got.Body)
			}
		}

		old := gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), settings...)
		old.AwaitReady()
		call(old, "PATCH", "/users/ana/preferences", `{"quietHours":{"from":"00:00","to":"24:00","timezone":"UTC"}}`)

		fields := []string{`"workspace":"acme"`, `"workspace":"beta"`, `"workspace":"acme","group":{"key":"likes"}`, `"kind":"news"`}
		for _, field := range fields {
			call(old, "POST", "/notify", `{"userId":"ana","message":"Hi","fallback":{"after":1,"via":["slack"]},`+field+`}`)
		}

		await.True(t, "the digest to have all notifications", func() bool {
			return server.Client().ZCard(t.Context(), "user:{ana}:digested").Val() == int64(len(fields))
		})
		old.Stop()

		today := gatewaytest.Start(t, settings...)
		call(today, "PATCH", "/users/ana/preferences", `{"quietHours":null}`)

		var got string
		await.True(t, "every notification to be sent", func() bool {
			mu.Lock()
			defer mu.Unlock()

			got = strings.Join(received, "\n")

			return strings.Count(got, "{") >= len(fields)
		})

		for _, want := range []string{`"acme" has [{acme} {acme}]`, `"beta" has [{beta}]`, `"" has [{}]`} {
			if strings.Count(got, want) != 1 {
				t.Errorf("want one message %s, got:\n%s", want, got)
			}
		}
	})
}
