package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
)

// TestIntegrationPackageWithoutAPage: the npm package in runtimes that have no page, over each transport. A
// client connects, loses its connection, and goes on where it was.
func TestIntegrationPackageWithoutAPage(t *testing.T) {
	t.Parallel()
	project := install(t)
	if err := os.CopyFS(project, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	g, _ := node(t)
	for name, command := range map[string][]string{
		"Node.js": {"node"},
		"Deno":    {tool(t, "runtimes/node_modules/@deno/linux-x64-glibc/deno"), "run", "--allow-all", "--quiet"},
		"Bun":     {tool(t, "runtimes/node_modules/@oven/bun-linux-x64-baseline/bin/bun"), "run"},
	} {
		for used, blocked := range map[string][]string{
			"WebSocket": nil, "events": {"/ws"}, "polled": {"/ws", "/events"},
		} {
			if name == "Node.js" && used == "WebSocket" {
				continue // release 20 has none
			}
			t.Run(name+"/"+used, func(t *testing.T) {
				r := runtime{t, g.For(t), project, strings.ToLower(name) + "-" + used, command, blocked}
				r.check(used)
			})
		}
	}
}

// runtime runs testdata/runtime.mjs for one user.
type runtime struct {
	t       *testing.T
	g       *gatewaytest.Gateway
	project string
	user    string
	command []string
	blocked []string
}

func (r runtime) check(used string) {
	proxy := faultproxy.Start(r.t, r.g.Addr())
	r.g.Publish(r.user, "1")
	expect := r.start("http://"+proxy.Addr, 0)
	expect(r.user + " 1")
	proxy.Cut()
	last := r.g.Publish(r.user, "2").ID
	expect(r.user + " 2")
	r.g.Publish(r.user, `"end"`)
	expect(r.user+" end", used, "")

	expect = r.start(r.g.URL, last)
	expect(r.user+" end", used, "")
}

// start returns a function that reads lines from the program, and checks them.
func (r runtime) start(gateway string, since int64) (expect func(want ...string)) {
	r.t.Helper()
	args := append([]string{"runtime.mjs", gateway, gatewaytest.UserToken(r.user), fmt.Sprint(since)}, r.blocked...)
	cmd := exec.Command(r.command[0], append(r.command[1:len(r.command):len(r.command)], args...)...)
	cmd.Dir, cmd.Stderr = r.project, os.Stderr
	cmd.Env = append(os.Environ(), "DENO_NO_UPDATE_CHECK=1", "DENO_DIR="+r.t.TempDir())
	lines := linesOf(r.t, cmd)
	return func(want ...string) {
		r.t.Helper()
		for _, w := range want {
			select {
			case got := <-lines: // "" when the program has ended
				if got != w {
					r.t.Fatalf("%s printed %q, want %q", r.user, got, w)
				}
			case <-time.After(patience):
				r.t.Fatalf("%s did not print %q", r.user, w)
			}
		}
	}
}

// TestIntegrationPackageInHermes: the engine of React Native, with what that gives to an app. Metro would turn
// the package into the same older JavaScript.
func TestIntegrationPackageInHermes(t *testing.T) {
	t.Parallel()
	hermes := tool(t, "runtimes/node_modules/hermes-engine-cli/linux64-bin/hermes")
	tsc := tool(t, "runtimes/node_modules/typescript/bin/tsc")
	dir := t.TempDir()
	run(t, "../../web/client", "node", tsc, "dist/herald.js", "--outDir", dir, "--allowJs", "--noCheck", "--target", "ES5",
		"--lib", "es2022,dom", "--downlevelIteration", "--module", "commonjs")
	bundle, err := os.ReadFile(filepath.Join(dir, "herald.js"))
	if err != nil {
		t.Fatal(err)
	}
	app, err := os.ReadFile("testdata/hermes.js")
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "app.js"), "const exports = {};\n"+string(bundle)+"\n"+string(app))
	got := run(t, dir, hermes, "-Xmicrotask-queue", "app.js")
	const want = `connecting
wss://gateway.test/ws?quiet=1 herald.v1,bearer.a.b.c
open
notification 6
waiting: restart
connecting
wss://gateway.test/ws?since=6&quiet=1&heraldUser=alice
open
notification 7
closed: Closed by the page.
connecting
wss://gateway.test/ws?since=7&quiet=1
`
	if got != want {
		t.Errorf("Hermes printed\n%swant\n%s", got, want)
	}
}
