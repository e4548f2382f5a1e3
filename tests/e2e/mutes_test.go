package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

const skippedAsMuted = `{"ok":true,"skipped":"muted"}`

// TestIntegrationAThousandUncachedMutes: together the lookups take longer than the timeout of one.
func TestIntegrationAThousandUncachedMutes(t *testing.T) {
	t.Parallel()
	app := startBackend(t)
	users := make([]string, 1000)
	for i := range users {
		users[i] = fmt.Sprintf(`"u%d"`, i)
		app.says(fmt.Sprint("/users/u", i), func(w http.ResponseWriter) { time.Sleep(80 * time.Millisecond); body(`{"muted":["offer"]}`)(w) })
	}
	g, _ := node(t, app.settings("HERALD_RECIPIENTS_TIMEOUT=4s")...)
	a := g.Backend("POST", "/notify", `{"userIds":[`+strings.Join(users, ",")+`],"kind":"offer","message":1}`)
	if n := strings.Count(a.Body, `"skipped":"muted"`); n != 1000 || strings.Contains(a.Body, "warnings") {
		t.Errorf("%d muted: %.200s", n, a.Body)
	}
}

func TestMutesHoldDespiteBadFieldsAndAFullRedis(t *testing.T) {
	t.Parallel()
	app := startBackend(t)
	g, r := node(t, app.settings()...)
	for i, hours := range []string{`{}`, `{"from":"22:00","to":"07:00","timezone":"Etc/Unknown"}`, `{"from":"22:00","to":"24:00"}`} {
		app.wants(fmt.Sprint("u", i), `{"muted":[7,"offer"],"quietHours":`+hours+`}`)
		wantAnswer(t, g, "/notify", fmt.Sprintf(`{"userId":"u%d","kind":"offer","message":1}`, i), skippedAsMuted)
	}
	eventually(t, "the cause in the log", func() bool { return strings.Contains(g.Log(), "Etc/Unknown") })
	if n := strings.Count(g.Log(), "an entry is not a string"); n != 1 {
		t.Errorf("%d lines about the same problem", n)
	}
	if err := r.Client().ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}
	app.wants("uncached", `{"muted":["offer"]}`)
	g.Backend("POST", "/notify", `{"userId":"uncached","kind":"offer","message":1}`)
	if n := g.Metric(`herald_recipients_total{decision="muted"}`); n != 4 {
		t.Errorf("%v muted", n)
	}
	if a := g.Backend("DELETE", "/users/u0/preferences/cache", ""); a.Status != 200 {
		t.Errorf("invalidating in a full Redis: %d %s", a.Status, a.Body)
	}
}

func TestFailingOpenIsReported(t *testing.T) {
	t.Parallel()
	app := startBackend(t)
	app.says("/users/broken", func(w http.ResponseWriter) { w.WriteHeader(500) })
	g, _ := node(t, app.settings()...)
	requests := []struct{ path, body string }{
		{"/notify", `{"userId":"broken","message":1}`},
		{"/notify", `{"userIds":["fine","broken"],"message":1}`},
		{"/notify/batch", `{"notifications":[{"userId":"fine","message":1},{"userId":"broken","message":1}]}`},
		{"/notify/batch", `{"notifications":[{"userId":"broken","message":1,"delay":1000},{"userId":"broken","message":1}]}`},
	}
	var first []gatewaytest.Answer
	for i, r := range requests {
		a := g.Backend("POST", r.path, r.body, fmt.Sprint("Idempotency-Key: k", i))
		var top struct{ Warnings []string }
		if a.Decode(t, &top); strings.Count(a.Body, `"failedOpen":true`) != 1 || len(top.Warnings) != 1 {
			t.Errorf("%s: %s", r.body, a.Body)
		}
		first = append(first, a)
	}
	var one gatewaytest.Receipt
	first[0].Decode(t, &one)
	if a := g.Admin(fmt.Sprint("/explain.json?user=broken&notification=", one.ID)); !strings.Contains(a.Body, "failed_open") {
		t.Errorf("explain: %s", a.Body)
	}
	app.says("/users/due", func(w http.ResponseWriter) { w.WriteHeader(500) })
	g.PublishBody(`{"userId":"due","message":1,"delay":1}`)
	eventually(t, "explain to name it for a scheduled one", func() bool { return strings.Contains(g.Admin("/explain.json?user=due").Body, "did not apply") })

	app.wants("broken", `{}`) // a replay says what happened then
	for i, r := range requests {
		wantAnswer(t, g, r.path, r.body, first[i].Body, fmt.Sprint("Idempotency-Key: k", i))
	}
	checked := g.Backend("POST", "/notify", `{"userId":"later","message":1}`, "Idempotency-Key: checked")
	app.says("/users/later", func(w http.ResponseWriter) { w.WriteHeader(500) })
	g.Backend("DELETE", "/users/later/preferences/cache", "")
	wantAnswer(t, g, "/notify", `{"userId":"later","message":1}`, checked.Body, "Idempotency-Key: checked")
}

func TestInvalidatingCachedPreferences(t *testing.T) {
	t.Parallel()
	app := startBackend(t)
	app.wants("alice", `{"muted":["*"]}`)
	a, b, _ := twoNodes(t, app.settings()...)
	const mention, path = `{"userId":"alice","message":1}`, "/users/alice/preferences/cache"
	invalidate := func() {
		t.Helper()
		if got := b.Backend("DELETE", path, ""); got.Status != 200 {
			t.Fatalf("%d %s", got.Status, got.Body)
		}
	}
	wantAnswer(t, a, "/notify", mention, skippedAsMuted)
	app.wants("alice", `{}`)
	wantAnswer(t, a, "/notify", mention, skippedAsMuted)
	invalidate()
	wantAnswer(t, a, "/notify", mention, `{"ok":true,"id":`)

	// A lookup that began before alice muted is still running on the other node.
	invalidate()
	entered, held := make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()
	app.says("/users/alice", func(w http.ResponseWriter) { close(entered); <-held; body(`{}`)(w) })
	var older sync.WaitGroup
	older.Go(func() { a.Backend("POST", "/notify", mention) })
	<-entered
	app.wants("alice", `{"muted":["*"]}`)
	invalidate()
	wantAnswer(t, a, "/notify", mention, skippedAsMuted)
	release()
	older.Wait()
	wantAnswer(t, b, "/notify", mention, skippedAsMuted)

	checkProblem(t, b.Do("DELETE", path, ""), 401)
	checkProblem(t, b.Backend("DELETE", "/users/a%00b/preferences/cache", ""), 400)
}

func TestTheRetryOfAnUnconfirmedPublishSaysThatItFailedOpen(t *testing.T) {
	t.Parallel()
	app := startBackend(t)
	app.says("/users/broken", func(w http.ResponseWriter) { w.WriteHeader(500) })
	g, r := node(t, app.settings()...)
	waiting := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), app.settings(patientWithRedis, "HERALD_WAIT_REPLICAS=5")...)...)
	const request, key = `{"userId":"broken","message":1}`, "Idempotency-Key: k"
	if a := waiting.Backend("POST", "/notify", request, key); !strings.Contains(a.Body, `"unconfirmed"`) {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
	if a := g.Backend("POST", "/notify", request, key); a.Header.Get("Idempotency-Replay") == "" || !strings.Contains(a.Body, `"failedOpen":true`) {
		t.Errorf("%d %s", a.Status, a.Body)
	}
}
