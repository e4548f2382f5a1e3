package deploy

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const clockDropIn = "time-wait-sync.conf"

var (
	installCommand = regexp.MustCompile(`(?m)^install .* deploy/systemd/.*$`)
	startTimeout   = regexp.MustCompile(`TimeoutStartSec: .*`)
)

// The timeout must be on the service that waits. One on Herald's units would leave them waiting for a Redis that
// starts after time-sync.target, and systemd orders the backup's timer after that target by itself.
func TestInstallingTheUnitsBoundsTheWaitForTheClock(t *testing.T) {
	analyze := redistest.Require(t, "systemd-analyze")

	for name, guide := range map[string]struct{ page, command string }{
		"one server": {"one-server.md", "install -m 755 gateway"},
		"upgrade":    {"one-server-maintenance.md", "install --backup -m 755 gateway"},
		"own Redis":  {"systemd.md", "install -m 755 gateway"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for _, block := range gatewaytest.CodeBlocks(read(t, "../../docs/"+guide.page), "sh") {
				if strings.Contains(block, guide.command) {
					installUnits(t, block, dir)
				}
			}

			// At this level it prints the unit's settings. The colon keeps the machine's units in the path.
			verify := exec.CommandContext(t.Context(), analyze, "verify", "--man=no", "systemd-time-wait-sync.service")
			verify.Env = append(os.Environ(), "SYSTEMD_LOG_LEVEL=debug", "SYSTEMD_UNIT_PATH="+dir+":")
			out, err := verify.CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}

			if got := string(startTimeout.Find(out)); got != "TimeoutStartSec: 2min" {
				t.Errorf("the wait has %q", got)
			}
		})
	}
}

// installUnits runs those commands of a guide's block that install systemd's files, with dir as their target.
func installUnits(t *testing.T, block, dir string) {
	t.Helper()

	for _, line := range installCommand.FindAllString(strings.ReplaceAll(block, "\\\n", ""), -1) {
		source, rest, ok := strings.Cut(line, "/etc/systemd/system")
		if !ok {
			t.Fatalf("%s has another target", line)
		}

		install := exec.CommandContext(t.Context(), "sh", "-c", source+"'"+dir+"'"+rest)
		install.Dir = "../.."
		if out, err := install.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
}
