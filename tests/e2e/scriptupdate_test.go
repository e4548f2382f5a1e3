package e2e

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// updatedSite is an app whose pages load the inbox from a gateway that the test can update.
type updatedSite struct {
	t        *testing.T
	url      string
	settings []string
	gateway  atomic.Pointer[gatewaytest.Gateway]

	// intercept may respond in the gateway's place, and reports whether it did.
	intercept func(http.ResponseWriter, *http.Request) bool
}

// newUpdatedSite serves a German page that has inbox.js and then body, in which BELL is the element. Its policy
// allows scripts only by their nonce.
func newUpdatedSite(t *testing.T, body string, intercept func(http.ResponseWriter, *http.Request) bool) *updatedSite {
	s := &updatedSite{t: t, intercept: intercept}
	front := httptest.NewServer(http.HandlerFunc(s.proxy))
	t.Cleanup(front.Close)

	bell := fmt.Sprintf(`<herald-inbox src=%q token-url="data:,%s"></herald-inbox>`, front.URL, gatewaytest.UserToken("alice"))
	page := fmt.Sprintf(`<!doctype html><html lang="de"><link rel="icon" href="data:,"><script type="module" src="%s/inbox.js"></script>%s`,
		front.URL, strings.ReplaceAll(body, "BELL", bell))
	pages := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Security-Policy", "script-src 'nonce-abcd'")
		_, _ = io.WriteString(w, strings.ReplaceAll(page, "<script", `<script nonce="abcd"`))
	}))
	t.Cleanup(pages.Close)

	s.url = pages.URL
	s.settings = gatewaytest.Settings(redistest.Start(t).URL(), "HERALD_ALLOWED_ORIGINS="+pages.URL)
	s.gateway.Store(gatewaytest.Start(t, s.settings...))

	return s
}

func (s *updatedSite) proxy(w http.ResponseWriter, r *http.Request) {
	if s.intercept != nil && s.intercept(w, r) {
		return
	}

	target := &url.URL{Scheme: "http", Host: s.gateway.Load().Addr()}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	proxy.ErrorLog = log.New(io.Discard, "", 0) // an update ends requests
	proxy.ServeHTTP(w, r)
}

// update replaces the gateway with one whose scripts all differ, in their first comment.
func (s *updatedSite) update() {
	t := s.t
	program, err := os.ReadFile(gatewaytest.Build(t))
	if err != nil {
		t.Fatal(err)
	}

	name := filepath.Join(t.TempDir(), "gateway")
	gatewaytest.WriteScript(t, name, string(bytes.ReplaceAll(program, []byte("herald-client | MIT"), []byte("herald-client + MIT"))))
	next := gatewaytest.Launch(t, name, s.settings...)
	next.AwaitReady()

	old := s.gateway.Swap(next)
	if old.Do("GET", "/tally.js", "").Body == next.Do("GET", "/tally.js", "").Body {
		t.Fatal("the update has the same scripts")
	}
	old.Stop()
}

func (p *tab) awaitPreloaded(names ...string) {
	p.t.Helper()
	for _, name := range append(names, "on-demand", "controls", "push", "tally", "preferences") {
		p.await(name+".js", fmt.Sprintf(`performance.getEntriesByType("resource").some((e) => e.initiatorType !== "fetch" && e.name.includes("/%s.js?"))`, name))
	}
}

// inSettings makes an expression about the inbox's parts one about those of its settings.
func inSettings(script string) string {
	return strings.ReplaceAll(script, theInbox, theInbox+`.shadowRoot.querySelector("herald-preferences")`)
}

// useEveryPart uses all that the inbox loads on demand.
func (s *updatedSite) useEveryPart(p *tab) {
	s.t.Helper()
	p.await("the connection", theInbox+`.herald?.state === "open"`)

	publishAbout(s.gateway.Load(), "issue:17", "new")
	p.await("a toast", texts("toast", "new"))

	p.run(theInbox + `.workspace = "acme"; ` + theInbox + `.show()`)
	p.await("the workspace's badge", texts("badge", "1"))
	p.await("the mute button", texts("mute", "Stummschalten"))

	p.run(part("settings") + `[0].click()`)
	p.await("the settings", inSettings(part("kind"))+`.length === 1`)
	p.await("German", inSettings(part("panel"))+`[0].ariaLabel === "Einstellungen für Benachrichtigungen"`)

	p.run(`document.documentElement.lang = "fr"`)
	p.await("the inbox in French", part("close")+`[0].ariaLabel === "Fermer"`)
	p.await("the settings in French", inSettings(part("panel"))+`[0].ariaLabel === "Paramètres de notification"`)
}

// The browser has also evicted its cache, as it may while a page stays open for days.
func TestOpenPageKeepsWorkingAfterAnUpdate(t *testing.T) {
	t.Parallel()
	s := newUpdatedSite(t, "BELL", nil)
	p := startBrowser(t, s.gateway.Load()).openFocused(s.url)
	p.awaitPreloaded("preferences-de")
	p.await("parts that have not run", `!customElements.get("herald-preferences")`)

	p.do(func(ctx context.Context, _ *chromedp.Target) (v chromedp.Void, err error) {
		_, err = chromedp.Call(ctx, network.ClearBrowserCache, cdp.Empty{})
		return v, err
	})
	p.run(theInbox + `.herald.on("open", () => { window.reopened = true; }); void 0`)
	s.update()

	p.await("the new gateway", `window.reopened === true`)
	s.useEveryPart(p)
}

func TestIntegrationPageFromTheCacheWorksAfterAnUpdate(t *testing.T) {
	t.Parallel()
	var loads atomic.Int32
	s := newUpdatedSite(t, "BELL", func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/inbox.js" && r.Header.Get("Sec-Fetch-Dest") == "script" {
			loads.Add(1)
		}

		return false
	})
	p := startBrowser(t, s.gateway.Load()).openFocused(s.url)
	p.awaitPreloaded("preferences-de")
	p.do(chromedp.Navigate("about:blank"))
	s.update()

	p.do(chromedp.Navigate(s.url + "/next"))
	s.useEveryPart(p)

	if n := loads.Load(); n != 1 {
		t.Errorf("inbox.js was loaded %d times, so the second page did not start from the cache", n)
	}
}

// A browser starts from an inbox.js that is up to a day old, and fetches the new one meanwhile. That page must not
// mix the two builds, whose modules do not fit each other.
func TestIntegrationPageFromAStaleScriptRunsOneBuild(t *testing.T) {
	t.Parallel()
	s := newUpdatedSite(t, "BELL", func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/inbox.js" {
			w.Header().Set("Age", "3600")
		}

		return false
	})
	const versions = `[...new Set(performance.getEntriesByType("resource").flatMap((e) => e.name.match(/build_\w+/) ?? []))].join()`

	p := startBrowser(t, s.gateway.Load()).openFocused(s.url)
	p.awaitPreloaded("preferences-de")
	p.run(`sessionStorage.versions = ` + versions)
	p.do(chromedp.Navigate("about:blank"))
	s.update()

	p.do(chromedp.Navigate(s.url + "/next"))
	s.useEveryPart(p)
	p.await("only the old build", versions+` === sessionStorage.versions`)
}

// The page is hidden, is never idle, and gets its bell after the update. The first request for a part fails.
func TestIntegrationHiddenPageWithoutABellSurvivesAnUpdate(t *testing.T) {
	t.Parallel()
	var failed atomic.Bool
	s := newUpdatedSite(t, `<template>BELL</template><script>
		requestIdleCallback = undefined;
		Object.defineProperties(document, {hidden: {value: true, configurable: true}, visibilityState: {value: "hidden", configurable: true}});
	</script>`, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/on-demand.js" || failed.Swap(true) {
			return false
		}

		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	p := startBrowser(t, s.gateway.Load()).openFocused(s.url)
	p.awaitPreloaded()
	s.update()

	p.run(`delete document.hidden; delete document.visibilityState; document.body.append(document.querySelector("template").content)`)
	s.useEveryPart(p)
}

func TestIntegrationFailedPreloaderIsFetchedAgain(t *testing.T) {
	t.Parallel()
	var failed atomic.Bool
	s := newUpdatedSite(t, "BELL", func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/preload.js" || failed.Swap(true) {
			return false
		}

		w.WriteHeader(http.StatusBadGateway)
		return true
	})

	startBrowser(t, s.gateway.Load()).openFocused(s.url).awaitPreloaded("preferences-de", "results")
}

func TestIntegrationPartsAreFetchedAfterTheBadge(t *testing.T) {
	t.Parallel()

	for name, workspace := range map[string]string{"all": "", "workspace": "acme"} {
		t.Run(name, func(t *testing.T) {
			// The timer for pages without a badge never fires here.
			s := newUpdatedSite(t, fmt.Sprintf(`BELL<script>
				const later = setTimeout;
				setTimeout = (f, ms, ...more) => ms === 5000 ? 0 : later(f, ms, ...more);
				%[1]s.setAttribute("workspace", %[2]q);
				customElements.whenDefined("herald-inbox").then(() => {
					new MutationObserver(() => { if (%[3]s) window.shownAt ??= performance.now(); }).observe(%[1]s.shadowRoot, {subtree: true, childList: true});
				});
			</script>`, theInbox, workspace, texts("badge", "1")), nil)
			publishAbout(s.gateway.Load(), "issue:17", "one")

			p := startBrowser(t, s.gateway.Load()).openFocused(s.url)
			p.awaitPreloaded()
			p.await("no part before the badge", `performance.getEntriesByType("resource").filter((e) => /on-demand|push|preferences/.test(e.name)).every((e) => e.startTime >= shownAt)`)
		})
	}
}
