package admin

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

func TestRedirectsStayBelowTheProxysPath(t *testing.T) {
	mux := http.NewServeMux()
	for _, pattern := range []string{"GET /{$}", "GET /user", "GET /debug/pprof/"} {
		mux.HandleFunc(pattern, func(http.ResponseWriter, *http.Request) {})
	}
	for path, want := range map[string]string{
		"/debug/pprof": "/ops/herald/debug/pprof/", "//": "/ops/herald/", "//user?user=a/b": "/ops/herald/user?user=a/b", "/debug//pprof/heap": "/ops/herald/debug/pprof/heap",
	} {
		w := httptest.NewRecorder()
		relativeRedirects(mux).ServeHTTP(w, httptest.NewRequest("GET", "http://127.0.0.1"+path, nil))
		from, _ := url.Parse("/ops/herald" + path)
		if to, err := from.Parse(w.Header().Get("Location")); err != nil || to.String() != want || w.Body.Len() > 0 {
			t.Errorf("%s leads to %v (%v) with the body %q, want %s", path, to, err, w.Body, want)
		}
	}
}
