package gatewaytest

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// patience is the timeout for everything that must happen. Only a failing test waits that
// long.
const patience = 2 * time.Minute

// Gateway is one gateway process. It dies with the test that started it.
type Gateway struct {
	*process
	t testing.TB // that fails when a method must end the test
}

// For returns the same process for a subtest: failures of its methods end the subtest
// only.
func (g *Gateway) For(t testing.TB) *Gateway { return &Gateway{process: g.process, t: t} }

type process struct {
	URL      string // http://host:port, or https:// with the setting HERALD_TLS_CERT
	AdminURL string // http://host:port of the operators' listener; "" if it is off

	cmd    *exec.Cmd
	stdout output
	stderr output
	exited chan struct{} // closed when the process has ended
	ending atomic.Bool   // the test has asked the process to exit
	faults faults
	http   *http.Client
}

// Start runs the gateway and waits until it is ready. Its environment has PATH, HOME, free
// loopback ports, JSON logs, a runtime directory, a drain of half a second without a delay, no
// janitor, AnyRedis and PatientWithRedis. The given KEY=VALUE settings override these, a KEY alone removes one, and one
// that begins with -- is a flag. The test fails if the process exits by itself, or if its log
// reports a data race or a panic.
func Start(t testing.TB, env ...string) *Gateway {
	t.Helper()
	g := Launch(t, Build(t), env...)
	g.AwaitReady()
	return g
}

// Launch is Start for a program of Build, but waits only until it listens: without Redis a
// gateway is never ready.
func Launch(t testing.TB, program string, env ...string) *Gateway {
	t.Helper()
	return LaunchActivated(t, program, nil, env...)
}

// LaunchActivated is Launch for a gateway that gets listening sockets as systemd passes them
// (sd_listen_fds(3)). A setting LISTEN_FDNAMES=a:b names them.
func LaunchActivated(t testing.TB, program string, sockets []*os.File, env ...string) *Gateway {
	t.Helper()
	g := &Gateway{t: t, process: &process{stdout: newOutput(t), stderr: newOutput(t), exited: make(chan struct{}), http: newClient(t)}}
	var flags []string
	for _, setting := range env {
		if strings.HasPrefix(setting, "--") {
			flags = append(flags, setting)
		}
	}
	g.cmd = exec.Command(program, flags...)
	if len(sockets) > 0 { // the shell knows the process id, and becomes the gateway
		g.cmd = exec.Command("/bin/sh", append([]string{"-c", `LISTEN_PID=$$ exec "$0" "$@"`, program}, flags...)...)
		g.cmd.ExtraFiles = sockets
		env = append(slices.Clip(env), "LISTEN_FDS="+strconv.Itoa(len(sockets)))
	}
	g.cmd.Env = environment(t, append([]string{AnyRedis}, env...))
	g.cmd.Stdout, g.cmd.Stderr = g.stdout.file, g.stderr.file
	g.cmd.SysProcAttr = proctest.Attr(syscall.SIGKILL)
	if err := g.cmd.Start(); err != nil {
		t.Fatalf("start the gateway: %v", err)
	}
	go func() { _ = g.cmd.Wait(); close(g.exited) }()
	t.Cleanup(g.finish)
	g.awaitListening()
	return g
}

// Refused runs the gateway with settings that it must refuse, and returns its exit code
// and output.
func Refused(t testing.TB, env ...string) (code int, output string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, Build(t))
	cmd.Env = environment(t, env)
	cmd.SysProcAttr = proctest.Attr(syscall.SIGKILL)
	b, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		t.Fatalf("the gateway runs with %q:\n%s", env, b)
	}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("start the gateway: %v", err)
	}
	return cmd.ProcessState.ExitCode(), string(b)
}

// Timeouts of Redis calls. Leases, and the silence after which a subscription is renewed, grow
// with them.
const (
	// PatientWithRedis is the longest that a gateway accepts, and the one that Start sets.
	PatientWithRedis = "HERALD_REDIS_TIMEOUT=10s"
	// ProductTimeout restores the gateway's own default, which a busy machine exceeds.
	ProductTimeout = "HERALD_REDIS_TIMEOUT"
)

// AnyRedis lets a public gateway start on the embedded Redis, or on a test's Redis without persistence. Start sets it,
// but Refused does not. DefaultStrictness removes it.
const (
	AnyRedis          = "HERALD_STRICT=off"
	DefaultStrictness = "HERALD_STRICT"
)

// PatientWithReplicas gives the replicas of Sentinels or a Cluster time to confirm on a busy machine, unless the
// settings say how to wait for replicas.
func PatientWithReplicas(settings []string) []string {
	has := func(prefix string) bool {
		return slices.ContainsFunc(settings, func(entry string) bool { return strings.HasPrefix(entry, prefix) })
	}
	if !has("REDIS_URL=redis+") || has("HERALD_WAIT_") {
		return settings
	}

	return append(slices.Clip(settings), "HERALD_WAIT_TIMEOUT=5s")
}

// environment returns the variables, each with its last value.
func environment(t testing.TB, env []string) []string {
	all := slices.Concat([]string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME"),
		"HERALD_LISTEN=" + redistest.FreeAddr(t), // no other test's server responds for a killed gateway
		"HERALD_ADMIN_LISTEN=127.0.0.1:0", "HERALD_LOG_FORMAT=json",
		"HERALD_DRAIN_DELAY=0s", "HERALD_DRAIN=500ms", PatientWithRedis,
		"HERALD_JANITOR=off", // whether it is due would depend on the time of day
		"RUNTIME_DIRECTORY=" + t.TempDir(),
		"GORACE=atexit_sleep_ms=0", // by default a program with the race detector waits a second before it exits
	}, PatientWithReplicas(env))
	var list []string
	for i, entry := range all {
		name, _, set := strings.Cut(entry, "=")
		again := slices.ContainsFunc(all[i+1:], func(later string) bool { return strings.HasPrefix(later+"=", name+"=") })
		if set && !again && !strings.HasPrefix(entry, "--") {
			list = append(list, entry)
		}
	}
	return list
}

func (g *Gateway) awaitListening() {
	g.t.Helper()
	addr, admin := "", ""
	g.await("listens", func() bool {
		addr, admin = listening(g.Log())
		return addr != ""
	})
	g.URL = "http://" + addr
	if slices.ContainsFunc(g.cmd.Env, func(entry string) bool { return strings.HasPrefix(entry, "HERALD_TLS_CERT=") }) {
		g.URL = "https://" + addr
	}
	if admin != "off" {
		g.AdminURL = "http://" + admin
	}
}

// listening finds the line of the log that says where the gateway listens: the first address
// of TCP, or if there is none, that of a Unix socket.
func listening(log string) (addr, admin string) {
	for line := range strings.Lines(log) {
		var entry struct{ Msg, Addr, Admin string }
		if m := listeningText.FindStringSubmatch(line); m != nil {
			entry.Msg, entry.Addr, entry.Admin = "listening", m[1], m[2]
		} else if json.Unmarshal([]byte(line), &entry) != nil {
			continue
		}
		if entry.Msg == "listening" {
			all := strings.Split(entry.Addr, ",")
			i := slices.IndexFunc(all, func(a string) bool { return !strings.HasPrefix(a, "unix:") })
			return all[max(i, 0)], entry.Admin
		}
	}
	return "", ""
}

// listeningText matches the "listening" log line when HERALD_LOG_FORMAT=text.
var listeningText = regexp.MustCompile(` msg=listening .*\baddr=(\S+) .*\badmin=(\S+)\s`)

// AwaitReady waits until /health/ready answers 200.
func (g *Gateway) AwaitReady() {
	g.t.Helper()
	g.await("is ready", func() bool { return g.Ready() == http.StatusOK })
}

// AwaitRecovery is AwaitReady after Redis was unreachable. It also waits for go-redis's two pools, of
// pipelines and of single commands: one whose dials have failed often tries again only once a second.
func (g *Gateway) AwaitRecovery() {
	g.t.Helper()
	g.AwaitReady()
	g.await("reaches Redis", func() bool {
		return g.Backend("POST", "/presence", `{"userIds":["nobody","nobody else"]}`).Status == http.StatusOK &&
			g.Backend("GET", "/users/nobody/sessions", "").Status == http.StatusOK
	})
}

// AwaitNotReady waits until /health/ready answers 503.
func (g *Gateway) AwaitNotReady() {
	g.t.Helper()
	g.await("is not ready", func() bool { return g.Ready() == http.StatusServiceUnavailable })
}

// Ready returns the status of /health/ready; 0 without an answer.
func (g *Gateway) Ready() int {
	a, err := g.Try("GET", "/health/ready", "")
	if err != nil {
		return 0
	}
	return a.Status
}

// await polls for a state of the process that gives no event.
func (g *Gateway) await(what string, ok func() bool) {
	g.t.Helper()
	ended := false
	done := await.Within(patience, func() bool {
		select {
		case <-g.exited:
			ended = !ok()
			return true
		default:
			return ok()
		}
	})
	switch {
	case ended:
		g.t.Fatalf("the gateway ended (%v) before it %s:\n%s", g.cmd.ProcessState, what, g.Log())
	case !done:
		g.t.Fatalf("waited %v until the gateway %s:\n%s", patience, what, g.Log())
	}
}

// Stop sends SIGTERM, waits for the end and returns the exit code.
func (g *Gateway) Stop() int {
	g.t.Helper()
	g.Terminate()
	return g.Wait()
}

// Terminate sends SIGTERM and does not wait.
func (g *Gateway) Terminate() {
	g.t.Helper()
	g.ending.Store(true)
	g.signal(syscall.SIGTERM)
}

// Interrupt sends SIGINT, as Ctrl-C does, and does not wait.
func (g *Gateway) Interrupt() {
	g.t.Helper()
	g.ending.Store(true)
	g.signal(syscall.SIGINT)
}

// Wait waits for the process's end and returns its exit code.
func (g *Gateway) Wait() int {
	g.t.Helper()
	g.ending.Store(true)
	select {
	case <-g.exited:
	case <-time.After(2 * patience):
		g.t.Fatalf("the gateway has not ended:\n%s", g.Log())
	}
	return g.cmd.ProcessState.ExitCode()
}

// Kill ends the process at once (SIGKILL), as a crash would.
func (g *Gateway) Kill() {
	g.ending.Store(true)
	_ = g.cmd.Process.Kill()
	<-g.exited
}

// Pause suspends the process (SIGSTOP) and returns when it has stopped: connections stay open, nothing
// answers.
func (g *Gateway) Pause() {
	g.t.Helper()
	g.signal(syscall.SIGSTOP)
	// One thread takes the signal. Until that one gets a CPU, the others keep serving.
	if err := proctest.AwaitStop(g.PID()); err != nil {
		g.t.Fatalf("wait until the gateway has stopped: %v", err)
	}
}

// Hangup sends SIGHUP.
func (g *Gateway) Hangup() { g.signal(syscall.SIGHUP) }

// Continue ends Pause.
func (g *Gateway) Continue() { g.signal(syscall.SIGCONT) }

func (g *Gateway) signal(sig syscall.Signal) {
	g.t.Helper()
	if err := g.cmd.Process.Signal(sig); err != nil {
		g.t.Fatalf("signal %v to the gateway: %v", sig, err)
	}
}

// finish kills the process if it runs, and checks its log.
func (g *Gateway) finish() {
	select {
	case <-g.exited:
		if !g.ending.Load() {
			g.t.Errorf("the gateway ended by itself (%v):\n%s", g.cmd.ProcessState, g.Log())
		}
	default:
		children := proctest.Children(g.PID())
		g.Kill()

		// A data directory's Redis would go on writing while the test removes that directory.
		for _, pid := range children {
			_ = syscall.Kill(-pid, syscall.SIGKILL) // its group has the process that rewrites its log
			_ = syscall.Kill(pid, syscall.SIGKILL)  // either may have ended already

			await.True(g.t, "the end of the gateway's Redis", func() bool { return proctest.HasEnded(pid) })
		}
	}
	g.http.CloseIdleConnections()
	for _, fault := range g.faults.all() {
		g.t.Errorf("an answer is not as documented: %s", fault)
	}
	for _, sign := range []string{"DATA RACE", "panic:", `"msg":"panic"`, "fatal error:"} {
		if strings.Contains(g.Log(), sign) {
			g.t.Errorf("the gateway's log has %q:\n%s", sign, g.Log())
			return
		}
	}
}

// PID returns the process id.
func (g *Gateway) PID() int { return g.cmd.Process.Pid }

// CloseIdleConnections closes the keep-alive connections that Do, Try and Admin have left open.
func (g *Gateway) CloseIdleConnections() { g.http.CloseIdleConnections() }

// Log returns what the process has written to standard error so far.
func (g *Gateway) Log() string { return g.stderr.String() }

// Stdout returns what the process has written to standard output so far.
func (g *Gateway) Stdout() string { return g.stdout.String() }

// output is a file in memory that a process writes to. Unlike a pipe it needs no goroutine to copy
// it, so a test that has a response also sees what was logged before it.
type output struct{ file *os.File }

// newOutput leaves closing the file to the garbage collector: cleanups may still read it.
func newOutput(t testing.TB) output {
	t.Helper()
	file, err := proctest.MemoryFile()
	if err != nil {
		t.Fatalf("a file for the gateway's output: %v", err)
	}
	return output{file}
}

// String returns the complete lines.
func (o output) String() string {
	var b strings.Builder
	_, _ = io.Copy(&b, io.NewSectionReader(o.file, 0, math.MaxInt64)) // memory is always readable
	return b.String()[:strings.LastIndexByte(b.String(), '\n')+1]
}
