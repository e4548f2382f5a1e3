package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// legible is true while a dashboard shows no exponent, no list of zeros, nothing unknown, and no
// legend without a figure.
const legible = `!/\de[+-]\d|\b0, 0, 0\b|NaN|undefined|null|unknown/.test(document.querySelector("main").innerText) &&
	[...document.querySelectorAll(".chart:not([hidden]) .now span:not([hidden])")].every((e) => /\d/.test(e.querySelector("b").textContent))`

// TestDashboard opens the dashboard in a browser, as an operator does, behind a login proxy. There are two nodes.
func TestDashboard(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t, "--maxmemory-policy", "allkeys-lru", "--enable-debug-command", "yes")
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), rarePings, "HERALD_KEY_PREFIX=shop:")...) // a browser may have to wait for minutes
	other := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), rarePings, "HERALD_KEY_PREFIX=shop:", "HERALD_ADMIN_LISTEN=off")...)
	s := connectAs(t, g, "alice")
	connectAs(t, other, "bob")
	admin := behindLoginProxy(t, g)
	p := startBrowser(t, g).openAt(admin + "/")
	p.await("both nodes", textOf("verdict")+`.endsWith("Both nodes are ready.")`)
	p.await("the connections of both", `[...document.querySelectorAll("#nodes [data-title=Connections]")].map((e) => e.textContent).join() === "2,1,1"`)
	p.await("that the internals are folded", `!document.getElementById("node-charts").checkVisibility()`)
	p.run(`document.querySelector("#internals summary").click()`)
	p.await("ready", textOf("state")+` === "ready"`)
	p.await("the open connection", `document.querySelector("#connections .now b").textContent === "1"`)
	for range 20 {
		g.Publish("alice", `"<img src=x onerror=alert(1)>"`)
		s.expect(t, "notification")
	}
	if err := r.Client().Do(t.Context(), "DEBUG", "SLEEP", "0.02").Err(); err != nil {
		t.Fatal(err)
	}
	p.await("the messages, without the canaries of both nodes", `document.getElementById("totals").textContent.includes("messages received20delivered to connections20")`)
	p.await("what is wrong with Redis", textOf("verdict")+`.includes("allkeys-lru") && `+textOf("verdict")+`.includes("CONFIG SET maxmemory-policy noeviction")`)
	p.await("that it is said once", `!`+textOf("checks")+`.includes("allkeys-lru")`)
	p.await("warnings with their advice", textOf("checks")+`.includes("persistence")`)
	p.await("the slow command", `document.getElementById("slow").textContent.includes("DEBUG")`)
	p.await("that it is folded away", `!document.getElementById("slow").checkVisibility() && /the longest took/.test(document.body.innerText)`)
	p.await("all charts", `document.querySelectorAll(".chart .uplot canvas").length === 10`)
	p.await("the line of the clients, in the accent color", `(() => {
		const c = document.querySelector("#redis-clients canvas");
		const d = c.getContext("2d").getImageData(0, 0, c.width, c.height).data;
		const close = (i, v) => Math.abs(d[i] - v) < 24;
		for (let i = 0; i < d.length; i += 4) if (close(i, 0x45) && close(i + 1, 0x52) && close(i + 2, 0xc7) && d[i + 3] > 200) return true;
	})()`)
	p.await("no alarming color for a series of zeros", `[...document.querySelectorAll("#publishes .now span")].map((e) => e.className).join() === "accent,warn idle,fail idle"`)
	p.await("its own styles", `getComputedStyle(document.getElementById("state")).borderRadius === "6px"`)
	p.await("a header of the shared height", `document.querySelector("header").offsetHeight === 56`)
	p.await("an operator's questions in order, each with its answer", `[...document.querySelectorAll("main > section")].map((e) =>
		e.querySelector("h2").textContent + " " + [...e.querySelectorAll("#verdict, #channels, #flows, #storage, #nodes, #redis-charts")].map((e) => e.id)).join("|") ===
		["Is everything working? verdict,nodes", "What is waiting or failing? channels,flows", "How much room is left? storage",
			"What could be better in Redis? ", "What are this node and Redis doing? redis-charts"].join("|")`)
	p.await("no jargon", `!/key prefix|failed open|sent away|held by Go/.test(document.body.textContent)`)
	p.await("what is wrong with Redis, above all", textOf("verdict")+`.includes("Redis: memory policy")`)
	p.await("figures for people", legible)
	p.await("the prefix", textOf("keyspace")+` === "Herald’s keys begin with “shop:”."`)
	p.await("one line for the channels that are not in use", `document.getElementById("channels").hidden && `+textOf("channels-off")+` ===
		"Off: Email (HERALD_SMTP_URL), Mobile push (HERALD_MOBILE_APPS_FILE), Webhooks (HERALD_WEBHOOK_URL). Web Push has sent nothing since the nodes started."`)
	var job, announcement struct{ Broadcast string }
	g.Backend("POST", "/notify", `{"topics":["<i>team"],"message":1}`).Decode(t, &job)
	g.Backend("POST", "/notify", `{"everyone":true,"message":1}`).Decode(t, &announcement)
	p.awaitRow("finished", "done", "a support key shows their names", job.Broadcast)
	p.submit("key", gatewaytest.Key)
	p.awaitRow("finished", "done", "<i>team", job.Broadcast)
	p.awaitRow("announcements", "live", announcement.Broadcast)
	p.await("each broadcast once", `document.querySelectorAll(".jobs li").length === 2`)
	p.await("addresses below the proxy's path", linksStayBelow)
	p.picture("dashboard.png")

	other.Kill()
	p.await("the node that died, with a time zone", `/has been down since .*?\d\d:\d\d(:\d\d)? [A-Z]/.test(`+textOf("verdict")+`)`)
	p.await("the number of problems as the headline", `document.querySelector("#verdict p").textContent === "2 problems"`)
	p.await("that it still counts", textOf("verdict")+`.endsWith("1 of 2 nodes is ready, 1 is down.")`)
	p.picture("dashboard-broken.png")
	for _, f := range p.axe() {
		t.Errorf("the page with problems: %s", f)
	}
	r.Stop()
	p.await("that Redis is away", textOf("state")+`.startsWith("not ready")`)
	p.await("that Redis's figures are old", textOf("redis-about")+`.startsWith("Redis does not respond")`)
	p.await("that nothing can be counted", textOf("channels-note")+`.includes("Redis is unavailable")`)
	r.Continue()
	p.await("ready again", textOf("state")+` === "ready"`)
	g.Kill()
	p.await("that the node is gone", textOf("state")+`.startsWith("this node does not respond")`)
}

func TestDashboardOfThreeNodesWithoutEmail(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	sessions := redistest.StartAlone(t)

	var nodes []*gatewaytest.Gateway
	for range 3 {
		settings := gatewaytest.Settings(r.URL(), rarePings, "HERALD_SESSION_FORMAT=json", "HERALD_SESSION_REDIS_URL="+sessions.URL())
		nodes = append(nodes, gatewaytest.Start(t, settings...))
	}
	connectAs(t, nodes[1], "alice")
	connectAs(t, nodes[2], "bob")

	p := startBrowser(t, nodes[0]).openAt(nodes[0].AdminURL + "/")
	p.do(chromedp.EmulateViewport(1280, 720))
	p.await("the load of all nodes", textOf("all-connections")+` === "2" && `+textOf("all-ready")+` === "3 of 3"`)
	eventually(t, "a rate", func() bool {
		nodes[2].Publish("carol", "1")
		return p.holds(`Number(` + textOf("all-published") + `) > 0`)
	})

	p.await("the advice", `document.getElementById("checks").checkVisibility() && document.querySelector("#storage .advice") !== null`)
	p.picture("dashboard-three-nodes.png")
	p.await("the nodes on the first screen", `document.getElementById("nodes").getBoundingClientRect().bottom <= innerHeight`)
	p.await("a page of at most 1,600 pixels", `document.documentElement.scrollHeight <= 1600`)
	p.await("what the key is for", `document.getElementById("key-help").checkVisibility()`)

	sessions.Kill()
	p.await("the outage, once", textOf("verdict")+`.split("The session Redis is unavailable").length === 2`)
	sessions.Restart()
	p.await("its end", `!`+textOf("verdict")+`.includes("session Redis")`)

	r.Kill()
	r.Restart()
	p.await("the loss and its time, once", textOf("verdict")+`.match(/Redis has lost data\s*Noticed at \d\d:\d\d/g)?.length === 1`)
	p.await("still at most 1,600 pixels", `document.documentElement.scrollHeight <= 1600`)
	p.await("the nodes' log lines, folded", `document.querySelectorAll("#internals #warnings li").length === 3`)
	p.picture("dashboard-data-lost.png")
}

func TestIntegrationDashboardSaysWhichFiguresArePartial(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)

	var nodes []*gatewaytest.Gateway
	for range 3 {
		g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), rarePings)...)
		connectAs(t, g, "alice")
		nodes = append(nodes, g)
	}

	p := startBrowser(t, nodes[0]).openAt(nodes[0].AdminURL + "/")
	totalOf := func(title string) string {
		return `document.querySelector("#nodes .total [data-title='` + title + `']").textContent`
	}
	p.await("complete figures", textOf("all-connections")+` === "3" && `+textOf("all-published")+` === "0" && `+textOf("partial")+` === ""`)
	p.await("that one user does not count as three", totalOf("Users")+` === ""`)

	eventually(t, "rejections, apart from notifications", func() bool {
		nodes[1].Backend("POST", "/notify", `{"userId":"alice"}`)
		return p.holds(`Number(` + textOf("all-rejected") + `) > 0 && ` + textOf("all-published") + ` === "0"`)
	})

	nodes[2].Kill()
	p.await("the dead node", textOf("verdict")+`.includes("2 of 3 nodes are ready, 1 is down")`)
	p.await("complete figures without it", textOf("all-connections")+` === "2" && `+textOf("partial")+` === ""`)

	r.Kill()
	p.do(chromedp.Reload())
	p.await("a partial total", textOf("all-connections")+` === "1+" && `+totalOf("Connections")+` === "1+"`)
	p.awaitShown("partial", "only 1 of 2 running nodes")
	p.await("the dead node, still", textOf("verdict")+`.includes("has been down since") && `+textOf("all-ready")+` === "0+ of 3"`)
	p.awaitShown("verdict", "None of 3 nodes are known to be ready, 1 cannot be asked")
	p.await("no old figure of the queues", textOf("not-due")+` === ""`)
	p.lookAtAdmin("dashboard-partial", "light", 1000) // about the narrowest that has a table
	p.lookAtAdmin("dashboard-partial-phone", "dark", 360)

	p.run(`void (window.fetch = ((realFetch) => async (url, options) => (url.pathname.endsWith("channels.json")
		? Response.json({unreported: 1, channels: [{name: "email", nodes: 1, sent: 9, failed: 4, listed: 0, waiting: 0}]})
		: realFetch(url, options)))(fetch))`)
	p.awaitRow("channels", "Email", "4+ since the nodes started", "9+")

	// A response that names a cause is not an outage.
	p.run(`void (window.fetch = async () => new Response("this key lacks the scope support", {status: 403}))`)
	p.awaitShown("verdict", "this key lacks the scope support")
	p.await("no old total", textOf("all-connections")+` === "–"`)
	p.await("no claim of an outage", textOf("state")+` === "this key lacks the scope support"`)

	p.do(chromedp.Navigate(nodes[0].AdminURL + "/user"))
	p.await("the login", visible("login"))
	p.submit("key", gatewaytest.Key)
	p.await("the page", visible("user"))
	p.run(`void (window.realFetch = fetch, window.fetch = async (url, options) => (url.pathname.endsWith("key.json")
		? realFetch(url, options) : new Response("this key lacks the scope support", {status: 403})))`)
	p.submit("user", "alice")
	p.await("the same on a user's page", textOf("verdict")+` === "This key lacks the scope support."`)
}

func TestDashboardAddsUpLiveResourcesOnceTheyAreUsed(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t)
	first := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), rarePings)...)
	second := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), rarePings)...)

	p := startBrowser(t, first).openAt(first.AdminURL + "/")
	p.await("both nodes", textOf("all-ready")+` === "2 of 2"`)
	p.await("no line about live resources", `!document.getElementById("live").checkVisibility()`)

	second.Backend("POST", "/live", `{"about":"board","message":1}`)
	p.await("the other node's update", `document.getElementById("live").checkVisibility() && `+textOf("live")+`.includes("1 update since")`)

	first.Backend("POST", "/live/access", `{"about":"board","allow":["alice"]}`)
	first.Backend("POST", "/live", `{"about":"board","message":2}`)

	for _, g := range []*gatewaytest.Gateway{first, second} {
		s := connectAs(t, g, "alice")
		if err := s.text(`{"type":"watch","about":"board"}`); err != nil {
			t.Fatal(err)
		}

		s.expect(t, "live")
	}

	p.await("the sums", textOf("live")+` === "Live resources: 2 open subscriptions, and 2 updates since the nodes started."`)
}

func TestAdminListener(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	page := g.Admin("/")
	if page.Status != 200 || !strings.HasPrefix(page.Header.Get("Content-Type"), "text/html") ||
		!strings.Contains(page.Header.Get("Content-Security-Policy"), "default-src 'self'") {
		t.Errorf("the dashboard: %d %v", page.Status, page.Header)
	}
	for _, path := range []string{"/assets/dashboard.js", "/assets/dashboard.css", "/assets/uPlot.iife.min.js", "/assets/uPlot.min.css", "/assets/favicon.svg"} {
		if a := g.Admin(path); a.Status != 200 || a.Header.Get("ETag") == "" || a.Header.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: %d %v", path, a.Status, a.Header)
		}
	}
	if a := g.Admin("/stats.json"); a.Status != 200 || !json.Valid([]byte(a.Body)) || strings.Contains(a.Body, gatewaytest.Key) {
		t.Errorf("/stats.json: %d %s", a.Status, a.Body)
	}
	for _, path := range []string{"/assets/demo.js", "/assets/LICENSE", "/dashboard.js", "/nothing"} {
		if a := g.Admin(path); a.Status != 404 {
			t.Errorf("%s: %d", path, a.Status)
		}
	}
	for _, path := range []string{"/stats.json", "/assets/dashboard.js"} {
		checkProblem(t, g.Do("GET", path, ""), 404)
	}
}

// TestAdminHosts: DNS rebinding gives a page no access to the admin listener.
func TestAdminHosts(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	port := g.AdminURL[strings.LastIndex(g.AdminURL, ":"):]
	for host, want := range map[string]int{
		"127.0.0.1" + port: 200, "localhost" + port: 200, "LOCALHOST": 200, "herald.localhost" + port: 200, "[::1]" + port: 200,
		"evil.example" + port: 421, "evil.example": 421, "127.0.0.1.evil.example" + port: 421, "localhost.evil.example": 421,
	} {
		for _, path := range []string{"/", "/stats.json", "/metrics", "/debug/pprof/cmdline"} {
			req, err := http.NewRequestWithContext(t.Context(), "GET", g.AdminURL+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Host = host
			req.Header.Set("Herald-Key", gatewaytest.Key)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			if resp.StatusCode != want {
				t.Errorf("%s with Host %s: %d, want %d", path, host, resp.StatusCode, want)
			}
		}
	}
}
