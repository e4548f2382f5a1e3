package box

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// open returns a Dir whose PATH has only these programs.
func open(t *testing.T, path string, programs ...string) *Dir {
	t.Helper()
	bin := t.TempDir()
	for _, name := range programs {
		check(os.Symlink(redistest.Require(t, name), filepath.Join(bin, filepath.Base(name))))
	}
	return must(Open(path, Options{Getenv: func(name string) string { return map[string]string{"PATH": bin}[name] }}))
}

// eachServer runs a test on a new directory with Redis, and in a TestIntegration… with each version.
func eachServer(t *testing.T, test func(*testing.T, *Dir)) {
	with := func(t *testing.T, program string) { test(t, open(t, t.TempDir(), program)) }

	if strings.HasPrefix(t.Name(), "TestIntegration") {
		redistest.EachVersion(t, with)
	} else {
		with(t, "redis-server")
	}
}

func TestIntegrationEachVersion(t *testing.T) {
	t.Run("cut off", TestACutOffRecordIsRemovedWithItsTransaction)
	t.Run("damage", TestDamagedDataIsRefusedUntouched)
	t.Run("overrides", TestOverrides)
	t.Run("snapshots", TestSnapshotsWaitForARewriteAndForEachOther)
}

// run starts a server, runs commands, stops it, and returns the last reply.
func run(t *testing.T, d *Dir, commands ...string) (reply string) {
	t.Helper()
	s, err := d.Reach(t.Context(), "test", true)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, command := range commands {
		reply = must(ask(s.Address, strings.Fields(command)...))
	}
	return reply
}

func supervise(t *testing.T, d *Dir) *Server {
	l := must(d.Lock(t.Context(), Serve))
	t.Cleanup(l.Close)
	s := must(l.Supervise(t.Context()))
	t.Cleanup(s.Close)
	awaitPhase(t, s, Ready)
	return s
}

func awaitPhase(t *testing.T, s *Server, p Phase) {
	t.Helper()
	await.True(t, string(p), func() bool { return s.State().Phase == p })
}

// pid is 0 while the server is down.
func pid(s *Server) (n int) {
	info, _ := ask(s.Address, "INFO", "server")
	_, rest, _ := strings.Cut(info, "process_id:")
	_, _ = fmt.Sscan(rest, &n)
	return n
}

// refused checks that a gateway does not start, says all of want, and changes no file.
func refused(t *testing.T, d *Dir, want ...string) {
	t.Helper()
	before := contents(d.Path)
	l := must(d.Lock(t.Context(), Serve))
	s, err := l.Supervise(t.Context())
	if err == nil {
		select {
		case err = <-s.Failed():
		case <-s.ready:
		}
		s.Close()
	}
	l.Close()
	if _, ok := errors.AsType[*RefusedError](err); !ok {
		t.Fatalf("not refused: %v", err)
	}
	for _, text := range want {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%v\n\tlacks %q", err, text)
		}
	}
	if after := contents(d.Path); !maps.Equal(before, after) {
		t.Errorf("the files have changed from\n%q to\n%q", before, after)
	}
}

func contents(dir string) map[string]string {
	files := map[string]string{}
	check(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files[path] = string(must(os.ReadFile(path)))
		}
		return err
	}))
	return files
}

func write(path, text string) { check(os.WriteFile(path, []byte(text), 0o700)) }

func TestAnyPathWorks(t *testing.T) {
	redistest.Require(t, "redis-server")
	base := t.TempDir()
	t.Chdir(base)
	check(os.Mkdir("target", 0o755))
	check(os.Symlink("target", "link"))
	write("target/notes.txt", "foreign")
	for _, path := range []string{"a \"b\" 'c'\nport 1\\é*", "link", filepath.Join(base, strings.Repeat("long", 50), strings.Repeat("er", 50))} {
		d := open(t, path, "redis-server")
		if _, err := d.Reach(t.Context(), "export", false); !errors.Is(err, ErrNoData) {
			t.Errorf("%q without data: %v", path, err)
		} else if _, err := os.Stat(path); err == nil && path != "link" {
			t.Errorf("%q was created", path)
		}
		run(t, d, "SET k v")
		check(os.Chmod(d.Store(), 0o755))
		supervise(t, d)
		joined := must(d.Reach(t.Context(), "export", false))
		link, release, err := linkTo(d.Socket())
		check(err)
		if must(ask(joined.Address, "GET", "k")) != "v" || must(ask(link, "GET", "k")) != "v" || joined.Holder.PID != os.Getpid() {
			t.Errorf("%q: the data or the holder %v is wrong", path, joined.Holder)
		}
		if mode := must(os.Stat(filepath.Dir(d.Socket()))).Mode().Perm(); mode != 0o700 || !strings.Contains(must(ask(link, "INFO", "server")), "tcp_port:0\r") {
			t.Errorf("%q: mode %v, or it has a port", path, mode)
		}
		joined.Close()
		release()
	}
	check(os.Symlink("unmounted", "dangling"))
	for path, want := range map[string]string{"dangling": "does not exist", "target/notes.txt": "not a directory"} {
		if _, err := Open(path, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestASecondGatewayIsRefusedByName(t *testing.T) {
	d := open(t, t.TempDir())
	l := must(d.Lock(t.Context(), Serve))
	defer l.Close()
	l.Listens("127.0.0.1:3000", "")
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	want := fmt.Sprintf("%s is in use by another gateway, which listens on 127.0.0.1:3000 (pid %d", d.Path, os.Getpid())
	if _, err := d.Lock(ended, Serve); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v", err)
	}
	check(os.Remove(d.lockPath()))
	if _, err := d.Lock(ended, Serve); err == nil {
		t.Error("deleting the file has ended the lock")
	}
}

func TestAnOrphanIsEndedAndABystanderIsNot(t *testing.T) {
	d := open(t, t.TempDir(), "redis-server")
	run(t, d, "SET k v")
	sleep := func(store *os.File, dir string) *exec.Cmd {
		defer store.Close()
		cmd := exec.Command("sleep", "600")
		cmd.Dir, cmd.ExtraFiles = dir, []*os.File{store}
		check(cmd.Start())
		t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		return cmd
	}
	spared := func(who string, cmd *exec.Cmd) {
		check(cmd.Process.Signal(syscall.SIGTERM))
		if err := cmd.Wait(); !strings.Contains(fmt.Sprint(err), "terminated") {
			t.Errorf("%s: %v", who, err)
		}
	}
	script := sleep(must(openLocked(d.Store(), os.O_RDONLY)), d.Path) // as under flock(1)
	killHolders(d.Store())
	spared("a script with the lock", script)

	fork, bystander := sleep(must(openLocked(d.Store(), os.O_RDONLY)), d.Store()), sleep(must(os.Open(d.Store())), d.Store())
	write(d.lockPath(), fmt.Sprintf(`{"command":"serve","pid":%d}`, bystander.Process.Pid))
	write(filepath.Join(d.Store(), "temp-rewriteaof-1.aof"), "half")
	if got := run(t, d, "GET k"); got != "v" || fork.Wait() == nil || len(d.leftovers()) > 0 {
		t.Errorf("k is %q, leftovers %q", got, d.leftovers())
	}
	spared("the bystander", bystander)
}

func TestAChildThatDiesIsRestarted(t *testing.T) {
	s := supervise(t, open(t, t.TempDir(), "redis-server"))
	for i, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		must(ask(s.Address, "INCR", "n"))
		var old int
		await.True(t, "a pid", func() bool { old = pid(s); return old != 0 })
		if must(syscall.Getpgid(old)) != old {
			t.Error("the child is in the gateway's process group")
		}
		check(syscall.Kill(old, signal))
		await.True(t, "another child has the data", func() bool {
			now := pid(s)
			n, _ := ask(s.Address, "GET", "n")
			return now != 0 && now != old && n == strconv.Itoa(i+1)
		})
	}
}

const (
	multi = "*1\r\n$5\r\nMULTI\r\n"
	set   = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$4\r\nlost\r\n"
)

func appendTo(path, text string) { write(path, string(must(os.ReadFile(path)))+text) }

func TestACutOffRecordIsRemovedWithItsTransaction(t *testing.T) {
	eachServer(t, func(t *testing.T, d *Dir) {
		run(t, d, "SET k v")
		for i, tail := range []string{set[:20], multi + set, multi + set + set[:20], set[:9] + strings.Repeat("\x00", 4096)} {
			appendTo(d.parts()[1], tail)
			run(t, d, "APPEND k +")
			if got, want := run(t, d, "GET k"), "v"+strings.Repeat("+", i+1); got != want {
				t.Fatalf("after %.60q: k is %q, want %q", tail, got, want)
			}
		}
	})
}

func FuzzWholeRecords(f *testing.F) {
	f.Add(multi + set + set[:20])
	f.Fuzz(func(t *testing.T, text string) {
		whole, err := wholeRecords(strings.NewReader(text), int64(len(text)), map[string]bool{})
		if again, _ := wholeRecords(strings.NewReader(text), whole, map[string]bool{}); err == nil && again != whole {
			t.Errorf("%d bytes are whole, and %d of those", whole, again)
		}
	})
}

func TestEveryCutLeavesTheRecordsBeforeIt(t *testing.T) {
	first := "#TS:1\r\n" + set
	file := first + multi + set + "*1\r\n$4\r\nexec\r\n"
	for size := len(first); size < len(file); size++ {
		if whole, err := wholeRecords(strings.NewReader(file), int64(size), map[string]bool{}); err != nil || whole != int64(len(first)) {
			t.Errorf("%q: %d, %v", file[:size], whole, err)
		}
	}
}

func TestDamagedDataIsRefusedUntouched(t *testing.T) {
	for name, damage := range map[string]func(d *Dir){
		"a newer format": func(d *Dir) {
			write(d.parts()[0], "REDIS0079"+string(must(os.ReadFile(d.parts()[0]))[9:]))
			appendTo(d.parts()[1], set[:20])
			write(filepath.Join(d.Store(), "temp-1.rdb"), "half")
		},
		"a newer command":        func(d *Dir) { appendTo(d.parts()[1], "*1\r\n$6\r\nFUTURE\r\n"+set[:20]) },
		"garbage in the middle":  func(d *Dir) { appendTo(d.parts()[1], "garbage\r\n"+set) },
		"a length in the middle": func(d *Dir) { appendTo(d.parts()[1], strings.Replace(set, "$4", "$400", 1)+set) },
		"a garbled manifest":     func(d *Dir) { appendTo(d.manifestPath(), "garbage\n") },
		"a truncated snapshot":   func(d *Dir) { check(os.Truncate(d.parts()[0], 60)) },
		"a missing part":         func(d *Dir) { check(os.Remove(d.parts()[0])) },
		"a missing manifest":     func(d *Dir) { check(os.Remove(filepath.Join(d.Store(), logDir, manifestName))) },
	} {
		t.Run(name, func(t *testing.T) {
			eachServer(t, func(t *testing.T, d *Dir) {
				run(t, d, "SET k v")
				damage(d)
				refused(t, d, d.Path, "restore a backup")
			})
		})
	}
}

func TestFilesOfAnotherRedisAreRefused(t *testing.T) {
	for _, name := range []string{"dump.rdb", logDir, singleLog} {
		d := open(t, t.TempDir())
		write(filepath.Join(d.Path, name), "REDIS0010")
		refused(t, d, name, "gateway restore")
	}
}

func TestIntegrationTheProgramThatWroteTheDataIsKept(t *testing.T) {
	both, ofRedis, ofValkey := []string{"redis-server", "valkey-server"}, t.TempDir(), t.TempDir()
	run(t, open(t, ofRedis, "redis-server"))
	run(t, open(t, ofValkey, both...), "SET k v")
	for path, want := range map[string]string{ofRedis: redis, ofValkey: valkey} {
		if got := must(open(t, path, both...).program(t.Context())); got.product != want {
			t.Errorf("%s for the data of %s", got, want)
		}
	}
	refused(t, open(t, ofValkey, "redis-server"), "which Valkey", "nothing was changed")
}

func TestAMissingOrOldProgram(t *testing.T) {
	redistest.Require(t, "sh")
	d := open(t, t.TempDir())
	refused(t, d, "neither valkey-server nor redis-server", "install")
	old := filepath.Join(d.o.Getenv("PATH"), "redis-server")
	write(old, "#!/bin/sh\necho Redis server v=6.0.16 sha=00000000:0\n")
	refused(t, d, "Redis 6.0.16", "7.0 or later")
	for osRelease, want := range map[string]string{
		"ID=pop\nID_LIKE=\"ubuntu debian\"": "apt install", "VERSION_ID=9\nID=\"rocky\"\nID_LIKE=\"rhel centos\"": "dnf install", "ID=alpine": "apk add", "": "package manager",
		"ID=ubuntu\nVERSION_CODENAME=jammy": "packages.redis.io", "ID=linuxmint\nUBUNTU_CODENAME=jammy": "packages.redis.io",
		"ID=ubuntu\nVERSION_CODENAME=noble": "apt install", "ID=rhel\nPLATFORM_ID=\"platform:el8\"": "EPEL",
	} {
		if got := installAdvice("linux", osRelease); !strings.Contains(got, want) {
			t.Errorf("%q: %s", osRelease, got)
		}
	}
}

func TestOverrides(t *testing.T) {
	eachServer(t, func(t *testing.T, d *Dir) {
		for line, want := range map[string]string{
			"DIR /tmp": "DIR cannot be changed", "daemonize yes": "supervises", "port\t6379": "private socket", "include other.conf": "load others",
			`"port" 1`: "a name, a space", "maxmemory=1gb": "a name, a space", "maxmemory lots": "maxmemory lots", "maxmemroy 1gb": "maxmemroy",
		} {
			write(d.overridePath(), "# comment\n\n"+line+"\nhz 10")
			refused(t, d, "redis.conf, line 3: ", want)
		}
		write(d.overridePath(), "\ufeff# memory\r\n  MaxMemory\t64mb # enough\r\nappendfsync everysec")
		if !strings.Contains(run(t, d, "INFO memory"), "maxmemory:67108864\r") || len(d.warnings(must(d.overrides()))) != 1 {
			t.Error("maxmemory is not applied, or appendfsync has no warning")
		}
	})
}

const nobody = 65534

// ofNobody returns a directory of another user.
func ofNobody(t *testing.T) *Dir {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	program := redistest.Require(t, "redis-server")
	if !strings.HasPrefix(program, "/usr/") {
		t.Skip("other users may be unable to run " + program)
	}
	d := must(Open(t.TempDir(), Options{Getenv: func(string) string { return filepath.Dir(program) }}))
	check(os.Chown(d.Path, nobody, nobody))
	return d
}

func checkOwner(t *testing.T, d *Dir) {
	check(filepath.Walk(d.Path, func(path string, info fs.FileInfo, err error) error {
		if err == nil && ownerOf(info).uid != nobody {
			t.Errorf("%s belongs to %v", path, ownerOf(info))
		}
		return err
	}))
}

func TestRootRunsTheServerAsTheOwner(t *testing.T) {
	d := ofNobody(t)
	run(t, d, "SET k v")
	checkOwner(t, d)
}
