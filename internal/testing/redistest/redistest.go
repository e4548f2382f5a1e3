// Package redistest starts real Redis servers for tests, on free loopback ports, and lets a test
// kill, stop (SIGSTOP), continue and restart them.
package redistest

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/proctest"
)

// patience is the timeout for everything that must happen.
const patience = 2 * time.Minute

// Server is one redis-server process, or all those of a Topology. It dies with the test that
// started it.
type Server struct {
	Addr string // host:port on 127.0.0.1, the same across restarts

	t    testing.TB
	path string // of the program
	dir  string
	args []string
	env  []string // beside the test's own

	group *group // nil: one process

	mu   sync.Mutex
	cmd  *exec.Cmd // guarded by mu; nil while the server is down
	exit chan struct{}
	log  bytes.Buffer // guarded by logMu, written by the process's output copier

	logMu sync.Mutex
}

// Require returns the path of a program that the test starts. Under -short, and on other systems
// than Linux, it skips the test. If the program is not installed it calls Missing.
func Require(t testing.TB, program string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("-short starts no processes")
	}
	proctest.RequireLinux(t)
	path, err := exec.LookPath(program)
	if cache, _ := os.UserCacheDir(); err != nil {
		path, err = exec.LookPath(filepath.Join(cache, "herald", "bin", program)) // see scripts/deps.sh
	}
	if err != nil {
		Missing(t, program+" is not installed: run `make deps`")
	}
	return path
}

// Program returns the path of the server that the tests start: redis-server, or the one that
// the variable REDIS_SERVER names, which is Kvrocks or takes the same arguments.
func Program(t testing.TB) string {
	t.Helper()
	return Require(t, cmp.Or(os.Getenv("REDIS_SERVER"), "redis-server"))
}

// Missing skips a test that this machine cannot run. In CI (CI=true) it fails the
// test instead. The variable REQUIRE_TOOLS overrides CI; empty, "0" and "false"
// mean skip.
func Missing(t testing.TB, reason string) {
	t.Helper()
	required, set := os.LookupEnv("REQUIRE_TOOLS")
	if !set {
		required = os.Getenv("CI")
	}
	if required != "" && required != "0" && required != "false" {
		t.Fatal(reason)
	}
	t.Skip(reason)
}

// Start runs a redis-server without persistence, plus any further arguments
// ("--appendonly", "yes"), and waits until it answers.
//
// The variable REDIS_TOPOLOGY runs the tests of gateways on another Topology. Then the Server
// stands for all servers of that Redis, and a gateway needs its URL.
func Start(t testing.TB, args ...string) *Server {
	t.Helper()
	return StartTopology(t, Chosen(), args...)
}

func start(t testing.TB, env, args []string) *Server {
	t.Helper()
	s := newServer(t)
	s.env = env
	_, port, _ := net.SplitHostPort(s.Addr)
	if Kvrocks() {
		s.args = s.kvrocksArgs(port, args)
		s.Restart()
		return s
	}
	file := filepath.Join(s.dir, "redis.conf") // Sentinel stores there whom a server follows
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.args = append([]string{
		file, "--port", port, "--bind", "127.0.0.1", "--dir", s.dir,
		"--save", "", "--appendonly", "no", "--daemonize", "no", "--loglevel", "warning",
	}, args...)
	s.Restart()
	return s
}

// newServer returns a server with a free port and no arguments, which is not started.
func newServer(t testing.TB) *Server {
	t.Helper()
	path := Program(t)
	s := &Server{t: t, path: path, Addr: FreeAddr(t), dir: t.TempDir()}
	t.Cleanup(s.Kill)
	return s
}

// URL returns the server's address in the form of REDIS_URL.
func (s *Server) URL() string {
	if s.group != nil {
		return s.group.url
	}
	return "redis://" + s.Addr
}

// Client returns a client that never retries, closed with the test. Of a Topology, it sends each
// command to the server that has the key.
func (s *Server) Client() *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: s.Addr, MaxRetries: -1, ContextTimeoutEnabled: true})
	s.t.Cleanup(func() { _ = c.Close() })
	if s.group != nil {
		c.AddHook(s.group.router())
	}
	if Kvrocks() {
		c.AddHook(skipper{s.t})
	}
	return c
}

// Kill ends the process at once (SIGKILL), as a crash would. Killing a server
// that is down does nothing.
func (s *Server) Kill() {
	if s.group != nil {
		s.group.each((*Server).Kill)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cmd == nil {
		return
	}
	_ = s.cmd.Process.Signal(syscall.SIGCONT)
	_ = s.cmd.Process.Kill()
	<-s.exit
	s.cmd = nil
}

// Stop suspends the process (SIGSTOP) and returns when it has stopped: connections stay open and
// nothing responds.
func (s *Server) Stop() { s.signal(syscall.SIGSTOP) }

// Continue ends Stop.
func (s *Server) Continue() { s.signal(syscall.SIGCONT) }

func (s *Server) signal(sig syscall.Signal) {
	s.t.Helper()
	if s.group != nil {
		s.group.each(func(member *Server) { member.signal(sig) })
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cmd == nil {
		s.t.Fatalf("signal %v to a redis-server that is down", sig)
	}
	if err := s.cmd.Process.Signal(sig); err != nil {
		s.t.Fatalf("signal %v: %v", sig, err)
	}
	if sig == syscall.SIGSTOP { // on a busy machine, the server may serve more commands before it stops
		if err := proctest.AwaitStop(s.cmd.Process.Pid); err != nil {
			s.t.Fatalf("wait until redis-server has stopped: %v", err)
		}
	}
}

// Restart starts the process again on the same port and directory, after
// killing it if it runs, and waits until it answers.
func (s *Server) Restart() {
	s.t.Helper()
	s.Kill()
	if s.group != nil {
		s.group.restart()
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	cmd := exec.Command(s.path, s.args...)
	cmd.Stdout, cmd.Stderr = (*logWriter)(s), (*logWriter)(s)
	cmd.Env = append(os.Environ(), s.env...)
	cmd.SysProcAttr = proctest.Attr(syscall.SIGKILL)
	if err := cmd.Start(); err != nil {
		s.t.Fatalf("start redis-server: %v", err)
	}
	exit := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exit) }()
	s.cmd, s.exit = cmd, exit
	s.awaitAnswerLocked()
}

func (s *Server) awaitAnswerLocked() {
	s.t.Helper()
	ended := false
	responds := await.Within(patience, func() bool {
		select {
		case <-s.exit:
			ended = true
			return true
		default:
			return s.ping() == nil
		}
	})
	if ended || !responds {
		s.t.Fatalf("redis-server does not respond (ended: %t):\n%s", ended, s.Log())
	}
}

// ping tries the port first, because go-redis pauses and logs after each failed dial.
func (s *Server) ping() error {
	conn, err := net.DialTimeout("tcp", s.Addr, time.Second)
	if err != nil {
		return err
	}
	_ = conn.Close()
	c := redis.NewClient(&redis.Options{Addr: s.Addr, MaxRetries: -1})
	defer c.Close()
	return c.Ping(context.Background()).Err()
}

// PID returns the process id of a single server that runs.
func (s *Server) PID() int {
	s.mu.Lock()
	defer s.mu.Unlock()

	return s.cmd.Process.Pid
}

// Dir returns the server's working directory, which holds its append-only file.
func (s *Server) Dir() string { return filepath.Clean(s.dir) }

// Log returns what the server has printed so far.
func (s *Server) Log() string {
	s.logMu.Lock()
	defer s.logMu.Unlock()
	return s.log.String()
}

type logWriter Server

func (w *logWriter) Write(p []byte) (int, error) {
	w.logMu.Lock()
	defer w.logMu.Unlock()
	return w.log.Write(p)
}
