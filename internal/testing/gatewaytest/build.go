// Package gatewaytest builds the gateway and runs it as a separate process. A test
// drives it as clients and operators do: over the network, through environment
// variables, by signals. The package imports nothing of the gateway, so a test and
// the code under test cannot share a mistake.
package gatewaytest

import (
	"flag"
	"fmt"
	"hash/fnv"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"herald/internal/testing/redistest"
)

// BuildsVariable names an environment variable with a directory that several test
// processes share. A gateway that one of them built there is not built again, so
// the directory must be empty when the test run starts. Without it each process
// builds its own.
const BuildsVariable = "GATEWAYTEST_BUILDS"

// Main runs a package's tests, fails on leaked goroutines and removes the programs
// that Build made. Every package that calls Build calls it from TestMain.
func Main(m *testing.M, options ...goleak.Option) {
	fitDefaultTimeout()
	options = append(options, goleak.Cleanup(func(code int) {
		removeBuilds()
		os.Exit(code)
	}))
	goleak.VerifyTestMain(redistest.Settled(m), options...)
}

// fitDefaultTimeout leaves the slow tests out of a plain `go test`, which ends a package after ten minutes.
func fitDefaultTimeout() {
	flag.Parse()
	value := func(name string) string { return flag.Lookup("test." + name).Value.String() }
	if value("run") == "" && value("skip") == "" && value("timeout") == (10*time.Minute).String() {
		fmt.Println("tests named TestIntegration… are left out: select them with -run, or set a longer -timeout")
		_ = flag.Set("test.skip", "^TestIntegration") // any string is valid
	}
}

// build is one program or other file, made at most once in this process.
type build struct {
	once sync.Once
	path string
	err  error // with the output of go build
}

var builds struct {
	sync.Mutex
	own    string            // guarded by Mutex; "" unless this process made a directory
	byName map[string]*build // guarded by Mutex
}

// Build compiles ./cmd/gateway once for each list of go build flags and returns
// the program's path. It adds -race if the test was built with -race. Under
// -short it skips the test.
func Build(t testing.TB, flags ...string) string {
	t.Helper()
	if raceEnabled {
		flags = append([]string{"-race"}, flags...)
	}
	return BuildProgram(t, "cmd/gateway", flags...)
}

// BuildProgram is Build for any program of the checkout, such as loadtest. It adds no flag.
func BuildProgram(t testing.TB, pkg string, flags ...string) string {
	t.Helper()
	redistest.Require(t, "go")
	hash := fnv.New64a()
	hash.Write([]byte(strings.Join(flags, " ")))
	return produce(t, fmt.Sprintf("%s-%x", path.Base(pkg), hash.Sum64()), func(file string) error {
		args := append([]string{"build", "-buildvcs=false", "-o", file}, flags...)
		cmd := exec.Command("go", append(args, "herald/"+pkg)...)
		if slices.Contains(flags, "-race") {
			cmd.Env = append(os.Environ(), "CGO_ENABLED=1") // `make test` turns it off
		}
		return runGo(cmd)
	})
}

func runGo(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

// produce returns the path of a file or directory among the builds. The first caller creates it.
func produce(t testing.TB, name string, create func(path string) error) string {
	t.Helper()
	b, err := buildFor(name)
	if err != nil {
		t.Fatal(err)
	}
	b.once.Do(func() { b.err = createOnce(b.path, create) })
	if b.err != nil {
		t.Fatalf("build %s: %v", name, b.err)
	}
	return b.path
}

// createOnce creates the file unless another process has. The file lock makes
// processes that need the same file wait for one build.
func createOnce(file string, create func(path string) error) error {
	lock, err := os.OpenFile(file+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	if err := create(file + ".new"); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

func buildFor(name string) (*build, error) {
	builds.Lock()
	defer builds.Unlock()
	if b := builds.byName[name]; b != nil {
		return b, nil
	}
	dir := os.Getenv(BuildsVariable)
	if dir == "" {
		if builds.own == "" {
			own, err := os.MkdirTemp("", "gatewaytest")
			if err != nil {
				return nil, err
			}
			builds.own = own
		}
		dir = builds.own
	}
	if builds.byName == nil {
		builds.byName = map[string]*build{}
	}
	b := &build{path: filepath.Join(dir, name)}
	builds.byName[name] = b
	return b, nil
}

func removeBuilds() {
	builds.Lock()
	defer builds.Unlock()
	if builds.own != "" {
		_ = os.RemoveAll(builds.own)
	}
}
