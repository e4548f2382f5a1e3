package app_test

import (
	"bufio"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func expectAnswer(t *testing.T, a gatewaytest.Answer, status int, part string) {
	t.Helper()
	if a.Status != status || !strings.Contains(a.Body, part) {
		t.Fatalf("%d %s, want %d with %s", a.Status, a.Body, status, part)
	}
}

func publishKind(g *apptest.Gateway, kind string) gatewaytest.Answer {
	return g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":"ana","kind":%q,"message":1}`, kind))
}

func TestPreferencesHoldOnAllNodes_Race(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	a, b := apptest.Start(t, "REDIS_URL="+server.URL()), apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_ROUTING=user")
	token := "Bearer " + gatewaytest.UserToken("ana")
	user := []string{"Authorization: " + token, "Origin: " + a.URL}

	req, _ := http.NewRequestWithContext(t.Context(), "GET", b.URL+"/events", nil)
	req.Header.Set("Authorization", token)
	req.Close = true
	stream, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	lines := bufio.NewScanner(stream.Body)
	next := func() string {
		for lines.Scan() {
			if frame, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				return frame
			}
		}
		return "the stream has ended"
	}
	next() // hello
	expectAnswer(t, publishKind(b, "ad"), 200, `"id"`)
	next() // so the stream is live

	expectAnswer(t, a.Do("PUT", "/preferences", `{"muted":["ad"]}`, user...), 200, `{"muted":["ad"]}`)
	expectAnswer(t, publishKind(b, "ad"), 200, `"skipped":"muted"`)
	if frame := next(); frame != `{"type":"preferences","muted":["ad"]}` {
		t.Errorf("the other node's stream got %s", frame)
	}
	const both = `{"muted":["ad"],"quietHours":{"from":"00:00","to":"24:00"}}`
	patch := `{"quietHours":{"from":"0:00","to":"24:00"}}`
	expectAnswer(t, b.Backend("PATCH", "/users/ana/preferences", patch, "Content-Type: application/merge-patch+json"), 200, both)
	expectAnswer(t, a.Do("PATCH", "/preferences", `{"muted":null,"quietHours":{"to":"soon"}}`, user...), 400, "quietHours.to")
	expectAnswer(t, a.Do("PUT", "/preferences", `{}`, user[0], "Origin: https://other.example"), 403, "origin_not_allowed")
	expectAnswer(t, a.Do("GET", "/users/ana/preferences", "", user...), 403, "")
	expectAnswer(t, a.Do("GET", "/preferences", "", user...), 200, both)
	if methods := a.Do("OPTIONS", "/preferences", "", user[1]).Header.Get("Access-Control-Allow-Methods"); !strings.Contains(methods, "PUT, PATCH") {
		t.Errorf("CORS allows %s", methods)
	}

	expectAnswer(t, publishKind(b, "news"), 200, `"nodes":0`)
	for _, decision := range []string{"muted", "quiet", "wanted"} {
		if series := fmt.Sprintf("herald_recipients_total{decision=%q} 1\n", decision); !strings.Contains(b.Metrics(), series) {
			t.Errorf("no %s", series)
		}
	}
	admin := *b
	admin.URL = b.AdminURL
	for _, part := range []string{`"cause":"muted"`, `"cause":"quiet_hours"`, `"storedPreferences":` + both} {
		expectAnswer(t, admin.Backend("GET", "/explain.json?user=ana", ""), 200, part)
	}

	expectAnswer(t, a.Backend("DELETE", "/users/ana", ""), 200, "erased")
	expectAnswer(t, b.Backend("GET", "/users/ana/preferences", ""), 200, `{}`)
}

func TestTheCatalogueIsReloaded(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "kinds.json")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(`[{"kind":"tips","locked":1}]`)
	if _, err := apptest.Build(t, nil, "HERALD_KINDS_FILE="+path); err == nil || !strings.Contains(err.Error(), "[0].locked") {
		t.Errorf("a bad file: %v", err)
	}
	const kinds = `[{"kind":"billing.*","label":{"en":"Billing"},"locked":true},{"kind":"tips","label":"Tips","default":{"inbox":false}}]`
	write(kinds)
	g := apptest.Start(t, "HERALD_KINDS_FILE="+path)
	expectAnswer(t, g.Backend("PUT", "/users/ana/preferences", `{"muted":["billing.*"],"kinds":[]}`), 200, `{"muted":["billing.*"]}`)
	write(`[{`)
	g.Reload()
	expectAnswer(t, g.Backend("GET", "/users/ana/preferences", ""), 200, `"kinds":`+kinds)
	expectAnswer(t, publishKind(g, "billing.late"), 200, `"id"`)
	expectAnswer(t, publishKind(g, "tips"), 200, "muted")
	write(`[]`)
	g.Reload()
	expectAnswer(t, publishKind(g, "billing.late"), 200, "muted")
	expectAnswer(t, publishKind(g, "tips"), 200, `"id"`)
}
