package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
)

func TestFallbackThatOutlastsAnErasureKeepsNoPreferences(t *testing.T) {
	t.Parallel()

	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"muted":["offer"]}`)
	}))
	t.Cleanup(backend.Close)

	g := apptest.Start(t, "HERALD_RECIPIENTS_URL="+backend.URL+"/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s", "HERALD_REDIS_TIMEOUT=10s")

	for path, staysCached := range map[string]bool{"/users/ana/preferences/cache": true, "/users/bo": false} {
		userID := strings.Split(path, "/")[2]
		expectAnswer(t, g.Backend("POST", "/notify", `{"userId":"`+userID+`","message":"Hello"}`), 200, `"id"`)
		expectAnswer(t, g.Backend("DELETE", path, ""), 200, "")

		fetched, err := g.FetchForMessage(t.Context(), userID)
		if err != nil || len(fetched.Muted) != 1 {
			t.Fatalf("got %+v and %v", fetched, err)
		}

		export := g.Backend("GET", "/users/"+userID+"/export", "").Body
		if strings.Contains(export, "fetchedPreferences") != staysCached {
			t.Errorf("after DELETE %s, the export is %s", path, export)
		}
	}
}
