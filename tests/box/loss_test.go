package box

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// dataFile returns the last of a directory's data files whose name ends with suffix.
func dataFile(t *testing.T, dir, suffix string) string {
	t.Helper()

	found, _ := filepath.Glob(filepath.Join(dir, "herald-redis", "appendonlydir", "*"+suffix))
	if len(found) == 0 {
		t.Fatalf("%s has no file *%s", dir, suffix)
	}

	return found[len(found)-1]
}

func halve(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}

	return os.Truncate(path, info.Size()/2)
}

func empty(path string) error { return os.Truncate(path, 0) }

func TestIntegrationLostDataIsRefusedAndBothRemediesWork(t *testing.T) {
	t.Parallel()

	for name, loss := range map[string]struct {
		suffix string
		lose   func(path string) error
	}{
		"emptied commands": {".incr.aof", empty},
		"halved commands":  {".incr.aof", halve},
		"removed commands": {".incr.aof", os.Remove},
		"emptied snapshot": {".base.rdb", empty},
		"removed snapshot": {".base.rdb", os.Remove},
		"halved manifest":  {".manifest", halve},
		"removed manifest": {".manifest", os.Remove},
		"removed store":    {".manifest", func(path string) error { return os.RemoveAll(filepath.Dir(filepath.Dir(path))) }},
	} {
		t.Run(name, func(t *testing.T) {
			dir, file := filepath.Join(t.TempDir(), "it's data"), filepath.Join(t.TempDir(), "herald.rdb")
			env := withMembers(t, dir, 20)
			command(t, env, 0, "Backed up", "backup", file)

			check(t, loss.lose(dataFile(t, dir, loss.suffix)))
			command(t, env, 2, "has lost data", "backup", file)
			command(t, env, 2, "has lost data", "export")
			command(t, env, 1, "has lost data", "doctor")

			advice := command(t, env, 0, "Restored", "restore", file)
			if strings.Contains(advice, "--repair") {
				t.Errorf("incomplete data is offered for a repair that removes:\n%s", advice)
			}
			if strings.Contains(advice, " export --data") {
				shell(t, nil, step(t, advice, printedRepair))
			}
			command(t, env, 0, " 20 memberships", "export")

			check(t, loss.lose(dataFile(t, dir, loss.suffix)))
			code, refusal := gatewaytest.Refused(t, env...)
			if code != 2 || !strings.Contains(refusal, "gateway restore") {
				t.Fatalf("exit code %d: %s", code, refusal)
			}

			shell(t, nil, step(t, refusal, "run `(.*?)`"))
			gatewaytest.Start(t, env...).Stop()
		})
	}
}

func TestARemovedStoreIsNoticedWithoutACleanStop(t *testing.T) {
	dir := t.TempDir()
	env := settings(t, dir, "redis-server")
	g := gatewaytest.Start(t, env...)
	g.Publish("ana", `{}`)
	server := child(t, g)
	g.Kill()
	awaitEnd(t, server)

	check(t, os.RemoveAll(filepath.Join(dir, "herald-redis")))
	if code, out := gatewaytest.Refused(t, env...); code != 2 || !strings.Contains(out, "has lost data") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// killAfter runs the program, and kills it with its server after a while, wherever it may be by then.
func killAfter(t *testing.T, env []string, delay time.Duration, signal syscall.Signal, args ...string) {
	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), args...)
	cmd.Env = env
	check(t, cmd.Start())

	time.Sleep(delay)
	_ = cmd.Process.Signal(signal) // it may have finished
	time.Sleep(delay / 20)
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

func TestIntegrationNoCrashLooksLikeLostData(t *testing.T) {
	t.Parallel()

	dir, files := t.TempDir(), t.TempDir()
	file, export := filepath.Join(files, "herald.rdb"), filepath.Join(files, "export.jsonl")
	env := withMembers(t, dir, 600)
	command(t, env, 0, "Backed up", "backup", file)
	command(t, env, 0, "Exported", "export", export)

	// The server rewrites its files all the time, and the delays are spread over a whole run of a command.
	check(t, os.WriteFile(filepath.Join(dir, "redis.conf"), []byte("auto-aof-rewrite-min-size 1\nauto-aof-rewrite-percentage 1\nhz 100"), 0o600))
	began := time.Now()
	command(t, env, 0, "Restored", "restore", file)
	whole := time.Since(began)

	steps := 2 * *kills
	for i := range steps {
		delay := whole * time.Duration(i+1) / time.Duration(steps)

		for _, args := range [][]string{{"serve"}, {"import", export}, {"restore", file}, {"backup", os.DevNull}} {
			for _, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
				killAfter(t, env, delay, signal, args...)
				command(t, env, 0, " 600 memberships", "export", os.DevNull)
			}
		}
	}
}

func TestIntegrationWhatAnEarlierReleaseDoesIsNoLoss(t *testing.T) {
	t.Parallel()

	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "herald.rdb")
	env := withMembers(t, dir, 20)
	release := gatewaytest.LastRelease(t).Build(t, "cmd/gateway")

	earlier := func(args ...string) {
		cmd := exec.CommandContext(t.Context(), release, args...)
		cmd.Env = env

		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}

		command(t, env, 0, " 20 memberships", "export")
	}

	earlier("backup", file)
	earlier("restore", file) // the files have the same names as before, and are shorter
	earlier("restore", file)

	before := dataFile(t, dir, ".base.rdb")
	check(t, os.WriteFile(filepath.Join(dir, "redis.conf"), []byte("auto-aof-rewrite-min-size 1\nauto-aof-rewrite-percentage 1"), 0o600))
	g := gatewaytest.Launch(t, release, env...)
	await.True(t, "the release has rewritten the files", func() bool {
		_, err := os.Stat(before)
		return err != nil
	})
	g.Stop()

	command(t, env, 0, " 20 memberships", "export")
}

func TestIntegrationBackupAndExportOfAReadOnlyDisk(t *testing.T) {
	disk, files := smallDisk(t), t.TempDir()
	env := withMembers(t, disk, 20)
	check(t, mount("", disk, "", mountAgain|mountReadOnly, ""))

	command(t, env, 0, " 20 memberships", "export", filepath.Join(files, "export.jsonl"))
	command(t, env, 0, "Backed up", "backup", filepath.Join(files, "herald.rdb"))

	elsewhere := settings(t, t.TempDir(), "redis-server")
	command(t, elsewhere, 0, "Restored", "restore", filepath.Join(files, "herald.rdb"))
	command(t, elsewhere, 0, " 20 memberships", "export")
}
