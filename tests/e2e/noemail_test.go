package e2e

import (
	"fmt"
	"net/mail"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/mailtest"
)

const noEmailKinds = `[
	{"kind":"mention","label":{"en":"Mentions","de":"Erwähnungen","ar":"الإشارات"},"ignoreMutes":true},
	{"kind":"comment","label":{"en":"Comments","de":"Kommentare","ar":"التعليقات"}},
	{"kind":"billing","label":{"en":"Billing","de":"Abrechnung","ar":"الفواتير"},"locked":true,"lockedChannels":["email"]}]`

// lookAtSettings checks the inbox's open settings in both colour schemes, on a phone, in German and in Arabic.
func (p *tab) lookAtSettings(name string) {
	p.t.Helper()

	for _, v := range []struct {
		name, scheme, lang, dir, all string
		width                        int64
	}{
		{"dark", "dark", "en", "ltr", "All notifications", 480},
		{"phone", "light", "en", "ltr", "All notifications", 360},
		{"german", "light", "de", "ltr", "Alle Benachrichtigungen", 360},
		{"arabic", "light", "ar", "rtl", "كل الإشعارات", 480},
		{"light", "light", "en", "ltr", "All notifications", 480},
	} {
		p.do(chromedp.EmulateViewport(v.width, 760))
		p.run(fmt.Sprintf(`void (Object.assign(document.documentElement, {lang: %q, dir: %q}).style.colorScheme = %q)`, v.lang, v.dir, v.scheme))
		p.await(v.name, fmt.Sprintf(`%s[0].textContent === %q`, inSettings(part("kind-label")), v.all))
		p.look(name + "-" + v.name)
	}
}

// TestIntegrationSettingsSayWhyNoEmailComes ends an unsubscribe by keyboard, in the workspace's bell and in a general one.
func TestIntegrationSettingsSayWhyNoEmailComes(t *testing.T) {
	t.Parallel()
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	s := newSite(t, "testdata", kindsFile(t, noEmailKinds), "HERALD_LOG_RETENTION=30d",
		"HERALD_SMTP_URL=smtp://"+mock.Addr, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL="+mailOrigin)
	responds(t, s.g.Backend("PUT", "/workspaces/org_1", `{"name":"Acme"}`), 200, "")
	s.g.PublishBody(`{"userId":"alice","kind":"comment","about":"issue:17","message":{"title":"Comments on the Q3 plan"}}`)
	responds(t, s.g.Backend("PUT", "/users/alice/inbox/mutes/issue:17", ""), 200, "")
	s.g.PublishBody(`{"userId":"alice","workspace":"org_1","message":"Welcome"}`)

	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")
	p.await("the connection", theInbox+`?.herald?.state === "open"`)
	open := func(workspace string) {
		p.run(part("back") + `[0]?.click(); ` + theInbox + fmt.Sprintf(`.workspace = %q; `, workspace) + theInbox + `.show()`)
		p.await("the settings", part("settings")+`.length === 1 && (`+part("settings")+`[0].click(), true)`)

		if workspace != "" {
			scopes := inSettings(part("scope"))
			p.await("the workspace's view", scopes+`.length === 2 && (`+scopes+`[1].click(), true)`)
		}
	}
	says := func(sentences ...string) {
		t.Helper()
		p.await("the causes", inSettings(part("kind"))+`.length === 4 && `+inSettings(texts("email-off-text", sentences...)))
	}
	turnOn := func() {
		t.Helper()
		p.run(inSettings(part("turn-on")) + `[0].focus()`)
		p.do(chromedp.KeyEvent("\r"))
		says()
		awaitPreferences(t, s.g, "org_1", "map[]")
		p.await("the focus", inSettings(part("panel"))+`[0].matches(":focus")`)
	}

	mailed := 0
	mailAndUnsubscribe := func() {
		t.Helper()
		s.g.PublishBody(`{"userId":"alice","workspace":"org_1","kind":"comment","message":"Hello",` + emailFallback + `}`)
		eventually(t, "an email", func() bool { return len(mock.Messages()) > mailed })

		m, err := mail.ReadMessage(strings.NewReader(mock.Messages()[mailed]))
		if err != nil {
			t.Fatal(err)
		}
		mailed++

		link := strings.TrimPrefix(strings.Trim(m.Header.Get("List-Unsubscribe"), "<>"), mailOrigin)
		responds(t, s.g.Do("POST", link, "List-Unsubscribe=One-Click", "Content-Type: application/x-www-form-urlencoded"), 200, "")
	}

	open("org_1")
	says("You get no email because we have no address for you. Add one to your account.")
	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")
	open("org_1")
	says()
	p.await("what a mute does not stop", inSettings(texts("mutes-hint", "Muting does not stop Mentions and Billing.")))
	p.await("the mute's title", inSettings(texts("mute-name", "Comments on the Q3 plan")))
	p.await("the mute's date", inSettings(part("mute-date"))+`[0].textContent.startsWith("Muted ")`)
	p.await("the help beside the first menu", inSettings(part("schedules"))+`[0].innerText.includes("With “Automatic”")`)
	p.lookAtSettings("normal")

	mailAndUnsubscribe()
	says("Email from Acme is turned off. You still get email about Billing.")
	p.await("one mark", inSettings(texts("origin", "Unsubscribed")))
	p.await("no second way to end it", inSettings(part("reset"))+`.length === 0`)
	p.await("what the browser's column needs", inSettings(part("push-hint"))+`[0]?.textContent.includes("“Browser” column")`)
	p.lookAtSettings("unsubscribed")
	turnOn()

	open("")
	says()
	mailAndUnsubscribe()
	says("Email from Acme is turned off.")
	p.lookAtSettings("unsubscribed-elsewhere")
	turnOn()

	mailAndUnsubscribe() // so e-mail comes again
	open("org_1")
	says("Email from Acme is turned off. You still get email about Billing.")
	turnOn()

	s.g.Backend("PUT", "/users/alice/preferences/workspaces/org_1", `{"channels":{"mention":{"webpush":false,"email":true}},"emailSchedule":{"comment":"daily"}}`)
	p.await("only what differs", inSettings(texts("origin", "Changed in this workspace (Browser)", "Changed in this workspace (Email)")))
	p.await("a first row that claims no more than a default", inSettings(part("schedule-row"))+`[0].innerText.startsWith("By default")`)
	p.lookAtSettings("differing")

	p.run(inSettings(part("reset")) + `[0].click()`)
	awaitPreferences(t, s.g, "org_1", "map[]")
}

// TestIntegrationSettingsWithoutKinds also has no Web Push, and loses its gateway.
func TestIntegrationSettingsWithoutKinds(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", withMail(t)...)
	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")

	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")
	p.await("the connection", theInbox+`?.herald?.state === "open"`)
	p.run(theInbox + `.setAttribute("push", "off"); ` + theInbox + `.show()`)
	p.await("the settings", part("settings")+`.length === 1 && (`+part("settings")+`[0].click(), true)`)
	p.await("no column for browsers", inSettings(texts("column", "Notify me about", "Inbox", "Email")))
	p.lookAtSettings("no-kinds")

	s.g.Backend("PUT", "/users/alice/preferences", `{"channels":{"*":{"email":false}}}`)
	p.await("the cause", inSettings(texts("email-off-text", "Email is turned off.")))

	s.g.Kill()
	p.await("the notice", inSettings(part("notice"))+`[0].innerText.startsWith("No connection.")`)
	p.await("no second notice", part("notice")+`.length === 0`)
	p.await("the notice above the table", inSettings(part("notice"))+`[0].offsetTop < `+inSettings(part("kinds"))+`[0].offsetTop`)
	p.lookAtSettings("offline")
}
