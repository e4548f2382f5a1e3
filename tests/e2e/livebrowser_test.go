package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// livePage has a client on the transport in its query, which may also have "visitor". watch() notes each message in
// calls, with a ! if it came with missed.
const livePage = `<!doctype html><html lang="en"><link rel="icon" href="data:,"><title>Live resources</title>
<script type="module">
  import {Herald} from "%[1]s/herald.js";

  const query = new URLSearchParams(location.search);
  const transport = query.get("transport") ?? "ws";
  const request = fetch;
  window.fetch = async (url, init) => transport === "poll" && /\/events\b/.test(url) ? new Response("", {status: 404}) : request(url, init);

  Object.assign(window, {calls: [], got: [], states: [], denials: 0, renewals: 0, viewers: ""});
  window.herald = new Herald(%[1]q, {token: %[2]q, visitor: query.has("visitor"), WebSocket: transport === "ws" ? undefined : null});
  herald.on("notification", ({message}) => got.push(message));
  herald.on("state", ({state}) => states.push(state));

  window.scripts = (name) => performance.getEntriesByType("resource").map((e) => e.name).filter((url) => url.includes(name));
  window.renew = (about) => () => (renewals++, fetch("/renew?about=" + about));
  window.watch = (about, options) => herald.live(about, ({message, missed}) => calls.push(message + (missed ? "!" : "")), {
    denied: () => denials++,
    viewers: ({users}) => { viewers = users.join(); },
    ...options,
  });
</script>
<main></main>`

// liveSite is an app on another origin than its gateway's, with a browser in which alice is logged in.
type liveSite struct {
	*browser
	url string
}

func newLiveSite(t *testing.T) liveSite {
	mux := http.NewServeMux()
	pages := httptest.NewServer(mux)
	t.Cleanup(pages.Close)

	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+pages.URL, "HERALD_LIVE_PUBLIC=lot:*")
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, livePage, g.URL, gatewaytest.UserToken("alice"))
	})
	mux.HandleFunc("/hooks.js", func(w http.ResponseWriter, _ *http.Request) { serveHooks(t, w) })
	mux.HandleFunc("/renew", func(_ http.ResponseWriter, r *http.Request) {
		grant := fmt.Sprintf(`{"about":%q,"allow":["alice"],"ttl":5}`, r.FormValue("about"))
		_, _ = g.Try("POST", "/live/access", grant, gatewaytest.BearerKey) // the page notices a failure
	})

	return liveSite{startBrowser(t, g), pages.URL}
}

// connect opens a tab, and waits for its connection.
func (s liveSite) connect(query string) *tab {
	s.t.Helper()
	p := s.openFocused(s.url + "/?" + query)
	p.await("the connection", `window.herald?.state === "open"`)
	p.run(`states.length = 0`)

	return p
}

// post sends a request of the app's backend, and returns the seq in its response.
func (s liveSite) post(path, body string) int64 {
	s.t.Helper()
	response := s.g.Backend("POST", path, body)
	if response.Status != http.StatusOK {
		s.t.Fatalf("%s: %d %s", path, response.Status, response.Body)
	}

	var result struct{ Seq int64 }
	response.Decode(s.t, &result)

	return result.Seq
}

func (s liveSite) awaitWatches(count float64) {
	s.t.Helper()
	await.True(s.t, fmt.Sprint(count, " watches"), func() bool { return s.g.Metric("herald_live_watches") == count })
}

// blockURLs makes the tab's requests fail if they match a pattern.
func (p *tab) blockURLs(patterns ...string) {
	p.t.Helper()
	var blocked []*network.BlockPattern
	for _, pattern := range patterns {
		blocked = append(blocked, &network.BlockPattern{URLPattern: pattern, Block: true})
	}

	p.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
		_, err = chromedp.Call(ctx, network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: blocked})
		return v, err
	})
}

func liveCalls(want string) string { return fmt.Sprintf(`calls.join(" ") === %q`, want) }

func onEachTransport(t *testing.T, test func(s liveSite, query string)) {
	for _, transport := range []string{"ws", "events", "poll"} {
		t.Run(transport, func(t *testing.T) {
			t.Parallel()
			test(newLiveSite(t), "transport="+transport)
		})
	}
}

func TestIntegrationTabsShareALiveResource(t *testing.T) {
	t.Parallel()

	onEachTransport(t, func(s liveSite, query string) {
		leader, follower := s.connect(query), s.connect(query)
		leader.await("no live.js yet", `scripts("/live.js").length === 0`)

		s.post("/live/access", `{"about":"17","workspace":"acme","allow":["alice"],"viewers":true}`)
		since := s.post("/live", `{"about":"17","workspace":"acme","message":"a"}`)
		follower.run(`void watch(17, {workspace: "acme"})`)
		follower.await("the state and the viewers", liveCalls("a!")+` && viewers === "alice"`)

		leader.run(fmt.Sprintf(`void watch("17", {workspace: "acme", since: %d})`, since))
		leader.await("the viewers", `viewers === "alice"`)
		s.post("/live", `{"about":"17","workspace":"acme","message":"b"}`)
		s.g.Publish("alice", `"n"`)
		leader.await("the update", liveCalls("b")+` && got.join() === "n"`)
		follower.await("the update", liveCalls("a! b")+` && got.join() === "n"`)
		s.awaitWatches(1)

		leader.run(`herald.close()`)
		s.post("/live", `{"about":"17","workspace":"acme","message":"c"}`)
		follower.await("the update during the change of leaders", liveCalls("a! b c"))

		s.post("/live/access", `{"about":"17","workspace":"acme","deny":["alice"]}`)
		follower.await("the denial", `denials === 1`)
	})
}

func TestIntegrationBrowserRenewsItsGrant(t *testing.T) {
	t.Parallel()

	onEachTransport(t, func(s liveSite, query string) {
		p := s.connect(query)
		s.post("/live", `{"about":"t","message":"a"}`)

		p.run(`window.stop = watch("t", {renew: renew("t")}); void watch("forbidden")`)
		p.await("the state after a renewal", liveCalls("a!")+` && denials === 1`)
		p.await("more renewals than one grant needs", `renewals >= 3`)

		s.post("/live", `{"about":"t","message":"b"}`)
		p.await("the update", liveCalls("a! b")+` && denials === 1 && states.length === 0`)

		s.post("/live/access", `{"about":"t","allow":["alice"]}`)
		p.run(`stop()`)
		s.awaitWatches(0)
	})
}

func TestIntegrationBrowserWatchesLongNamesUpToTheirLimit(t *testing.T) {
	t.Parallel()

	onEachTransport(t, func(s liveSite, query string) {
		p := s.connect(query)
		padding := strings.Repeat(`"`, 126) // JSON doubles its size, so 64 resources have 32 KiB

		for i := 10; i <= 74; i++ {
			name := fmt.Sprintf(`"about":%[1]q,"workspace":%[1]q`, fmt.Sprint(i, padding))
			s.post("/live/access", `{`+name+`,"allow":["alice"]}`)
			s.post("/live", fmt.Sprintf(`{%s,"message":%d}`, name, i))
		}

		p.run(fmt.Sprintf(`window.stops = []; for (let i = 10; i <= 74; i++) stops.push(watch(i + %[1]q, {workspace: i + %[1]q}))`, padding))
		p.await("64 resources and an error", `calls.length === 64 && denials === 1`)

		p.run(`stops[0]()`)
		p.await("the last resource", `calls[64] === "74!" && states.length === 0`)
	})
}

func TestIntegrationWatchingTabReplacesALeaderWithoutTheModule(t *testing.T) {
	t.Parallel()
	s := newLiveSite(t)
	leader := s.connect("")
	leader.blockURLs("*://*:*/live.js")
	follower := s.connect("")
	s.post("/live/access", `{"about":"t","allow":["alice"]}`)
	s.post("/live", `{"about":"t","message":"a"}`)

	follower.run(`void watch("t")`)
	follower.await("the state", liveCalls("a!"))
	follower.await("a connection of its own", `states.includes("connecting")`)

	s.g.Publish("alice", `"n"`)
	leader.await("a notification", `got.join() === "n"`)
}

func TestIntegrationFailedLiveModuleIsFetchedAgain(t *testing.T) {
	t.Parallel()
	s := newLiveSite(t)
	p := s.connect("")
	s.post("/live/access", `{"about":"t","allow":["alice"]}`)

	p.blockURLs("*://*:*/live.js")
	p.run(`addEventListener("error", () => { window.failed = true; }); void watch("t")`)
	p.await("the error", `window.failed === true`)

	p.blockURLs()
	p.await("the state", liveCalls("undefined!"))
}

func TestIntegrationUseLive(t *testing.T) {
	t.Parallel()
	tool(t, "../../web/client/node_modules/esbuild/bin/esbuild")
	tool(t, "node/node_modules/react-dom")
	s := newLiveSite(t)
	p := s.connect("")
	shows := func(want string) {
		t.Helper()
		p.await(want, fmt.Sprintf(`document.querySelector("main").textContent === %q`, want))
	}

	for _, about := range []string{"one", "two"} {
		s.post("/live/access", fmt.Sprintf(`{"about":%q,"allow":["alice"],"viewers":true}`, about))
		s.post("/live", fmt.Sprintf(`{"about":%[1]q,"message":%[1]q}`, about))
	}

	// The hook makes its own client, so this one comes from a bundle.
	p.run(fmt.Sprintf(`herald.close(); void import("/hooks.js").then((r) => {
		function App({about}) {
			window.herald = r.useHerald(%q, {token: %q});
			const {message, missed, viewers, denied} = r.useLive(herald, about, {
				onUpdate: ({missed}) => calls.push(missed),
				denied: () => { window.toldDenied = true; },
				viewers: ({count}) => { window.toldViewers = count; },
			});
			window.renderedMissed = missed;
			return [message, viewers?.users, denied].join();
		}
		const root = r.createRoot(document.querySelector("main"));
		window.render = (about) => root.render(r.createElement(App, {about}));
		render("one");
	})`, s.g.URL, gatewaytest.UserToken("alice")))
	shows("one,alice,false")
	p.await("missed and the viewers", `window.renderedMissed === true && window.toldViewers === 1`)

	s.post("/live", `{"about":"one","message":"new"}`)
	shows("new,alice,false")
	p.await("both updates", liveCalls("true false")+` && window.renderedMissed === false`)

	p.run(`herald.logout()`)
	shows(",,false")
	p.run(`herald.reconnect()`)
	shows("new,alice,false")

	p.run(`render("two")`)
	shows("two,alice,false")
	s.awaitWatches(1)

	s.post("/live/access", `{"about":"two","deny":["alice"]}`)
	shows(",,true")
	p.await("the denial", `window.toldDenied === true`)
}

func TestIntegrationEphemeralDataIsNotToasted(t *testing.T) {
	t.Parallel()
	s := newLiveSite(t)
	p := s.connect("")
	p.run(fmt.Sprintf(`document.querySelector("main").innerHTML = "<herald-inbox></herald-inbox>";
		%[1]s.herald = herald;
		%[1]s.renderers = {score: ({message}) => "Score " + message.points};
		void import("%[2]s/inbox.js")`, theInbox, s.g.URL))
	p.await("the inbox", theInbox+`.shadowRoot !== null`)
	p.run(keepToasts)

	s.g.PublishBody(`{"userId":"alice","ephemeral":true,"message":{"points":1}}`)
	s.g.PublishBody(`{"userId":"alice","ephemeral":true,"kind":"score","message":{"points":2}}`)
	s.g.PublishBody(`{"userId":"alice","message":{"points":3}}`)
	p.await("two toasts", texts("toast", "Score 2", `{"points":3}`)+` && got.length === 3`)
}
