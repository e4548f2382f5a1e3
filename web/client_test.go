package web

import (
	"bytes"
	"context"
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/redistest"
)

// runNode runs node in client/ and returns what it prints.
func runNode(t *testing.T, within time.Duration, args ...string) []byte {
	t.Helper()
	node := redistest.Require(t, "node")
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	cmd := exec.CommandContext(ctx, node, args...)
	cmd.Dir = "client"
	// node --test runs each file in a child, which a kill of node alone would leave behind.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("node %s: %v\n%s", args, err, out)
	}
	return out
}

// TestClientInNode runs the files one after another, and each has its own timeout.
func TestClientInNode(t *testing.T) {
	t.Parallel()

	files, err := filepath.Glob("client/test/*.test.mjs")
	if err != nil || len(files) == 0 {
		t.Fatalf("no tests: %v", err)
	}

	for _, file := range files {
		name := filepath.Base(file)

		t.Run(strings.TrimSuffix(name, ".test.mjs"), func(t *testing.T) {
			if out := runNode(t, 10*time.Minute, "test/"+name); !somePassed.Match(out) {
				t.Errorf("node ran no test:\n%s", out)
			}
		})
	}
}

var somePassed = regexp.MustCompile(`(?m)^\W*pass [1-9]\d*$`)

var longWalk = flag.Bool("walk.long", false, "TestIntegrationTabsThroughARandomWalk: 100,000 steps instead of 5,000")

// TestIntegrationTabsThroughARandomWalk: reloads, sleep, crashes and outages.
// `node test/walk.mjs 100000 SEED` takes another way.
func TestIntegrationTabsThroughARandomWalk(t *testing.T) {
	t.Parallel()
	if *longWalk {
		t.Logf("%s", runNode(t, 15*time.Minute, "test/walk.mjs", "100000", "1"))
		return
	}
	walk(t, "5000", "1")
}

func TestIntegrationTabsThroughOtherWalks(t *testing.T) {
	t.Parallel()
	walk(t, "3000", "2")
	walk(t, "3000", "3")
}

// walk fails unless each tab sees each notification once, and one tab toasts it.
func walk(t *testing.T, steps, seed string) {
	t.Helper()
	if out := runNode(t, 15*time.Minute, "test/walk.mjs", steps, seed); !regexp.MustCompile(`^` + steps + ` steps.* 0 twice`).Match(out) {
		t.Errorf("seed %s: %s", seed, out)
	}
}

// TestIntegrationClientIsBuilt: client/dist is what client/src gives.
func TestIntegrationClientIsBuilt(t *testing.T) {
	t.Parallel()
	redistest.Require(t, "node")
	if _, err := os.Stat("client/node_modules/typescript"); err != nil {
		redistest.Missing(t, "the npm packages of web/client are not installed: run `make deps`")
	}
	dir := t.TempDir()
	runNode(t, 10*time.Minute, "build.mjs", dir)
	built, committed := readAll(t, dir), readAll(t, "client/dist")
	for name, body := range built {
		if !bytes.Equal(body, committed[name]) {
			t.Errorf("client/dist/%s is out of date: run `npm run build` in web/client", name)
		}
		delete(committed, name)
	}
	for name := range committed {
		t.Errorf("client/dist/%s is not built any more", name)
	}
}

func readAll(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	root := os.DirFS(dir)
	err := fs.WalkDir(root, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		files[path], err = fs.ReadFile(root, path)
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, %v", dir, len(files), err)
	}
	return files
}

// names returns the distinct first submatches, sorted, without the given ones.
func names(pattern *regexp.Regexp, text []byte, without ...string) (found []string) {
	for _, m := range pattern.FindAllSubmatch(text, -1) {
		if name := string(m[1]); !slices.Contains(without, name) {
			found = append(found, name)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
