package e2e

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// The round trips include the page's own. The tests use Chromium and a page of another origin. The measurement
// delays each request and each new connection by one round trip.

var (
	roundTrip        = flag.Duration("roundtrip", 0, "run TestMeasureRoundTrips, with this delay")
	roundTripGateway = flag.String("roundtrip.gateway", "", "TestMeasureRoundTrips: another gateway program")
)

// bellPage notes in window.shown when the badge and the list are first right, in ms since the navigation began.
// Its query is the number of notifications.
const bellPage = `<!doctype html><link rel="icon" href="data:,"><script type="module" src="%[1]s/inbox.js"></script>
<herald-inbox src="%[1]s" token-url="%[2]s" workspace="%[3]s" push="off"></herald-inbox>
<script>
  const bell = document.querySelector("herald-inbox");
  window.shown = {};
  setInterval(() => {
    if (!shown.badge && Number(bell.shadowRoot?.querySelector('[part~="badge"]').textContent) > 0) {
      shown.badge = performance.now();
      bell.show();
    }
    if (bell.shadowRoot?.querySelectorAll('[part~="item"]').length === Number(location.search.slice(1))) shown.list ??= performance.now();
  }, 5);
</script>`

// TestMeasureRoundTrips logs the round trips from the navigation to the badge and to the list, on a page of another
// origin than the gateway's. Each request costs one, also the page's, and so does each new connection.
func TestMeasureRoundTrips(t *testing.T) {
	if *roundTrip == 0 {
		t.Skip("needs -roundtrip")
	}

	mux := http.NewServeMux()
	pages := startDelayed(t, mux)
	site := pages.URL
	program := *roundTripGateway
	if program == "" {
		program = gatewaytest.Build(t)
	}

	g := gatewaytest.Launch(t, program, gatewaytest.Settings(redistest.Start(t).URL(), "HERALD_ALLOWED_ORIGINS="+site)...)
	g.AwaitReady()
	g.Do("GET", "/inbox.js", "", "Accept-Encoding: br") // a gateway compresses a script once
	g.Do("GET", "/herald.js", "", "Accept-Encoding: br")

	var anHourOld atomic.Bool
	front := startDelayed(t, agingProxy(g, &anHourOld))
	gateway := front.URL

	token := gatewaytest.UserToken("alice")
	mux.HandleFunc("/token", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, token) })
	for path, page := range map[string]string{
		"/token-in-page": fmt.Sprintf(bellPage, gateway, "data:,"+token, ""),
		"/token-url":     fmt.Sprintf(bellPage, gateway, "/token", ""),
		"/workspace":     fmt.Sprintf(bellPage, gateway, "/token", "acme"),
	} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) })
	}

	p := startPushBrowser(t, g).openAt("about:blank") // the headless shell does not preconnect
	for i, visit := range []struct {
		path, when string
	}{
		{"/workspace", "first"}, {"/token-url", "second"},
		{"/token-url", "repeat"}, {"/workspace", "repeat"}, {"/token-in-page", "repeat"},
		{"/token-url", "after an hour"}, {"/workspace", "after an hour"},
	} {
		if visit.when == "after an hour" {
			anHourOld.Store(true)
			p.run(fmt.Sprintf(`window.aged = false; void fetch(%q, {cache: "reload"}).then((r) => r.text()).then(() => { aged = true; })`, gateway+"/inbox.js"))
			p.await("an old script in the cache", `aged`)
			pages.CloseClientConnections()
			front.CloseClientConnections()
		}

		g.Publish("alice", fmt.Sprint(i))
		p.do(chromedp.Navigate(fmt.Sprint(site, visit.path, "?", i+1)))
		p.await("the badge and the list", `shown.badge > 0 && shown.list > 0 && bell.herald.state === "open"`)

		script := fmt.Sprintf(`"badge " + (shown.badge / %[1]d).toFixed(1) + ", list " + (shown.list / %[1]d).toFixed(1)`, roundTrip.Milliseconds())
		trips, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](script))
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("%s, %s: %s", visit.when, visit.path, trips)

		// Leaving during a request would close the connection that the next visit reuses.
		p.run(`void bell.herald.counts().then(() => bell.herald.close())`)
		p.await("the end of all requests", `bell.herald.state === "closed"`)
	}

	p.run(fmt.Sprintf(`void import(%q).then(({Herald}) => { window.shared = bell.herald instanceof Herald; })`, gateway+"/herald.js"))
	p.await("one instance of herald.js", `window.shared === true`)
}

// TestBadgeWaitsOnlyForItsTokenAndOneRequest responds to nothing else that a visit could wait for: the
// connection, the scripts that load on demand and, an hour later, the revalidation of inbox.js.
func TestBadgeWaitsOnlyForItsTokenAndOneRequest(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)

	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
	g.PublishBody(`{"userId":"alice","workspace":"acme","message":"here"}`)
	g.PublishBody(`{"userId":"alice","workspace":"beta","message":"elsewhere"}`)

	var served atomic.Pointer[regexp.Regexp]
	var anHourOld atomic.Bool
	anHourOld.Store(true)
	proxy := agingProxy(g, &anHourOld)

	var connections atomic.Int32
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if served.Load().MatchString(r.URL.Path) {
			proxy.ServeHTTP(w, r)
			return
		}

		select {
		case <-r.Context().Done():
		case <-t.Context().Done():
		}
	}))
	front.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	front.Start()
	t.Cleanup(front.Close)

	mux.HandleFunc("/{$}", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, bellPage, front.URL, "/token", r.FormValue("workspace"))
	})
	mux.HandleFunc("/token", func(w http.ResponseWriter, _ *http.Request) {
		// The scripts have used one connection, and that for requests must not wait for the token.
		if await.Within(patience, func() bool { return connections.Load() > 1 }) {
			_, _ = io.WriteString(w, gatewaytest.UserToken("alice"))
		}
	})

	p := startPushBrowser(t, g).openAt("about:blank") // the headless shell does not preconnect
	visit := func(query, paths, badge string) {
		t.Helper()
		served.Store(regexp.MustCompile("^(" + paths + ")$"))
		p.do(chromedp.Navigate(site.URL + "/?" + query))
		p.await("the badge with only "+paths, texts("badge", badge))
	}

	visit("workspace=acme", "/inbox.js|/herald.js|/inbox/counts", "1")
	visit("workspace=beta", ".*", "1")
	p.await("a hello, which stores the user", theInbox+`.herald.state === "open"`)
	visit("workspace=acme", "/inbox/counts", "1")
	visit("", "/inbox", "2")
}

// agingProxy passes requests to a gateway. While anHourOld is set, inbox.js enters a cache as if an hour ago.
func agingProxy(g *gatewaytest.Gateway, anHourOld *atomic.Bool) http.Handler {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: g.Addr()})
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	proxy.ErrorLog = log.New(io.Discard, "", 0) // a navigation ends requests

	proxy.ModifyResponse = func(response *http.Response) error {
		if response.Request.URL.Path == "/inbox.js" && anHourOld.Load() {
			response.Header.Set("Age", "3600")
		}

		return nil
	}

	return proxy
}

// startDelayed serves a handler with the delays of a distant server.
func startDelayed(t *testing.T, handler http.Handler) *httptest.Server {
	type connectedKey struct{}

	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Until(r.Context().Value(connectedKey{}).(time.Time)))
		time.Sleep(*roundTrip)
		handler.ServeHTTP(w, r)
	}))
	server.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, connectedKey{}, time.Now().Add(*roundTrip))
	}

	server.Start()
	t.Cleanup(server.Close)

	return server
}
