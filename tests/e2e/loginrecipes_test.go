package e2e

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

// appBrowser is a browser that visits a realApp's pages, and keeps its cookies.
type appBrowser struct {
	app     *realApp
	cookies map[string]string
}

func (a *realApp) newBrowser() *appBrowser {
	return &appBrowser{app: a, cookies: map[string]string{}}
}

// header returns the lines of the browser's requests, as a proxy that terminates TLS passes them on.
func (b *appBrowser) header() []string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(b.cookies)) {
		pairs = append(pairs, name+"="+b.cookies[name])
	}

	return []string{"Cookie: " + strings.Join(pairs, "; "), "X-Forwarded-Proto: https", appPage}
}

// visit returns the text of a page.
func (b *appBrowser) visit(path string) string {
	t := b.app.t
	t.Helper()

	req, _ := http.NewRequestWithContext(t.Context(), "GET", b.app.url+path, nil)
	req.Close = true
	for _, line := range b.header() {
		name, value, _ := strings.Cut(line, ": ")
		req.Header.Set(name, value)
	}

	resp, err := b.app.transport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= http.StatusBadRequest {
		t.Fatalf("GET %s: %s %s, %v", path, resp.Status, body, err)
	}

	for _, cookie := range resp.Cookies() {
		b.cookies[cookie.Name] = cookie.Value
	}

	return string(body)
}

func (b *appBrowser) expectPage(want string) {
	b.app.t.Helper()

	got := b.visit("/page")
	if got != want {
		b.app.t.Errorf("the page says %q, want %q", got, want)
	}
}

func (b *appBrowser) connect() *socket {
	b.app.t.Helper()

	s, _ := connect(b.app.t, b.app.g, dialOptions{header: b.header()})

	return s
}

// expectSessionsUntouched fails if the app saves a session during checks. Its page /stored changes with each save.
func (a *realApp) expectSessionsUntouched(checks func()) {
	a.t.Helper()

	before := a.newBrowser().visit("/stored")
	checks()

	after := a.newBrowser().visit("/stored")
	if after != before {
		a.t.Errorf("the gateway's checks have changed the sessions from %s to %s", before, after)
	}
}

// requireDebian skips the test unless a path of a Debian package exists.
func requireDebian(t *testing.T, name, pattern string) {
	t.Helper()

	found, _ := filepath.Glob(pattern)
	if len(found) == 0 {
		redistest.Missing(t, name+" is not installed: run `make deps`")
	}
}

// writeRecipe returns a directory with the recipe's files. around has the text of files that an app already has,
// with %s for the recipe's lines.
func writeRecipe(t *testing.T, in integration, around map[string]string) string {
	t.Helper()

	dir := t.TempDir()
	for name, code := range in.files {
		if around[name] != "" {
			code = fmt.Sprintf(around[name], code)
		}

		path := filepath.Join(dir, name)
		_ = os.MkdirAll(filepath.Dir(path), 0o700) // WriteFile reports a failure

		err := os.WriteFile(path, []byte(code), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

func TestIntegrationLoginOfRails(t *testing.T) {
	t.Parallel()

	ruby := redistest.Require(t, "/usr/bin/ruby")
	requireDebian(t, "ruby-devise", "/usr/share/rubygems-integration/all/gems/devise-*")

	in := integrationIn(t, "login-cookies.md", "Rails")
	in.settings = append(in.settings, "HERALD_TRUSTED_PROXIES=127.0.0.1")
	routes := "Rails.application.routes.draw do\ndevise_for :users, skip: :all\n%send\n"
	dir := writeRecipe(t, in, map[string]string{"config/routes.rb": routes})

	a := startRealApp(t, exec.Command(ruby, "railsapp/app.rb", dir), in)
	wait := func(minutes int) { a.newBrowser().visit(fmt.Sprint("/wait?minutes=", minutes)) }

	phone := a.newBrowser()
	phone.visit("/login?remember")

	laptop := a.newBrowser()
	laptop.visit("/login")
	s := laptop.connect()
	oldCopy := &appBrowser{app: a, cookies: maps.Clone(laptop.cookies)}

	// Ana keeps working, while the gateway's copy of her cookie gets older than the timeout of 30 minutes.
	wait(20)
	laptop.expectPage("ana")
	wait(20)
	s.expectClose(t, 4001)

	s = laptop.connect()
	a.g.Publish("ana", "1")
	s.expect(t, "notification")

	// Because the copy has expired, no route takes it for a timeout, which would cancel "remember me".
	oldCopy.expectPage("")

	// The phone's session has timed out too, but she is remembered there.
	expectUser(t, a.g, "ana", phone.header()...)
	phone.expectPage("ana")

	// An open page does not keep her logged in. Neither does a request that renews the cookie without activity.
	laptop.visit("/wait?minutes=0")
	s = laptop.connect()
	wait(15)
	s.expectClose(t, 4001)
	expectGet(t, a.g, "/inbox", 401, laptop.header()...)

	wait(30)
	phone.expectPage("ana")
}

// laravelSessions returns the content and the time of the last write of each session.
func laravelSessions(t *testing.T, dir string) map[string]string {
	t.Helper()

	paths, _ := filepath.Glob(filepath.Join(dir, "sessions/*"))
	stored := map[string]string{}

	for _, path := range paths {
		content, _ := os.ReadFile(path)

		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}

		stored[path] = fmt.Sprint(info.ModTime(), " ", string(content))
	}

	return stored
}

func TestIntegrationLoginOfLaravel(t *testing.T) {
	t.Parallel()

	php := redistest.Require(t, "php")
	requireDebian(t, "php-laravel-framework", "/usr/share/php/Illuminate/Foundation")

	in := integrationIn(t, "login-cookies.md", "Laravel")
	dir := writeRecipe(t, in, map[string]string{"routes/web.php": "<?php\nuse Illuminate\\Support\\Facades\\Route;\n%s"})
	_ = os.Mkdir(filepath.Join(dir, "sessions"), 0o700) // without it, the login fails
	script, _ := filepath.Abs("laravelapp/app.php")

	cmd := exec.Command("sh", "-c", `exec "$0" -S 127.0.0.1:0 "$1" 2>&1`, php, script)
	cmd.Dir = dir
	a := startRealApp(t, cmd, in)

	// ageSessions makes all sessions look unused for that long. They time out after two hours.
	ageSessions := func(age time.Duration) {
		for path := range laravelSessions(t, dir) {
			_ = os.Chtimes(path, time.Time{}, time.Now().Add(-age))
		}
	}

	expectUnchanged := func(before map[string]string) {
		t.Helper()

		after := laravelSessions(t, dir)
		if !maps.Equal(before, after) {
			t.Errorf("the gateway's checks have changed the sessions from %v to %v", before, after)
		}
	}

	phone := a.newBrowser()
	phone.visit("/login?remember")

	laptop := a.newBrowser()
	laptop.visit("/login")
	laptop.visit("/save")
	ageSessions(time.Hour)
	before := laravelSessions(t, dir)

	s := laptop.connect()
	a.awaitChecks()
	a.g.Publish("ana", "1")
	s.expect(t, "notification")
	expectUnchanged(before)
	laptop.expectPage("ana Saved /save") // with the flash message and the previous URL

	ageSessions(3 * time.Hour)
	before = laravelSessions(t, dir)

	s.expectClose(t, 4001)
	expectGet(t, a.g, "/inbox", 401, laptop.header()...)

	s = phone.connect() // she is remembered there
	expectUnchanged(before)

	a.newBrowser().visit("/password")
	s.expectClose(t, 4001)
	expectGet(t, a.g, "/inbox", 401, phone.header()...)
}
