package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/faultproxy"
)

const (
	archiveFailed = "Could not archive. Please try again."
	readFailed    = "Could not mark as read. Please try again."
	changeFailed  = "Your change was not saved. Please try again."
	actionFailed  = "That did not work. Please try again."

	requestWithButtons = `"message":{"text":"invitation","actions":[{"id":"yes","label":"Accept"},{"id":"no","label":"Refuse"}]}`
)

// openInboxAt opens the panel of an inbox whose client connects to another address than the gateway's.
func (b *browser) openInboxAt(s site, src string) *tab {
	b.t.Helper()

	p := b.openFocused(s.url + "/dist/")
	p.run(fmt.Sprintf(`document.body.innerHTML = '<herald-inbox src=%q token-url="/token?user=alice" toasts="off"></herald-inbox>';
		void import("/dist/inbox.js")`, src))
	p.await("the connection", theInbox+`.herald?.state === "open"`)
	p.run(theInbox + `.show()`)
	p.await("the list and its undo", part("item")+`.length > 0 && `+part("undo-notice")+`.length === 1`)

	return p
}

// clickRepeatedly clicks in one place with the mouse, as in a double or a triple click.
func (p *tab) clickRepeatedly(element string, times int) {
	p.t.Helper()
	p.await("the button in a still panel", element+` !== undefined && !`+part("panel")+`[0].getAnimations().length`)

	x, y := p.pointAt(element)
	for count := 1; count <= times; count++ {
		p.do(chromedp.MouseClickXY(x, y, chromedp.ClickCount(count)))
	}

	p.pointAway()
}

func TestIntegrationInboxConfirmsNothingWhileTheGatewayIsDown(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	markAsAlice(t, s, s.g.PublishBody(`{"userId":"alice","message":"seen"}`).ID, `"read":true`)
	publishToAlice(t, s.g, requestWithButtons, `"about":"issue:1","message":"comment"`)

	proxy := faultproxy.Start(t, s.g.Addr())
	p := startBrowser(t, s.g).openInboxAt(s, "http://"+proxy.Addr)
	unchanged := rowsAre("comment", "invitation", "seen") + ` && ` + part("unread") + `.length === 2`
	p.await("the rows", unchanged+` && `+part("mute")+`.length === 1`)

	p.run(`{
		const status = ` + part("undo-notice") + `[0].querySelector("[role=status]");
		window.confirmed = "";
		new MutationObserver(() => { confirmed += status.textContent; }).observe(status, {childList: true});
	}`)

	proxy.Refuse()
	p.await("the notice", part("notice")+`[0]?.innerText === "No connection. Trying again …"`)

	for _, step := range []struct{ button, failure string }{
		{part("archive") + `[0]`, archiveFailed},
		{part("read") + `[0]`, readFailed},
		{part("read") + `[2]`, changeFailed},
		{part("mute") + `[0]`, actionFailed},
		{part("read-all") + `[0]`, readFailed},
		{part("archive-read") + `[0]`, archiveFailed},
	} {
		p.run(step.button + `.click()`)
		p.await("a failure, and the rows as they were", texts("action-said", step.failure)+` && `+unchanged)
		p.run(part("dismiss") + `[0].click()`)
	}

	p.run(part("read") + `[0].click(); ` + part("read") + `[0].click()`)
	p.await("two opposite steps that have failed", texts("action-said", readFailed)+` && `+unchanged)
	p.picture("inbox-offline.png")
	p.run(part("dismiss") + `[0].click()`)

	p.run(part("action") + `[0].click()`)
	p.await("a failed action", texts("action-said", actionFailed)+` && `+texts("action", "Accept", "Refuse"))
	p.await("no confirmation so far", `confirmed === ""`)

	p.choose("unread")
	p.await("the unread ones", rowsAre("comment", "invitation"))
	p.choose("archived")
	p.await("no claim about the archive", rowsAre()+` && `+texts("empty-title"))
	p.choose("inbox")
	p.await("all of them again", unchanged)

	publishToAlice(t, s.g, `"message":"meanwhile"`)
	proxy.Pass()
	p.await("the current list", rowsAre("meanwhile", "comment", "invitation", "seen")+` || !dispatchEvent(new Event("online"))`)
	p.await("no notice", part("notice")+`.length === 0 && `+part("unread")+`.length === 3`)
	awaitListed(t, s.g, "archived=true")

	// The connection is open, but the request has no response yet.
	p.run(holdRequests(`inbox\/state`) + part("archive") + `[0].click()`)
	p.await("a step without a confirmation", rowsAre("comment", "invitation", "seen")+` && confirmed === ""`)
	p.picture("inbox-saving.png")
	p.run(`release()`)
	p.await("the confirmation", notice("1 notification archived"))
	if archived := listedMessages(t, s.g, "archived=true"); !slices.Equal(archived, []string{"meanwhile"}) {
		t.Errorf("the archive has %q", archived)
	}

	proxy.Refuse()
	p.run(part("undo") + `[0].click()`)
	p.await("a failed undo", texts("action-said", changeFailed)+` && `+unchanged+` && `+texts("undo", "Undo"))
}

func TestIntegrationEverydayJobsOverEachTransport(t *testing.T) {
	t.Parallel()
	hangUp := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	forbid := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "Forbidden", http.StatusForbidden) }

	for _, c := range []struct {
		path    string // of the transport that the client must end up with
		blocked map[string]http.HandlerFunc
	}{
		{"/ws", nil},
		{"/events", map[string]http.HandlerFunc{"/ws": forbid}},
		{"/poll", map[string]http.HandlerFunc{"/ws": hangUp, "/events": http.NotFound}},
	} {
		t.Run(c.path[1:], func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "testdata")
			publishToAlice(t, s.g, requestWithButtons, `"about":"issue:1","message":"comment"`, `"message":"plain"`)

			var used atomic.Bool
			gateway := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.g.Addr()})
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if block := c.blocked[r.URL.Path]; block != nil {
					block(w, r)
					return
				}

				if r.URL.Path == c.path {
					used.Store(true)
				}
				gateway.ServeHTTP(w, r)
			}))
			t.Cleanup(proxy.Close)

			b := startBrowser(t, s.g)
			other := b.openInboxAt(s, proxy.URL)
			checkEverydayJobs(t, s, b.openInboxAt(s, proxy.URL), other)

			if !used.Load() {
				t.Errorf("no request for %s", c.path)
			}
		})
	}
}

// checkEverydayJobs works in one tab, and expects the gateway and the other tab to follow.
func checkEverydayJobs(t *testing.T, s site, p, other *tab) {
	t.Helper()
	inBoth := func(what string, unread int, rows ...string) {
		t.Helper()
		for _, page := range []*tab{p, other} {
			page.await(what, fmt.Sprintf(`%s && %s.length === %d && %s.herald.unread === %[3]d`, rowsAre(rows...), part("unread"), unread, theInbox))
		}
	}

	id := s.g.PublishBody(`{"userId":"alice","message":"live"}`).ID
	inBoth("an arrival", 4, "live", "plain", "comment", "invitation")
	responds(t, s.g.Backend("DELETE", fmt.Sprint("/users/alice/notifications/", id), ""), 200, "")
	inBoth("a recall", 3, "plain", "comment", "invitation")

	p.clickRepeatedly(part("archive")+`[0]`, 3)
	p.await("the confirmation", notice("1 notification archived"))
	inBoth("one row less", 2, "comment", "invitation")
	p.choose("archived")
	p.await("the archive", rowsAre("plain"))
	p.choose("inbox")
	p.await("the inbox", rowsAre("comment", "invitation"))

	p.clickRepeatedly(part("undo")+`[0]`, 2)
	p.await("the confirmation", notice("Undone"))
	inBoth("the row again", 3, "plain", "comment", "invitation")

	p.run(part("item") + `[0].click()`)
	inBoth("an opened row", 2, "plain", "comment", "invitation")
	p.run(part("item") + `[0].click()`)
	p.run(part("read") + `[0].click()`)
	p.await("the confirmation", notice("1 marked as unread"))
	inBoth("a row that is unread again", 3, "plain", "comment", "invitation")

	p.run(`window.actions = 0; void addEventListener("notificationaction", () => actions++)`)
	p.clickRepeatedly(part("action")+`[0]`, 2)
	other.await("the action", texts("action-taken", "Accept"))
	p.await("one action", texts("action-taken", "Accept")+` && actions === 1`)

	p.clickRepeatedly(part("mute")+`[0]`, 2)
	p.await("the mute", part("muted")+`.length === 1`)
	other.await("the other tab's mute", part("muted")+`.length === 1`)

	p.clickRepeatedly(part("read-all")+`[0]`, 2)
	p.await("the confirmation", notice("2 marked as read"))
	inBoth("nothing unread", 0, "plain", "comment", "invitation")
	awaitListed(t, s.g, "unread=true")
	awaitListed(t, s.g, "archived=true")

	p.run(theInbox + `.herald.logout()`)
	other.await("the logout", rowsAre()+` && `+part("notice")+`[0]?.innerText === "You are logged out"`)
}

// The gateway sends a mute's frame only to a poll that is waiting, and does not replay it.
func TestIntegrationOtherTabsShowAMuteBetweenTwoPolls(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, `"about":"issue:1","message":"comment"`)

	gateway := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.g.Addr()})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/ws" || r.URL.Path == "/events" {
			http.NotFound(w, r)
			return
		}

		// Only a tab's first poll arrives. The others end without frames: after an error, the client would reconnect
		// and fetch the mutes again.
		if r.URL.Path == "/poll" && r.Method == http.MethodGet && !r.URL.Query().Has("wait") {
			time.Sleep(time.Second)
			w.Header().Set("Access-Control-Allow-Origin", s.url)
			w.Header().Set("Access-Control-Allow-Credentials", "true")
			w.WriteHeader(http.StatusNoContent)
			return
		}

		gateway.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)

	b := startBrowser(t, s.g)
	tabs := []*tab{b.openInboxAt(s, proxy.URL), b.openInboxAt(s, proxy.URL), b.openInboxAt(s, proxy.URL)}
	inAllTabs := func(muted int) {
		t.Helper()
		for _, p := range tabs {
			p.await(fmt.Sprint(muted, " muted"), fmt.Sprintf(`%s.length === 1 && %s.length === %d`, part("mute"), part("muted"), muted))
		}
	}
	inAllTabs(0)

	for _, p := range tabs[:2] { // the tab that polls, and one that follows it
		p.run(part("mute") + `[0].click()`)
		inAllTabs(1)

		p.run(`void ` + theInbox + `.herald.unmute("issue:1")`)
		inAllTabs(0)
	}
}
