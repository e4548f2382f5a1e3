package box

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"herald/internal/redis/box"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	check(t, err)
	return paths
}

func TestIntegrationBackupNoticesLostContacts(t *testing.T) {
	redistest.EachVersion(t, func(t *testing.T, program string) {
		env := settings(t, t.TempDir(), program)
		file := filepath.Join(t.TempDir(), "herald.rdb")
		g := gatewaytest.Start(t, env...)

		const users = "abcdefghijkl"
		for _, user := range users {
			g.Publish(string(user), `{"title":"First"}`)
			g.Publish(string(user), `{"title":"Second"}`)
			backend(t, g, "PUT", "/users/"+string(user)+"/contact", `{"email":"user@example.com"}`)
		}
		command(t, env, 0, "24 notifications in 12 inboxes", "backup", file)

		for _, user := range users {
			backend(t, g, "DELETE", "/users/"+string(user)+"/contact", "")
		}
		command(t, env, 0, "contacts (12 before, 0 now), so the earlier file is kept", "backup", file)
	})
}

func TestIntegrationRestoreFindsTheDatabase(t *testing.T) {
	redistest.EachVersion(t, restoreAnotherRedis)
}

func TestAnEarlierBackupWithoutCountsIsKeptOnce(t *testing.T) {
	env := withMembers(t, t.TempDir(), 20)
	other := filepath.Join(t.TempDir(), "other.rdb")
	command(t, withMembers(t, t.TempDir(), 21), 0, "Backed up", "backup", other)

	for name, spoil := range map[string]func(file, counts string) error{
		"missing":         func(_, counts string) error { return os.Remove(counts) },
		"truncated":       func(_, counts string) error { return os.Truncate(counts, 20) },
		"of another file": func(file, _ string) error { return os.Rename(other, file) },
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "herald.rdb")
		command(t, env, 0, "Backed up", "backup", file)
		check(t, spoil(file, filepath.Join(dir, ".herald.rdb.counts")))
		earlier := bytesOf(t, file)

		command(t, env, 0, "no counts of the earlier backup", "backup", file)
		command(t, env, 0, "Backed up", "backup", file)

		kept := glob(t, file+".*")
		if len(kept) != 1 || !bytes.Equal(bytesOf(t, kept[0]), earlier) {
			t.Errorf("the counts are %s: kept %q", name, kept)
		}
	}
}

func TestAKilledBackupIsNotRecordedAndTheNextCleansUp(t *testing.T) {
	dir, files := t.TempDir(), t.TempDir()
	env := withMembers(t, dir, 600)
	conf := filepath.Join(dir, "redis.conf")
	check(t, os.WriteFile(conf, []byte("rdb-key-save-delay 900000"), 0o600))

	partial := filepath.Join(files, "*.partial-*")
	interrupt(t, env, syscall.SIGKILL, partial, "backup", filepath.Join(files, "monday.rdb"))
	if last := box.LastBackup(dir); !last.IsZero() {
		t.Errorf("a backup is recorded at %v", last)
	}

	file := filepath.Join(files, "tuesday.rdb")
	foreign := filepath.Join(files, "download.partial-1")
	check(t, os.WriteFile(foreign, nil, 0o600))
	check(t, os.Remove(conf))
	command(t, env, 0, "Backed up", "backup", file)

	if left := glob(t, partial); !slices.Equal(left, []string{foreign}) {
		t.Errorf("left %q, want only another program's file", left)
	}
	if last := box.LastBackup(dir); time.Since(last) > time.Hour {
		t.Errorf("the last backup is recorded at %v", last)
	}
}

func TestADiscardedBackupIsNotRecorded(t *testing.T) {
	dir := t.TempDir()
	env := withMembers(t, dir, 20)

	command(t, env, 0, "does not count as the last backup", "backup", os.DevNull)

	redirected := exec.CommandContext(t.Context(), gatewaytest.Build(t), "backup", "-") // without Stdout, that is the null device
	redirected.Env = append(slices.Clip(env), gatewaytest.PatientWithRedis, "RUNTIME_DIRECTORY="+t.TempDir())
	check(t, redirected.Run())

	if last := box.LastBackup(dir); !last.IsZero() {
		t.Errorf("a backup is recorded at %v", last)
	}
}

func TestBackupRemovesTheCountsOfDeletedBackups(t *testing.T) {
	env := withMembers(t, t.TempDir(), 20)
	dir := t.TempDir()
	monday := filepath.Join(dir, "monday.rdb")
	command(t, env, 0, "Backed up", "backup", monday)
	command(t, env, 0, "Backed up", "backup", filepath.Join(dir, "tuesday.rdb"))

	check(t, os.Remove(monday))
	check(t, os.WriteFile(filepath.Join(dir, ".foreign.counts"), []byte(`{"counts":{"words":1}}`), 0o600))
	command(t, env, 0, "Backed up", "backup", filepath.Join(dir, "wednesday.rdb"))

	want := []string{dir + "/.foreign.counts", dir + "/.tuesday.rdb.counts", dir + "/.wednesday.rdb.counts"}
	if left := glob(t, dir+"/.*.counts"); !slices.Equal(left, want) {
		t.Errorf("left %q, want %q", left, want)
	}
}
