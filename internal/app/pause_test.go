package app_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/duration"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
)

const emailRule = "HERALD_FALLBACK=*=1s:read:email"

func (m *mailroom) pauseUntil(until time.Time) {
	m.t.Helper()
	succeed(m.t, m.g, "PATCH", "/users/ana/preferences", fmt.Sprintf(`{"pausedUntil":%q}`, until.Format(time.RFC3339)))
}

func (m *mailroom) resume() {
	m.t.Helper()
	succeed(m.t, m.g, "PATCH", "/users/ana/preferences", `{"pausedUntil":null}`)
}

// awaitHeld returns when the timeline expects the last of some emails that a pause holds.
func (m *mailroom) awaitHeld(ids ...string) (at time.Time) {
	m.t.Helper()

	for _, id := range ids {
		at = time.UnixMilli(*m.awaitEmail(id, "user_paused").At)
	}

	return at
}

func TestAPauseEndsInOneEmailForEachRegisteredWorkspace(t *testing.T) {
	t.Parallel()

	m := newMailroom(t, emailRule)
	succeed(t, m.g, "PUT", "/workspaces/acme", `{"name":"Acme"}`)
	until := time.Now().Add(48 * time.Hour).Truncate(time.Second)
	m.pauseUntil(until)

	const digest = `,"fallback":{"after":1,"unless":"read","via":["email"],"digest":1%s}`
	read := m.notify(`"message":"Was read"` + fmt.Sprintf(digest, ""))
	recalled := m.notify(`"message":"Was recalled"`)
	held := []string{
		m.notify(`"message":"Always","fallback":{"after":1,"unless":"never","via":["email"]}`),
		m.notify(`"message":"Old words"`),
		m.notify(`"message":"Export","inbox":false`),
		m.notify(`"message":"Digested"` + fmt.Sprintf(digest, "")),
		m.notify(`"message":"Of a resource","about":"issue:1"` + fmt.Sprintf(digest, `,"digestBy":"about"`)),
		m.groupEvent("comment", "Bo", "Grouped"),
		m.notify(`"message":"Grouped in a digest","group":{"key":"k"}` + fmt.Sprintf(digest, "")),
		m.notify(`"message":"Elsewhere","workspace":"globex"`),
		m.notify(`"message":"At Acme","workspace":"acme"`),
	}
	expiring := m.notify(`"message":"Expiring","inbox":false,"ttl":3600`)

	m.awaitEmail(m.notify(`"message":"Urgent","urgency":"high"`), "sent")
	m.awaitEmail(m.notify(`"message":"Locked","kind":"security"`), "sent")

	if at := m.awaitHeld(append(held, read, recalled)...); !at.Equal(until) {
		t.Errorf("the timeline expects it at %v, want %v", at, until)
	}
	if at := m.awaitHeld(expiring); time.Until(at) > time.Hour {
		t.Errorf("the email-only notification waits until %v", at)
	}

	succeed(t, m.g, "POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+read+`,`+held[0]+`]}`)
	succeed(t, m.g, "DELETE", "/users/ana/notifications/"+recalled, "")
	succeed(t, m.g, "PATCH", "/users/ana/notifications/"+held[1], `{"message":"Edited"}`)
	m.pauseUntil(until.Add(time.Hour))

	await.True(t, "the digests to join the pause", func() bool { return strings.Contains(m.g.Metrics(), `delivery_queued{channel="email"} 0`) })
	if n := len(m.mock.Messages()); n != 2 {
		t.Fatalf("%d emails during the pause", n)
	}

	m.resume()
	for _, id := range append(held, expiring) {
		m.awaitEmail(id, "sent")
	}

	texts := m.awaitTexts(4)[2:]
	if strings.Contains(texts[0], "At Acme") {
		texts[0], texts[1] = texts[1], texts[0]
	}

	for _, want := range []string{"Always", "Edited", "Export", "Digested", "Of a resource", "Grouped", "Grouped in a digest", "Elsewhere", "Expiring"} {
		if !strings.Contains(texts[0], want) {
			t.Errorf("no %q", want)
		}
	}
	if len(texts) != 2 || strings.Contains(texts[0], "Was re") || !strings.Contains(texts[1], "At Acme") {
		t.Error(texts)
	}
}

func TestAPauseSilencesPagesSkipsPushesAndEndsByItself(t *testing.T) {
	t.Parallel()

	m := newMailroomWithClock(t, emailRule)
	m.pauseUntil(time.Now().Add(10 * time.Minute))
	id := m.notify(`"message":"Hello","fallback":{"after":1,"unless":"read","via":["email","webpush"]}`)
	m.notify(`"message":"Urgent","urgency":"high","fallback":{"after":3600}`)

	if inbox := succeed(t, m.g, "GET", "/users/ana/inbox", "").Body; strings.Count(inbox, `"quiet":true`) != 1 || !strings.Contains(inbox, `"unread":2`) {
		t.Error(inbox)
	}

	m.awaitTimers("digests1", 1)
	await.True(t, "the push to be skipped", func() bool {
		return strings.Contains(succeed(t, m.g, "GET", "/users/ana/timeline?notification="+id, "").Body, "because the user had paused notifications")
	})
	m.setClock(11 * time.Minute)

	m.awaitEmail(id, "sent")
	if push := (*timelineOf(t, m.g, "ana", "?notification="+id).Notifications[0].Channels)["webpush"]; push.State != "skipped" || push.Reason != "user_paused" {
		t.Errorf("%+v", push)
	}

	m.notify(`"message":"Later"`)
	if inbox := succeed(t, m.g, "GET", "/users/ana/inbox", "").Body; strings.Count(inbox, `"quiet":true`) != 1 {
		t.Error(inbox)
	}

	// GET /preferences follows the node's own clock.
	m.pauseUntil(time.Now().Add(2 * time.Second))
	await.True(t, "the preferences to leave out the pause", func() bool {
		return !strings.Contains(succeed(t, m.g, "GET", "/users/ana/preferences", "").Body, "paused")
	})
}

func TestAnEmailOnlyNotificationLeavesAPauseAloneBeforeItExpires(t *testing.T) {
	t.Parallel()

	m := newMailroomWithClock(t, emailRule)
	m.pauseUntil(time.Now().Add(2 * time.Hour))

	held := m.notify(`"message":"Reminder"`)
	m.notify(`"message":"Export","inbox":false,"ttl":"1h"`)
	m.awaitTimers("digests1", 2)
	m.setClock(58 * time.Minute)

	if text := m.awaitTexts(1)[0]; !strings.Contains(text, "Export") || strings.Contains(text, "Reminder") {
		t.Error(text)
	}
	m.awaitHeld(held)

	if row := timelineOf(t, m.g, "ana", "?notification="+held).Notifications[0]; row.Cause != "user_paused" || strings.Count(row.Advice, "urgency") != 1 {
		t.Errorf("%s: %s", row.Cause, row.Advice)
	}
}

func TestThePauseFieldsAreCheckedAndKept(t *testing.T) {
	t.Parallel()

	in := func(d time.Duration) string {
		return fmt.Sprintf(`{"pausedUntil":%q}`, time.Now().Add(d).Format(time.RFC3339))
	}

	for retention, limits := range map[string][2]time.Duration{
		"90d": {90 * duration.Day, 14 * duration.Day}, "auto": {90 * duration.Day, 14 * duration.Day}, "7d": {90 * duration.Day, 6 * duration.Day},
		"36h": {90 * duration.Day, 18 * time.Hour}, "1d": {0, 12 * time.Hour},
	} {
		g := apptest.Start(t, "HERALD_LOG_RETENTION="+retention)
		longest := limits[0]

		options := succeed(t, g, "GET", "/users/ana/preferences?include=options", "").Body
		if !strings.Contains(options, fmt.Sprintf(`"longestPause":%.0f,"pauseSummaryEvery":%.0f`, longest.Seconds(), limits[1].Seconds())) {
			t.Errorf("%s: %s", retention, options)
		}

		expectAnswer(t, g.Backend("PATCH", "/users/ana/preferences", in(longest+time.Minute)), 400, "pausedUntil")
		succeed(t, g, "PATCH", "/users/ana/preferences", in(longest-time.Second))
	}

	g := apptest.Start(t)
	for body, want := range map[string]string{
		`{"pausedUntil":"tomorrow"}`:                                 "RFC 3339",
		`{"pausedUntil":"2030-01-31 09:00"}`:                         "no time zone",
		`{"pausedUntil":1900000000}`:                                 "not a number",
		`{"pausedDays":["saturday"]}`:                                "pausedDays[0]",
		`{"pausedDays":"sat"}`:                                       "array",
		`{"pausedDays":["mon","tue","wed","thu","fri","sat","sun"]}`: "one day free",
	} {
		expectAnswer(t, g.Backend("PATCH", "/users/ana/preferences", body), 400, want)
	}
	expectAnswer(t, g.Backend("PATCH", "/users/ana/preferences/workspaces/acme", in(time.Hour)), 400, "general preferences")

	// Python prints a time in this form, which deliverAt accepts too.
	end := time.Now().Add(time.Hour).UTC()
	printed := end.Format(`{"pausedUntil":"2006-01-02 15:04:05+00:00"}`)
	expectAnswer(t, g.Backend("PATCH", "/users/ana/preferences", printed), 200, end.Format(time.RFC3339))

	succeed(t, g, "PATCH", "/users/ana/preferences", `{"pausedDays":["sun","sat","sun"]}`)
	expectAnswer(t, g.Backend("PUT", "/users/ana/preferences", `{}`), 200, `Z","pausedDays":["sat","sun"]`)
	expectAnswer(t, g.Backend("PATCH", "/users/ana/preferences", in(-time.Hour)), 200, `{"pausedDays"`)
}

// newClockedMailroom also returns a function that sets Redis's clock, and restarts the gateway.
func newClockedMailroom(t *testing.T, settings ...string) (*mailroom, *redis.Client, func(time.Time)) {
	t.Parallel()

	m := newMailroomWithClock(t, append(settings, emailRule)...)

	return m, m.rdb, func(at time.Time) {
		m.g.Stop()
		m.clock.Set(time.Until(at))
		m.g = apptest.Start(t, m.settings...)
	}
}

func TestIntegrationPausedDaysEndInTheNextDailyDigest(t *testing.T) {
	m, rdb, travel := newClockedMailroom(t)

	zone, _ := time.LoadLocation("Pacific/Auckland")
	today := time.Now().In(zone)
	day := func(n int) string { return strings.ToLower(today.AddDate(0, 0, n).Format("Mon")) }
	hour := func(days, hour int) time.Time {
		return time.Date(today.Year(), today.Month(), today.Day()+days, hour, 0, 0, 0, zone)
	}

	succeed(t, m.g, "PUT", "/users/ana/contact", `{"email":"ana@example.com","timezone":"Pacific/Auckland"}`)
	succeed(t, m.g, "PUT", "/users/ana/preferences", fmt.Sprintf(`{"pausedDays":[%q,%q],"emailSchedule":{"news":"daily"},"digestAt":"10:00"}`, day(0), day(1)))

	ids := []string{m.notify(`"message":"Comment"`), m.notify(`"kind":"news","message":"Daily"`)}
	if at := m.awaitHeld(ids...); !at.Equal(hour(2, 10)) {
		t.Errorf("the timeline expects it at %v", at.In(zone))
	}
	await.True(t, "the window of the pause", func() bool {
		return strings.Contains(fmt.Sprint(rdb.HGetAll(t.Context(), "user:{ana}:windows").Val()), "!")
	})
	if detail := m.awaitEmail(ids[0], "user_paused").Detail; !strings.Contains(detail, "which ends at") {
		t.Error(detail)
	}
	if inbox := succeed(t, m.g, "GET", "/users/ana/inbox", "").Body; strings.Contains(inbox, `"quiet"`) {
		t.Error("paused days leave pages alone:", inbox)
	}

	travel(hour(1, 11))
	await.True(t, "the daily digest to join the pause", func() bool {
		return !strings.Contains(fmt.Sprint(rdb.HGetAll(t.Context(), "user:{ana}:windows").Val()), "@")
	})

	travel(hour(2, 1))
	m.awaitEmail(m.notify(`"message":"At once"`), "sent")
	ids = append(ids, m.notify(`"kind":"news","message":"Today"`))
	m.awaitEmail(ids[2], "digest")

	travel(hour(2, 10))
	for _, id := range ids {
		m.awaitEmail(id, "sent")
	}

	if texts := m.awaitTexts(2); len(texts) != 2 || !strings.Contains(texts[1], "Comment") || !strings.Contains(texts[1], "Daily") {
		t.Error(texts)
	}
}

func TestIntegrationAnExtendedPauseOutlivesNoEmail(t *testing.T) {
	m, _, travel := newClockedMailroom(t, "HERALD_LOG_RETENTION=3d")

	began := time.Now()
	day := func(n int) string { return strings.ToLower(began.UTC().AddDate(0, 0, n).Format("Mon")) }

	m.pauseUntil(began.Add(47 * time.Hour))
	id := m.notify(`"message":"Comment","email":{"html":"The body"}`)
	m.awaitHeld(id)

	succeed(t, m.g, "PATCH", "/users/ana/preferences", fmt.Sprintf(`{"pausedDays":[%q,%q,%q,%q]}`, day(1), day(2), day(3), day(4)))
	at := m.awaitHeld(id)
	if at.Sub(began).Round(time.Hour) != 48*time.Hour {
		t.Fatalf("the timeline expects it after %v", at.Sub(began))
	}

	travel(began.Add(47*time.Hour + time.Minute))
	if again := m.awaitHeld(id); !again.Equal(at) || len(m.mock.Messages()) > 0 {
		t.Fatalf("now it expects it at %v, not %v", again, at)
	}

	travel(at)
	if text := m.awaitTexts(1)[0]; !strings.Contains(text, "The body") {
		t.Error(text)
	}
}

func TestIntegrationAnEmailOnlyNotificationIsNotHeldIntoQuietHoursThatOutlastIt(t *testing.T) {
	m, _, travel := newClockedMailroom(t)

	now := time.Now().UTC()
	hour := func(h time.Duration) string { return now.Add(h * time.Hour).Format("15:04") }

	succeed(t, m.g, "PATCH", "/users/ana/preferences", fmt.Sprintf(`{"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`, hour(2), hour(11)))
	m.pauseUntil(now.Add(3 * time.Hour))

	at := m.awaitHeld(m.notify(`"message":"Export","inbox":false,"ttl":"4h"`))
	if at.After(now.Add(2 * time.Hour)) {
		t.Fatalf("the timeline expects it after %v", at.Sub(now))
	}

	travel(at)
	m.awaitTexts(1)
}

func TestIntegrationAPauseThatEndsWithADailyDigestSharesItsEmail(t *testing.T) {
	m, rdb, travel := newClockedMailroom(t)

	end := time.Now().UTC().Add(5 * time.Hour).Truncate(time.Minute)
	succeed(t, m.g, "PATCH", "/users/ana/preferences", fmt.Sprintf(`{"emailSchedule":{"news":"daily"},"digestAt":%q}`, end.Format("15:04")))
	m.pauseUntil(end)

	m.awaitHeld(m.notify(`"message":"Comment"`), m.notify(`"kind":"news","message":"Daily"`))
	await.True(t, "both windows", func() bool { return rdb.ZCard(t.Context(), "user:{ana}:digested").Val() == 2 })

	travel(end.Add(-3 * time.Second))
	if text := m.awaitTexts(1)[0]; !strings.Contains(text, "Comment") || !strings.Contains(text, "Daily") {
		t.Error(text)
	}
}

func TestIntegrationPausedDaysThatEndWithADigestAtMidnightShareItsEmail(t *testing.T) {
	m, rdb, travel := newClockedMailroom(t)

	// In this zone it is about noon, so the day does not end during the test.
	zone, _ := time.LoadLocation(fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12))
	today := time.Now().In(zone)
	day := strings.ToLower(today.Format("Mon"))

	succeed(t, m.g, "PUT", "/users/ana/contact", fmt.Sprintf(`{"email":"ana@example.com","timezone":%q}`, zone))
	succeed(t, m.g, "PUT", "/users/ana/preferences", fmt.Sprintf(`{"pausedDays":[%q],"emailSchedule":{"news":"daily"},"digestAt":"00:00"}`, day))

	m.awaitHeld(m.notify(`"message":"Comment"`), m.notify(`"kind":"news","message":"Daily"`))
	await.True(t, "both windows", func() bool { return rdb.ZCard(t.Context(), "user:{ana}:digested").Val() == 2 })

	travel(time.Date(today.Year(), today.Month(), today.Day(), 23, 59, 57, 0, zone))
	if text := m.awaitTexts(1)[0]; !strings.Contains(text, "Comment") || !strings.Contains(text, "Daily") {
		t.Error(text)
	}
}

func TestIntegrationTheTimelineForecastsPausedDaysThatEndWithAWeeklyDigest(t *testing.T) {
	m, _, travel := newClockedMailroom(t, "HERALD_LOG_RETENTION=30d")

	tuesday := time.Now().UTC().Truncate(duration.Day).Add(36 * time.Hour)
	for tuesday.Weekday() != time.Tuesday {
		tuesday = tuesday.Add(duration.Day)
	}

	travel(tuesday)
	succeed(t, m.g, "PATCH", "/users/ana/preferences", `{"pausedDays":["sat","sun"],"emailSchedule":{"*":"weekly"},"digestAt":"00:00"}`)

	if detail := m.awaitEmail(m.notify(`"message":"Weekly"`), "user_paused").Detail; !strings.Contains(detail, "which ends at") {
		t.Error("the pause has not even begun:", detail)
	}
}

func TestIntegrationAWindowThatHasLostItsTimerAfterPausedDaysIsStillSent(t *testing.T) {
	m, rdb, travel := newClockedMailroom(t)

	now := time.Now().UTC()
	midnight := now.Truncate(duration.Day).Add(duration.Day)
	awaitWindow := func(mark string) {
		await.True(t, "the window "+mark, func() bool {
			return strings.Contains(fmt.Sprint(rdb.HGetAll(t.Context(), "user:{ana}:windows").Val()), mark)
		})
	}

	succeed(t, m.g, "PATCH", "/users/ana/preferences", fmt.Sprintf(`{"pausedDays":[%q]}`, strings.ToLower(now.Format("Mon"))))
	m.notify(`"message":"Comment"`)
	awaitWindow("!")

	travel(midnight)
	awaitWindow("@")

	// This is what a node leaves if it dies right after the move.
	m.g.Stop()
	rdb.Del(t.Context(), rdb.Keys(t.Context(), "digests1:*").Val()...)

	travel(midnight.Add(10 * time.Hour))
	m.awaitTexts(1)
}

func TestIntegrationASummaryIsDueByTheAgeOfANotificationFromBeforeThePause(t *testing.T) {
	m, _, travel := newClockedMailroom(t, "HERALD_LOG_RETENTION=90d")

	now := time.Now()
	travel(now.Add(-3 * duration.Day))
	id := m.notify(`"message":"Comment","fallback":{"after":"4d","via":["email"]}`)

	travel(now)
	m.pauseUntil(now.Add(14 * duration.Day))

	step := m.awaitEmail(id, "planned")
	if at := time.UnixMilli(*step.At); at.Sub(now).Round(time.Hour) != 11*duration.Day {
		t.Errorf("the timeline expects it at %v: %s", at, step.Detail)
	}
}
