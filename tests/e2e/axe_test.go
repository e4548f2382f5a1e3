package e2e

import (
	"fmt"
	"os"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// axe returns what axe-core finds on the page: rules, with the elements that break them.
func (p *tab) axe() []string {
	p.t.Helper()
	script, err := os.ReadFile(tool(p.t, "node/node_modules/axe-core/axe.min.js"))
	if err != nil {
		p.t.Fatal(err)
	}
	p.await("the end of animations", `[document, ...[...document.querySelectorAll("herald-inbox")].map((e) => e.shadowRoot)]
		.flatMap((root) => root.getAnimations()).every((a) => a.playState !== "running")`)

	loaded, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool](`Boolean(window.axe)`))
	if err != nil {
		p.t.Fatal(err)
	}
	if !loaded {
		p.run(string(script) + `; void 0`)
	}

	// Every rule still runs. resultTypes only spares axe the description of each element that has passed.
	p.run(`window.found = undefined;
		axe.run({iframes: false, resultTypes: ["violations"]}).then(({violations}) => { found = violations.flatMap((v) => v.nodes.map((n) => v.id + " " + n.target.join(" ") + ": " + n.failureSummary)); }, (err) => { found = [String(err)]; }); void 0`)
	p.await("axe", `window.found !== undefined`)
	found, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](`found`))
	if err != nil {
		p.t.Fatal(err)
	}
	return found
}

// TestPagesAreAccessible runs axe-core on every page, and on the inbox in each of its states.
func TestPagesAreAccessible(t *testing.T) { checkAccessible(t, "light", "preferredColorScheme=1") }

func TestIntegrationDarkPagesAreAccessible(t *testing.T) {
	checkAccessible(t, "dark", "preferredColorScheme=0")
}

func checkAccessible(t *testing.T, scheme, setting string) {
	t.Parallel()
	s := newSite(t, "testdata")
	for i := range 3 {
		s.g.Publish("alice", fmt.Sprintf(`{"title":"Order %d","text":"is packed","url":"/x"}`, i))
	}
	demo := gatewaytest.Start(t)
	b := startBrowser(t, s.g, chromedp.Flag("blink-settings", setting))
	check := func(p *tab, what string) {
		for _, f := range p.axe() {
			t.Errorf("%s: %s", what, f)
		}
	}
	p := b.openAt(s.url + "/inbox.html")
	p.await("the counts", `document.querySelector("herald-inbox").herald?.unread > 0`)
	check(p, "bell")
	s.g.Publish("alice", `{"text":"a toast"}`)
	p.await("a toast", part("toast")+`.length === 1`)
	check(p, "toast")
	p.run(`document.querySelector("herald-inbox").show()`)
	p.await("the list", part("item")+`.length > 3`)
	p.await("the switch for push messages", part("push")+`.length === 1`)
	check(p, "list")
	p.run(part("push-switch") + `[0].click()`)
	p.await("why it stays off", part("push-said")+`.length === 1`)
	p.run(part("archive") + `[0].click()`)
	p.choose("archived")
	p.await("the archive", part("item")+`.length > 0 && `+part("item")+`[0].querySelector("[part=archive]").title === "Move to inbox"`)
	check(p, "archive")
	p.run(`document.querySelector("herald-inbox").herald.close()`)
	p.await("the notice", part("notice")+`.length === 1`)
	check(p, "closed")

	page := b.openAt(demo.URL)
	page.awaitState("alice", "open")
	page.awaitState("bob", "open")
	page.send("bob", "one "+scheme)
	page.awaitItem("alice", "one "+scheme)
	check(page, "demo")
	page.play("invitation", 1)
	page.awaitItem("alice", "one "+scheme)
	check(page, "demo with a request")
	page.do(click("steps"))
	page.await("the push notification", stepRow("webpush")+`?.dataset.state === "arrived"`)
	check(page, "demo with fallback steps")
	page.play("digest", 1)
	page.awaitDigest("Dave assigned you")
	check(page, "demo with the email")
	dashboard := b.openAt(demo.AdminURL + "/")
	dashboard.await("the first rates", `document.querySelector("#messages .now b").textContent !== "–"`)
	check(dashboard, "dashboard")
	person := b.openAt(demo.AdminURL + "/user?user=alice")
	person.await("alice's notifications", `document.querySelectorAll("#notifications .subject").length > 0`)
	check(person, "the page about a user")
	rejecting, _ := rejectingRelay(t, redistest.Start(t), "ana", "bo")
	failures := b.openAt(rejecting.AdminURL + "/failures")
	failures.awaitShown("login", "needs an API key")
	check(failures, "the failures without a key")
	failures.submit("key", gatewaytest.Key)
	failures.await("the failures", failureLinks+`.length === 2`)
	check(failures, "the failures")
	failures.picture("failures-" + scheme + ".png")
}
