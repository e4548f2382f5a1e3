package e2e

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// onEveryTopology are the tests that each run of this package repeats on Sentinel and on a Redis
// Cluster. `make compat REDIS_TOPOLOGY=cluster` repeats all.
var onEveryTopology = []string{
	"TestNotify", "TestBatch", "TestResume", "TestScheduled", "TestReadFrames", "TestSessionsAPI",
	"TestRevokingClosesSocketsOnEveryNode_Race", "TestRedisRestart_Race",
}

func TestIntegrationTopologies(t *testing.T) {
	if redistest.Kvrocks() {
		t.Skip("Kvrocks has no Sentinel mode and no Redis Cluster protocol")
	}
	t.Parallel()
	if redistest.Chosen() != redistest.OneServer {
		t.Skip("REDIS_TOPOLOGY is set: this run is on one")
	}
	gatewaytest.Build(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []redistest.Topology{redistest.WithSentinels, redistest.Sharded} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), self, "-test.v", "-test.run=^("+strings.Join(onEveryTopology, "|")+")$")
			cmd.Env = append(os.Environ(), "REDIS_TOPOLOGY="+string(kind))
			cmd.SysProcAttr = proctest.Attr(syscall.SIGKILL)
			out, err := cmd.CombinedOutput()
			for _, name := range onEveryTopology {
				if !strings.Contains(string(out), "--- PASS: "+name+" ") {
					t.Errorf("%s did not pass", name)
				}
			}
			if err != nil || t.Failed() {
				t.Fatalf("%v\n%s", err, out)
			}
		})
	}
}
