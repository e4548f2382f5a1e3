package messaging_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

const hourlyDigest = `,"fallback":{"after":1,"unless":"read","via":["email"],"digest":"1h"}`

// Each span has a change of daylight saving in Berlin and one on Lord Howe Island.
func TestIntegrationDigestsForAMonth(t *testing.T) {
	t.Parallel()

	year := time.Now().Year() + 1
	for _, first := range []time.Time{time.Date(year, time.March, 16, 0, 0, 0, 0, time.UTC), time.Date(year, time.September, 29, 0, 0, 0, 0, time.UTC)} {
		t.Run(first.Month().String(), func(t *testing.T) { playMonth(startDigestSite(t), first) })
	}
}

func playMonth(d *digestSite, first time.Time) {
	// In the order in which their days begin.
	readers := []struct {
		id, zone     string
		hour, minute int
	}{{"howe", "Australia/Lord_Howe", 7, 45}, {"kolkata", "Asia/Kolkata", 9, 0}, {"berlin", "Europe/Berlin", 9, 0}}

	for _, r := range readers {
		d.addReader(r.id)
		d.setZone(r.id, r.zone)
	}
	d.call("PATCH", "/users/howe/preferences", `{"digestAt":"07:45"}`)
	d.moveTo(first.Add(-12 * time.Hour))

	var weekly []string
	for n := range 34 {
		date := first.AddDate(0, 0, n)
		name := fmt.Sprintf("%02d", n)

		for _, r := range readers {
			d.send(r.id, "d"+name, "daily", unlessRead)
			d.send(r.id, "w"+name, "weekly", unlessRead)
			d.send(r.id, "read", []string{"daily", "weekly"}[n%2], `,"about":"read"`+unlessRead)
		}
		d.mailedNow()

		names := []string{"d" + name}
		weekly = append(weekly, "w"+name)
		if date.Weekday() == time.Monday {
			names, weekly = append(names, weekly...), nil
		}

		for _, r := range readers {
			zone, err := time.LoadLocation(r.zone)
			if err != nil {
				d.t.Fatal(err)
			}

			d.call("POST", "/users/"+r.id+"/inbox/read", `{"about":"read"}`)
			d.mailedAt(time.Date(date.Year(), date.Month(), date.Day(), r.hour, r.minute, 0, 0, zone), r.id+": "+strings.Join(names, " "))
		}
	}
}

// awaitWindow waits until one of a user's windows has been moved to a time.
func (d *digestSite) awaitWindow(userID string, closes time.Time) {
	d.t.Helper()

	await.True(d.t, userID+"'s digest moves", func() bool {
		return slices.Contains(d.rdb.HVals(d.t.Context(), "user:{"+userID+"}:windows").Val(), fmt.Sprint(closes.UnixMilli()))
	})
}

func changeTimeZones(d *digestSite) {
	d.moveTo(d.utc(0, "15:00")) // after the hour in New York

	for _, userID := range []string{"east", "west", "quiet", "late"} {
		d.addReader(userID)
		d.send(userID, "a", "daily", unlessRead)
	}
	d.mailedNow()

	d.setZone("east", "Asia/Kolkata")
	d.setZone("west", "America/New_York")
	d.call("PATCH", "/users/quiet/preferences", `{"quietHours":{"from":"01:00","to":"02:00","timezone":"Europe/Berlin"}}`)
	d.awaitWindow("east", d.utc(tuesday, "03:30"))
	d.awaitWindow("quiet", d.utc(tuesday, "08:00"))

	d.send("east", "b", "daily", unlessRead)
	d.send("west", "b", "daily", unlessRead)
	d.mailedNow()
	d.mailedAt(d.utc(tuesday, "03:30"), "east: a b")

	d.setZone("late", "Asia/Tokyo") // where the hour has passed
	await.True(d.t, "the overdue digest", func() bool { return len(d.mail.Messages()) > d.seen })
	d.mailedNow("late: a")

	d.mailedAt(d.utc(tuesday, "08:00"), "quiet: a")
	d.mailedAt(d.utc(tuesday, "14:00"), "west: a b")
	d.mailedBy(d.utc(wednesday, "15:00"))
}

func TestPendingDigestFollowsTheTimeZone(t *testing.T) { changeTimeZones(startDigestSite(t)) }

func TestIntegrationPendingDigestFollowsTheTimeZoneOnACluster(t *testing.T) {
	t.Parallel()

	cluster, clock := redistest.StartClusterWithClock(t, 3)
	d := &digestSite{clock: clock}
	for _, primary := range cluster.Primaries {
		d.primaries = append(d.primaries, primary.Client())
	}
	d.start(t, cluster.URL(), cluster.Client())

	changeTimeZones(d)
}

func TestScheduleReplacesThePublishedDigest(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")
	d.call("PATCH", anasGeneral, `{"emailSchedule":{"now":"immediate"}}`)

	d.send("ana", "daily", "daily", hourlyDigest)
	d.send("ana", "published", "other", hourlyDigest)
	d.send("ana", "now", "now", hourlyDigest)

	d.mailedNow("ana: now")
	d.mailedBy(d.now().Add(time.Hour), "ana: published")
	d.mailedAt(d.utc(tuesday, "09:00"), "ana: daily")
}

func TestScheduleAppliesOnlyToEmailThatTheFallbackNames(t *testing.T) {
	var pushes atomic.Int64
	d := startDigestSite(t)

	service := pushtest.Start(t)
	service.Intercept(func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		pushes.Add(1)
		w.WriteHeader(http.StatusCreated)
	})
	d.addReader("ana")
	d.expect(d.as("ana", "GET", "/push/key", ""), 200)
	if a := d.as("ana", "POST", "/push/subscriptions", string(service.Subscribe().Subscription)); a.Status/100 != 2 {
		t.Fatal(a.Status, a.Body)
	}

	pushed := func(want int64) {
		t.Helper()
		if got := pushes.Load(); got != want {
			t.Fatalf("%d pushes, want %d", got, want)
		}
	}

	d.send("ana", "none", "daily", "")
	d.send("ana", "push", "daily", `,"fallback":{"after":1,"via":["webpush"]}`)
	d.send("ana", "both", "daily", `,"fallback":{"after":1,"via":["webpush","email"]}`)
	d.send("ana", "hourly", "daily", `,"fallback":{"after":1,"via":["webpush","email"],"digest":"1h"}`)
	d.mailedNow()
	pushed(2)

	d.mailedBy(d.now().Add(time.Hour))
	pushed(3)

	d.mailedAt(d.utc(tuesday, "09:00"), "ana: both hourly")
	pushed(3)
}

func TestUrgentAndLockedEmailDoesNotWait(t *testing.T) {
	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(`[{"kind":"bill","label":"Bills","locked":true,"lockedChannels":["email"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	d := startDigestSite(t, "HERALD_KINDS_FILE="+kinds)
	d.addReader("ana")
	d.call("PATCH", anasGeneral, `{"emailSchedule":{"*":"daily"}}`)

	const urgent = `,"urgency":"high"`
	event := func(group, kind, more string) {
		d.send("ana", group, kind, `,"group":{"key":"`+group+`"}`+more+unlessRead)
	}

	d.send("ana", "plain", "daily", unlessRead)
	d.send("ana", "urgent", "daily", urgent+hourlyDigest)
	d.send("ana", "locked", "bill", hourlyDigest)
	for _, group := range []string{"urged", "billed", "calm"} {
		event(group, "daily", "")
	}
	d.mailedNow("ana: locked", "ana: urgent")

	event("urged", "daily", urgent)
	event("billed", "bill", "")
	event("calm", "daily", "")
	d.mailedNow("ana: billed", "ana: urged")

	d.mailedAt(d.utc(tuesday, "09:00"), "ana: billed calm plain") // the bill has its own group
}

func TestScheduledGroupIsMailedOnce(t *testing.T) {
	d := startDigestSite(t)
	d.MixKinds()
	d.addReader("ana")

	event := func(group, kind string) { d.send("ana", group, kind, `,"group":{"key":"`+group+`"}`+unlessRead) }

	event("weekly", "weekly")
	event("sooner", "weekly")
	event("later", "daily")
	d.mailedNow()

	event("sooner", "daily")
	event("later", "weekly")
	d.mailedNow()
	d.mailedAt(d.utc(tuesday, "09:00"), "ana: later sooner")

	event("weekly", "weekly")
	d.mailedNow()
	d.mailedAt(d.utc(nextMonday, "09:00"), "ana: later weekly")
	d.mailedBy(d.utc(nextMonday+7, "09:00"))
}

func TestScheduledEventNeitherPostponesNorJoinsAnEarlierOne(t *testing.T) {
	d := startDigestSite(t)
	d.MixKinds()
	d.addReader("ana")

	const grouped = `,"group":{"key":"g"},"fallback":{"after":"10m","unless":"read","via":["email"]}`
	d.send("ana", "mention", "mention", grouped)
	d.send("ana", "comment", "daily", grouped)
	d.send("ana", "tip", "weekly", grouped)

	d.mailedBy(d.now().Add(11*time.Minute), "ana: mention")
	d.mailedAt(d.utc(tuesday, "09:00"), "ana: comment mention")
	d.mailedAt(d.utc(nextMonday, "09:00"), "ana: comment mention tip")
	d.mailedBy(d.utc(nextMonday+7, "09:00"))
}

func TestNewScheduleAppliesLaterAndTurningOffAtOnce(t *testing.T) {
	d := startDigestSite(t)
	for _, userID := range []string{"ana", "bo"} {
		d.addReader(userID)
		d.send(userID, "before", "daily", unlessRead)
		d.send(userID, "weekly", "weekly", unlessRead)
	}
	d.mailedNow()

	d.call("PATCH", anasGeneral, `{"emailSchedule":{"daily":"immediate"}}`)
	d.call("PATCH", "/users/bo/preferences", `{"channels":{"daily":{"email":false}}}`)
	d.send("ana", "after", "daily", unlessRead)
	d.mailedNow("ana: after")

	d.mailedAt(d.utc(tuesday, "09:00"), "ana: before")
	d.mailedAt(d.utc(nextMonday, "09:00"), "ana: weekly", "bo: weekly")
}

func TestItemThatEndsBeforeMondayIsMailedEarlier(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")

	d.send("ana", "brief", "weekly", `,"ttl":"72h"`+unlessRead)
	d.send("ana", "lasting", "weekly", `,"ttl":"240h"`+unlessRead)
	d.mailedNow()

	d.mailedAt(d.utc(thursday, "09:00"), "ana: brief")
	d.mailedAt(d.utc(nextMonday, "09:00"), "ana: lasting")
}

func TestWeeklyIsDailyWithAShortRetention(t *testing.T) {
	d := startDigestSite(t, "HERALD_LOG_RETENTION=312h")
	d.addReader("ana")

	d.send("ana", "a", "weekly", unlessRead)
	d.mailedNow()
	d.mailedAt(d.utc(tuesday, "09:00"), "ana: a")
}

func TestRegisteredWorkspacesHaveTheirOwnDigests(t *testing.T) {
	d := startDigestSite(t)
	d.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	d.call("PUT", "/workspaces/beta", `{"name":"Beta"}`)

	d.addReader("ana")
	d.setZone("bo", "") // who has no general preferences
	d.call("PUT", "/users/bo/preferences/workspaces/acme", `{"emailSchedule":{"*":"weekly"}}`)

	for _, workspace := range []string{"acme", "beta", "x", "y"} {
		for _, userID := range []string{"ana", "bo"} {
			d.send(userID, workspace, "daily", `,"workspace":"`+workspace+`"`+hourlyDigest)
		}
	}
	d.send("ana", "none", "daily", unlessRead)
	d.mailedNow()

	d.mailedBy(d.now().Add(time.Hour), "bo: beta", "bo: x y")
	d.mailedAt(d.utc(tuesday, "09:00"), "ana: acme", "ana: beta", "ana: none x y")
	d.mailedAt(d.utc(nextMonday, "09:00"), "bo: acme")
}

func TestLeavingAndErasureEndPendingDigests(t *testing.T) {
	d := startDigestSite(t)
	d.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)

	for _, userID := range []string{"leaver", "erased"} {
		d.addReader(userID)
		d.send(userID, "acme", "daily", `,"workspace":"acme"`+unlessRead)
		d.send(userID, "group", "weekly", `,"workspace":"acme","group":{"key":"a"}`+unlessRead)
		d.send(userID, "x", "daily", `,"workspace":"x"`+unlessRead)
		d.send(userID, "y", "daily", `,"workspace":"y"`+unlessRead)
	}
	d.mailedNow()

	for _, path := range []string{"leaver/workspaces/acme", "leaver/workspaces/x", "erased/workspaces/acme", "erased"} {
		d.call("DELETE", "/users/"+path, "")
	}

	ctx := t.Context()
	remains := d.rdb.Keys(ctx, "user:{erased}:*").Val()
	for _, key := range d.rdb.Keys(ctx, "digests1:*:due").Val() {
		timers := d.rdb.ZRange(ctx, key, 0, -1).Val()
		remains = append(remains, slices.DeleteFunc(timers, func(timer string) bool { return !strings.Contains(timer, "erased") })...)
	}
	if len(remains) > 0 {
		t.Errorf("the erasure has left %q", remains)
	}

	d.mailedAt(d.utc(tuesday, "09:00"), "leaver: y")
	d.mailedAt(d.utc(nextMonday, "09:00"))

	if keys := slices.Concat(d.rdb.Keys(ctx, "*digests1*").Val(), d.rdb.Keys(ctx, "*:windows").Val()); len(keys) > 0 {
		t.Errorf("%q remain", keys)
	}
}
