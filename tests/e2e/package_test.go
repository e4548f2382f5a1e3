package e2e

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// install packs the npm package and installs the archive into a new project, without
// network.
func install(t *testing.T) (project string) {
	t.Helper()
	redistest.Require(t, "npm")
	project = t.TempDir()
	client, err := filepath.Abs("../../web/client")
	if err != nil {
		t.Fatal(err)
	}
	archive := strings.TrimSpace(run(t, client, "npm", "pack", "--silent", "--pack-destination", project))
	if err := os.WriteFile(filepath.Join(project, "package.json"), []byte(`{"private":true,"type":"module"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, project, "npm", "install", "--offline", "--no-audit", "--no-fund", "./"+archive)
	return project
}

func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// linesOf starts a program that runs until the test ends, and returns what it prints. The channel is
// closed when the program has ended.
func linesOf(t *testing.T, cmd *exec.Cmd) <-chan string {
	t.Helper()
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = proctest.Attr(syscall.SIGKILL)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := make(chan string, 1000)
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		for range lines {
		}
		_ = cmd.Wait()
	})
	go func() {
		defer close(lines)
		for s := bufio.NewScanner(out); s.Scan(); {
			lines <- s.Text()
		}
	}()
	return lines
}

// tool returns a script of an npm package that `make deps` has installed.
func tool(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(name)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		redistest.Missing(t, filepath.Base(name)+" is not installed: run `make deps`")
	}
	return path
}

// TestIntegrationPackageInAViteProject: the types are right, and a bundle has only what is used.
func TestIntegrationPackageInAViteProject(t *testing.T) {
	t.Parallel()
	project := install(t)
	tsc := tool(t, "../../web/client/node_modules/typescript/bin/tsc")
	vite := tool(t, "node/node_modules/vite/bin/vite.js")
	if err := os.CopyFS(project, os.DirFS("testdata/vite")); err != nil {
		t.Fatal(err)
	}
	run(t, project, "node", tsc, "-p", ".")
	run(t, project, "node", vite, "build", "--target", "es2022")
	scripts, err := filepath.Glob(filepath.Join(project, "dist/assets/*.js"))
	if err != nil || len(scripts) != 2 || !strings.HasPrefix(filepath.Base(scripts[1]), "live-") { // that one is loaded on demand
		t.Fatalf("vite built %q, %v", scripts, err)
	}
	if whole := size(t, scripts[0]); whole < 10<<10 || whole > 72<<10 {
		t.Errorf("the whole client and the small one are %d bytes", whole)
	}
	run(t, project, tool(t, "../../web/client/node_modules/esbuild/bin/esbuild"), "unused.js", "--bundle", "--format=esm", "--outfile=unused.out.js")
	if unused := size(t, filepath.Join(project, "unused.out.js")); unused > 200 {
		t.Errorf("a client that is not used takes %d bytes", unused)
	}
}

func size(t *testing.T, name string) int64 {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}
