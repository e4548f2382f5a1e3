package e2e

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	devpage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/chromiumtest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// browser is one headless Chromium with an empty profile.
type browser struct {
	t   *testing.T
	g   *gatewaytest.Gateway
	ctx context.Context
}

// seats limits how many browsers run at once. Each has several processes, and more of them only make
// each other late. So a test has one browser at a time.
var seats = make(chan struct{}, 2)

// takeSeat waits for a seat, and gives it back when the test ends.
func takeSeat(t *testing.T) {
	seats <- struct{}{}
	t.Cleanup(func() { <-seats })
}

// startPushBrowser starts a browser that has notifications and push.
func startPushBrowser(t *testing.T, g *gatewaytest.Gateway, more ...chromedp.ExecAllocatorOption) *browser {
	t.Helper()
	return startBrowser(t, g, append(more, chromedp.ExecPath(chromiumtest.Whole(t)))...)
}

func startBrowser(t *testing.T, g *gatewaytest.Gateway, more ...chromedp.ExecAllocatorOption) *browser {
	t.Helper()
	takeSeat(t)
	// No profile in t.TempDir: child processes may outlive the browser, and write to it.
	options := append(chromiumtest.Options(chromiumtest.Light(t)), chromedp.WindowSize(1100, 800), chromedp.WSURLReadTimeout(patience))
	options = append(options, linkOptions(t)...)
	allocator, release := chromedp.NewExecAllocator(context.Background(), append(options, more...)...)
	ctx, cancel := chromedp.NewContext(allocator)
	t.Cleanup(func() {
		_ = chromedp.Cancel(ctx) // waits for the browser's end
		cancel()
		release()
	})
	// No deadline: Chromium exits when the context of its first call ends.
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start chromium: %v", err)
	}
	return &browser{t: t, g: g, ctx: ctx}
}

// tab is one page of a browser.
type tab struct {
	*browser
	ctx context.Context
}

func (b *browser) open(path string) *tab {
	b.t.Helper()
	return b.openAt(b.g.URL + path)
}

func (b *browser) openAt(url string) *tab {
	b.t.Helper()
	ctx, cancel := chromedp.NewContext(b.ctx)
	b.t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil {
		b.t.Fatalf("open a tab: %v", err)
	}
	p := &tab{b, ctx}
	p.do(chromedp.Navigate(url))
	return p
}

// openWithScript goes to a page. The script runs before the page's own ones, and likewise on each later page of the tab.
func (p *tab) openWithScript(url, script string) {
	p.t.Helper()
	p.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
		_, err = chromedp.Call(ctx, devpage.AddScriptToEvaluateOnNewDocument, devpage.AddScriptToEvaluateOnNewDocumentParams{Source: script})
		return v, err
	}, chromedp.Navigate(url))
}

type action = chromedp.Action[chromedp.Void]

func (p *tab) do(actions ...action) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		p.t.Fatalf("%v\npage: %s", err, p.describe())
	}
}

func click(id string) action { return chromedp.Click(chromedp.CSS("#" + id)) }

// await waits until a JavaScript expression is true, across navigations.
func (p *tab) await(what, expression string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	if !await.Within(patience, func() bool {
		ok, _ := chromedp.Run(ctx, chromedp.Evaluate[bool](expression))
		return ok
	}) {
		p.t.Fatalf("waited %v for %s: %s\npage: %s", patience, what, expression, p.describe())
	}
}

func (p *tab) describe() string {
	ctx, cancel := context.WithTimeout(p.ctx, 5*time.Second)
	defer cancel()
	text, err := chromedp.Run(ctx, chromedp.Evaluate[string](`location.href + "\n" + document.body.innerText`))
	if err != nil {
		return err.Error()
	}
	return text
}

// textOf is a JavaScript expression for what an element of the page says.
func textOf(id string) string { return `document.getElementById("` + id + `").textContent.trim()` }

// user is a JavaScript expression for a user's part of the demo page.
func user(id string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(".user")].find((e) => e.ariaLabel === %q)`, id)
}

// items is a JavaScript expression for the user's notifications with that text.
func items(id, text string) string {
	return fmt.Sprintf(`[...(%s?.querySelector("herald-inbox")?.shadowRoot.querySelectorAll('[part~="item"]') ?? [])].filter((e) => e.textContent.includes(%q))`, user(id), text)
}

func (p *tab) awaitState(id, state string) {
	p.t.Helper()
	p.await(id+" "+state, user(id)+`?.querySelector(".pill").dataset.state === "`+state+`"`)
}

// openDemo opens the page with that user beside bob.
func (b *browser) openDemo(id string) *tab {
	b.t.Helper()
	p := b.open("/demo/as/" + url.PathEscape(id) + "/")
	p.awaitState(id, "open")
	p.awaitState("bob", "open")
	return p
}

// send lets a user write to the other one.
func (p *tab) send(from, text string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`(() => { const form = %s.querySelector(".send"); form.text.value = %q; form.requestSubmit(); })()`, user(from), text))
	p.await("that it is sent", user(from)+`.querySelector(".send").text.value === ""`)
}

// openBell opens the user's panel, if it has a bell.
func (p *tab) openBell(id string) {
	p.t.Helper()
	p.await("the inbox of "+id, user(id)+`.querySelector("herald-inbox").show() === undefined`)
}

func (p *tab) awaitItem(id, text string) {
	p.t.Helper()
	p.openBell(id)
	p.await("notification "+text, items(id, text)+`.length === 1`)
}

func (p *tab) awaitUnread(id string, n int) {
	p.t.Helper()
	p.await(fmt.Sprint(n, " unread"), fmt.Sprintf(`%s.querySelector("herald-inbox").herald.unread === %d`, user(id), n))
}

// picture saves a screenshot to artefacts/.
func (p *tab) picture(name string) {
	p.t.Helper()
	p.await("the end of animations", `document.getAnimations().every((a) => a.playState !== "running")`)
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	if err != nil {
		p.t.Fatal(err)
	}
	dir := filepath.Join("../..", "artefacts")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), png, 0o644); err != nil {
		p.t.Fatal(err)
	}
}

// TestDemoInABrowser follows the README's first steps in a browser.
func TestDemoInABrowser(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t) // no configuration at all
	b := startBrowser(t, g)
	page := b.open("/")
	page.awaitState("alice", "open")
	page.awaitState("bob", "open") // in the same browser: the cookies must not mix

	page.send("bob", "Hello <b>from</b> Bob")
	page.awaitItem("alice", "Hello <b>from</b> Bob") // as text, not as markup
	page.send("alice", "Hello back")
	page.awaitItem("bob", "Hello back")
	publishFromTheBanner(t, g)
	page.awaitItem("alice", "Hello, Alice")
	page.awaitUnread("alice", 2)
	page.awaitUnread("bob", 1)

	const other = "auth0|李; o'n" // an id of an identity provider is a user of the demo too
	third := b.openDemo(other)
	third.send("bob", "any id")
	third.awaitItem(other, "any id")

	second := b.openDemo("alice")
	second.awaitItem("alice", "Hello <b>from</b> Bob") // from the log
	second.awaitUnread("alice", 2)
	second.run(user("alice") + `.querySelector("herald-inbox").shadowRoot.querySelector("[part=read-all]").click()`)
	page.awaitUnread("alice", 0)
}

// TestIntegrationLogOutInABrowser: a log-out ends the connections of all tabs, and of no other user. A new
// log-in shows the earlier notifications.
func TestIntegrationLogOutInABrowser(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t)
	b := startBrowser(t, g)
	page, second := b.openDemo("alice"), b.openDemo("alice")
	page.send("bob", "one")
	second.awaitItem("alice", "one")
	second.run(user("alice") + `.querySelector(".logout").click()`)
	for _, p := range []*tab{second, page} {
		p.await("the log-in form", user("alice")+`.querySelector(".login").checkVisibility()`)
	}
	page.awaitState("bob", "open")

	// Neither a reload of the other tab nor a new window logs her in again.
	page.reloadDemo()
	third := b.open("/")
	for _, p := range []*tab{page, third} {
		p.awaitState("bob", "open")
		p.awaitState("alice", "closed")
	}

	page.run(user("alice") + `.querySelector(".login").requestSubmit()`)
	page.awaitState("alice", "open")
	page.awaitItem("alice", "one")

	for _, p := range []*tab{second, third} {
		p.await("word of the login", `!location.search.includes("out0")`)
	}

	second.run(`(function ask() { navigator.locks.query().then(({held}) => { window.released = !held.some((l) => l.name.startsWith("demo-choice")); if (!released) ask(); }); })()`)
	second.await("that no tab keeps the logout", `window.released === true`)
	second.reloadDemo()
	second.awaitState("alice", "open")
}

// TestIntegrationDisturbancesOfTheDemo presses each of its buttons.
func TestIntegrationDisturbancesOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t)
	p := startBrowser(t, g).openDemo("alice")
	p.do(click("tabs"))
	p.await("three more tabs", `[...document.querySelectorAll("#frames iframe")].filter((f) => f.contentDocument.body?.innerText.includes("0 unread")).length === 3`)
	// A new tab may connect by itself, until it has found the others.
	eventually(t, "one connection of each user", func() bool { return g.Metric("herald_connections") == 2 })
	p.do(click("cut"))
	p.awaitState("alice", "waiting")
	p.send("bob", "one")
	p.send("bob", "two")
	p.do(click("cut"))
	p.awaitItem("alice", "one")
	p.awaitItem("alice", "two")
	p.await("the other tabs", `[...document.querySelectorAll("#frames iframe")].every((f) => f.contentDocument.body.innerText.includes("2 unread"))`)

	p.do(click("flood"))
	p.await("1,000 notifications", `/each once and in order/.test(document.getElementById("result").textContent)`)
	p.await("the wire's log", `/notification × \d+/.test(document.getElementById("wire").textContent)`)
	p.awaitUnread("alice", 502)
}

// publishFromTheBanner runs the curl command that the gateway prints at start, unchanged.
func publishFromTheBanner(t *testing.T, g *gatewaytest.Gateway) {
	t.Helper()
	redistest.Require(t, "curl")
	command := ""
	for line := range strings.Lines(g.Stdout()) {
		if strings.HasPrefix(strings.TrimSpace(line), "curl ") || command != "" && strings.HasSuffix(command, "\\\n") {
			command += line
		}
	}
	if command == "" {
		t.Fatalf("the banner has no curl:\n%s", g.Stdout())
	}
	out, err := exec.Command("sh", "-c", command).CombinedOutput()
	if err != nil || !strings.Contains(string(out), `"ok":true`) {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

// TestPageWithoutTheDemo shows the notifications of the user whose JWT is pasted, and says what is
// wrong with a JWT.
func TestPageWithoutTheDemo(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	g.Publish("alice", `{"text":"one"}`)
	p := startBrowser(t, g).open("/")
	p.await("the form", `document.getElementById("connect").checkVisibility()`)
	for token, said := range map[string]string{"no token": "not a JWT", "a.b.c": "401"} {
		p.run(fmt.Sprintf(`document.getElementById("connect-token").value = %q`, token))
		p.do(click("connect-submit"))
		p.await("the reason", textOf("connect-error")+`.includes("`+said+`")`)
	}
	p.run(fmt.Sprintf(`document.getElementById("connect-token").value = %q`, gatewaytest.UserToken("alice")))
	p.do(click("connect-submit"))
	p.awaitItem("alice", "one")
	p.pointAway()
	g.Publish("alice", `{"text":"two"}`)
	p.awaitItem("alice", "two")
}
