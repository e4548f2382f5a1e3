package admin

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
)

// showLevel is GET /log-level.
func (a *Admin) showLevel(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = fmt.Fprintln(w, strings.ToLower(a.o.Level.Level().String())) // an error means that the client has gone
}

// ParseLevel reads the name of a log level: debug, info, warn or error.
func ParseLevel(name string) (slog.Level, error) {
	for _, level := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError} {
		if strings.EqualFold(level.String(), strings.TrimSpace(name)) {
			return level, nil
		}
	}
	return 0, fmt.Errorf("must be one of debug, info, warn, error, not %q", name)
}

// setLevel is PUT /log-level: the body is debug, info, warn or error. Pages of other sites cannot
// send a PUT here, because no answer allows them to (CORS).
func (a *Admin) setLevel(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 16))
	level, unknown := ParseLevel(string(body))
	if err != nil || unknown != nil {
		http.Error(w, "The body must be debug, info, warn or error.", http.StatusBadRequest)
		return
	}
	a.o.Level.Set(level)
	a.o.Log.Log(r.Context(), max(level, slog.LevelInfo), "the log level has changed", "to", strings.ToLower(level.String()))
	a.showLevel(w, r)
}
