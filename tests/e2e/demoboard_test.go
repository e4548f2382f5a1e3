package e2e

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// pane is a JavaScript expression for the live page of a user or visitor.
func pane(id string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("#live .pane")].find((e) => e.ariaLabel === %q)`, id+"’s page")
}

func (p *tab) moveCard(id, title string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`[...%s.querySelectorAll("button")].find((e) => e.textContent === %q).click()`, pane(id), title))
}

// awaitCards waits for the titles in a user's columns, which are separated by "|".
func (p *tab) awaitCards(id, want string) {
	p.t.Helper()
	p.await(id+"’s cards", fmt.Sprintf(`[...%s.querySelectorAll(".columns > div")].map((column) =>
		[...column.querySelectorAll("button")].map((e) => e.textContent)).join("|") === %q`, pane(id), want))
}

func (p *tab) awaitBoardViewers(id, want string) {
	p.t.Helper()
	p.await("the viewers "+want, fmt.Sprintf(`[...%s.querySelectorAll(".face")].map((e) => e.textContent).sort().join() === %q`, pane(id), want))
}

func TestIntegrationLiveBoardOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)

	const id = "<b>o'n"
	b := startBrowser(t, g)
	p := b.openFocused(g.URL + "/demo/as/" + url.PathEscape(id) + "/")
	p.awaitState("bob", "open")
	p.emulate("light", 1200)

	const liveCode = `performance.getEntriesByType("resource").filter(({name}) => /\/(board|live)\.js$/.test(new URL(name).pathname)).length`
	p.await("no live code", liveCode+` === 0`)

	p.do(click("to-live"))
	p.await("the board's code and the client's", liveCode+` >= 2`)
	for _, who := range []string{id, "bob"} {
		p.awaitCards(who, "Pricing page,Help articles|Launch post|New logo")
		p.awaitBoardViewers(who, id+",bob")
	}

	// An update leaves the focused card in place, and does not scroll back to it.
	p.run(`window.card = ` + pane("bob") + `.querySelectorAll("button")[1]; card.focus(); scrollTo(0, 1e6)`)
	p.moveCard(id, "Pricing page")
	p.moveCard(id, "Launch post")
	p.awaitCards("bob", "Help articles|Pricing page|New logo,Launch post")
	p.await("the focus and the position", `document.activeElement === card && card.getBoundingClientRect().bottom < 0`)
	p.run(`scrollTo(0, 0)`)
	p.runShown(`"seq":`)
	p.awaitUnread("bob", 0)
	p.checkLayout("demo-board", "light", 1200)

	// A page that was offline skips to the newest update.
	p.run(`document.getElementById("cut").click()`)
	p.await("that the page is offline", pane(id)+`.innerText.includes("offline")`)
	p.moveCard("bob", "New logo")
	p.moveCard("bob", "Help articles")
	p.awaitCards("bob", "New logo|Pricing page,Help articles|Launch post")
	p.run(`document.getElementById("cut").click()`)
	p.awaitCards(id, "New logo|Pricing page,Help articles|Launch post")

	p.do(click("live-action"))
	p.awaitCards("bob", "")
	p.awaitBoardViewers(id, id)
	p.moveCard(id, "New logo")
	p.awaitCards(id, "|Pricing page,Help articles,New logo|Launch post")
	p.awaitCards("bob", "")
	p.checkLayout("demo-board-denied", "dark", 1200)

	// Another window knows of the denial, and follows its end.
	second := b.openFocused(g.URL + "/demo/as/" + url.PathEscape(id) + "/?live=board")
	second.await("the denial", textOf("live-action")+` === "Allow bob" && `+pane("bob")+`.innerText.includes("bob has no access")`)
	second.await("a grant without Bob", textOf("requests")+`.includes('"allow"') && !`+textOf("requests")+`.includes("bob")`)

	p.do(click("live-action"))
	for _, window := range []*tab{p, second} {
		window.awaitCards("bob", "|Pricing page,Help articles,New logo|Launch post")
		window.await("the button", textOf("live-action")+` === "Deny bob"`)
	}
	second.do(chromedp.Navigate("about:blank"))

	// A terminal can send any JSON, and the board opens a second time with it.
	p.do(click("price"))
	responds(t, g.Backend("POST", "/live", `{"about":"demo:board","message":{"todo":["<img src=x>",7],"doing":"none"}}`), 200, "")
	p.emulate("light", 320)
	p.play("board", 1)
	p.awaitCards("bob", "<img src=x>||")
	p.await("both pages on the screen", `[...document.querySelectorAll(".columns button")].map((e) => e.getBoundingClientRect())
		.every(({top, bottom}) => top >= 0 && bottom <= innerHeight)`)
	p.awaitBoardViewers("bob", id+",bob")
	p.checkLayout("demo-board-phone", "light", 320)

	for _, width := range []int64{320, 390} {
		p.emulate("light", width)
		p.await("cards that cut nothing off", `[...document.querySelectorAll(".card")].every((e) => e.scrollWidth <= e.clientWidth)`)
	}

	p.run(user("bob") + `.querySelector(".logout").click()`)
	p.await("the logout", pane("bob")+`.innerText.includes("bob is logged out")`)
	p.awaitCards("bob", "")

	p.logInToDemo("bob", "carol")
	p.awaitCards("carol", "<img src=x>||")

	g.Kill()
	p.do(click("live-action"))
	p.await("why it failed", textOf("about")+`.includes("can’t be reached")`)
	p.await("the same button", textOf("live-action")+` === "Deny carol"`)
}
