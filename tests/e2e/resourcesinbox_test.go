package e2e

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

const bellOfPage = `document.querySelector("herald-inbox")`

// openFocused opens a tab that stays visible and focused beside others.
func (b *browser) openFocused(url string) *tab {
	b.t.Helper()
	p := b.openAt(url)
	p.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
		_, err = chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
		return v, err
	})

	return p
}

// openInbox opens the page with an inbox, and waits for its connection.
func (b *browser) openInbox(site *app) *tab {
	b.t.Helper()
	p := b.openFocused(site.URL + "/inbox.html")
	p.await("the connection", bellOfPage+`?.herald?.state === "open"`)

	return p
}

func publishAbout(g *gatewaytest.Gateway, about, title string) {
	g.PublishBody(fmt.Sprintf(`{"userId":"alice","workspace":"acme","about":%q,"message":{"title":%q}}`, about, title))
}

// TestViewingInTwoTabs: the tab with the connection is visible too, and toasts only other things.
func TestViewingInTwoTabs(t *testing.T) {
	t.Parallel()
	site := newApp(t)
	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
	site.gateway.set(g.URL)
	publishAbout(g, "issue:17", "old")

	b := startBrowser(t, g)
	leader := b.openInbox(site)
	viewer := b.openInbox(site)
	for _, p := range []*tab{leader, viewer} {
		p.run(`void ` + bellOfPage + `.herald.toast((n) => { localStorage.toasts = (localStorage.toasts ?? "") + n.message.title; })`)
	}

	viewer.run(bellOfPage + `.setAttribute("viewing", "issue:17")`)
	viewer.pressKey("Shift", 16)
	leader.await("the old one read", bellOfPage+`.herald.unread === 0`)

	publishAbout(g, "issue:17", "viewed")
	publishAbout(g, "issue:18", "other")
	leader.await("one toast and one unread", `localStorage.toasts === "other" && `+bellOfPage+`.herald.unread === 1`)

	viewer.run(bellOfPage + `.setAttribute("viewing", "issue:18")`)
	leader.await("the other thing read", bellOfPage+`.herald.unread === 0 && localStorage.toasts === "other"`)
}

// TestMutingInTheInbox mutes by an item's button, and undoes mutes in the settings.
func TestMutingInTheInbox(t *testing.T) {
	t.Parallel()
	site := newApp(t)
	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
	site.gateway.set(g.URL)

	publishAbout(g, "issue:18", "Bo closed “Dark mode”")
	g.Backend("PUT", "/users/alice/inbox/mutes/gone:1", "")
	g.Backend("PUT", "/users/alice/inbox/mutes/issue:18?workspace=acme", "")
	for range 2 {
		g.PublishBody(`{"userId":"alice","workspace":"acme","about":"issue:17","message":{"title":"Comments on <b>Login</b>"},
			"group":{"key":"comments","actor":{"id":"ana","name":"Ana"}}}`)
	}

	p := startBrowser(t, g).openInbox(site)
	enter := func(element string) {
		p.run(element + `.focus()`)
		p.do(chromedp.KeyEvent("\r"))
	}
	look := func(name string) {
		p.await("the end of the panel's animation", part("panel")+`[0].getAnimations().length === 0`)
		p.look("mutes-" + name)
	}
	const offline = `window.realFetch = fetch; void (window.fetch = () => Promise.reject(new TypeError("offline")))`
	const online = `void (window.fetch = realFetch)`

	p.run(bellOfPage + `.show()`)
	p.await("the true states", texts("mute", "Mute", "Unmute"))
	p.await("the count of one person's comments", texts("events", "2 updates"))

	p.run(offline)
	enter(part("mute") + `[0]`)
	p.await("the failure", texts("action-said", "That did not work. Please try again.")+` && `+texts("mute", "Mute", "Unmute"))
	look("item")

	p.run(online)
	p.do(chromedp.KeyEvent("\r"))
	p.await("the mute, and nothing read", texts("mute", "Unmute", "Unmute")+` && `+part("unread")+`.length === 2`)

	enter(part("settings") + `[0]`)
	p.await("the mutes, as text", inSettings(texts("mute-name", "Comments on <b>Login</b>", "Bo closed “Dark mode”", "gone:1")))

	p.run(offline)
	enter(inSettings(part("unmute")) + `[0]`)
	p.await("the failure", inSettings(part("mute-said"))+`[0].textContent !== ""`)
	p.run(online)
	look("full")

	p.run(`document.documentElement.style.colorScheme = "dark"`)
	p.do(chromedp.EmulateViewport(360, 700))
	look("phone")

	for left := 2; left >= 0; left-- { // the focus moves to the next row
		p.do(chromedp.KeyEvent("\r"))
		p.await("one mute less", fmt.Sprintf(`%s.length === %d`, inSettings(part("mute")), left))
	}
	p.await("the empty list", inSettings(texts("mutes-said", "Nothing is muted.")))
	look("empty")

	enter(part("back") + `[0]`)
	p.await("the items", texts("mute", "Mute", "Mute"))
	look("item-phone")
}

// TestCardsOfTheDemo gets a comment on a card, opens the card, comments on it and mutes it.
func TestCardsOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)
	p := startBrowser(t, g).openFocused(g.URL + "/demo/as/alice/")
	p.awaitState("alice", "open")
	p.awaitState("bob", "open")

	g.PublishBody(`{"userId":"alice","workspace":"demo-acme","about":"task:faq","message":{"text":"bob: Could you have a look?"}}`)
	p.awaitUnread("alice", 1)
	p.do(click("faq a"))
	p.awaitUnread("alice", 0)

	p.run(`document.getElementById("task-text").value = "Thanks"; document.getElementById("task-form").requestSubmit()`)
	p.awaitItem("bob", "Thanks")

	p.do(click("task-mute"))
	p.await("the mute", textOf("task-mute")+` === "Unmute"`)
	p.do(click("task-reply"))
	p.await("a skipped comment", textOf("requests")+`.includes('"muted"')`)
	p.picture("demo-card.png")
}
