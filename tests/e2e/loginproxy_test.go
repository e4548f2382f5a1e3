package e2e

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

// behindLoginProxy returns the URL of a node's admin listener under a path, behind a proxy that wants Basic
// authentication and passes that header on. A request outside the path, or with a key in its URL, fails the test.
func behindLoginProxy(t *testing.T, g *gatewaytest.Gateway) string {
	const prefix = "/ops/herald"
	target, _ := url.Parse(g.AdminURL)
	proxy := http.StripPrefix(prefix, &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: &http.Transport{DisableKeepAlives: true},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	})
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, prefix+"/") || strings.Contains(r.URL.String(), gatewaytest.Key) {
			t.Errorf("the page has requested %s", r.URL)
		}
		if name, password, _ := r.BasicAuth(); name != "support" || password != "letmein" {
			w.Header().Set("WWW-Authenticate", `Basic realm="ops"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	return strings.Replace(s.URL, "://", "://support:letmein@", 1) + prefix
}

// linksStayBelow is true if no link, form, icon or other address of a page leaves the path of behindLoginProxy.
const linksStayBelow = `[...document.querySelectorAll("[href], [src], [action]")].every((e) => new URL(e.href ?? e.src ?? e.action).pathname.startsWith("/ops/herald/"))`
