package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"herald/internal/testing/mailtest"
)

func pauseUntil(until time.Time) string {
	return fmt.Sprintf(`{"pausedUntil":%q}`, until.Format(time.RFC3339))
}

// openPauseSection opens the inbox's settings, and their section for pausing.
func (p *tab) openPauseSection() {
	p.t.Helper()

	p.run(theInbox + `.show()`)
	p.await("the settings", part("settings")+`.length === 1 && (`+part("settings")+`[0].click(), true)`)
	p.await("the section", inSettings(part("pause-title"))+`.length === 1`)
	p.run(inSettings(part("pause-title")) + `[0].click()`)
	p.await("the choices", inSettings(part("pause-day"))+`.length === 7`)
}

func TestUserPausesHearsNothingResumesAndGetsOneEmail(t *testing.T) {
	t.Parallel()

	mail := mailtest.Start(t, mailtest.StartTLS)
	s := newSite(t, "testdata", mailSettings(mail, kindsFile(t, someKinds))...)
	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")

	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.await("a connection", pageClient+`?.state === "open"`)
	p.openPauseSection()
	p.look("pause-choices")

	p.run(inSettings(part("pause-choice")) + `[0].click()`)
	p.await("the notice in the panel", inSettings(part("paused"))+`[0]?.textContent.startsWith("Paused until ")`)
	eventually(t, "a pause of an hour", func() bool {
		var stored struct{ PausedUntil time.Time }
		s.g.Backend("GET", "/users/alice/preferences", "").Decode(t, &stored)

		return time.Until(stored.PausedUntil).Round(time.Hour) == time.Hour
	})

	// After a reload, the closed inbox asks for nothing about the pause.
	p.do(chromedp.Reload())
	p.await("a connection", pageClient+`?.state === "open"`)

	for _, name := range []string{"Bo", "Cy"} {
		id := s.g.PublishBody(`{"userId":"alice","message":"` + name + ` commented",` + emailFallback + `}`).ID
		eventually(t, "the held email", func() bool {
			return strings.Contains(s.g.Backend("GET", fmt.Sprint("/users/alice/timeline?notification=", id), "").Body, "It is held by")
		})
	}

	p.awaitText("badge", "2")
	p.await("the pause on the bell", part("bell-paused")+`.length === 1 && `+part("bell")+`[0].ariaLabel === "Notifications are paused, 2 new"`)
	p.look("paused-bell")
	p.await("no request for preferences", `!performance.getEntriesByType("resource").some(({name}) => /\/preferences($|\?)/.test(name))`)

	s.g.PublishBody(`{"userId":"alice","urgency":"high","message":"Urgent"}`)
	p.await("only the urgent toast", texts("toast", "Urgent"))

	p.run(theInbox + `.show()`)
	p.await("the notice in the inbox", part("paused")+`[0]?.textContent.startsWith("Paused until ") && `+part("item")+`.length === 3`)
	p.look("paused-inbox")

	p.run(`window.realFetch = fetch; window.fetch = () => Promise.reject(new TypeError()); ` + part("resume") + `[0].click()`)
	p.await("that the pause goes on", part("paused")+`[0]?.textContent.includes("not saved")`)

	p.run(`window.fetch = realFetch; ` + part("resume") + `[0].click()`)
	p.await("no notice", part("paused")+`.length === 0 && `+part("bell-paused")+`.length === 0`)

	text := mail.Read(mail.Await(1)[0]).Text
	if !strings.Contains(text, "Bo commented") || !strings.Contains(text, "Cy commented") {
		t.Error(text)
	}

	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", pauseUntil(time.Now().Add(time.Hour))), 200, "")
	p.await("a pause from another device", part("paused")+`.length === 1`)

	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", pauseUntil(time.Now().Add(2*time.Second))), 200, "")
	p.await("its end", part("paused")+`.length === 0`)
}

func TestPanelOffersOnlyPausesThatTheGatewayAccepts(t *testing.T) {
	t.Parallel()

	s := newSite(t, "testdata", "HERALD_LOG_RETENTION=7d")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.await("a connection", pageClient+`?.state === "open"`)
	p.openPauseSection()

	days := inSettings(part("pause-day")) + `.map((e) => e.control)`
	p.run(days + `.forEach((box, i) => i !== 2 && box.click())`)
	awaitStored(t, s.g, "pausedDays", `["mon","tue","thu","fri","sat","sun"]`)
	p.await("that one day stays free", days+`[2].disabled`)

	p.run(days + `.forEach((box, i) => i !== 2 && box.click())`)
	awaitStored(t, s.g, "pausedDays", "")

	p.run(`window.field = ` + inSettings(part("pause-date")) + `[0]; field.value = "2099-01-01"; field.form.requestSubmit()`)
	p.await("that a later date is rejected", `field.validity.rangeOverflow && field.checkVisibility()`)

	p.run(`field.value = field.max; field.form.requestSubmit()`)
	eventually(t, "the longest pause", func() bool {
		var stored struct{ PausedUntil time.Time }
		s.g.Backend("GET", "/users/alice/preferences", "").Decode(t, &stored)

		return time.Until(stored.PausedUntil) > 88*24*time.Hour && stored.PausedUntil.Local().Hour() == 9
	})

	p.run(inSettings(part("resume")) + `[0].click()`)
	awaitStored(t, s.g, "pausedUntil", "")
}

// panelSays is true if the settings have a part whose text includes some words.
func panelSays(name, words string) string {
	return inSettings(part(name)) + fmt.Sprintf(`.some((e) => e.textContent.includes(%q))`, words)
}

func TestThePanelSavesTheBrowsersZoneAndSaysThatTodayIsPaused(t *testing.T) {
	t.Parallel()

	s := newSite(t, "testdata", withMail(t, kindsFile(t, someKinds))...)
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")
	p.await("a connection", pageClient+`?.state === "open"`)

	// In this zone it is about noon, so the day does not end during the test.
	zone, _ := time.LoadLocation(fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12))
	p.run(fmt.Sprintf(`Intl.DateTimeFormat.prototype.resolvedOptions = () => ({timeZone: %q})`, zone))
	p.openPauseSection()

	p.await("the limit, and no promise of an email", panelSays("pause-hint", "up to 90 days")+` && !`+panelSays("pause-hint", "email"))
	p.await("no menu for the zone", inSettings(part("zone"))+`.length === 0`)

	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com"}`), 200, "")
	p.run(fmt.Sprintf(`%s[%d].control.click()`, inSettings(part("pause-day")), (time.Now().In(zone).Weekday()+6)%7))
	awaitStored(t, s.g, "timezone", fmt.Sprintf("%q", zone))
	p.await("the menu for the zone", inSettings(part("zone"))+fmt.Sprintf(`[0]?.control.value === %q`, zone))
	p.await("the summaries", panelSays("pause-hint", "one summary email every 14 days"))

	p.run(inSettings(part("pause-choice")) + `[0].click()`)
	p.await("the pause", panelSays("paused", "Paused until"))
	p.run(inSettings(part("resume")) + `[0].click()`)
	p.await("the paused day", panelSays("paused", "Paused today")+` && `+inSettings(part("resume"))+`.length === 0`)
	p.look("paused-day")

	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", `{"emailSchedule":{"*":"90m"}}`), 200, "")
	p.run(`window.menu = () => ` + inSettings(part("schedule")) + `[0]`)
	p.await("the intervals", `menu().value === "90m" && [...menu().options].map((o) => o.text).join() ===
		"Automatic,For each notification,Hourly,Every 90 minutes,Daily summary,Weekly summary"`)

	p.do(chromedp.Reload())
	p.await("a connection", pageClient+`?.state === "open"`)
	p.run(theInbox + `.show()`)
	p.await("the paused day in the inbox", part("paused")+`[0]?.textContent.startsWith("Paused today")`)
}

func TestAtNightAPauseUntilMorningEndsTheSameDay(t *testing.T) {
	t.Parallel()

	s := newSite(t, "testdata")
	p := startBrowser(t, s.g).openAt(s.url + "/inbox.html")

	// In this zone it is between 01:00 and 02:00.
	zone := fmt.Sprintf("Etc/GMT%+d", (time.Now().UTC().Hour()+10)%24-11)
	if _, err := chromedp.Call(p.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: zone}); err != nil {
		t.Fatal(err)
	}

	p.await("a connection", pageClient+`?.state === "open"`)
	p.openPauseSection()

	p.await("today in the date field", inSettings(part("pause-date"))+`[0].min === new Date().toLocaleDateString("sv")`)
	p.await("this morning", panelSays("pause-choice", "Until this morning"))
	p.run(inSettings(part("pause-choice")) + `[1].click()`)

	eventually(t, "a pause of a few hours", func() bool {
		var stored struct{ PausedUntil time.Time }
		s.g.Backend("GET", "/users/alice/preferences", "").Decode(t, &stored)

		return time.Until(stored.PausedUntil) > 6*time.Hour && time.Until(stored.PausedUntil) <= 8*time.Hour
	})
}

func TestIntegrationLooksOfAPause(t *testing.T) {
	t.Parallel()

	s := newSite(t, "testdata", withMail(t, kindsFile(t, someKinds))...)
	responds(t, s.g.Backend("PUT", "/users/alice/contact", `{"email":"alice@example.com","timezone":"Europe/Berlin"}`), 200, "")
	responds(t, s.g.Backend("PATCH", "/users/alice/preferences", `{"pausedDays":["sat","sun"],`+pauseUntil(time.Now().Add(50 * time.Hour))[1:]), 200, "")
	publishComments(s.g, "k", "Ana", "Bo", "Cy")
	browser := startBrowser(t, s.g)

	for _, c := range []struct {
		lang, dir, scheme string
		width             int64
	}{{"en", "ltr", "light", 560}, {"en", "ltr", "dark", 560}, {"de", "ltr", "light", 320}, {"ar", "rtl", "dark", 375}, {"fr", "ltr", "light", 375}} {
		name := fmt.Sprint("pause-", c.lang, "-", c.scheme)

		p := browser.openFocused(s.url + "/inbox.html")
		p.do(chromedp.EmulateViewport(c.width, 760))
		p.await("a connection", pageClient+`?.state === "open"`)
		p.run(fmt.Sprintf(`Object.assign(document.documentElement, {lang: %q, dir: %q}).style.colorScheme = %q`, c.lang, c.dir, c.scheme))

		p.run(theInbox + `.show()`)
		p.await("the notice", part("paused")+`.length === 1 && `+part("item")+`.length === 1`)
		p.look(name + "-inbox")

		p.openPauseSection()
		p.await("nothing beyond the panel", inSettings(part("pause"))+`.every((e) => e.scrollWidth <= e.clientWidth)`)
		p.look(name + "-panel")
	}
}
