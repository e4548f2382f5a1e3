package release

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// rollbackSteps returns what the manual says about rolling back to release 0.6.0.
func rollbackSteps(t *testing.T) string {
	_, section, _ := strings.Cut(readFile(t, top, "docs/reference/older-releases.md"), "\n## Rolling back to 0.6.0\n")
	section, _, _ = strings.Cut(section, "\n## ")

	return section
}

// Release 0.6.0 has a lower default maxmemory, and its auto deletes sooner.
func TestIntegrationTheStepsOfARollbackKeepADirectorysHistory(t *testing.T) {
	oneRelease(t, "0.6.0", func(t *testing.T, r gatewaytest.Release) {
		guide := strings.Join(strings.Fields(rollbackSteps(t)), " ")
		steps := regexp.MustCompile("`(\\w+)` from `(/health/redis)`.*?`(maxmemory) \\d+` to `(\\S+)`.*?`(HERALD_LOG_RETENTION=\\w+)`").FindStringSubmatch(guide)
		if steps == nil {
			t.Fatal("the manual lacks the steps")
		}
		field, route := steps[1], steps[2]
		directive, file := steps[3], steps[4]
		retention := steps[5]

		limitOf := func(g *gatewaytest.Gateway) (limit string) {
			await.True(t, "the limit is reported", func() bool {
				_, rest, _ := strings.Cut(g.Do("GET", route, "").Body, `"`+field+`":`)
				limit, _, _ = strings.Cut(rest, ",")
				return limit != ""
			})

			return limit
		}

		dir, env := directoryWithHistory(t)
		g := gatewaytest.Start(t, env...)
		limit := limitOf(g)
		g.Stop()

		writeFile(t, filepath.Join(dir, file), directive+" "+limit+"\n")
		g = gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), append(env, retention)...)
		g.AwaitReady()

		if got := limitOf(g); got != limit {
			t.Errorf("the release has a maxmemory of %s, want %s", got, limit)
		}
		g.Stop()

		// A lower limit is cheaper than more data. Under auto, the release would delete before its first cleanup.
		writeFile(t, filepath.Join(dir, file), directive+" 500kb\n")
		g = gatewaytest.Launch(t, r.Build(t, "cmd/gateway"), append(env, retention)...)
		await.True(t, "the release has freed what it may", func() bool { return strings.Contains(g.Log(), "cleanup is done") })

		var inbox gatewaytest.Answer
		await.True(t, "the inbox is served", func() bool {
			inbox = g.Backend("GET", "/users/ana/inbox", "")
			return inbox.Status == http.StatusOK
		})
		if !strings.Contains(inbox.Body, "Last month") {
			t.Errorf("the history is gone: %s", inbox.Body)
		}
	})
}

// Release 0.6.0 drops the unsubscribe from a kind, and its erasure misses what it does not know.
func TestIntegrationTheStepsOfARollbackRestoreUnsubscribesAndErasures(t *testing.T) {
	oneRelease(t, "0.6.0", func(t *testing.T, r gatewaytest.Release) {
		section := rollbackSteps(t)
		export := regexp.MustCompile("`(gateway export \\S+)`").FindStringSubmatch(section)
		repair := gatewaytest.CodeBlocks(section, "sh")
		if export == nil || len(repair) != 1 || !strings.Contains(section, "`DELETE /users/<id>`") {
			t.Fatal("the manual lacks the steps")
		}

		today, dir := gatewaytest.Build(t), t.TempDir()
		must(t, os.Symlink(today, filepath.Join(dir, "gateway")))
		s := &stage{release: r, backend: startBackend(t)}
		s.startRedis(t, redistest.OneServer)

		follow := func(commands string) {
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", commands)
			cmd.Dir = dir
			cmd.Env = append(slices.Clip(s.settings), gatewaytest.PatientWithRedis, "PATH="+dir+":"+os.Getenv("PATH"))
			output(t, cmd)
		}
		replaceGateway := func(program string, settings ...string) {
			s.g.CloseIdleConnections()
			s.g.Stop()
			s.start(t, program, settings...)
		}
		user := func(id string) *player {
			return &player{stage: s, t: t, user: id, steps: map[string]any{}, names: map[string]string{}}
		}

		const comment, fallback = `"kind":"comment"`, `"fallback":{"after":"1s","via":["email"]}`
		const paused = "HERALD_SENDING=paused"
		ana, leaver := user("ana"), user("leaver")
		s.start(t, today)
		for _, p := range []*player{ana, leaver} {
			p.contact()
			p.publish("first", comment, `"about":"issue:1"`, fallback)
			p.submit("unsubscribe", p.email("e-mail"), "only=kind")
		}
		leaver.call("mute", "PUT /users/$user/inbox/mutes/issue:1", "", key)
		leaver.call("workspace", "PUT /users/$user/preferences/workspaces/acme", `{"muted":["tips"]}`, key)

		follow(export[1])
		replaceGateway(r.Build(t, "cmd/gateway"), paused)
		ana.call("replace", "PUT /users/$user/preferences", `{"muted":["tips"]}`, key)
		leaver.call("erase", "DELETE /users/$user", "", key)

		replaceGateway(today, paused)
		if got := ana.send("GET /users/$user/preferences", "", key).Body; got != `{"muted":["tips"]}` {
			t.Errorf("the manual says that the unsubscribe has ended, but the preferences are %s", got)
		}
		if n := s.redis.Exists(t.Context(), "user:{leaver}:mutes", "user:{leaver}:workspaces").Val(); n != 2 {
			t.Errorf("the manual says that mutes and workspaces' preferences are left, but %d of the keys are", n)
		}

		follow(repair[0])
		leaver.call("erase again", "DELETE /users/$user", "", key)
		replaceGateway(today)

		if left := keysLike(t, s.redis, "*leaver*"); len(left) > 0 {
			t.Errorf("the erased user still has %q", left)
		}

		// It is an unsubscribe again, which a backend cannot end by accident.
		ana.call("replace again", "PUT /users/$user/preferences", `{}`, key)
		stopped := ana.publish("second", comment, fallback)
		await.True(t, "the comment's e-mail to be skipped", func() bool {
			step, _ := ana.channelSteps(stopped)["email"].(map[string]any)
			return step["state"] == "skipped"
		})
		ana.awaitSent(ana.publish("third", `"kind":"mention"`, fallback), "email")
	})
}

// directoryWithHistory returns a new directory with a notification that auto may delete, and its settings.
func directoryWithHistory(t *testing.T) (dir string, env []string) {
	dir = t.TempDir()
	env = gatewaytest.Settings("", dataSettings(t, dir)...)

	const row = `{"type":"notification","userId":"ana","sentAt":%d,"message":{"title":"Last month"}}`
	cmd := exec.CommandContext(t.Context(), gatewaytest.Build(t), "import")
	cmd.Env = env
	cmd.Stdin = strings.NewReader(fmt.Sprintf(row, time.Now().AddDate(0, 0, -30).UnixMilli()))
	output(t, cmd)

	return dir, env
}
