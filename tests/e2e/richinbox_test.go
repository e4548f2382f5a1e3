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
)

const invitation = `{"title":"Ana invited you to Roadmap","text":"Join the project to see its plans.","icon":"✉️",
	"actions":[{"id":"accept","label":"Accept","url":"#accepted"},{"id":"decline","label":"Decline","url":"javascript:alert(1)"},{"id":"third","label":"Third"}]}`

// texts is a JavaScript condition: the visible parts of that name have these texts.
func texts(name string, want ...string) string {
	return fmt.Sprintf(`%s.map((e) => e.textContent.trim()).join("|") === %q`, part(name), strings.Join(want, "|"))
}

func publishComments(g *gatewaytest.Gateway, key string, names ...string) {
	for i, name := range names {
		g.PublishBody(fmt.Sprintf(`{"userId":"alice","kind":"comment","message":"Commented on “Release plan”","group":{"key":%q,"actor":{"id":"u%d","name":%q}}}`, key, i, name))
	}
}

func TestIntegrationRichInboxByKeyboard(t *testing.T) {
	t.Parallel()
	for engine := range engines {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			images := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Referer() != "" {
					t.Errorf("an image was requested with the referrer %s", r.Referer())
				}
				w.Header().Set("Content-Type", "image/svg+xml")
				_, _ = io.WriteString(w, `<svg xmlns="http://www.w3.org/2000/svg" width="8" height="8"/>`)
			}))
			t.Cleanup(images.Close)
			site := newApp(t)
			g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
			site.gateway.set(g.URL)
			publishComments(g, "post", "Ed", "Di", "Cy", "Bo", "<i>Ana")
			g.Publish("alice", `{"title":"Export","progress":0.29,"severity":"warning","avatar":"`+images.URL+`/ana.svg"}`)
			g.Publish("alice", `{"text":"`+strings.Repeat("long ", 80)+`","avatar":"data:image/png,x","icon":"javascript:1","severity":"constructor","progress":"1","actions":[null,{}]}`)
			g.Publish("alice", invitation)
			p, press := site.startWithKeys(engine, "/inbox.html")
			p.await("the badge", texts("badge", "4"))
			p.run(`addEventListener("notificationaction", ({detail}) => { document.title = detail.action + " " + detail.notification.message.icon; }); document.getElementById("before").focus()`)
			press("Tab", "Return")
			p.await("the focus in the dialog", focused+`?.role === "dialog"`)
			p.await("two buttons", texts("action", "Accept", "Decline"))
			p.await("the tabs", texts("tab", "All", "Unread 4", "Archived"))
			p.await("the actors, as text", texts("actors", "<i>Ana, Bo and 3 others"))
			p.await("a heading", part("day")+`[0]?.textContent === ((day) => day === new Date().toDateString() ? "Today" : "Yesterday")(new Date(`+part("time")+`[0].dateTime).toDateString())`)
			p.await("one bar", texts("progress", "29%")+` && `+part("progress-bar")+`[0].value === 0.29`)
			p.await("one severity, with a name", part("severity")+`.map((e) => e.ariaLabel).join() === "Warning"`)
			p.await("only the safe image", `[...`+theInbox+`.shadowRoot.querySelectorAll("img")].map((e) => e.naturalWidth > 0).join() === "true"`)
			p.await("one text that is cut off", texts("more", "Show more"))
			p.measure(`brandFaults() + coveredInitials()`)

			press("Tab", "Tab", "Tab", "Tab", "Tab", "Tab", "Return") // the header's four, the item, its first button
			p.await("the event and the link", `document.title === "accept ✉️" && location.hash === "#accepted"`)
			eventually(t, "that the invitation is read", func() bool { return inboxOf(t, g, "alice").Unread == 3 })
			p.await("the focus on the bell", focused+` === `+part("bell")+`[0]`)
			press("Return")
			p.await("the action that was taken", focused+`?.role === "dialog" && `+texts("action-taken", "Accept")+` && `+texts("action"))
			p.await("the text, measured again", texts("more", "Show more"))
			p.run(part("more") + `[0].focus()`)
			press("Return")
			p.await("the whole text", texts("more", "Show less")+` && `+part("item-text")+`.every((e) => e.scrollHeight < e.clientHeight + 6)`)

			p.run(part("tab") + `[0].focus()`)
			press("Right")
			p.await("the unread ones", texts("selected", "Unread 3")+` && `+part("item")+`.length === 3`)
			press("End")
			p.await("the archive", texts("empty-title", "Nothing is archived")+` && `+focused+`.ariaSelected === "true"`)
			p.run(part("settings") + `[0].focus()`)
			press("Return")
			p.await("the preferences", part("preferences")+`[0]?.firstChild?.herald === `+pageClient+` && `+part("preferences")+`[0].firstChild.shadowRoot.querySelector("input") !== null`)
			press("Return")
			p.await("the way back", focused+` === `+part("settings")+`[0] && `+part("tab")+`.length === 3`)
		})
	}
}

func TestActionsOfTheInboxCompleteOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.await("a connection", pageClient+`?.state === "open"`)
	p.run(`window.taken = []; addEventListener("notificationaction", ({detail}) => taken.push(detail.action))`)
	s.g.Publish("alice", invitation)
	p.await("a toast with buttons", part("action")+`.length === 2 && (`+part("action")+`[1].click(), true)`)
	p.await("the toast's action", `taken.join() === "decline" && `+texts("toast"))

	p.run(theInbox + `.show()`)
	id := s.g.PublishBody(`{"userId":"alice","message":` + invitation + `}`).ID
	p.await("buttons, and no link to a script", texts("action", "Accept", "Decline")+` && `+part("action-taken")+`[0]?.localName === "p"`)
	p.run(`window.client = ` + pageClient + `; client.act = () => Promise.reject(new Error("offline")); ` + part("action") + `[0].click(); delete client.act`)
	p.await("the failure, and buttons that work again", texts("action-said", "That did not work. Please try again.")+` && !`+part("action")+`[0].ariaDisabled`)

	p.run(`window.late = ` + part("action") + `[0]`)
	act(t, s.g, "alice", "/inbox/action", fmt.Sprintf(`{"id":%d,"action":"decline"}`, id))
	p.await("the other device's action", texts("action-taken", "Decline", "Decline")+` && `+texts("unread")+` && `+pageClient+`.unread === 0`)
	p.run(`late.click()`)
	p.await("the conflict, without an event or a link", `late.parentNode.textContent.endsWith("You have already responded.") && taken.length === 1 && !location.hash`)
	p.do(chromedp.Reload())
	p.await("a connection", pageClient+`?.state === "open"`)
	p.run(theInbox + `.show()`)
	p.await("the stored actions", texts("action-taken", "Decline", "Decline"))
}

func TestIntegrationInboxOfAWorkspaceWithOwnTabs(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publish := func(workspace, kind string) {
		s.g.PublishBody(fmt.Sprintf(`{"userId":"alice","workspace":%q,"kind":%q,"message":"%[1]s %[2]s"}`, workspace, kind))
	}
	s.g.Publish("alice", `"everywhere"`)
	publish("acme", "comment.new")
	publish("beta", "mention")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.await("the whole badge", texts("badge", "3"))
	p.run(theInbox + `.workspace = "acme"; ` + theInbox + `.setAttribute("tabs", '["all", {"label": "Talk", "kinds": ["comment.*", "mention"]}, "archived"]')`)
	p.await("the workspace's badge", texts("badge", "2"))
	publish("beta", "billing")
	publish("acme", "mention")
	p.await("only its toast", texts("toast", "acme mention"))
	p.run(theInbox + `.show()`)
	p.await("its list", texts("item-text", "acme mention", "acme comment.new", "everywhere"))
	p.await("its counts", texts("tab", "All 3", "Talk 2", "Archived"))

	p.run(part("tab") + `[1].click()`)
	publish("acme", "billing")
	publish("acme", "comment.reply")
	p.await("the tab's kinds", texts("item-text", "acme comment.reply", "acme mention", "acme comment.new")+` && `+texts("tab", "All 5", "Talk 3", "Archived"))
	p.run(part("read-all") + `[0].click()`)
	p.await("that only the tab is read", texts("tab", "All 2", "Talk", "Archived")+` && `+texts("unread"))
	p.run(`addEventListener("error", (e) => { document.title = e.message; }); ` + theInbox + `.tabs = [{label: "No kinds"}]; ` + part("tab") + `[0].click()`)
	p.await("a report, and the same tabs", `document.title.includes("herald-inbox: tabs:") && `+part("item")+`.length === 5`)
	p.run(part("read-all") + `[0].click()`)
	p.await("that only the workspace is read", texts("badge")+` && `+pageClient+`.unread === 2`)
	p.run(theInbox + `.workspace = "beta"`)
	p.await("the other workspace", texts("badge", "2")+` && `+texts("item-text", "beta billing", "beta mention", "everywhere"))
}

func TestIntegrationInboxLoadsItsLanguage(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishComments(s.g, "post", "Di", "Cy", "Bo", "Ana")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.run(theInbox + `.show()`)
	p.await("English, and no other file", texts("actors", "Ana, Bo and 2 others")+` && !performance.getEntriesByType("resource").some((e) => /inbox-|tally|preferences[-.]|counts/.test(e.name))`)
	for lang, want := range map[string]string{
		"de": "Ana, Bo und 2 weitere", "fr": "Ana, Bo et 2 autres personnes", "es": "Ana, Bo y 2 personas más", "pt-BR": "Ana, Bo e mais 2 pessoas",
		"ja": "Ana、Bo、他2人", "zh-CN": "Ana、Bo和其他 2 人", "ar": "Ana، Bo وشخصان آخران", "fi": "Ana, Bo and 2 others",
	} {
		p.run(fmt.Sprintf(`document.documentElement.lang = %q`, lang))
		p.await(lang, texts("actors", want))
	}
	p.run(`Object.assign(document.documentElement, {lang: "ar", dir: "rtl"})`)
	p.await("each text in its direction", part("actors")+`[0].matches(":dir(rtl)") && `+part("item-text")+`[0].matches(":dir(ltr)")`)
	p.run(part("tab") + `[0].dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowLeft", bubbles: true}))`)
	p.await("the next tab, to the left", part("tab")+`[1].ariaSelected === "true"`)
}

// TestIntegrationPicturesOfTheInbox checks each look with axe-core, and leaves its picture in artefacts/.
func TestIntegrationPicturesOfTheInbox(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	look := func(name string) {
		t.Helper()
		for _, f := range p.axe() {
			t.Errorf("%s: %s", name, f)
		}
		p.await("nothing wider than the panel: "+name, `[...`+part("panel")+`, ...`+part("scroller")+`].every((e) => e.scrollWidth <= e.clientWidth)`)
		p.measure(`lookFaults() + coveredInitials()`)
		p.picture("inbox-" + name + ".png")
	}
	scheme := func(name string) { p.run(fmt.Sprintf(`document.documentElement.style.colorScheme = %q`, name)) }
	p.do(chromedp.EmulateViewport(520, 840))
	scheme("light")
	p.run(theInbox + `.style.setProperty("--herald-height", "55em"); ` + theInbox + `.show()`)
	p.await("an empty list", part("empty")+`.length === 1 && `+part("push")+`.length === 1`)
	look("empty")

	s.g.Publish("alice", `"Your weekly report is ready"`)
	read := s.g.PublishBody(`{"userId":"alice","message":{"title":"تم نشر الإصدار 2.4","text":"الإصدار الجديد متاح الآن على جميع الخوادم.","severity":"success"}}`).ID
	act(t, s.g, "alice", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, read))
	s.g.Publish("alice", `{"title":"Exporting customers.csv","icon":"⬇️","severity":"info","progress":0.62}`)
	s.g.Publish("alice", `{"title":"Payment failed","severity":"error","url":"/billing","text":"We could not charge the card ending in 4242 for invoice 2041. We will try again in three days. To keep your workspace active, update your payment method or ask an owner to do so."}`)
	publishComments(s.g, "post", "Ed", "Di", "Cy", "Bo", "Ana")
	s.g.Publish("alice", invitation)
	p.await("the list", part("item")+`.length === 6 && `+part("unread")+`.length === 4 && `+part("action")+`.length === 2 && `+part("more")+`.length === 1`)
	look("light")
	scheme("dark")
	look("dark")
	p.run(part("read-all") + `[0].focus({focusVisible: true})`)
	p.measure(`brandFaults() + fallbackFaults()`)
	p.brand("color-scheme: light; --herald-surface: transparent")
	p.measure(`lookFaults()`)
	p.run(`document.querySelector("header").style.cssText = "background: #14213d; color: #fff"`)
	p.brand("color-scheme: light;" + yellowBrand)
	p.await("a bell in the header's colour", `getComputedStyle(`+part("bell")+`[0]).color === "rgb(255, 255, 255)"`)
	look("yellow")
	p.brand("color-scheme: light;" + violetBrand)
	look("violet")
	p.brand("color-scheme: light")
	p.do(chromedp.EmulateViewport(375, 667))
	p.checkSheet()
	look("phone")
	p.do(chromedp.EmulateViewport(520, 840))
	p.await("a panel at the bell again", part("panel")+`[0].ariaModal === null`)
	p.run(part("settings") + `[0].click()`)
	p.await("the preferences", part("preferences")+`[0]?.firstChild?.shadowRoot.querySelector("[part~=push]") != null`)
	look("settings")
	p.run(part("back") + `[0].click(); Object.assign(document.documentElement, {lang: "ar", dir: "rtl"})`)
	p.await("Arabic", texts("title", "الإشعارات"))
	look("rtl")
	p.do(chromedp.EmulateViewport(320, 640))
	p.run(`Object.assign(document.documentElement, {lang: "fr", dir: "ltr"})`)
	p.await("French", texts("read-all", "Tout marquer lu"))
	p.await("a header of one row", part("close")+`[0].offsetTop === `+part("settings")+`[0].offsetTop`)
	look("320")

	p.do(chromedp.EmulateViewport(520, 840))
	p.run(`document.documentElement.lang = "en"; ` + theInbox + `.hide()`)
	s.g.Publish("alice", invitation)
	p.await("a toast", part("toast")+`.length === 1 && (`+part("action")+`[0].focus(), true)`)
	look("toast")
	p.measure(`brandFaults()`)
	p.brand("color-scheme: light;" + yellowBrand)
	look("toast-yellow")
	p.brand("color-scheme: light")
	p.run(theInbox + `.show()`)
	s.g.Pause()
	p.await("the notice", part("notice")+`.length === 1 || `+goOffline)
	look("offline")
	s.g.Continue()
}

// hasRulesAroundRows is a JavaScript expression for the selectors that put :has() on the list or on what contains it.
// With one of them, Chromium computes the styles of all rows again whenever a row is added.
const hasRulesAroundRows = `((root) => {
	const list = root.querySelector('[part~="list"]');
	const selectors = (parent) => [...parent.cssRules ?? []].flatMap((rule) => rule.selectorText ?? selectors(rule));
	const subjects = (selector) => [...selector.matchAll(/([^\s,()]*):has\(/g)].map((match) => match[1]);

	return [...root.adoptedStyleSheets, ...root.styleSheets].flatMap(selectors)
		.filter((selector) => subjects(selector).some((subject) => subject && list.closest(subject))).join('\n');
})(` + theInbox + `.shadowRoot)`

func TestIntegrationInboxWithAThousandItems(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", "HERALD_LOG_LENGTH=1000")
	for batch := range 10 {
		drafts := make([]string, 100)
		for i := range drafts {
			drafts[i] = fmt.Sprintf(`{"userId":"alice","message":{"title":"Build %d","text":"finished on main","severity":%q}}`, 100*batch+i+1, []string{"success", "warning", "info"}[i%3])
		}
		if a := s.g.Backend("POST", "/notify/batch", `{"notifications":[`+strings.Join(drafts, ",")+`]}`); a.Status != http.StatusOK {
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.do(chromedp.EmulateViewport(520, 620))
	p.run(theInbox + `.show()`)
	p.await("rows, and the styles that load on demand", part("item")+`.length > 0 && `+theInbox+`.shadowRoot.adoptedStyleSheets.length > 1`)

	slow, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](hasRulesAroundRows))
	if slow != "" || err != nil {
		t.Fatalf("rules that make each new row restyle the others: %v\n%s", err, slow)
	}

	for n := 100; n <= 1000; n += 100 {
		p.await(fmt.Sprint(n, " items"), fmt.Sprintf(`(%s[0]?.click(), %s[0]?.childElementCount >= %d)`, part("older"), part("list"), n))
	}
	p.await("the oldest at the end", part("item-title")+`[999]?.textContent === "Build 1" && `+texts("tab", "All", "Unread 99+", "Archived"))
	p.run(part("item") + `[999].focus()`)
	p.picture("inbox-1000.png")
}
