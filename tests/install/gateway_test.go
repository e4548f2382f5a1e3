package install

import (
	"bufio"
	"context"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// testGateway has both ways in turn. They compile with the flags of deploy/Dockerfile, so the second
// one and tests/deploy find every package in Go's cache.
func testGateway(t *testing.T, r repository) {
	redistest.Require(t, "curl")
	commands := documented(t, "Download a release", "sh", 2)
	unpack, start := commands[0], commands[1]

	t.Run("release", func(t *testing.T) {
		downloads := t.TempDir()
		siteTools, err := filepath.Abs(top + "/site/node_modules")
		if err == nil {
			_, err = os.Stat(siteTools)
		}
		if err != nil {
			redistest.Missing(t, "the site's tools are not installed: run `make deps`")
		}

		r.with("SITE_TOOLS="+siteTools, "SBOM=off", "TOOLCHAIN=local", "PLATFORMS="+runtime.GOOS+"/"+runtime.GOARCH).run(t, downloads,
			`ln -s "$SITE_TOOLS" "$REPOSITORY/site" && "$REPOSITORY/scripts/release.sh" `+tag+` && cp "$REPOSITORY"/dist/* .`)
		dir := strings.TrimSpace(r.run(t, downloads, "{\n"+unpack+"} >&2\npwd"))
		r.run(t, dir, `ls herald.service herald.socket openapi.yaml LICENSE THIRD_PARTY_NOTICES docs/getting-started.md
			ls herald-data.service deploy/Caddyfile deploy/systemd/herald-{data.service,backup.service,backup.timer} # for docs/one-server.md
			ls docs/reference/{settings,commands,routes,metrics,alerts,redis-keys}.md
			ls site/{index,api}.html site/reference/sdk-python.html
			ls sdk/python/src/herald_sdk/__init__.py # for docs/install.md
			[ "$(./gateway --version)" = `+tag+` ]`)
		checkManual(t, dir)

		readme := gatewaytest.CodeBlocks(read(t, filepath.Join(dir, "README.md")), "sh")
		if len(readme) != 3 || readme[0] != start || strings.Contains(strings.Join(readme, ""), "checkout") {
			t.Fatalf("the README has %q, want %q first and nothing that needs a checkout", readme, start)
		}
		r.followReadme(t, dir, start, readme[1:2])
		redistest.Require(t, "redis-server")
		r.followReadme(t, dir, strings.Replace(readme[2], "127.0.0.1:3000", redistest.FreeAddr(t), 1), readme[1:2])
	})

	t.Run("git", func(t *testing.T) {
		dir := t.TempDir()
		r.run(t, dir, documented(t, "Build the gateway from source", "sh", 1)[0])
		version, commit := r.run(t, dir, "./gateway --version"), r.run(t, r.dir, "git rev-parse HEAD")
		if !strings.HasSuffix(version, "-"+commit[:12]+"\n") {
			t.Errorf("the version is %q at commit %s", version, commit)
		}
		r.followReadme(t, dir, start, gatewaytest.CodeBlocks(read(t, top+"/README.md"), "sh")[1:2])
	})
}

// followReadme starts a gateway with one command, and expects the others to notify alice.
func (r repository) followReadme(t *testing.T, dir, start string, commands []string) {
	t.Helper()
	script := filepath.Join(t.TempDir(), "start")
	gatewaytest.WriteScript(t, script, "#!/bin/sh\ncd '"+dir+"' && exec env "+start)
	g := gatewaytest.Launch(t, script, "HERALD_JWT_KEYS="+gatewaytest.JWTKeyID+"=HS256:"+gatewaytest.JWTSecret)
	g.AwaitReady()
	r.run(t, dir, strings.ReplaceAll(strings.Join(commands, ""), "127.0.0.1:3000", g.Addr()))
	expectDelivery(t, g, "Your parcel is on its way")
	g.Stop() // with its child, before the directory is removed
}

// expectDelivery connects as alice, and waits for a notification with the text.
func expectDelivery(t *testing.T, g *gatewaytest.Gateway, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, g.URL+"/events?since=0", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+gatewaytest.UserToken("alice"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		if strings.HasPrefix(lines.Text(), "data:") && strings.Contains(lines.Text(), text) {
			return
		}
	}
	t.Fatalf("alice did not get %q: %s, %v", text, response.Status, lines.Err())
}

var (
	code        = regexp.MustCompile("(?s)```.*?```|`[^`]*`")
	localLink   = regexp.MustCompile(`(?:\]\(|(?:src|srcset)=")([^:#)"]+)[#)"]`)
	needsSource = regexp.MustCompile(`(?m)(?:^|[ (])(?:go run \./|go test |make |scripts/|bin/gateway)`)
)

// checkManual checks that every link of an unpacked archive leads to a file in it, and that a command
// works there or says what it needs.
func checkManual(t *testing.T, dir string) {
	t.Helper()
	links := 0
	err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(name) != ".md" {
			return err
		}
		page := read(t, name)
		for _, m := range localLink.FindAllStringSubmatch(code.ReplaceAllString(page, "code"), -1) {
			links++
			if _, err := os.Stat(filepath.Join(filepath.Dir(name), m[1])); err != nil {
				t.Errorf("%s has a dead link to %s", name, m[1])
			}
		}
		if strings.Contains(page, "go run ./cmd/gateway") || strings.Contains(page, "scripts/run.sh") || strings.Contains(page, "<!-- checkout:") {
			t.Errorf("%s is written for a checkout", name)
		}
		for _, block := range gatewaytest.CodeBlocks(page, "sh") {
			if block == "" || needsSource.MatchString(block) && !strings.HasPrefix(block, "# In a checkout") {
				t.Errorf("%s has a command that does not work in the archive: %q", name, block)
			}
		}
		return nil
	})
	if err != nil || links < 100 {
		t.Errorf("the archive has %d links: %v", links, err)
	}
}
