package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// site is an app whose pages use the npm package, and the gateway of its users.
type site struct {
	url string
	g   *gatewaytest.Gateway
}

// newSite serves the files of a folder, in which GATEWAY is the gateway's address, the built client
// at /dist/, its service worker, and a user's JWT at /token. The pages' Content-Security-Policy
// allows as little as possible. The page is under test, so the gateway has no race detector.
func newSite(t *testing.T, dir string, settings ...string) site {
	t.Helper()
	mux := http.NewServeMux()
	s := httptest.NewUnstartedServer(mux)
	url := "http://" + s.Listener.Addr().String()
	g, _ := node(t, append(settings, "HERALD_ALLOWED_ORIGINS="+url)...)
	policy := fmt.Sprintf("default-src 'self'; connect-src 'self' %s %s; require-trusted-types-for 'script'", g.URL, strings.Replace(g.URL, "http", "ws", 1))
	mux.HandleFunc("GET /token", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, `{"token":%q}`, gatewaytest.UserToken(r.FormValue("user")))
	})
	files := http.FileServer(http.Dir("../../web/client/dist"))
	mux.Handle("GET /dist/", http.StripPrefix("/dist/", files))
	mux.Handle("GET /herald-sw.js", files)
	mux.HandleFunc("GET /{page}", func(w http.ResponseWriter, r *http.Request) {
		text, err := os.ReadFile(dir + "/" + r.PathValue("page"))
		if err != nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Security-Policy", policy)
		http.ServeContent(w, r, r.PathValue("page"), time.Time{}, strings.NewReader(strings.ReplaceAll(string(text), "GATEWAY", g.URL)))
	})
	s.Start()
	t.Cleanup(s.Close)
	return site{url, g}
}

// part is a JavaScript expression for the parts of the inbox with that name.
func part(name string) string {
	return fmt.Sprintf(`[...document.querySelector("herald-inbox").shadowRoot.querySelectorAll('[part~="%s"]')].filter((e) => e.checkVisibility())`, name)
}

// focused is a JavaScript expression for what has the focus in the inbox.
const focused = `document.querySelector("herald-inbox").shadowRoot.activeElement`

func (p *tab) awaitText(name, text string) {
	p.t.Helper()
	p.await(name+" "+text, fmt.Sprintf(`%s[0]?.textContent === %q`, part(name), text))
}

// run evaluates JavaScript.
func (p *tab) run(script string) {
	p.t.Helper()
	p.do(chromedp.Evaluate[chromedp.Void](script))
}

// choose shows other notifications in the inbox.
func (p *tab) choose(view string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`%s[["inbox", "unread", "archived"].indexOf(%q)].click()`, part("tab"), view))
}

// TestIntegrationInboxByKeyboard follows a user through the list, in each browser.
func TestIntegrationInboxByKeyboard(t *testing.T) {
	t.Parallel()
	for engine := range engines {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			site := newApp(t)
			g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
			site.gateway.set(g.URL)
			for i := range 45 {
				g.Publish("alice", fmt.Sprintf(`{"title":"Order %d","text":"<b>is packed</b>","url":"/inbox.html?order=%[1]d"}`, i))
			}
			p, press := site.startWithKeys(engine, "/inbox.html")
			checkInboxByKeyboard(t, g, p, press)
		})
	}
}

func checkInboxByKeyboard(t *testing.T, g *gatewaytest.Gateway, p *window, press func(keys ...string)) {
	p.await("the badge", part("badge")+`[0]?.textContent === "45"`)
	p.await("the bell's name", part("bell")+`[0].ariaLabel === "Notifications, 45 new"`)
	p.run(`document.getElementById("before").focus()`)
	press("Tab", "Return")
	p.await("the focus in the dialog", focused+`?.role === "dialog"`)
	p.await("a page of the list", part("item")+`.length === 20`)
	p.await("text as text", part("item-text")+`[0].textContent === "<b>is packed</b>"`)
	p.await("a badge that is cleared, and nothing read", part("badge")+`.length === 0 && `+part("unread")+`.length === 20`)
	eventually(t, "the look at the gateway", func() bool { return inboxOf(t, g, "alice") == counts{0, 45, 0} })
	press("Tab", "Tab", "Tab", "Tab", "Tab", "Tab") // mark all read, archive all read, settings, close, the tabs, the newest notification
	p.await("the focus on the newest", focused+` === `+part("item")+`[0]`)
	press("Next", "Next", "Tab", "Tab", "Return") // two down, over its link to its dot
	p.await("one that is read", part("unread")+`.length === 19 && `+focused+`.title === "Mark as unread"`)
	eventually(t, "one that is read at the gateway", func() bool { return inboxOf(t, g, "alice").Unread == 44 })
	// A frame that arrives after the row has left makes the list fetch a page, which would change the counts below.
	const unread = `document.querySelector("herald-inbox").herald.unread`
	p.await("the frame for the mark", unread+` === 44`)
	press("Return")
	p.await("the frame for the second mark", unread+` === 45`)
	press("Tab", "Return")
	p.await("that it is archived, and the next one has the focus", part("item")+`.length === 19 && `+focused+` === `+part("item")+`[2]`)
	eventually(t, "that it is archived at the gateway", func() bool {
		return fmt.Sprint(shown(t, g, "alice", "archived=true")) == "[map[text:<b>is packed</b> title:Order 42 url:/inbox.html?order=42] false true]"
	})

	for _, listed := range []int{39, 44} { // the end of the list fetches the next page
		press("End")
		p.await("older notifications", fmt.Sprintf(`%s.length === %d`, part("item"), listed))
	}
	p.await("no more", part("older")+`.length === 0`)
	for scheme, colour := range map[string]string{"dark": "rgb(29, 31, 38)", "light": "rgb(255, 255, 255)"} {
		p.run(fmt.Sprintf(`void (document.documentElement.style.colorScheme = %q)`, scheme))
		p.await("a panel that is "+scheme, fmt.Sprintf(`getComputedStyle(%s[0]).backgroundColor === %q`, part("panel"), colour))
	}
	press("Escape")
	p.await("the focus on the bell again", focused+` === `+part("bell")+`[0]`)
	p.await("a closed panel", part("panel")+`.length === 0`)
	g.Publish("alice", `"a toast"`)
	p.await("a toast", part("toast")+`[0]?.textContent === "a toast" && `+part("badge")+`[0].textContent === "1"`)

	press("Return")
	p.await("the panel without the toast", focused+`?.role === "dialog" && `+part("toast")+`.length === 0`)
	press("Tab", "Return")
	p.await("nothing unread", part("unread")+`.length + `+part("badge")+`.length === 0`)
	eventually(t, "nothing unread at the gateway", func() bool { return inboxOf(t, g, "alice").Unread == 0 })
	p.run(part("item") + `[4].focus()`)
	press("Return")
	p.next().await("the page that the notification links to", `location.search === "?order=40"`)
}

// The user is at the end of the list again before the browser has drawn the new rows.
func TestInboxLoadsOlderOnesForAFastScroller(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	for i := range 65 {
		s.g.Publish("alice", fmt.Sprint(i))
	}
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.await("a connection", `document.querySelector("herald-inbox").herald?.state === "open"`)
	p.run(`document.querySelector("herald-inbox").show()`)
	p.await("a page of the list", part("item")+`.length === 20`)
	p.run(`((list) => {
		const toEnd = () => { list.scrollTop = list.scrollHeight; };
		new MutationObserver(toEnd).observe(list, {childList: true, subtree: true});
		toEnd();
	})(` + part("scroller") + `[0])`)
	p.await("all of the list", part("item")+`.length === 65`)
}

func inboxOf(t *testing.T, g *gatewaytest.Gateway, user string) (page counts) {
	t.Helper()
	g.Do("GET", "/inbox", "", "Authorization: Bearer "+gatewaytest.UserToken(user)).Decode(t, &page)
	return page
}

// TestInboxShowsWhatArrives: toasts while the panel is closed, the list while it is open, and
// each kind as its renderer wants it.
func TestInboxShowsWhatArrives(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.run(`document.querySelector("herald-inbox").renderers = {
		invoice: ({message}) => ({title: "Invoice " + message.number, url: "javascript:alert(1)"}),
		vote: () => Object.assign(document.createElement("button"), {textContent: "Yes", onclick: () => { document.title = "voted"; }}),
	}`)
	p.await("a connection", `document.querySelector("herald-inbox").herald?.state === "open"`)
	s.g.PublishBody(`{"userId":"alice","kind":"invoice","message":{"number":17}}`)
	p.awaitText("toast", "Invoice 17")
	p.await("an announcement", `document.querySelector("herald-inbox").shadowRoot.querySelector("[role=status][part=said]").textContent === "New notification: Invoice 17"`)
	p.await("no link to a script", `document.querySelector("herald-inbox").shadowRoot.querySelector("a") === null`)

	p.run(`document.querySelector("herald-inbox").show()`)
	p.await("no toast beside the panel", part("toast")+`.length === 0`)
	s.g.PublishBody(`{"userId":"alice","kind":"vote","message":{}}`)
	p.await("a node of the page", `document.querySelector("herald-inbox > [slot] > button")?.checkVisibility() === true`)
	p.run(`document.querySelector("herald-inbox > [slot] > button").click()`)
	p.await("the page's own button", `document.title === "voted"`)
	p.await("two unread: a button is no click on the notification", part("unread")+`.length === 2`)

	p.run(`document.addEventListener("notificationclick", (e) => { document.title = e.detail.kind; e.preventDefault(); }, {once: true})`)
	p.run(part("item") + `[1].click()`)
	p.await("the event", `document.title === "invoice"`)
	p.await("still unread", part("unread")+`.length === 2`)
	p.run(part("item") + `[1].click()`)
	p.await("one unread", part("unread")+`.length === 1`)

	p.run(`document.documentElement.lang = "de"; document.querySelector("herald-inbox").lang = "de"`)
	p.awaitText("title", "Benachrichtigungen")
	p.run(`document.querySelector("herald-inbox").setAttribute("text-title", "Post")`)
	p.awaitText("title", "Post")
}

// TestInboxFollowsEachChange: the list shows updates, recalls and marks of other devices in place,
// also those that it missed while the page had no connection.
func TestInboxFollowsEachChange(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publish := func(text, key string) int64 {
		return s.g.PublishBody(fmt.Sprintf(`{"userId":"alice","message":%q,"collapseKey":"key %s"}`, text, key)).ID
	}
	change := func(method string, id int64, body string) {
		t.Helper()
		if a := s.g.Backend(method, fmt.Sprint("/users/alice/notifications/", id), body); a.Status != http.StatusOK {
			t.Fatalf("%s: %d %s", method, a.Status, a.Body)
		}
	}
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	list := func(want ...string) {
		t.Helper()
		p.await(fmt.Sprint("the list ", want), fmt.Sprintf(`%s.map((e) => e.textContent).join() === %q`, part("item-text"), strings.Join(want, ",")))
	}
	p.await("a connection", `document.querySelector("herald-inbox").herald?.state === "open"`)
	early := publish("too early", "")
	p.awaitText("toast", "too early")
	p.run(part("toast") + `[0].querySelector("button").focus()`) // or it ends by itself
	change("DELETE", early, "")
	p.await("no toast", part("toast")+`.length === 0`)

	p.run(`document.querySelector("herald-inbox").show()`)
	wrong, typo, other := publish("wrong", "a"), publish("tpyo", "b"), publish("other", "c")
	publish("packed", "order")
	list("packed", "other", "tpyo", "wrong")

	p.run(`window.before = ` + part("item") + `[2]; before.focus()`)
	change("PATCH", typo, `{"message":"typo"}`)
	change("DELETE", wrong, "")
	publish("shipped", "order")
	list("shipped", "other", "typo")
	p.await("the same article, with the focus", part("item")+`[2] === before && `+focused+` === before`)

	p.run(`document.querySelector("herald-inbox").herald.close()`)
	p.await("the notice", part("notice")+`.length === 1`)
	change("PATCH", typo, `{"message":"better"}`)
	act(t, s.g, "alice", "/inbox/state", fmt.Sprintf(`{"ids":[%d],"archived":true}`, other))
	publish("delivered", "order")
	p.run(`document.querySelector("herald-inbox").herald.reconnect()`)
	list("delivered", "better")

	p.choose("archived")
	list("other")
	p.run(part("archive") + `[0].click()`)
	p.awaitText("empty-title", "Nothing is archived")
	p.choose("unread")
	list("delivered", "other", "better")
}

// goOffline is a false JavaScript condition that tells the page that it is offline. It is repeated until
// the page believes it, because a gateway on a busy machine may still respond just after Pause.
const goOffline = `!dispatchEvent(new Event("offline"))`

// TestIntegrationInboxWithoutAGateway says that there is no connection, and goes on by itself.
func TestIntegrationInboxWithoutAGateway(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	s.g.Publish("alice", `{"text":"first"}`)
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.run(`document.querySelector("herald-inbox").show()`)
	p.await("the notification", part("item")+`.length === 1`)
	s.g.Pause()
	p.await("the notice", part("notice")+`[0]?.innerText === "No connection. Trying again …" || `+goOffline)
	s.g.Continue()
	s.g.Publish("alice", `{"text":"second"}`)
	p.run(`dispatchEvent(new Event("online"))`)
	p.await("what was missed", part("item")+`.length === 2`)
	p.await("no notice", part("notice")+`.length === 0`)

	p.run(`document.querySelector("herald-inbox").herald.close()`)
	p.await("the notice", part("notice")+`[0]?.innerText.startsWith("Disconnected")`)
	p.run(part("retry") + `[0].click()`)
	p.await("no notice", part("notice")+`.length === 0`)
}
