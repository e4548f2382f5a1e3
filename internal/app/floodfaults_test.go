package app_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
	"herald/sdk"
)

func (m *mailroom) sending() (state sdk.Sending) {
	m.t.Helper()

	if err := json.Unmarshal([]byte(succeed(m.t, m.g, "GET", "/sending", "").Body), &state); err != nil {
		m.t.Fatal(err)
	}

	return state
}

func (m *mailroom) publishMany(n int, fields string) {
	m.t.Helper()

	items := slices.Repeat([]string{`{"userId":"ana","message":"Flood",` + fields + `}`}, n)
	succeed(m.t, m.g, "POST", "/notify/batch", `{"notifications":[`+strings.Join(items, ",")+`]}`)
}

// nextMillisecond returns a time that is later than all publishes so far, and has come.
func nextMillisecond(t *testing.T) int64 {
	next := time.Now().UnixMilli() + 1
	await.True(t, "the next millisecond", func() bool { return time.Now().UnixMilli() >= next })

	return next
}

func TestMentionAndItsEmailOutlastAFlood(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	m := newMailroom(t, "REDIS_URL="+server.URL(), "HERALD_PUBLISH_LIMIT=off")

	succeed(t, m.g, "POST", "/sending/pause", "")
	mention := m.publish("Mention", `"workspace":"beta","kind":"mention"`)

	var sizes []int
	for i := range 500 {
		m.publishMany(100, fmt.Sprintf(`"workspace":"acme","kind":"k%d"`, i%2))

		if i%25 == 24 {
			sizes = append(sizes, redistest.StoredBytes(t, server.Client()))
			length := server.Client().XLen(t.Context(), "user:{ana}:log").Val()
			expectAnswer(t, m.g.Backend("GET", "/users/ana/inbox?kind=mention", ""), 200, fmt.Sprintf(`"unread":%d`, length))
		}
	}

	if slices.Max(sizes) > slices.Min(sizes)*3/2 {
		t.Errorf("the memory is not level: %v", sizes)
	}

	succeed(t, m.g, "POST", "/sending/resume", "")
	m.awaitEmail(mention, "sent")
}

func TestSpikeIsSeenOnEveryNodeBeforeItIsDue(t *testing.T) {
	t.Parallel()
	m := newMailroom(t, "REDIS_URL="+redistest.Start(t).URL())

	for range 6 {
		m.publishMany(100, acmeAssigned+`,"fallback":{"after":"10m","digest":"1h","via":["email"]}`)
	}

	m.g = apptest.Start(t, m.settings...)
	await.True(t, "the counts", func() bool { return len(m.sending().Recent) == 1 && m.sending().Recent[0].Count == 600 })

	flow := m.sending().Recent[0]
	if !flow.Surge || flow.Burst.Count != 600 {
		t.Errorf("%+v", flow)
	}

	expectAnswer(t, m.g.Backend("POST", "/sending/discard", `{"workspace":"acme","kind":"asigned"}`), 200, "matches no source")

	response := succeed(t, m.g, "POST", "/sending/discard", fmt.Sprintf(`{%s,"since":%d}`, acmeAssigned, flow.Burst.From))
	if flow := m.sending().Recent[0]; flow.Surge || !flow.Discarded || strings.Contains(response.Body, "warnings") {
		t.Errorf("after %s: %+v", response.Body, flow)
	}
}

func TestDiscardTakesOnlyItsSpanFromAGroupsCount(t *testing.T) {
	t.Parallel()

	for _, sizes := range [][2]int{{12, 0}, {0, 13}, {9, 8}} {
		m := newMailroom(t)
		succeed(t, m.g, "POST", "/sending/pause", "")

		const event = acmeAssigned + `,"group":{"key":"all"}`
		publishReal := func(n int) {
			for i := range n {
				m.publish(fmt.Sprint("Real ", n, i), event)
			}
		}

		publishReal(sizes[0])
		since := nextMillisecond(t)
		m.publishMany(100, event+`,"fallback":{"after":1,"via":["email"]}`)
		before := nextMillisecond(t)
		publishReal(sizes[1])

		succeed(t, m.g, "POST", "/sending/discard", fmt.Sprintf(`{%s,"since":%d,"before":%d}`, acmeAssigned, since, before))
		succeed(t, m.g, "POST", "/sending/resume", "")
		await.True(t, "the email", func() bool { return m.count("Real") > 0 })

		text := strings.Split(m.mock.Messages()[0], "Content-Type: text/")[1]
		unlisted := sizes[0] + sizes[1] - strings.Count(text, "Real")

		if m.count("Flood") > 0 || !strings.Contains(text, fmt.Sprintf("and %d more", unlisted)) {
			t.Errorf("with %v real events: %s", sizes, text)
		}
	}
}

func TestEventThatIsDiscardedAndRecalledIsSubtractedOnce(t *testing.T) {
	t.Parallel()

	for _, order := range []string{"discard, recall", "recall, discard"} {
		for _, broadcast := range []bool{false, true} {
			t.Run(fmt.Sprint(order, ", broadcast ", broadcast), func(t *testing.T) {
				t.Parallel()
				m := newMailroom(t)
				succeed(t, m.g, "POST", "/sending/pause", "")
				succeed(t, m.g, "POST", "/topics/t/members", `{"add":["ana"]}`)

				event := acmeAssigned + `,"group":{"key":"all"}`
				const fallback = `,"fallback":{"after":1,"via":["email"]}`
				if !broadcast {
					event += `,"about":"issue:1"`
				}
				publishReal := func(n int) {
					for i := range n {
						m.publish(fmt.Sprint("Real ", n, i), event)
					}
				}

				publishReal(9)
				since := nextMillisecond(t)
				m.publishMany(4, event+fallback)

				recall := "/notifications?workspace=acme&about=issue:1&ref=wrong"
				if broadcast {
					var receipt struct{ Broadcast string }
					succeed(t, m.g, "POST", "/notify", `{"topics":["t"],"message":"Flood",`+event+fallback+`}`).Decode(t, &receipt)
					recall = "/broadcasts/" + receipt.Broadcast
					await.True(t, "the copy", func() bool { return strings.Contains(succeed(t, m.g, "GET", recall, "").Body, `"done"`) })
				} else {
					m.publishMany(15, event+fallback+`,"ref":"wrong"`)
				}

				before := nextMillisecond(t)
				publishReal(12)

				for step := range strings.SplitSeq(order, ", ") {
					if step == "recall" {
						succeed(t, m.g, "DELETE", recall, "")
					} else {
						succeed(t, m.g, "POST", "/sending/discard", fmt.Sprintf(`{%s,"since":%d,"before":%d}`, acmeAssigned, since, before))
					}
				}

				succeed(t, m.g, "POST", "/sending/resume", "")
				await.True(t, "the email", func() bool { return m.count("Real") > 0 })

				text := strings.Split(m.mock.Messages()[0], "Content-Type: text/")[1]
				if want := fmt.Sprintf("and %d more", 21-strings.Count(text, "Real")); !strings.Contains(text, want) {
					t.Errorf("want %q: %s", want, text)
				}
			})
		}
	}
}

func TestAdminListenerRejectsWhatItWouldIgnore(t *testing.T) {
	t.Parallel()
	m := newMailroom(t)
	admin := *m.g
	admin.URL = m.g.AdminURL
	key := "Herald-Key: " + gatewaytest.Key

	for path, body := range map[string]string{
		"/sending/discard?dryRun=true":         "{" + acmeAssigned + "}",
		"/sending/discard?since=1800000000000": "{" + acmeAssigned + "}",
		"/sending/pause?workspace=acme":        "",
		"/sending/pause":                       "workspace=acme",
		"/resend-missed.json?user=ana&dryRun":  "{}",
	} {
		expectAnswer(t, admin.Do("POST", path, body, key), 400, "nothing was changed")
	}

	succeed(t, m.g, "POST", "/sending/pause", "")
	id := m.publish("Real", acmeAssigned)
	succeed(t, m.g, "POST", "/sending/discard", "{"+acmeAssigned+"}")
	succeed(t, m.g, "POST", "/sending/resume", "")
	m.awaitWaiting(0)
	m.awaitEmail(id, "discarded")

	// Support's button undoes a discard only if it is asked to.
	expectAnswer(t, admin.Do("POST", "/resend-missed.json?user=ana", `{"includeDeclined":true}`, key), 200, `"resent":[]`)
	expectAnswer(t, admin.Do("POST", "/resend-missed.json?user=ana", `{"includeDiscarded":true,"ids":[1]}`, key), 200, `"resent":[]`)
	expectAnswer(t, admin.Do("POST", "/resend-missed.json?user=ana", `{"ids":"all"}`, key), 400, "array of notification ids")
	expectAnswer(t, admin.Do("POST", "/resend-missed.json?user=ana", `{"includeDiscarded":true}`, key), 200, id)
	m.awaitEmail(id, "sent")
}

func TestIntegrationPauseNeedsOnlyItsOwnShard(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t, 3, false, "--cluster-require-full-coverage", "no")
	m := newMailroom(t, "REDIS_URL="+cluster.URL(), "HERALD_REDIS_TIMEOUT=2s")
	own := cluster.Owner("sending1")

	for _, server := range cluster.Primaries {
		if server != own {
			server.Kill()
			expectAnswer(t, m.g.Backend("POST", "/sending/pause", ""), 200, `"paused":true`)
			server.Restart()
		}
	}

	own.Kill()
	await.True(t, "health to tell", func() bool { return strings.Contains(m.g.Do("GET", "/health", "").Body, "cannot read the pause") })
}

func TestQueuesAgeBeginsWhenQuietHoursEnd(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	m := newMailroom(t, "REDIS_URL="+server.URL())

	hour := func(ahead time.Duration) string { return time.Now().UTC().Add(ahead * time.Hour).Format("15:04") }
	succeed(t, m.g, "PATCH", "/users/ana/preferences", fmt.Sprintf(`{"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`, hour(-1), hour(8)))
	m.awaitEmail(m.publish("Night", acmeAssigned), "quiet_hours")
	await.True(t, "it to be put aside", func() bool { return server.Client().Exists(t.Context(), "user:{ana}:postponed").Val() == 1 })

	succeed(t, m.g, "POST", "/sending/pause", "")
	clock.Set(8*time.Hour + time.Minute)
	m.awaitWaiting(1)

	if age := time.Duration(m.sending().Channels["email"].OldestAgeMs) * time.Millisecond; age > time.Hour {
		t.Errorf("it is %v old", age)
	}
}

func TestTimelineTellsTheTruthDuringAPause(t *testing.T) {
	t.Parallel()
	m := newMailroom(t, "HERALD_FLOOD_LIMIT=3/1h")
	succeed(t, m.g, "POST", "/sending/pause", "")

	// In one batch, the two events share a message on a busy machine too.
	const event = `{"userId":"ana","message":%q,"group":{"key":"k"},"fallback":{"after":1,"via":["email"]}}`
	batch := fmt.Sprintf(`{"notifications":[`+event+`,`+event+`]}`, "Earlier", "Recalled")
	ids := regexp.MustCompile(`\d{13,}`).FindAllString(succeed(t, m.g, "POST", "/notify/batch", batch).Body, -1)
	earlier, recalled := ids[0], ids[1]
	m.awaitEmail(recalled, "paused")
	succeed(t, m.g, "DELETE", "/users/ana/notifications/"+recalled+"?only=event", "")

	var loop []string
	for i := range 5 {
		loop = append(loop, m.publish(fmt.Sprint("Loop", i), acmeAssigned))
	}

	m.awaitWaiting(6)
	for i, id := range loop {
		if detail := m.awaitEmail(id, "paused").Detail; strings.Contains(detail, "probably then wait for a digest") != (i >= 3) {
			t.Errorf("number %d: %s", i, detail)
		}
	}

	succeed(t, m.g, "POST", "/sending/resume", "")
	for i, reason := range []string{"sent", "sent", "sent", "digest", "digest"} {
		m.awaitEmail(loop[i], reason)
	}

	m.awaitEmail(earlier, "sent")
	m.awaitEmail(recalled, "recalled")

	// She opens the bell in a new browser, which acknowledges nothing that it has only listed.
	expectAnswer(t, m.g.Do("POST", "/inbox/seen", `{"upTo":`+loop[4]+`}`, "Authorization: Bearer "+gatewaytest.UserToken("ana")), 200, "")
	if row := timelineOf(t, m.g, "ana", "?notification="+loop[0]).Notifications[0]; row.Cause != "delivered" || !strings.Contains(row.Text, "seen") {
		t.Errorf("%+v", row)
	}
}

func TestASecondFloodShowsAfterTheFirstIsDiscarded(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	m := newMailroom(t, "REDIS_URL="+server.URL(), "HERALD_PUBLISH_LIMIT=off")

	publishAfter := func(ahead time.Duration, batches, size int) sdk.RecentFlow {
		clock.Set(ahead)
		await.True(t, "the new time", func() bool { return m.g.Backend("POST", "/notify", `{"userId":"bo","message":1}`).Status == 200 })

		for range batches {
			m.publishMany(size, acmeAssigned+`,"fallback":{"after":"10h","via":["email"]}`)
		}

		return m.sending().Recent[0]
	}

	publishAfter(0, 1, 30)
	if flow := publishAfter(2*time.Hour, 1, 5); flow.Burst.Count != 5 {
		t.Errorf("the real comments are proposed: %+v", flow)
	}

	first := publishAfter(4*time.Hour, 60, 100)
	succeed(t, m.g, "POST", "/sending/discard", fmt.Sprintf(`{%s,"since":%d}`, acmeAssigned, first.Burst.From))

	if flow := publishAfter(5*time.Hour, 6, 100); !flow.Surge || flow.Discarded || flow.Burst.Count != 600 {
		t.Errorf("%+v", flow)
	}
}

func TestForecastKnowsThatAGroupMayCountForAnyOfItsKinds(t *testing.T) {
	t.Parallel()
	m := newMailroom(t, "HERALD_FLOOD_LIMIT=1/1h")
	m.g.MixKinds()

	const event = `{"userId":"ana","message":"Hi","kind":%q,"group":{"key":%q},"fallback":{"after":3600,"via":["email"]}}`

	events := fmt.Sprintf(event+","+event+","+event, "mention", "a", "comment", "a", "comment", "b")
	batch := `{"notifications":[` + events + `]}`
	ids := regexp.MustCompile(`\d{13,}`).FindAllString(succeed(t, m.g, "POST", "/notify/batch", batch).Body, -1)

	detail := m.awaitEmail(ids[2], "planned").Detail
	if !strings.Contains(detail, "may then wait for a digest") {
		t.Errorf("the other group's email may use up the limit for comments, but the timeline says: %s", detail)
	}
}
