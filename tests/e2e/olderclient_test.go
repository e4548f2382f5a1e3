package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// olderClientPage has the last release's client as window.herald, and notes all errors.
const olderClientPage = `<!doctype html><html lang="en"><link rel="icon" href="data:,"><title>An older client</title>
<script>
  window.errors = [];
  addEventListener("error", (e) => errors.push(e.message));
  addEventListener("unhandledrejection", (e) => errors.push(String(e.reason)));
</script>
<script type="module">
  import {Herald} from "/old/herald.js";
  window.herald = new Herald("%s/ws?quiet=0", {token: %q});
</script>
<main><h1>A page</h1></main>`

// withOlderClient runs check on a page with the last release's client and today's gateway.
// The page can import /hooks.js, which exports React and today's hooks.
func withOlderClient(t *testing.T, check func(*tab)) {
	r := gatewaytest.LastRelease(t)

	mux := http.NewServeMux()
	mux.Handle("/old/", http.StripPrefix("/old/", http.FileServer(http.Dir(filepath.Join(r.Dir(t), "web/client/dist")))))
	pages := httptest.NewServer(mux)
	t.Cleanup(pages.Close)

	g, _ := node(t, withMail(t, "HERALD_ALLOWED_ORIGINS="+pages.URL, kindsFile(t, someKinds))...)
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, olderClientPage, g.URL, gatewaytest.UserToken("alice"))
	})
	mux.HandleFunc("/hooks.js", func(w http.ResponseWriter, _ *http.Request) { serveHooks(t, w) })

	g.Backend("PUT", "/users/alice/inbox/mutes/issue:1", "")
	g.PublishBody(`{"userId":"alice","workspace":"beta","kind":"comment.new","message":"elsewhere"}`)
	g.PublishBody(`{"userId":"alice","workspace":"acme","kind":"billing.due","message":"invoice"}`)
	g.PublishBody(`{"userId":"alice","workspace":"acme","kind":"comment.new","about":"issue:17",
				"message":{"text":"comment","actions":[{"id":"ok","label":"Accept"}]}}`)

	p := startBrowser(t, g).openFocused(pages.URL)
	p.await("the connection", `window.herald?.state === "open"`)
	check(p)

	p.run(`document.body.append(errors.join())`) // for the failure's message
	p.await("no errors", `errors.length === 0`)
}

func TestIntegrationInboxWithAnOlderClient(t *testing.T) {
	t.Parallel()

	withOlderClient(t, func(p *tab) {
		p.run(fmt.Sprintf(`document.querySelector("main").innerHTML += '<herald-inbox workspace="acme" viewing="issue:99"></herald-inbox>';
			%[1]s.herald = herald;
			%[1]s.tabs = ["all", {label: "Talk", kinds: ["comment.*", "chat"]}];
			void import("%[2]s/inbox.js")`, theInbox, p.g.URL))
		p.await("the workspace's badge", texts("badge", "2")+` && `+theInbox+`.herald === herald`)

		p.g.PublishBody(`{"userId":"alice","workspace":"acme","message":"new"}`)
		p.await("a toast", texts("toast", "new")+` && `+texts("badge", "3"))

		p.run(theInbox + `.show()`)
		p.await("the list", texts("item-text", "new", "comment", "invoice"))
		p.run(part("tab") + `[1].click()`)
		p.await("the tab", texts("item-text", "comment")+` && `+texts("selected", "Talk 1"))

		p.run(part("action") + `[0].click()`)
		p.await("the action", texts("action-taken", "Accept")+` && `+texts("badge", "2"))

		p.await("a mute button", part("mute")+`.length === 1`)

		inPanel := func(script string) string {
			return inSettings(strings.ReplaceAll(script, thePanel, theInbox))
		}
		p.run(part("settings") + `[0].click()`)
		p.await("the settings", inPanel(ticks(defaultTicks))+` && `+inPanel(part("scope"))+`.length === 2`)
		p.await("the list of mutes", inPanel(part("mutes"))+`.length === 1`)

		p.run(inPanel(box("comment.mention", "email")) + `.click()`)
		awaitStored(t, p.g, "channels", `{"comment.mention":{"email":false}}`)
		p.g.Backend("PATCH", "/users/alice/preferences", `{"channels":null}`)
		p.await("another device's change", inPanel(ticks(defaultTicks)))
	})
}

func TestIntegrationHooksWithAnOlderClient(t *testing.T) {
	t.Parallel()
	tool(t, "../../web/client/node_modules/esbuild/bin/esbuild")
	tool(t, "node/node_modules/react-dom")

	withOlderClient(t, func(p *tab) {
		p.run(`void import("/hooks.js").then((r) => {
			function App() {
				r.useViewing(herald, "issue:99");
				r.usePush(herald);
				return [
					r.useInbox(herald, {workspace: "acme", kinds: ["comment.*", "chat"]}).items.length,
					r.useUnread(herald, ["issue:17"])["issue:17"],
					r.usePreferences(herald).rows.length,
					r.useMute(herald, "issue:1").muted ?? "unknown",
				].join();
			}
			r.createRoot(document.querySelector("main")).render(r.createElement(App));
		})`)

		p.await("the hooks' values", `document.querySelector("main").textContent === "1,1,5,true"`)
	})
}

func serveHooks(t *testing.T, w http.ResponseWriter) {
	modules, _ := filepath.Abs("node/node_modules") // fails only without a working directory
	cmd := exec.Command("../../web/client/node_modules/esbuild/bin/esbuild", "--bundle", "--format=esm")
	cmd.Env = append(os.Environ(), "NODE_PATH="+modules)
	cmd.Stdin = strings.NewReader(`export * from "../../web/client/dist/react.js";
		export {createElement} from "react";
		export {createRoot} from "react-dom/client";`)

	bundle, err := cmd.Output()
	if err != nil {
		t.Errorf("esbuild: %v", err)
	}

	w.Header().Set("Content-Type", "text/javascript")
	_, _ = w.Write(bundle)
}
