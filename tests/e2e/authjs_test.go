package e2e

import (
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// authJSLogIn logs in as a browser does behind a proxy that terminates TLS, and returns its Cookie header.
// A long name makes Auth.js split the session.
func authJSLogIn(t *testing.T, app, name string) string {
	t.Helper()
	jar := map[string]string{}
	header := func() string {
		var pairs []string
		for _, name := range slices.Sorted(maps.Keys(jar)) {
			pairs = append(pairs, name+"="+jar[name])
		}
		return strings.Join(pairs, "; ")
	}
	send := func(method, path, body string) {
		req, _ := http.NewRequestWithContext(t.Context(), method, app+path, strings.NewReader(body))
		req.Header = http.Header{"X-Forwarded-Proto": {"https"}, "Cookie": {header()}, "Content-Type": {"application/x-www-form-urlencoded"}}
		req.Host, req.Close = "app.example.com", true
		resp, err := http.DefaultTransport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		for _, c := range resp.Cookies() {
			jar[c.Name] = c.Value
		}
	}
	send("GET", "/auth/csrf", "")
	value, _ := url.QueryUnescape(jar["__Host-authjs.csrf-token"])
	token, _, _ := strings.Cut(value, "|")
	send("POST", "/auth/callback/credentials", "csrfToken="+token+"&name="+name)
	return "Cookie: " + header()
}

func TestIntegrationLoginOfAuthJS(t *testing.T) {
	t.Parallel()
	node := redistest.Require(t, "node")
	if _, err := os.Stat("authjs/node_modules/.package-lock.json"); err != nil {
		redistest.Missing(t, "the npm packages of tests/e2e/authjs are not installed: run `make deps`")
	}
	in := integrationOf(t, "Auth.js")
	in.settings = append(in.settings, "HERALD_TRUSTED_PROXIES=127.0.0.1")
	cmd := exec.Command(node, "--input-type=module", "-e", "import {app, serve} from './app.mjs';\n"+in.files["app.js"]+"await serve();")
	cmd.Dir = "authjs"
	cmd.Env = append(os.Environ(), "AUTH_SECRET=Zq3v8Kp1Xw6Ty9Rb2Nd5Hj7Lm0Cf4Gs8")
	a := startRealApp(t, cmd, in)
	var browser []string
	for cookie, name := range map[string]string{"session-token=": "Ana", "session-token.1=": strings.Repeat("a", 4000)} {
		browser = []string{authJSLogIn(t, a.url, name), "X-Forwarded-Proto: https", "Origin: https://app.example.com"}
		if !strings.Contains(browser[0], cookie) || !strings.Contains(browser[0], "callback-url=") {
			t.Fatalf("the login has set %s", browser[0])
		}
		expectUser(t, a.g, "ana", browser...)
		s, _ := connect(t, a.g, dialOptions{header: browser})
		a.awaitChecks()
		a.g.Publish("ana", "1")
		s.expect(t, "notification")
	}

	// Auth.js's own route replaces its cookie in every response, and looks for another one over http.
	bare := gatewaytest.Settings("", "HERALD_AUTH_URL="+a.url+"/auth/session", "HERALD_AUTH_USER_PATH=user.id", "HERALD_AUTH_TTL=1s",
		"HERALD_AUTH_FORWARD=proto", "HERALD_TRUSTED_PROXIES=127.0.0.1", "HERALD_ALLOWED_ORIGINS=https://app.example.com")
	g := gatewaytest.Start(t, bare...)
	s, _ := connect(t, g, dialOptions{header: browser})
	s.expectClose(t, 4001)
	expectUser(t, g, "ana", browser...)
	expectGet(t, g, "/inbox", 401, browser[0])
}
