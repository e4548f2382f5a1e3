package e2e

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// markAsAlice sets marks through the backend's route.
func markAsAlice(t *testing.T, s site, id int64, marks string) {
	t.Helper()
	responds(t, s.g.Backend("POST", "/users/alice/inbox/state", fmt.Sprintf(`{"ids":[%d],%s}`, id, marks)), 200, "")
}

// openPlainInbox opens the panel of an inbox without `stack`.
func openPlainInbox(t *testing.T, s site) *tab {
	t.Helper()
	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")
	p.await("the connection", theInbox+`.herald?.state === "open"`)
	p.run(theInbox + `.show()`)
	p.await("the list and its undo", part("item")+`.length > 0 && `+part("undo-notice")+`.length === 1`)

	return p
}

func TestUndoRestoresExactlyTheChangedMarks(t *testing.T) {
	t.Parallel()
	for _, workspace := range []string{"", "acme"} {
		t.Run("workspace="+workspace, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "testdata")
			publish := func(message string) int64 {
				return s.g.PublishBody(`{"userId":"alice","workspace":"acme","message":"` + message + `"}`).ID
			}

			// These are beyond the first page.
			again := publish("unread again")
			responds(t, s.g.Backend("POST", "/users/alice/inbox/read", fmt.Sprintf(`{"upTo":%d}`, publish("read by position"))), 200, "")
			markAsAlice(t, s, again, `"read":false`)
			markAsAlice(t, s, publish("read by itself"), `"read":true`)
			markAsAlice(t, s, publish("archived unread"), `"archived":true`)
			markAsAlice(t, s, publish("archived read"), `"read":true,"archived":true`)
			publishToAlice(t, s.g, slices.Repeat([]string{`"workspace":"acme","message":"unread"`}, 130)...)

			p := openPlainInbox(t, s)
			p.run(fmt.Sprintf(`%s.workspace = %q`, theInbox, workspace))
			p.await("the buttons", part("item")+`.length === 20 && `+part("read-all")+`.length === 1`)

			p.run(holdOlderPages + part("read-all") + `[0].click()`)
			publish("after the click")
			p.run(`release()`)
			p.await("the count", notice("131 marked as read"))
			awaitListed(t, s.g, "unread=true", "after the click")

			p.run(part("archive-read") + `[0].click()`)
			p.await("the count", notice("133 notifications archived")+` && `+rowsAre("after the click"))
			awaitListed(t, s.g, "", "after the click")

			p.run(part("undo") + `[0].click()`)
			awaitListed(t, s.g, "archived=true", "archived unread", "archived read")

			p.await("a button for the first step", texts("undo", "Undo the step before"))
			p.run(part("undo") + `[0].click()`)
			awaitListed(t, s.g, "unread=false", "read by position", "read by itself")
			awaitListed(t, s.g, "archived=true&unread=true", "archived unread")
			p.await("the list as it was", part("unread")+`.length >= 20 && `+part("unread")+`.length === `+part("item")+`.length`)
		})
	}
}

func TestMarkAllReadOutlivesThePage(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, slices.Repeat([]string{`"message":"unread"`}, 30)...)
	p := openPlainInbox(t, s)

	p.run(holdOlderPages + part("read-all") + `[0].click()`)
	p.do(chromedp.Navigate("about:blank"))

	awaitListed(t, s.g, "unread=true")
}

func TestFailedArchiveIsShownAndTakenBack(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, `"about":"issue:1","message":"first"`, `"about":"issue:1","message":"second"`)
	p := startBrowser(t, s.g).openFullPage(s)
	p.await("the row", closedRowsHave("2"))

	const fail = `window.realFetch ??= fetch; void (window.fetch = async () => new Response("", {status: 503}));`
	const mend = `void (window.fetch = realFetch);`

	p.run(fail + part("archive") + `[0].click()`)
	p.await("the failure, and the row", texts("action-said", "Could not archive. Please try again.")+` && `+closedRowsHave("2")+` && `+texts("undo"))
	p.picture("stack-page-failed.png")

	p.run(mend + part("archive") + `[0].click()`)
	awaitListed(t, s.g, "archived=true", "first", "second")
	p.await("an empty list", texts("empty-title", "You’re all caught up")+` && `+notice("2 notifications archived"))
	p.picture("stack-page-empty.png")

	p.run(fail + part("undo") + `[0].click()`)
	p.await("a failed undo", texts("action-said", "Your change was not saved. Please try again.")+` && `+rowsAre()+` && `+texts("undo", "Undo"))

	p.run(mend + part("undo") + `[0].click()`)
	awaitListed(t, s.g, "", "first", "second")
}

func TestUndoDoesNotBringBackARecalledItem(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, `"about":"issue:1","message":"kept"`, `"about":"issue:1","ref":"comment:2","message":"recalled"`)
	p := startBrowser(t, s.g).openFullPage(s)
	p.await("the row", closedRowsHave("2"))

	p.run(theInbox + `.herald.on("frame", ({type}) => { window.recalled ||= type === "recall"; }); ` + part("archive") + `[0].click()`)
	awaitListedCount(t, s.g, "archived=true", 2)
	responds(t, s.g.Backend("DELETE", "/users/alice/notifications?about=issue:1&ref=comment:2", ""), 200, "")
	p.await("the recall", `window.recalled === true`)

	p.run(part("undo") + `[0].click()`)
	p.await("only the other one", notice("Undone")+` && `+rowsAre("kept")+` && `+texts("stack-toggle"))
}

func TestKeysStayWithFieldsAndThePage(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	publishToAlice(t, s.g, `"message":"first"`, `"message":"second"`, `"kind":"reply","message":"third"`)
	p := startBrowser(t, s.g).openFullPage(s)
	p.await("the rows", rowsAre("third", "second", "first"))

	p.run(`window.heard = ""; addEventListener("keydown", (e) => { if (e.key.length === 1 && !e.defaultPrevented) heard += e.key; });
		` + theInbox + `.toggleAttribute("search"); void (` + theInbox + `.renderers = {reply: () => Object.assign(document.createElement("input"), {id: "reply"})})`)
	p.await("the fields", part("search-input")+`.length === 1 && document.getElementById("reply") !== null`)

	const keys = "jeumz?"
	p.do(chromedp.KeyEvent(keys))
	p.await("the page's keys", `heard === "`+keys+`"`)

	for _, field := range []string{`document.getElementById("note")`, `document.getElementById("reply")`, part("search-input") + `[0]`} {
		p.run(`window.field = ` + field + `; field.focus()`)
		p.do(chromedp.KeyEvent(keys))
		p.await("the typed text", `field.value === "`+keys+`"`)
	}
	p.do(chromedp.KeyEvent(kb.Escape))
	p.await("the list as it was", part("unread")+`.length === 3 && `+part("keys")+`.length === 0`)

	p.run(`heard = ""; ` + part("item") + `[1].focus()`)
	p.do(chromedp.KeyEvent("e", chromedp.KeyModifiers(kb.ModifierAlt)), chromedp.KeyEvent("g"), chromedp.KeyEvent("e"))
	p.await("one archived, and the other keys with the page", `heard === "eg" && `+focused+`.textContent.includes("first")`)
	awaitListed(t, s.g, "archived=true", "second")

	// The key in the place of Z, on a Russian keyboard.
	p.run(focused + `.dispatchEvent(new KeyboardEvent("keydown", {key: "я", code: "KeyZ", bubbles: true, composed: true}))`)
	awaitListed(t, s.g, "archived=true")

	p.do(chromedp.KeyEvent("?"))
	p.await("the list of the keys", part("keys")+`[0]?.textContent.match(/↓↑JKNext.*TabLeave the list.*EArchive/) != null`)
	p.do(chromedp.KeyEvent(kb.Escape))
	p.await("its end", part("keys")+`.length === 0`)
}
