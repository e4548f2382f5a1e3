package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// TestKindsPage reads the figures of all workspaces and of one, behind a login proxy.
func TestKindsPage(t *testing.T) {
	t.Parallel()
	const odd, oddName = "<img src=x>&a_very_long_kind_that_has_no_place_at_which_a_line_could_break", "<b>Acme</b> & Sons"

	catalogue := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(catalogue, []byte(`[{"kind":"comment.new","label":"New comments"},{"kind":"tips","label":"Tips"},{"kind":"invoice.*","label":"Invoices"}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	r := redistest.Start(t)
	rejectingRelay(t, r, "ana")
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_KINDS_FILE="+catalogue, "HERALD_SMTP_URL="+mailtest.Start(t, mailtest.Plain).URL,
		"HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=https://notify.example.com")...)
	g.Backend("PUT", "/workspaces/w&1", `{"name":`+jsonText(oddName)+`}`)
	g.Backend("PUT", "/users/cy/preferences", `{"muted":["tips"],"channels":{"comment.*":{"email":false}}}`)

	publish := func(user, kind, workspace string, n int) {
		for range n {
			g.PublishBody(fmt.Sprintf(`{"userId":%q,"kind":%q,"workspace":%q,"message":"Hello"}`, user, kind, workspace))
		}
	}
	publish("bo", "comment.new", "w&1", 6)
	publish("bo", odd, "w&1", 1)
	publish("dee", "comment.new", "other", 2)
	publish("dee", "invoice.paid", "other", 2)
	publish("dee", "invoice.due", "other", 1)
	newest := lossy{t: t, Gateway: g}.publish("bo", "")
	g.Do("POST", "/inbox/read", `{"upTo":`+newest+`}`, bearer("bo"))

	g.PublishBody(`{"userIds":["bo","dee"],"kind":"receipt","workspace":"shop","inbox":false,"message":"Hello"}`)
	eventually(t, "two receipts without an address", func() bool {
		return strings.Count(g.Backend("GET", "/failures", "").Body, "no_receiver") == 2
	})

	admin, browser := behindLoginProxy(t, g), startBrowser(t, g)
	p := browser.openAt(admin + "/kinds")
	check := func(name string) {
		for _, f := range p.axe() {
			t.Errorf("%s: %s", name, f)
		}
		p.await("no scrolling sideways", `document.documentElement.scrollWidth <= innerWidth`)
		p.picture("kinds-" + name + ".png")
	}
	awaitCells := func(cells ...string) {
		t.Helper()
		p.await(jsonText(cells), `[...document.querySelectorAll("#list:not([hidden]) tr")].some((row) =>
			JSON.stringify([...row.cells].map((cell) => cell.textContent.trim())) === JSON.stringify(`+jsonText(cells)+`))`)
	}
	scheme := func(value string) {
		media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: value}}}
		if _, err := chromedp.Call(p.ctx, emulation.SetEmulatedMedia, media); err != nil {
			t.Fatal(err)
		}
	}

	p.do(chromedp.EmulateViewport(1200, 700))
	p.awaitShown("login", "Enter your key")
	p.submit("key", gatewaytest.Key)
	p.awaitRow("verdict", "16 notifications and 4 users", "Read: 57% of the 14 in inboxes", "Email failed for 3 notifications")
	awaitCells("receipt", "2 2 email-only", "0", "0", "2 100% of 2", "0", "0")
	awaitCells("New commentscomment.new", "8", "6 75% of 8", "0", "0", "1 25% of 4", "0")
	awaitCells("Invoices (paid)invoice.paid", "2", "0", "0", "0", "0", "0")
	awaitCells("Invoices (due)invoice.due", "1", "0", "0", "0", "0", "0")
	awaitCells("Without a kind", "2", "1 50% of 2", "0", "1 50% of 2", "0", "0")
	awaitCells(odd, "1", "1 100% of 1", "0", "0", "0", "0")
	p.await("a bar of three quarters", `document.querySelector("#kinds .read .bar > div").style.width === "75%"`)
	p.await("addresses below the proxy's path", linksStayBelow)
	check("light")
	scheme("dark")
	check("dark")
	scheme("light")

	p.do(chromedp.EmulateViewport(320, 1100))
	p.run(`((e) => { e.value = [...e.options].find((o) => o.text === ` + jsonText(oddName) + `).value;
		e.dispatchEvent(new Event("change", {bubbles: true})); })(document.getElementById("workspace"))`)
	awaitCells("New commentscomment.new", "6", "6 100% of 6", "0", "0", "0", "0")
	p.await("the choice in the URL", `location.search === "?days=30&workspace=w%261"`)
	check("phone")

	p.do(chromedp.EmulateViewport(1200, 400))
	p.run(`location.search = "?days=365&workspace=shop"`)
	p.await("only receipts", `document.querySelector("#verdict p")?.textContent ===
		"2 notifications and 2 users in this workspace. Email failed for 2 notifications."`)
	p.awaitRow("verdict", "The figures may be partial")
	check("partial")

	p.run(`location.search = "?days=14&workspace=unknown"`)
	p.awaitRow("verdict", "No notifications in this workspace")
	check("empty")

	r.Kill()
	p.await("the outage, once the figures are too old", `document.getElementById("verdict").textContent.includes("Redis") ||
		(document.getElementById("verdict").textContent.includes("Counting") || document.getElementById("choice").requestSubmit(), false)`)
	check("broken")
}
