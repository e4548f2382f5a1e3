package e2e

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// healthcheck runs `gateway healthcheck` and returns its exit code and output.
func healthcheck(t *testing.T, args []string, env ...string) (code int, output string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), append([]string{"healthcheck"}, args...)...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func checkHealthy(t *testing.T, args []string, env ...string) {
	t.Helper()
	if code, out := healthcheck(t, args, env...); code != 0 || out != "" {
		t.Errorf("healthcheck %v %v: exit code %d: %s", args, env, code, out)
	}
}

func checkUnhealthy(t *testing.T, want string, args []string, env ...string) {
	t.Helper()
	if code, out := healthcheck(t, args, env...); code != 1 || !strings.Contains(out, want) || strings.Count(out, "\n") != 1 {
		t.Errorf("healthcheck %v %v: exit code %d: %s\twant one line with %q", args, env, code, out, want)
	}
}

// In an image, the health check gets the environment of the gateway and not its flags.
func TestHealthcheckSeesTheFlagsOfTheProcess(t *testing.T) {
	t.Parallel()
	dir := "RUNTIME_DIRECTORY=" + t.TempDir()
	const overridden = "HERALD_LISTEN=127.0.0.1:1"
	g := gatewaytest.Start(t, dir, overridden, "--listen=127.0.0.1:0")
	checkHealthy(t, nil, dir, overridden)
	checkHealthy(t, []string{"--ready"}, dir, overridden)
	checkHealthy(t, nil, dir)
	checkHealthy(t, nil, dir, "HERALD_NO_SETTING=1", "REDIS_URL=redis://127.0.0.1:1") // what stops a start says nothing
	checkUnhealthy(t, "127.0.0.1:1", nil, dir, "HERALD_LISTEN=127.0.0.1:1", "RUNTIME_DIRECTORY="+t.TempDir())
	g.Kill() // it leaves its record
	checkUnhealthy(t, "127.0.0.1:1 does not respond", nil, dir, overridden)
}

func TestARedisOutageRestartsNobody(t *testing.T) {
	t.Parallel()
	dir := "RUNTIME_DIRECTORY=" + t.TempDir()
	g, r := node(t, dir)
	checkHealthy(t, []string{"--ready"}, dir)
	r.Kill()
	g.AwaitNotReady()
	checkHealthy(t, nil, dir)
	checkUnhealthy(t, "503", []string{"--ready"}, dir)
}

func TestHealthcheckOfSeveralGatewaysOnOneMachine(t *testing.T) {
	t.Parallel()
	dir := "RUNTIME_DIRECTORY=" + t.TempDir()
	ports := [2]string{redistest.FreeAddr(t), redistest.FreeAddr(t)}
	gatewaytest.Start(t, dir, "--listen="+ports[0])
	hung := gatewaytest.Start(t, dir, "HERALD_LISTEN="+ports[1])
	checkHealthy(t, nil, dir)
	hung.Pause()
	checkUnhealthy(t, ports[1]+" does not respond", nil, dir)
	checkHealthy(t, []string{"--listen=" + ports[0]}, dir)
	checkUnhealthy(t, ports[1], []string{"--listen", ports[1]}, dir)
	checkUnhealthy(t, ports[1], nil, dir, "HERALD_LISTEN="+ports[1])
	hung.Continue()
	checkHealthy(t, nil, dir, "HERALD_LISTEN="+ports[1])
}

// A file system without a place for the record: the setting is all that is left.
func TestHealthcheckWithoutAWritableDirectory(t *testing.T) {
	t.Parallel()
	shared := t.TempDir()
	if err := os.Chmod(shared, 0o777); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/proc/herald", shared} { // in the second, others could leave records
		g := gatewaytest.Start(t, "RUNTIME_DIRECTORY="+dir)
		checkHealthy(t, nil, "RUNTIME_DIRECTORY="+dir, "HERALD_LISTEN="+g.Addr())
		if !strings.Contains(g.Log(), "they will use HERALD_LISTEN") {
			t.Errorf("%s: the log does not say so:\n%s", dir, g.Log())
		}
	}
}
