package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/childtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// integration is what a section of the manual tells its reader to add.
type integration struct {
	files    map[string]string // code, by the name in its first line
	settings []string
}

var (
	namedCode      = regexp.MustCompile("(?ms)^```(?:python|js|ruby|php)\n(?:#|//) (\\S+)\n(.*?)^```$")
	commandSetting = regexp.MustCompile(`(?m)^ *(HERALD_(?:AUTH|ALLOWED|TRUSTED|SESSION)_\w+=\S+)(?: \\)?$`)
	lastNumber     = regexp.MustCompile(`(\d+)\D*$`)
)

func integrationOf(t *testing.T, heading string) integration {
	t.Helper()
	in := integrationIn(t, "login-cookies.md", heading)
	lines := len(in.settings)
	for _, code := range in.files {
		lines += strings.Count(code, "\n")
	}
	if lines > 10 {
		t.Fatalf("%s: %d lines of code and settings, want at most 10: %v", heading, lines, in)
	}
	return in
}

func integrationIn(t *testing.T, name, heading string) integration {
	t.Helper()
	page, err := os.ReadFile("../../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n### "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	in := integration{files: map[string]string{}}
	for _, m := range namedCode.FindAllStringSubmatch(section, -1) {
		in.files[m[1]] = m[2]
	}
	for _, m := range commandSetting.FindAllStringSubmatch(section, -1) {
		in.settings = append(in.settings, strings.ReplaceAll(m[1], "'", ""))
	}
	if len(in.files) == 0 || len(in.settings) == 0 {
		t.Fatalf("%s: the section lacks code or settings: %v", heading, in)
	}
	return in
}

// realApp is a framework's process, and a gateway with the settings of an integration.
type realApp struct {
	t      *testing.T
	url    string
	header http.Header // of a browser's requests
	g      *gatewaytest.Gateway

	transport http.RoundTripper
}

const appPage = "Origin: http://localhost:8000"

// startRealApp runs a program whose first line has its port as the last number.
func startRealApp(t *testing.T, cmd *exec.Cmd, in integration) *realApp {
	t.Helper()
	_, lines := childtest.Start(t, cmd)
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	if !lines.Scan() {
		t.Fatalf("the app does not listen: %v", lines.Err())
	}
	port := lastNumber.FindStringSubmatch(lines.Text())
	if port == nil {
		t.Fatalf("the app has printed %q", lines.Text())
	}
	a := &realApp{t: t, url: "http://127.0.0.1:" + port[1], header: http.Header{"Content-Type": {"application/json"}}}
	a.transport = http.DefaultTransport
	settings := []string{"HERALD_AUTH_TTL=1s"}
	for _, s := range in.settings {
		settings = append(settings, strings.Replace(s, "http://127.0.0.1:8000", a.url, 1))
	}
	a.g = gatewaytest.Start(t, gatewaytest.Settings("", settings...)...)
	return a
}

// post keeps the cookies that the response sets, and returns the user that it names.
func (a *realApp) post(path, body string) (userID string) {
	a.t.Helper()
	req, _ := http.NewRequestWithContext(a.t.Context(), "POST", a.url+path, strings.NewReader(body))
	req.Header, req.Host, req.Close = a.header, cmp.Or(a.header.Get("Host"), req.Host), true
	resp, err := a.transport.RoundTrip(req)
	if err != nil {
		a.t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		a.t.Fatalf("POST %s: %s", path, resp.Status)
	}
	var pairs []string
	for _, line := range resp.Header.Values("Set-Cookie") {
		pair, _, _ := strings.Cut(line, ";")
		pairs = append(pairs, pair)
	}
	if len(pairs) > 0 {
		a.header.Set("Cookie", strings.Join(pairs, "; "))
	}
	var told struct{ User struct{ ID string } }
	_ = json.NewDecoder(resp.Body).Decode(&told) // a logout may have no body
	return told.User.ID
}

func (a *realApp) cookie() string { return "Cookie: " + a.header.Get("Cookie") }

// awaitChecks waits until the app has admitted three further lookups.
func (a *realApp) awaitChecks() {
	a.t.Helper()
	const admitted = `herald_login_lookups_total{outcome="admitted"}`
	want := a.g.Metric(admitted) + 3
	eventually(a.t, "further checks", func() bool { return a.g.Metric(admitted) >= want })
}

// receiveAndLogOut connects the user who is logged in, and expects a notification and the logout.
func (a *realApp) receiveAndLogOut(userID, logoutPath string) {
	t, cookie := a.t, a.cookie()
	t.Helper()
	expectGet(t, a.g, "/inbox", 401, "Cookie: theme=dark")
	expectGet(t, a.g, "/inbox", 200, cookie)
	s, hello := connect(t, a.g, dialOptions{header: []string{cookie, appPage}})
	if hello.UserID != userID {
		t.Fatalf("connected as %q, want %q", hello.UserID, userID)
	}
	a.awaitChecks()
	a.g.Publish(userID, `{"text":"hello"}`)
	s.expect(t, "notification")
	a.post(logoutPath, "{}")
	s.expectClose(t, 4001)
	expectGet(t, a.g, "/inbox", 401, cookie)
}

func TestIntegrationLoginOfDjango(t *testing.T) {
	t.Parallel()
	python := redistest.Require(t, "/usr/bin/python3")
	if _, err := os.Stat("/usr/lib/python3/dist-packages/django"); err != nil {
		redistest.Missing(t, "python3-django is not installed: run `make deps`")
	}
	in, dir := integrationIn(t, "login-cookies.md", "Django"), t.TempDir()
	for _, name := range []string{"serve.py", "settings.py", "urls.py"} {
		own, err := os.ReadFile("djangoapp/" + name)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), append(own, in.files[name]...), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	a := startRealApp(t, exec.Command(python, filepath.Join(dir, "serve.py")), in)
	a.header.Set("Host", "app.example.com")
	a.header.Set("X-Forwarded-Proto", "https")
	userID := a.post("/login", `{"username":"ana","password":"ana's password"}`)
	a.expectSessionsUntouched(func() { expectUser(t, a.g, userID, a.cookie()) })
	a.receiveAndLogOut(userID, "/logout")
}

func TestIntegrationLoginOfBetterAuth(t *testing.T) {
	t.Parallel()
	node := redistest.Require(t, "node")
	if _, err := os.Stat("betterauth/node_modules/.package-lock.json"); err != nil {
		redistest.Missing(t, "the npm packages of tests/e2e/betterauth are not installed: run `make deps`")
	}
	in := integrationOf(t, "Better Auth")
	cmd := exec.Command(node, "--input-type=module", "-e", "import {betterAuth, options, serve} from './app.mjs';\n"+in.files["auth.js"]+"serve(auth);")
	cmd.Dir, cmd.Env = "betterauth", append(os.Environ(), "NODE_ENV=production", "BETTER_AUTH_TELEMETRY=0")
	a := startRealApp(t, cmd, in)
	a.header.Set("Origin", a.url)
	userID := a.post("/api/auth/sign-up/email", `{"name":"Ana","email":"ana@example.com","password":"ana's password"}`)
	for i := range 101 { // its rate limit is 100
		expectGet(t, a.g, "/sessions/current", 401, fmt.Sprint("Cookie: visitor=", i))
	}
	a.receiveAndLogOut(userID, "/api/auth/sign-out")
}
