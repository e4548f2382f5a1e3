package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

const confirmationIsOpen = `document.getElementById("confirm").open`

// awaitFailures waits until n failures are listed.
func awaitFailures(t *testing.T, g *gatewaytest.Gateway, n int) {
	t.Helper()
	await.True(t, fmt.Sprint(n, " failures"), func() bool {
		return strings.Contains(g.Admin("/channels.json").Body, fmt.Sprintf(`"listed":%d,`, n))
	})
}

func TestIntegrationOneActionResendsAllThatABrokenRelayRejected(t *testing.T) {
	t.Parallel()
	var users []string
	for i := range 200 {
		users = append(users, fmt.Sprint("customer-", i))
	}

	g, relay := rejectingRelay(t, redistest.Start(t), users...)
	relay.Apply(mailtest.Rule{}, "")
	rejected := len(relay.Lines("RCPT"))

	browser := startBrowser(t, g)
	url := behindLoginProxy(t, g) + "/failures"
	const question = "Resend 200 messages to 200 users?"
	open := func() *tab {
		p := browser.openAt(url)
		p.awaitShown("login", "needs an API key")
		p.submit("key", gatewaytest.Key)
		p.awaitRow("verdict", "200 failures are recorded")
		p.askToResendAll(question)
		return p
	}

	stale := open()
	p := open()
	p.picture("failures-confirm.png")
	p.run(`document.getElementById("cancel").click()`)

	p.askToResendAll(question)
	p.run(`document.getElementById("proceed").click()`)
	p.awaitRow("verdict", "200 have been sent since")
	p.await("nothing to resend", `document.getElementById("resend-all").disabled && !document.querySelector("#failures button")`)
	p.picture("failures-sent.png")

	stale.run(`document.getElementById("proceed").click()`)
	stale.awaitRow("list", "Nothing is left to resend")

	recipients := relay.Lines("RCPT")[rejected:]
	slices.Sort(recipients)
	distinct := len(slices.Compact(recipients))
	if sent := len(relay.Messages()); sent != 200 || distinct != 200 {
		t.Errorf("%d emails went to %d addresses", sent, distinct)
	}
}

func TestIntegrationASearchReachesTheFailuresThatTheListHasDropped(t *testing.T) {
	t.Parallel()

	var users []string
	for i := range 101 {
		users = append(users, fmt.Sprint("customer-", i))
	}

	g, relay := rejectingRelay(t, redistest.Start(t), users...)

	// These push the first failures out of the list, and need no resend.
	var others []string
	for i := range 1000 {
		others = append(others, fmt.Sprint("other-", i))
		g.Backend("PUT", "/users/"+others[i]+"/contact", fmt.Sprintf(`{"email":"other%d@example.com"}`, i))
	}

	g.PublishBody(`{"userIds":` + jsonText(others) + `,"kind":"flood","message":"Flood","fallback":{"after":1,"via":["email"]}}`)
	await.True(t, "all failures", func() bool { return len(relay.Lines("RCPT")) == 1101 })
	responds(t, g.Backend("POST", "/sending/discard", `{"workspace":null,"kind":"flood"}`), 200, "")
	relay.Apply(mailtest.Rule{}, "")

	p := startBrowser(t, g).openFocused(g.AdminURL + "/failures")
	p.submit("key", gatewaytest.Key)
	p.awaitShown("verdict", "There may be more")
	p.press("search")
	p.awaitShown("verdict", "The search has found 101 messages that had not been sent. It has reached the end.")
	p.lookAtAdmin("failures-search", "light", 1280)

	p.askToResendAll("Resend 101 messages to 101 users?")
	p.press("proceed")
	p.awaitShown("verdict", "101 are queued now")
	await.True(t, "the emails", func() bool { return len(relay.Messages()) == 101 })
}

func TestFailuresPageGroupsRepeatsAndResendsOneRow(t *testing.T) {
	t.Parallel()
	r := redistest.Start(t)
	g, relay := rejectingRelay(t, r, "customer-17")

	relay.Apply(mailtest.Rule{Verb: "RCPT", Reply: "552 5.2.2 Mailbox full"}, "")
	for i, n := range []struct{ user, kind, title string }{
		{"customer-42", "order.confirmed", "Order 1042 is confirmed"},
		{"customer-42", "order.shipped", "Order 1042 has shipped"},
		{"customer-58", "comment", "New comment on <Roadmap>"},
		{"customer-42", "order.delivered", "Order 1042 was delivered"},
	} {
		g.Backend("PUT", "/users/"+n.user+"/contact", `{"email":"`+n.user+`@example.com"}`)
		g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":%q,"kind":%q,"message":{"title":%q},"fallback":{"after":1,"via":["email"]}}`, n.user, n.kind, n.title))
		awaitFailures(t, g, i+2)
	}

	if timeline := g.Backend("GET", "/users/customer-42/timeline", "").Body; !strings.Contains(timeline, "make room. Then resend it") {
		t.Errorf("the advice is not about the full mailbox: %s", timeline)
	}

	p := startBrowser(t, g, chromedp.Flag("disable-lcd-text", true)).openAt(g.AdminURL + "/failures")
	p.awaitShown("login", "needs an API key")
	p.submit("key", supportKey)
	p.awaitRow("failures", "customer-42", "Order 1042 was delivered", "order.delivered", "and 2 more", "3 not sent")
	p.awaitRow("failures", "New comment on <Roadmap>")
	p.await("three rows", failureLinks+`.length === 3`)

	resendRow := func(user string) {
		p.await("an idle page", `document.getElementById("failures").ariaBusy !== "true"`)
		p.run(`document.querySelector("#failures button[aria-label$=` + user + `]").click()`)
	}

	resendRow("customer-17")
	p.awaitShown("question", "Try the address of customer-17 again?")
	p.run(`document.getElementById("proceed").click()`)
	p.awaitRow("failures", "customer-17", "Mailbox full", "not sent")
	p.awaitRow("verdict", "5 failures are recorded")

	relay.Apply(mailtest.Rule{}, "")
	resendRow("customer-42")
	p.awaitRow("failures", "customer-42", "3 sent since")
	if sent := len(relay.Messages()); sent != 3 {
		t.Errorf("%d emails were sent, want 3", sent)
	}

	g.Backend("PUT", "/users/customer-58/preferences", `{"channels":{"*":{"email":false}}}`)
	resendRow("customer-58")
	p.awaitRow("failures", "customer-58", "resend skipped")

	p.run(`document.querySelector("#failures summary").click()`)
	if *pictures != "" {
		p.screenshot("failures", 1280, 720)
	}
	p.do(chromedp.EmulateViewport(360, 1200))
	p.picture("failures-grouped-phone.png")

	p.run(`Object.assign(document.getElementById("text"), {value: "ROADMAP"}).dispatchEvent(new Event("input"))`)
	p.run(`document.getElementById("resend-all").click()`)
	p.awaitRow("confirm", "Resend 1 message to 1 user?")

	r.Kill()
	p.run(`document.getElementById("proceed").click()`)
	p.awaitRow("list", "Nothing was resent")
}

func TestUserPageShowsASuppressedAddress(t *testing.T) {
	t.Parallel()
	g, _ := rejectingRelay(t, redistest.Start(t), "ana")
	await.True(t, "the suppression", func() bool {
		return strings.Contains(g.Backend("GET", "/users/ana/contact", "").Body, `"bounced"`)
	})

	p := startBrowser(t, g).openAt(g.AdminURL + "/user?user=ana")
	p.awaitShown("login", "needs an API key")
	p.submit("key", gatewaytest.Key)

	p.awaitRow("contact", "Blocked since a bounce", "<b>no such user</b>")
	p.picture("user-suppressed.png")
}

// The page rewords the API's sentences, so this fails if one of them changes.
func TestUserPageHasNoDevelopersWords(t *testing.T) {
	t.Parallel()
	g, _ := rejectingRelay(t, redistest.Start(t), "ana")
	await.True(t, "the suppression", func() bool {
		return strings.Contains(g.Backend("GET", "/users/ana/contact", "").Body, `"bounced"`)
	})

	for _, userID := range []string{"bo", "cy"} {
		responds(t, g.Backend("PUT", "/users/"+userID+"/contact", `{"email":"`+userID+`@example.com"}`), 200, "")
		g.PublishBody(`{"userId":"` + userID + `","message":"Hi"}`)
	}
	g.PublishBody(`{"userId":"cy","message":"Hi","fallback":{"after":"1h","via":["email"]}}`)

	b := startBrowser(t, g)
	for userID, headline := range map[string]string{
		"ana": "the address is blocked for 30 days",
		"bo":  "No email was sent",
		"cy":  "Offline",
	} {
		p := b.openWithKey(g.AdminURL + "/user?user=" + userID)
		p.awaitRow("verdict", headline)
		p.run(`document.querySelectorAll(".subject").forEach((row) => row.click())`)
		p.picture("user-words-" + userID + ".png")

		text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](textOf("verdict")+" + "+textOf("notifications")))
		if err != nil {
			t.Fatal(err)
		}
		if word := regexp.MustCompile(`(?i)[^“]fallback|suppress|gateway|acknowledg|\back(s|ed)\b`).FindString(text); word != "" {
			t.Errorf("%s's page says %q: %s", userID, word, text)
		}
	}
}
