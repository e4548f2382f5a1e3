package box

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const sendingPaused = "HERALD_SENDING=paused"

// shop is a deployment with a backup in which three users have a queued e-mail.
type shop struct {
	env     []string
	file    string
	mail    *mailtest.Mock
	gateway *gatewaytest.Gateway
}

func newShop(t *testing.T, program string) *shop {
	s := &shop{file: filepath.Join(t.TempDir(), "herald.rdb"), mail: mailtest.StartMock(t, mailtest.MockOptions{})}
	s.env = slices.Clip(settings(t, filepath.Join(t.TempDir(), "it's data"), program, "HERALD_KEY_PREFIX=shop:",
		"HERALD_SMTP_URL=smtp://"+s.mail.Addr, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=http://127.0.0.1:1"))
	s.gateway = gatewaytest.Start(t, append(s.env, sendingPaused)...)

	for _, user := range []string{"unsubscribed", "erased", "loyal"} {
		backend(t, s.gateway, "PUT", "/users/"+user+"/contact", fmt.Sprintf(`{"email":"%s@example.com"}`, user))
		s.publish(user, "1s")
	}
	s.publish("loyal", "1h")
	backend(t, s.gateway, "POST", "/notify", `{"userId":"loyal","message":{},"delay":"1h"}`)

	s.backUpWhen(t, s.env, `"emails":3,"fallbacks":1,`)
	return s
}

func (s *shop) publish(user, emailAfter string) {
	s.gateway.PublishBody(fmt.Sprintf(`{"userId":%q,"message":{"title":"Sale"},"fallback":{"after":%q,"unless":"read","via":["email"]}}`, user, emailAfter))
}

// backUpWhen repeats a backup until its counts contain a string.
func (s *shop) backUpWhen(t *testing.T, env []string, counts string) {
	t.Helper()
	await.True(t, "the backup has "+counts, func() bool {
		command(t, env, 0, "Backed up", "backup", s.file)
		return strings.Contains(string(bytesOf(t, filepath.Join(filepath.Dir(s.file), ".herald.rdb.counts"))), counts)
	})
}

// step returns the first group of a pattern in a command's advice.
func step(t *testing.T, advice, pattern string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(advice)
	if match == nil {
		t.Fatalf("nothing matches %s in:\n%s", pattern, advice)
	}

	return match[1]
}

func TestIntegrationFollowingTheStepsOfARestore(t *testing.T) {
	t.Parallel()

	redistest.EachVersion(t, func(t *testing.T, program string) {
		t.Parallel()

		s := newShop(t, program)
		backend(t, s.gateway, "PUT", "/users/unsubscribed/preferences", `{"channels":{"*":{"email":false}}}`)
		backend(t, s.gateway, "DELETE", "/users/erased", "")
		s.gateway.Stop()

		advice := command(t, s.env, 0, "Pending: 3 emails, 1 fallback, 1 scheduled notification.", "restore", s.file)

		shell := exec.CommandContext(t.Context(), "/bin/sh", "-c", step(t, advice, `1\. .*\n(.*)`))
		shell.Env = settings(t, t.TempDir(), program) // the operator's shell lacks the gateway's settings
		if out, err := shell.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", shell, err, out)
		}

		g := gatewaytest.Start(t, s.env...)
		command(t, s.env, 0, "resumed", append(strings.Fields(step(t, advice, `3\. .* (sending resume)`)), "--url", g.URL)...)
		s.backUpWhen(t, s.env, `"contact":2,"fallbacks":1,`) // no e-mails are left between these fields
		g.Stop()

		if sent := s.mail.Lines("RCPT"); len(sent) != 1 || !strings.Contains(sent[0], "loyal@") {
			t.Errorf("sent %q, want one email to the remaining user", sent)
		}
	})
}

func TestIntegrationAStagingCopySendsNothing(t *testing.T) {
	s := newShop(t, "redis-server")
	staging := append(s.env, "HERALD_DATA="+filepath.Join(t.TempDir(), "staging"))

	advice := command(t, staging, 0, "Pending: 3 emails", "restore", s.file)
	s.gateway = gatewaytest.Start(t, append(staging, step(t, advice, `On a staging copy, always set (\w+=\w+)`))...)
	backend(t, s.gateway, "POST", "/sending/resume", "")
	s.publish("loyal", "1s")
	s.backUpWhen(t, staging, `"emails":4,`)

	if inbox := backend(t, s.gateway, "GET", "/users/erased/inbox", ""); !strings.Contains(inbox, "Sale") {
		t.Errorf("the copy's inbox is %s", inbox)
	}
	s.gateway.Stop()
	if sent := s.mail.Lines("RCPT"); len(sent) > 0 {
		t.Errorf("sent %q", sent)
	}
}

func TestIntegrationRestoreCountsPendingWebhooks(t *testing.T) {
	s := &shop{file: filepath.Join(t.TempDir(), "herald.rdb")}
	env := settings(t, t.TempDir(), "redis-server", sendingPaused, "HERALD_WEBHOOK_URL=http://"+redistest.FreeAddr(t),
		"HERALD_WEBHOOK_SECRET=whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u")
	g := gatewaytest.Start(t, env...)

	g.PublishBody(`{"userId":"ana","message":{},"fallback":{"after":"1s","unless":"read","via":["webhook"]}}`)
	s.backUpWhen(t, env, `"webhooks":1`)
	g.Stop()

	command(t, env, 0, "Pending: 1 webhook", "restore", s.file)
}
