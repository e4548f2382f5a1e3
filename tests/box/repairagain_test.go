package box

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// withLateMute returns the settings of a stopped gateway, and a backup from before ana muted the kind "sale".
func withLateMute(t *testing.T, dir string) (env []string, file string) {
	env, file = settings(t, dir, "redis-server"), filepath.Join(t.TempDir(), "herald.rdb")

	g := gatewaytest.Start(t, env...)
	g.Publish("ana", `{}`)
	command(t, env, 0, "Backed up", "backup", file)
	backend(t, g, "PUT", "/users/ana/preferences", `{"muted":["sale"]}`)
	g.Stop()

	return env, file
}

func expectWords(t *testing.T, text string, words ...string) {
	t.Helper()

	for _, want := range words {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("%q is missing from:\n%s", want, text)
		}
	}
}

func TestIntegrationRestoringAgainRepairsFromTheLatestChoices(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		flag                   string
		repair, start, resumes bool
		want                   string
	}{
		"at once":              {want: "sale"},
		"without a pause":      {flag: "--resume", want: "sale"},
		"after a look":         {start: true, want: "sale"},
		"after the repair":     {repair: true, start: true, want: "tips"},
		"after resuming":       {start: true, resumes: true, want: "tips"},
		"after unpaused usage": {flag: "--resume", start: true, want: "tips"},
	} {
		t.Run(name, func(t *testing.T) {
			env, file := withLateMute(t, t.TempDir())

			advice := command(t, env, 0, "Restored", append(strings.Fields("restore "+c.flag), file)...)
			if c.repair {
				shell(t, nil, step(t, advice, printedRepair))
			}

			if c.start {
				g := gatewaytest.Start(t, env...)
				backend(t, g, "PUT", "/users/ana/preferences", `{"muted":["tips"]}`)
				if c.resumes {
					backend(t, g, "POST", "/sending/resume", "")
				}
				g.Stop()
			}

			command(t, env, 0, "Restored", "restore", file)
			shell(t, nil, step(t, command(t, env, 0, "--repair", "restore", file), printedRepair))
			command(t, env, 0, `"muted":["`+c.want+`"]`, "export")
		})
	}
}

func TestARestoreSaysThatTheReplacedDataIsIncomplete(t *testing.T) {
	dir := t.TempDir()
	env, file := withLateMute(t, dir)
	check(t, halve(dataFile(t, dir, ".incr.aof")))
	command(t, env, 2, "HERALD_SENDING=paused", "export")

	for range 2 {
		advice := command(t, env, 0, "Restored", "restore", file)
		expectWords(t, advice, "is incomplete", "unsubscribes, mutes, pauses, bounces and changed addresses")
		if strings.Contains(advice, "--repair") {
			t.Errorf("incomplete data is offered for a repair that removes:\n%s", advice)
		}
	}
}

func TestARestoreOverAnEmptyGatewayPromisesNoChoices(t *testing.T) {
	_, file := withLateMute(t, t.TempDir())
	env := settings(t, t.TempDir(), "redis-server")
	gatewaytest.Start(t, env...).Stop()

	advice := command(t, env, 0, "Restored", "restore", file)
	expectWords(t, advice, "probably not in it", "the export is empty", "Before you resume")
	shell(t, nil, step(t, advice, printedRepair))
}

// crash kills a gateway and its server.
func crash(t *testing.T, g *gatewaytest.Gateway) {
	server := child(t, g)
	check(t, syscall.Kill(g.PID(), syscall.SIGSTOP))
	check(t, syscall.Kill(server, syscall.SIGKILL))
	g.Kill()
	awaitEnd(t, server)
}

func TestACrashDoesNotHideALossFromBeforeTheLastCleanStop(t *testing.T) {
	dir := t.TempDir()
	env, file := withLateMute(t, dir)
	command(t, env, 0, "Backed up", "backup", file)

	g := gatewaytest.Start(t, env...)
	command(t, env, 0, "Backed up", "backup", file)
	crash(t, g)

	check(t, os.Truncate(dataFile(t, dir, ".incr.aof"), 2000))
	command(t, env, 2, "has lost data", "export")
}

// expectLateRepairKeepsNewUsers starts a gateway on restored data in which "gone" has only a contact, and repairs it.
func expectLateRepairKeepsNewUsers(t *testing.T, env []string, export string) {
	command(t, env, 0, "1 erasure", "import", "--repair", "--dry-run", export)

	g := gatewaytest.Start(t, env...)
	backend(t, g, "PUT", "/users/new/contact", `{"email":"new@example.com"}`)
	backend(t, g, "PUT", "/users/new/preferences", `{"muted":["tips"]}`)
	g.Stop()

	for range 2 {
		expectWords(t, command(t, env, 0, "0 erasures", "import", "--repair", export), `"gone"`, `"new"`)
		expectWords(t, command(t, env, 0, "Exported", "export"), "new@example.com", `"muted":["tips"]`, `"muted":["sale"]`)
	}
}

func TestIntegrationALateRepairErasesNoNewUser(t *testing.T) {
	t.Parallel()

	use := func(t *testing.T, env []string, backUp func()) {
		g := gatewaytest.Start(t, env...)
		for _, user := range []string{"ana", "bo", "cy", "gone"} {
			backend(t, g, "PUT", "/users/"+user+"/contact", `{"email":"`+user+`@example.com"}`)
		}

		backUp()
		backend(t, g, "DELETE", "/users/gone", "")
		backend(t, g, "PUT", "/users/ana/preferences", `{"muted":["sale"]}`)
		g.Stop()
	}

	t.Run("a data directory", func(t *testing.T) {
		env, file := settings(t, t.TempDir(), "redis-server"), filepath.Join(t.TempDir(), "herald.rdb")
		use(t, env, func() { command(t, env, 0, "Backed up", "backup", file) })

		advice := command(t, env, 0, "Restored", "restore", file)
		shell(t, nil, step(t, advice, `(\S+ export .*) &&`))
		expectLateRepairKeepsNewUsers(t, env, step(t, advice, `(\S+export\.jsonl)`))
	})

	t.Run("your own Redis", func(t *testing.T) {
		original, files := redistest.StartAlone(t), t.TempDir()
		env, export := gatewaytest.Settings(original.URL()), filepath.Join(files, "export.jsonl")
		use(t, env, func() {
			check(t, original.Client().Save(t.Context()).Err())
			check(t, os.Rename(filepath.Join(original.Dir(), "dump.rdb"), filepath.Join(files, "dump.rdb")))
		})

		command(t, env, 0, "Exported", "export", "--repair", export)
		restored := redistest.StartAlone(t, "--dir", files, "--dbfilename", "dump.rdb")
		expectLateRepairKeepsNewUsers(t, gatewaytest.Settings(restored.URL()), export)
	})
}

func TestALaterBackupThatWasRestoredFirstHasTheLatestChoices(t *testing.T) {
	original, earlier := withLateMute(t, t.TempDir())
	later := filepath.Join(t.TempDir(), "later.rdb")
	command(t, original, 0, "Backed up", "backup", later)

	env := settings(t, t.TempDir(), "redis-server")
	command(t, env, 0, "Restored", "restore", later)
	shell(t, nil, step(t, command(t, env, 0, "Before you resume", "restore", earlier), printedRepair))
	command(t, env, 0, `"muted":["sale"]`, "export")
}
