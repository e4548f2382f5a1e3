// Package release checks that everything the last release offers still works, and that the data of every release
// opens. releases.txt lists the releases, and scripts/lastrelease.sh adds one. Each test observes the last release's own
// programs, source or browser client, observes the checkout in the same way, and reports what is
// missing or different. Additions pass.
//
// The comparison covers routes, frames, webhooks, metrics, commands, flags, OpenAPI with its tags, the Go and browser APIs,
// the SDKs, export files, stored data and queued messages. In Go it covers the publicPackages of goapi_test.go, with the
// fields and methods of the types that they expose. Types may move behind aliases, and other packages may move.
//
// To break a release on purpose, add an entry to breaks in breaks_test.go. It has a pattern for the differences that
// the tests report, which excuses them in every comparison, and the heading of its step under "Upgrade steps" in the
// Unreleased section of CHANGELOG.md. A test fails if that step is missing, or does not say whether to take it
// "before", "with" or "after the new program". If the break stops a scene, make the scene follow the step. Keep the
// entry after the next release, if the recorded responses in testdata/formats still need it.
//
// The CI stage `.ci/run releases` runs this package, including its TestIntegration… tests; `make test` does not.
// The plain tests check the last release, which is built from last/herald.tar.gz and needs no history. Its data
// and the checkout's must open in both directions, also with both nodes running side by side, which on a
// Cluster share one publish limit. The checkout must open its data directory, restore its backup file and
// accept that file's counts. The integration tests add stored data on a Cluster, the load generator's flags and the
// React module.
//
// TestStoredFormats needs no old program. It opens what the releases in testdata/formats have stored: Redis's data, an
// export file, a data directory and a backup file.
//
// After a release, run scripts/lastrelease.sh COMMIT VERSION, and commit the list and the archive. TestGateway
// then names everything documented that no scene covers. A scene only sends requests; the release's responses
// are the expectation. Each request also gets the extra parameters and fields of extras_test.go, and the
// checkout must accept those that the release does. If the release stores something new, also add that to
// samples_test.go, and record it with `go test ./tests/release -run TestStoredFormats -release.record=VERSION`.
package release

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// top is the checkout.
const top = "../.."

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "4") // the scenes mostly wait
	gatewaytest.Main(m)
}

// The programs stay in a cache, so .ci/run starts this test early.
func TestReleasesBuild(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		output(t, exec.CommandContext(t.Context(), r.Build(t, "cmd/gateway"), "--help"))
	})
}

func TestTheArchiveHasTheFilesOfItsCommit(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		r.RequireCommit(t)
		archived, err := r.Archived()
		if err != nil || len(archived) == 0 {
			t.Fatalf("the archive has no files: %v", err)
		}
		committed, err := r.Committed()
		if err != nil {
			t.Fatal(err)
		}
		for name, text := range archived {
			if want, ok := committed[name]; !ok || !bytes.Equal(text, want) {
				t.Errorf("the archive's %s is not the commit's: run scripts/lastrelease.sh", name)
			}
		}
	})
}

// lastRelease runs a test with the last release.
func lastRelease(t *testing.T, test func(*testing.T, gatewaytest.Release)) {
	t.Parallel()

	r := gatewaytest.LastRelease(t)
	t.Run(r.Version, func(t *testing.T) { test(t, r) })
}

// bothWays runs a test with the last release's gateway and today's, in both orders.
func bothWays(t *testing.T, test func(t *testing.T, first, second string)) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		old := r.Build(t, "cmd/gateway")
		today := gatewaytest.Build(t)

		for name, programs := range map[string][2]string{"update": {old, today}, "rollback": {today, old}} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, programs[0], programs[1])
			})
		}
	})
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// output returns the standard output of a command that must succeed.
func output(t *testing.T, cmd *exec.Cmd) []byte {
	t.Helper()
	out, err := cmd.Output()
	if exit, ok := err.(*exec.ExitError); ok {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, exit.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	return out
}
