package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// keepToasts is a script after which a toast's time is over only when the test calls timeIsUp().
const keepToasts = `{
	const [set, clear, due] = [setTimeout, clearTimeout, new Map()];
	let last = 0;
	window.setTimeout = (f, ms) => ms === 6000 ? (due.set(--last, f), last) : set(f, ms);
	window.clearTimeout = (id) => due.delete(id) || clear(id);
	window.timeIsUp = () => [...due].forEach(([id, f]) => due.delete(id) && f());
}`

// waitingToasts is a JavaScript expression for whether that many toasts exist, and none of them can be seen.
func waitingToasts(count int) string {
	return fmt.Sprintf(`%s.shadowRoot.querySelectorAll("[part=toast]").length === %d && %s`, theInbox, count, texts("toast"))
}

// doubleClick clicks twice in the same place. Between the clicks, it waits until the page has reacted.
func (p *tab) doubleClick(element, reacted string) {
	p.t.Helper()

	p.run(element + `.scrollIntoView({block: "nearest"})`)
	x, y := p.pointAt(element)

	p.do(chromedp.MouseClickXY(x, y))
	p.await("the effect of the first click", reacted)
	p.do(chromedp.MouseClickXY(x, y, chromedp.ClickCount(2)))
}

func TestToastsWaitUntilTheyCanBeClicked(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := openFocusedInbox(t, s)

	p.run(keepToasts + `
		const add = (parent, tag) => parent.appendChild(document.createElement(tag));
		window.plain = add(document.body, "dialog");
		window.concealed = add(add(document.body, "div").attachShadow({mode: "closed"}), "dialog");
		const video = add(document.body, "div");
		document.querySelector("#before").onclick = () => video.requestFullscreen();`)

	for _, c := range []struct {
		name    string
		block   func()
		unblock string
	}{
		{"a dialog", func() { p.run(`plain.showModal()`) }, `plain.close()`},
		{"a dialog in a closed shadow root", func() { p.run(`concealed.showModal()`) }, `concealed.close()`},
		{"an inert page", func() { p.run(`document.body.inert = true`) }, `document.body.inert = false`},
		{"fullscreen", func() { p.do(click("before")) }, `void document.exitFullscreen()`},
	} {
		s.g.Publish("alice", `"before"`)
		p.await("a toast before "+c.name, texts("toast", "before"))

		c.block()
		p.await("no toast over "+c.name, waitingToasts(1))

		s.g.Publish("alice", `"meanwhile"`)
		p.await("no new toast over "+c.name, waitingToasts(2))

		p.run(`timeIsUp(); ` + c.unblock)
		p.await("both toasts after "+c.name, texts("toast", "before", "meanwhile")+` && !`+part("toast")+`[1].getAnimations().length`)

		p.doubleClick(part("toast")+`[1].querySelector("[part=close]")`, texts("toast", "before"))
		p.await("the toast that was not aimed at", texts("toast", "before"))

		p.pointAway()
		p.run(`timeIsUp()`)
		p.await("its end", waitingToasts(0))
	}

	p.await("that nothing counts as seen or read", texts("badge", "8")+` && `+pageClient+`.unread === 8`)

	p.run(`plain.showModal()`)
	recalled := s.g.Publish("alice", `"recalled"`).ID
	p.await("a waiting toast", waitingToasts(1))
	responds(t, s.g.Backend("DELETE", fmt.Sprint("/users/alice/notifications/", recalled), ""), 200, "")
	p.await("its recall", waitingToasts(0))

	p.run(`plain.append(` + theInbox + `)`)
	s.g.Publish("alice", `"inside"`)
	p.await("the toast of an inbox in the dialog", texts("toast", "inside"))
}

// openFocusedInbox opens a page whose bell is connected.
func openFocusedInbox(t *testing.T, s site) *tab {
	t.Helper()

	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")
	p.await("a connection", pageClient+`?.state === "open"`)

	return p
}

func TestToastsDoNotCoverAnotherOpenInbox(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := openFocusedInbox(t, s)
	p.run(keepToasts)

	s.g.Publish("alice", `"first"`)
	p.await("a toast", texts("toast", "first"))

	p.run(`window.other = Object.assign(document.createElement("herald-inbox"), {inline: true, herald: ` + pageClient + `});
		document.querySelector("main").append(other)`)
	p.await("no toast for what the open inbox lists", waitingToasts(0))

	s.g.Publish("alice", `"second"`)
	s.g.PublishBody(`{"userId":"alice","message":"not stored","ephemeral":true}`)
	p.await("only what it does not list", texts("toast", "not stored"))

	p.run(`timeIsUp(); other.style.marginTop = "200vh"`)
	s.g.Publish("alice", `"third"`)
	p.await("a toast while it is out of view", texts("toast", "third"))

	p.run(`timeIsUp(); other.style.marginTop = ""; Object.assign(other, {inline: false, workspace: "acme"}).show()`)
	s.g.PublishBody(`{"userId":"alice","workspace":"beta","message":"elsewhere"}`)
	p.await("no toast over another bell's panel", waitingToasts(1))

	p.run(`other.hide()`)
	p.await("the toast afterward", texts("toast", "elsewhere"))
}

func TestPauseSymbolEndsWithThePause(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openFocused("about:blank")

	// Long timers are noted from the start. A short one must not be cancelled, because it may be that of a pending draw.
	p.openWithScript(s.url+"/inbox.html", `{
		const set = setTimeout;
		const long = [];
		window.setTimeout = (f, ms) => { const id = set(f, ms); if (ms >= 1000) long.push(id); return id; };
		window.endLongTimers = () => {
			long.forEach((id) => clearTimeout(id));
			window.setTimeout = (f, ms) => ms >= 1000 ? 0 : set(f, ms);
		};
	}`)
	p.await("a connection", pageClient+`?.state === "open"`)

	// The page's clock stands still until the symbol is there, and the minutely update of the times never comes.
	end := time.Now().Add(time.Hour).Truncate(time.Second)
	p.run(fmt.Sprintf(`window.now = %d - 200; Date.now = () => now; endLongTimers()`, end.UnixMilli()))

	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", pauseUntil(end)), 200, "")
	p.await("the symbol", part("bell-paused")+`.length === 1`)

	p.run(`now += 200`)
	p.await("its end", part("bell-paused")+`.length === 0`)
}

func TestDoubleClickInThePreferencesChangesOneThing(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", withMail(t, kindsFile(t, someKinds))...)
	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")

	for _, about := range []string{"a", "b", "c"} {
		responds(t, s.g.Backend("PUT", "/users/alice/inbox/mutes/"+about, ""), 200, "")
	}

	p := startBrowser(t, s.g).openFocused(s.url + "/preferences.html")
	p.do(chromedp.EmulateViewport(400, 1400))
	p.await("all sections, so that nothing moves", panelPart("unmute")+`.length === 3 && `+panelPart("push-switch")+`.length === 1 && `+
		panelPart("column")+`.length === 4`)
	p.run(`window.clicks = 0; ` + thePanel + `.addEventListener("click", () => clicks++)`)

	once := func(element, reacted string) {
		t.Helper()

		p.run(`clicks = 0`)
		p.doubleClick(element, reacted)
		p.await("one click on "+element, `clicks === 1 && `+reacted)
	}

	once(panelPart("unmute")+`[0]`, panelPart("unmute")+`.length === 2`)
	once(box("*", "email"), panelPart("turn-on")+`.length === 1`)
	once(panelPart("turn-on")+`[0]`, panelPart("turn-on")+`.length === 0`)

	p.run(panelPart("pause-title") + `[0].click()`)
	once(panelPart("pause-choice")+`[1]`, panelPart("resume")+`.length === 1`)
	once(panelPart("resume")+`[0]`, panelPart("resume")+`.length === 0`)

	awaitStored(t, s.g, "pausedUntil", "")
	awaitStored(t, s.g, "channels", "")
}

func TestInboxOnAPhoneHeldSideways(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", withMail(t, kindsFile(t, someKinds))...)

	for i := range 12 {
		publishToAlice(t, s.g, commentOn(i, fmt.Sprint("Comment ", i)))
	}
	publishToAlice(t, s.g, requestForApproval)
	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", pauseUntil(time.Now().Add(time.Hour))), 200, "")

	p := openFocusedInbox(t, s)
	p.do(chromedp.EmulateViewport(720, 360, chromedp.EmulateTouch))
	p.run(theInbox + `.setAttribute("search", ""); ` + theInbox + `.show()`)
	p.await("the list and the pause", part("action")+`.length === 2 && `+part("paused")+`.length === 1`)

	p.run(part("action") + `[1].click()`)
	p.await("a response without a check mark", part("item-actions")+`[0].textContent === "Your response:Reject" && !`+
		part("item-actions")+`[0].querySelector("svg")`)

	// check requires a part to have a share of the window's height, and all controls around it to be within reach.
	check := func(state, name string, share float64) {
		t.Helper()

		for _, size := range [][2]int64{{568, 320}, {932, 430}, {720, 360}} {
			p.do(chromedp.EmulateViewport(size[0], size[1], chromedp.EmulateTouch))
			p.await(fmt.Sprint("room for ", state, " at ", size), fmt.Sprintf(`innerWidth === %d && %s[0]?.offsetHeight >= innerHeight * %g`, size[0], part(name), share))
			p.await(fmt.Sprint("controls beside ", state, " at ", size), part("panel")+`.flatMap((e) => [...e.querySelectorAll("button, input")])
				.filter((e) => e.checkVisibility({visibilityProperty: true}) && !e.closest("[part=scroller]")).every((e) => {
					const {x, y, width, height} = e.getBoundingClientRect();
					return e.contains(e.getRootNode().elementFromPoint(x + width / 2, y + height / 2));
				})`)
			p.picture(fmt.Sprint("sideways-", state, "-", size[0], ".png"))
		}
	}

	check("list", "scroller", 0.5)

	p.run(part("archive") + `[1].click(); document.documentElement.style.colorScheme = "dark"`)
	p.await("the notice", part("undo")+`.length === 1`)
	check("undo", "scroller", 0.35)

	p.run(part("item") + `[0].focus()`)
	p.do(chromedp.KeyEvent("?"))
	p.await("the keys", part("keys")+`.length === 1`)
	check("keys", "keys", 0.2)
	p.run(part("dismiss") + `.forEach((e) => e.click())`)

	p.run(part("settings") + `[0].click()`)
	p.await("the settings", inSettings(part("kind"))+`.length > 0`)
	check("settings", "preferences", 0.8)

	p.run(part("back") + `[0].click(); document.documentElement.lang = "de"`)
	p.awaitText("title", "Benachrichtigungen")
	p.pointAt(part("scroller") + `[0]`)
	publishToAlice(t, s.g, commentOn(20, "arrival"))
	p.await("the hint", part("arrivals")+`.length === 1`)
	check("german", "scroller", 0.35)

	p.run(keepToasts + theInbox + `.hide()`)
	p.do(chromedp.EmulateViewport(568, 320, chromedp.EmulateTouch))

	for i := range 3 {
		publishToAlice(t, s.g, fmt.Sprintf(`"urgency":"high","message":{"title":"Request %d","text":%q,"actions":[{"id":"yes"}]}`, i, strings.Repeat("Please. ", 30)))
	}
	p.await("toasts that fit", part("toast")+`.at(-1)?.textContent.includes("Request 2") && `+part("toast")+`.every((e) => e.getBoundingClientRect().top >= 0)`)
	p.picture("sideways-toasts.png")
}
