package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// brokenService rejects all messages until it is repaired.
type brokenService struct {
	channel, label string
	status         int // is a permanent failure on the channel

	repaired atomic.Bool
	isDown   atomic.Bool
	accepted atomic.Int64
}

func (s *brokenService) serve(w http.ResponseWriter, r *http.Request, usual http.HandlerFunc) {
	if s.isDown.Load() {
		http.Error(w, "back soon", http.StatusServiceUnavailable)
		return
	}
	if !s.repaired.Load() {
		http.Error(w, `{"reason":"BadWebPushRequest"}`, s.status)
		return
	}

	s.accepted.Add(1)
	usual(w, r)
}

func (s *brokenService) start(t *testing.T) (url string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.serve(w, r, func(http.ResponseWriter, *http.Request) {})
	}))
	t.Cleanup(server.Close)

	return server.URL
}

func (p *tab) awaitFailedCount(channel string, n int) {
	p.t.Helper()
	p.await(fmt.Sprint(n, " failed via ", channel), fmt.Sprintf(`document.getElementById("failed-%s")?.textContent === "%d"`, channel, n))
}

// askToResendAll opens the confirmation of "Resend all shown".
func (p *tab) askToResendAll(question string) {
	p.t.Helper()
	p.await("an idle page", `document.getElementById("failures").ariaBusy !== "true"`)
	p.run(`document.getElementById("resend-all").click()`)
	p.await("the confirmation", confirmationIsOpen)
	p.awaitRow("confirm", question)
}

// confirmTogether confirms the dialog of each page, and lets none post before all have read what is left to resend.
func confirmTogether(pages ...*tab) {
	for _, p := range pages {
		p.run(`{
			const usual = fetch;
			const released = new Promise((resolve) => { window.release = resolve; });
			window.isHeld = false;
			window.fetch = async (url, options) => {
				if (options?.method === "POST" && String(url).includes("resend")) {
					window.isHeld = true;
					await released;
				}
				return usual(url, options);
			};
			document.getElementById("proceed").click();
		}`)
		p.await("the first request", `isHeld`)
	}

	for _, p := range pages {
		p.run(`release()`)
	}
}

// queuedBy adds up the numbers of messages that some pages say they have queued.
func queuedBy(t *testing.T, pages ...*tab) (sum int) {
	t.Helper()

	for _, p := range pages {
		p.await("the result", `/Each row shows|rows below show|Nothing is left/.test(`+textOf("progress")+`)`)
		sum += evaluateInt(p, `Number(`+textOf("progress")+`.match(/^(?:Queued )?(\d+)/)?.[1] ?? 0)`)
	}

	return sum
}

func evaluateInt(p *tab, expression string) int {
	p.t.Helper()

	n, err := chromedp.Run(p.ctx, chromedp.Evaluate[int](expression))
	if err != nil {
		p.t.Fatal(err)
	}

	return n
}

// Two operators, each on another node, look at the failures of three channels, and resend them after the repair.
func TestIntegrationOperatorsSeeAndRepairFailingServices(t *testing.T) {
	t.Parallel()
	const secret = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"

	push := &brokenService{channel: "webpush", label: "Web Push", status: http.StatusBadRequest}
	webhook := &brokenService{channel: "webhook", label: "Webhooks", status: http.StatusRequestEntityTooLarge}
	sms := &brokenService{channel: "sms", label: "Text message", status: http.StatusUnprocessableEntity}
	services := []*brokenService{push, webhook, sms}

	pushService := pushtest.Start(t)
	pushService.Intercept(push.serve)

	channels := filepath.Join(t.TempDir(), "channels.json")
	write(t, channels, jsonText([]map[string]any{{"name": "sms", "label": sms.label, "everyone": true, "url": sms.start(t), "secret": secret}}))

	a, b, _ := twoNodes(t, "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_CHANNELS_FILE="+channels,
		"HERALD_WEBHOOK_URL="+webhook.start(t), "HERALD_WEBHOOK_SECRET="+secret, "HERALD_WEBHOOK_EVENTS=notification.unacked")

	users := []string{"alice", "bob", "carol"}
	for _, user := range users {
		a.Do("POST", "/push/subscriptions", pushService.Subscribe().Subscription, bearer(user))
	}
	responds(t, a.Backend("POST", "/notify", `{"userIds":`+jsonText(users)+`,"kind":"order","message":{"title":"Order 17 has shipped"},
		"fallback":{"after":"1s","via":["webpush","webhook","sms"]}}`), 200, "")

	browser := startBrowser(t, a)
	dashboard := browser.openFocused(b.AdminURL + "/")
	for _, s := range services {
		dashboard.awaitFailedCount(s.channel, len(users))
		dashboard.awaitRow("channels", s.label, fmt.Sprint(s.status))
	}
	dashboard.picture("services-dashboard-failing.png")

	timeline := browser.openWithKey(a.AdminURL + "/user?user=bob")
	timeline.await("the failure as the headline", `document.querySelector("#verdict p")?.textContent.includes("failed via")`)
	timeline.openRows()
	for _, s := range services {
		timeline.awaitRow("notifications", s.label+": failed.", fmt.Sprint(s.status))
	}
	timeline.picture("services-user-failing.png")

	first, second := browser.openWithKey(a.AdminURL+"/failures"), browser.openWithKey(b.AdminURL+"/failures")
	for _, s := range services {
		second.awaitRow("failures", "bob", "Order 17 has shipped", s.label, fmt.Sprint(s.status), "not sent")
		s.repaired.Store(true)
	}
	second.await("each status once", `!`+textOf("failures")+`.includes("400 400")`)
	second.picture("services-failures.png")

	for _, p := range []*tab{first, second} {
		p.awaitRow("verdict", "9 messages are still not sent", "9 failures are recorded")
		p.askToResendAll("Resend 9 messages to 3 users?")
	}
	confirmTogether(first, second)

	if n := queuedBy(t, first, second); n != 9 {
		t.Errorf("the pages say that they have queued %d messages", n)
	}
	for _, p := range []*tab{first, second} {
		p.awaitRow("verdict", "9 have been sent since")
		p.await("nothing to resend", `document.getElementById("resend-all").disabled && !`+textOf("verdict")+`.includes("not sent")`)
	}
	second.picture("services-failures-sent.png")

	dashboard = browser.openFocused(a.AdminURL + "/")
	timeline = browser.openWithKey(b.AdminURL + "/user?user=carol")
	timeline.awaitRow("notifications", "Order 17 has shipped")
	timeline.openRows()

	for _, s := range services {
		dashboard.awaitFailedCount(s.channel, 0)
		timeline.awaitRow("notifications", s.label+": sent.", "A resend was requested")

		if n := s.accepted.Load(); n != int64(len(users)) {
			t.Errorf("%s has got %d messages for %d users", s.label, n, len(users))
		}
	}
	timeline.awaitRow("history", "was resent via Text message")
	dashboard.await("no alarm", `!/failing|have failed/.test(`+textOf("verdict")+` + `+textOf("channels")+`)`)
	dashboard.picture("services-dashboard-repaired.png")

	// An outage is no failure: the messages wait.
	for _, s := range services {
		s.isDown.Store(true)
	}
	a.PublishBody(`{"userId":"carol","message":"Order 18","fallback":{"after":"1s","via":["webpush","webhook","sms"]}}`)

	for _, s := range services {
		dashboard.awaitRow("channels", s.label, "503")
		dashboard.await("a waiting message", `/^1/.test(`+waitingCell(s.channel)+`)`)
		dashboard.awaitFailedCount(s.channel, 0)
	}
	dashboard.picture("services-dashboard-outage.png")

	timeline = browser.openWithKey(b.AdminURL + "/user?user=carol")
	timeline.awaitRow("notifications", "Order 18")
	timeline.openRows()
	for _, s := range services {
		timeline.awaitRow("notifications", s.label+": pending.")
	}
	timeline.picture("services-user-outage.png")
}

func TestIntegrationEmailsToBlockedAddressesAreListedAndResent(t *testing.T) {
	t.Parallel()
	users := []string{"ana", "bo"}
	g, relay := rejectingRelay(t, redistest.Start(t), users...)

	for _, user := range users {
		await.True(t, "the suppression", func() bool {
			return strings.Contains(g.Backend("GET", "/users/"+user+"/contact", "").Body, `"bounced"`)
		})
	}
	g.Backend("POST", "/notify", `{"userIds":["ana","bo"],"message":"Your invoice","fallback":{"after":1,"via":["email"]}}`)
	g.Backend("POST", "/notify", `{"userId":"ana","message":"Your receipt","inbox":false}`)

	browser := startBrowser(t, g)
	dashboard := browser.openFocused(g.AdminURL + "/")
	dashboard.awaitRow("channels", "Email", "3 more skipped after bounces")
	dashboard.awaitFailedCount("email", 2)
	dashboard.picture("blocked-dashboard.png")

	p := browser.openAt(g.AdminURL + "/failures?channel=email")
	p.awaitShown("login", "needs an API key")
	p.submit("key", supportKey)
	p.awaitRow("verdict", "5 messages are still not sent", "2 failures are recorded", "3 more emails were skipped")
	p.awaitRow("failures", "bo", "Your invoice", "skipped", "the address was blocked", "not sent")
	p.lookAtAdmin("blocked", "light", 1280)
	p.lookAtAdmin("blocked-phone", "dark", 360)

	relay.Apply(mailtest.Rule{}, "")
	p.askToResendAll("Resend 5 messages to 2 users?")
	p.run(`document.getElementById("proceed").click()`)
	p.awaitRow("verdict", "5 have been sent since")

	dashboard = browser.openFocused(g.AdminURL + "/")
	dashboard.awaitFailedCount("email", 0)
	dashboard.await("no skipped emails", `!`+textOf("channels")+`.includes("skipped")`)

	if n := len(relay.Messages()); n != 5 {
		t.Errorf("%d emails were sent, want 5", n)
	}
}

func TestIntegrationUserPageResendsADiscardedFloodOnlyOnRequest(t *testing.T) {
	t.Parallel()
	g, relay := rejectingRelay(t, redistest.Start(t), "ana")
	relay.Apply(mailtest.Rule{}, "")
	g.Backend("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	const flood = 25
	gatewaytest.WhilePaused(t, g, func() {
		for range flood {
			g.PublishBody(`{"userId":"ana","kind":"loop","message":"Flood","fallback":{"after":1,"via":["email"]}}`)
		}
		responds(t, g.Backend("POST", "/sending/discard", `{"workspace":null,"kind":"loop"}`), 200, "")
	})
	await.True(t, "the discard", func() bool {
		return strings.Count(g.Backend("GET", "/users/ana/timeline?limit=50", "").Body, `"reason":"discarded"`) >= flood
	})

	browser := startBrowser(t, g)
	open := func() *tab {
		p := browser.openFocused(g.AdminURL + "/user?user=ana")
		p.awaitShown("login", "needs an API key")
		p.submit("key", supportKey)

		return p
	}
	first, second := open(), open()

	first.press("resend-missed")
	first.awaitShown("plan", "This sends 1 email,")
	first.await("no flood", `!document.getElementById("include-discarded").checked && !`+textOf("plan")+`.includes("Flood")`)
	first.lookAtAdmin("discarded", "light", 1100)
	first.press("proceed")
	first.awaitShown("progress", "1 email was queued")

	for _, p := range []*tab{first, second} {
		p.press("resend-missed")
		p.awaitShown("plan", "Nothing has failed")
		p.press("proceed")
		p.await("the focus on the checkbox", confirmationIsOpen+` && document.activeElement.id === "include-discarded"`)
		p.press("include-discarded")
		p.awaitShown("plan", "This sends 20 emails,")
	}
	confirmTogether(first, second)

	if n := queuedBy(t, first, second); n != 20 {
		t.Errorf("the pages say that they have queued %d emails", n)
	}
	await.True(t, "the emails", func() bool { return len(relay.Messages()) == 21 })
}
