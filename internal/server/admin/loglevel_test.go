package admin

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestTheLogLevelIsChanged(t *testing.T) {
	level := new(slog.LevelVar)
	a := &Admin{o: Options{Level: level, Log: slog.New(slog.DiscardHandler)}}
	for _, row := range []struct {
		body   string
		status int
		want   slog.Level
	}{
		{"debug", 200, slog.LevelDebug},
		{"loud", 400, slog.LevelDebug},
		{"", 400, slog.LevelDebug},
		{strings.Repeat("error", 1000), 400, slog.LevelDebug},
		{" WARN\n", 200, slog.LevelWarn},
	} {
		w := httptest.NewRecorder()
		a.setLevel(w, httptest.NewRequest(http.MethodPut, "/log-level", strings.NewReader(row.body)))
		if w.Code != row.status || level.Level() != row.want {
			t.Errorf("%.10q: %d, and the level is %v; want %d, %v", row.body, w.Code, level.Level(), row.status, row.want)
		}
	}
	w := httptest.NewRecorder()
	a.showLevel(w, nil)
	if w.Body.String() != "warn\n" {
		t.Errorf("it shows %q", w.Body)
	}
}
