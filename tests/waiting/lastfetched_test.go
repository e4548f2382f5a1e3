package waiting

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/tests/model/site"
)

const (
	securityIsLocked = `[{"kind":"security","label":"Security","locked":true}]`
	cacheExpiry      = 5 * time.Minute // until the app is asked again
)

// changingApp responds with the handler that was set last.
type changingApp struct {
	handler atomic.Pointer[http.HandlerFunc]
}

func (a *changingApp) ServeHTTP(w http.ResponseWriter, r *http.Request) { (*a.handler.Load())(w, r) }

func (a *changingApp) set(h http.HandlerFunc) { a.handler.Store(&h) }

func (a *changingApp) respond(status int, body string) {
	a.set(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	})
}

// startAfterFetch returns a deployment whose app has returned ana's preferences some minutes ago, and is down now.
func startAfterFetch(t *testing.T, preferences, timeout string, o site.Options) (deployment, *changingApp) {
	t.Helper()

	app := &changingApp{}
	app.respond(http.StatusOK, preferences)

	d := startWithHandler(t, app, timeout, o)
	await.True(t, "the first fetch", func() bool { return !strings.Contains(d.publishResult(`"kind":"first"`), "failedOpen") })

	app.respond(http.StatusBadGateway, "")
	d.pass(cacheExpiry)

	return d, app
}

// publishResult sends ana a notification, and returns the response.
func (d deployment) publishResult(fields string) string {
	d.t.Helper()

	return string(d.call("POST", "/notify", `{"userId":"ana","message":"Hello",`+fields+`}`).Body)
}

func (d deployment) expectResult(fields, want string) {
	d.t.Helper()

	got := d.publishResult(fields)
	if !strings.Contains(got, want) || (want != "failedOpen" && strings.Contains(got, "failedOpen")) {
		d.t.Errorf("%s: got %s, want %s", fields, got, want)
	}
}

func TestTheLastFetchedMuteAppliesHoweverTheAppFails(t *testing.T) {
	t.Parallel()

	d, app := startAfterFetch(t, `{"muted":["offer"]}`, "200ms", site.Options{Nodes: 2})
	d.Restart()

	hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	for _, fail := range []func(){
		func() { app.respond(http.StatusInternalServerError, "") },
		func() { app.respond(http.StatusUnauthorized, "") },
		func() { app.respond(http.StatusOK, "<html>") },
		func() { app.set(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }) },
		func() { app.set(hang) },
	} {
		fail()
		d.expectResult(`"kind":"offer"`, `"skipped":"muted"`)
		d.expectResult(`"kind":"offer","workspace":"acme","urgency":"high"`, `"skipped":"muted"`)
		d.expectResult(`"kind":"comment"`, `"id"`)
	}
}

func TestTheLastFetchedPreferencesLastSevenDays(t *testing.T) {
	t.Parallel()

	d, _ := startAfterFetch(t, `{"muted":["offer"]}`, "10s", site.Options{})

	d.pass(7*day - time.Hour)
	d.expectResult(`"kind":"offer"`, `"skipped":"muted"`)

	d.pass(time.Hour)
	d.expectResult(`"kind":"offer"`, "failedOpen")
}

func TestTheLastFetchedPreferencesAreExportedUntilTheyAreForgotten(t *testing.T) {
	t.Parallel()

	d, app := startAfterFetch(t, `{"muted":["offer"]}`, "10s", site.Options{})
	isExported := func() bool {
		return strings.Contains(string(d.call("GET", "/users/ana/export", "").Body), "fetchedPreferences")
	}

	for _, path := range []string{"/users/ana/preferences/cache", "/users/ana"} {
		app.respond(http.StatusOK, `{"muted":["offer"]}`)
		d.expectResult(`"kind":"offer"`, `"skipped":"muted"`)
		app.respond(http.StatusBadGateway, "")
		d.pass(cacheExpiry)

		if !isExported() {
			t.Error("the export lacks the fetched preferences")
		}

		d.call("DELETE", path, "")
		d.expectResult(`"kind":"comment"`, "failedOpen")

		if isExported() {
			t.Errorf("after DELETE %s, the export still has the preferences", path)
		}
	}
}

func TestANodeWithoutTheAppsURLErasesFetchedPreferences(t *testing.T) {
	t.Parallel()

	const key = "cache:recipients:ana"

	d := start(t, site.Options{})
	d.Redis().Set(t.Context(), key, `1,1,1;v{"muted":["offer"]}`, day)
	d.call("DELETE", "/users/ana", "")

	if d.Redis().Exists(t.Context(), key).Val() != 0 {
		t.Error("the erasure has left the preferences")
	}
}

func TestALaterResponseReplacesTheLastFetchedPreferences(t *testing.T) {
	t.Parallel()

	d, app := startAfterFetch(t, `{"muted":["offer"]}`, "10s", site.Options{})

	app.respond(http.StatusNotFound, "")
	d.expectResult(`"kind":"offer"`, `"id"`)

	app.respond(http.StatusBadGateway, "")
	d.pass(cacheExpiry)
	d.expectResult(`"kind":"offer"`, `"id"`)
}

func TestOnlyMessagesThatCannotWaitFollowTheLastFetchedMutes(t *testing.T) {
	t.Parallel()

	d, app := startAfterFetch(t, `{}`, "10s", site.Options{KindsFile: securityIsLocked})

	const later = `"fallback":{"after":900,"unless":"read","via":["email","webhook"]}`
	ordinary := d.notify(`"kind":"offer","message":"An offer"`, later)
	urgent := d.notify(`"kind":"offer","urgency":"high","message":"A last offer"`, later)
	locked := d.notify(`"kind":"security","message":"A new login"`, later)
	d.notify(`"kind":"alarm","urgency":"high","message":"An alarm"`, later)

	app.respond(http.StatusOK, `{"muted":["offer","security"]}`)
	d.expectResult(`"kind":"offer"`, `"skipped":"muted"`)
	app.respond(http.StatusBadGateway, "")
	d.pass(cacheExpiry)

	for id, want := range map[string]bool{ordinary: false, urgent: true, locked: true} {
		if got := d.emailStep(id); strings.Contains(got.Detail, "will be skipped") != want {
			t.Errorf("the forecast says: %+v", got)
		}
	}

	d.pass(15 * time.Minute)
	d.expectChannels("email", "webhook")
	d.expectText(d.emails()[0], "An alarm")

	for id, want := range map[string]string{ordinary: "no_preferences", urgent: "muted", locked: "muted"} {
		if got := d.emailStep(id); got.Reason != want {
			t.Errorf("got %+v, want %s", got, want)
		}
	}

	app.respond(http.StatusNoContent, "")
	d.pass(10 * time.Minute)
	d.expectText(d.expectEmails(2)[1], "An offer")
}

func TestALockedMessageWaitsForTheEndOfTheLastFetchedQuietHours(t *testing.T) {
	t.Parallel()

	const quiet = `{"quietHours":{"from":"11:00","to":"13:00","timezone":"UTC"}}`
	d, _ := startAfterFetch(t, quiet, "10s", site.Options{KindsFile: securityIsLocked})

	const inDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":30}`
	locked := d.notify(`"kind":"security","message":"A new login"`, inDigest)
	ordinary := d.notify(`"kind":"comment","message":"A comment"`, inDigest)

	d.pass(2 * time.Minute)
	d.pass(45 * time.Minute)
	d.expectEmails(0)
	d.expectForecast(locked, sunday.Add(time.Hour), "quiet hours")

	if got := d.emailStep(ordinary); got.Reason != "no_preferences" {
		t.Errorf("the timeline says: %+v", got)
	}

	d.pass(10 * time.Minute)
	d.expectText(d.expectEmails(1)[0], "A new login")
}
