package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/faultproxy"
)

// backOnline is a false JavaScript condition that ends the client's wait for its next attempt to connect.
const backOnline = `!dispatchEvent(new Event("online"))`

// showStackAt puts a closed inbox with `stack` into an empty page. Its client connects to src.
func (p *tab) showStackAt(src string) {
	p.t.Helper()

	p.run(fmt.Sprintf(`document.body.innerHTML = '<herald-inbox src=%q token-url="/token?user=alice" stack toasts="off"></herald-inbox>';
		void import("/dist/inbox.js")`, src))
}

// TestIntegrationInboxRecoversFromOutages has only the paths that need a browser. The other actions and loads are in
// web/client/test/recovery.test.mjs and kept-marks.test.mjs.
func TestIntegrationInboxRecoversFromOutages(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, slices.Repeat([]string{`"about":"issue:1","message":"comment"`}, 150)...)
	publishToAlice(t, s.g, `"message":"opened"`)

	proxy := faultproxy.Start(t, s.g.Addr())
	p := startBrowser(t, s.g).openFocused(s.url + "/dist/")
	p.showStackAt("http://" + proxy.Addr)
	p.await("the first page", `performance.getEntriesByType("resource").some((e) => e.name.includes("/inbox?"))`)

	// The panel opens for the first time while the page is offline.
	proxy.Refuse()
	p.await("no connection", theInbox+`.herald.state !== "open"`)
	p.run(theInbox + `.show()`)
	p.await("the notice", part("notice")+`[0]?.innerText === "No connection. Trying again …"`)

	proxy.Pass()
	p.await("all notifications", closedRowsHave("150")+` && `+part("notice")+`.length === 0 || `+backOnline)

	// A row is opened offline, and the page is reloaded before the network is back.
	proxy.Refuse()
	p.await("no connection", theInbox+`.herald.state !== "open"`)
	p.run(part("item") + `[0].click()`)
	p.await("a read row", `!`+part("item")+`[0].part.contains("unread")`)
	p.do(chromedp.Reload())
	p.showStackAt("http://" + proxy.Addr)
	p.await("a client that waits", theInbox+`.herald?.state === "waiting"`)

	proxy.Pass()
	p.await("the stored mark", theInbox+`.herald.unread === 150 || `+backOnline)
	awaitListedCount(t, s.g, "unread=true", 150)

	// A request times out in the browser, and reaches the gateway later.
	p.run(theInbox + `.show()`)
	p.await("all notifications", closedRowsHave("150"))
	p.run(`{
		const real = fetch;
		window.fetch = async (url, init) => {
			if (!init?.body?.includes("archived")) return real(url, init);

			window.fetch = real;
			window.deliver = () => real(url, {...init, signal: undefined});
			throw new DOMException("", "TimeoutError");
		};
		` + part("archive") + `[0].click();
	}`)
	p.await("the failure", texts("action-said", archiveFailed)+` && `+rowsAre("opened", "comment"))

	p.run(`void deliver()`)
	p.await("the confirmation", notice("1 notification archived")+` && `+texts("action-said")+` && `+rowsAre("comment"))
}

func TestIntegrationInboxLoadsItsScriptsAndTextsAfterAnOutage(t *testing.T) {
	t.Parallel()
	var mended atomic.Bool
	s := newUpdatedSite(t, `BELL<script>document.querySelector("herald-inbox").toggleAttribute("search")</script>`,
		func(w http.ResponseWriter, r *http.Request) bool {
			fails := !mended.Load() && slices.Contains([]string{"/on-demand.js", "/inbox-de.js"}, r.URL.Path)
			if fails {
				w.WriteHeader(http.StatusBadGateway)
			}

			return fails
		})

	g := s.gateway.Load()
	publishToAlice(t, g, `"message":"first"`, `"message":"second"`)
	p := startBrowser(t, g).openFocused(s.url)
	p.await("the connection", theInbox+`.herald?.state === "open"`)
	p.run(theInbox + `.show()`)
	p.await("the list in English", rowsAre("second", "first")+` && `+texts("title", "Notifications"))

	p.run(part("archive") + `[0].click()`)
	awaitListed(t, g, "archived=true", "second")

	p.run(part("settings") + `[0].click()`)
	p.await("the failure", part("notice")+`[0]?.innerText.startsWith("Could not be loaded")`)

	mended.Store(true)
	p.await("the settings", part("preferences")+`[0].hasChildNodes()`)
	p.run(part("back") + `[0].click()`)
	p.await("the search in German, and undo", part("search-input")+`[0]?.placeholder === "Durchsuchen" && `+part("undo-notice")+`.length === 1`)
}
