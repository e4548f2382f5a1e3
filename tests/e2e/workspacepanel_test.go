package e2e

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"herald/internal/testing/gatewaytest"
)

const workspaceKinds = `[
	{"kind":"billing.*","label":{"en":"Billing","ar":"الفواتير"},"locked":true,"lockedChannels":["email"]},
	{"kind":"comment.*","label":{"en":"Comments","ar":"التعليقات"}},
	{"kind":"like","label":{"en":"Likes","ar":"الإعجابات"},"channels":["webpush"]}]`

func awaitPreferences(t *testing.T, g *gatewaytest.Gateway, workspace, want string) {
	t.Helper()

	eventually(t, workspace+" has "+want, func() bool {
		var stored map[string]any
		g.Backend("GET", "/users/alice/preferences/workspaces/"+workspace, "").Decode(t, &stored)

		return fmt.Sprint(stored) == want
	})
}

// TestPanelInTwoWorkspaces makes different choices in two workspaces with the keyboard.
func TestPanelInTwoWorkspaces(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata", withMail(t, kindsFile(t, workspaceKinds), "HERALD_LOG_RETENTION=30d")...)
	responds(t, s.g.Backend("PUT", "/workspaces/org_1", `{"name":"Acme <b>$&"}`), 200, "")
	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com","timezone":"Europe/Berlin"}`), 200, "")
	s.g.PublishBody(`{"userId":"alice","workspace":"org_1","message":1}`)

	p := startBrowser(t, s.g).openFocused(s.url + "/preferences.html")
	p.do(chromedp.EmulateViewport(560, 900))
	press := func(element, key string) {
		p.run(element + `.focus()`)
		p.do(chromedp.KeyEvent(key))
	}
	scope := panelPart("scope")
	schedule := panelPart("schedule")
	origin := panelPart("origin") + `.map((e) => e.textContent).join()`

	const allOn = "xxx (x)x(x) xxx xx"
	p.await("no email for likes, and no workspace", ticks(allOn)+` && `+scope+`.length === 0`)
	p.run(thePanel + `.workspace = "org_1"`)
	p.await("the name as text", scope+`[1]?.textContent === "In Acme <b>$&"`)
	p.await("the general preferences first", scope+`[0].firstChild.checked && `+panelPart("scope-hint")+`.length === 0`)
	p.look("workspace-everywhere")
	p.await("the heading", panelPart("scope-title")+`[0]?.textContent === "Your defaults for all workspaces"`)
	press(panelPart("exceptions")+`[0]`, " ")
	p.await("two schedules", schedule+`.map((e) => e.name).join() === "*,comment.*"`)

	press(schedule+`[1]`, "d")
	awaitStored(t, s.g, "emailSchedule", `{"comment.*":"daily"}`)
	p.await("the time zone", panelPart("digest-zone")+`[0].textContent === "Time zone: Europe/Berlin"`)
	press(panelPart("digest-at")+`[0]`, kb.ArrowUp)
	awaitStored(t, s.g, "digestAt", `"10:00"`)

	press(scope+`[0].firstChild`, kb.ArrowRight)
	p.await("what the workspace does not cover", panelPart("scope-hint")+`[0]?.textContent === "Notifications without a workspace follow “Everywhere”."`)
	p.await("no marks", origin+` === "" && `+schedule+`[1].selectedOptions[0].text === "Daily summary"`)
	press(schedule+`[1]`, kb.ArrowDown)
	press(box("comment.*", "webpush"), " ")
	awaitPreferences(t, s.g, "org_1", "map[channels:map[comment.*:map[webpush:false]] emailSchedule:map[comment.*:weekly]]")
	p.await("the change", origin+` === "Changed in this workspace (Browser, Email)" && `+ticks("x~x (x)x(x) xox xx"))

	p.look("workspace-light")
	p.run(`document.documentElement.style.colorScheme = "dark"`)
	p.look("workspace-dark")
	p.run(`document.documentElement.style.colorScheme = "light"`)
	p.do(chromedp.EmulateViewport(340, 960))
	p.look("workspace-phone")
	p.run(`void Object.assign(document.documentElement, {lang: "ar", dir: "rtl"})`)
	p.await("Arabic", scope+`[0].textContent === "في كل مكان"`)
	p.look("workspace-rtl")
	p.run(`void Object.assign(document.documentElement, {lang: "en", dir: "ltr"})`)

	p.run(thePanel + `.workspace = "org_2"`)
	p.await("a workspace without a name", scope+`[1]?.textContent === "In this workspace" && `+ticks(allOn))
	press(box("comment.*", "email"), " ")
	awaitPreferences(t, s.g, "org_2", "map[channels:map[comment.*:map[email:false]]]")
	p.await("no schedule without email", schedule+`.length === 1`)

	press(panelPart("reset")+`[1]`, " ")
	awaitPreferences(t, s.g, "org_2", "map[]")
	p.await("the focus in the row", ticks(allOn)+` && `+box("comment.*", "inbox")+`.matches(":focus")`)

	s.g.Backend("PUT", "/users/alice/preferences/workspaces/org_2", `{"muted":["like"]}`)
	p.await("another device's change", ticks("~xx (x)x(x) xxx o(o)"))
	awaitStored(t, s.g, "channels", "")
}

// TestMarkAllReadFindsUnlistedResults has a search whose only unread results are beyond its first pages.
func TestMarkAllReadFindsUnlistedResults(t *testing.T) {
	t.Parallel()
	s := newSite(t, "testdata")
	s.g.PublishBody(`{"userId":"alice","message":{"title":"other"}}`)

	var read []int64
	for i := range 60 {
		id := s.g.PublishBody(`{"userId":"alice","message":{"title":"release plan"}}`).ID
		if i >= 15 {
			read = append(read, id)
		}
	}
	ids, _ := json.Marshal(read) // integers cannot fail
	responds(t, s.g.Do("POST", "/inbox/state", fmt.Sprintf(`{"ids":%s,"read":true}`, ids), bearer("alice")), 200, "")

	p := startBrowser(t, s.g).openFocused(s.url + "/inbox.html")
	p.await("the connection", theInbox+`?.herald?.unread === 16`)
	p.run(theInbox + `.setAttribute("search", ""); ` + theInbox + `.setAttribute("workspace", "acme"); ` + theInbox + `.show()`)
	p.await("the field", part("search-input")+`.length === 1`)

	// The list is empty while a search loads, so this shows when the search has taken effect.
	search := part("search-input") + `[0]`
	p.run(`void Object.assign(` + search + `, {value: "nothing"}).dispatchEvent(new Event("input"))`)
	p.await("no results", part("empty-title")+`[0]?.textContent === "No results"`)
	p.run(`void Object.assign(` + search + `, {value: "plan"}).dispatchEvent(new Event("input"))`)
	p.await("the button", part("item")+`.length > 0 && `+part("read-all")+`.length === 1`)

	p.run(part("read-all") + `[0].click()`)
	p.await("only the other one", theInbox+`.herald.unread === 1 && `+part("read-all")+`.length === 0`)

	p.run(part("settings") + `[0].click()`)
	scopes := part("preferences") + `[0]?.firstChild?.shadowRoot.querySelector("[part=scopes]:not([hidden])")?.textContent`
	p.await("the inbox's workspace in its settings", scopes+` === "EverywhereIn this workspace"`)
	p.run(theInbox + `.setAttribute("workspace-name", "Acme")`)
	p.await("its name", scopes+` === "EverywhereIn Acme"`)
}
