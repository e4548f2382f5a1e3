package messaging_test

import (
	"encoding/base64"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// page returns what a link shows. It must have the parts, and none of those that begin with "!".
func (s readerSite) page(link string, parts ...string) string {
	s.t.Helper()

	page := s.expect(s.Do("GET", link, ""), 200)
	for _, part := range parts {
		text, absent := strings.CutPrefix(part, "!")
		if strings.Contains(page, text) == absent {
			_, body, _ := strings.Cut(page, "<main>")
			s.t.Errorf("want %s in %s", part, body)
		}
	}

	return page
}

// mailBody publishes a whole body, and returns the unsubscribe link of the next e-mail.
func (s readerSite) mailBody(path, body string) (link string) {
	s.t.Helper()

	return s.linkAfter(func() { s.call("POST", path, body) })
}

// mailDigest is mailBody for a batch whose notifications must all be in one digest.
func (s readerSite) mailDigest(batch string) (link string) {
	s.t.Helper()

	return s.linkAfter(func() {
		gatewaytest.WhilePaused(s.t, s, func() { s.call("POST", "/notify/batch", batch) })
	})
}

// linkAfter returns the path of the unsubscribe link in the email that publish causes.
func (s readerSite) linkAfter(publish func()) (link string) {
	s.t.Helper()

	before := len(s.mock.Messages())
	publish()
	await.True(s.t, "the email", func() bool { return len(s.mock.Messages()) > before })

	return regexp.MustCompile(`/email/unsubscribe\?[^>]+`).FindString(s.mock.Messages()[before])
}

func TestThePageNamesTheResourceOnlyByTheEmailsTitle(t *testing.T) {
	s := startReaderSite(t)
	const soon = `"userId":"ana","workspace":"acme","kind":"comment","fallback":{"after":1,"via":["email"]}`

	link := s.mailBody("/notify", `{`+soon+`,"about":"issue:1","ref":"c:1","message":{"title":"Secret <plan>"}}`)
	s.publish("A later one", `"userId":"ana","workspace":"acme","about":"issue:1"`)
	s.page(link, "<bdi>Secret &lt;plan&gt;</bdi>", "!A later one", `href="https://acme.example"`,
		`href="https://acme.example#herald-settings" rel="noreferrer">Notification settings<`)
	s.expect(s.post(link, "only=about&title=Forged"), 200, "<bdi>Secret &lt;plan&gt;</bdi>")
	s.page(link, "This item is muted", `!name="only" value="about"`, `name="undo"`, "!You are unsubscribed")

	u, _ := url.Parse(link)
	encoded, _, _ := strings.Cut(u.Query().Get("scope"), ".")
	scope, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || strings.Contains(link+string(scope), "Secret") {
		t.Errorf("the link has %q, %v", scope, err)
	}

	s.call("DELETE", "/users/ana/notifications?about=issue:1&ref=c:1&workspace=acme", "")
	s.page(link, "This item is muted", "!Secret", "!A later one")

	link = s.mailBody("/notify", `{`+soon+`,"about":"issue:2","ref":"c:2","message":{"title":"Draft"}}`)
	s.call("PATCH", "/notifications?about=issue:2&ref=c:2&workspace=acme", `{"message":{"title":"Edited"}}`)
	s.page(link, `value="about"`, "!Edited")

	link = s.mailBody("/notify", `{`+soon+`,"about":"issue:3","group":{"key":"g"},"message":{"title":"First event"}}`)
	s.publish("Second event", `"userId":"ana","workspace":"acme","kind":"comment","about":"issue:3","group":{"key":"g"}`)
	s.page(link, "First event", "!Second event")
}

func TestThePageShowsWhatIsOff(t *testing.T) {
	s := startReaderSite(t)
	s.call("PUT", "/workspaces/beta", `{"name":"Beta","logoUrl":"https://beta.example/logo.png"}`)
	_, acme := s.mail(`"workspace":"acme","kind":"comment"`)
	_, beta := s.mail(`"workspace":"beta","kind":"comment"`)

	s.expect(s.post(acme, "List-Unsubscribe=One-Click"), 200)
	s.page(acme, "You are unsubscribed", "no longer get emails from <bdi>Acme", "Only in this workspace", "all your workspaces",
		`!name="only" value="workspace"`, `!value="daily"`, `name="undo"`, "!Beta", "!<img")
	s.page(beta, "Unsubscribe from these emails?", `src="https://beta.example/logo.png"`, "<bdi>Beta</bdi>", "!Acme", "!<a ")
	if policy := s.Do("GET", beta, "").Header.Get("Content-Security-Policy"); !strings.Contains(policy, "img-src https:") {
		t.Errorf("the policy blocks the logo: %s", policy)
	}

	s.call("PATCH", anasGeneral, `{"channels":{"*":{"email":false}}}`)
	s.page(beta, "These emails are turned off", "Stop all emails", "!You are unsubscribed", `!name="undo"`, `!value="daily"`)
	s.expect(s.post(beta, "only=daily"), 400, "nothing was changed")

	s.expect(s.post(beta, ""), 200)
	s.page(beta, "You are unsubscribed", "All notification emails for this account are turned off", `name="undo"`,
		`!name="only"`, `!class="main"`, `!class="minor wider"`, `!class="others"`)

	s.expect(s.as("ana", "PATCH", "/preferences/workspaces/beta", `{"channels":{"comment":{"email":true}}}`), 200)
	s.page(beta, "Stop all emails", "!You are unsubscribed", "!turned off")

	s.expect(s.Do("GET", beta+"x", ""), 400, "Nothing was changed")
}

func TestOneEmailADay(t *testing.T) {
	s := startReaderSite(t)
	s.call("PUT", anasAcme, `{"emailSchedule":{"comment":"immediate"}}`)
	general, inAcme := s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, "")

	_, link := s.mail(`"workspace":"acme","kind":"comment"`)
	page := s.page(link, `value="daily"`)
	if strings.Index(page, `value="daily"`) > strings.Index(page, `value="kind"`) {
		t.Error("of the gentler choices, it offers no email before one a day")
	}

	result := s.expect(s.post(link, "only=daily"), 200, "once a day")
	s.has(anasAcme, `{"emailSchedule":{"comment":"daily"}}`)
	s.has(anasGeneral, general)
	s.page(link, "once a day", `!name="only" value="daily"`)
	s.expect(s.post(link, "only=daily"), 200, "once a day")
	s.undo(link, result)
	s.has(anasAcme, inAcme)

	// An undo leaves a later choice alone.
	result = s.expect(s.post(link, "only=daily"), 200)
	s.call("PATCH", anasAcme, `{"emailSchedule":{"comment":"weekly"}}`)
	s.undo(link, result)
	s.page(link, `!value="daily"`)
	s.post(link, "only=daily")
	s.has(anasAcme, `{"emailSchedule":{"comment":"weekly"}}`)

	_, urgent := s.mail(`"kind":"alarm","urgency":"high"`)
	s.page(urgent, `!value="daily"`)
	s.expect(s.post(urgent, "only=daily"), 400, "nothing was changed")

	_, kindless := s.mail(`"about":"issue:1"`)
	s.page(kindless, `!value="daily"`)
	s.expect(s.post(kindless, "only=daily"), 400, "nothing was changed")

	const digest = `"userId":"ana","workspace":"other","message":"Hi","fallback":{"after":1,"via":["email"],"digest":1}`
	link = s.mailDigest(`{"notifications":[{"kind":"like",` + digest + `},{"kind":"mention",` + digest + `}]}`)
	result = s.expect(s.post(link, "only=daily"), 200)
	s.call("GET", anasGeneral, "", `"emailSchedule":{"like":"daily","mention":"daily"}`)
	s.undo(link, result)
	s.has(anasGeneral, general)
}
