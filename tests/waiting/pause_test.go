package waiting

import (
	"flag"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/tests/model/site"
)

const (
	duringPause = "Your notifications are paused."
	afterPause  = "while your notifications were paused"
)

var whole = flag.Bool("waiting.whole", false, "let the busy pause last 30 days instead of 5")

// publishDay sends ana a day's comments, whose titles have the numbers from first on.
func (d deployment) publishDay(first, n int) {
	var items []string

	for i := first; i < first+n; i++ {
		message := fmt.Sprintf(`{"title":"Comment <%d> on the login page","text":"I can reproduce this in Safari, but only after a reload.","url":"https://app.example.com/issues/%[1]d#comment-%[1]d"}`, i)
		group := ""
		if i%10 == 0 {
			group = fmt.Sprintf(`"group":{"key":"issue:%d"},`, i)
		}

		items = append(items, `{"userId":"ana","message":`+message+`,`+group+byEmail+`}`)
	}

	d.call("POST", "/notify/batch", `{"notifications":[`+strings.Join(items, ",")+`]}`)
}

var (
	commentNumber = regexp.MustCompile(`Comment <(\d+)>`)
	countedLine   = regexp.MustCompile(`(?m)^and (\d+) more`)
)

// tally returns how many different comments the emails list, and how many they only count. None may be listed twice.
func (d deployment) tally() (listed, counted int) {
	seen := map[string]bool{}

	for _, m := range d.emails() {
		for _, match := range commentNumber.FindAllStringSubmatch(m.Plain, -1) {
			if seen[match[1]] || !strings.Contains(m.HTML, "Comment &lt;"+match[1]+"&gt;") {
				d.t.Errorf("comment %s is repeated, or missing from the HTML", match[1])
			}

			seen[match[1]] = true
		}

		for _, match := range countedLine.FindAllStringSubmatch(m.Plain, -1) {
			n, _ := strconv.Atoi(match[1])
			counted += n
		}
	}

	return len(seen), counted
}

// liveThroughPause pauses for some days, on each of which ana gets perDay comments in batches.
func (d deployment) liveThroughPause(days, perDay int) {
	const batch = 100

	d.pauseFor(time.Duration(days) * day)
	began := d.Now()

	for i := range days {
		for sent := 0; sent < perDay; sent += batch {
			d.publishDay(i*perDay+sent, min(batch, perDay-sent))
			d.Settle()
		}

		d.pass(began.Add(time.Duration(i+1)*day + time.Minute).Sub(d.Now()))
	}
}

func eachDeployment(t *testing.T, test func(t *testing.T, d deployment, summaryEvery time.Duration)) {
	for name, c := range map[string]struct {
		options      site.Options
		summaryEvery time.Duration
	}{
		"7d":      {retention("7d"), 6 * day},
		"auto":    {retention("auto"), 14 * day},
		"90d":     {retention("90d"), 14 * day},
		"Cluster": {site.Options{Cluster: true, Env: []string{"HERALD_LOG_RETENTION=7d"}}, 6 * day},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, start(t, c.options), c.summaryEvery)
		})
	}
}

func TestIntegrationALongPauseListsEveryNotification(t *testing.T) {
	eachDeployment(t, func(t *testing.T, d deployment, summaryEvery time.Duration) {
		d.liveThroughPause(30, 20)

		if listed, counted := d.tally(); listed != 600 || counted != 0 {
			t.Errorf("%d are listed, and %d counted", listed, counted)
		}

		emails := d.emails()
		if first := emails[0].At.Sub(sunday); first < summaryEvery || first > summaryEvery+time.Hour {
			t.Errorf("the first summary came after %v", first)
		}

		d.expectText(emails[0], duringPause)
		t.Log(len(emails), "emails")
	})
}

func TestIntegrationABusyPauseListsOrCountsEveryNotification(t *testing.T) {
	days := 5
	if *whole {
		days = 30
	}

	eachDeployment(t, func(t *testing.T, d deployment, _ time.Duration) {
		d.liveThroughPause(days, 400)

		listed, counted := d.tally()
		if listed+counted != days*400 {
			t.Errorf("%d are listed, and %d counted", listed, counted)
		}

		t.Log(listed, "listed and", counted, "counted in", len(d.emails()), "emails")
	})
}

func TestExtendingAPauseKeepsTheRhythmOfSummaries(t *testing.T) {
	t.Parallel()

	d := start(t, retention("7d"))
	d.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	d.pauseFor(4 * day)

	first := d.notify(`"message":"First"`, byEmail)
	d.pass(2 * day)
	d.notify(`"message":"Second"`, byEmail)
	d.notify(`"message":"At Acme","workspace":"acme"`, byEmail)
	d.pauseFor(7 * day)
	d.Settle()
	d.expectForecast(first, sunday.Add(6*day), "in a summary")

	d.pass(4*day - time.Hour)
	d.expectEmails(0)

	d.pass(time.Hour)
	d.pass(time.Minute)
	d.expectSummaries("First", "Second", "At Acme")

	d.notify(`"message":"Third"`, byEmail)
	d.pass(2 * day)
	d.expectEmails(2)

	d.pass(day)
	d.expectText(d.expectEmails(3)[2], "Third", afterPause)
}

func TestAReadNotificationCausesNoSummary(t *testing.T) {
	t.Parallel()

	d := start(t, retention("7d"))
	d.pauseFor(7 * day)

	read := d.notify(`"message":"Was read"`, byEmail)
	d.pass(2 * day)
	d.notify(`"message":"Unread"`, byEmail)
	d.call("POST", "/users/ana/inbox/state", `{"read":true,"ids":[`+read+`]}`)

	d.pass(4*day + time.Hour)
	d.expectEmails(0)

	d.pass(day)
	d.expectText(d.expectEmails(1)[0], "Unread", afterPause)
}

func TestSummariesOfAllWorkspacesGoBeforeTheInboxIsFull(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_LOG_LENGTH=20"}})
	d.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	d.pauseFor(3 * day)

	d.notify(`"message":"At Acme","workspace":"acme"`, byEmail)
	d.publishDay(0, 8)
	d.pass(time.Minute)
	d.expectEmails(0)

	d.publishDay(8, 1)
	d.pass(time.Minute)

	for _, m := range d.expectEmails(2) {
		d.expectText(m, duringPause)
	}
}

func TestALowerRetentionBringsTheSummaryForward(t *testing.T) {
	t.Parallel()

	d := start(t, retention("auto"))
	d.pauseFor(30 * day)
	d.notify(`"message":"Comment"`, byEmail)
	d.pass(7 * day)
	d.expectEmails(0)

	// This is what the deployment records when a lack of memory has shortened the history to eight days.
	d.Redis().Do(t.Context(), "ZADD", "herald:retention:evicted", d.Now().Add(-8*day).UnixMilli(), "upTo")
	d.pass(time.Minute)
	d.pass(16 * time.Minute)
	d.expectText(d.expectEmails(1)[0], "Comment", duringPause)
}

func TestAPauseHoldsAWeeklyDigestUnderAuto(t *testing.T) {
	t.Parallel()

	d := start(t, retention("auto"))
	d.pass(day)
	d.prefer(`{"emailSchedule":{"*":"weekly"}}`)

	for i := range 6 {
		d.publishDay(i, 1)
		d.pass(day)
	}

	d.pauseFor(5 * day) // from Sunday to Friday
	for range 4 {
		d.pass(day)
	}
	d.expectEmails(0)

	d.pass(day)
	d.expectEmails(1)

	if listed, _ := d.tally(); listed != 6 {
		t.Errorf("%d are listed", listed)
	}
}

func TestPausedDaysFollowTheTimezonePreference(t *testing.T) {
	t.Parallel()

	const bySMS = `"fallback":{"after":1,"via":["sms"]}`

	d := start(t, site.Options{SMS: true})
	d.prefer(`{"linked":{"sms":{}},"pausedDays":["sat","sun"],"timezone":"America/Los_Angeles"}`)
	d.call("PUT", "/users/ana/preferences", `{"quietHours":{"from":"08:00","to":"09:00"}}`)

	d.pass(14 * time.Hour) // Monday 02:00 in UTC
	d.notify(`"message":"Sunday evening"`, bySMS)
	d.pass(5 * day)
	d.notify(`"message":"Friday evening"`, bySMS)
	d.Settle()

	if got := d.Received(); len(got) != 1 || !strings.Contains(got[0].Text, "Friday evening") {
		t.Errorf("%+v", got)
	}

	for _, c := range [][3]string{
		{"PATCH /users/ana/preferences", `{}`, `"timezone":"America/Los_Angeles","timezoneSource":"timezone"`},
		{"PATCH /users/ana/preferences", `{"quietHours":{"timezone":"Asia/Tokyo"}}`, `"timezone":"Asia/Tokyo","timezoneSource":"quietHours"`},
		{"PATCH /users/ana/preferences", `{"quietHours":null,"timezone":null}`, `"timezone":"UTC","timezoneSource":"default"`},
		{"PUT /users/ana/contact", `{"email":"ana@example.com","timezone":"Europe/Rome"}`, `"timezone":"Europe/Rome","timezoneSource":"contact"`},
	} {
		method, path, _ := strings.Cut(c[0], " ")
		d.call(method, path, c[1])

		if got := string(d.call("GET", "/users/ana/preferences?include=options", "").Body); !strings.Contains(got, c[2]) {
			t.Errorf("after %s: %s", c[1], got)
		}
	}
}

func TestEphemeralEventsReachOnlyQuietConnectionsDuringAPauseOrQuietHours(t *testing.T) {
	for name, cluster := range map[string]bool{"one server": false, "Cluster": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{Cluster: cluster})
			d.call("POST", "/topics/team/members", `{"add":["ana"]}`)
			d.pauseFor(day)

			quiet := openStream(d, "ana", "&quiet=1")
			defer quiet.close()
			other := openStream(d, "ana", "")
			defer other.close()

			if !strings.Contains(quiet.hello, `"pausedUntil":"2031-06-02T12:00:`) {
				t.Error("a new page is not told of the pause:", quiet.hello)
			}

			expectSilent := func(when string) {
				for _, to := range []string{`"userId":"ana"`, `"userIds":["ana","bo"]`, `"topics":["team"]`, `"everyone":true`} {
					body := d.call("POST", "/notify", `{`+to+`,"ephemeral":true,"message":"Please reload"}`).Body
					if strings.Contains(string(body), "skipped") {
						t.Fatalf("%s, %s: %s", when, to, body)
					}

					if frames := quiet.readUntil("Please reload"); !strings.Contains(frames[len(frames)-1], `"quiet":true`) {
						t.Errorf("%s, %s: %q", when, to, frames)
					}
				}
			}

			expectSilent("in a pause")

			d.prefer(`{"quietHours":{"from":"10:00","to":"20:00","timezone":"UTC"}}`)
			expectSilent("in a pause and quiet hours")

			d.prefer(`{"pausedUntil":null}`)
			expectSilent("in quiet hours")

			if frames := fmt.Sprint(other.readAll()); strings.Contains(frames, "Please reload") {
				t.Error(frames)
			}
		})
	}
}

func TestOpenPagesHearOfAResumeThatTheirNodeHasMissed(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(day)

	page := openStream(d, "ana", "&quiet=1")
	defer page.close()

	// One transaction ends the node's subscription and the pause, as the gateway stores that.
	transaction := d.Redis().TxPipeline()
	transaction.ClientKillByFilter(t.Context(), "TYPE", "pubsub")
	transaction.Del(t.Context(), "user:{ana}:preferences")
	transaction.HSet(t.Context(), "user:{ana}:state", "chosenAt", d.Now().Add(time.Second).UnixMilli())

	if _, err := transaction.Exec(t.Context()); err != nil {
		t.Fatal(err)
	}

	page.readUntil(`{"type":"preferences"}`)

	again := openStream(d, "ana", "")
	defer again.close()

	if strings.Contains(again.hello, "pausedUntil") {
		t.Error(again.hello)
	}
}

func TestTheTimelineNamesAPauseThatHasEnded(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{})
	d.pauseFor(time.Hour)
	id := d.notify(`"message":"Comment"`)
	d.prefer(`{"pausedUntil":null}`)

	for range 2 {
		body := string(d.call("GET", "/users/ana/timeline?notification="+id, "").Body)
		if !strings.Contains(body, `"cause":"user_paused"`) || strings.Contains(body, "quiet hours") {
			t.Error(body)
		}

		d.Restart()
	}
}

func TestAWeeklyDigestThatIsOnTimeDoesNotSpeakOfAPause(t *testing.T) {
	t.Parallel()

	d := start(t, retention("90d"))
	d.pass(2 * day)
	d.prefer(`{"pausedDays":["sat","sun"],"emailSchedule":{"*":"weekly"}}`)
	d.notify(`"message":"On Tuesday"`, byEmail)
	d.notify(`"message":"Also on Tuesday"`, byEmail)
	d.pass(6 * day)

	if m := d.expectEmails(1)[0]; strings.Contains(m.Plain, afterPause) {
		t.Errorf("nothing was held:\n%s", m.Plain)
	}
}

func TestAPauseThatEndsOnAPausedDayListsEveryNotification(t *testing.T) {
	t.Parallel()

	d := start(t, retention("90d"))
	d.prefer(`{"pausedDays":["sat","sun"]}`)
	d.pauseFor(7 * day)
	d.pass(2 * day)

	d.publishDay(0, 100)
	d.publishDay(100, 100)
	d.pass(6 * day)

	if listed, counted := d.tally(); listed != 200 || counted != 0 {
		t.Errorf("%d are listed, and %d counted", listed, counted)
	}

	d.expectText(d.emails()[0], afterPause)
}

func TestTheTimelineNamesWhatHoldsEmailBack(t *testing.T) {
	for preferences, want := range map[string]string{
		`{"pausedDays":["sun"],"timezone":"Asia/Tokyo"}`: "paused days, in the time zone Asia/Tokyo",
		pausedUntil(sunday.Add(30 * day)):                "pause holds it",
		`{"channels":{"*":{"inbox":false}}}`:             "Everything is muted for all kinds",
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{})
			d.prefer(preferences)
			d.notify(`"message":"A comment"`, byEmail)
			d.pass(time.Minute)

			if got := string(d.call("GET", "/users/ana/timeline", "").Body); !strings.Contains(got, want) {
				t.Error(got)
			}
		})
	}
}

// The notifications may be about to leave the inbox, so they cannot wait for the limit's period.
func TestTheFloodLimitDoesNotHoldTheRestOfAPausesEmail(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=1/1h"}})
	d.prefer(`{"pausedDays":["sun"]}`)

	for _, name := range []string{"First", "Second", "Third"} {
		d.notify(invoice(name, strings.Repeat("<p>"+name+" line.</p>", 1000)), always)
	}

	d.pass(time.Minute)
	d.prefer(`{"pausedDays":null}`)
	d.pass(time.Minute)
	d.expectEmails(3)
}

// The pause ends before the quiet hours, so it never holds these emails, however many they are.
func TestAPauseDoesNotHoldWhatQuietHoursHavePostponed(t *testing.T) {
	t.Parallel()

	d := start(t, site.Options{Env: []string{"HERALD_FLOOD_LIMIT=off"}})
	d.prefer(quietUntil15)
	id := d.notify(`"message":"Invoice"`, always)
	d.pass(time.Minute)
	d.pauseFor(time.Hour)
	d.pass(time.Minute)

	d.expectForecast(id, sunday.Add(3*time.Hour), "quiet hours")

	if got := d.emailStep(id); strings.Contains(got.Detail, "pause") {
		t.Error(got.Detail)
	}
}

// expectSummaries fails unless exactly two emails have arrived, both as summaries, and one of them has each text.
func (d deployment) expectSummaries(texts ...string) {
	d.t.Helper()

	var both site.Message
	for _, m := range d.expectEmails(2) {
		d.expectText(m, duringPause)
		both.Plain += m.Plain
		both.HTML += m.HTML
	}

	d.expectText(both, texts...)
}

func TestASummaryByAgeReleasesAllWorkspaces(t *testing.T) {
	t.Parallel()

	d := start(t, retention("7d"))
	d.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	d.pauseFor(30 * day)

	d.notify(`"message":"The oldest"`, byEmail)
	d.pass(2 * day)
	atAcme := d.notify(`"message":"At Acme","workspace":"acme"`, byEmail)
	d.pass(time.Minute)
	d.expectForecast(atAcme, sunday.Add(6*day), "in a summary")

	d.pass(4*day - time.Hour)
	d.expectEmails(0)

	d.pass(time.Hour)
	d.pass(time.Minute)
	d.expectSummaries("The oldest", "At Acme")

	d.notify(`"message":"Later","workspace":"acme"`, byEmail)
	d.pass(5 * day)
	d.expectEmails(2)
}

func TestAnUrgentTextTakesNoOthersThroughAPause(t *testing.T) {
	const bySMS = `"fallback":{"after":1,"via":["sms"],"digest":1}`

	// The quiet hours end after three hours.
	for pause, want := range map[time.Duration]int{time.Hour: 2, day: 1} {
		t.Run(pause.String(), func(t *testing.T) {
			t.Parallel()

			d := start(t, site.Options{SMS: true})
			d.prefer(`{"linked":{"sms":{}}}`)
			d.prefer(quietAfternoon)
			d.pauseFor(pause)

			id := d.notify(`"message":"A like"`, bySMS)
			d.pass(time.Minute)
			d.notify(`"message":"An alarm","urgency":"high"`, strings.Replace(bySMS, `"after":1`, `"after":60`, 1))

			if got := d.stepOf(id, "sms"); strings.Contains(got.Detail, "will be skipped") != (want == 1) {
				t.Errorf("the forecast is %+v", got)
			}

			d.pass(time.Minute)
			d.pass(time.Minute)

			got := d.Received()
			if len(got) != 1 || !strings.Contains(got[0].Text, "An alarm") || strings.Contains(got[0].Text, "A like") {
				t.Fatalf("during the pause: %+v", got)
			}

			d.pass(3 * time.Hour)
			d.pass(time.Minute)

			got = d.Received()
			if len(got) != want || (want == 2 && !strings.Contains(got[1].Text, "A like")) {
				t.Errorf("after the quiet hours: %+v", got)
			}
		})
	}
}

func TestWhatAnUrgentTextLeavesBehindStaysInItsWorkspace(t *testing.T) {
	t.Parallel()

	const bySMS = `"fallback":{"after":1,"via":["sms"],"digest":"10m"}`

	d := start(t, site.Options{SMS: true})
	d.prefer(`{"linked":{"sms":{}}}`)
	d.prefer(quietAfternoon)
	d.pauseFor(day)

	d.notify(`"message":"A later alarm","urgency":"high"`, strings.Replace(bySMS, "10m", "8h", 1))
	d.notify(`"message":"A like","workspace":"acme"`, bySMS)
	d.notify(`"message":"An alarm","workspace":"acme","urgency":"high"`, bySMS)

	for _, length := range []time.Duration{time.Minute, 11 * time.Minute, time.Minute} {
		d.pass(length)
	}

	got := d.Received()
	if len(got) != 1 || !strings.Contains(got[0].Text, "An alarm") {
		t.Errorf("long before the other digest is due: %+v", got)
	}
}
