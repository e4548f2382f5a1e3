package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// withoutTypes returns a file without its lines of JSDoc, which the guides leave out.
func withoutTypes(t *testing.T, name string) string {
	t.Helper()

	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	return regexp.MustCompile(`(?m)^/\*\*.*\*/\n`).ReplaceAllString(string(text), "")
}

// The example's test runs the guide's ticket page only if the example has it.
func TestLiveGuideShowsTheExamplesCode(t *testing.T) {
	t.Parallel()

	guide := withoutTypes(t, "../../docs/live.md")
	example := withoutTypes(t, realtimeDir+"/tickets.js") + withoutTypes(t, realtimeDir+"/public/ticket.js")

	for _, code := range gatewaytest.CodeBlocks(guide, "js") {
		if !strings.Contains(example, code) {
			t.Errorf("the example lacks\n%s", code)
		}
	}

	if words := len(strings.Fields(guide)); words > 1500 {
		t.Errorf("the guide has %d words, and may have 1,500", words)
	}
}

func TestIntegrationTicketPageOnThreeNodes(t *testing.T) {
	t.Parallel()
	url, enter, _ := startRealtimeExample(t)
	b := startBrowser(t, nil, chromedp.Flag("host-resolver-rules", "MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.*"))

	says := func(p *tab, id, text string) {
		t.Helper()
		p.await(text, fmt.Sprintf(`%s === %q`, textOf(id), text))
	}
	viewers := func(p *tab, want string) {
		t.Helper()
		p.await("the viewers "+want, fmt.Sprintf(`%s.replace("Viewing: ", "").split(", ").sort().join() === %q`, textOf("viewers"), want))
	}
	save := func(p *tab, status, title string) {
		t.Helper()
		p.run(fmt.Sprintf(`document.getElementById("state").value = %q; document.getElementById("title").value = %q;
			document.getElementById("save").click()`, status, title))
	}
	logIn := func(site, id string) *tab {
		t.Helper()

		p := b.openFocused(site + "ticket.html")
		says(p, "status", "You are logged out.")
		says(p, "ticket", "This ticket is not available.")
		p.do(click("login-" + id))
		says(p, "status", "You are "+id+".")

		return p
	}

	// Each host name has its own cookies.
	ana := logIn(url, "ana")
	secondTab := b.openFocused(url + "ticket.html")
	bo := logIn(strings.Replace(url, "127.0.0.1", "localhost", 1), "bo")

	for _, p := range []*tab{ana, secondTab, bo} {
		says(p, "ticket", "Open: The printer is jammed")
		viewers(p, "ana,bo")
	}

	markup := `<img src=x onerror="alert(1)"> ` + strings.Repeat("long", 30)
	save(bo, "Waiting", markup)
	for _, p := range []*tab{ana, secondTab, bo} {
		says(p, "ticket", "Waiting: "+markup)
	}

	bo.checkLayout("ticket-phone", "light", 320)

	// Ana goes on typing while her change is being saved.
	ana.run(`document.getElementById("state").value = "Open";
		document.getElementById("save").click();
		document.getElementById("title").value = "A draft"`)
	says(ana, "notice", "Saved.")
	ana.await("the draft", `document.getElementById("title").value === "A draft" && document.getElementById("state").value === ""`)

	// The node that has Bo's connection dies.
	node, err := chromedp.Run(bo.ctx, chromedp.Evaluate[string](`/node=(\d)/.exec(document.cookie)[1]`))
	if err != nil {
		t.Fatal(err)
	}

	enter(node, "Node "+node+" is down.")
	save(ana, "Solved", "It prints again")
	says(bo, "ticket", "Solved: It prints again")

	ana.run(`document.getElementById("withdraw").click()`)
	says(bo, "ticket", "This ticket is not available.")
	viewers(ana, "ana")

	save(ana, "Open", "Not for Bo")
	says(secondTab, "ticket", "Open: Not for Bo")
	save(bo, "Open", "From Bo")
	says(bo, "error", "You may not do that.")
	says(bo, "ticket", "This ticket is not available.")
	bo.checkLayout("ticket-denied", "light", 720)
	secondTab.checkLayout("ticket-dark", "dark", 720)

	ana.run(`document.getElementById("restore").click()`)
	says(ana, "notice", "Bo can open this ticket again.")
	bo.run(`setTimeout(() => location.reload())`)
	viewers(bo, "ana,bo")
	save(ana, "Solved", "Bo is back")
	says(bo, "ticket", "Solved: Bo is back")

	// While all nodes are down, a save succeeds and a new page loads. The open pages catch up afterwards.
	others := slices.DeleteFunc([]string{"1", "2", "3"}, func(other string) bool { return other == node })
	for _, other := range others {
		enter(other, "Node "+other+" is down.")
	}

	save(ana, "Waiting", "Saved in the dark")
	ana.await("an empty form", `document.getElementById("title").value === "" && `+textOf("error")+` === ""`)
	says(b.openFocused(url+"ticket.html"), "ticket", "Waiting: Saved in the dark")

	enter(node, "Node "+node+" is ready.")
	says(bo, "ticket", "Waiting: Saved in the dark")

	bo.run(`void fetch("/logout-everywhere", {method: "POST"})`)
	says(bo, "ticket", "This ticket is not available.")

	// The page watches again after another user's login in another tab.
	logIn(strings.Replace(url, "127.0.0.1", "localhost", 1), "ana")
	says(bo, "status", "You are ana.")
	says(bo, "ticket", "Waiting: Saved in the dark")

	// The back/forward cache gets a page without the ticket.
	bo.run(`dispatchEvent(new PageTransitionEvent("pagehide", {persisted: true})); window.cached = ` + textOf("ticket"))
	bo.await("no ticket in the cache", `cached === "This ticket is not available."`)
	bo.run(`dispatchEvent(new PageTransitionEvent("pageshow", {persisted: true}))`)
	says(bo, "ticket", "Waiting: Saved in the dark")
}

// guidePage runs the guide's React component. The app's route for grants is a stand-in that counts its calls, and that
// the test answers.
const guidePage = `
import { createRoot } from 'react-dom/client';
import { Herald } from 'herald-client';

const root = document.getElementById('react');
const token = async () => (await (await window.fetch('/token?user=ana')).json()).token;
const herald = new Herald(root.dataset.gateway, { token });

const granted = new Promise((resolve) => { window.grant = resolve; });
window.renewals = 0;
const fetch = () => { window.renewals++; return granted; };

%s
createRoot(root).render(<Queue herald={herald} />);
`

func TestIntegrationDashboardOfTheLiveGuide(t *testing.T) {
	t.Parallel()

	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)

	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
	page := strings.ReplaceAll(blockAfterHeading(t, "docs/live.md", "## Update a dashboard", "html"), "http://127.0.0.1:3000", g.URL)
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<!doctype html>", page) })
	mux.HandleFunc("/token.txt", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintln(w, gatewaytest.UserToken("alice")) })

	responds(t, g.Backend("POST", "/live/access", `{"about":"queue","allow":["alice"]}`), 200, "")
	responds(t, g.Backend("POST", "/live", `{"about":"queue","message":{"waiting":12}}`), 200, "")

	p := startBrowser(t, g).openFocused(site.URL)
	p.await("the stored update", textOf("waiting")+` === "12"`)

	for _, step := range []struct{ path, fields, shows string }{
		{"/live", `"message":{"waiting":0}`, "0"},
		{"/live", `"message":{"waiting":812345678901234567}`, "812345678901234567"},
		{"/live", `"message":{"waiting":1},"ttl":1`, "unknown"},
		{"/live/access", `"deny":["alice"]`, "No access"},
	} {
		responds(t, g.Backend("POST", step.path, `{"about":"queue",`+step.fields+`}`), 200, "")
		p.await(step.shows, fmt.Sprintf(`%s === %q`, textOf("waiting"), step.shows))
	}
}

func TestIntegrationReactComponentOfTheLiveGuide(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	files := map[string]string{
		"page.html": `<!doctype html><script type="module" src="/page.js"></script><div id="react" data-gateway="GATEWAY"></div>`,
		"page.jsx":  fmt.Sprintf(guidePage, blockAfterHeading(t, "docs/live.md", "## Use React", "jsx")),
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	dist := tool(t, "../../web/client/dist")
	cmd := exec.CommandContext(t.Context(), tool(t, "../../web/client/node_modules/esbuild/bin/esbuild"), filepath.Join(dir, "page.jsx"),
		"--bundle", "--format=esm", "--jsx=automatic", "--outdir="+dir, "--alias:herald-client/react="+dist+"/react.js", "--alias:herald-client="+dist+"/herald.js")
	cmd.Env = append(os.Environ(), "NODE_PATH="+tool(t, "node/node_modules"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("esbuild: %v\n%s", err, out)
	}

	s := newSite(t, dir)
	responds(t, s.g.Backend("POST", "/live", `{"about":"queue","message":{"waiting":12}}`), 200, "")

	p := startBrowser(t, s.g).openFocused(s.url + "/page.html")
	p.await("a request for a grant", `renewals > 0`)
	responds(t, s.g.Backend("POST", "/live/access", `{"about":"queue","allow":["ana"]}`), 200, "")
	p.run(`grant()`)
	p.await("the stored update", textOf("react")+` === "12 waiting"`)

	responds(t, s.g.Backend("POST", "/live", `{"about":"queue","message":{"waiting":0}}`), 200, "")
	p.await("the next update", textOf("react")+` === "0 waiting"`)

	responds(t, s.g.Backend("POST", "/live/access", `{"about":"queue","deny":["ana"]}`), 200, "")
	p.await("the denial", textOf("react")+` === "No access"`)
}
