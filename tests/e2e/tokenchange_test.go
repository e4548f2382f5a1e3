package e2e

import (
	"fmt"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

// inboxTexts is a JavaScript expression for the notifications in the inbox, visible or not.
const inboxTexts = `(` + theInbox + `.shadowRoot.textContent.match(/for (Ana|Bob)/g) ?? []).join()`

// openInboxWith opens a page whose inbox is inline and has these options.
func openInboxWith(b *browser, s site, options string) *tab {
	b.t.Helper()

	p := b.openAt(s.url + "/inbox.html")
	p.await("the element", theInbox+`.herald?.state === "open"`)
	p.run(fmt.Sprintf(`%s.inline = true; %[1]s.options = %s`, theInbox, options))

	return p
}

func TestIntegrationInboxClearsForAnotherUsersToken(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	s.g.Publish("ana", `"for Ana"`)
	s.g.Publish("bob", `"for Bob"`)
	b := startBrowser(t, s.g)
	ana, bob := gatewaytest.UserToken("ana"), gatewaytest.UserToken("bob")

	for name, change := range map[string]string{
		"a new function":    theInbox + `.options = {token: async () => localStorage.token}`,
		"a return to a tab": `Object.defineProperty(document, "visibilityState", {value: "visible"}); document.dispatchEvent(new Event("visibilitychange"))`,
	} {
		options := fmt.Sprintf(`(localStorage.token = %q, {token: () => localStorage.token})`, ana)
		tabs := []*tab{openInboxWith(b, s, options), openInboxWith(b, s, options)}
		for _, p := range tabs {
			p.await("Ana's inbox", inboxTexts+` === "for Ana" && `+theInbox+`.herald.userId === "ana"`)
		}

		tabs[0].run(fmt.Sprintf(`localStorage.token = %q`, bob))
		tabs[1].await("the new token", fmt.Sprintf(`localStorage.token === %q`, bob))
		tabs[1].run(change)

		for _, p := range tabs {
			p.await("an empty inbox after "+name, inboxTexts+` === "" && `+theInbox+`.herald.unread === 0 && `+theInbox+`.herald.state === "closed"`)
		}

		tabs[1].run(theInbox + `.herald.reconnect()`)
		tabs[1].await("Bob's inbox", inboxTexts+` === "for Bob"`)

		for _, p := range tabs {
			p.run(theInbox + `.remove()`)
		}
	}
}

func TestIntegrationHooksClearForAnotherUsersToken(t *testing.T) {
	t.Parallel()
	p := openHooks(t)
	p.g.Publish("alice", `"for Alice"`)

	const calls = `{inbox: ["useInbox"], preferences: ["usePreferences"]}`
	const shown = `[results.inbox?.items.length, results.inbox?.unread, results.preferences?.loaded]`

	p.run(`show(` + calls + `, "alice", false)`)
	p.awaitJSON("Alice's data", shown, `[1,1,true]`)

	p.run(`show(` + calls + `, "bob", false)`)
	p.await("nothing of Alice", `JSON.stringify(`+shown+`) === "[0,0,false]"`)
}

func TestIntegrationNewerTabOutlivesAnOldTabsToken(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", "HERALD_JWT_LEEWAY=0s")
	b := startBrowser(t, s.g)
	s.g.Publish("ana", `"for Ana"`)

	old, newer := openInboxWith(b, s, `{user: null}`), openInboxWith(b, s, `{user: null}`)

	// The old tab has the connection. Both stay visible, so neither takes it from the other.
	short := gatewaytest.Token(gatewaytest.Claims{"sub": "ana", "exp": time.Now().Add(15 * time.Second).Unix()})
	const logIn = `Object.defineProperty(document, "visibilityState", {value: "visible"}); ` + theInbox + `.options = {token: %q}`
	old.run(fmt.Sprintf(logIn, short))
	old.await("the old tab's inbox", inboxTexts+` === "for Ana"`)

	newer.run(fmt.Sprintf(logIn, gatewaytest.UserToken("ana")))
	newer.await("the newer tab's inbox", inboxTexts+` === "for Ana"`)
	newer.run(theInbox + `.herald.on("clear", () => { window.cleared = true; })`)

	old.await("the end of the old token", theInbox+`.herald.state === "closed" && `+inboxTexts+` === ""`)
	s.g.Publish("ana", `"for Ana, later"`)
	newer.await("both notifications", inboxTexts+` === "for Ana,for Ana" && !window.cleared`)
}
