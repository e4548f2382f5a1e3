package release

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// storage is how the data of a play gets from its first gateway to the second.
type storage int

const (
	sharedRedis   storage = iota
	dataDirectory         // the second gateway opens the directory of the first
	backupFile            // the first program writes a backup, and the second restores it into a new directory
)

// scenesWithMoreNodes cannot play on a data directory, which has one gateway.
var scenesWithMoreNodes = []string{"pausing", "login", "queues", "failing", "backpressure", "held", "withdrawn", "remembering", "shortening", "disbanded", "stopped", "reserve"}

// dataSettings replace REDIS_URL with a data directory. Every release finds the same server program.
func dataSettings(t *testing.T, dir string) []string {
	t.Helper()

	bin := t.TempDir()
	if err := os.Symlink(redistest.Require(t, "redis-server"), filepath.Join(bin, "redis-server")); err != nil {
		t.Fatal(err)
	}

	return []string{"REDIS_URL=", "HERALD_DATA=" + dir, "PATH=" + bin, gatewaytest.PatientWithRedis}
}

// useNewDataDirectory gives the following gateways and commands a directory that does not exist yet, and returns it.
func (s *stage) useNewDataDirectory(t *testing.T) string {
	parent, err := os.MkdirTemp("", "herald") // t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(parent) })

	dir := filepath.Join(parent, "data")
	s.settings = append(settings(s.release, "", s.backend), dataSettings(t, dir)...)

	// The scenes wait with this client until the release has stored what they need. The path is the release's.
	client := redis.NewClient(&redis.Options{Network: "unix", Addr: filepath.Join(dir, "herald-redis/redis.sock"), ReadTimeout: patience})
	t.Cleanup(func() { _ = client.Close() })
	s.redis = client

	return dir
}

// backUpAndRestore moves the data to a new directory through a backup file. No gateway may be running.
func (s *stage) backUpAndRestore(t *testing.T, writer, reader string) {
	file := filepath.Join(t.TempDir(), "herald.rdb")

	s.command(t, writer, "backup", file)

	s.compareCounts(t, file, reader)

	s.useNewDataDirectory(t)
	s.restore(t, reader, file)
}

// restore restores a backup without pausing sending.
func (s *stage) restore(t *testing.T, program, file string) {
	t.Helper()

	s.command(t, program, "restore", file, "--resume")
}

// command runs a command that must succeed.
func (s *stage) command(t *testing.T, program string, args ...string) {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = append(slices.Clip(s.settings), gatewaytest.PatientWithRedis)
	output(t, cmd)
}

// compareCounts has a program back up the same data over a copy of the other program's backup. It must count the
// same, and accept the earlier counts: otherwise it would keep the earlier file.
func (s *stage) compareCounts(t *testing.T, file, program string) {
	t.Helper()

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Dir(file))); err != nil {
		t.Fatal(err)
	}
	s.command(t, program, "backup", filepath.Join(dir, filepath.Base(file)))

	if kept, _ := fs.Glob(os.DirFS(dir), filepath.Base(file)+".*"); len(kept) > 0 {
		t.Errorf("the backup has not accepted the earlier counts, and keeps %s", kept)
	}

	counts := func(dir string) map[string]any {
		contents, _ := decode(readFile(t, dir, "."+filepath.Base(file)+".counts")).(map[string]any)
		byCategory, _ := contents["counts"].(map[string]any)
		if byCategory["log"] == nil {
			t.Fatalf("the backup counts no notifications: %s", brief(contents))
		}

		return byCategory
	}

	old, today := counts(filepath.Dir(file)), counts(dir)
	if program != gatewaytest.Build(t) {
		old, today = today, old
	}
	requireAll(t, "the counts of a backup", old, today)
}

// playDataCommands is the scene about what an operator's scripts see of a data directory.
func playDataCommands(p *player) func() {
	usual := p.settings
	defer func() { p.settings = usual }()

	p.settings = slices.Concat(usual, dataSettings(p.t, filepath.Join(p.t.TempDir(), "data")))
	file := filepath.Join(p.t.TempDir(), "herald.rdb")
	p.record("backup of no data", p.run("backup", file)["exit code"])

	stop := p.with()
	p.publish("before the backup")
	health, _ := decode(p.awaitText("/health", `"data":{"status":"ok"`)).(map[string]any)
	p.record("health", health["data"])
	p.record("backup", p.run("backup", file)["exit code"])

	p.metrics("herald_data_disk_free_bytes", "herald_data_size_bytes")

	piped, _ := p.run("backup", "-")["output"].(string)
	writeFile(p.t, file+".piped", piped)

	p.publish("after the backup")
	p.record("restore beside a gateway", p.run("restore", file)["exit code"])
	stop()

	p.record("restore of no backup", p.run("restore", os.DevNull)["exit code"])
	p.record("restore of standard output", p.run("restore", file+".piped")["exit code"])

	defer p.with()()
	p.await("restored", "/users/$user/inbox", "before the backup")

	return nil
}
