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
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// mixedDigestFile is Redis's data from release 0.13.0, which collects the notifications of unregistered workspaces in one
// digest, also on a custom channel. The user ana has quiet hours all day, and four notifications wait for the channel
// slack: two in the workspace acme, of which one is a group, one in beta, and one in none.
const mixedDigestFile = "testdata/mixed-digest-0.13.0.snapshot"

// mixedDigestTime is when that file was written.
var mixedDigestTime = time.Unix(1799478760, 0)

func TestWaitingDigestOfSeveralWorkspacesIsSplit(t *testing.T) {
	t.Parallel()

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

	ahead := time.Until(mixedDigestTime.Add(time.Minute))
	server := startRedisWith(t, readFile(t, mixedDigestFile), ahead)

	settings := gatewaytest.Settings(server.URL(), "HERALD_CHANNELS_FILE="+file, clockSetting(ahead))
	today := gatewaytest.Launch(t, gatewaytest.BuildWithClock(t), settings...)
	today.AwaitReady()
	succeed(t, today, "PATCH", "/users/ana/preferences", `{"quietHours":null}`)

	var got string
	await.True(t, "every notification to be sent", func() bool {
		mu.Lock()
		defer mu.Unlock()

		got = strings.Join(received, "\n")

		return strings.Count(got, "{") >= 4
	})

	for _, want := range []string{`"acme" has [{acme} {acme}]`, `"beta" has [{beta}]`, `"" has [{}]`} {
		if strings.Count(got, want) != 1 {
			t.Errorf("want one message %s, got:\n%s", want, got)
		}
	}
}
