package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
)

const someKinds = `[
	{"kind":"billing.*","label":{"en":"Billing","de":"Abrechnung","ar":"الفواتير"},"locked":true},
	{"kind":"comment.*","label":{"en":"Comments","de":"Kommentare","ar":"التعليقات"}},
	{"kind":"comment.mention","label":{"en":"Mentions of you in documents","ar":"الإشارات إليك"}},
	{"kind":"tips","label":"Tips & <b>tricks</b>","default":{"inbox":false}}]`

// kindsFile returns the setting for a catalogue.
func kindsFile(t *testing.T, kinds string) string {
	name := filepath.Join(t.TempDir(), "kinds.json")
	write(t, name, kinds)
	return "HERALD_KINDS_FILE=" + name
}

// withMail adds a mail server to the settings. Without one the panel has no column for e-mail.
func withMail(t *testing.T, settings ...string) []string {
	mock := mailtest.StartMock(t, mailtest.MockOptions{})

	return append(settings, "HERALD_SMTP_URL=smtp://"+mock.Addr, "HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL="+mailOrigin)
}

// thePanel, panelPart and box are JavaScript expressions for the element, its visible parts and a checkbox.
const thePanel = `document.querySelector("herald-preferences")`

func panelPart(name string) string {
	return strings.Replace(part(name), "herald-inbox", "herald-preferences", 1)
}

func box(kind, channel string) string {
	return fmt.Sprintf(`%s.shadowRoot?.querySelector('[name=%q][value=%q]')`, thePanel, channel, kind)
}

// ticks is a JavaScript expression that compares the table: x is on, o off, ~ mixed, and brackets mean disabled.
func ticks(want string) string {
	return fmt.Sprintf(`%s.map((row) => [...row.querySelectorAll("input")].map((e) => (e.disabled ? "(_)" : "_").replace("_", e.indeterminate ? "~" : e.checked ? "x" : "o")).join("")).join(" ") === %q`, panelPart("kind"), want)
}

// defaultTicks is for someKinds on a site without Web Push, which has no column for it.
const defaultTicks = "~x (x)x xx xx o(o)"

func awaitStored(t *testing.T, g *gatewaytest.Gateway, field, want string) {
	t.Helper()
	eventually(t, field+" "+want, func() bool {
		var stored map[string]json.RawMessage
		g.Backend("GET", "/users/alice/preferences", "").Decode(t, &stored)
		return string(stored[field]) == want
	})
}

// TestIntegrationPreferencesByKeyboard changes a kind and the quiet hours in each browser.
func TestIntegrationPreferencesByKeyboard(t *testing.T) {
	t.Parallel()
	for engine := range engines {
		t.Run(engine, func(t *testing.T) {
			t.Parallel()
			site := newApp(t)
			g, _ := node(t, withMail(t, "HERALD_ALLOWED_ORIGINS="+site.URL, kindsFile(t, someKinds))...)
			site.gateway.set(g.URL)
			g.Backend("PUT", "/users/alice/preferences", `{"muted":["comment.*"],"quietHours":{"from":"21:00","to":"06:00","timezone":"Europe/Berlin"}}`)
			p, press := site.startWithKeys(engine, "/inbox.html")
			p.run(`import("/dist/preferences.js").then(() => document.querySelector("main").append(
				Object.assign(document.createElement("herald-preferences"), {herald: document.querySelector("herald-inbox").herald})))`)
			p.await("the table", ticks("~x (x)x o(o) o(o) o(o)"))
			p.run(box("billing.*", "email") + `.focus()`)
			press("Tab", "Tab", "space", "Tab", "space") // disabled boxes are passed over
			p.await("mentions without email", ticks("~~ (x)x o(o) xo o(o)"))
			awaitStored(t, g, "channels", `{"comment.*":{"inbox":false},"comment.mention":{"email":false,"inbox":true}}`)
			for kind, muted := range map[string]bool{"comment.mention": false, "comment.reply": true} {
				a := g.Backend("POST", "/notify", fmt.Sprintf(`{"userId":"alice","kind":%q,"message":1}`, kind))
				var result struct{ Skipped string }
				if a.Decode(t, &result); (result.Skipped == "muted") != muted {
					t.Errorf("%s: skipped is %q", kind, result.Skipped)
				}
			}

			p.run(panelPart("quiet-switch") + `[0].focus()`)
			press("Tab", "Up")
			awaitStored(t, g, "quietHours", `{"from":"22:00","to":"06:00","timezone":"Europe/Berlin"}`)
			p.run(panelPart("quiet-switch") + `[0].focus()`)
			press("space")
			awaitStored(t, g, "quietHours", "")
			press("space")
			awaitStored(t, g, "quietHours", `{"from":"22:00","to":"06:00","timezone":"Europe/Berlin"}`)
			p.run(`void (document.documentElement.lang = "de-AT")`)
			p.await("German", box("billing.*", "inbox")+`.ariaLabel === "Abrechnung: Posteingang"`)
		})
	}
}

// look runs axe-core and saves a picture.
func (p *tab) look(name string) {
	p.t.Helper()
	for _, found := range p.axe() {
		p.t.Errorf("%s: %s", name, found)
	}
	if p.await("no sideways scrolling", `document.documentElement.scrollWidth <= innerWidth`); !p.t.Failed() {
		p.picture("preferences-" + name + ".png")
	}
}

// TestPreferencesPanel follows the panel through other devices' changes, an outage and another user.
func TestPreferencesPanel(t *testing.T) {
	t.Parallel()
	site := newApp(t)
	g, _ := node(t, withMail(t, "HERALD_ALLOWED_ORIGINS="+site.URL, kindsFile(t, someKinds))...)
	proxy := faultproxy.Start(t, g.Addr())
	p := startBrowser(t, g).openAt(site.URL + "/dist/")
	p.do(chromedp.EmulateViewport(560, 700))
	logged := p.console()
	p.run(fmt.Sprintf(`document.documentElement.lang = "en"; document.title = "Settings";
		document.body.innerHTML = '<main><h1>Settings</h1><herald-preferences src="http://%s" token-url="/token?user=alice"></herald-preferences></main>';
		void import("/dist/preferences.js")`, proxy.Addr))
	p.await("the defaults", ticks(defaultTicks))
	p.await("labels as text", panelPart("kind-label")+`.at(-1).textContent === "Tips & <b>tricks</b>"`)

	g.Backend("PUT", "/users/alice/preferences", `{"channels":{"*":{"email":false}},"quietHours":{"from":"00:00","to":"24:00","timezone":"+02:00"}}`)
	p.await("the unsubscribe", ticks("~o (x)o xo xo o(o)"))
	p.await("the whole day", panelPart("to")+`[0].value === "00:00" && `+panelPart("timezone")+`[0].value === "+02:00"`)
	p.run(box("comment.*", "email") + `.click()`)
	p.await("one row", ticks("~~ (x)o xx xo o(o)")+` && `+panelPart("said")+`[0].textContent === "Saved"`)
	set := func(name, value string) {
		for _, event := range []string{"input", "change"} {
			p.run(fmt.Sprintf(`void Object.assign(%s[0], {value: %q}).dispatchEvent(new Event(%q, {bubbles: true}))`, panelPart(name), value, event))
		}
	}

	g.Backend("PUT", "/users/alice/preferences", `{"channels":{"*":{"email":false}},"timezone":"Europe/Rome","quietHours":{"from":"01:00","to":"05:00"}}`)
	p.await("the user's zone", panelPart("from")+`[0].value === "01:00" && `+panelPart("quiet-fields")+`[0].querySelector("select").value === "Europe/Rome"`)
	set("to", "06:00")
	awaitStored(t, g, "quietHours", `{"from":"01:00","to":"06:00"}`)
	g.Backend("PATCH", "/users/alice/preferences", `{"timezone":null,"quietHours":{"from":"00:00","to":"24:00","timezone":"+02:00"}}`)
	p.await("the whole day again", panelPart("to")+`[0].value === "00:00" && `+panelPart("timezone")+`[0].value === "+02:00"`)

	set("timezone", "Asia/Tokyo")
	awaitStored(t, g, "quietHours", `{"from":"00:00","to":"24:00","timezone":"Asia/Tokyo"}`)
	set("to", "07:00")
	awaitStored(t, g, "quietHours", `{"from":"00:00","to":"07:00","timezone":"Asia/Tokyo"}`)
	p.await("the confirmation", panelPart("said")+`[0]?.textContent === "Saved"`)
	set("from", "07:00")
	p.await("why that is not saved", panelPart("quiet-said")+`[0].textContent === "Choose two different times."`)
	p.await("no confirmation", `!`+panelPart("said")+`[0]?.textContent`)
	set("from", "22:30")
	awaitStored(t, g, "quietHours", `{"from":"22:30","to":"07:00","timezone":"Asia/Tokyo"}`)
	p.look("light")
	p.run(`document.documentElement.style.colorScheme = "dark"`)
	p.look("dark")
	p.measure(`brandFaults(["#ffd400", "#001f5c"])`)
	p.brand(yellowBrand)
	p.look("yellow")
	p.brand("")
	p.run(`document.documentElement.style.colorScheme = "light"; document.documentElement.lang = "de"`)
	p.do(chromedp.EmulateViewport(320, 760))
	p.await("German", panelPart("kind-label")+`[1].textContent === "Abrechnung" && `+panelPart("kind-label")+`[0].textContent === "Alle Benachrichtigungen"`)
	p.look("320")
	p.run(thePanel + `.setAttribute("channels", "inbox webpush email")`)
	p.await("the column that the page asks for", panelPart("column")+`.length === 4`)
	p.run(thePanel + `.setAttribute("text-all", "Alle Benachrichtigungen")`)
	p.await("a long word", panelPart("kind-label")+`[0].textContent === "Alle Benachrichtigungen"`)
	p.await("labels above the checkboxes", panelPart("kinds")+`[0].className === "stacked"`)
	p.measure(`brokenWords() + lookFaults()`)
	p.look("long-word")
	p.run(thePanel + `.removeAttribute("text-all"); ` + thePanel + `.removeAttribute("channels")`)
	p.run(`void Object.assign(document.documentElement, {lang: "ar", dir: "rtl"})`)
	p.await("Arabic", panelPart("title")+`[0].textContent === "إعدادات الإشعارات"`)
	p.look("rtl")
	p.run(`void Object.assign(document.documentElement, {lang: "en", dir: "ltr"})`)

	proxy.Refuse()
	notice := panelPart("notice") + `[0].innerText`
	p.await("the notice", notice+`.includes("No connection")`)
	p.run(box("tips", "inbox") + `.click()`)
	set("from", "20:00")
	p.await("changes that are undone", notice+`.includes("undone") && `+ticks("~~ (x)o xx xo o(o)")+` && `+panelPart("from")+`[0].value === "22:30"`)
	p.look("offline")
	g.Backend("PATCH", "/users/alice/preferences", `{"muted":["old.*"],"channels":null,"quietHours":null}`)
	proxy.Pass()
	p.await("what changed meanwhile", ticks(defaultTicks+" o(o)")+` && `+panelPart("from")+`.length === 0`)

	p.run(thePanel + `.setAttribute("token-url", "/token?user=bob")`)
	p.await("Bob's preferences", ticks(defaultTicks)+` && `+notice+` === ""`)
	p.run(thePanel + `.setAttribute("channels", "inbox, webhook")`)
	p.await("one column", ticks("~ (x) x x o"))
	p.run(thePanel + `.options = {user: null}`)
	p.await("nothing after the logout", thePanel+`.shadowRoot.querySelector("tbody tr") === null && `+notice+`.trim() === "Disconnected"`)
	eventually(t, "no connection", func() bool { return g.Metric("herald_connections") == 0 })
	if text := logged(); strings.Contains(text, "herald-sw.js") {
		t.Errorf("the site has no service worker, and the console says:\n%s", text)
	}
}

// TestIntegrationPreferencesPanelSizes has no catalogue and a long one, under a strict Content-Security-Policy.
func TestIntegrationPreferencesPanelSizes(t *testing.T) {
	t.Parallel()
	var kinds []string
	for i := range 100 {
		kinds = append(kinds, fmt.Sprintf(`{"kind":"project.%d","label":"Activity in project %[1]d%s"}`, i, strings.Repeat("W", i%7/6*60)))
	}
	none, many := newSite(t, "testdata", withMail(t)...), newSite(t, "testdata", kindsFile(t, "["+strings.Join(kinds, ",")+"]"))
	phones := newSite(t, "testdata", withMail(t, kindsFile(t, someKinds),
		"HERALD_MOBILE_APPS_FILE="+mobiletest.AppsFile(t, map[string]map[string]any{"expo": mobiletest.NewExpo(t).App()}))...)
	b := startBrowser(t, none.g)
	p := b.openAt(none.url + "/preferences.html")
	p.do(chromedp.EmulateViewport(420, 600))
	p.await("one row, and the push switch", ticks("xxx")+` && `+panelPart("push-switch")+`.length === 1`)
	p.run(box("*", "email") + `.click()`)
	awaitStored(t, none.g, "channels", `{"*":{"email":false}}`)
	p.run(panelPart("push-switch") + `[0].click()`)
	p.await("why push stays off", panelPart("push-said")+`[0].textContent !== ""`)
	p.look("no-catalogue")

	p = b.openAt(many.url + "/preferences.html")
	p.do(chromedp.EmulateViewport(420, 600))
	p.await("all kinds", panelPart("kind")+`.length === 101 && `+box("*", "webpush")+` !== null`)
	p.run(box("*", "webpush") + `.click(); ` + box("project.50", "webpush") + `.focus()`)
	awaitStored(t, many.g, "channels", `{"*":{"webpush":false}}`)
	p.await("column names that stay in view", panelPart("column")+`[1].getBoundingClientRect().top === 0`)
	p.look("100-kinds")

	p = b.openAt(phones.url + "/inbox.html")
	p.do(chromedp.EmulateViewport(375, 667))
	p.run(theInbox + `.show()`)
	p.await("the settings", part("settings")+`.length === 1 && (`+part("settings")+`[0].click(), true)`)
	inner := part("preferences") + `[0]?.firstChild?.shadowRoot`
	for lang, all := range map[string]string{"en": "All notifications", "de": "Alle Benachrichtigungen", "fr": "Toutes les notifications"} {
		p.run(fmt.Sprintf(`document.documentElement.lang = %q`, lang))
		p.await("four channels in "+lang, fmt.Sprintf(`%s?.querySelectorAll("[part=column]").length === 5 && %[1]s.querySelector("[part=kind-label]").textContent === %q`, inner, all))
		p.measure(`brokenWords()`)
		p.look("375-" + lang)
	}
}
