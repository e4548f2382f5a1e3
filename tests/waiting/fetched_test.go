package waiting

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/tests/model/site"
)

// failingApp has muted offers for everybody. While it is down, it fails for ana.
type failingApp struct {
	down  atomic.Bool
	asked atomic.Int64 // for ana
}

func (a *failingApp) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/ana" {
		a.asked.Add(1)
	}

	if r.URL.Path == "/ana" && a.down.Load() {
		w.WriteHeader(http.StatusBadGateway)
		return
	}

	_, _ = io.WriteString(w, `{"muted":["offer"]}`)
}

func startWithHandler(t *testing.T, handler http.Handler, timeout string, o site.Options) deployment {
	t.Helper()

	app := httptest.NewServer(handler)
	t.Cleanup(app.Close)

	o.Env = append(o.Env, "HERALD_RECIPIENTS_URL="+app.URL+"/{userId}", "HERALD_RECIPIENTS_TIMEOUT="+timeout)

	return start(t, o)
}

func startWithFailingApp(t *testing.T, o site.Options) (deployment, *failingApp) {
	t.Helper()

	app := &failingApp{}
	app.down.Store(true)

	return startWithHandler(t, app, "10s", o), app
}

// expectChannels fails unless the messages so far have gone to these channels, in any order.
func (d deployment) expectChannels(want ...string) {
	d.t.Helper()

	var got []string
	for _, m := range d.Received() {
		got = append(got, m.Channel)
	}

	slices.Sort(got)
	slices.Sort(want)

	if !slices.Equal(got, want) {
		d.t.Fatalf("got messages via %q, want %q", got, want)
	}
}

func (d deployment) healthBlamesTheApp() bool {
	health := string(d.call("GET", "/health", "").Body)

	return strings.Contains(health, "HERALD_RECIPIENTS_URL") && strings.Contains(health, "502")
}

func TestMessagesWaitWhileTheAppDoesNotReturnPreferences(t *testing.T) {
	t.Parallel()

	d, app := startWithFailingApp(t, site.Options{SMS: true})
	d.AddBrowser("ana")
	d.AddPhone("ana")
	d.prefer(`{"linked":{"sms":{}}}`)

	const everywhere = `"fallback":{"after":1,"unless":"read","via":["email","webpush","mobile","sms","webhook"]}`
	d.notify(`"kind":"offer","message":"An offer"`, everywhere)
	id := d.notify(`"kind":"comment","message":"A comment"`, everywhere)
	d.pass(time.Minute)
	d.expectChannels("webhook", "webhook")

	for _, channel := range []string{"email", "webpush", "mobile", "sms"} {
		if got := d.stepOf(id, channel); got.State != "pending" || !strings.Contains(got.Detail, "HERALD_RECIPIENTS_URL") {
			t.Errorf("the timeline says about %s: %+v", channel, got)
		}
	}

	if got := d.emailSummary(); !strings.Contains(got, "does not return the user's preferences") {
		t.Errorf("the timeline's summary says %q", got)
	}

	if !d.healthBlamesTheApp() {
		t.Error("/health does not say why messages wait")
	}

	app.down.Store(false)
	d.pass(2 * time.Minute)
	d.expectChannels("webhook", "webhook", "email", "webpush", "mobile", "sms")
	d.expectText(d.emails()[0], "A comment")

	if d.healthBlamesTheApp() {
		t.Error("/health still blames the app")
	}
}

func TestAWebhookDigestDoesNotWaitForPreferences(t *testing.T) {
	t.Parallel()

	d, _ := startWithFailingApp(t, site.Options{})

	d.notify(`"kind":"comment","message":"A comment"`, `"fallback":{"after":1,"via":["webhook"],"digest":30}`)
	d.pass(time.Minute)
	d.pass(time.Minute)
	d.expectChannels("webhook")
}

func TestUrgentAndLockedMessagesAndOtherUsersDoNotWaitForPreferences(t *testing.T) {
	t.Parallel()

	d, app := startWithFailingApp(t, site.Options{KindsFile: `[{"kind":"security","label":"Security","locked":true}]`})
	d.call("PUT", "/users/bo/contact", `{"email":"bo@example.com"}`)

	const inDigest = `"fallback":{"after":1,"unless":"read","via":["email"],"digest":30}`
	d.notify(`"kind":"offer","message":"An offer"`, inDigest)
	d.notify(`"kind":"comment","message":"A comment"`, inDigest)
	d.notify(`"kind":"alarm","urgency":"high","message":"An alarm"`, inDigest)
	d.notify(`"kind":"security","message":"A new login"`, byEmail)
	d.call("POST", "/notify", `{"userId":"bo","message":"For Bo",`+byEmail+`}`)
	d.pass(time.Minute)
	d.expectEmails(3)

	app.down.Store(false)
	d.pass(2 * time.Minute)
	d.expectText(d.expectEmails(4)[3], "A comment")

	for _, m := range d.emails() {
		if strings.Contains(m.Plain, "An offer") {
			t.Errorf("a muted notification was emailed:\n%s", m.Plain)
		}
	}
}

func TestAWebhooksDigestDoesNotWaitForPreferences(t *testing.T) {
	t.Parallel()

	d, _ := startWithFailingApp(t, site.Options{})
	d.notify(`"message":"A comment"`, `"fallback":{"after":1,"unless":"read","via":["webhook"],"digest":30}`)
	d.pass(time.Minute)
	d.expectChannels("webhook")
}

func TestALockedMessageFollowsQuietHoursWhileTheAppIsDown(t *testing.T) {
	t.Parallel()

	d, _ := startWithFailingApp(t, site.Options{KindsFile: `[{"kind":"security","label":"Security","locked":true}]`})
	d.prefer(`{"quietHours":{"from":"11:00","to":"13:00","timezone":"UTC"}}`)
	d.notify(`"kind":"offer","message":"An offer"`, byEmail)
	d.notify(`"kind":"security","message":"A new login"`, byEmail)
	d.pass(50 * time.Minute)
	d.expectEmails(0)

	d.pass(15 * time.Minute)
	d.expectText(d.expectEmails(1)[0], "A new login")
}

func TestTheAppIsAskedWithBackoffAndOnceForAllOfAUsersMessages(t *testing.T) {
	t.Parallel()

	d, app := startWithFailingApp(t, site.Options{})
	for range 20 {
		d.notify(`"message":"A comment"`, byEmail)
	}

	d.pass(2 * time.Second)
	app.asked.Store(0)

	for range 24 {
		d.pass(10 * time.Second)
	}

	if n := app.asked.Load(); n < 3 || n > 12 {
		t.Errorf("the app was asked %d times in four minutes", n)
	}

	app.down.Store(false)
	d.call("DELETE", "/users/ana/preferences/cache", "")
	d.pass(5 * time.Second)
	d.expectEmails(20)
}

func TestAMessageIsGivenUpIfTheAppNeverReturnsPreferences(t *testing.T) {
	for period, wait := range map[string]time.Duration{"1h": 2 * time.Hour, "30d": 7*day + time.Hour} {
		t.Run(period, func(t *testing.T) {
			t.Parallel()

			d, _ := startWithFailingApp(t, retention(period))
			single := d.notify(`"message":"A comment"`, byEmail)
			d.pass(time.Minute)
			listed := d.notify(`"message":"A like"`, `"fallback":{"after":1,"unless":"read","via":["email"],"digest":30}`)

			d.pass(wait)
			d.expectEmails(0)
			d.expectGivenUp("email", single, listed)
		})
	}
}

func TestAnAppThatIsSlowerThanTheTimeoutLosesNothing(t *testing.T) {
	t.Parallel()

	slow := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(4 * time.Second):
			w.WriteHeader(http.StatusNotFound)
		case <-r.Context().Done():
		}
	})

	d := startWithHandler(t, slow, "100ms", site.Options{Env: []string{"HERALD_RECIPIENTS_TTL=1s"}})
	id := d.notify(`"message":"A comment"`, byEmail)

	await.True(t, "the email to wait", func() bool { return d.emailStep(id).Reason == "no_preferences" })
	await.True(t, "the email", func() bool { return len(d.emails()) == 1 })
}
