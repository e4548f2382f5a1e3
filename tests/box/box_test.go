// Package box tests gateways that run their own Redis (--data).
package box

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

var kills = flag.Int("kills", 3, "how often TestIntegrationKills kills the gateway, its child or both")

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "4") // most tests wait
	gatewaytest.Main(m)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// settings returns those of a gateway on dir whose PATH has only one program.
func settings(t *testing.T, dir, program string, more ...string) []string {
	bin := t.TempDir()
	check(t, os.Symlink(redistest.Require(t, program), filepath.Join(bin, filepath.Base(program))))
	return gatewaytest.Settings("", append([]string{"HERALD_DATA=" + dir, "PATH=" + bin}, more...)...)
}

// command runs the program, and checks its exit code and output.
func command(t *testing.T, env []string, code int, want string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), args...)
	cmd.Env = append(slices.Clip(env), gatewaytest.PatientWithRedis, "RUNTIME_DIRECTORY="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if code >= 0 && cmd.ProcessState.ExitCode() != code || !bytes.Contains(out, []byte(want)) {
		t.Errorf("%q: %v, want exit code %d and %q:\n%s", args, err, code, want, out)
	}
	return string(out)
}

// child returns the pid of a gateway's server.
func child(t *testing.T, g *gatewaytest.Gateway) int {
	t.Helper()

	var children []int
	await.True(t, "the gateway has a child", func() bool {
		children = proctest.Children(g.PID())
		return len(children) > 0
	})

	return children[0]
}

func awaitEnd(t *testing.T, pid int) {
	t.Helper()
	await.True(t, "the child has ended", func() bool { return proctest.HasEnded(pid) })
}

func TestCommandsWorkWithAndWithoutAGateway(t *testing.T) {
	dir := filepath.Join(t.TempDir(), strings.Repeat("a long name ", 10)+"end")
	env := settings(t, dir, "redis-server")
	command(t, env, 2, "cannot be combined with REDIS_URL", "--redis-url=redis://127.0.0.1:1")
	command(t, env, 2, "--data is empty", "--data=")
	command(t, nil, 2, "HERALD_API_KEYS", "--data", dir)
	command(t, env, 1, "has no data", "export")
	command(t, env, 1, "has no data", "explain", "alice")
	command(t, env, 0, "has no data", "doctor")
	if _, err := os.Stat(dir); err == nil {
		t.Fatal("the directory was created")
	}

	g := gatewaytest.Start(t, env...)
	g.Publish("alice", `{"title":"Durable"}`)
	if a := g.Backend("POST", "/topics/news/members", `{"add":["alice"]}`); a.Status >= 300 {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
	if a := g.Do("POST", "/demo/login", `{"userId":"alice"}`); a.Status != http.StatusNotFound || g.Stdout() != "" {
		t.Errorf("the demo's login: %d; the banner: %s", a.Status, g.Stdout())
	}
	command(t, env, 1, fmt.Sprintf("%s (pid %d", g.Addr(), g.PID()), "--listen", g.Addr())
	file := filepath.Join(t.TempDir(), "export.jsonl")
	commands := func() {
		command(t, env, 0, "Durable", "explain", "alice")
		command(t, env, 0, "Exported", "export", file)
		command(t, env, 0, "Imported", "import", file)
		// Its exit code depends on the machine.
		if out := command(t, env, -1, "appendfsync always", "doctor"); strings.Contains(out, "CONFIG") || strings.Contains(out, "REDIS_URL") {
			t.Errorf("advice for another Redis:\n%s", out)
		}
	}
	commands()
	server := child(t, g)
	g.Interrupt()
	if code := g.Wait(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	_, stopping, _ := strings.Cut(g.Log(), `"msg":"draining"`)
	if !proctest.HasEnded(server) || !strings.Contains(stopping, "Redis says") || strings.Contains(stopping, "cannot announce") {
		t.Errorf("the child was not stopped last:\n%s", g.Log())
	}
	commands()
	other := filepath.Join(t.TempDir(), "new")
	command(t, env, 0, "Imported", "import", file, "--data", other)
	command(t, env, 0, `"news"`, "export", "--data", other)
}

func TestIntegrationLiveButNotReadyWhileLoading(t *testing.T) {
	dir := t.TempDir()
	env := settings(t, dir, "redis-server")
	gatewaytest.Start(t, env...).Stop()
	// Redis responds after every 1,024 commands, and key-load-delay makes each take 0.2 ms.
	commands := strings.Repeat("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n", 500_000)
	check(t, os.WriteFile(filepath.Join(dir, "herald-redis/appendonlydir/appendonly.aof.1.incr.aof"), []byte(commands), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "redis.conf"), []byte("key-load-delay 200"), 0o600))
	g := gatewaytest.Launch(t, gatewaytest.Build(t), env...)
	await.True(t, "progress", func() bool {
		var health struct{ Data struct{ Percent int } }
		g.Do("GET", "/health", "").Decode(t, &health)
		return health.Data.Percent > 0
	})
	if live, ready := g.Do("GET", "/health/live", ""), g.Do("GET", "/health/ready", ""); live.Status != 200 || ready.Status != 503 || !strings.Contains(ready.Body, "loading its data: ") {
		t.Errorf("live: %d, ready: %d %s", live.Status, ready.Status, ready.Body)
	}
	if code := g.Stop(); code != 0 || !strings.Contains(g.Log(), `"percent"`) {
		t.Errorf("exit code %d:\n%s", code, g.Log())
	}
}

// smallDisk returns a directory on a file system of 4 MiB.
func smallDisk(t *testing.T) string { return volume(t, 4) }

// volume returns a directory on a file system of that many MiB.
func volume(t *testing.T, mebibytes int) string {
	redistest.Require(t, "redis-server")
	dir := t.TempDir()
	if err := mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm,mode=700", mebibytes)); err != nil {
		t.Skipf("cannot mount a small file system: %v", err)
	}
	t.Cleanup(func() { check(t, unmount(dir)) })
	return dir
}

// fill makes the file named filler in dir so large that only left bytes are free.
func fill(t *testing.T, dir string, left int) {
	filler, err := os.OpenFile(filepath.Join(dir, "filler"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	check(t, err)
	var stat syscall.Statfs_t
	check(t, syscall.Statfs(dir, &stat))
	_, _ = filler.Write(make([]byte, max(0, int(stat.Bavail)*int(stat.Bsize)-left))) // may fill the disk
	check(t, filler.Close())
}

func TestIntegrationAFullDiskHeals(t *testing.T) {
	dir := smallDisk(t)
	env := settings(t, dir, "redis-server")
	g := gatewaytest.Start(t, env...)
	g.Publish("alice", `{"title":"Before"}`)
	filler, body := filepath.Join(dir, "filler"), `{"userId":"bob","message":{"text":"`+strings.Repeat("x", 2000)+`"}}`
	for _, left := range []int{200 << 10, 0} { // within the reserve, and none
		fill(t, dir, left)
		var a gatewaytest.Answer
		await.True(t, "a publish fails", func() bool { a = g.Backend("POST", "/notify", body); return a.Status != http.StatusOK })
		for _, text := range []string{a.Body, g.Do("GET", "/health", "").Body, g.Do("GET", "/health/ready", "").Body} {
			if a.Status != http.StatusServiceUnavailable || !strings.Contains(text, "disk of the data directory is full") {
				t.Errorf("%d bytes left: %d, %s", left, a.Status, text)
			}
		}
		await.True(t, "the log has the cause", func() bool { return strings.Contains(g.Log(), "disk of the data directory is full") })
		if left > 0 && !strings.Contains(g.Backend("GET", "/users/alice/inbox", "").Body, "Before") {
			t.Error("reads fail while there is a reserve")
		}
		check(t, os.Remove(filler))
		await.True(t, "a publish succeeds", func() bool { return g.Backend("POST", "/notify", body).Status == http.StatusOK })
		g.AwaitRecovery()
	}
	if a := g.Backend("GET", "/users/alice/inbox", ""); !strings.Contains(a.Body, "Before") {
		t.Errorf("afterwards: %s", a.Body)
	}
}

func TestIntegrationKills(t *testing.T) {
	for _, program := range []string{"redis-server", "valkey-server"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			killWhilePublishing(t, settings(t, t.TempDir(), program))
		})
	}
}

// publish sends the only notification of a user, and returns its id, or 0.
func publish(g *gatewaytest.Gateway, user int64) int64 {
	var r gatewaytest.Receipt
	a, err := g.Try("POST", "/notify", fmt.Sprintf(`{"userId":"u%d","message":{}}`, user), gatewaytest.BearerKey, fmt.Sprint("Idempotency-Key: k", user))
	if err != nil || a.Status != http.StatusOK || json.Unmarshal([]byte(a.Body), &r) != nil {
		return 0
	}
	return r.ID
}

func killWhilePublishing(t *testing.T, env []string) {
	var sent, accepted atomic.Int64
	var ids sync.Map // by user
	g := gatewaytest.Start(t, env...)
	for round := range *kills {
		server, enough := child(t, g), accepted.Load()+10
		var publishers sync.WaitGroup
		var killed atomic.Bool
		for range 4 {
			publishers.Go(func() {
				for !killed.Load() {
					user := sent.Add(1)
					id := publish(g, user)
					if id == 0 {
						return
					}
					ids.Store(user, id)
					if accepted.Add(1) != enough {
						continue
					}
					if round%3 != 0 {
						_ = syscall.Kill(server, syscall.SIGKILL)
					}
					if round%3 != 1 {
						g.Kill()
					}
					killed.Store(true)
				}
			})
		}
		if publishers.Wait(); !killed.Load() {
			t.Fatalf("publishes fail before the kill:\n%s", g.Log())
		}
		if awaitEnd(t, server); round%3 != 1 {
			g = gatewaytest.Start(t, env...)
		}
		g.AwaitRecovery()
	}
	for user := int64(1); user <= sent.Load(); user++ {
		var retried int64
		await.True(t, "the retry is accepted", func() bool { retried = publish(g, user); return retried != 0 })
		inbox := g.Backend("GET", fmt.Sprintf("/users/u%d/inbox", user), "").Body
		if first, ok := ids.Load(user); ok && first != retried || strings.Count(inbox, `"message"`) != 1 || !strings.Contains(inbox, fmt.Sprint(`"id":`, retried)) {
			t.Errorf("u%d: first id %v, retry %d, inbox %s", user, first, retried, inbox)
		}
	}
	t.Logf("%d kills, %d of %d publishes accepted at once", *kills, accepted.Load(), sent.Load())
	g.Stop()
}

func TestExplainWithAnInvalidSettingAsksNoOtherGateway(t *testing.T) {
	runtime := "RUNTIME_DIRECTORY=" + t.TempDir()
	gatewaytest.Start(t, settings(t, t.TempDir(), "redis-server", runtime)...)

	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), "explain", "ana")
	cmd.Env = []string{runtime, "REDIS_URL=" + redistest.Start(t).URL(), "HERALD_LOG_RETENTION=soon"}
	out, _ := cmd.CombinedOutput()

	if cmd.ProcessState.ExitCode() != 2 || !bytes.Contains(out, []byte("HERALD_LOG_RETENTION")) {
		t.Errorf("%v, want exit code 2 and the setting:\n%s", cmd.ProcessState, out)
	}
}
