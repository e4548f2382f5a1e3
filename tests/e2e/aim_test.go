package e2e

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const requestForApproval = `"kind":"approval","message":{"title":"May I deploy?","actions":[{"id":"yes","label":"Approve"},{"id":"no","label":"Reject"}]}`

func commentOn(issue int, text string) string {
	return fmt.Sprintf(`"kind":"comment.new","about":"issue:%d","message":%q`, issue, text)
}

// pointAt moves the mouse to the middle of an element, and returns that place.
func (p *tab) pointAt(element string) (x, y float64) {
	p.t.Helper()

	middle := `(({x, y, width, height}) => [x + width / 2, y + height / 2])(` + element + `.getBoundingClientRect())`

	at, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]float64](middle))
	if err != nil {
		p.t.Fatal(err)
	}

	p.do(chromedp.MouseEvent("mouseMoved", at[0], at[1]))

	return at[0], at[1]
}

// pointAway takes the mouse off the list, which then shows what arrives.
func (p *tab) pointAway() { p.do(chromedp.MouseEvent("mouseMoved", 0, 0)) }

// withAndWithoutStack runs a test in the open panel of an inbox that has these notifications, each in a row of its own.
func withAndWithoutStack(t *testing.T, all []string, test func(*testing.T, site, *tab)) {
	t.Helper()

	for _, stack := range []bool{true, false} {
		t.Run(fmt.Sprint("stack=", stack), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "testdata", kindsFile(t, trackerKinds))
			publishToAlice(t, s.g, all...)

			p := openPlainInbox(t, s)
			p.do(chromedp.EmulateViewport(900, 900))
			p.run(fmt.Sprint(theInbox, `.stack = `, stack))
			p.await("the rows", fmt.Sprint(part("mute"), `.length === `, len(all), ` && !`, part("panel"), `[0].getAnimations().length`))

			test(t, s, p)
		})
	}
}

func TestClickHitsTheRowThatWasAimedAt(t *testing.T) {
	t.Parallel()

	all := []string{commentOn(5, "kept"), commentOn(4, "tall\nrow\nhere"), commentOn(3, "next"), commentOn(2, "aimed at"), commentOn(1, "recalled")}

	withAndWithoutStack(t, all, func(t *testing.T, s site, p *tab) {
		x, y := p.pointAt(part("archive") + `[1]`)
		publishToAlice(t, s.g, commentOn(6, "arrival"), `"kind":"mention","about":"issue:2","message":"late mention"`)
		p.await("the hint and the count", texts("arrivals", "2 new")+` && `+part("count")+`.some((e) => e.textContent === "7")`)

		p.do(chromedp.MouseClickXY(x, y), chromedp.MouseClickXY(x, y, chromedp.ClickCount(2)))
		p.await("one row less", rowsAre("recalled", "next", "tall", "kept")+` && `+texts("undo-subject", "aimed at"))

		p.do(chromedp.MouseClickXY(x, y))
		responds(t, s.g.Backend("DELETE", "/users/alice/notifications?about=issue:1", ""), 200, "")
		p.await("the recall", rowsAre("tall", "kept"))

		p.do(chromedp.MouseClickXY(x, y))
		awaitListed(t, s.g, "archived=true", "tall\nrow\nhere", "next", "aimed at")

		p.do(chromedp.MouseClickXY(p.pointAt(part("arrivals") + `[0]`)))
		p.await("the arrivals", rowsAre("late mention", "arrival", "kept")+` && `+texts("arrivals"))
	})
}

func TestFocusFollowsAReplacedItem(t *testing.T) {
	t.Parallel()

	const group = `,"group":{"key":"likes"}`

	withAndWithoutStack(t, []string{commentOn(3, "below"), commentOn(2, "liked") + group, commentOn(1, "above")}, func(t *testing.T, s site, p *tab) {
		p.run(part("item") + `[1].focus()`)
		publishToAlice(t, s.g, commentOn(2, "liked again")+group)
		p.await("the new event", focused+`?.textContent.includes("liked again")`)

		p.do(chromedp.KeyEvent("e"))
		awaitListed(t, s.g, "archived=true", "liked again")
	})
}

func TestARequestThatHasJustComeToTheFrontTakesNoClickOrKey(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, `"about":"a",`+requestForApproval, `"about":"a","ref":"second",`+requestForApproval)

	p := startBrowser(t, s.g).openFullPage(s)
	p.await("the row", closedRowsHave("2"))
	p.run(`window.clock = 0; performance.now = () => clock; ` + part("item") + `[0].focus()`)

	x, y := p.pointAt(part("action") + `[0]`)
	responds(t, s.g.Backend("DELETE", "/users/alice/notifications?about=a&ref=second", ""), 200, "")
	p.await("the other request", closedRowsHave())
	p.do(chromedp.MouseClickXY(x, y), chromedp.KeyEvent("e"))

	p.run(`clock += 1000`)
	p.do(chromedp.MouseClickXY(p.pointAt(part("action") + `[1]`)))
	p.await("only her later choice", texts("action-taken", "Reject"))
}

func TestAScrolledListLeadsToItsArrivals(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, slices.Repeat([]string{`"message":"old"`}, 20)...)

	p := openPlainInbox(t, s)
	p.run(part("scroller") + `[0].scrollTop = 400`)
	publishToAlice(t, s.g, `"message":"while open"`)
	p.await("the hint", texts("arrivals", "1 new"))

	p.run(theInbox + `.hide()`)
	publishToAlice(t, s.g, `"message":"while closed"`)
	p.await("the arrival", theInbox+`.herald.unread === 22`)
	p.run(theInbox + `.show()`)
	p.await("the hint for both", texts("arrivals", "2 new")+` && !`+part("panel")+`[0].getAnimations().length && `+part("scroller")+`[0].scrollTop > 0`)

	p.run(part("arrivals") + `[0].click()`)
	p.await("the newest", focused+`.textContent.includes("while closed") && `+texts("arrivals"))
}

func TestKeysOfTheFeed(t *testing.T) {
	t.Parallel()

	withAndWithoutStack(t, []string{commentOn(3, "third"), commentOn(2, "second"), commentOn(1, "first")}, func(t *testing.T, s site, p *tab) {
		ctrl := chromedp.KeyModifiers(kb.ModifierCtrl)
		name := `((row) => row.getAttribute("aria-labelledby").split(" ").map((id) => row.getRootNode().getElementById(id).textContent).join())`
		p.run(`window.heard = ""; addEventListener("keydown", (e) => { if (/^[a-z]$/.test(e.key)) heard += e.key; })`)

		p.do(chromedp.MouseClickXY(p.pointAt(part("tab")+`[0]`)), chromedp.KeyEvent("zjxu"))
		p.await("the names", part("item")+`.map(`+name+`).map((name) => name.includes("unread")).join() === "false,true,true" && heard === ""`)

		p.run(focused + `.dispatchEvent(new KeyboardEvent("keydown", {key: "€", code: "KeyE", bubbles: true, composed: true}))`)
		p.do(chromedp.KeyEvent("e"))
		awaitListed(t, s.g, "archived=true", "second")

		p.do(chromedp.KeyEvent("z", ctrl))
		awaitListed(t, s.g, "archived=true")
		p.await("the undo", notice("Undone"))

		for _, exit := range []struct {
			keys      string
			modifiers kb.Modifier
			to        string
		}{
			{kb.End, kb.ModifierCtrl, "[part=scroller] ~ *"},
			{kb.Home, kb.ModifierCtrl, "[part=header]"},
			{kb.Tab + kb.Tab + kb.Tab + kb.Tab, 0, "[part=scroller] ~ *"},
			{kb.Tab, kb.ModifierShift, "[part=header]"},
		} {
			p.run(part("item") + `[1].focus()`)
			p.do(chromedp.KeyEvent(exit.keys, chromedp.KeyModifiers(exit.modifiers)))
			p.await(fmt.Sprint("the focus in the ", exit), fmt.Sprintf(`Boolean(%s?.closest(%q))`, focused, exit.to))
		}
	})
}

// openPartlyLoadedRow opens a stack that knows neither the catalogue nor more than the last comment of its first row.
func openPartlyLoadedRow(t *testing.T) (site, *tab) {
	t.Helper()

	s := newSite(t, "testdata", kindsFile(t, trackerKinds))
	publishToAlice(t, s.g, `"kind":"mention","about":"issue:1","message":"mention"`, `"about":"issue:1",`+requestForApproval,
		`"workspace":"beta",`+commentOn(1, "elsewhere"), commentOn(1, "1"), commentOn(1, "2"), commentOn(1, "3"))
	publishToAlice(t, s.g, slices.Repeat([]string{commentOn(2, "other")}, 20)...)
	publishToAlice(t, s.g, commentOn(1, "4"), `"kind":"comment.new","about":"issue:1","message":{"text":"+1","url":"/preferences.html"}`)

	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")
	p.await("the badge", theInbox+`.herald?.unread === 28`)
	p.run(holdRequests(`before=\d|preferences($|\?heraldUser)`) + theInbox + `.stack = true; ` + theInbox + `.show()`)
	p.await("the first page", rowsAre("+1", "other"))

	return s, p
}

func TestArchiveSparesWhatTheRowHadNotShown(t *testing.T) {
	t.Parallel()
	s, p := openPartlyLoadedRow(t)

	p.run(part("archive") + `[0].click(); release()`)
	p.await("the request in front", notice("5 notifications archived")+` && `+rowsAre("other", "elsewhere", "May I deploy?"))
	p.await("the mention's label, and the namesake's workspace", texts("urgent", "Mentions")+` && `+texts("workspace", "beta"))

	p.run(part("archive") + `[2].click()`)
	awaitListed(t, s.g, "about=issue:1", "elsewhere")
}

func TestOpeningARowReadsItThoughThePageIsLeft(t *testing.T) {
	t.Parallel()
	s, p := openPartlyLoadedRow(t)

	// The token seems to have expired, and no new one arrives.
	p.run(holdRequests(`token`) + `{ const now = Date.now; Date.now = () => now() + 1e10; }` + part("link") + `[0].click()`)

	awaitListedCount(t, s.g, "unread=false", 5)
	awaitListed(t, s.g, "about=issue:1&kind=comment.new&kind=mention&unread=true", "mention", "elsewhere")
}

func TestRouterReadsTheWholeRow(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, commentOn(1, "first"), commentOn(1, "second"))

	p := startBrowser(t, s.g).openFullPage(s)
	p.await("a row without the kind's name", rowsAre("second")+` && `+part("mute")+`.length === 1 && `+texts("kind"))
	p.run(`addEventListener("notificationclick", (e) => { e.preventDefault(); e.markRead(); }); ` + part("item") + `[0].click()`)

	awaitListed(t, s.g, "unread=true")
}

// TestIntegrationLooksOfALiveList checks each state with axe-core, and takes its picture.
func TestIntegrationLooksOfALiveList(t *testing.T) {
	t.Parallel()

	for _, look := range []struct {
		name, page, script string
		width              int64
	}{
		{"page", "/fullpage.html", "", 1200},
		{"dark", "/inbox.html", `root.style.colorScheme = "dark"`, 520},
		{"phone", "/inbox.html", "", 375},
		{"rtl", "/inbox.html", `Object.assign(root, {lang: "ar", dir: "rtl"})`, 520},
		{"plain", "/inbox.html", theInbox + `.stack = false`, 520},
	} {
		t.Run(look.name, func(t *testing.T) {
			s := newSite(t, "testdata", kindsFile(t, trackerKinds))
			comment := func(workspace, title, text string) string {
				return fmt.Sprintf(`"kind":"comment.new","workspace":%q,"about":%q,"message":{"title":%[2]q,"text":%q,"url":"#"}`, workspace, title, text)
			}

			responds(t, s.g.Backend("PUT", "/workspaces/a", `{"name":"Acme"}`), 200, "")
			responds(t, s.g.Backend("PUT", "/workspaces/b", `{"name":"Orbit Labs"}`), 200, "")
			publishToAlice(t, s.g,
				comment("a", "Slow search", "Emi: Fixed in the last deploy."), comment("a", "Rate limits", "Dev: Looks good to me."),
				comment("b", "Roadmap", "Hana: May works for me."), comment("a", "Roadmap", "Bo: Can we move this?"),
				`"about":"deploy",`+requestForApproval,
				comment("a", "Login fails", "Bo: I can reproduce it on staging."), comment("a", "Login fails", "Carla: Only in Safari."),
				comment("a", "Login fails", "Dev: This needs a test for the empty case before we merge it."))

			p := startBrowser(t, s.g).openFocused(s.url + look.page)
			p.do(chromedp.EmulateViewport(look.width, 900))
			p.await("the element", theInbox+`.herald?.unread === 8`)
			p.run(`{ const root = document.documentElement; document.body.style.font = "12px system-ui"; ` +
				theInbox + `.stack = true; ` + look.script + `; ` + theInbox + `.show(); }`)
			p.await("the rows", texts("workspace", "Acme", "Orbit Labs")+` && `+part("mute")+`.length >= 6`)

			p.run(part("stack-toggle") + `[0]?.click(); ` + part("mute") + `.at(-2).click()`)
			p.await("the mute", part("muted")+`.length === 1 && `+part("undo")+`.length === 1`)
			p.run(part("archive") + `.at(-1).click()`)

			p.pointAt(part("item") + `[1]`)
			publishToAlice(t, s.g, commentOn(8, "new"), commentOn(9, "new"))
			p.await("the hint", `/[2٢]/.test(`+part("arrivals")+`[0]?.textContent)`)

			for _, found := range p.axe() {
				t.Error(found)
			}

			p.picture("aim-" + look.name + ".png")
		})
	}
}
