package messaging_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// oldestRow returns the row of a user's first notification.
func (s *channelSite) oldestRow(userID string) timelineRow {
	rows := s.timeline(userID)

	return rows[len(rows)-1]
}

// forecasts checks that the row of a user's first notification and the summary name the time of its e-mail.
func (s *channelSite) forecasts(userID string, want time.Time, held bool) {
	s.t.Helper()

	step := s.oldestRow(userID).Channels.Email
	at := time.UnixMilli(step.At).UTC()
	if step.State != "pending" || at.Sub(want).Abs() > 5*time.Minute || strings.Contains(step.Detail, "quiet hours") != held {
		s.t.Errorf("%s's row should name %v: %+v", userID, want, step)
	}

	_, text := s.emailSummary(userID)
	if !strings.Contains(text, at.Format("at 15:04")) || strings.Contains(text, "quiet hours") != held {
		s.t.Errorf("%s's summary should name %v: %s", userID, want, text)
	}
}

func TestEmailComesWhenItWasForecast(t *testing.T) {
	s := startChannelSite(t)
	s.addUsers("urgent", "member", "event", "later", "shorter", "buried")

	start := s.now().UTC()
	inOneHour := start.Add(time.Hour)
	inFiveHours := start.Add(5 * time.Hour)

	for _, userID := range []string{"urgent", "member", "event"} {
		s.setQuietHours(userID, start.Add(-time.Hour), inFiveHours)
	}
	s.send("urgent", "a", "comment", highUrgency+inAnHour)
	s.send("member", "a", "comment", hourlyDigest)
	s.send("member", "b", "comment", highUrgency+hourlyDigest)
	s.send("event", "a", "comment", inOneGroup+inAnHour)
	s.send("event", "b", "comment", inOneGroup+highUrgency+inAnHour)

	s.setQuietHours("later", start.Add(30*time.Minute), inFiveHours)
	s.send("later", "a", "comment", inAnHour)

	s.send("shorter", "a", "comment", fallbackField("1s", "24h", "email"))
	s.send("shorter", "b", "comment", fallbackField("30m", "30m", "email"))

	s.call("PATCH", "/users/buried/preferences", inFiveHours.Format(`{"emailSchedule":{"*":"daily"},"digestAt":"15:04"}`))
	s.send("buried", "a", "daily", unlessRead)
	for range 25 {
		s.send("buried", "b", "comment", "")
	}
	s.mailedNow()

	for _, userID := range []string{"urgent", "member", "event", "shorter"} {
		s.forecasts(userID, inOneHour, false)
	}
	s.forecasts("later", inFiveHours, true)
	s.forecasts("buried", inFiveHours, false)

	s.mailedBy(s.now().Add(30 * time.Minute))
	s.mailedAt(s.now().Add(31*time.Minute), "event: a b", "member: a b", "shorter: a b", "urgent: a")

	s.mailedBy(inFiveHours.Add(-10 * time.Minute))
	s.setClock(inFiveHours)
	s.awaitStates("later", "email", "sent")
	s.mailedNow("buried: a", "later: a")
}

func TestSkippedEmailIsNotForecast(t *testing.T) {
	s := startChannelSite(t)
	inTwelveHours := s.now().UTC().Add(12 * time.Hour)
	waits := map[string]struct{ kind, fields string }{
		"delay":  {"comment", fallbackField("3h", "", "email")},
		"group":  {"comment", fallbackField("3h", "", "email") + inOneGroup},
		"digest": {"comment", fallbackField("1s", "3h", "email")},
		"daily":  {"daily", unlessRead},
	}

	var users []string
	for name, wait := range waits {
		for excuse, ttl := range map[string]string{"removed-": "", "off-": "", "muted-": "", "expired-": `,"ttl":"2h"`} {
			userID := excuse + name
			users = append(users, userID)

			s.addUsers(userID)
			s.call("PATCH", "/users/"+userID+"/preferences", inTwelveHours.Format(`{"digestAt":"15:04"}`))
			s.broadcast(userID, "a", wait.kind, `,"about":"issue"`+wait.fields+ttl)
		}
	}
	s.mailedNow()

	for name, wait := range waits {
		s.call("POST", "/topics/removed-"+name+"/members", `{"remove":["removed-`+name+`"]}`)
		s.call("PATCH", "/users/off-"+name+"/preferences", `{"channels":{"`+wait.kind+`":{"email":false}}}`)
		s.call("PUT", "/users/muted-"+name+"/inbox/mutes/issue", "")
	}

	promise := regexp.MustCompile(`is due|is held|on its way|notifications? (is|are) waiting`)
	for _, userID := range slices.Sorted(slices.Values(users)) {
		step := s.oldestRow(userID).Channels.Email
		if step.State != "skipped" && !strings.Contains(step.Detail, "will be skipped") {
			t.Errorf("%s's row: %+v", userID, step)
		}

		_, text := s.emailSummary(userID)
		if promise.MatchString(text) {
			t.Errorf("%s's summary: %s", userID, text)
		}
	}

	s.mailedBy(inTwelveHours)
}

func TestSummaryPutsTheUsersOwnCauseBeforeADefault(t *testing.T) {
	kinds := t.TempDir() + "/kinds.json"
	if err := os.WriteFile(kinds, []byte(`[{"kind":"tip","default":{"email":false}},{"kind":"ad","default":{"inbox":false}}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	s := startChannelSite(t, "HERALD_KINDS_FILE="+kinds)
	s.addUsers("muted", "read", "mailed", "tips")
	wanted := map[string]string{
		"muted": "turned_off: The user has muted issue", "read": "seen_in_app: ", "mailed": "ok: ",
		"tips": "turned_off: Email is turned off for the kind tip by default",
	}

	s.call("PUT", "/users/muted/inbox/mutes/issue", "")
	for userID := range wanted {
		if userID != "tips" {
			s.send(userID, "a", "comment", `,"about":"issue"`+inAnHour)
		}
		s.send(userID, "b", "ad", inAnHour)
		s.send(userID, "c", "tip", inAnHour)
	}
	s.call("POST", "/users/read/inbox/read", `{"about":"issue"}`)
	s.mailedBy(s.now().Add(time.Hour), "mailed: a")

	for userID, want := range wanted {
		reason, text := s.emailSummary(userID)
		if !strings.HasPrefix(reason+": "+text, want) {
			t.Errorf("%s: got %s: %s, want %s", userID, reason, text, want)
		}
	}
}
