package e2e

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// rejectingRelay starts a gateway whose mail server has rejected a message to each user.
func rejectingRelay(t *testing.T, r *redistest.Server, users ...string) (*gatewaytest.Gateway, *mailtest.Mock) {
	t.Helper()
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 <{to}>: <b>no such user</b>"}, "")
	g := gatewaytest.Start(t, gatewaytest.Settings(r.URL(), "HERALD_SMTP_URL=smtp://"+mock.Addr, "HERALD_EMAIL_FROM=notify@example.com",
		"HERALD_PUBLIC_URL=https://notify.example.com", "HERALD_JWT_BACKENDS=*", supportKeys)...)
	for i, user := range users {
		g.Backend("PUT", "/users/"+url.PathEscape(user)+"/contact", fmt.Sprintf(`{"email":"private%d@example.com"}`, i))
	}
	g.Backend("POST", "/notify", `{"userIds":`+jsonText(users)+`,"message":"Your export is ready","fallback":{"after":1,"via":["email"]}}`)
	awaitFailures(t, g, len(users))

	return g, mock
}

const failureLinks = `[...document.querySelectorAll("#failures th a")]`

// TestFailuresPage follows the dashboard's number to the users who were missed, behind a login proxy.
func TestFailuresPage(t *testing.T) {
	t.Parallel()
	const odd = "<img src=x> a&b=c#d"
	users := []string{odd, strings.Repeat("long", 32)}
	for i := range 53 {
		users = append(users, fmt.Sprint("customer-", i))
	}
	r := redistest.Start(t)
	g, _ := rejectingRelay(t, r, users...)
	admin, browser := behindLoginProxy(t, g), startBrowser(t, g)

	p := browser.openAt(admin + "/")
	p.awaitRow("channels", "Email", "failing", "All recent messages have failed.", "no such user")
	p.await("a failing channel", `document.querySelector("[data-channel=email] .level").dataset.level === "bad" && `+textOf("failed-email")+` === "55"`)
	p.awaitRow("verdict", "Email failing, all recent messages have failed")
	p.await("the link", `document.getElementById("failed-email").href.endsWith("/ops/herald/failures?channel=email")`)
	p.picture("dashboard-failing.png")

	const noUsers = `!document.documentElement.outerHTML.includes("customer-")`
	p = browser.openAt(admin + "/failures?channel=email")
	p.awaitShown("login", "needs an API key")
	p.picture("failures-no-key.png")
	p.submit("key", "not-the-key-of-anybody")
	p.awaitRow("unlock", "The key was rejected")
	p.await("no users", noUsers)
	p.submit("key", gatewaytest.Key)
	p.awaitRow("verdict", "55 failures are recorded")
	p.await("each user once", `new Set(`+failureLinks+`.map((a) => a.href)).size === 55`)
	p.awaitRow("failures", odd, "Email", "rejected", "550 5.1.1 <***@example.com>: <b>no such user</b>")
	p.await("addresses below the proxy's path", linksStayBelow)
	p.picture("failures.png")
	p.do(chromedp.EmulateViewport(320, 900))
	p.await("no scrolling sideways", `document.documentElement.scrollWidth <= 320`)
	p.picture("failures-phone.png")

	query, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](failureLinks+`.find((a) => a.textContent === `+jsonText(odd)+`).search`))
	if err != nil {
		t.Fatal(err)
	}
	if a := g.Admin("/explain.json" + query); !strings.Contains(query, "notification=") || !strings.Contains(a.Body, `"reason":"rejected"`) {
		t.Errorf("the link %s leads to %s", query, a.Body)
	}

	p.submit("channel", "mobile")
	p.awaitRow("verdict", "No failures are recorded for Mobile push.")
	p.picture("failures-empty.png")
	p.submit("channel", "")
	p.awaitRow("verdict", "55 failures are recorded on all channels.")
	p.forgetKey()
	p.await("that the key is forgotten", noUsers)
	p.awaitShown("login", "needs an API key")
	r.Kill()
	p.submit("key", gatewaytest.Key)
	p.awaitRow("verdict", "Redis is unavailable")
	p.picture("failures-broken.png")
}
