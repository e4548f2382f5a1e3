// Package sdk_test runs one table of scenarios against the TypeScript, Go and Python SDKs. Each
// request passes the fault proxy and a recorder, which holds it to docs/openapi.yaml, on its way to
// a real gateway.
package sdk_test

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

var pythonFlag = flag.String("sdk.python", "", "the Python to test with; by default Debian's")

func TestMain(m *testing.M) {
	flag.Parse()
	// The scenarios mostly wait for a backoff.
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	gatewaytest.Main(m)
}

// python prefers Debian's, whose pip and setuptools scripts/deps.sh installs.
func python(t *testing.T) string {
	t.Helper()
	if *pythonFlag != "" {
		return redistest.Require(t, *pythonFlag)
	}
	if _, err := os.Stat("/usr/bin/python3"); err == nil {
		return redistest.Require(t, "/usr/bin/python3")
	}
	return redistest.Require(t, "python3")
}

// installed returns the absolute path of a file that `make deps` installs.
func installed(t *testing.T, name string) string {
	t.Helper()
	path := must(filepath.Abs(name))
	if _, err := os.Stat(path); err != nil {
		redistest.Missing(t, name+" is not installed: run `make deps`")
	}
	return path
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
