package e2e

import (
	"strings"
	"testing"

	"herald/internal/testing/await"
)

func TestIntegrationOnlyTheBrowsersOwnCookieProvesALogout(t *testing.T) {
	t.Parallel()

	for _, transport := range loginTransports {
		t.Run(transport, func(t *testing.T) {
			t.Parallel()
			app := startWhoAmI(t)
			b, url := startLoginSite(t, transport, app.setting, "HERALD_AUTH_TTL=1s")
			b.g.Publish("ana", `"for Ana"`)

			app.set("app=old", "ana")
			b.openAt(url + "/blank").run(`document.cookie = "app=old"`)
			p := b.openAt(url)
			p.await("Ana's inbox", showsAnasInbox)

			// The page's first requests end its first polls. The gateway has a copy only of a poll that waits.
			app.awaitCalls(t, "Cookie: app=old", 3)
			app.set("app=new", "ana")
			p.run(`document.cookie = "app=new"`)
			app.set("app=old", "")
			p.await("a new connection without a clear", `opens > 1 && clears.length === 0 && `+showsAnasInbox)

			app.awaitCalls(t, "Cookie: app=new", 3)
			app.set("app=new", "")
			p.await("the logout", `herald.state === "closed" && clears.at(-1) === "ana out" && `+inboxTexts+` === ""`)
		})
	}
}

func TestIntegrationPageRenewsPushAfterARejectedCopyOfItsCookie(t *testing.T) {
	t.Parallel()
	app := startWhoAmI(t)
	c := newSharedComputer(t, app.setting, "HERALD_AUTH_TTL=1s")

	app.set("app=old", "ann")
	c.await("the client", `!!`+theInbox+`.herald`)
	c.run(`document.cookie = "app=old"; ` + theInbox + `.herald.reconnect()`)
	c.switchOn("ann")

	app.set("app=new", "ann")
	c.run(`document.cookie = "app=new"; ` + theInbox + `.herald.on("open", () => { window.again = true; })`)
	app.set("app=old", "")
	c.await("a new connection", `window.again === true`)

	await.True(t, "a subscription that is not suspended", func() bool {
		list := c.g.Backend("GET", "/users/ann/push/subscriptions", "").Body

		return strings.Contains(list, `"id"`) && !strings.Contains(list, "suspended")
	})
	c.shows("for Ann", true)

	app.set("app=new", "")
	c.shows("", false)
	c.await("no subscription in the browser", `!localStorage.subscribed`)
	c.subscriptions("ann", 0)
}
