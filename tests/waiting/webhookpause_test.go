package waiting

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/tests/model/site"
)

const byWebhook = `"fallback":{"after":1,"unless":"read","via":["webhook"]}`

// endpoint records the message of each fallback that it accepts, and the type of every other event.
type endpoint struct {
	rejectsFallbacks atomic.Bool

	mu     sync.Mutex
	events []string
}

func (e *endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var event struct {
		Type string
		Data struct{ Notification struct{ Message any } }
	}
	_ = json.NewDecoder(r.Body).Decode(&event)

	name := event.Type
	if name == "notification.unacked" {
		name = fmt.Sprint(event.Data.Notification.Message)

		if e.rejectsFallbacks.Load() {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.events = append(e.events, name)
}

func (e *endpoint) expect(t *testing.T, want ...string) {
	t.Helper()

	var got []string
	await.True(t, "the webhooks", func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		got = slices.Clone(e.events)

		return len(got) >= len(want)
	})

	if !slices.Equal(got, want) {
		t.Fatalf("got the webhooks %q, want %q", got, want)
	}
}

func startWithEndpoint(t *testing.T, o site.Options) (deployment, *endpoint) {
	t.Helper()

	e := &endpoint{}
	server := httptest.NewServer(e)
	t.Cleanup(server.Close)

	o.Env = append(o.Env, "HERALD_WEBHOOK_URL="+server.URL, "HERALD_WEBHOOK_EVENTS=notification.unacked,notification.action")

	return start(t, o), e
}

func (d deployment) asAna(path, body string) {
	d.t.Helper()

	response := d.User("ana", "POST", path, body)
	if response.Status != http.StatusOK {
		d.t.Fatalf("%s: %d %s", path, response.Status, response.Body)
	}
}

func (d deployment) clickButton() {
	d.t.Helper()

	id := d.notify(`"message":{"title":"Join?","actions":[{"id":"yes","label":"Yes"}]}`)
	d.asAna("/inbox/action", `{"id":`+id+`,"action":"yes"}`)
}

func (d deployment) expectWebhookStep(id, state, reason string) {
	d.t.Helper()

	if got := d.stepOf(id, "webhook"); got.State != state || got.Reason != reason {
		d.t.Errorf("got %+v, want %s and %s", got, state, reason)
	}
}

func (d deployment) awaitWaitingWebhooks(want int) {
	d.t.Helper()

	await.True(d.t, fmt.Sprint("GET /sending to count ", want, " webhooks"), func() bool {
		var sending struct {
			Channels map[string]struct{ Waiting int }
		}
		d.call("GET", "/sending", "").Decode(d.t, &sending)

		return sending.Channels["webhook"].Waiting == want
	})
}

func TestThePauseHoldsWebhookFallbacksAndChecksThemAgain(t *testing.T) {
	t.Parallel()

	d, e := startWithEndpoint(t, site.Options{})
	d.Hold()

	read := d.notify(`"kind":"order","message":"read"`, byWebhook)
	kept := d.notify(`"kind":"order","message":"kept"`, byWebhook)
	recalled := d.notify(`"kind":"order","message":"recalled"`, byWebhook)
	flood := d.notify(`"kind":"import","message":"flood"`, byWebhook)
	d.notify(`"kind":"import","message":"flood in a digest","fallback":{"after":1,"via":["webhook"],"digest":30}`)
	d.pass(time.Minute)
	d.pass(time.Minute)

	d.clickButton()
	e.expect(t, "notification.action")
	d.expectWebhookStep(kept, "pending", "paused")

	d.awaitWaitingWebhooks(5)

	var sending struct{ Recent []struct{ Kind string } }
	d.call("GET", "/sending", "").Decode(t, &sending)

	if len(sending.Recent) != 2 {
		t.Errorf("GET /sending shows %+v", sending)
	}

	d.asAna("/inbox/read", `{"upTo":`+read+`}`)
	d.call("DELETE", "/users/ana/notifications/"+recalled, "")
	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"import"}`)
	d.expectWebhookStep(flood, "skipped", "discarded")

	d.Release()
	d.pass(time.Minute)
	e.expect(t, "notification.action", "kept")
	d.expectWebhookStep(flood, "skipped", "discarded")
}

func TestWhatIsRecalledFromAHeldWebhookDigestIsNotReportedAsSent(t *testing.T) {
	t.Parallel()

	d, e := startWithEndpoint(t, site.Options{})
	d.Hold()

	const inDigest = `"fallback":{"after":1,"unless":"read","via":["webhook"],"digest":30}`
	d.notify(`"message":"kept"`, inDigest)
	recalled := d.notify(`"message":"recalled"`, inDigest)
	d.pass(10 * time.Second)
	d.pass(time.Minute)
	d.call("DELETE", "/users/ana/notifications/"+recalled, "")

	d.Release()
	d.pass(time.Second)
	e.expect(t, "kept")

	if got := d.stepOf(recalled, "webhook"); got.State == "sent" {
		t.Errorf("the timeline says: %+v", got)
	}
}

func TestThePauseHoldsWebhookFallbacksThatAreBeingRetried(t *testing.T) {
	t.Parallel()

	d, e := startWithEndpoint(t, site.Options{})
	e.rejectsFallbacks.Store(true)

	first := d.notify(`"kind":"order","message":"first"`, byWebhook)
	flood := d.notify(`"kind":"import","message":"flood"`, byWebhook)
	d.notify(`"kind":"order","message":"second"`, byWebhook)
	d.pass(2 * time.Second)

	d.Hold()
	d.awaitWaitingWebhooks(3)

	e.rejectsFallbacks.Store(false)
	d.clickButton()
	d.notify(`"kind":"order","message":"third"`, byWebhook)
	d.pass(site.RetryWithin)
	e.expect(t, "notification.action")
	d.awaitWaitingWebhooks(4)

	if got := d.stepOf(first, "webhook"); got.State != "pending" || !strings.Contains(got.Detail, "has paused sending") {
		t.Errorf("the timeline says: %+v", got)
	}

	d.call("POST", "/sending/discard", `{"workspace":null,"kind":"import"}`)

	// The first fallback fails again after the resume, and the later ones must stay behind it.
	e.rejectsFallbacks.Store(true)
	d.Release()
	d.pass(2 * time.Second)

	e.rejectsFallbacks.Store(false)
	d.pass(site.RetryWithin)
	e.expect(t, "notification.action", "first", "second", "third")
	d.awaitWaitingWebhooks(0)
	d.expectWebhookStep(flood, "skipped", "discarded")
}

func TestAUsersWebhookFallbacksKeepTheirOrderAcrossThePause(t *testing.T) {
	t.Parallel()

	d, e := startWithEndpoint(t, site.Options{Nodes: 2})
	d.Hold()
	d.Restart()

	var want []string
	publishBatch := func() {
		var batch []string
		for i := range 60 {
			want = append(want, fmt.Sprint("event ", len(want)))
			batch = append(batch, fmt.Sprintf(`{"userId":"ana","kind":"kind%d","urgency":%q,"message":%q,%s}`,
				i%4, []string{"low", "normal", "high"}[i%3], want[len(want)-1], byWebhook))
		}

		d.call("POST", "/notify/batch", `{"notifications":[`+strings.Join(batch, ",")+`]}`)
	}

	publishBatch()
	d.pass(time.Minute)
	e.expect(t)

	publishBatch() // it becomes due while the first batch leaves the queue
	d.Release()
	d.pass(time.Minute)
	e.expect(t, want...)

	publishBatch()
	d.pass(time.Minute)
	e.expect(t, want...)
}
