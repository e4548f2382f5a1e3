package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// loginPage has an inline inbox, whose client is window.herald. It uses the token in localStorage if there is one.
const loginPage = `<!doctype html><html lang="en"><link rel="icon" href="data:,"><title>Whose page is this?</title>
<herald-inbox inline></herald-inbox>
<script type="module">
  import {Herald} from "%[1]s/herald.js";

  const transport = %[2]q;
  const request = fetch;
  window.fetch = async (url, init) => transport === "poll" && /\/events\b/.test(url) ? new Response("", {status: 404}) : request(url, init);

  window.herald = new Herald(%[1]q, {token: localStorage.token && (() => localStorage.token), WebSocket: transport === "ws" ? undefined : null});
  Object.assign(window, {clears: [], opens: 0});
  herald.on("clear", ({userId, loggedOut}) => clears.push(userId + (loggedOut ? " out" : "")));
  herald.on("open", () => opens++);

  document.querySelector("herald-inbox").herald = herald;
  import("%[1]s/inbox.js");
</script>`

// showsAnasInbox is a JavaScript expression for a loginPage.
const showsAnasInbox = `window.herald?.state === "open" && !!` + theInbox + `.shadowRoot && ` + inboxTexts + ` === "for Ana"`

var loginTransports = []string{"ws", "events", "poll"}

// startLoginSite returns a browser, and the address of a site that serves loginPage. Its page /blank has no client.
func startLoginSite(t *testing.T, transport string, settings ...string) (*browser, string) {
	mux := http.NewServeMux()
	pages := httptest.NewServer(mux)
	t.Cleanup(pages.Close)

	g, _ := node(t, append(settings, "HERALD_ALLOWED_ORIGINS="+pages.URL)...)
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintf(w, loginPage, g.URL, transport) })
	mux.HandleFunc("/blank", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<!doctype html>") })

	return startBrowser(t, g), pages.URL
}

func TestIntegrationPageActsOnlyForItsUser(t *testing.T) {
	t.Parallel()

	logins := map[string]func(g *gatewaytest.Gateway, userID string) string{
		"cookie": func(g *gatewaytest.Gateway, userID string) string {
			return fmt.Sprintf(`document.cookie = "sid=%s"`, g.CreateSession(userID).SessionID)
		},
		"token": func(_ *gatewaytest.Gateway, userID string) string {
			return fmt.Sprintf(`localStorage.token = %q`, gatewaytest.UserToken(userID))
		},
	}

	for name, logIn := range logins {
		for _, transport := range loginTransports {
			t.Run(name+"/"+transport, func(t *testing.T) {
				t.Parallel()
				b, url := startLoginSite(t, transport)
				testAnotherLogin(b, url, logIn)
			})
		}
	}
}

func testAnotherLogin(b *browser, url string, logIn func(g *gatewaytest.Gateway, userID string) string) {
	const ana = "Ana +é&1@example.com"
	g := b.g
	g.Publish(ana, `"for Ana"`)
	g.Publish("bob", `"for Bob"`)

	b.openAt(url + "/blank").run(logIn(g, ana))
	tabs := []*tab{b.openAt(url), b.openAt(url)}
	for _, p := range tabs {
		p.await("Ana's inbox", showsAnasInbox)
	}

	tabs[1].run(logIn(g, "bob") + `;
		herald.checkToken();
		herald.read(Number.MAX_SAFE_INTEGER);
		Promise.allSettled([
			herald.inbox(),
			herald.mute("issue:1"),
			herald.request("preferences", {method: "PATCH", body: '{"muted":["comment"]}'}).then((response) => response.json()),
		]).then((results) => { window.results = JSON.stringify(results); })`)

	tabs[1].await("responses without Bob's data", `window.results?.includes("for Bob") === false`)
	for _, p := range tabs {
		p.await("a cleared page", `herald.state === "closed" && clears.at(-1) === "`+ana+` out" && `+inboxTexts+` === ""`)
	}

	tabs[1].run(`herald.reconnect()`)
	tabs[1].await("Bob's inbox, still unread", inboxTexts+` === "for Bob" && herald.unread === 1`)

	for path, unwanted := range map[string]string{"inbox/mutes": "issue:1", "preferences": "comment", "inbox": `"unread":0`} {
		response := g.Backend("GET", "/users/bob/"+path, "")
		if response.Status != http.StatusOK || strings.Contains(response.Body, unwanted) {
			b.t.Errorf("Bob's %s: %d %s", path, response.Status, response.Body)
		}
	}
}
