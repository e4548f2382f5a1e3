package gatewaytest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/redistest"
)

// Paths in the checkout. scripts/lastrelease.sh writes the first two.
const (
	releaseList = "tests/release/releases.txt"
	lastArchive = "tests/release/last/herald.tar.gz"
	// overlayDir is where the go command sees a release's files. Its own packages join the release's module.
	overlayDir = "tests/release/testdata"
)

// Release is a released version of Herald. The last one is built from an archive in the checkout, so its
// tests also run in a clone without history. Older ones are built from their commits.
type Release struct {
	Version string // such as 0.2.0

	commit string
	last   bool
	top    string // of the checkout
}

var goMod = sync.OnceValues(func() ([]byte, error) { return exec.Command("go", "env", "GOMOD").Output() })

// Checkout returns the top directory of the sources under test. Under -short it skips the test.
func Checkout(t testing.TB) string {
	t.Helper()
	redistest.Require(t, "go")

	file, err := goMod()
	if err != nil {
		t.Fatalf("go env GOMOD: %v", err)
	}

	return filepath.Dir(strings.TrimSpace(string(file)))
}

// AllReleases returns the releases, the oldest first. Under -short it skips the test.
func AllReleases(t testing.TB) (list []Release) {
	t.Helper()
	top := Checkout(t)
	text, err := os.ReadFile(filepath.Join(top, releaseList))
	if err != nil || len(text) == 0 {
		t.Fatalf("no release in %s: %v", releaseList, err)
	}
	for line := range strings.Lines(string(text)) {
		m := releaseLine.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil || len(list) > 0 && !list[len(list)-1].Before(m[1]) {
			t.Fatalf("%s: %q: want a version after the previous line's, and the full hash of its commit", releaseList, line)
		}
		list = append(list, Release{Version: m[1], commit: m[2], top: top})
	}
	list[len(list)-1].last = true
	return list
}

var releaseLine = regexp.MustCompile(`^(\d+\.\d+\.\d+) ([0-9a-f]{40})$`)

// LastRelease returns the newest release, the only one whose nodes run beside the checkout's.
func LastRelease(t testing.TB) Release {
	t.Helper()
	all := AllReleases(t)
	return all[len(all)-1]
}

// Before reports whether the release is older than a version such as 0.2.0.
func (r Release) Before(version string) bool { return compareVersions(r.Version, version) < 0 }

func compareVersions(a, b string) int {
	var x, y [3]int
	_, _ = fmt.Sscanf(a, "%d.%d.%d", &x[0], &x[1], &x[2]) // a missing part is 0
	_, _ = fmt.Sscanf(b, "%d.%d.%d", &y[0], &y[1], &y[2])
	return slices.Compare(x[:], y[:])
}

// Dir returns the directory with the release's files. Tests share it, so they must not change it. For a
// release before the last, it skips the test if the clone lacks the commit; so do Build and Go.
func (r Release) Dir(t testing.TB) string {
	t.Helper()
	read := r.Archived
	if !r.last {
		r.RequireCommit(t)
		read = r.Committed
	}
	return produce(t, "herald-"+r.Version, func(dir string) error {
		files, err := read()
		if err != nil {
			return err
		}
		for name, text := range files {
			name = filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, text, 0o600)); err != nil {
				return err
			}
		}
		return r.useTodaysModules(dir)
	})
}

// RequireCommit skips the test unless git has the release's commit. It also skips under CI, where a clone is
// often shallow and `make deps` cannot change that.
func (r Release) RequireCommit(t testing.TB) {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skipf("release %s needs its commit %.8s, and git is not installed", r.Version, r.commit)
	}
	if r.git("cat-file", "-e", r.commit+"^{commit}").Run() != nil {
		t.Skipf("release %s needs its commit %.8s, which this checkout lacks: use a full clone, or run `git fetch --unshallow`", r.Version, r.commit)
	}
}

// git also reads a checkout that another user owns, as in a container, and never converts line endings.
func (r Release) git(args ...string) *exec.Cmd {
	return exec.Command("git", append([]string{"-C", r.top, "-c", "safe.directory=*", "-c", "core.autocrlf=false"}, args...)...)
}

// Committed returns the files of the release's commit by path. Call RequireCommit first.
func (r Release) Committed() (map[string][]byte, error) {
	var stderr bytes.Buffer
	cmd := r.git("archive", "--format=tar", r.commit)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("git archive %s: %w\n%s", r.commit, err, &stderr)
	}
	return untar(bytes.NewReader(out))
}

// Archived returns the files of the release's archive by path. Only the last release has one.
func (r Release) Archived() (map[string][]byte, error) {
	if !r.last {
		return nil, fmt.Errorf("release %s has no archive", r.Version)
	}
	file, err := os.Open(filepath.Join(r.top, lastArchive))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	zipped, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	return untar(zipped)
}

// Build returns the path of one of the release's programs, such as cmd/gateway. It is built
// without the race detector, and kept in the user's cache directory for later test runs.
func (r Release) Build(t testing.TB, pkg string) string {
	t.Helper()

	cmd := r.Go(t, "build", "-buildvcs=false")
	compile := func(file string) error {
		cmd.Args = append(cmd.Args, "-o", file, "./"+pkg)
		return runGo(cmd)
	}

	name := path.Base(pkg) + "-" + r.Version

	cache, err := r.cacheDir(r.Dir(t), pkg)
	if err != nil {
		return produce(t, name, compile)
	}

	file := filepath.Join(cache, name)
	if err := createOnce(file, compile); err != nil {
		t.Fatalf("build %s: %v", name, err)
	}

	return file
}

// cacheDir returns a lasting directory whose name depends on all that a program is built from. It fails for a
// package of overlayDir, which changes with the checkout.
func (r Release) cacheDir(source, pkg string) (string, error) {
	if _, err := os.Stat(filepath.Join(source, pkg)); err != nil {
		return "", err
	}

	modules, err := os.ReadFile(filepath.Join(source, "go.mod"))
	if err != nil {
		return "", err
	}

	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}

	hash := fnv.New64a()
	fmt.Fprintln(hash, r.commit, string(modules), runtime.Version(), runtime.GOARCH, os.Getenv("GOFLAGS"), os.Getenv("CGO_ENABLED"))
	dir := filepath.Join(cache, "herald", "releases", fmt.Sprintf("%x", hash.Sum64()))

	return dir, os.MkdirAll(dir, 0o755)
}

// Go returns a go command that runs in the release's module.
//
// Go's build cache tells packages apart by their directory. So an overlay shows the files in
// overlayDir, and a later test run compiles nothing.
func (r Release) Go(t testing.TB, command string, args ...string) *exec.Cmd {
	t.Helper()
	dir, shownIn := r.Dir(t), filepath.Join(r.top, overlayDir)
	overlay := produce(t, "overlay-"+r.Version, func(file string) error {
		replace := map[string]string{}
		err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				replace[filepath.Join(shownIn, name)] = filepath.Join(dir, name)
			}
			return err
		})
		text, _ := json.Marshal(map[string]any{"Replace": replace}) // strings cannot fail
		return errors.Join(err, os.WriteFile(file, text, 0o600))
	})
	cmd := exec.Command("go", append([]string{command, "-overlay=" + overlay}, args...)...)
	cmd.Dir = shownIn
	return cmd
}

var requirement = regexp.MustCompile(`(?m)^\t(\S+) (v\d+)\S+`)

// useTodaysModules gives the release the checkout's versions of its dependencies, which are compiled
// already. The release keeps its own version of a module that has a new major version. It also keeps a module that
// the checkout no longer needs, unless other modules need a later version.
func (r Release) useTodaysModules(dir string) error {
	oldMod, err1 := os.ReadFile(filepath.Join(dir, "go.mod"))
	oldSum, err2 := os.ReadFile(filepath.Join(dir, "go.sum"))
	mod, err3 := os.ReadFile(filepath.Join(r.top, "go.mod"))
	sum, err4 := os.ReadFile(filepath.Join(r.top, "go.sum"))
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	for _, m := range requirement.FindAllSubmatch(oldMod, -1) {
		if !strings.Contains(string(mod), "\t"+string(m[1])+" ") {
			mod = fmt.Appendf(mod, "require %s\n", m[0])
		} else if !bytes.Contains(mod, fmt.Appendf(nil, "\t%s %s.", m[1], m[2])) {
			mod = fmt.Appendf(mod, "replace %s => %s\n", m[1], m[0])
		}
	}

	err := errors.Join(os.WriteFile(filepath.Join(dir, "go.mod"), mod, 0o600),
		os.WriteFile(filepath.Join(dir, "go.sum"), append(sum, oldSum...), 0o600))
	if err != nil {
		return err
	}

	resolve := exec.Command("go", "list", "-mod=mod", "-buildvcs=false", "-deps", "./cmd/gateway")
	resolve.Dir = dir

	return runGo(resolve)
}

// untar returns the regular files of an archive by path.
func untar(archive io.Reader) (map[string][]byte, error) {
	files := map[string][]byte{}
	for entries := tar.NewReader(archive); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err == nil && header.Typeflag == tar.TypeReg {
			files[header.Name], err = io.ReadAll(entries)
		}
		if err != nil {
			return nil, err
		}
	}
}
