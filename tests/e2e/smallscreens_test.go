package e2e

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// lookInBothSchemes takes a light and a dark picture.
func (p *tab) lookInBothSchemes(name string) {
	p.t.Helper()

	for _, scheme := range []string{"dark", "light"} {
		media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
		if _, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, media); err != nil {
			p.t.Fatal(err)
		}

		p.picture(name + "-" + scheme + ".png")
	}
}

func TestIntegrationInboxFitsSmallScreens(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", kindsFile(t, trackerKinds))
	publishMonday(t, s.g)

	// The inbox fills a phone that is held sideways, below the app's own header.
	p := startBrowser(t, s.g).openFullPage(s)
	p.do(chromedp.EmulateViewport(750, 342, chromedp.EmulateTouch))
	p.run(`document.querySelector("h1").style.margin = 0;
		Object.assign(` + theInbox + `.style, {height: "280px"});
		void ` + theInbox + `.toggleAttribute("search")`)
	p.await("the rows", part("item")+`.length === 30 && `+part("search")+`.length === 1`)
	p.lookInBothSchemes("small-inline")

	list := part("scroller") + `[0].offsetHeight`
	p.await("room for two rows", list+` >= 2 * `+part("item")+`[1].offsetHeight`)

	p.run(part("archive") + `[0].click()`)
	p.await("the notice", notice("5 notifications archived"))
	p.lookInBothSchemes("small-inline-archived")
	p.await("half of the panel for the list", list+` >= 140`)

	// The edge behind which there are more tabs has a mark.
	p.do(chromedp.EmulateViewport(320, 568, chromedp.EmulateTouch))
	p.run(theInbox + `.style.height = "500px";
		void (` + theInbox + `.tabs = ["all", "unread", {label: "Mentions", kinds: ["mention"]}, {label: "Comments", kinds: ["comment.*"]}, "archived"])`)
	p.await("tabs that scroll", part("view")+`[0].scrollWidth > 320`)
	p.lookInBothSchemes("small-tabs")

	const marked = `["before", "after"].filter((edge) => getComputedStyle(tabs, "::" + edge).content !== "none").join()`
	p.run(`void (window.tabs = ` + part("view") + `[0])`)
	p.await("a mark at the end", marked+` === "after"`)
	p.run(`void (tabs.scrollLeft = 1000)`)
	p.await("a mark at the start", marked+` === "before"`)
	p.lookInBothSchemes("small-tabs-scrolled")

	// Each button of each toast is in the window.
	p.do(chromedp.EmulateViewport(750, 342, chromedp.EmulateTouch), chromedp.Navigate(s.url+"/inbox.html"))
	p.await("the connection", theInbox+`.herald?.state === "open"`)
	p.run(keepToasts)

	const request = `"message":{"title":"Bo asks for access to the quarterly planning folder",
		"text":"I need it for the review on Thursday, and to update the figures that Carla has sent.",
		"actions":[{"id":"yes","label":"Give access for a week"},{"id":"ask","label":"Ask for the reason first"}]}`
	publishToAlice(t, s.g, request, request)
	p.await("two toasts", part("toasts")+`[0]?.childElementCount === 2`)
	p.lookInBothSchemes("small-toasts")
	p.await("toasts inside the window", part("action")+`.length === 4 && `+part("toast")+`.every((e) => {
		const {top, bottom} = e.getBoundingClientRect();
		return top >= 0 && bottom <= innerHeight;
	})`)
}
