package admin

import (
	"net/http"
	"strings"
)

// relativeRedirects makes the redirects of next relative, such as that of a ServeMux from /debug/pprof to
// /debug/pprof/. A proxy may serve this listener under a path that it strips, and which a redirect must not leave.
func relativeRedirects(next *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		depth := max(strings.Count(r.URL.EscapedPath(), "/")-1, 0)
		next.ServeHTTP(&relocating{ResponseWriter: w, root: "./" + strings.Repeat("../", depth)}, r)
	})
}

type relocating struct {
	http.ResponseWriter
	root       string // relative to the request's path
	redirected bool
}

func (w *relocating) WriteHeader(status int) {
	if path, ok := strings.CutPrefix(w.Header().Get("Location"), "/"); ok {
		w.Header().Set("Location", w.root+path)
		w.redirected = true
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write drops the body of a redirect, which links to the absolute path.
func (w *relocating) Write(body []byte) (int, error) {
	if w.redirected {
		return len(body), nil
	}
	return w.ResponseWriter.Write(body)
}

// Unwrap is for http.ResponseController, which profiles use.
func (w *relocating) Unwrap() http.ResponseWriter { return w.ResponseWriter }
