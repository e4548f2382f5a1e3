package box

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const (
	compacting = "compacting the data's files"
	compacted  = "compacted the data's files"
)

// fillVolume starts a gateway on a volume of 16 MiB, and publishes text that does not compress until the disk is
// full. It returns the users, who have about 45 notifications each.
func (s *site) fillVolume() (users []string) {
	s.dir = filepath.Join(volume(s.t, 16), "data")
	s.start()

	for i := range 20 {
		users = append(users, fmt.Sprint("hoarder", i))
	}

	random := make([]byte, 11_000)
	for i := 0; ; i++ {
		// The gateway checks the disk four times a second, and this volume can fill faster.
		if i%10 == 0 && strings.Contains(s.g.Do("GET", "/health", "").Body, `"disk_full"`) {
			break
		}

		_, _ = rand.Read(random) // never fails
		body := fmt.Sprintf(`{"userId":%q,"message":{"text":%q}}`, users[i%len(users)], base64.StdEncoding.EncodeToString(random))
		response := s.g.Backend("POST", "/notify", body)
		if response.Status != http.StatusOK && !strings.Contains(response.Body, diskIsFull) {
			s.t.Fatalf("a publish: %d %s", response.Status, response.Body)
		}
	}

	await.True(s.t, "a publish is rejected", func() bool { return s.publish().Status == http.StatusServiceUnavailable })
	s.expectOutage("disk_full", diskIsFull, "gateway trim --yes")

	return users
}

func (s *site) erase(users ...string) {
	for _, user := range users {
		await.True(s.t, user+" is erased", func() bool { return s.g.Backend("DELETE", "/users/"+user, "").Status == http.StatusOK })
	}
}

// filesHave reports whether any file of the directory contains a text.
func (s *site) filesHave(text string) (found bool) {
	_ = filepath.WalkDir(s.dir, func(path string, e os.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			content, _ := os.ReadFile(path) // a rewrite may have removed it
			found = found || strings.Contains(string(content), text)
		}
		return nil
	})

	return found
}

func (s *site) expectCompactions(want int) {
	s.t.Helper()

	if got := strings.Count(s.g.Log(), "Background append only file rewriting started"); got != want {
		s.t.Errorf("%d rewrites, want %d:\n%s", got, want, s.g.Log())
	}
}

func TestIntegrationErasingUsersFreesAFullVolume(t *testing.T) {
	redistest.EachVersion(t, func(t *testing.T, program string) {
		t.Parallel()

		s := &site{t: t, program: program}
		users := s.fillVolume()
		command(t, s.settings(), 1, "gateway trim --yes", "doctor")
		if stats := s.g.Admin("/stats.json").Body; !strings.Contains(stats, "gateway trim --yes") {
			t.Errorf("the dashboard lacks the advice: %s", stats)
		}

		// Half of the data does not fit. With this setting, Redis would try as soon as it has loaded.
		s.erase(users[:10]...)
		s.g.Stop()
		s.configure("auto-aof-rewrite-min-size 1mb\n")
		s.launch()
		s.awaitLog("there is no room to compact the data's files, so erased users stay in them")
		s.expectOutage("disk_full", diskIsFull, "erase users")
		s.expectCompactions(0)

		kept := backend(t, s.g, "GET", "/users/"+users[19]+"/inbox/counts", "")
		s.erase(users[10:18]...)
		s.awaitService()
		if strings.Contains(s.g.Log(), "will be restarted") {
			t.Errorf("Redis has exited:\n%s", s.g.Log())
		}

		s.expectRecovery()
		s.start()
		if got := backend(t, s.g, "GET", "/users/"+users[19]+"/inbox/counts", ""); got != kept {
			t.Errorf("the counts are %s, want %s", got, kept)
		}
	})
}

func TestIntegrationTrimFreesAFullVolume(t *testing.T) {
	s := &site{t: t, program: "redis-server"}
	s.fillVolume()
	s.expectCompactions(0)

	s.g.Stop()
	s.env = append(s.env, "HERALD_LOG_LENGTH=2")
	s.launch()
	s.awaitLog("will delete all but each user's newest 2")

	command(t, s.settings(), 0, "--yes would delete", "trim")
	s.expectOutage("disk_full", diskIsFull, "gateway trim --yes")
	command(t, s.settings(), 0, "Deleted", "trim", "--yes")

	s.awaitService()
	s.expectCompactions(1)
	s.expectRecovery()
}

// storeSecrets gives a user an address and a notification that contain "secret-" and the id.
func (s *site) storeSecrets(user string) {
	backend(s.t, s.g, "PUT", "/users/"+user+"/contact", `{"email":"secret-`+user+`@example.com"}`)
	s.g.Publish(user, `{"title":"secret-`+user+`"}`)
}

// newSiteWithPlainFiles returns a site whose snapshots can be searched for text.
func newSiteWithPlainFiles(t *testing.T) *site {
	s := &site{t: t, dir: t.TempDir(), program: redistest.Require(t, "redis-server")}
	s.configure("rdbcompression no\n")

	return s
}

func TestErasuresLeaveTheFilesWithinADay(t *testing.T) {
	s := newSiteWithPlainFiles(t)
	clock, env := redistest.NewClock(t)
	s.program = wrap(t, s.program, "export '"+strings.Join(env, "' '")+"'")
	s.start()

	for _, user := range []string{"gone1", "gone2", "gone3", "kept"} {
		s.storeSecrets(user)
	}
	s.erase("gone1", "gone2", "gone3")
	if !s.filesHave("last-erasure") {
		t.Error("the end of an erasure is not marked")
	}

	clock.Set(23 * time.Hour)
	s.awaitLog(compacted)
	await.True(t, "the erased users have left the files", func() bool { return !s.filesHave("secret-gone") })
	if !s.filesHave("secret-kept@example.com") {
		t.Error("the files lack another user")
	}
	s.expectCompactions(1)

	s.g.Stop()
	s.start()
	s.expectCompactions(0)
}

func TestErasuresLeaveTheFilesAfterACrash(t *testing.T) {
	s := newSiteWithPlainFiles(t)
	s.start()
	s.storeSecrets("gone")

	abandoned := filepath.Join(s.dir, "herald-restoring")
	replaced := filepath.Join(s.dir, "replaced-1")
	check(t, os.Mkdir(abandoned, 0o700))
	check(t, os.Mkdir(replaced, 0o700))
	check(t, os.WriteFile(filepath.Join(abandoned, "copy"), []byte("secret-gone"), 0o600))

	s.erase("gone")
	s.g.Kill()

	// The next gateway is killed in the middle of its rewrite.
	s.configure("rdbcompression no\nrdb-key-save-delay 900000\n")
	s.launch()
	s.awaitLog("Background append only file rewriting started")
	s.g.Kill()

	s.configure("rdbcompression no\n")
	s.launch()
	s.awaitLog(replaced)
	await.True(t, "the erased user has left the files", func() bool { return !s.filesHave("secret-gone") })
	s.expectRecovery()
}

func TestIntegrationErasuresOfAReleaseLeaveTheFiles(t *testing.T) {
	released := gatewaytest.LastRelease(t).Build(t, "cmd/gateway")
	s := newSiteWithPlainFiles(t)

	s.g = gatewaytest.Launch(t, released, s.settings()...)
	s.awaitService()
	backend(t, s.g, "PUT", "/users/gone/contact", `{"email":"secret-gone@example.com"}`)
	s.erase("gone")
	s.g.Stop()

	s.start()
	s.awaitLog(compacting)
	await.True(t, "the erased user has left the files", func() bool { return !s.filesHave("secret-gone") })
	s.erase("another")
	s.g.Stop()

	s.g = gatewaytest.Launch(t, released, s.settings()...)
	s.expectRecovery()
}
