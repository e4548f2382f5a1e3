package deploy

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const units = "../../deploy/systemd/"

// unitValues returns the values of a key in a unit file.
func unitValues(t *testing.T, file, key string) []string {
	t.Helper()
	return valuesIn(read(t, units+file), key)
}

func valuesIn(text, key string) (found []string) {
	for line := range strings.Lines(text) {
		if v, ok := strings.CutPrefix(line, key+"="); ok {
			found = append(found, strings.TrimSpace(v))
		}
	}
	return found
}

// unit returns the value of a key that a unit file has once.
func unit(t *testing.T, file, key string) string {
	t.Helper()
	found := unitValues(t, file, key)
	if len(found) != 1 {
		t.Fatalf("%s has %s %d times", file, key, len(found))
	}
	return found[0]
}

func TestSystemdAcceptsTheUnits(t *testing.T) {
	program, dir := redistest.Require(t, "systemd-analyze"), t.TempDir()
	args := []string{"verify"}
	files, err := os.ReadDir(units)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		name := file.Name()
		if name == clockDropIn { // not a unit
			continue
		}

		text := strings.ReplaceAll(read(t, units+name), unit(t, "herald.service", "ExecStart"), gatewaytest.Build(t))
		copied := filepath.Join(dir, name)
		if err := os.WriteFile(copied, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, copied)
	}
	// What systemd ignores, it prints with exit code 0.
	if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%v\n%s", err, out)
	}
	// systemd's measure of what the service could do to its machine: 100 is everything.
	for _, file := range args[1:] {
		if filepath.Ext(file) != ".service" {
			continue
		}
		if out, err := exec.CommandContext(t.Context(), program, "security", "--offline=true", "--threshold=15", file).CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	}
}

// systemd gives up on a gateway that rejects its settings, but not on one that its watchdog has aborted.
func TestSystemdTellsABadSettingFromACrash(t *testing.T) {
	t.Parallel()
	final := unit(t, "herald-data.service", "RestartPreventExitStatus")
	if code, out := gatewaytest.Refused(t, "HERALD_PING=soon"); strconv.Itoa(code) != final {
		t.Errorf("exit code %d, want %s: %s", code, final, out)
	}
	script := filepath.Join(t.TempDir(), "start")
	gatewaytest.WriteScript(t, script, "#!/bin/sh\nulimit -c "+unit(t, "herald-data.service", "LimitCORE")+" && exec "+gatewaytest.Build(t))
	g := gatewaytest.Launch(t, script, append(unitValues(t, "herald-data.service", "Environment"), "HERALD_LISTEN="+redistest.FreeAddr(t))...)
	if err := syscall.Kill(g.PID(), syscall.SIGABRT); err != nil {
		t.Fatal(err)
	}
	if code := g.Wait(); strconv.Itoa(code) == final {
		t.Errorf("after SIGABRT the exit code is %d, so systemd would not restart it", code)
	}
}

// By default systemd gives up at the sixth start within ten seconds. A file of keys may be missing
// for longer.
func TestSystemdNeverGivesUpTheGateway(t *testing.T) {
	if limit := unit(t, "herald.service", "StartLimitIntervalSec"); limit != "0" {
		t.Errorf("starts are limited within %s s", limit)
	}
	if pause, err := time.ParseDuration(unit(t, "herald.service", "RestartSec") + "s"); err != nil || pause < time.Second {
		t.Errorf("the pause between two starts is %v, %v", pause, err)
	}
}

// systemd's own program holds the port, and starts the gateway for the first client, who gets an
// answer.
func TestSystemdActivatesTheGateway(t *testing.T) {
	t.Parallel()
	program := redistest.Require(t, "systemd-socket-activate")
	addr := redistest.FreeAddr(t)
	args := []string{"--listen=" + addr}
	for _, setting := range patientSettings(redistest.Start(t, "--appendonly", "yes").URL(), append(unitValues(t, "herald.service", "Environment"),
		"HERALD_ADMIN_LISTEN=off", "HERALD_DRAIN_DELAY=0s", "RUNTIME_DIRECTORY="+t.TempDir())...) {
		args = append(args, "--setenv="+setting)
	}
	runServer(t, exec.Command(program, append(args, gatewaytest.Build(t))...), addr)
	web := client(t, "127.0.0.1")
	await.True(t, "the gateway is ready", func() bool {
		return do(t, web, "GET", "http://"+addr+"/health/ready", "", nil).Status == http.StatusOK
	})
}

// The gateway starts with the unit's environment on a socket that it is passed, and stops
// within the unit's time.
func TestTheSystemdUnitsFitTheGateway(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // in place of the unit's port
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	f, err := l.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	g := gatewaytest.LaunchActivated(t, gatewaytest.Build(t), []*os.File{f},
		patientSettings(redistest.Start(t).URL(), unitValues(t, "herald.service", "Environment")...)...)
	g.AwaitReady()
	if g.Addr() != l.Addr().String() {
		t.Errorf("it listens on %s, not on %s", g.Addr(), l.Addr())
	}
	hasMemoryLimit(t, g)

	drain := defaultDrain(t)
	if d, err := time.ParseDuration(unit(t, "herald.service", "TimeoutStopSec") + "s"); err != nil || d < drain+5*time.Second {
		t.Errorf("systemd kills it after %v, %v, in a drain of %v", d, err, drain)
	}
}

// defaultDrain is how long a gateway may take to stop, by the defaults of its settings.
func defaultDrain(t *testing.T) (drain time.Duration) {
	t.Helper()
	help, err := exec.CommandContext(t.Context(), gatewaytest.Build(t), "serve", "--help").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, flag := range []string{"--drain-delay=", "--drain="} {
		_, rest, _ := strings.Cut(string(help), flag)
		d, err := time.ParseDuration(strings.Fields(rest + " ?")[0])
		if err != nil {
			t.Fatalf("%s: %v", flag, err)
		}
		drain += d
	}
	return drain
}

// What a service of Type=notify must tell systemd, in the environment that systemd sets.
func TestTheGatewayNotifiesSystemd_Race(t *testing.T) {
	if kind := unit(t, "herald.service", "Type"); kind != "notify" {
		t.Errorf("the unit's type is %s", kind)
	}
	address := &net.UnixAddr{Net: "unixgram", Name: filepath.Join(t.TempDir(), "notify")}
	socket, err := net.ListenUnixgram("unixgram", address)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	// await waits for a state. Only the watchdog may come before it.
	await := func(want string) (state string) {
		t.Helper()
		b := make([]byte, 1000)
		for {
			_ = socket.SetReadDeadline(time.Now().Add(2 * time.Minute))
			n, err := socket.Read(b)
			if err != nil {
				t.Fatalf("waiting for %s: %v", want, err)
			}
			state = string(b[:n])
			if strings.HasPrefix(state, want) {
				return state
			}
			if state != "WATCHDOG=1" {
				t.Fatalf("got %q, want %s", state, want)
			}
		}
	}
	g := gatewaytest.Launch(t, gatewaytest.Build(t), patientSettings(redistest.Start(t).URL(), "NOTIFY_SOCKET="+address.Name, "WATCHDOG_USEC=200000")...)
	await("READY=1")
	await("WATCHDOG=1")
	await("WATCHDOG=1")
	g.Hangup()
	if _, now, ok := strings.Cut(await("RELOADING=1"), "\nMONOTONIC_USEC="); !ok || now == "" || strings.Trim(now, "0123456789") != "" {
		t.Errorf("the time of the reload is %q", now)
	}
	await("READY=1")
	g.Terminate()
	await("STOPPING=1")
	if code := g.Wait(); code != 0 {
		t.Errorf("exit code %d", code)
	}
}
