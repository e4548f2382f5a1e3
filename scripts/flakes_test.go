package scripts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/redistest"
)

// failsTwice fails in the first two rounds, which it counts in its package's directory.
const failsTwice = `package same
import ("os"; "testing")
func TestSteady(t *testing.T) {}
func TestFlaky(t *testing.T) {
	rounds, _ := os.ReadFile("rounds")
	os.WriteFile("rounds", append(rounds, 'x'), 0o600)
	if len(rounds) < 2 { t.Run("sub", func(t *testing.T) { t.Error("unlucky") }) }
}`

const crashes = `package same
import ("os"; "testing")
func TestMain(*testing.M) { os.Exit(1) }`

func TestFlakesCountsFailuresByTest(t *testing.T) {
	redistest.Require(t, "go")
	t.Setenv("ROUNDS", "3")
	t.Setenv("BUSY", "1")
	t.Setenv("JOBS", "1")

	dir := t.TempDir()
	write(t, dir, "go.mod", "module m\n\ngo 1.27\n")
	write(t, filepath.Join(dir, "a", "same"), "a_test.go", failsTwice)
	write(t, filepath.Join(dir, "b", "same"), "b_test.go", crashes)

	out, code := runScript(t, dir, "flakes.sh", "-test.short", "./...")
	const counts = "3 ./b/same (outside a test) 2 ./a/same TestFlaky"
	if code != 1 || !strings.HasSuffix(strings.Join(strings.Fields(out), " "), counts) {
		t.Errorf("exit code %d, want 1 and %q:\n%s", code, counts, out)
	}

	log, err := os.ReadFile(filepath.Join(dir, "artefacts/flakes/a/same/2.log"))
	if !strings.Contains(string(log), "unlucky") {
		t.Errorf("the output of round 2 is %q (%v)", log, err)
	}

	out, code = runScript(t, dir, "flakes.sh", "-test.short", "./a/...")
	if code != 0 || out != "no failures in 3 rounds\n" {
		t.Errorf("without failures, exit code %d:\n%s", code, out)
	}
}
