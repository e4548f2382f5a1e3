// Package install follows docs/install.md and docs/patterns.md outside the checkout, from a git
// repository that has the working tree's tracked files.
package install

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { gatewaytest.Main(m) }

const (
	top = "../.."
	// home is where the pages say that herald.git is.
	home = "https://git.example.com/you/"
	// tag is on the commit before main, which has the same files.
	tag = "v0.14.0"
	// patience is the timeout of one command, which may compile the gateway on a busy machine.
	patience = 20 * time.Minute
)

func TestInstall(t *testing.T) {
	r := newRepository(t)
	for name, way := range map[string]func(*testing.T, repository){
		"gateway": testGateway, "npm": testNpm, "go": testGo,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			way(t, r)
		})
	}
}

// repository is a checkout that is also the remote herald.git.
type repository struct {
	dir string
	env []string // for every command
}

func newRepository(t *testing.T) repository {
	t.Helper()
	redistest.Require(t, "git")
	redistest.Require(t, "go")
	if _, err := os.Stat(top + "/.git"); err != nil {
		t.Skipf("not a git checkout: %v", err)
	}
	host := t.TempDir()
	r := repository{dir: filepath.Join(host, "herald.git")}
	// Git finds the pages' address on disk, and can reach nothing else.
	write(t, filepath.Join(host, "gitconfig"), fmt.Sprintf(`[url "file://%s/"]
insteadOf = %s
[protocol]
allow = never
[protocol "file"]
allow = always
[user]
name = ana
email = ana@example.com
[safe]
directory = *
`, host, home))
	// In a git hook, GIT_DIR and its like would point every command at the checkout.
	r.env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_") })
	r.env = append(r.env, "GIT_CONFIG_GLOBAL="+filepath.Join(host, "gitconfig"), "GIT_CONFIG_NOSYSTEM=1",
		"GOPROXY=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=auto", "GOWORK=off", "REPOSITORY="+r.dir)
	// The same files make the same commits, and so the same versions, which Go finds in its cache.
	r.env = append(r.env, "GIT_AUTHOR_DATE=2026-01-01T00:00:00Z", "GIT_COMMITTER_DATE=2026-01-01T00:00:00Z")
	r.run(t, top, `git init -q -b main "$REPOSITORY"
		git ls-files -z | tar -c --null --ignore-failed-read -T - | tar -x -C "$REPOSITORY"
		cd "$REPOSITORY"
		git add --all --force
		git commit -q -m release
		git tag `+tag+`
		git commit -q --allow-empty -m later`)
	return r
}

// with returns the repository with more variables for its commands.
func (r repository) with(env ...string) repository {
	return repository{r.dir, slices.Concat(r.env, env)}
}

// run runs shell commands in a directory, and returns their standard output.
func (r repository) run(t *testing.T, dir, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var errors strings.Builder
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, r.env, &errors
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s\n%v\n%s%s", script, err, out, &errors)
	}
	return string(out)
}

// documented returns the code blocks under a heading of docs/install.md. Their number must
// be n, so that a new one cannot go untested.
func documented(t *testing.T, heading, language string, n int) []string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, top+"/docs/install.md"), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	list := gatewaytest.CodeBlocks(section, language)
	if len(list) != n {
		t.Fatalf("%q has %d blocks of %s, want %d", heading, len(list), language, n)
	}
	return list
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
