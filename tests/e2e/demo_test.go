package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// play clicks a button of the sample app's backend, and waits until its requests have succeeded.
func (p *tab) play(scene string, requests int) {
	p.t.Helper()
	p.do(click(scene))
	p.await("the requests of "+scene, fmt.Sprintf(`document.getElementById(%q).matches("[aria-current=true]:not([aria-busy])") &&
		[...document.querySelectorAll("#requests p")].filter((e) => e.textContent.startsWith("200 ")).length === %d`, scene, requests))
}

// awaitDigest waits until the preview of the e-mail has that text.
func (p *tab) awaitDigest(text string) {
	p.t.Helper()
	p.await("the email with "+text, fmt.Sprintf(`document.querySelector("#mail[open] iframe").contentDocument.body.innerText.includes(%q)`, text))
}

// runShown runs the first request that the page shows in a shell, as a reader would. The response must contain want.
func (p *tab) runShown(want string) {
	p.t.Helper()
	redistest.Require(p.t, "curl")
	command, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](`document.querySelector("#requests pre").textContent`))
	if err != nil {
		p.t.Fatal(err)
	}
	shell := exec.Command("sh", "-c", command)
	shell.Env = append(os.Environ(), "KEY="+gatewaytest.BearerKey) // as the quickstart sets it
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		p.t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

// TestScenesOfTheDemo presses each button of the sample app's backend.
func TestScenesOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)
	const id = "o'n $HOME/李" // it must survive a path, JSON and a shell
	p := startBrowser(t, g).openDemo(id)
	p.run(`window.blocked = []; addEventListener("securitypolicyviolation", (e) => blocked.push(e.blockedURI))`)
	p.runShown(`"ok":true`)
	p.await("how to set KEY", `document.body.innerText.includes("export KEY='Authorization: Bearer ")`)
	p.awaitItem(id, "Hello")

	p.play("mention", 1)
	p.await("the panel, which was open before the click", user(id)+`.querySelector("herald-inbox").open`)
	p.awaitItem(id, "Bob mentioned you")
	p.runShown(`"ok":true`)
	p.await("the same from the shell", items(id, "Bob mentioned you")+`[0]?.textContent.includes("2 unread")`)

	p.play("comments", 5)
	p.await("the mention in the comments' row", items(id, "7 unread")+`[0]?.textContent.includes("Mentions")`)
	p.awaitUnread(id, 8)

	p.play("export", 4)
	p.awaitItem(id, "Your export is ready")
	p.awaitUnread(id, 9)

	p.play("invitation", 1)
	p.awaitItem(id, "Design review")
	p.run(`[...` + items(id, "Design review") + `[0].querySelectorAll("button")].find((e) => e.textContent === "Accept").click()`)
	p.await("what the page learns", `/^notificationaction.*action: "accept"/s.test(document.querySelector("#requests pre").textContent)`)
	p.await("what the backend learns", `/"action": "accept"/.test(document.querySelector("#requests p").textContent)`)

	const speak = `Object.assign(document.getElementById("language"), {value: %q}).dispatchEvent(new Event("change"))`
	p.run(fmt.Sprintf(speak, "de"))
	p.awaitItem(id, "Dein Export ist fertig")
	p.run(fmt.Sprintf(speak, "en"))

	p.play("digest", 1)
	p.awaitDigest("Dave assigned you")
	p.awaitDigest("9 unread") // without the invitation, and "Hello", which has no workspace
	p.do(click("mail-close"))

	// An announcement expires soon, so its frames are the evidence.
	for range 2 {
		p.play("announcement", 1)
	}
	p.await("the announcement for the other user", `/bob notification/.test(`+textOf("wire")+`)`)
	p.await("nothing that the policy blocks", `blocked.length === 0`)

	g.Kill()
	p.do(click("mention"))
	p.await("why it failed", textOf("about")+`.includes("can’t be reached")`)
}

// switchTo chooses a workspace in the sample app, or beside its e-mail.
func (p *tab) switchTo(place, workspace string) {
	p.t.Helper()
	p.do(click(place + ` [value=demo-` + workspace + `]`))
}

// awaitBadges waits for the texts of the switcher's buttons, and of the bell's badge.
func (p *tab) awaitBadges(acme, globex, bell string) {
	p.t.Helper()
	p.await("the badges", fmt.Sprintf(`[...document.querySelectorAll("#app .count"),
		document.querySelector("#app herald-inbox").shadowRoot.querySelector("[part=badge]")].map((e) => e.hidden ? "" : e.textContent).join() === %q`,
		acme+","+globex+","+bell))
}

// TestWorkspacesOfTheDemo: each has its own badge, list, mutes and e-mail.
func TestWorkspacesOfTheDemo(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)
	p := startBrowser(t, g).openDemo("alice")

	p.play("workspaces", 3)
	p.awaitBadges("2", "2", "2")
	p.play("invitation", 1)
	p.awaitBadges("3", "2", "3")

	p.switchTo("app", "globex")
	p.awaitBadges("3", "2", "2")
	p.awaitItem("alice", "Bob mentioned you")
	p.awaitItem("alice", "Your password was changed")
	p.await("nothing of Acme", items("alice", "")+`.length === 2`)
	p.run(user("alice") + `.querySelector("herald-inbox").shadowRoot.querySelector("[part=read-all]").click()`)
	p.awaitBadges("2", "", "")

	p.play("digest", 1)
	p.awaitDigest("Globex")
	p.await("only Globex's notification", `!/Acme|Design review/.test(document.querySelector("#mail iframe").contentDocument.body.innerText)`)
	p.switchTo("mail", "acme")
	p.awaitDigest("Design review")
	p.awaitDigest("Acme")
	p.do(click("mail-close"))

	p.do(click("faq a"), click("task-mute"))
	p.await("the mute", textOf("task-mute")+` === "Unmute"`)
	p.switchTo("app", "globex")
	p.do(click("faq a"))
	p.await("that the card of the same name is not muted here", textOf("task-mute")+` === "Mute"`)
	p.do(click("task-close"))

	// The registration that the scene shows works.
	p.play("workspaces", 3)
	p.runShown(`"name":"Acme"`)
}

func TestDemoLinksTheDashboardAndKeepsSendFree(t *testing.T) {
	t.Parallel()
	g := gatewaytest.Start(t, "HERALD_API_KEYS=demo:"+gatewaytest.Key)
	p := startBrowser(t, g).openDemo("alice")

	p.await("the links", `document.getElementById("dashboard").href === "`+g.AdminURL+`/" && document.querySelector("nav [href='/#manual']").checkVisibility()`)
	p.run(theInbox + `.hide()`)

	for _, size := range [][2]int64{{1280, 720}, {1440, 900}, {800, 700}, {375, 667}} {
		p.do(chromedp.EmulateViewport(size[0], size[1]))
		for range 3 {
			g.Publish("alice", `{"title":"Order 17 has shipped","text":"It arrives on Monday."}`)
		}

		p.await(fmt.Sprint("toasts that leave Send free at ", size), part("toast")+`.length === 3 && `+part("toast")+`.every((toast) => {
			const a = toast.getBoundingClientRect(), b = document.querySelector("#app .send button").getBoundingClientRect();
			return a.bottom <= b.top || a.top >= b.bottom || a.right <= b.left;
		})`)
		p.picture(fmt.Sprint("demo-toasts-", size[0], ".png"))
	}
}

// TestIntegrationDemoStoresNoWorkspace: a node without the demo does not know its workspaces, and a registered one wins.
func TestIntegrationDemoStoresNoWorkspace(t *testing.T) {
	t.Parallel()
	plain, r := node(t)
	responds(t, plain.Backend("PUT", "/workspaces/demo-acme", `{"name":"A customer"}`), 200, "")

	demo := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_DEMO=on")...)
	startBrowser(t, demo).openDemo("alice").play("workspaces", 3)

	responds(t, demo.Backend("GET", "/workspaces/demo-acme", ""), 200, "A customer")
	responds(t, demo.Backend("GET", "/workspaces/demo-globex", ""), 200, "Globex")
	checkProblem(t, plain.Backend("GET", "/workspaces/demo-globex", ""), 404)
	checkProblem(t, demo.Backend("GET", "/workspaces/acme", ""), 404)
}

// TestRoutesOfTheDemo: they need the demo's login, and its catalogue is neither the gateway's nor in the
// way of the operator's.
func TestRoutesOfTheDemo(t *testing.T) {
	t.Parallel()
	const key = "HERALD_API_KEYS=demo:" + gatewaytest.Key
	start := func(settings ...string) (*gatewaytest.Gateway, string) {
		g := gatewaytest.Start(t, append(settings, key)...)
		cookie, _, _ := strings.Cut(g.Do("POST", "/demo/login", `{"userId":"alice"}`, g.Origin()).Header.Get("Set-Cookie"), ";")
		return g, "Cookie: " + cookie
	}
	g, cookie := start()
	check := func(path, text string, want bool) {
		t.Helper()
		if a := g.Do("GET", path, "", cookie); a.Status != 200 || strings.Contains(string(a.Body), text) != want {
			t.Errorf("%s: %d %s; want %q: %v", path, a.Status, a.Body, text, want)
		}
	}
	check("/demo/as/alice/preferences", `"label":"Mentions"`, true)
	check("/preferences", "kinds", false)
	check("/demo/as/alice/digest", "Nothing is unread", true)
	g.Publish("alice", `{"text":"<script>"}`)
	check("/demo/as/alice/digest", "&lt;script&gt;", true)
	if policy := g.Do("GET", "/demo/as/alice/digest", "", cookie).Header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none';") {
		t.Errorf("the email's policy is %q", policy)
	}

	off := gatewaytest.Start(t, key, "HERALD_DEMO=off")
	for _, route := range []string{"GET digest", "GET steps/1", "POST live", "POST live/access", "GET users/alice/notifications/1", "PATCH users/alice/notifications/1"} {
		method, path, _ := strings.Cut(route, " ")
		checkProblem(t, g.Do(method, "/demo/as/alice/"+path, "", g.Origin()), 401)
		checkProblem(t, off.Do(method, "/demo/as/alice/"+path, "", off.Origin()), 404)
	}

	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(`[{"kind":"tips","label":"Tips"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	g, cookie = start("HERALD_KINDS_FILE=" + kinds)
	check("/demo/as/alice/preferences", `"kinds":[{"kind":"tips","label":"Tips"}]`, true)
}

func TestDemoMakesAMondayWithOneClick(t *testing.T) {
	t.Parallel()
	p := startBrowser(t, gatewaytest.Start(t)).openDemo("alice")
	p.do(chromedp.EmulateViewport(1280, 800))

	p.play("monday", 5)
	count := func(name string) string {
		return `document.querySelector("#page herald-inbox")?.shadowRoot.querySelectorAll("[part~=` + name + `]").length`
	}
	p.await("30 rows, three mentions and a request", count("stack")+` === 30 && `+count("urgent")+` === 3 && `+count("primary")+` === 1`)
	p.await("all items", `document.querySelector("#page herald-inbox").shadowRoot.textContent.split("4 more").length === 31`)
	p.picture("aim-demo-monday.png")

	p.do(click("page-close"))
	p.awaitUnread("alice", 150)
	p.picture("aim-demo.png")
}
