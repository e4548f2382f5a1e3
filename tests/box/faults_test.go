package box

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// faults each cause trouble, check what the gateway says, and follow its advice.
var faults = map[string]func(*site){
	"disk fills while running": diskFillsWhileRunning,
	"disk full at the start":   diskFullAtTheStart,
	"memory full":              memoryFull,
	"no inodes":                noInodes,
	"zeros at the end":         zerosAtTheEnd,
	"garbage at the end":       garbageAtTheEnd,
	"killed child":             killedChild,
	"wrong setting":            wrongSetting,
	"files deleted":            filesDeleted,
	"persistence turned off":   persistenceTurnedOff,
}

func TestIntegrationFaults(t *testing.T) {
	redistest.EachVersion(t, func(t *testing.T, program string) {
		t.Parallel()

		t.Run("with its log", func(t *testing.T) { runFaults(t, program, faults) })
		t.Run("without its log", func(t *testing.T) { runFaults(t, wrap(t, program, "exec >/dev/null 2>&1"), faults) })
	})
}

// wrap returns a script that runs a line of shell before it starts a server.
func wrap(t *testing.T, program, line string) string {
	path := filepath.Join(t.TempDir(), filepath.Base(program))
	script := fmt.Sprintf("#!/bin/sh\nif [ \"$1\" != --version ]; then %s; fi\nexec '%s' \"$@\"\n", line, program)

	// A process that another test is starting would inherit the open file, which then cannot be run.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	check(t, os.WriteFile(path, []byte(script), 0o700))

	server, err := filepath.EvalSymlinks(program)
	check(t, err)
	checker := strings.Replace(filepath.Base(program), "server", "check-aof", 1)
	check(t, os.Symlink(filepath.Join(filepath.Dir(server), checker), filepath.Join(filepath.Dir(path), checker)))
	return path
}

const diskIsFull = "disk of the data directory is full"

func diskFillsWhileRunning(s *site) {
	disk := s.useSmallDisk()
	s.start()
	server := child(s.t, s.g)

	// The gateway must not see it coming, so that the server's write is the one that fails.
	s.g.Pause()
	fill(s.t, disk, 0)
	if err := s.redis("SET", "large", strings.Repeat("x", 10_000)); err == nil {
		s.t.Fatal("the full disk took a write")
	}
	awaitEnd(s.t, server)
	s.g.Continue()

	s.expectOutage("disk_full", diskIsFull, "free some space")
	check(s.t, os.Remove(filepath.Join(disk, "filler")))
}

func diskFullAtTheStart(s *site) {
	disk := s.useSmallDisk()
	s.start()
	s.g.Stop()
	s.appendToLastPart("*3\r\n$3\r\nSE")
	fill(s.t, disk, 0)

	s.launch()
	s.expectOutage("disk_full", diskIsFull, "free some space")
	check(s.t, os.Remove(filepath.Join(disk, "filler")))
}

func diskFullAtTheFirstStart(s *site) {
	disk := s.useSmallDisk()
	fill(s.t, disk, 0)

	s.launch()
	s.expectOutage("disk_full", diskIsFull, "free some space")
	check(s.t, os.Remove(filepath.Join(disk, "filler")))
}

func lowDiskAfterMoreMemory(s *site) {
	disk := s.useSmallDisk()
	s.start()
	check(s.t, s.redis("CONFIG", "SET", "maxmemory", "123456789"))

	const expectLimit = `return assert(redis.call('INFO', 'memory'):find('maxmemory:' .. ARGV[1] .. '%s'), 'another limit')`

	fill(s.t, disk, 200<<10)
	await.True(s.t, "the server rejects new data", func() bool { return s.redis("EVAL", expectLimit, 0, 1) == nil })

	check(s.t, os.Remove(filepath.Join(disk, "filler")))
	s.awaitService()
	check(s.t, s.redis("EVAL", expectLimit, 0, 123456789))
}

func noInodes(s *site) {
	disk := s.useSmallDisk()
	check(s.t, mount("", disk, "", mountAgain, "nr_inodes=64"))
	s.start()
	s.g.Stop()

	filler := filepath.Join(disk, "filler")
	for i := range 64 {
		_ = os.MkdirAll(filepath.Join(filler, fmt.Sprint(i)), 0o700) // the last ones fail
	}

	s.launch()
	s.expectOutage("disk_full", diskIsFull, "df -i")
	check(s.t, os.RemoveAll(filler))
}

func memoryFull(s *site) {
	check(s.t, os.Mkdir(s.dir, 0o700))
	s.configure("maxmemory 6mb\n")
	s.start()

	large := `{"userId":"hoarder","message":{"text":"` + strings.Repeat("x", 15_000) + `"}}`
	response := s.g.Backend("POST", "/notify", large)
	for response.Status == http.StatusOK {
		response = s.g.Backend("POST", "/notify", large)
	}
	if response.Status != http.StatusServiceUnavailable || !strings.Contains(response.Body, "memory") {
		s.t.Fatalf("a publish: %d %s", response.Status, response.Body)
	}

	// Redis frees its clients' buffers, so it stays full only while more arrives.
	await.True(s.t, "/health has the cause and advice", func() bool {
		s.g.Backend("POST", "/notify", large)
		health := s.g.Do("GET", "/health", "").Body
		return strings.Contains(health, `"status":"memory_full"`) && strings.Contains(health, "HERALD_LOG_LENGTH")
	})

	s.g.Stop()
	s.env = []string{"HERALD_LOG_LENGTH=10"}
	s.launch()

	// More than a restart alone makes room for.
	for i := range 60 {
		body := strings.Replace(large, "hoarder", fmt.Sprint("other", i), 1)
		await.True(s.t, "there is room", func() bool { return s.g.Backend("POST", "/notify", body).Status == http.StatusOK })
	}
}

func zerosAtTheEnd(s *site) {
	s.start()
	s.g.Stop()
	s.appendToLastPart(strings.Repeat("\x00", 512))
	s.launch()
}

func garbageAtTheEnd(s *site) {
	const garbage = "\x93 a block of another file\n"

	s.start()
	s.g.Stop()
	s.appendToLastPart(garbage)

	s.runAdvice(s.expectRefusal("is damaged after byte"))

	copies, _ := filepath.Glob(filepath.Join(s.dir, "before-repair-*", "*.incr.aof"))
	if len(copies) != 1 {
		s.t.Fatalf("copies: %q", copies)
	}
	if saved, _ := os.ReadFile(copies[0]); !strings.HasSuffix(string(saved), garbage) {
		s.t.Error("the copy is not from before the repair")
	}
	s.launch()
}

// runAdvice runs the shell command that a message quotes, and confirms its question.
func (s *site) runAdvice(message string) {
	quoted := regexp.MustCompile("`([^`]+)`").FindStringSubmatch(message)
	if quoted == nil {
		s.t.Fatalf("no command in %s", message)
	}

	cmd := exec.Command("sh", "-c", quoted[1])
	cmd.Stdin = strings.NewReader("y\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", quoted[1], err, out)
	}
}

func killedChild(s *site) {
	s.start()
	s.killChild()
	s.awaitLog("will be restarted")
}

func wrongSetting(s *site) {
	s.start()
	s.g.Stop()

	s.configure("hz 20\nmaxmemory lots\ntimeout 0\n")
	s.expectRefusal("redis.conf, line 2: ")

	s.configure("hz 20\ntimeout 0\n")
	s.launch()
}

func filesDeleted(s *site) {
	s.start()

	// The gateway answers a deletion with a rewrite, whose new files would make RemoveAll fail.
	s.g.Pause()
	check(s.t, os.RemoveAll(filepath.Dir(s.lastPart())))
	s.g.Continue()

	s.publish()
	s.awaitLog("leave the gateway running")
}

func persistenceTurnedOff(s *site) {
	s.start()
	check(s.t, s.redis("CONFIG", "SET", "appendonly", "no", "appendfsync", "no"))
	s.publish()
	s.awaitLog("leave the gateway running")
	s.awaitLog(`"setting":"appendfsync"`)
}

func unknownCause(s *site) {
	s.start()
	s.g.Stop()
	s.configure("hz 20\n")

	broken := s.t.TempDir()
	s.program = wrap(s.t, s.program, fmt.Sprintf("[ ! -e '%s' ] || { echo 'Bad file format reading the append only file'; exit 1; }", broken))
	s.launch()

	s.expectOutage("restarting", "the gateway's log has the cause", "Bad file format")
	await.True(s.t, "a retry", func() bool { return strings.Count(s.g.Log(), "will be restarted") > 1 })
	check(s.t, os.Remove(broken))
}

func wrongPermissions(s *site) {
	const nobody = 65534

	if os.Geteuid() != 0 || !strings.HasPrefix(s.program, "/usr/") {
		s.t.Skip("needs root, and a server that other users can run")
	}
	s.env = []string{"PATH=" + filepath.Dir(s.program)}
	check(s.t, os.Mkdir(s.dir, 0o700))
	check(s.t, os.Chown(s.dir, nobody, nobody))
	s.start()
	s.g.Stop()

	check(s.t, os.Chown(s.lastPart(), 0, 0))
	s.runAdvice(s.expectRefusal("lacks permission"))
	s.launch()
}

// These do not depend on the server's version.
func TestIntegrationFaultsOfTheDirectory(t *testing.T) {
	runFaults(t, redistest.Require(t, "redis-server"), map[string]func(*site){
		"disk full at the first start": diskFullAtTheFirstStart,
		"low disk after more memory":   lowDiskAfterMoreMemory,
		"unknown cause":                unknownCause,
		"wrong permissions":            wrongPermissions,
		"renamed":                      renamed,
		"replaced":                     replaced,
		"removed":                      removed,
		"unmounted":                    unmounted,
		"read-only":                    readOnly,
		"file truncated before a stop": truncatedBeforeAStop,
		"socket deleted":               socketDeleted,
		"lock file deleted":            lockFileDeleted,
		"ordinary rewrites":            ordinaryRewrites,
	})
}

// expectMissing checks that not even the first write is accepted.
func (s *site) expectMissing(advice string) {
	if response := s.publish(); response.Status != http.StatusServiceUnavailable {
		s.t.Errorf("the first publish: %d %s", response.Status, response.Body)
	}
	s.expectOutage("missing", "the data directory has been removed", advice)
}

func renamed(s *site) {
	s.start()
	check(s.t, os.Rename(s.dir, s.dir+".old"))
	s.expectMissing("put the directory back")
	check(s.t, os.Rename(s.dir+".old", s.dir))
}

func replaced(s *site) {
	s.start()
	check(s.t, os.Rename(s.dir, s.dir+".old"))
	check(s.t, exec.Command("cp", "-a", s.dir+".old", s.dir).Run())
	s.expectMissing("restart the gateway")

	s.killChild()
	s.awaitLog("will be restarted")
	s.expectMissing("restart the gateway")

	s.g.Stop()
	s.launch()
}

func removed(s *site) {
	s.start()
	backup := filepath.Join(s.t.TempDir(), "backup.rdb")
	command(s.t, s.settings(), 0, "", "backup", backup)

	check(s.t, os.RemoveAll(s.dir))
	s.expectMissing("stop the gateway and restore a backup")

	s.g.Stop()
	command(s.t, s.settings(), 0, "Restored", "restore", backup)
	s.launch()
}

// mountAt shows a directory at another path too, until the test ends.
func mountAt(t *testing.T, dir, path string) {
	check(t, mount(dir, path, "", mountBind, ""))
	t.Cleanup(func() { _ = unmount(path) }) // unless the test has
}

func unmounted(s *site) {
	disk := smallDisk(s.t)
	s.dir = s.t.TempDir()
	mountAt(s.t, disk, s.dir)
	s.start()

	check(s.t, unmount(s.dir))
	s.expectMissing("put the directory back")
	mountAt(s.t, disk, s.dir)
}

func readOnly(s *site) {
	s.useSmallDisk()
	s.start()

	// Only the kernel can make a file that is open read-only. The server then exits.
	mountAt(s.t, s.dir, s.dir)
	check(s.t, mount("", s.dir, "", mountAgain|mountBind|mountReadOnly, ""))
	s.killChild()

	s.expectOutage("unwritable", "read-only", "make the file system writable")
	check(s.t, mount("", s.dir, "", mountAgain|mountBind, ""))
}

func truncatedBeforeAStop(s *site) {
	s.start()
	check(s.t, os.Truncate(s.lastPart(), 0))
	s.g.Stop()
	s.launch()
}

func socketDeleted(s *site) {
	s.start()
	check(s.t, os.Remove(filepath.Join(s.dir, "herald-redis", "redis.sock")))
	await.True(s.t, "the socket is back", func() bool { return s.redis("PING") == nil })
}

func lockFileDeleted(s *site) {
	s.start()
	check(s.t, os.Remove(filepath.Join(s.dir, "herald.lock")))
	command(s.t, s.settings(), 0, "", "backup", filepath.Join(s.t.TempDir(), "backup.rdb"))
}

func ordinaryRewrites(s *site) {
	s.start()

	for !strings.Contains(s.lastPart(), ".9.") {
		_ = s.redis("BGREWRITEAOF") // fails while one is running
		if response := s.publish(); response.Status != http.StatusOK {
			s.t.Fatalf("during a rewrite: %d %s", response.Status, response.Body)
		}
	}
}
