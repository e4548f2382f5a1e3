package e2e

import (
	"os"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/pushtest"
)

// awaitRow waits until a child of an element contains all the texts.
func (p *tab) awaitRow(id string, texts ...string) {
	p.t.Helper()
	p.await(jsonText(texts)+" in #"+id,
		`[...document.querySelectorAll("#`+id+` > *")].some((e) => `+jsonText(texts)+`.every((text) => e.textContent.includes(text)))`)
}

// TestUserPage opens the page about a user who has a connection to each of two nodes, and lost a third.
func TestUserPage(t *testing.T) {
	t.Parallel()
	app := startBackend(t)
	a, b, r := twoNodes(t, app.settings(rarePings, "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_LOG_LENGTH=55")...)
	admin := behindLoginProxy(t, a)
	browser := startBrowser(t, a)
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	g, session := lossy{t: t, Gateway: a}, a.CreateSession("alice")
	read := g.publish("alice", "")
	crash(connectAs(t, b, "alice"))
	g.explain("alice", read, "connection_lost")
	acknowledged := g.publish("alice", "")
	g.done(a.Do("POST", "/inbox/read", `{"upTo":`+read+`}`, bearer("alice")))
	g.done(a.Do("POST", "/inbox/ack", `{"upTo":`+acknowledged+`}`, session.Cookie(), a.Origin()))
	s, events := connectWith(t, a, session), subscribe(t, b, "/events", bearer("alice"))
	events.expect(t, "hello")
	last := g.publish("alice", "")
	s.first(t, "notification")
	events.expect(t, "notification")

	p, device := browser.openWithKey(admin+"/user?user=alice"), "session "+session.Handle[:12]+"…"
	p.awaitRow("verdict", "The user is online, and has 2 unread")
	p.awaitRow("open", "WebSocket to "+host, device, "at id "+last+", up to date")
	p.awaitRow("open", "event stream to "+host, "token", "at id "+last+", up to date")
	p.awaitRow("past", "(WebSocket)", "dropped it without closing it")
	p.awaitRow("figures", "Last id", last)
	p.awaitRow("figures", "Read up to", read)
	p.awaitRow("figures", "Unread", "2")
	p.awaitRow("figures", "Live sessions", "1")
	p.awaitRow("figures", "Acknowledged by "+device, acknowledged)
	p.await("two names of nodes", `new Set(`+textOf("open")+`.match(/\(.+?\)/g)).size === 2`)
	p.run(`document.querySelector(".side summary").click()`)
	p.do(chromedp.EmulateViewport(320, 1700))
	p.await("cards that hold their ids on a phone", `[...document.querySelectorAll(".card")].every((e) => e.scrollWidth <= e.clientWidth)`)
	p.picture("user-two-nodes-phone.png")

	showsTitlesWithAKey(p, g)
	p.submit("key", gatewaytest.Key)
	p.awaitShown("title", "carol@example.com")
	for range 56 {
		g.publish("dave", "")
	}
	p.submit("user", "dave")
	p.await("a first page", `!document.getElementById("older").hidden`)
	p.await("each notification once, after all pages", `((older) => older.hidden || older.click())(document.getElementById("older")) &&
		[...document.querySelectorAll(".subject[aria-expanded=false]")].every((e) => (e.click(), true)) &&
		((links) => links.length === 55 && new Set(links).size === 55)([...document.querySelectorAll("#notifications a")].map((a) => a.href))`)
	p.await("the note on the trimmed one", `document.body.innerText.includes("no longer has those up to the id")`)

	app.wants("bob", quietFrom(-time.Hour))
	bob := connectAs(t, a, "bob")
	p = browser.openWithKey(a.AdminURL + "/user?user=bob")
	p.awaitRow("open", "no notification yet")
	p.awaitRow("figures", "Last id", "none")

	urgent := g.publish("bob", `,"urgency":"high"`)
	bob.expect(t, "notification")
	g.publish("bob", "") // stored, but not announced in quiet hours
	browser.openWithKey(a.AdminURL+"/user?user=bob").awaitRow("open", "at id "+urgent+", behind the last one")

	r.Kill()
	browser.openWithKey(a.AdminURL+"/user?user=bob").awaitRow("figures", "Last id", "Redis does not respond")
}

// TestUserPageCountsEveryWayOfSending also looks the user up with what pasting makes of their ID.
func TestUserPageCountsEveryWayOfSending(t *testing.T) {
	t.Parallel()
	mail := mailtest.Start(t, mailtest.Plain)
	g, _ := node(t, "HERALD_SMTP_URL="+mail.URL, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=https://notify.example.com")
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	g.Backend("POST", "/topics/team/members", `{"add":["ana","bo"]}`)
	ana := connectAs(t, g, "ana")

	g.PublishBody(`{"userIds":["ana","Bo Lee","cy","cy "],"message":"Hello"}`)
	g.PublishBody(`{"topics":["team"],"message":"Hello"}`)
	g.Backend("POST", "/notify/batch", `{"notifications":[{"userId":"ana","message":"Hello"},{"userId":"ana"}]}`)
	for range 2 {
		g.Do("POST", "/notify", `{"userId":"ana","message":"Hello"}`, gatewaytest.BearerKey, "Idempotency-Key: once")
	}
	for range 4 {
		ana.expect(t, "notification")
	}
	g.PublishBody(`{"userId":"ana","inbox":false,"message":"Your receipt"}`)
	mail.Await(1)

	p := startBrowser(t, g).openWithKey(g.AdminURL + "/user?user=ana%0D%0A")
	p.awaitRow("verdict", "has 4 unread")
	p.awaitRow("figures", "Unread", "4")
	p.await("five rows", `document.querySelectorAll("#notifications tbody").length === 5`)
	p.awaitRow("open", "up to date")

	for range 21 {
		g.PublishBody(`{"userId":"dee","delay":3600,"message":"Later"}`)
	}
	p.submit("user", "dee")
	p.awaitShown("nothing", "more scheduled notifications than the next 20")

	for _, c := range []struct{ pasted, title string }{
		{" ana ", "ana@example.com"},
		{"Bo Lee", "User Bo Lee"},
		{"\u00a0ana\t", "ana@example.com"},
		{"Bo\u00a0Lee ", "User Bo Lee"},
		{"\u202aana\u200b", "ana@example.com"},
		{"cy ", "User “cy ”"}, // a user of their own
		{"cy\u00a0", "User cy"},
		{"\u00a0ana@example.com\u200b", "ana@example.com"},
	} {
		p.submit("user", c.pasted)
		p.await(c.title+" for "+jsonText(c.pasted), textOf("title")+` === `+jsonText(c.title)+` && `+visible("about"))
	}

	p.submit("notification", "\u200b"+time.Now().UTC().Format("2006-01-02\u00a015:04:05"))
	p.awaitRow("verdict", "Notification 1")

	p.forgetKey()
	p.submit("key", "\u200b"+gatewaytest.Key+"\u00a0")
	p.awaitShown("title", "ana@example.com")
}

// openWithKey opens an admin page that asks for a key, and enters one without scopes.
func (b *browser) openWithKey(url string) *tab {
	b.t.Helper()

	p := b.openAt(url)
	p.awaitShown("login", "needs an API key")
	p.submit("key", gatewaytest.Key)
	p.awaitShown("key-name", "API key")

	return p
}

// submit fills in a field and submits its form.
func (p *tab) submit(id, value string) {
	p.t.Helper()
	p.await("the field "+id, `document.getElementById("`+id+`")?.form.onsubmit != null`)
	p.run(`((e) => { e.value = ` + jsonText(value) + `; e.form.requestSubmit(); })(document.getElementById("` + id + `"))`)
}

func showsTitlesWithAKey(p *tab, g lossy) {
	const title, address = "<img src=x> Salary & bonus", "carol@example.com"
	const hidden = `!/Salary|carol@|payroll|tips/.test(document.documentElement.outerHTML)`
	g.done(g.Backend("PUT", "/users/carol/contact", `{"email":"`+address+`"}`))
	g.done(g.Backend("PUT", "/users/carol/preferences", `{"muted":["tips"]}`))
	g.done(g.Backend("POST", "/topics/payroll/members", `{"add":["carol"]}`))
	g.PublishBody(`{"userId":"carol","kind":"pay","message":{"title":"` + title + `"},"fallback":{"after":"1h","via":["webpush"]}}`)
	g.PublishBody(`{"userId":"carol","kind":"pay","message":"another"}`)
	g.Do("POST", "/push/subscriptions", pushtest.Start(g.t).Subscribe().Subscription, bearer("carol"))

	g.schedule("erin", `,"delay":3600,"kind":"reminder"`)
	p.submit("user", "erin")
	p.awaitRow("notifications", "reminder", "scheduled for")

	p.submit("user", "carol")
	p.awaitRow("notifications", "pay", "pending", "until")
	p.awaitRow("preferences", "Muted", "tips")
	p.awaitRow("topics", "payroll")
	p.awaitRow("devices", "1 browser")
	p.await("no sentence in a row", `!/\w\.( |$)/.test(`+textOf("notifications")+`)`)

	p.forgetKey()
	p.await("nothing about the user", visible("login")+` && `+hidden)
	p.picture("user-without-key.png")
	p.submit("key", "not-the-key-of-anybody")
	p.await("the rejection", textOf("key-note")+`.includes("rejected") && `+visible("login")+` && `+hidden)

	p.submit("key", gatewaytest.Key)
	p.awaitRow("notifications", title)
	p.awaitRow("contact", address)
	p.awaitShown("title", address)
	p.run(`document.querySelector("#notifications tbody:last-child .subject").click()`)
	p.awaitRow("notifications", title, "Web Push: pending.")
	p.await("addresses below the proxy's path", linksStayBelow)
	for _, f := range p.axe() {
		p.t.Errorf("the page with titles: %s", f)
	}
	p.run(`document.querySelector("#notifications a").click()`)
	p.await("one notification", `location.search.includes("notification=")`)
	p.awaitRow("contact", address) // the key is kept
	p.awaitShown("subtitle", "User carol · Notification 1")
	p.picture("user-one-notification.png")

	p.submit("user", "erin")
	p.await("a user without an address", textOf("title")+` === "User erin" && `+textOf("subtitle")+` === "No email address"`)
	p.submit("user", "carol")
	p.awaitShown("title", address)
	p.forgetKey()
	p.await("that the key is forgotten", visible("login")+` && `+hidden)
}

// forgetKey clicks the header's button, and waits for the page that then loads.
func (p *tab) forgetKey() {
	p.t.Helper()
	p.run(`document.getElementById("key-button").click()`)
	p.await("the field for a key", textOf("key-button")+` === "Use the key" && sessionStorage.length === 0`)
}
