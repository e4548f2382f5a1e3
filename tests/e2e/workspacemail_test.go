package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

// TestIntegrationOnePersonInTwoWorkspaces saves pictures of the e-mails and the unsubscribe page if -pictures is set.
func TestIntegrationOnePersonInTwoWorkspaces(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	kinds := kindsFile(t, `[{"kind":"comment","label":{"en":"Comments","ar":"التعليقات"}},{"kind":"billing","lockedChannels":["email"]}]`)
	g := gatewaytest.Start(t, gatewaytest.Settings("", mailSettings(server, kinds, "HERALD_EMAIL_FROM=Product <notify@example.com>")...)...)
	b := startBrowser(t, g)

	call := func(method, path, body, part string) {
		t.Helper()
		responds(t, g.Backend(method, path, body), 200, part)
	}
	call("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`, "")
	call("PUT", "/workspaces/org_7f3a", `{"name":"Acme Inc.","accent":"#c2410c","appUrl":"https://acme.example","replyTo":"help@acme.example"}`, "")
	call("PUT", "/workspaces/org_91bc", `{"name":"Beta Labs","logoUrl":"`+g.URL+`/assets/avatar.svg"}`, "")
	call("PUT", "/users/ana/preferences/workspaces/org_7f3a", `{"channels":{"like":{"email":false}}}`, "")

	publish := func(kinds ...string) {
		var items []string
		for _, workspace := range []string{"org_7f3a", "org_91bc"} {
			for _, kind := range kinds {
				items = append(items, fmt.Sprintf(`{"userId":"ana","workspace":%q,"kind":%q,"about":"issue:17",
					"message":{"title":"New %[2]s on Roadmap","text":"Can we move this to May?","url":"/17"},
					"fallback":{"after":"1s","unless":"read","via":["email"],"digest":"1s"}}`, workspace, kind))
			}
		}
		call("POST", "/notify/batch", `{"notifications":[`+strings.Join(items, ",")+`]}`, "")
	}

	seen := 0
	receive := func(n int) map[string]mailtest.Message {
		bySender := map[string]mailtest.Message{}
		for _, summary := range server.Await(seen + n)[seen:] {
			m := server.Read(summary)
			bySender[m.Header.Get("From")] = m
			if strings.Contains(summary.Subject+m.Text+m.HTML, "org_") {
				t.Errorf("an id is shown: %s", m.Text)
			}
		}
		seen += n

		return bySender
	}
	const acme, beta = `"Acme Inc." <notify@example.com>`, `"Beta Labs" <notify@example.com>`

	press := func(p *tab, button, result string) {
		t.Helper()
		p.do(chromedp.Click(chromedp.CSS(button)))
		p.await(result, fmt.Sprintf(`document.body.textContent.includes(%q)`, result))
	}
	openLink := func(m mailtest.Message) *tab {
		return b.open(strings.TrimPrefix(strings.Trim(m.Header.Get("List-Unsubscribe"), "<>"), mailOrigin))
	}

	gatewaytest.WhilePaused(t, g, func() { publish("comment", "comment", "like") })
	mails := receive(2)
	if !strings.Contains(mails[acme].Text, "2 unread") || !strings.Contains(mails[acme].Text, "https://acme.example/17") || !strings.HasPrefix(mails[beta].Text, "3 unread") {
		t.Fatalf("%+v", mails)
	}
	b.pictureEmail("acme", mails[acme])
	b.pictureEmail("beta", mails[beta])

	p := openLink(mails[acme])
	p.checkUnsubscribePage("ask")
	press(p, "[value=workspace]", "no longer get emails from Acme Inc.")
	p.checkUnsubscribePage("done")

	publish("comment")
	if mails := receive(1); mails[beta].Text == "" {
		t.Fatalf("after the unsubscribe: %+v", mails)
	}

	p.run(`sessionStorage.form = document.forms[0].outerHTML`)
	press(p, "button", "The change is undone")
	p.checkUnsubscribePage("undone")
	p.run(`document.querySelector("main").innerHTML = sessionStorage.form`) // as in a second tab
	press(p, "button", "The change is undone")
	p.run(`document.querySelector("main").innerHTML = sessionStorage.form; document.querySelector("[name=undo]").value = "UNKNOWN"`)
	press(p, "button", "time to undo has passed")
	p.checkUnsubscribePage("expired")

	call("PUT", "/users/ana/contact", `{"email":"ana@example.com","locale":"ar"}`, "")
	gatewaytest.WhilePaused(t, g, func() {
		publish("comment")
		call("DELETE", "/users/ana/workspaces/org_91bc", "", `"recalled":5`)
	})
	mails = receive(1)
	if mails[acme].Text == "" {
		t.Fatalf("after Undo and leaving: %+v", mails)
	}
	b.pictureEmail("arabic", mails[acme])

	p = openLink(mails[acme])
	p.checkUnsubscribePage("ask-arabic")
	press(p, "[value=workspace]", "تراجع")
	p.checkUnsubscribePage("done-arabic")

	call("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`, "")
	call("POST", "/notify", `{"userId":"ana","workspace":"org_7f3a","kind":"billing","message":{"title":"Your payment failed","severity":"error"},`+emailFallback+`}`, "")
	mails = receive(1)
	if len(mails) != 1 || !strings.HasPrefix(mails[acme].Text, "[Error] Your payment failed") {
		t.Fatalf("%+v", mails)
	}
	b.pictureEmail("essential", mails[acme])
}

func (p *tab) checkUnsubscribePage(name string) {
	p.t.Helper()

	p.checkLayout("unsubscribe-"+name+"-phone", "dark", 375)
	if *pictures != "" {
		p.checkLayout("unsubscribe-"+name, "light", 640)
	}
}

func (b *browser) pictureEmail(name string, m mailtest.Message) {
	b.t.Helper()
	if *pictures == "" {
		return
	}

	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, m.HTML) }))
	b.t.Cleanup(site.Close)

	p := b.openAt(site.URL)
	p.emulate("light", 640)
	p.picture("email-" + name + ".png")
	p.emulate("dark", 375)
	p.picture("email-" + name + "-phone.png")
}
