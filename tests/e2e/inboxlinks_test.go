package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The modifier keys of the DevTools protocol.
const (
	altKey = 1 << iota
	ctrlKey
	metaKey
	shiftKey
)

// gesture is a use of a mouse button, or of Enter if it has no button.
type gesture struct {
	button    input.MouseButton
	modifiers int64
	drag      float64 // px to the right
}

var (
	plainClick  = gesture{button: "left"}
	middleClick = gesture{button: "middle"}
	ctrlClick   = gesture{button: "left", modifiers: ctrlKey}
	ctrlEnter   = gesture{modifiers: ctrlKey}
)

func (p *tab) must(_ any, err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// clickOn sends trusted input to the left end of the element that a JavaScript expression returns.
func (p *tab) clickOn(element string, g gesture) {
	p.t.Helper()
	p.await("an element at rest", element+`.checkVisibility() && `+theInbox+`.shadowRoot.getAnimations().length === 0`)

	if g.button == "" {
		p.run(element + `.focus()`)
		key := input.DispatchKeyEventParams{Type: "rawKeyDown", Key: "Enter", WindowsVirtualKeyCode: 13, Modifiers: g.modifiers}
		p.must(chromedp.Call(p.ctx, input.DispatchKeyEvent, key))
		return
	}

	at, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]float64](`((r) => [r.x + 4, r.y + r.height / 2])(`+element+`.getBoundingClientRect())`))
	p.must(at, err)

	mouse := input.DispatchMouseEventParams{Type: "mousePressed", X: at[0], Y: at[1], Button: g.button, Modifiers: g.modifiers, ClickCount: 1}
	p.must(chromedp.Call(p.ctx, input.DispatchMouseEvent, mouse))

	if g.drag != 0 {
		mouse.Type = "mouseMoved"
		mouse.X += g.drag
		p.must(chromedp.Call(p.ctx, input.DispatchMouseEvent, mouse))
	}

	mouse.Type = "mouseReleased"
	p.must(chromedp.Call(p.ctx, input.DispatchMouseEvent, mouse))
}

// closeNewTab waits until exactly one tab has that path, closes it, and returns to this tab.
func (p *tab) closeNewTab(path string) {
	p.t.Helper()

	var found []target.ID
	eventually(p.t, "one tab at "+path, func() bool {
		all, err := chromedp.Targets(p.ctx)
		p.must(all, err)

		found = nil
		for _, info := range all {
			if strings.HasSuffix(info.URL, path) {
				found = append(found, info.TargetID)
			}
		}
		return len(found) == 1
	})

	other, closeOther := chromedp.NewContext(p.ctx, chromedp.WithTargetID(found[0]))
	err := chromedp.Do(other)
	closeOther()
	p.must(nil, err)

	p.must(chromedp.Call(p.ctx, page.BringToFront, struct{}{}))
}

func (p *tab) awaitStoredUnread(want int) {
	p.t.Helper()
	eventually(p.t, fmt.Sprint(want, " unread at the gateway"), func() bool { return int(inboxOf(p.t, p.g, "alice").Unread) == want })
}

// openRoutingApp opens a page whose router takes every click that it is offered. Its toasts do not time out.
func openRoutingApp(t *testing.T) *tab {
	s := newSite(t, "testdata")
	allowLateTabs := chromedp.Flag("disable-popup-blocking", true) // a busy machine may take seconds to store an action
	p := startPushBrowser(t, s.g, allowLateTabs).openAt(s.url + "/inbox.html")
	p.await("a connection", pageClient+`?.state === "open"`)
	p.run(`window.routed = []; window.opened = [];
		for (const type of ["notificationclick", "notificationaction"]) addEventListener(type, (e) => { e.preventDefault(); routed.push(e.url); });
		addEventListener("notificationopen", (e) => opened.push(e.url));
		addEventListener("contextmenu", (e) => e.preventDefault());
		const later = setTimeout;
		window.setTimeout = (run, ms) => (ms === 6000 ? 0 : later(run, ms));
		const make = (tag, properties) => Object.assign(document.createElement(tag), properties);
		` + theInbox + `.renderers = {
			link: ({message}) => make("a", {textContent: message.title, href: message.url + "-own"}),
			node: ({message}) => make("b", {textContent: message.title}),
		}`)
	return p
}

// publishLink publishes a notification and a button that lead to a path, and waits until the page shows them.
func (p *tab) publishLink(kind, path string) {
	p.t.Helper()
	p.pointAway()
	p.g.PublishBody(fmt.Sprintf(`{"userId":"alice","kind":%q,"message":{"title":%q,"url":%[2]q,
		"actions":[{"id":"view","label":"View","url":"%[2]s-view"},{"id":"skip","label":"Skip"}]}}`, kind, path))
	p.await(path, fmt.Sprintf(`(%s.textContent + %[1]s.shadowRoot.querySelector(':popover-open').textContent).includes(%q)`, theInbox, path))
}

func TestIntegrationInboxOpensNewTabs(t *testing.T) {
	t.Parallel()
	p := openRoutingApp(t)
	mouse := []gesture{middleClick, ctrlClick, {button: "left", modifiers: shiftKey}}
	all := append([]gesture{ctrlEnter}, mouse...)
	count := 0

	check := func(kind, element, suffix string, gestures []gesture, after string) {
		for _, g := range gestures {
			count++
			path := fmt.Sprintf("/opened?%02d", count)
			t.Logf("%s: %+v on %s", path, g, element)

			p.publishLink(kind, path)
			p.clickOn(element, g)
			p.closeNewTab(path + suffix)
			p.awaitStoredUnread(0)
			p.await("the same page", fmt.Sprintf(`routed.length === 0 && opened.length === %d && %s`, count, after))
		}
	}

	check("plain", part("toast")+`[0]`, "", mouse[:2], texts("toast"))
	check("plain", part("action")+`[0]`, "-view", mouse[:2], texts("toast"))

	p.clickOn(part("bell")+`[0]`, plainClick)
	p.clickOn(part("tab")+`[1]`, plainClick)
	p.await("nothing unread", part("empty")+`.length === 1`)

	rowsStay := part("item") + `.length === opened.length - 4`
	check("plain", part("item")+`[0]`, "", all, rowsStay)
	check("plain", part("link")+`[0]`, "", all[:1], rowsStay)
	check("plain", part("action")+`[0]`, "-view", all, rowsStay)
	check("link", theInbox+`.lastChild.firstChild`, "-own", all, rowsStay)
	check("node", part("item")+`[0]`, "", all, rowsStay)
}

func TestInboxRoutesOnlyPlainClicks(t *testing.T) {
	t.Parallel()
	p := openRoutingApp(t)
	row := part("item") + `[0]`
	p.g.Publish("alice", `"Your code is 123456"`)
	p.clickOn(part("bell")+`[0]`, plainClick)

	p.clickOn(row, middleClick)
	p.clickOn(part("item-text")+`[0]`, gesture{button: "left", drag: 80})
	p.await("selected text", `String(getSelection()).includes("code")`)

	p.publishLink("plain", "/opened")
	p.clickOn(row, gesture{button: "right"})
	p.clickOn(part("action")+`[0]`, gesture{button: "right", modifiers: ctrlKey})
	p.clickOn(part("action")+`[1]`, middleClick)
	p.clickOn(part("read")+`[0]`, middleClick)
	p.await("no effect", `routed.length + opened.length === 0 && `+part("unread")+`.length === 2 && !`+part("action")+`[1].ariaDisabled`)

	p.clickOn(row, plainClick)
	p.clickOn(row, gesture{})
	p.clickOn(part("item")+`[1]`, plainClick)
	p.clickOn(part("action")+`[0]`, plainClick)
	p.await("the routes", `routed.join().replaceAll(origin, "") === "/opened,/opened,,/opened-view"`)

	// What these keys do depends on the system, so the page stops the browser.
	p.run(`window.native = 0; addEventListener("click", (e) => { native += !e.defaultPrevented; e.preventDefault(); })`)
	for _, key := range []int64{altKey, ctrlKey, metaKey, shiftKey} {
		p.publishLink("plain", fmt.Sprint("/opened?", key))
		p.clickOn(row, gesture{button: "left", modifiers: key})
		p.awaitStoredUnread(1)
	}
	p.await("clicks that are left to the browser", `native === 4 && routed.length === 4 && `+theInbox+`.open`)
}

func TestRouterOfTheInboxGuide(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/inbox.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(guide), "## Use your router")
	_, example, _ = strings.Cut(example, "```js")
	example, _, _ = strings.Cut(example, "```")

	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.run(`const router = [];` + example)

	for name, route := range map[string]string{"item": "/item", "action": "/action-view"} {
		p.clickOn(part("bell")+`[0]`, plainClick)
		p.publishLink("plain", "/"+name)
		p.clickOn(part(name)+`[0]`, plainClick)
		p.await("the route, and a closed panel", `router.at(-1) === "`+route+`" && !inbox.open`)
		p.awaitStoredUnread(0)
	}
}

func TestReadMarkOutlivesThePage(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	s.g.Publish("alice", `{"title":"Order","url":"/token?user=bob"}`) // a page without an inbox
	p := startPushBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.clickOn(part("bell")+`[0]`, plainClick)
	p.await("the item", part("unread")+`.length === 1`)

	// The connection is dead, and the page has not noticed.
	p.run(`const {send} = WebSocket.prototype;
		WebSocket.prototype.send = () => {};
		addEventListener("pageshow", () => { WebSocket.prototype.send = send; })`)
	p.clickOn(part("item")+`[0]`, plainClick)
	p.await("the next page", `location.pathname === "/token"`)
	p.awaitStoredUnread(0)

	s.g.Publish("alice", `"meanwhile"`)
	p.run(`void setTimeout(() => history.back())`)
	p.clickOn(part("bell")+`[0]`, plainClick)
	p.await("the current list", part("item")+`.length === 2 && `+part("unread")+`.length === 1`)
}

func TestInboxReopensAtTheSameRow(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publish := func(n int) int64 {
		return s.g.PublishBody(fmt.Sprintf(`{"userId":"alice","kind":"order","message":"Order %d%s"}`, n, strings.Repeat(" is long", n%2*40))).ID
	}

	var ids []string
	for n := range 80 {
		ids = append(ids, fmt.Sprint(publish(n)))
	}
	act(t, s.g, "alice", "/inbox/state", `{"archived":true,"ids":[`+strings.Join(ids[:40], ",")+`]}`)

	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.run(theInbox + `.tabs = ["all", "unread", "archived", {label: "Orders", kinds: ["order"]}]; ` + theInbox + `.setAttribute("search", "")`)
	bell := part("bell") + `[0]`
	atTop := `Math.abs(row.getBoundingClientRect().top - ` + part("scroller") + `[0].getBoundingClientRect().top) < 2`

	reopen := func(meanwhile func()) {
		p.await("the whole list", `(`+part("scroller")+`[0].scrollTop = 1e6, `+part("item")+`.length > 30 && !`+part("older")+`.length)`)
		p.await("measured texts", part("more")+`.length === 20`)
		p.run(`window.row = ` + part("item") + `[26]; row.style.scrollMargin = 0; row.scrollIntoView()`)
		p.clickOn(bell, plainClick)
		p.await("a closed panel", `!`+theInbox+`.open`)

		meanwhile()
		p.clickOn(bell, plainClick)
		p.await("the same row", focused+`?.role === "dialog" && `+atTop)
		p.do(chromedp.KeyEvent(kb.ArrowDown))
		p.await("the focus on it", focused+` === row`)

		p.run(part("selected") + `[0].focus()`)
		p.do(chromedp.KeyEvent(kb.Tab))
		p.await("that Tab leads there too", focused+` === row && `+atTop)
	}
	arrive := func() {
		p.await("an arrival", fmt.Sprint(pageClient, `.lastId === `, publish(100)))
	}
	firstPage := part("item") + `.length === 20`

	p.clickOn(bell, plainClick)
	reopen(arrive)

	p.clickOn(part("tab")+`[1]`, plainClick)
	p.await("the unread ones", firstPage)
	reopen(func() {
		act(t, s.g, "alice", "/inbox/state", `{"read":true,"ids":[`+ids[78]+`]}`)
		p.await("the mark", pageClient+`.unread === 40`)
	})
	p.await("that the read one has left", part("item")+`.length === 40`)

	for _, index := range []string{"[2]", "[3]"} {
		p.clickOn(part("tab")+index, plainClick)
		p.await("another tab", firstPage)
		reopen(arrive)
	}

	p.clickOn(part("search-input")+`[0]`, plainClick)
	p.do(chromedp.KeyEvent("o"))
	p.await("the results", firstPage)
	reopen(func() {})

	p.clickOn(bell, plainClick)
	arrive()
	p.clickOn(bell, plainClick)
	p.await("what is new, instead of the search", part("search-input")+`[0].value === "" && `+part("scroller")+`[0].scrollTop === 0`)
}
