package e2e

import (
	"fmt"
	"strings"
	"testing"

	"herald/internal/testing/await"
)

// followList makes a tab keep a resource's list in `list`, and count the calls with missed in `misses`.
func (p *tab) followList(about string) {
	p.t.Helper()
	p.run(fmt.Sprintf(`window.misses = 0; void herald.live(%q, ({messages, missed}) => {
		window.list = messages;
		if (missed && messages.length) misses++;
	})`, about))
}

// awaitChunks waits until the list has exactly the chunks from 0 to count-1.
func (p *tab) awaitChunks(count int) {
	p.t.Helper()
	p.await(fmt.Sprint(count, " chunks"), fmt.Sprintf(`window.list?.length === %d && list.every(({n}, i) => n === i) && misses === 0`, count))
}

// appendChunks sends each chunk in a request of its own. 300 of them are more than one poll's answer holds.
func (s liveSite) appendChunks(about string, from, to int) {
	s.t.Helper()
	text := strings.Repeat("x", 1000)

	for n := from; n < to; n++ {
		s.post("/live", fmt.Sprintf(`{"about":%q,"append":[{"n":%d,"text":%q}]}`, about, n, text))
	}
}

func (s liveSite) awaitVisitors(count float64) {
	s.t.Helper()
	await.True(s.t, fmt.Sprint(count, " visitors"), func() bool { return s.g.Metric("herald_visitors") == count })
}

func TestIntegrationStreamedListSurvivesAReload(t *testing.T) {
	t.Parallel()

	onEachTransport(t, func(s liveSite, query string) {
		s.post("/live/access", `{"about":"answer","allow":["alice"]}`)
		first := s.connect(query)
		first.followList("answer")
		first.awaitChunks(0)
		s.appendChunks("answer", 0, 300)
		first.awaitChunks(300)

		first.run(`window.stale = true; location.reload()`)
		first.await("the new page", `!window.stale && window.herald?.state === "open"`)
		first.followList("answer")
		s.appendChunks("answer", 300, 350)
		first.awaitChunks(350)

		late := s.connect(query)
		late.followList("answer")
		s.appendChunks("answer", 350, 375)
		first.awaitChunks(375)
		late.awaitChunks(375)

		first.run(`herald.close()`)
		s.appendChunks("answer", 375, 400)
		late.awaitChunks(400)

		s.post("/live", `{"about":"answer","message":{"n":0}}`)
		late.awaitChunks(1)
	})
}

func TestIntegrationVisitorTabsShareAConnectionBesideAUser(t *testing.T) {
	t.Parallel()

	onEachTransport(t, func(s liveSite, query string) {
		visitors := []*tab{s.connect(query + "&visitor"), s.connect(query + "&visitor"), s.connect(query + "&visitor")}
		for _, p := range visitors {
			p.followList("lot:1")
			p.awaitChunks(0)
			p.await("no user and empty storage", `herald.userId === undefined && localStorage.length + sessionStorage.length === 0`)
		}

		user := s.connect(query)
		user.followList("lot:1")
		user.awaitChunks(0)
		s.awaitVisitors(1)
		s.awaitWatches(2)

		user.run(`herald.logout()`)
		s.awaitWatches(1)
		s.appendChunks("lot:1", 0, 3)
		for _, p := range visitors {
			p.awaitChunks(3)
			p.await("an unbroken connection", `states.length === 0`)
		}

		s.post("/live", `{"about":"private","message":"secret"}`)
		visitors[2].run(`void watch("private")`)
		visitors[2].await("the denial", `denials === 1 && calls.length === 0`)
	})
}

func TestIntegrationQuickRouteChangesKeepTheConnection(t *testing.T) {
	t.Parallel()

	onEachTransport(t, func(s liveSite, query string) {
		p := s.connect(query + "&visitor")
		p.run(`void (async () => {
			let stops = [];
			for (let route = 0; route < 8; route++) {
				for (const stop of stops) stop();
				const shown = window.shown = new Set();
				stops = Array.from({length: 200}, (_, i) => herald.live(("lot:" + route + ":" + i).padEnd(160, "-"), () => shown.add(i)));
				window.route = route;
				await new Promise((next) => setTimeout(next, 50));
			}
		})()`)

		p.await("the last route's resources", `window.route === 7 && shown.size === 200 && states.length === 0`)
		s.awaitWatches(200)
	})
}

func TestIntegrationUseLiveShowsAVisitorTheList(t *testing.T) {
	t.Parallel()
	tool(t, "../../web/client/node_modules/esbuild/bin/esbuild")
	tool(t, "node/node_modules/react-dom")
	s := newLiveSite(t)
	p := s.connect("")
	s.post("/live", `{"about":"lot:1","append":["a","b"]}`)

	p.run(fmt.Sprintf(`herald.close(); void import("/hooks.js").then((r) => {
		function App({user}) {
			window.herald = r.useHerald(%q, {visitor: true, user});
			const {messages, missed} = r.useLive(herald, "lot:1");
			return [user, ...messages, missed].join();
		}
		const root = r.createRoot(document.querySelector("main"));
		window.render = (user) => root.render(r.createElement(App, {user}));
		render("alice");
	})`, s.g.URL))
	p.await("the list", `document.querySelector("main").textContent === "alice,a,b,false"`)

	p.run(`window.before = herald; render(null)`)
	s.post("/live", `{"about":"lot:1","append":["c"]}`)
	p.await("the append after a logout", `document.querySelector("main").textContent === ",a,b,c,false" && herald === before`)
}
