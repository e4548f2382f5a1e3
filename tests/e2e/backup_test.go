package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// backUp runs the backup command of docs/redis.md, and returns the directory that has herald.rdb.
func backUp(t *testing.T, r *redistest.Server) (dir string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/redis.md")
	if err != nil {
		t.Fatal(err)
	}
	args := regexp.MustCompile(`(?m)^redis-cli -u \S+ (--rdb .*)$`).FindSubmatch(page)
	if args == nil {
		t.Fatal("docs/redis.md has no backup command")
	}
	cmd := exec.CommandContext(t.Context(), redistest.Require(t, "redis-cli"), strings.Fields("-u "+r.URL()+" "+string(args[1]))...)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return cmd.Dir
}

// TestBackupAndRestore follows "Back up Redis" in docs/redis.md.
func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t, "--repl-diskless-sync-delay", "0") // by default the copy begins after 5 s
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis)...)
	session, saved := g.CreateSession("alice"), g.Publish("alice", `"saved"`).ID
	dir := backUp(t, r)
	forgotten := g.Publish("alice", `"forgotten"`).ID
	lossy{t: t, Gateway: g}.done(g.Backend("DELETE", "/users/alice/sessions", ""))
	g.Stop()
	r.Kill()

	r = redistest.StartAlone(t, "--dir", dir, "--dbfilename", "herald.rdb")
	g = gatewaytest.Start(t, gatewaytest.Settings(r.URL(), patientWithRedis)...)
	resume := func(since int64) *socket { // the revoked session is valid again
		t.Helper()
		s, _ := connect(t, g, dialOptions{path: "/ws?since=" + itoa(since), header: []string{session.Cookie(), g.Origin()}})
		return s
	}
	fresh := resume(0)
	if m := fresh.expect(t, "notification"); m.ID != saved || string(m.Message) != `"saved"` {
		t.Errorf("the restored log begins with %s, want %d", m.raw, saved)
	}
	// One client returns before the next publish, and one after it.
	early := resume(forgotten)
	early.expect(t, "gap")
	next := g.Publish("alice", `"next"`).ID
	late := resume(forgotten)
	late.expect(t, "gap")
	for name, s := range map[string]*socket{"fresh": fresh, "early": early, "late": late} {
		if m := s.expect(t, "notification"); m.ID != next || m.Prev != saved {
			t.Errorf("the %s client goes on with %s, want %d after %d", name, m.raw, next, saved)
		}
	}
}
