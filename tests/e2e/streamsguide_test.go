package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
)

// guideSite serves one page of a guide from another origin than the gateway's.
func guideSite(t *testing.T, page string) (*gatewaytest.Gateway, *http.ServeMux, string) {
	t.Helper()

	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)

	settings := []string{"HERALD_LIVE_PUBLIC=lot:*,status"}
	if strings.Contains(page, "token") {
		settings = []string{"HERALD_ALLOWED_ORIGINS=" + site.URL}
	}

	g, _ := node(t, settings...)
	page = strings.ReplaceAll(page, "http://127.0.0.1:3000/events", proxyThatFailsOnce(t, g)+"/events")
	page = strings.ReplaceAll(page, "http://127.0.0.1:3000", g.URL)
	mux.Handle("/client/", http.StripPrefix("/client/", http.FileServer(http.Dir(todaysClient))))
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<!doctype html>", page) })

	return g, mux, site.URL
}

// proxyThatFailsOnce returns the URL of a proxy whose first GET finds the gateway down.
func proxyThatFailsOnce(t *testing.T, g *gatewaytest.Gateway) string {
	t.Helper()

	target, _ := url.Parse(g.URL)
	forward := httputil.NewSingleHostReverseProxy(target)

	var failed atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || failed.Swap(true) {
			forward.ServeHTTP(w, r)
			return
		}

		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.WriteHeader(http.StatusBadGateway)
		_, _ = fmt.Fprint(w, "<li>Bad gateway</li>")
	}))
	t.Cleanup(proxy.Close)

	return proxy.URL
}

func TestIntegrationPagesOfTheVisitorsGuide(t *testing.T) {
	t.Parallel()

	prices := blockAfterHeading(t, "docs/visitors.md", "## Show a list of prices", "html")
	status := blockAfterHeading(t, "docs/visitors.md", "## Use htmx or a plain EventSource", "html")

	g, mux, site := guideSite(t, prices+status)
	mux.Handle("/htmx/", http.StripPrefix("/htmx/", http.FileServer(http.Dir(tool(t, "node/node_modules/htmx.org/dist")))))

	p := startBrowser(t, g).openFocused(site)
	shows := func(want string) {
		t.Helper()
		p.await(want, fmt.Sprintf(`[...document.querySelectorAll("span, li")].map((e) => e.textContent).join() === %q`, want))
	}

	eventually(t, "both connections", func() bool { return g.Metric("herald_visitors") == 2 })

	for _, step := range []struct{ body, shows string }{
		{`{"about":"lot:2","message":{"price":50}}`, "100,50"},
		{`{"about":"status","append":["<li>a</li>\n","<li>b</li>"]}`, "100,50,a,b"},
		{`{"about":"status","append":["<li>c</li>"]}`, "100,50,a,b,c"},
		{`{"about":"status","message":"<li>d</li>"}`, "100,50,d"},
		{`{"about":"status","append":["<li>e</li>"]}`, "100,50,d,e"},
	} {
		responds(t, g.Backend("POST", "/live", step.body), 200, "")
		shows(step.shows)
	}

	p.do(chromedp.Navigate(site))
	shows("100,50,d,e")

	responds(t, g.Backend("DELETE", "/live?about=status", ""), 200, "")
	shows("100,50")
}

const streamsPage = `<p id="answer"></p><p id="typing"></p><p id="viewers"></p><script type="module">
import { Herald } from 'http://127.0.0.1:3000/herald.js';
const herald = new Herald('http://127.0.0.1:3000', { token: %q });
const $ = (id) => document.getElementById(id);
%s
herald.live('ticket:17', () => {}, { viewers: showViewers });
</script>`

// streamsBackend takes the answer's chunks from its input.
const streamsBackend = `
import { Herald } from %q;
const herald = new Herald({ url: %q, apiKey: %q });
const db = { saveAnswer() {} };
const [id, name] = [17, 'Bo'];
%s
await streamAnswer(7, process.stdin.setEncoding('utf8'));`

func TestStreamsGuideShowsTheExamplesCode(t *testing.T) {
	t.Parallel()

	oneLine := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	example := oneLine(withoutTypes(t, realtimeDir+"/comments.js") + withoutTypes(t, realtimeDir+"/public/comments.js"))

	for _, code := range gatewaytest.CodeBlocks(withoutTypes(t, "../../docs/streams.md"), "js") {
		if strings.Contains(code, "comment") && !strings.Contains(example, oneLine(code)) {
			t.Errorf("the example lacks\n%s", code)
		}
	}
}

func TestIntegrationRecipesOfTheStreamsGuide(t *testing.T) {
	t.Parallel()

	var pageCode, backendCode string
	for _, code := range gatewaytest.CodeBlocks(withoutTypes(t, "../../docs/streams.md"), "js") {
		switch {
		case strings.Contains(code, "comment"): // TestStreamsGuideShowsTheExamplesCode has these
		case strings.Contains(code, "await herald."):
			backendCode += code
		default:
			pageCode += code
		}
	}

	g, mux, site := guideSite(t, fmt.Sprintf(streamsPage, gatewaytest.UserToken("ana"), pageCode))
	grant := func(about string) {
		responds(t, g.Backend("POST", "/live/access", fmt.Sprintf(`{"about":%q,"allow":["ana"],"viewers":true}`, about)), 200, "")
	}

	grant("ticket:17")
	mux.HandleFunc("POST /answers/7/access", func(http.ResponseWriter, *http.Request) { grant("answer:7") })
	mux.HandleFunc("POST /tickets/17/access", func(http.ResponseWriter, *http.Request) { grant("typing:17") })
	mux.HandleFunc("/names", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, `["Name of %s"]`, r.FormValue("id"))
	})

	p := startBrowser(t, g).openFocused(site)
	p.await("the viewer's name", textOf("viewers")+` === "Name of ana"`)
	p.run(`new MutationObserver(() => { window.typed ||= typing.textContent; }).observe(typing, {childList: true})`)

	key := strings.TrimPrefix(gatewaytest.BearerKey, "Authorization: Bearer ")
	program := fmt.Sprintf(streamsBackend, tool(t, "../../web/client/dist/server/index.js"), g.URL, key, backendCode)
	backend := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", program)
	backend.Stderr = t.Output()
	chunks, _ := backend.StdinPipe()

	if err := backend.Start(); err != nil {
		t.Fatal(err)
	}

	p.await("a typist who has stopped", `window.typed === "Typing: Bo" && `+textOf("typing")+` === ""`)

	shows := func(text string, busy bool) {
		t.Helper()
		p.await(text, fmt.Sprintf(`%s === %q && answer.ariaBusy === "%t"`, textOf("answer"), text, busy))
	}

	_, _ = fmt.Fprint(chunks, "Hello")
	shows("Hello", true)

	p.do(chromedp.Navigate(site))
	_, _ = fmt.Fprint(chunks, " <world>")
	shows("Hello <world>", true)

	p.run(`getSelection().setBaseAndExtent(answer.firstChild, 0, answer.firstChild, 5)`)
	_, _ = fmt.Fprint(chunks, "!")
	_ = chunks.Close()
	shows("Hello <world>!", false)
	p.await("the selection", `String(getSelection()) === "Hello"`)

	if err := backend.Wait(); err != nil {
		t.Error(err)
	}
}
