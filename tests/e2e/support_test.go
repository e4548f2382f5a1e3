package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

func visible(id string) string { return `document.getElementById("` + id + `").checkVisibility()` }

// lookAtAdmin checks an admin page in a color scheme and a width, and takes its picture.
func (p *tab) lookAtAdmin(name, scheme string, width int64) {
	p.t.Helper()
	p.emulate(scheme, width)
	for _, found := range p.axe() {
		p.t.Errorf("%s: %s", name, found)
	}

	p.await("no sideways scrolling", `document.documentElement.scrollWidth <= innerWidth`)
	p.picture("support-" + name + ".png")
}

// find searches for a user by address, and waits until their page begins with a sentence that has the text.
func (p *tab) find(c complainant, text string) {
	p.t.Helper()
	p.submit("user", " "+strings.ToUpper(c.address))
	p.await("the page of "+c.id, textOf("title")+` === `+jsonText(c.address)+` && `+textOf("subtitle")+` === `+jsonText("User "+c.id)+` && `+visible("about"))
	p.await(text, `document.querySelector("#verdict p").textContent.toLowerCase().includes(`+jsonText(text)+`)`)

	p.await("labels and no ids", `((text) => text.includes("Comments") && !/\d{13}|org_1|\bcomment\b/.test(text))(document.body.innerText)`)

	p.openRows()
	p.await("the ids", `/Notification \d{13} · kind comment/.test(`+textOf("notifications")+`)`)
	p.await("no HTTP and no markup", `!/\b(GET|PUT|POST|PATCH|DELETE)\b|\/users\//.test(document.body.innerText) && !document.querySelector("main img, h1 b")`)
	p.await("no address in the history", `![location.href, document.title, ...performance.getEntries().map((e) => e.name)].some((url) => /example\.com/i.test(url))`)
}

// openRows opens the notifications that are closed.
func (p *tab) openRows() {
	p.t.Helper()
	p.run(`document.querySelectorAll(".subject[aria-expanded=false]").forEach((e) => e.click())`)
}

// press uses a button or a checkbox by keyboard.
func (p *tab) press(id string) {
	p.t.Helper()
	p.await("#"+id, visible(id)+` && !document.getElementById("`+id+`").closest("[aria-busy=true]")`)
	p.run(`document.getElementById("` + id + `").focus()`)
	p.do(chromedp.KeyEvent(" "))
}

// awaitShown waits until an element shows a text.
func (p *tab) awaitShown(id, text string) {
	p.t.Helper()
	p.await(text+" in #"+id, visible(id)+` && `+textOf(id)+`.includes(`+jsonText(text)+`)`)
}

// mustConfirm checks that the dialog does not proceed without a checkbox, and then proceeds with it.
func (p *tab) mustConfirm(checkbox string) {
	p.t.Helper()
	p.press("proceed")
	p.await("the focus on "+checkbox, confirmationIsOpen+` && document.activeElement.id === "`+checkbox+`"`)
	p.press(checkbox)
	p.press("proceed")
}

// TestIntegrationSupportNamesAndRepairsEachCause has only a browser, a support key and addresses, behind a login proxy.
func TestIntegrationSupportNamesAndRepairsEachCause(t *testing.T) {
	t.Parallel()
	d := newSupportDesk(t)
	admin := behindLoginProxy(t, d.g)
	p := startBrowser(t, d.g).openFocused(admin + "/")

	p.await("only the login", visible("login")+` && !`+visible("search"))
	p.submit("key", "not-the-key-of-anybody")
	p.awaitShown("key-note", "rejected")
	p.lookAtAdmin("login", "light", 1100)
	p.submit("key", supportKey)
	p.awaitShown("key-name", "maria")
	p.awaitRow("channels", "Email")
	p.lookAtAdmin("dashboard", "light", 1100)

	p.find(withoutFallback, "no email was sent")
	p.awaitRow("verdict", "ask a developer", "fallback")
	p.awaitRow("notifications", "a group of 7", "workspace Acme <Labs>")
	p.await("one row", `document.querySelectorAll("#notifications tbody").length === 1`)
	p.lookAtAdmin("group", "light", 1280)
	p.find(onDailySchedule, "once a day")
	p.awaitRow("preferences", "Email once a day")
	p.find(readsInApp, "app")
	p.await("no repair where none helps", `!`+visible("resubscribe")+` && !`+visible("resend-missed"))

	repairsUnsubscribes(p, d)
	repairsABounce(p, d)
	downloadsTheExport(p)
	needsConsentAfterAComplaint(p, d)
	listsSeveralUsersAndPrefersAnID(p, d)

	p.run(`document.querySelector("nav [href=failures]").click()`)
	p.awaitShown("verdict", "recorded")
	p.forgetKey()
	p.await("only the login", visible("login")+` && !document.body.textContent.includes("maria")`)
	p.run(`history.back()`)
	p.await("the login on the earlier page", `location.pathname.endsWith("/user") && `+visible("login")+` && !document.body.textContent.includes("example.com")`)

	p.submit("key", timelineKey)
	p.awaitShown("key-name", "tom")
	p.find(withoutFallback, "no email was sent")
	p.press("export")
	p.awaitShown("progress", "lacks the scope support")

	d.redis.Kill()
	p.submit("user", bounced.address)
	p.awaitShown("found", "Redis is unavailable")
	p.lookAtAdmin("broken", "dark", 360)

	for line := range strings.Lines(d.g.Log()) {
		if strings.Contains(line, "audit") && strings.Contains(strings.ToLower(line), bounced.address) {
			t.Errorf("an address is in the log: %s", line)
		}
	}
}

func repairsUnsubscribes(p *tab, d *supportDesk) {
	for i, c := range []complainant{unsubscribed, unsubscribedKind} {
		p.find(c, []string{"by the link in an email of the kind “comments”.", "unsubscribed from the kind “comments”"}[i])
		if c.id == unsubscribed.id {
			p.await("the count below the headline", `document.querySelector("#verdict li").textContent.startsWith("2 emails were skipped")`)
		}

		p.awaitRow("notifications", d.awaitMail(c, 1)[0].Get("Message-ID"))
		p.await("only the first repair", visible("resubscribe")+` && !`+visible("resend-missed"))
		p.lookAtAdmin(fmt.Sprint("unsubscribed-", i), []string{"light", "dark"}[i], []int64{1280, 360}[i])

		p.press("resubscribe")
		p.awaitShown("plan", "by the link")
		p.do(chromedp.KeyEvent(kb.Escape))
		p.await("the focus back on the button", `document.activeElement.id === "resubscribe"`)
		responds(p.t, d.backend("GET", c, "/timeline", ""), 200, `"email":{"reason":"turned_off"`)

		p.press("resubscribe")
		p.awaitShown("plan", []string{"All email", "Email about “Comments”"}[i])
		p.press("proceed")
		p.awaitShown("progress", "email is back on")
		p.awaitRow("history", "maria")

		p.press("resend-missed")
		p.awaitShown("plan", "Also send 2 notifications")
		p.mustConfirm("include-declined")
		p.awaitShown("progress", "2 emails were queued")
		d.awaitMail(c, 3)
	}
}

func repairsABounce(p *tab, d *supportDesk) {
	p.find(bounced, "bounce")
	p.press("resend-missed")
	p.awaitShown("plan", markupTitle)
	p.lookAtAdmin("resend", "dark", 1280)
	p.mustConfirm("lift-suppression")

	p.awaitShown("progress", "were queued")
	d.awaitMail(bounced, 3)
	p.awaitRow("history", "“"+markupTitle+"” was resent", "maria")
	p.await("no suppression", `!`+textOf("contact")+`.includes("Blocked")`)
	p.lookAtAdmin("repaired", "light", 1280)
	p.openRows()
	p.picture("support-opened.png")
}

func downloadsTheExport(p *tab) {
	p.run(`{
		const create = URL.createObjectURL;
		URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text; }); return create(blob); };
		HTMLAnchorElement.prototype.click = function () { window.savedAs = this.download; delete HTMLAnchorElement.prototype.click; };
	}`)
	p.press("export")
	p.await("the file", `savedAs === "herald-u-102.json" && JSON.parse(saved) && saved.includes(`+jsonText(bounced.address)+`)`)
}

func needsConsentAfterAComplaint(p *tab, d *supportDesk) {
	responds(p.t, d.g.Backend("POST", "/email/events", `{"email":"`+bounced.address+`","type":"complaint"}`), 200, "")
	p.find(bounced, "spam")
	p.press("resubscribe")
	p.awaitShown("plan", "as spam")
	p.lookAtAdmin("consent", "light", 360)
	p.mustConfirm("user-asked")
	p.awaitShown("progress", "email is back on")
}

func listsSeveralUsersAndPrefersAnID(p *tab, d *supportDesk) {
	p.submit("user", "nobody@example.com")
	p.awaitShown("found", "No user has this address")
	p.await("nothing of the previous user", `!`+visible("about")+` && !`+visible("actions"))
	p.lookAtAdmin("empty", "light", 1100)

	d.backend("PUT", complainant{id: "<i>twin</i>"}, "/contact", `{"email":"`+readsInApp.address+`"}`)
	p.submit("user", readsInApp.address)
	p.awaitRow("found", "<i>twin</i>", readsInApp.id)
	p.lookAtAdmin("several", "dark", 1100)

	d.g.PublishBody(`{"userId":"` + readsInApp.address + `","message":"Hello"}`)
	p.submit("user", readsInApp.address)
	p.awaitShown("title", readsInApp.address)
	p.await("the user's page", visible("about"))

	// That id is rightly in this document's URLs, so later checks for addresses need another document.
	p.run(`location.assign("user?user=` + bounced.id + `")`)
	p.awaitShown("contact", bounced.address)
}

func TestSearchForAnAddressAsksForAKey(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, gatewaytest.Settings("", supportKeys, "HERALD_DEMO=off")...)
	responds(t, g.Backend("PUT", "/users/ana/contact", anaContact), 200, "")
	awaitAddressIndex(t, g)

	b := startBrowser(t, g)
	p := b.openAt(g.AdminURL + "/")
	p.submit("user", "ana@example.com")
	p.awaitShown("found", "needs a key")
	p.await("neither a denial nor the address in the URL", `!document.body.innerText.includes("knows nothing") && location.search === ""`)
	p.submit("key", supportKey)
	p.await("the user's page", `location.search === "?user=ana"`)

	p = b.openAt(g.AdminURL + "/user?user=ana@example.com")
	p.awaitShown("login", "needs an API key")
	p.submit("key", supportKey)
	p.awaitRow("contact", "ana@example.com")
	p.await("the id in the URL", `location.search === "?user=ana"`)

	logLine := "mx postfix/smtp[4711]: 4Xy7Qk: " + strings.Repeat("delay=0.52, ", 30) + "to=<ana@example.com>, status=sent"
	for _, pasted := range []string{logLine, "mailto:ana%40example.com", "ａｎａ＠ｅｘａｍｐｌｅ．ｃｏｍ"} {
		p.submit("user", "nobody")
		p.awaitShown("title", "User nobody")

		p.run(`document.getElementById("user").select(); document.execCommand("insertText", false, ` + jsonText(pasted) + `);
			document.getElementById("search").requestSubmit()`)
		p.awaitShown("title", "ana@example.com")
	}

	p.run(`Promise.all(["", "{}", '{"text":1}'].map((body) => fetch("known.json", {method: "POST", body, headers: {"Herald-Key": "` + supportKey + `"}})))
		.then((responses) => { window.statuses = responses.map((r) => r.status).join(); }); void 0`)
	p.await("that bodies without a text are rejected", `statuses === "400,400,400"`)
}

// awaitAddressIndex waits until a search is complete.
func awaitAddressIndex(t *testing.T, g *gatewaytest.Gateway) {
	t.Helper()
	await.True(t, "the index of addresses", func() bool {
		return strings.Contains(g.Backend("POST", "/contacts/search", `{"email":"nobody@example.com"}`).Body, `"complete":true`)
	})
}
