package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestExplainWorksWithANodesOwnSettings(t *testing.T) {
	t.Parallel()

	keyFile := filepath.Join(t.TempDir(), "keys")
	err := os.WriteFile(keyFile, []byte("backend:"+gatewaytest.Key), 0o600)
	if err != nil {
		t.Fatal(err)
	}

	const (
		noKey      = "HERALD_API_KEYS="
		fromRedis  = "with this command's settings"
		fromAdmin  = "Asked the gateway at"
		keyToSend  = "HERALD_API_KEYS=backend:" + gatewaytest.Key + ":publish"
		redisURL   = "REDIS_URL"
		dataFolder = "HERALD_DATA"
	)

	for name, c := range map[string]struct {
		store    string
		settings []string
		source   string
	}{
		"only JWT keys":             {redisURL, []string{noKey}, fromRedis},
		"only JWT keys, and --data": {dataFolder, []string{noKey}, fromRedis},
		"a key that only publishes": {redisURL, []string{keyToSend}, fromRedis},
		"a key in a file":           {redisURL, []string{noKey, "HERALD_API_KEYS_FILE=" + keyFile}, fromAdmin},
		"a required login":          {redisURL, []string{keyToSend + "+sending", "HERALD_ADMIN_LOGIN=required"}, fromRedis},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			store := "HERALD_DATA=" + t.TempDir()
			if c.store == redisURL {
				store = "REDIS_URL=" + redistest.Start(t).URL()
			}

			settings := slices.Concat(gatewaytest.Settings("", store, patientWithRedis, "RUNTIME_DIRECTORY="+t.TempDir()), c.settings)
			g := gatewaytest.Start(t, settings...)
			responds(t, g.Do("PUT", "/preferences", `{"muted":["lab.result"]}`, bearer("ana")), 200, "")
			connectAs(t, g, "ana")

			inContainer := "HERALD_ADMIN_LISTEN=" + strings.TrimPrefix(g.AdminURL, "http://")
			for _, env := range [][]string{settings, append(slices.Clip(settings), inContainer)} {
				code, out := runExplain(t, []string{"ana"}, env...)
				if code != 0 || !strings.Contains(out, "lab.result") || !strings.Contains(out, "1 open connection") || !strings.Contains(out, c.source) {
					t.Errorf("exit code %d, want the user's mute and connection, and %q:\n%s", code, c.source, out)
				}
			}

			g.Stop()

			code, out := runExplain(t, []string{"ana"}, append(settings, inContainer)...)
			if code != 0 || !strings.Contains(out, "lab.result") {
				t.Errorf("while the node is down: exit code %d, want the user's mute:\n%s", code, out)
			}
		})
	}
}

func TestIntegrationPagesAboutUsersAskForAKey(t *testing.T) {
	t.Parallel()

	const publishKey, sendingKey = "0123456789abcdef-publish", "0123456789abcdef-sending"
	g, _ := node(t, "HERALD_API_KEYS=backend:"+gatewaytest.Key+",shop:"+publishKey+":publish,oncall:"+sendingKey+":sending,maria:"+supportKey+":support")
	g.PublishBody(`{"userId":"ana","kind":"lab.result","message":"Your result"}`)
	asksForAKey := visible("login") + ` && !document.body.textContent.includes("lab.result")`

	p := startBrowser(t, g).openFocused(g.AdminURL + "/user?user=ana")
	p.awaitShown("login", "HERALD_API_KEYS")
	p.lookAtAdmin("ask-light", "light", 1100)

	for range 2 {
		for key, says := range map[string]string{"not-the-key-of-anybody": "does not know it", publishKey: "none of the scopes", sendingKey: "only the dashboard"} {
			p.submit("key", key)
			p.awaitShown("key-note", says)
			p.await("the request for a key", asksForAKey)
		}
		p.lookAtAdmin("ask-rejected", "dark", 360)

		p.submit("key", supportKey)
		p.awaitRow("notifications", "Your result")
		p.forgetKey()
		p.await("the request for a key", asksForAKey)
	}

	p.run(`document.querySelector("nav a").click()`)
	p.await("the open dashboard", `location.pathname === "/" && document.querySelector("#nodes *") !== null && !`+visible("login"))
	p.submit("key", sendingKey)
	p.awaitShown("key-name", "oncall")

	for _, page := range []string{"user", "failures", "kinds"} {
		p.run(`document.querySelector("nav [href=` + page + `]").click()`)
		p.await("the page "+page, `location.pathname === "/`+page+`" && document.getElementById("login")?.checkVisibility()`)
		p.awaitShown("key-name", "Your key oncall can’t look users up")
	}
	p.lookAtAdmin("ask-scope", "dark", 1100)

	p.submit("key", supportKey)
	p.awaitShown("key-name", "maria")
	p.awaitRow("verdict", "1 notification")
}

func TestIntegrationTheDemosPagesNeedNoKey(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings("")...)
	g.PublishBody(`{"userId":"ana","message":"Your result"}`)

	p := startBrowser(t, g).openFocused(g.AdminURL + "/user?user=ana")
	p.awaitRow("notifications", "Your result")
	p.awaitShown("key-name", "The demo needs no key.")
	p.lookAtAdmin("demo-user", "light", 1100)
	p.lookAtAdmin("demo-user-phone", "dark", 360)
}
