package messaging_test

import (
	"fmt"
	"io"
	"mime/quotedprintable"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// readerSite is a site that sends e-mail to ana.
type readerSite struct {
	site
	mock      *mailtest.Mock
	settings  []string
	catalogue string
}

func startReaderSite(t *testing.T) readerSite {
	return startReaderSiteWith(t, `[{"kind":"comment","label":{"de":"Kommentare","en":"Comments"}},{"kind":"mention","ignoreMutes":true},
		{"kind":"billing","lockedChannels":["email"]}]`)
}

func startReaderSiteWith(t *testing.T, catalogue string) readerSite {
	t.Parallel()

	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(catalogue), 0o600); err != nil {
		t.Fatal(err)
	}

	redis, mock := redistest.Start(t), mailtest.StartMock(t, mailtest.MockOptions{})
	settings := []string{
		"REDIS_URL=" + redis.URL(), "HERALD_KINDS_FILE=" + kinds, "HERALD_SMTP_URL=smtp://" + mock.Addr,
		"HERALD_EMAIL_FROM=Product <notify@example.com>", "HERALD_PUBLIC_URL=https://notify.example.com",
	}

	s := readerSite{site{apptest.Start(t, settings...), t, redis.Client()}, mock, settings, catalogue}
	s.call("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	s.call("PUT", "/workspaces/acme", `{"name":"Acme <b>","appUrl":"https://acme.example","replyTo":"help@acme.example"}`)

	return s
}

// mail returns the decoded e-mail of a publish, and the path of its unsubscribe link.
func (s readerSite) mail(fields string) (text, link string) {
	s.t.Helper()

	before := len(s.mock.Messages())
	s.call("POST", "/notify", `{"userId":"ana","message":{"title":"Hi","url":"/1"},"fallback":{"after":1,"via":["email"]},`+fields+`}`)
	await.True(s.t, "the email", func() bool { return len(s.mock.Messages()) > before })

	raw := s.mock.Messages()[before]
	headers, body, _ := strings.Cut(strings.ReplaceAll(raw, "\r\n", "\n"), "\n\n")
	decoded, _ := io.ReadAll(quotedprintable.NewReader(strings.NewReader(body)))

	return headers + string(decoded), regexp.MustCompile(`/email/unsubscribe\?[^>]+`).FindString(headers)
}

func (s readerSite) post(link, form string) gatewaytest.Answer {
	return s.Do("POST", link, form, "Content-Type: application/x-www-form-urlencoded")
}

// undo presses the button of a result page, and returns its form.
func (s readerSite) undo(link, page string) (form string) {
	s.t.Helper()

	match := regexp.MustCompile(`name="undo" value="(\w+)"`).FindStringSubmatch(page)
	if match == nil {
		s.t.Fatalf("no Undo in %s", page)
	}
	s.expect(s.post(link, "undo="+match[1]), 200, "The change is undone")

	return "undo=" + match[1]
}

func TestUnsubscribePageOffersNarrowerScopes(t *testing.T) {
	s := startReaderSite(t)
	const mutes, off = "/users/ana/inbox/mutes", `{"channels":{"*":{"email":false}}`
	general, inAcme := s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, "")
	_, link := s.mail(`"workspace":"acme","kind":"comment","about":"issue:1"`)

	s.expect(s.Do("GET", link+"&only=kind", ""), 200, `value="about"`, "in-app notifications", "<bdi>“Comments”</bdi>", "from <bdi>Acme &lt;b&gt;</bdi>", `action="?scope=`)
	s.expect(s.post(link, "only=everything"), 400, "nothing was changed")
	s.expect(s.post(link, "undo="), 400, "time to undo has passed")
	s.expect(s.post(link+"x", ""), 400, "not valid")
	s.has(anasGeneral, general)

	const multipart = "--b\r\nContent-Disposition: form-data; name=\"List-Unsubscribe\"\r\n\r\nOne-Click\r\n--b--\r\n"
	for _, c := range []struct{ query, form, says, path, stored string }{
		{"", "only=about", "This item is muted", mutes, `"about":"issue:1","workspace":"acme"`},
		{"&only=kind", "", "no longer get emails about <bdi>“Comments”", anasGeneral, `"unsubscribed":["comment"]`},
		{"", "only=workspace", "no longer get emails from <bdi>Acme", anasAcme, off},
		{"", "List-Unsubscribe=One-Click", "no longer get emails from <bdi>Acme", anasAcme, off},
		{"", multipart, "no longer get emails from <bdi>Acme", anasAcme, off},
		{"", "", "All notification emails for this account are turned off", anasGeneral, off},
	} {
		var a gatewaytest.Answer
		if c.form == multipart {
			a = s.Do("POST", link, c.form, "Content-Type: multipart/form-data; boundary=b")
		} else {
			a = s.post(link+c.query, c.form)
		}

		page := s.expect(a, 200, c.says)
		s.call("GET", c.path, "", c.stored)
		if c.path != anasGeneral {
			s.has(anasGeneral, general)
		}

		s.expect(s.post(link, s.undo(link, page)), 200, "The change is undone")
		s.has(anasGeneral, general)
		s.has(anasAcme, inAcme)
		s.call("GET", mutes, "", `"mutes":[]`)
	}

	old, _, _ := strings.Cut(link, "&")
	s.expect(s.post(old, "only=kind"), 400, "nothing was changed")
	s.undo(old, s.expect(s.post(old, "List-Unsubscribe=One-Click"), 200, "All notification emails"))

	text, link := s.mail(`"workspace":"org_91bc","kind":"mention","about":"issue:1"`)
	page := s.expect(s.Do("GET", link, ""), 200, "from this workspace")
	if strings.Contains(text+page, "org_91bc") || strings.Contains(page, `value="about"`) {
		t.Errorf("an id is shown, or a mute without effect is offered:\n%s\n%s", text, page)
	}
	s.expect(s.post(link, "only=about"), 400, "nothing was changed")
	s.expect(s.post(link, "List-Unsubscribe=One-Click"), 200, "All notification emails")
}

func TestAWorkspacesEssentialEmail(t *testing.T) {
	s := startReaderSite(t)

	text, link := s.mail(`"workspace":"acme","kind":"billing"`)
	for _, want := range []string{`From: "Acme <b>" <notify@example.com>`, "Reply-To: <help@acme.example>", `href="https://acme.example/1"`, ">Acme &lt;b&gt;<", "are always sent"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if link != "" || strings.Contains(text, "unread") {
		t.Error(text)
	}

	for workspace, warns := range map[string]bool{"acme": false, "beta": true} {
		body := s.call("POST", "/notify", `{"userId":"bo","workspace":"`+workspace+`","message":{"title":"Hi","url":"/1"},"fallback":{"after":"1h","via":["email"]}}`)
		if strings.Contains(body, "is relative") != warns {
			t.Errorf("%s: %s", workspace, body)
		}
	}
}

func TestTheDoctorWarnsUntilAFallbackNamesEmail(t *testing.T) {
	s := startReaderSite(t)
	advice := func(more ...string) string {
		cfg, err := app.Parse(nil, slices.Concat(gatewaytest.Settings("", gatewaytest.PatientWithRedis), s.settings, more))
		if err != nil {
			t.Fatal(err)
		}

		findings, err := commands.DiagnoseEmail(cfg, nil, true)
		if err != nil {
			t.Fatal(err)
		}

		for _, f := range findings {
			if f.Name == "e-mail fallback" {
				return f.Advice
			}
		}

		return ""
	}

	s.publish("x", `"userId":"ana"`)
	ways := regexp.MustCompile(`^set (\S+), or publish with (\S+)$`).FindStringSubmatch(advice("HERALD_FALLBACK=*=10m:read:webpush"))
	if ways == nil {
		t.Fatal("no warning")
	}
	if left := advice(ways[1]); left != "" {
		t.Errorf("with the rule: %s", left)
	}

	s.publish("x", fmt.Sprint(`"userId":"ana",`, ways[2]))
	await.True(t, "the end of the warning", func() bool { return advice() == "" })
}
