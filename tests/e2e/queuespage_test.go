package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// flowRow is a JavaScript expression for the row of a flow on the dashboard, given its full name.
func flowRow(name string) string {
	return `[...document.querySelectorAll("#flows li")].find((row) => row.querySelector(".flow").title === ` + jsonText(name) + `)`
}

// waitingCell is a JavaScript expression for the text of a channel's cell in the column "Waiting".
func waitingCell(channel string) string {
	return `document.querySelector("[data-channel=` + channel + `] [data-title=Waiting]")?.textContent`
}

// awaitFlows waits until the dashboard lists exactly these flows, each with its number of e-mails.
func (p *tab) awaitFlows(rows ...string) {
	p.t.Helper()
	p.await(jsonText(rows), `JSON.stringify([...document.querySelectorAll("#flows li")].map((row) =>
		row.querySelector(".flow").textContent + ": " + row.querySelector(".bars b")?.textContent)) === JSON.stringify(`+jsonText(rows)+`)`)
}

// fakeNextPost gives the page's next POST a response that would otherwise need a second gateway.
func (p *tab) fakeNextPost(status int, body string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`{
		const original = fetch;
		window.fetch = async (url, options) => {
			if (options.method !== "POST") return original(url, options);
			window.fetch = original;
			return Response.json(%s, {status: %d});
		};
	}; void 0`, body, status))
}

// TestDashboardEndsAFlood has only a browser and a key with the scope sending, behind a login proxy.
func TestDashboardEndsAFlood(t *testing.T) {
	t.Parallel()
	const (
		sendingKey = "0123456789abcdef-sending"
		flood      = "workspace “<img/src=x>&”, no kind"
		neighbor   = "workspace “<img/src=x>&”, kind “<b>null</b>”"
	)

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL(), patientWithRedis, "HERALD_ADMIN_LOGIN=required",
		supportKeys+",sam:"+sendingKey+":sending", "HERALD_SMTP_URL=smtp://"+mock.Addr,
		"HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=https://notify.example.com")...)
	responds(t, g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`), 200, "")

	publish := func(n int, fields string) {
		for range n {
			g.PublishBody(fmt.Sprintf(`{"userId":"ana",%s,%s}`, fields, emailFallback))
		}
	}

	p := startBrowser(t, g).openFocused(behindLoginProxy(t, g) + "/")
	p.submit("key", timelineKey)
	p.awaitShown("key-name", "tom")
	p.press("pause")
	p.awaitShown("progress", "lacks the scope sending")

	p.forgetKey()
	p.submit("key", sendingKey)
	p.awaitShown("key-name", "sam")
	p.fakeNextPost(409, `{"detail":"a node of an older release is running"}`)
	p.press("pause")
	p.awaitShown("progress", "was rejected: a node of an older release is running")

	p.press("pause")
	p.awaitShown("verdict", "Sending is paused")
	p.awaitRow("channels", "Email", "paused")

	publish(3, `"workspace":"<img/src=x>&","message":"unwanted"`)
	publish(2, `"workspace":"<img/src=x>&","kind":"<b>null</b>","message":"wanted"`)
	p.awaitFlows("No kind · <img/src=x>&: 3", "<b>null</b> · <img/src=x>&: 2")

	// A larger flow does not take the place of the row under the pointer.
	p.do(chromedp.Click(chromedp.CSS("#flows li:first-child .bars")))
	publish(4, `"message":"wanted"`)
	p.awaitFlows("No kind · <img/src=x>&: 3", "<b>null</b> · <img/src=x>&: 2", "No kind: 4")

	p.run(flowRow(flood) + `.querySelector("button").click()`)
	p.awaitShown("question", "Discard about 3 messages?")
	p.await("a button in the color of errors", `getComputedStyle(proceed).backgroundColor === getComputedStyle(document.getElementById("key-note")).color`)
	p.await("no red buttons without a spike", `!document.querySelector("#flows .danger")`)
	p.awaitShown("plan", flood)
	p.await("no markup", `!document.querySelector("main img, .flow b")`)
	p.press("proceed")

	p.awaitShown("question", "Resume sending now?")
	p.awaitShown("remainder", "No queued message from this source will go out.")
	p.await("only the other flows", `!`+textOf("plan")+`.includes(`+jsonText(flood)+`) && `+textOf("plan")+`.includes(`+jsonText(neighbor)+`)`)
	p.press("cancel")
	p.awaitShown("progress", "still paused")
	p.await("the discarded row", flowRow(flood)+`.textContent.includes("discarded")`)
	p.lookAtAdmin("queues", "dark", 360)

	p.fakeNextPost(200, `{"paused":false,"warnings":["these nodes send nothing"]}`)
	p.press("resume")
	p.awaitShown("progress", "with a warning: these nodes send nothing")

	p.press("resume")
	p.awaitShown("progress", "Sending has resumed")
	p.await("an empty queue", waitingCell("email")+` === "0"`)
	p.await("the end of the pause", `!`+textOf("verdict")+`.includes("paused")`)

	messages := mock.Messages()
	if len(messages) != 6 || strings.Contains(strings.Join(messages, ""), "unwanted") {
		t.Errorf("sent %d emails, want the 6 of the other flows:\n%s", len(messages), messages)
	}
}

// TestDashboardEndsAFloodBeforeItIsDue uses the guides' delay, digest and flood limit.
func TestDashboardEndsAFloodBeforeItIsDue(t *testing.T) {
	t.Parallel()
	const flood = "workspace “acme”, kind “comment”"

	server, clock := redistest.StartWithClock(t)
	clock.Set(-20 * time.Hour)

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := gatewaytest.Start(t, gatewaytest.Settings(server.URL(), patientWithRedis, "HERALD_SMTP_URL=smtp://"+mock.Addr,
		"HERALD_EMAIL_FROM=notify@example.com", "HERALD_FLOOD_LIMIT=20/1h", "HERALD_FALLBACK=*=10m:read:email:1h")...)
	responds(t, g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`), 200, "")

	for range 30 {
		g.PublishBody(`{"userId":"ana","workspace":"acme","kind":"comment","message":"Real","fallback":{"after":"1d","via":["email"],"digest":1}}`)
	}

	clock.Set(0)
	g.PublishBody(`{"userId":"bo","workspace":"beta","kind":"mention","message":"Real"}`)
	for range 600 {
		g.PublishBody(`{"userId":"ana","workspace":"acme","kind":"comment","message":"Unwanted"}`)
	}

	p := startBrowser(t, g).openFocused(g.AdminURL + "/")
	p.awaitShown("verdict", "A possible flood")
	p.submit("key", gatewaytest.Key)
	p.awaitShown("verdict", flood+" has 600 messages since")
	await.True(t, "the log line", func() bool { return strings.Contains(g.Log(), "far more recipients than usual") })
	p.lookAtAdmin("surge-phone", "dark", 360)
	p.lookAtAdmin("surge", "light", 1280)

	p.run(flowRow(flood) + `.querySelector("button").click()`)
	p.awaitShown("question", "Discard about 600 messages?")
	p.await("a red button for the spike", `getComputedStyle(proceed).backgroundColor === getComputedStyle(`+flowRow(flood)+`.querySelector("button")).color`)
	p.awaitShown("plan", "digests")
	p.awaitShown("remainder", "Up to 30 other messages")
	p.lookAtAdmin("discard", "dark", 360)
	p.press("proceed")
	p.await("the end of the warning", `!`+textOf("verdict")+`.includes("flood")`)

	clock.Set(5 * time.Hour)
	await.True(t, "the real comments", func() bool { return len(mock.Messages()) > 0 })

	if mail := mock.Messages()[0]; !strings.Contains(mail, "Real") || strings.Contains(mail, "Unwanted") {
		t.Error(mail)
	}
}

// These scripts take an admin page offline, and back.
const (
	failFetches    = `window.realFetch = fetch; window.fetch = () => Promise.reject(new TypeError("Failed to fetch")); void 0`
	restoreFetches = `window.fetch = realFetch; void 0`
)

// secondClick sends an element what the browser sends for the second click of a double click.
func (p *tab) secondClick(id string) {
	p.t.Helper()
	p.run(`document.getElementById(` + jsonText(id) + `).dispatchEvent(new MouseEvent("click", {detail: 2, bubbles: true, cancelable: true}))`)
}

func TestDashboardSaysWhatADiscardLeaves(t *testing.T) {
	t.Parallel()
	const flood = "workspace “acme”, kind “comment”"

	server, clock := redistest.StartWithClock(t)
	clock.Set(-time.Minute)

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := gatewaytest.Start(t, gatewaytest.Settings(server.URL(), patientWithRedis, "HERALD_SMTP_URL=smtp://"+mock.Addr,
		"HERALD_EMAIL_FROM=notify@example.com")...)
	responds(t, g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`), 200, "")
	responds(t, g.Backend("POST", "/sending/pause", ""), 200, "")

	publish := func(n int) {
		one := `{"userId":"ana","workspace":"acme","kind":"comment","message":"Flood",` + emailFallback + `}`
		responds(t, g.Backend("POST", "/notify/batch", `{"notifications":[`+strings.Repeat(one+",", n-1)+one+`]}`), 200, "")
	}

	publish(100)
	clock.Set(0)
	secondWave := time.Now().Add(-time.Second).UnixMilli()
	for range 6 {
		publish(100)
	}

	p := startBrowser(t, g).openFocused(g.AdminURL + "/")
	p.submit("key", gatewaytest.Key)
	p.awaitFlows("comment · acme: 700")

	openDiscard := func() { p.run(flowRow(flood) + `.querySelector("button").click()`) }
	openDiscard()
	p.awaitShown("question", "Discard about 700 messages?")
	p.awaitShown("remainder", "No queued message from this source will go out.")

	for _, id := range []string{"discard-all", "cancel", "proceed", "key-button"} {
		p.secondClick(id)
	}
	p.await("an unchanged dialog", `document.getElementById("confirm").open && !document.getElementById("discard-all").checked`)

	p.run(fmt.Sprintf(`{
		const field = document.getElementById("discard-since");
		field.valueAsNumber = %d - new Date().getTimezoneOffset() * 60_000;
		field.dispatchEvent(new Event("input", {bubbles: true}));
	}; void 0`, secondWave/1000*1000))
	p.awaitShown("question", "Discard about 600 messages?")
	p.awaitShown("remainder", "About 100 queued messages from this source will still go out")
	p.lookAtAdmin("discard-remainder", "light", 1280)
	p.press("proceed")

	p.awaitShown("question", "Resume sending now?")
	p.awaitShown("remainder", "About 100 queued messages from this source will still go out")
	publish(5)
	p.awaitShown("remainder", "About 105 queued messages")
	p.lookAtAdmin("resume-remainder", "dark", 360)
	p.press("cancel")
	p.await("the end of the action", `document.getElementById("queues-section").ariaBusy === "false"`)

	p.run(failFetches)
	p.press("resume")
	p.awaitShown("progress", "The request to resume was not confirmed")
	p.await("the end of the action", `document.getElementById("queues-section").ariaBusy === "false"`)
	openDiscard()
	p.press("proceed")
	p.awaitShown("progress", "The request to discard was not confirmed")
	p.run(restoreFetches)
	p.await("the source's history", flowRow(flood)+`.querySelector(".columns") && document.getElementById("queues-section").ariaBusy === "false"`)

	openDiscard()
	p.run(`document.getElementById("discard-all").click()`)
	p.awaitShown("remainder", "No queued message from this source will go out.")
	p.press("proceed")
	p.awaitShown("question", "Resume sending now?")
	p.awaitShown("remainder", "No queued message from this source will go out.")

	responds(t, g.Backend("POST", "/sending/resume", ""), 200, "")
	p.awaitShown("progress", "Somebody else has resumed sending")
	p.await("no dialog, and an empty queue", `!document.getElementById("confirm").open && `+waitingCell("email")+` === "0"`)

	if n := len(mock.Messages()); n != 0 {
		t.Errorf("sent %d emails of the flood", n)
	}
}

func TestIntegrationDashboardEndsAFloodOfManyWorkspaces(t *testing.T) {
	t.Parallel()

	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	g := gatewaytest.Start(t, gatewaytest.Settings(redistest.Start(t).URL(), patientWithRedis, "HERALD_SMTP_URL=smtp://"+mock.Addr,
		"HERALD_EMAIL_FROM=notify@example.com")...)
	responds(t, g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`), 200, "")
	responds(t, g.Backend("POST", "/sending/pause", ""), 200, "")

	g.PublishBody(`{"userId":"ana","kind":"invoice","message":"Wanted",` + emailFallback + `}`)

	for i := range 14 {
		one := fmt.Sprintf(`{"userId":"ana","workspace":"w%02d","kind":"assigned","message":"Flood",%s}`, i, emailFallback)
		responds(t, g.Backend("POST", "/notify/batch", `{"notifications":[`+strings.Repeat(one+",", 49)+one+`]}`), 200, "")
	}

	gatewaytest.AwaitNotDue(t, g, 0)

	p := startBrowser(t, g).openFocused(g.AdminURL + "/")
	p.submit("key", gatewaytest.Key)
	p.awaitShown("verdict", "all workspaces, kind “assigned” has 700")
	p.awaitShown("queues-note", "201 more queued messages")
	p.lookAtAdmin("wide-flood", "light", 1280)

	// Discarding one workspace leaves the others, and the dialog counts them all.
	p.run(flowRow("workspace “w00”, kind “assigned”") + `.querySelector("button").click()`)
	p.press("proceed")
	p.awaitShown("remainder-in-all", "up to 651 queued messages will go out")
	p.await("nothing more from it", textOf("remainder")+` === "No queued message from this source will go out."`)
	p.lookAtAdmin("wide-resume", "dark", 360)
	p.press("cancel")
	p.await("the end of the action", `document.getElementById("queues-section").ariaBusy === "false"`)

	p.run(flowRow("all workspaces, kind “assigned”") + `.querySelector("button").click()`)
	p.awaitShown("question", "Discard about 650 messages?")
	p.press("proceed")
	p.awaitShown("remainder-in-all", "up to 1 queued message will go out")

	// A flood that is too small for a spike, and is not due yet.
	for i := range 14 {
		g.PublishBody(fmt.Sprintf(`{"userId":"ana","workspace":"later%d","kind":"due","message":"Flood","fallback":{"after":"1h","via":["email"]}}`, i))
	}

	p.awaitShown("remainder-in-all", "About 14 more are not due yet")
	p.press("cancel")
	p.await("the sum's row", `Boolean(`+flowRow("all workspaces, kind “due”")+`)`)

	failures := startBrowser(t, g).openFocused(g.AdminURL + "/failures")
	failures.submit("key", gatewaytest.Key)
	failures.awaitShown("verdict", "Email has 701 waiting messages, and sending is paused.")
}
