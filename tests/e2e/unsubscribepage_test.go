package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
)

// TestIntegrationUnsubscribingByKeyboard saves more pictures if -pictures is set.
func TestIntegrationUnsubscribingByKeyboard(t *testing.T) {
	t.Parallel()

	server := mailtest.Start(t, mailtest.Plain)
	kinds := kindsFile(t, `[{"kind":"comment.*","label":{"en":"Comments","de":"Kommentare","ar":"التعليقات"}},{"kind":"billing","lockedChannels":["email"]},
		{"kind":"comment.mention","label":"Mentions","ignoreMutes":true},{"kind":"security.*","label":"Security","locked":true}]`)
	g := gatewaytest.Start(t, gatewaytest.Settings("", mailSettings(server, kinds, "HERALD_EMAIL_APP_URL=https://app.example")...)...)
	b := startBrowser(t, g)

	call := func(method, path, body string) {
		t.Helper()
		responds(t, g.Backend(method, path, body), 200, "")
	}
	speak := func(locale string) {
		call("PUT", "/users/ana/contact", `{"email":"ana@example.com","locale":"`+locale+`"}`)
	}

	sent := 0
	mail := func(fields string) (link string) {
		call("POST", "/notify", `{"userId":"ana","message":{"title":"Comments on the Q3 plan"},`+fields+emailFallback+`}`)
		sent++
		m := server.Read(server.Await(sent)[sent-1])

		return strings.TrimPrefix(strings.Trim(m.Header.Get("List-Unsubscribe"), "<>"), mailOrigin)
	}
	check := func(p *tab, name string) {
		t.Helper()
		p.checkLayout("unsub-"+name+"-dark-phone", "dark", 375)
		if *pictures != "" {
			p.checkLayout("unsub-"+name, "light", 640)
		}
	}
	press := func(p *tab, tabs int, result string) {
		t.Helper()
		p.do(chromedp.KeyEvent(strings.Repeat(kb.Tab, tabs) + kb.Enter))
		p.await(result, fmt.Sprintf(`document.readyState === "complete" && document.body.textContent.includes(%q)`, result))
	}
	reload := func(p *tab) {
		t.Helper()
		p.run(`window.name = document.body.innerHTML; window.isOld = true`)
		p.do(chromedp.Reload())
		p.await("the same page", `!window.isOld && document.readyState === "complete" && document.body.innerHTML === window.name`)
	}

	speak("en")
	call("PUT", "/workspaces/acme", `{"name":"Acme Inc.","accent":"#c2410c","logoUrl":"`+g.URL+`/assets/avatar.svg","appUrl":"https://acme.example"}`)
	plain := mail("")
	link := mail(`"workspace":"acme","kind":"comment.new","about":"issue:17",`)

	check(b.open(plain), "first")
	check(b.open(link+"x"), "invalid")

	p := b.open(link)
	p.await("the logo", `document.images[0].naturalWidth > 0`)
	check(p, "thing")

	for i, c := range []struct{ name, done, undone string }{
		{"workspace", "no longer get emails from Acme Inc.", "emails from Acme Inc. again"},
		{"daily", "Emails about “Comments” now come at most once a day.", "as often as they did before"},
		{"mute", "These still arrive: Mentions, Security.", "This item is no longer muted."},
		{"entry", "no longer get emails about “Comments”", "emails about “Comments” again"},
		{"all", "All notification emails for this account are turned off", "notification emails again"},
	} {
		p = b.open(link)
		press(p, i+1, c.done)
		p.await("a mute's heading", fmt.Sprintf(`(document.title === "This item is muted") === %t`, c.name == "mute"))
		check(p, "after-"+c.name)
		reload(p)
		press(p, 1, c.undone)
		reload(p)
	}
	check(p, "undone")

	// A tab that was left open must not unsubscribe a user who has turned email back on since.
	p = b.open(link)
	press(p, 5, "All notification emails for this account are turned off")
	call("POST", "/users/ana/resubscribe", "")
	p.do(chromedp.Reload())
	p.await("the choices again", `document.title === "Unsubscribe from these emails?"`)
	responds(t, g.Backend("POST", "/users/ana/resubscribe", ""), 200, `"ended":[]`)

	p.run(`document.querySelector("main").innerHTML = '<form method="post"><button name="undo" value="old">Undo</button></form>'`)
	p.do(chromedp.Click(chromedp.CSS("button")))
	p.await("a late undo", `document.readyState === "complete" && document.title.includes("time to undo has passed")`)
	check(p, "expired")

	speak("de")
	check(b.open(link), "thing-german")
	speak("ar")
	check(b.open(link), "thing-arabic")

	for _, form := range []string{"only=about", "List-Unsubscribe=One-Click"} {
		responds(t, g.Do("POST", link, form, "Content-Type: application/x-www-form-urlencoded"), 200, "")
	}
	check(b.open(link), "already-arabic")
	speak("de")
	check(b.open(link), "already-german")
	speak("en")
	p = b.open(link)
	check(p, "already")
	press(p, 1, "The change is undone")
}
