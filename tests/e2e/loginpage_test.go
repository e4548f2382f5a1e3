package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"herald/internal/testing/gatewaytest"
)

func TestIntegrationInboxClearsWhenTokenURLReturnsNoToken(t *testing.T) {
	t.Parallel()

	mux := http.NewServeMux()
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)

	provider := httptest.NewServer(http.NotFoundHandler()) // a login page on another origin, without CORS
	t.Cleanup(provider.Close)

	respond := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }
	}

	var tokens atomic.Pointer[http.HandlerFunc]
	mux.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) { (*tokens.Load())(w, r) })
	mux.Handle("/login", respond("<!doctype html>\n<title>Log in</title>"))

	g, _ := node(t, "HERALD_ALLOWED_ORIGINS="+site.URL)
	g.Publish("ann", `"for Ann"`)
	mux.Handle("/{$}", respond(fmt.Sprintf(`<!doctype html><script type="module" src="%s/inbox.js"></script>
		<herald-inbox inline src="%[1]s" token-url="/token" push="off"></herald-inbox>`, g.URL)))

	loggedIn := respond(gatewaytest.UserToken("ann"))
	tokens.Store(&loggedIn)

	p := startBrowser(t, g).openAt(site.URL)
	shown := theInbox + `.shadowRoot?.textContent.includes("for Ann") === `
	p.await("the notification", shown+"true")

	for name, loggedOut := range map[string]http.HandlerFunc{
		"a login page":         http.RedirectHandler("/login", http.StatusFound).ServeHTTP,
		"another site's login": http.RedirectHandler(provider.URL, http.StatusFound).ServeHTTP,
		"JSON without a token": respond(`{"error":"logged out"}`),
		"a 403":                func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) },
	} {
		tokens.Store(&loggedOut)
		p.run(theInbox + `.herald.reconnect()`)
		p.await("an empty inbox after "+name, shown+"false")

		tokens.Store(&loggedIn)
		p.await("the notification again after "+name, shown+"true")
	}
}
