package box

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// backend returns the body of a request that must succeed.
func backend(t *testing.T, g *gatewaytest.Gateway, method, path, body string) string {
	t.Helper()
	a := g.Backend(method, path, body)
	if a.Status >= 300 {
		t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
	}
	return a.Body
}

func bytesOf(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	return data
}

// tree returns the files under a directory with their contents, and the directories.
func tree(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	check(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if files[path] = ""; err == nil && e.Type().IsRegular() {
			files[path] = string(bytesOf(t, path))
		}
		return err
	}))
	return files
}

// withMembers returns the settings of a new directory in which a topic has that many members.
func withMembers(t *testing.T, dir string, members int) []string {
	lines := `{"type":"herald","version":1}` + "\n"
	for i := range members {
		lines += fmt.Sprintf(`{"type":"member","topic":"news","userId":"u%d"}`+"\n", i)
	}
	env := settings(t, dir, "redis-server")
	command(t, env, 0, "Imported", "import", writeTemp(t, lines+`{"type":"end"}`+"\n"))
	return env
}

func TestABackupUnderLoadIsWhole(t *testing.T) { backUpUnderLoad(t, "redis-server") }
func TestIntegrationABackupOfValkeyUnderLoadIsWhole(t *testing.T) {
	backUpUnderLoad(t, "valkey-server")
}

func backUpUnderLoad(t *testing.T, program string) {
	t.Setenv("REDIS_SERVER", program)
	expo, file := mobiletest.NewExpo(t), filepath.Join(t.TempDir(), "herald.rdb")
	channels := func(smtp string) []string {
		return []string{
			"HERALD_SMTP_URL=smtp://" + smtp, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=http://127.0.0.1:1", "HERALD_LOG_LENGTH=100000",
			"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"shop": expo.App()}),
		}
	}
	env := settings(t, t.TempDir(), program, channels(redistest.FreeAddr(t))...) // no mail server, so e-mails wait
	g := gatewaytest.Start(t, env...)

	first := g.Publish("ana", `{"title":"First"}`)
	backend(t, g, "POST", "/users/ana/inbox/state", fmt.Sprintf(`{"ids":[%d],"archived":true}`, g.Publish("ana", `{"title":"Second"}`).ID))
	backend(t, g, "POST", "/users/ana/inbox/read", fmt.Sprintf(`{"upTo":%d}`, first.ID))
	backend(t, g, "PUT", "/users/ana/preferences", `{"muted":["marketing.*"]}`)
	backend(t, g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	backend(t, g, "POST", "/users/ana/devices", fmt.Sprintf(`{"app":"shop","token":%q}`, expo.Token("ana")))
	g.PublishBody(`{"userId":"ana","message":{"title":"Waiting"},"email":{"html":"Waiting body"},"fallback":{"after":"1s","unless":"read","via":["email"]}}`)
	await.True(t, "email is paused", func() bool { return strings.Contains(g.Do("GET", "/health", "").Body, `"paused"`) })
	state := func(g *gatewaytest.Gateway) (all string) {
		for _, path := range []string{"inbox", "inbox?archived=true", "inbox/counts", "preferences", "contact", "devices"} {
			all += backend(t, g, "GET", "/users/ana/"+path, "") + "\n"
		}
		return regexp.MustCompile(`"expiresIn":\d+`).ReplaceAllString(all, "")
	}
	want := state(g)

	// Each request reaches both users or neither, so a copy of one moment has as many for each.
	var accepted atomic.Int64
	var done atomic.Bool
	var load sync.WaitGroup
	stop := func() { done.Store(true); load.Wait() }
	defer stop()
	for range 2 {
		load.Go(func() {
			for !done.Load() && accepted.Load() < 50_000 {
				if a, err := g.Try("POST", "/notify", `{"userIds":["left","right"],"message":{}}`, gatewaytest.BearerKey); a.Status != http.StatusOK {
					t.Errorf("a publish during the backup: %d %s %v", a.Status, a.Body, err)
					return
				}
				accepted.Add(1)
			}
		})
	}
	await.True(t, "there is load", func() bool { return accepted.Load() >= 20 })
	before := accepted.Load()
	command(t, env, 0, "Backed up", "backup", file)
	stop()
	command(t, env, 1, fmt.Sprintf("%s (pid %d", g.Addr(), g.PID()), "restore", file)
	g.Stop()
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Fatalf("%v, %v", info, err)
	}

	for name, restore := range map[string]func(more []string) []string{
		"a new directory": func(more []string) []string {
			env := settings(t, filepath.Join(t.TempDir(), "new", "data"), program, more...)
			out := command(t, env, 0, "Restored", "restore", "--resume", file)
			for _, word := range []string{"Devices", "Unsubscribes", "Erasures", "Logouts", "sent again", "gap"} {
				if !strings.Contains(out, word) {
					t.Errorf("nothing about %s:\n%s", word, out)
				}
			}
			return env
		},
		"a separate Redis": func(more []string) []string {
			return gatewaytest.Settings(redistest.StartAlone(t, "--dir", filepath.Dir(file), "--dbfilename", filepath.Base(file)).URL(), more...)
		},
	} {
		mail := mailtest.StartMock(t, mailtest.MockOptions{})
		g := gatewaytest.Start(t, restore(channels(mail.Addr))...)
		if got := state(g); got != want {
			t.Errorf("%s has\n%s\nwant\n%s", name, got, want)
		}
		var left, right struct{ Unread int64 }
		g.Backend("GET", "/users/left/inbox/counts", "").Decode(t, &left)
		g.Backend("GET", "/users/right/inbox/counts", "").Decode(t, &right)
		if left != right || left.Unread < before {
			t.Errorf("%s has %v and %v, and %d were accepted before the backup", name, left, right, before)
		}
		await.True(t, name+" sends the email", func() bool { return strings.Contains(strings.Join(mail.Messages(), ""), "Waiting body") })
		g.Stop()
	}
}

func TestABadFileChangesNothing(t *testing.T) {
	root, files := t.TempDir(), t.TempDir()
	dir, file := filepath.Join(root, "data"), filepath.Join(files, "herald.rdb")
	env := withMembers(t, dir, 20)
	command(t, env, 0, "Backed up", "backup", file)
	whole, before := string(bytesOf(t, file)), tree(t, root)
	var packed bytes.Buffer
	check(t, gzip.NewWriter(&packed).Close())
	const end = "\xff\x00\x00\x00\x00\x00\x00\x00\x00" // without a checksum
	for content, want := range map[string]string{
		whole[:len(whole)/2]:                      "truncated",
		whole[:len(whole)-1]:                      "truncated",
		strings.Replace(whole, "news", "nows", 1): "checksum",
		whole + whole:                             "after its end",
		"":                                        "is empty",
		`{"type":"herald","version":1}`:           "gateway import",
		packed.String():                           "gzip",
		"REDIS0010\x00\x01k\x01v\x00\x09session:a\x01v" + end: "another program's keys",
		"REDIS0010" + end:                                          "has no data",
		"REDIS0079\x00\x01k\x01v" + end:                            "newer version",
		"REDIS0010\x00\x01k\x20v" + end:                            "truncated", // its last bytes look like an end
		"REDIS0010\x63\x01k\x01v" + end:                            "cannot load the file",
		"VALKEY080\xfa\x0avalkey-ver\x059.0.0\x00\x01k\x01v" + end: "which Valkey 9.0.0 wrote",
	} {
		command(t, env, 1, want, "restore", writeTemp(t, content))
	}
	command(t, env, 1, "is a directory", "restore", files)
	command(t, env, 1, "no such file", "restore", file+".missing")
	command(t, env, 1, "after its end", "restore", writeTemp(t, whole+"\n"), "--data", filepath.Join(root, "new", "data"))
	for _, name := range []string{"backup", "restore"} {
		command(t, gatewaytest.Settings("redis://127.0.0.1:1"), 2, "needs --data", name, file)
	}
	conf := filepath.Join(dir, "redis.conf")
	check(t, os.WriteFile(conf, []byte("maxmemory 100kb"), 0o600))
	command(t, env, 1, "maxmemory", "restore", file)
	check(t, os.Remove(conf))
	if after := tree(t, root); !maps.Equal(before, after) {
		t.Errorf("the files have changed from\n%q to\n%q", before, after)
	}
}

func writeTemp(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestNeitherCommandDestroysWhatItReplaces(t *testing.T) {
	dir, files := filepath.Join(t.TempDir(), "it's data"), t.TempDir()
	file, link := filepath.Join(files, "herald.rdb"), filepath.Join(t.TempDir(), "link")
	many, most, few := withMembers(t, dir, 40), withMembers(t, t.TempDir(), 30), withMembers(t, t.TempDir(), 15)
	check(t, os.Symlink(file, link))
	command(t, many, 0, "Backed up", "backup", link)
	command(t, most, 0, "Backed up", "backup", link)
	earlier := bytesOf(t, file)
	command(t, few, 0, "users in topics (30 before, 15 now)", "backup", file)
	if kept, _ := filepath.Glob(file + ".*"); len(kept) != 1 || !bytes.Equal(bytesOf(t, kept[0]), earlier) {
		t.Errorf("kept %q", kept)
	}
	command(t, many, 0, "the earlier file is kept", "backup", writeTemp(t, "a letter"))
	command(t, many, 1, "is a directory", "backup", files)
	command(t, many, 1, "the directory of", "backup", filepath.Join(files, "missing", "herald.rdb"))
	command(t, many, 1, "gateway's own files", "backup", filepath.Join(dir, "herald-redis", "appendonlydir", "appendonly.aof.1.base.rdb"))
	command(t, many, 0, "inside the data directory", "backup", filepath.Join(dir, "herald.rdb"))

	_, advice, _ := strings.Cut(command(t, many, 0, "The earlier data is kept", "restore", file), "To go back:\n")
	command(t, many, 0, " 15 memberships", "export")
	back := exec.Command("/bin/sh", "-c", advice)
	back.Env = many
	if out, err := back.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", advice, err, out)
	}
	command(t, many, 0, " 40 memberships", "export")
}

func TestABackupByRootDoesNotLockTheServiceOut(t *testing.T) {
	const nobody = 65534
	program, dir := redistest.Require(t, "redis-server"), t.TempDir()
	if os.Geteuid() != 0 || !strings.HasPrefix(program, "/usr/") {
		t.Skip("needs root, and a server that other users can run")
	}
	check(t, os.Chown(dir, nobody, nobody))
	env := gatewaytest.Settings("", "HERALD_DATA="+dir, "PATH="+filepath.Dir(program))
	command(t, env, 0, "Imported", "import", writeTemp(t, `{"type":"herald","version":1}
{"type":"member","topic":"news","userId":"ana"}
{"type":"end"}
`))
	for owner, want := range map[int]uint32{nobody: nobody, 0: 0, nobody - 1: 0} { // of the file's directory
		file := filepath.Join(t.TempDir(), "herald.rdb")
		check(t, os.Chown(filepath.Dir(file), owner, owner))
		command(t, env, 0, "Backed up", "backup", file)
		var stat syscall.Stat_t
		if check(t, syscall.Stat(file, &stat)); stat.Uid != want || stat.Mode&0o777 != 0o600 {
			t.Errorf("in a directory of user %d: user %d, mode %o", owner, stat.Uid, stat.Mode)
		}
	}
}

func TestTheNodeOfABackupCountsAsStopped(t *testing.T) {
	env := settings(t, t.TempDir(), "redis-server")
	file := filepath.Join(t.TempDir(), "herald.rdb")
	g := gatewaytest.Start(t, env...)
	g.Publish("ana", `{"title":"First"}`)
	command(t, env, 0, "Backed up", "backup", file)
	g.Stop()

	if advice := command(t, env, 0, "Pending: nothing", "restore", file); strings.Contains(advice, "sent again") {
		t.Errorf("nothing is pending, but:\n%s", advice)
	}

	g = gatewaytest.Start(t, env...)
	backend(t, g, "DELETE", "/users/ana", "") // every living node must confirm this

	if nodes := g.Admin("/nodes.json").Body; strings.Count(nodes, `"listen"`) != 1 || strings.Contains(nodes, `"died"`) {
		t.Errorf("want only the running node: %s", nodes)
	}
}

func TestRestoreOfAnotherRedis(t *testing.T) { restoreAnotherRedis(t, "redis-server") }

func restoreAnotherRedis(t *testing.T, program string) {
	t.Setenv("REDIS_SERVER", program)
	r := redistest.StartAlone(t, "--rdbchecksum", "no")
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL()+"/3", "HERALD_KEY_PREFIX=shop:")...)
	g.Publish("ana", `{"title":"Moved"}`)
	g.Stop()
	check(t, r.Client().Set(t.Context(), "of another program", 1, 0).Err())
	check(t, r.Client().Save(t.Context()).Err())
	dir := t.TempDir()
	env, dump := settings(t, dir, program), filepath.Join(dir, "dump.rdb")
	check(t, os.Rename(filepath.Join(r.Dir(), "dump.rdb"), dump))
	command(t, env, 0, "only with HERALD_KEY_PREFIX=shop:", "restore", dump)
	command(t, env, 0, "Moved", "explain", "ana", "--key-prefix=shop:")
}

// interrupt starts a command, sends it a signal when a path that matches exists, and returns its output.
func interrupt(t *testing.T, env []string, signal syscall.Signal, pattern string, args ...string) string {
	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), args...)
	cmd.Env, cmd.Stderr = env, &out
	_, err := cmd.StdinPipe() // stays open and empty
	check(t, err)
	check(t, cmd.Start())
	await.True(t, pattern, func() bool { found, _ := filepath.Glob(pattern); return found != nil })
	check(t, cmd.Process.Signal(signal))
	if cmd.Wait() == nil {
		t.Errorf("%q has succeeded: %s", args, &out)
	}
	return out.String()
}

func TestAnInterruptedCommandLeavesNothing(t *testing.T) {
	root := t.TempDir()
	dir, fresh, file := filepath.Join(root, "data"), filepath.Join(root, "new"), filepath.Join(root, "herald.rdb")
	env := withMembers(t, dir, 600)
	command(t, env, 0, "Backed up", "backup", file)
	check(t, os.WriteFile(filepath.Join(dir, "redis.conf"), []byte("rdb-key-save-delay 900000"), 0o600))
	before, copied := tree(t, root), filepath.Join(fresh, "herald-restoring", "*", "*", "*.rdb")
	out := interrupt(t, env, syscall.SIGINT, file+".partial-*", "backup", file) + interrupt(t, env, syscall.SIGINT, copied, "restore", "-", "--data", fresh)
	after := tree(t, root)
	for path := range before { // a backup adds its mark to the data before it takes the snapshot
		if strings.HasSuffix(path, ".incr.aof") && strings.HasPrefix(after[path], before[path]) || filepath.Base(path) == "herald.files" {
			after[path] = before[path]
		}
	}
	if !maps.Equal(before, after) || strings.Count(out, "interrupted") != 2 {
		t.Errorf("%s\nthe files were %.20q, and are %.20q", out, before, after)
	}
	interrupt(t, env, syscall.SIGKILL, copied, "restore", "-", "--data", fresh)
	if code, out := gatewaytest.Refused(t, settings(t, fresh, "redis-server")...); code != 2 || !strings.Contains(out, "restore again") {
		t.Errorf("a gateway after a killed restore: %d %s", code, out)
	}
	command(t, env, 0, "Restored", "restore", file, "--data", fresh)
}

func TestIntegrationBackupOfAFullDisk(t *testing.T) {
	dir, file := smallDisk(t), filepath.Join(t.TempDir(), "herald.rdb")
	env := settings(t, dir, "redis-server")
	g := gatewaytest.Start(t, env...)
	g.Publish("alice", `{"title":"Before"}`)
	for _, left := range []int{200 << 10, 0} { // within the reserve, and none
		fill(t, dir, left)
		g.AwaitNotReady()
		command(t, env, 0, "Backed up 1 notification ", "backup", file)
	}
	g.Kill()
	command(t, env, 0, "Backed up 1 notification ", "backup", file)
	fill(t, dir, 0)
	command(t, env, 1, "nothing was restored", "restore", file)
	check(t, os.Remove(filepath.Join(dir, "filler")))
	command(t, env, 0, "Before", "explain", "alice")
}
