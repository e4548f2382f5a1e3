package box

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

// shell runs a command line that the program has printed.
func shell(t *testing.T, env []string, line string) string {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", line)
	cmd.Env = append(slices.Clip(env), "PATH="+filepath.Dir(redistest.Require(t, "redis-server"))+":/usr/bin:/bin")

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}

	return string(out)
}

const printedRepair = `(\S+ export .* import .*)`

// choosers is a deployment whose users change their minds after a backup.
type choosers struct {
	t    *testing.T
	g    *gatewaytest.Gateway
	expo *mobiletest.Expo
}

var chooserIDs = []string{"unlinked", "optedIn", "paused", "muter", "bounced", "left", "gone", "back", "out", "tenant", "late", "same"}

func newChoosers(t *testing.T) (*choosers, []string) {
	c := &choosers{t: t, expo: mobiletest.NewExpo(t)}

	return c, []string{
		"HERALD_KEY_PREFIX=shop:", "HERALD_SMTP_URL=smtp://" + mailtest.StartMock(t, mailtest.MockOptions{}).Addr,
		"HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=http://127.0.0.1:1",
		"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"shop": c.expo.App()}),
	}
}

func (c *choosers) call(method, path, body string) string {
	c.t.Helper()

	return backend(c.t, c.g, method, path, body)
}

func (c *choosers) beforeTheBackup() {
	for _, user := range chooserIDs {
		c.call("PUT", "/users/"+user+"/contact", fmt.Sprintf(`{"email":"%s@example.com"}`, user))
		c.g.Publish(user, `{"title":"Before"}`)
	}

	c.call("PUT", "/users/optedIn/preferences", `{"channels":{"news":{"email":true}}}`)
	c.call("PUT", "/users/paused/preferences", `{"pausedDays":["sun"]}`)
	c.call("PUT", "/users/tenant/preferences/workspaces/acme", `{"muted":["tips"]}`)
	c.call("PUT", "/users/muter/inbox/mutes/issue:1", "")
	c.call("POST", "/topics/news/members", `{"add":["left","gone","same"]}`)
	c.call("POST", "/users/out/devices", fmt.Sprintf(`{"app":"shop","token":%q}`, c.expo.Token("out")))
	c.call("POST", "/sessions", `{"userId":"out"}`)
}

func (c *choosers) afterTheBackup() {
	c.call("DELETE", "/users/unlinked/contact", "")
	c.call("PUT", "/users/optedIn/preferences", `{}`)
	c.call("PATCH", "/users/paused/preferences", `{"pausedDays":null}`)
	c.call("PUT", "/users/tenant/preferences/workspaces/acme", `{}`)
	c.call("PUT", "/users/late/preferences", `{"muted":["sale"]}`)
	c.call("DELETE", "/users/muter/inbox/mutes/issue:1", "")
	c.call("POST", "/topics/news/members", `{"remove":["left"]}`)
	c.call("POST", "/users/out/logout", "")
	c.call("DELETE", "/users/gone", "")
	c.call("DELETE", "/users/back", "")
	c.call("PUT", "/users/back/preferences", `{"muted":["tips"]}`)
	c.g.Publish("back", `{"title":"After"}`)
	c.g.Publish("same", `{"title":"After"}`)

	c.g.PublishBody(`{"userId":"bounced","message":{"title":"Mail"},"fallback":{"after":"1s","unless":"read","via":["email"]}}`)
	await.True(c.t, "the email is sent", func() bool { return strings.Contains(c.call("GET", "/users/bounced/timeline", ""), `"sent"`) })
	c.call("POST", "/email/events", `{"email":"bounced@example.com","type":"bounce","detail":"550 5.1.1 no such user"}`)
	await.True(c.t, "the address is suppressed", func() bool { return strings.Contains(c.call("GET", "/users/bounced/contact", ""), "5.1.1") })
}

func (c *choosers) choices() map[string]string {
	all := map[string]string{"news": c.call("GET", "/topics/news/members", "")}
	for _, user := range chooserIDs {
		for _, path := range []string{"preferences", "preferences/workspaces/acme", "inbox/mutes", "contact", "devices", "sessions", "topics"} {
			all[user+"/"+path] = c.g.Backend("GET", "/users/"+user+"/"+path, "").Body
		}
	}

	all["logout"] = regexp.MustCompile(`"loggedOutAt":\s*"[^"]+"`).FindString(c.call("GET", "/users/out/export", ""))

	return all
}

func (c *choosers) expectRepaired(want map[string]string) {
	c.t.Helper()

	for name, got := range c.choices() {
		if got != want[name] || got == "" {
			c.t.Errorf("%s is %s, want %s", name, got, want[name])
		}
	}

	for _, user := range chooserIDs {
		erased := user == "gone" || user == "back"
		if inbox := c.call("GET", "/users/"+user+"/inbox", ""); strings.Contains(inbox, "Before") == erased {
			c.t.Errorf("%s was erased: %t, and has the inbox %s", user, erased, inbox)
		}
	}

	c.call("POST", "/notify", `{"userId":"late","kind":"sale","message":{"title":"Unwanted"}}`)
	if inbox := c.call("GET", "/users/late/inbox", ""); strings.Contains(inbox, "Unwanted") {
		c.t.Errorf("a kind that was muted after the backup is stored: %s", inbox)
	}

	if sending := c.call("GET", "/sending", ""); !strings.Contains(sending, `"paused":true`) {
		c.t.Errorf("sending is not paused: %s", sending)
	}
}

func TestIntegrationThePrintedRepairBringsBackAllChoices(t *testing.T) {
	t.Parallel()

	c, more := newChoosers(t)
	env := settings(t, t.TempDir(), "redis-server", more...)
	file := filepath.Join(t.TempDir(), "herald.rdb")

	c.g = gatewaytest.Start(t, env...)
	c.beforeTheBackup()
	command(t, env, 0, "Backed up", "backup", file)
	c.afterTheBackup()
	want := c.choices()
	c.g.Kill()

	repair := step(t, command(t, env, 0, "Sending is paused", "restore", file), printedRepair)
	if out := shell(t, nil, repair); !strings.Contains(out, "2 erasures") || strings.Contains(out, "erasing") {
		t.Errorf("the repair says: %s", out)
	}

	c.g = gatewaytest.Start(t, env...)
	c.expectRepaired(want)

	// The repair may be repeated beside a gateway, and does not take a new user for an erased one.
	c.g.Publish("newcomer", `{"title":"Welcome"}`)
	shell(t, nil, repair)
	c.expectRepaired(want)
	if inbox := c.call("GET", "/users/newcomer/inbox", ""); !strings.Contains(inbox, "Welcome") {
		t.Errorf("a new user has the inbox %s", inbox)
	}

	// Neither does a repair that comes too late.
	c.call("POST", "/sending/resume", "")
	shell(t, nil, repair)
	if inbox := c.call("GET", "/users/newcomer/inbox", ""); !strings.Contains(inbox, "Welcome") {
		t.Errorf("after sending has resumed, a new user has the inbox %s", inbox)
	}

	command(t, env, 0, "Backed up", "backup", file)
	command(t, env, 1, "has moved on", "import", "--repair", step(t, repair, `(\S+export\.jsonl)`))
}

func TestIntegrationRepairAfterRestoringYourOwnRedis(t *testing.T) {
	t.Parallel()

	c, more := newChoosers(t)
	original := redistest.StartAlone(t)
	env := gatewaytest.Settings(original.URL(), more...)
	files := t.TempDir()
	export := filepath.Join(files, "export.jsonl")

	c.g = gatewaytest.Start(t, env...)
	c.beforeTheBackup()
	check(t, original.Client().Save(t.Context()).Err())
	check(t, os.Rename(filepath.Join(original.Dir(), "dump.rdb"), filepath.Join(files, "dump.rdb")))
	c.afterTheBackup()
	want := c.choices()
	c.g.Stop()
	command(t, env, 0, "Exported", "export", "--repair", export)

	restored := redistest.StartAlone(t, "--dir", files, "--dbfilename", "dump.rdb")
	check(t, restored.Client().Set(t.Context(), "shop:session:of-another-program", "kept", 0).Err())
	restoredEnv := gatewaytest.Settings(restored.URL(), more...)

	// An emptied Redis, on which a gateway has run since, must not erase everybody.
	check(t, original.Client().FlushAll(t.Context()).Err())
	gatewaytest.Start(t, env...).Publish("stranger", `{}`)
	command(t, env, 0, "Exported", "export", "--repair", export+".empty")
	command(t, restoredEnv, 1, "would erase most users", "import", "--repair", export+".empty")
	command(t, env, 0, "Exported", "export", export+".plain")
	command(t, restoredEnv, 1, "export --repair", "import", "--repair", export+".plain")

	command(t, restoredEnv, 0, "2 erasures", "import", "--repair", "--dry-run", export)
	command(t, restoredEnv, 0, "2 erasures", "import", "--repair", export)

	c.g = gatewaytest.Start(t, restoredEnv...)
	c.expectRepaired(want)
	check(t, restored.Client().Get(t.Context(), "shop:session:of-another-program").Err())

	command(t, env, 0, "Imported", "import", export) // an ordinary import takes the file too
}

func TestIntegrationRepairOnACluster(t *testing.T) {
	t.Parallel()

	c, more := newChoosers(t)
	cluster := redistest.StartCluster(t, 3, false)
	env := gatewaytest.Settings(cluster.URL(), append(more, "HERALD_ROUTING=user")...)
	export := filepath.Join(t.TempDir(), "export.jsonl")

	c.g = gatewaytest.Start(t, env...)
	c.beforeTheBackup()
	for i := range 60 {
		c.g.Publish(fmt.Sprint("user", i), `{}`)
	}

	restore := snapshotKeys(t, cluster)
	c.afterTheBackup()
	want := c.choices()
	c.g.Stop()
	command(t, env, 0, "Exported", "export", "--repair", export)

	// The users of a shard that has lost its data were not erased.
	check(t, cluster.Owner("{user0}").Client().FlushAll(t.Context()).Err())
	command(t, env, 0, "Exported", "export", "--repair", export+".partial")
	restore()
	command(t, env, 1, "would erase most users", "import", "--repair", export+".partial")

	command(t, env, 0, "2 erasures", "import", "--repair", export)
	c.g = gatewaytest.Start(t, env...)
	c.expectRepaired(want)
}

// snapshotKeys returns a function that takes each primary's keys back to what they are now, without their lifetimes.
func snapshotKeys(t *testing.T, cluster *redistest.Cluster) (restore func()) {
	ctx, client := t.Context(), cluster.Client()

	dumps := map[string]string{}
	for _, primary := range cluster.Primaries {
		for _, key := range primary.Client().Keys(ctx, "*").Val() {
			if dump := client.Dump(ctx, key).Val(); dump != "" {
				dumps[key] = dump
			}
		}
	}

	return func() {
		for _, primary := range cluster.Primaries {
			check(t, primary.Client().FlushAll(ctx).Err())
		}

		for key, dump := range dumps {
			check(t, client.Restore(ctx, key, 0, dump).Err())
		}
	}
}

func TestARestorePausesEvenWithoutNotificationsOrPreferences(t *testing.T) {
	env := settings(t, t.TempDir(), "redis-server")
	file := filepath.Join(t.TempDir(), "herald.rdb")

	g := gatewaytest.Start(t, env...)
	backend(t, g, "POST", "/users/ana/logout", "")
	command(t, env, 0, "Backed up", "backup", file)
	g.Stop()
	command(t, env, 0, "Sending is paused", "restore", file)

	if sending := backend(t, gatewaytest.Start(t, env...), "GET", "/sending", ""); !strings.Contains(sending, `"paused":true`) {
		t.Errorf("sending is not paused: %s", sending)
	}
}

func TestOnlyDataThatDescendsFromTheBackupGetsTheRemovingRepair(t *testing.T) {
	dir, files := t.TempDir(), t.TempDir()
	monday, tuesday := filepath.Join(files, "monday.rdb"), filepath.Join(files, "tuesday.rdb")
	env := withMembers(t, dir, 3)
	command(t, env, 0, "Backed up", "backup", monday)
	command(t, env, 0, "Backed up", "backup", tuesday)

	expect := func(what string, env []string, file string, removes bool) {
		repair := step(t, command(t, env, 0, "Restored", "restore", file), printedRepair)
		if strings.Contains(repair, "--repair") != removes {
			t.Errorf("%s: the repair is %s", what, repair)
		}

		shell(t, nil, repair)
		command(t, env, 0, " 3 memberships", "export")
	}

	expect("an earlier backup of the same data", env, monday, true)
	expect("a later backup than the data was restored from", env, tuesday, false)

	empty := settings(t, t.TempDir(), "redis-server")
	gatewaytest.Start(t, empty...).Stop()
	expect("an empty gateway", empty, monday, false)
}

func TestARestoreHoldsWebhooksUntilSendingResumes(t *testing.T) {
	var calls atomic.Int64
	app := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { calls.Add(1) }))
	defer app.Close()

	s := &shop{file: filepath.Join(t.TempDir(), "herald.rdb")}
	env := slices.Clip(settings(t, t.TempDir(), "redis-server", "HERALD_WEBHOOK_URL="+app.URL, "HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"))
	const unacked = `{"userId":"ana","message":{},"fallback":{"after":"1s","unless":"read","via":["webhook"]}}`

	g := gatewaytest.Start(t, append(env, sendingPaused)...)
	g.PublishBody(unacked)
	s.backUpWhen(t, env, `"webhooks":1`)
	g.Stop()
	command(t, env, 0, "Restored", "restore", s.file)

	g = gatewaytest.Start(t, env...)
	backend(t, g, "POST", "/sending/pause", "")
	g.PublishBody(strings.Replace(unacked, "ana", "bo", 1))
	s.backUpWhen(t, env, `"webhooks":2`)

	if n := calls.Load(); n != 0 {
		t.Errorf("%d webhooks were sent during the pause", n)
	}
	if health := g.Do("GET", "/health", "").Body; !strings.Contains(health, "a backup was restored") {
		t.Errorf("/health does not say why: %s", health)
	}
	if channels := g.Admin("/channels.json").Body; !strings.Contains(channels, `"restored":true`) {
		t.Errorf("the dashboard does not learn why: %s", channels)
	}

	backend(t, g, "POST", "/sending/resume", "")
	await.True(t, "both webhooks are sent", func() bool { return calls.Load() == 2 })
}

func TestAFileBeyondALimitFailsBeforeAnythingIsStored(t *testing.T) {
	env := withMembers(t, t.TempDir(), 1)

	for limit, line := range map[int]string{
		10_000: `{"type":"mutes","userId":"ana","field":"\tissue:%d","value":"1"}`,
		1000:   `{"type":"workspacePreferences","userId":"ana","workspace":"w%d","preferences":{"muted":["tips"]}}`,
	} {
		var lines strings.Builder
		lines.WriteString(`{"type":"herald","version":1}` + "\n")
		for i := range limit {
			fmt.Fprintf(&lines, line+"\n", i)
		}

		repeated := writeTemp(t, lines.String()+fmt.Sprintf(line, 0)+"\n"+`{"type":"end"}`)
		command(t, env, 0, "Would import", "import", "--dry-run", repeated)

		tooMany := writeTemp(t, lines.String()+fmt.Sprintf(line, limit)+"\n"+`{"type":"end"}`)
		command(t, env, 1, "which is the limit", "import", "--dry-run", tooMany)
		command(t, env, 1, "nothing was imported", "import", tooMany)
	}
}
