package app_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/operate/explain"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// mailroom is a gateway that e-mails Ana. The kind security is locked.
type mailroom struct {
	t        *testing.T
	g        *apptest.Gateway
	mock     *mailtest.Mock
	settings []string

	// Set by newMailroomWithClock.
	rdb   *redis.Client
	clock *redistest.Clock
}

func newMailroom(t *testing.T, settings ...string) *mailroom {
	kinds := t.TempDir() + "/kinds.json"
	if err := os.WriteFile(kinds, []byte(`[{"kind":"security","locked":true,"lockedChannels":["email"]}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	m := &mailroom{t: t, mock: mailtest.StartMock(t, mailtest.MockOptions{})}
	m.settings = mailSettings("smtp://"+m.mock.Addr, append(settings, "HERALD_KINDS_FILE="+kinds)...)
	m.g = apptest.Start(t, m.settings...)
	succeed(t, m.g, "PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)

	return m
}

// newMailroomWithClock is newMailroom on a Redis whose clock the test moves with setClock.
func newMailroomWithClock(t *testing.T, settings ...string) *mailroom {
	server, clock := redistest.StartWithClock(t)

	m := newMailroom(t, append(settings, "REDIS_URL="+server.URL())...)
	m.rdb = server.Client()
	m.clock = clock

	return m
}

func (m *mailroom) setClock(ahead time.Duration) {
	m.t.Helper()
	gatewaytest.SetClock(m.t, m.g, m.clock, ahead)
}

// publish returns the id of a notification whose e-mail is due in a second.
func (m *mailroom) publish(title, fields string) string {
	m.t.Helper()

	body := fmt.Sprintf(`{"userId":"ana","message":%q,"fallback":{"after":1,"via":["email"]},%s}`, title, fields)

	return regexp.MustCompile(`\d{13,}`).FindString(succeed(m.t, m.g, "POST", "/notify", body).Body)
}

// awaitEmail waits until a notification's e-mail has a reason, and returns its step.
func (m *mailroom) awaitEmail(id, reason string) (step explain.Step) {
	m.t.Helper()

	await.True(m.t, id+" to be "+reason, func() bool {
		step = (*timelineOf(m.t, m.g, "ana", "?notification="+id).Notifications[0].Channels)["email"]

		return step.Reason == reason
	})

	return step
}

// count returns how many of the e-mails so far have a text.
func (m *mailroom) count(text string) (n int) {
	for _, message := range m.mock.Messages() {
		if strings.Contains(message, text) {
			n++
		}
	}

	return n
}

func (m *mailroom) awaitWaiting(n int) (body string) {
	m.t.Helper()

	await.True(m.t, fmt.Sprint(n, " waiting emails"), func() bool {
		body = succeed(m.t, m.g, "GET", "/sending", "").Body

		return strings.Contains(body, fmt.Sprintf(`"email":{"waiting":%d,`, n))
	})

	return body
}

const (
	acmeAssigned = `"workspace":"acme","kind":"assigned"`
	acmeSecurity = `"workspace":"acme","kind":"security"`
)

func TestFloodLimitCollectsTheRestInADigest(t *testing.T) {
	t.Parallel()
	m := newMailroomWithClock(t, "HERALD_FLOOD_LIMIT=3/1h")

	succeed(t, m.g, "POST", "/sending/pause", "") // so that all have their turns at once

	var loop []string
	for i := range 10 {
		loop = append(loop, m.publish(fmt.Sprint("Loop", i), acmeAssigned))
	}

	m.awaitWaiting(10)
	succeed(t, m.g, "POST", "/sending/resume", "")
	m.awaitWaiting(0)

	grouped := m.publish("Grouped", acmeAssigned+`,"group":{"key":"all"}`)
	for _, id := range []string{loop[9], grouped} {
		await.True(t, "the reason", func() bool { return strings.Contains(m.awaitEmail(id, "digest").Detail, "HERALD_FLOOD_LIMIT") })
	}
	visitor{t, m.g, "ana"}.heads("scheduled", "reached the limit")

	exempt := []string{m.publish("Urgent", acmeAssigned+`,"urgency":"high"`), m.publish("Beta", `"workspace":"beta","kind":"assigned"`)}
	for range 4 {
		exempt = append(exempt, m.publish("Locked", acmeSecurity))
	}
	for _, id := range exempt {
		m.awaitEmail(id, "sent")
	}

	if m.count("Loop") != 3 || m.count("Locked") != 4 {
		t.Fatalf("%d emails of the loop and %d locked ones have come", m.count("Loop"), m.count("Locked"))
	}

	// It would expire within the hour, so it closes the window.
	brief := m.publish("Brief", acmeAssigned+`,"ttl":"30m"`)
	m.awaitTimers("fallback2", 2)
	m.setClock(29 * time.Minute)
	m.awaitEmail(brief, "sent")

	for _, title := range []string{"Loop0", "Loop5", "Loop9", "Grouped", "Brief"} {
		if m.count(title) != 1 {
			t.Errorf("%s has come %d times", title, m.count(title))
		}
	}
	if got := len(m.mock.Messages()); got != 3+len(exempt)+1 {
		t.Errorf("%d emails have come", got)
	}

	succeed(t, m.g, "POST", "/users/ana/notifications/"+loop[9]+"/resend", `{"via":["email"]}`)
	await.True(t, "the resend", func() bool { return m.count("Loop9") == 2 })
}

func TestDiscardSkipsOneSourceWhereverItWaits_Race(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	m := newMailroom(t, "REDIS_URL="+server.URL())
	other := apptest.Start(t, m.settings...)

	succeed(t, other, "POST", "/sending/pause", "")

	queued := m.publish("Flood", acmeAssigned)
	grouped := m.publish("Flood", acmeAssigned+`,"group":{"key":"all"}`)
	kept := []string{m.publish("Mention", `"workspace":"acme","kind":"mention"`), m.publish("Plain", `"kind":"assigned"`), m.publish("Locked", acmeSecurity)}

	const largest = `"flows":[{"workspace":"acme","kind":"assigned","waiting":2},{"workspace":null,"kind":"assigned","waiting":1}`
	body := regexp.MustCompile(`,"since":\d+`).ReplaceAllString(m.awaitWaiting(5), "")
	if !strings.Contains(body, largest) || !strings.Contains(body, `"paused":true`) {
		t.Errorf("GET /sending: %s", body)
	}
	if step := m.awaitEmail(queued, "paused"); !strings.Contains(step.Detail, "operator has paused") {
		t.Errorf("the timeline says %q", step.Detail)
	}

	succeed(t, m.g, "POST", "/notify", `{"userId":"ana","message":"Flood","fallback":{"after":1,"via":["email"],"digest":1},`+acmeAssigned+`}`)

	// Both work in a full Redis.
	server.Client().ConfigSet(t.Context(), "maxmemory", "1")
	succeed(t, other, "POST", "/sending/discard", `{`+acmeAssigned+`}`)
	succeed(t, other, "POST", "/sending/pause", "")
	server.Client().ConfigSet(t.Context(), "maxmemory", "0")

	succeed(t, other, "POST", "/sending/discard", fmt.Sprintf(`{"workspace":"acme","allKinds":true,"since":%s}`, kept[2]))
	succeed(t, other, "POST", "/sending/resume", "")
	kept = append(kept, m.publish("Later", acmeAssigned))

	for _, id := range kept {
		m.awaitEmail(id, "sent")
	}
	m.awaitWaiting(0)
	m.awaitEmail(queued, "discarded")
	m.awaitEmail(grouped, "discarded")

	if n := m.count("Flood"); n != 0 {
		t.Errorf("%d discarded emails have come", n)
	}

	// The advice is to resend.
	succeed(t, m.g, "POST", "/users/ana/notifications/"+queued+"/resend", `{"via":["email"]}`)
	m.awaitEmail(queued, "sent")
}

func TestPauseOutlastsARestart(t *testing.T) {
	t.Parallel()
	m := newMailroom(t, "REDIS_URL="+redistest.Start(t).URL())

	if narrow := m.g.Backend("POST", "/sending/pause", `{"workspace":"acme"}`); narrow.Status != 400 {
		t.Errorf("a pause for one workspace: %d %s", narrow.Status, narrow.Body)
	}

	succeed(t, m.g, "POST", "/sending/pause", "{}")
	m.g.Stop()
	m.g = apptest.Start(t, m.settings...)
	apptest.Start(t, append(m.settings, "HERALD_SENDING=paused")...)

	id := m.publish("Held", acmeAssigned)
	await.True(t, "the queue's age", func() bool {
		return regexp.MustCompile(`"oldestAgeMs":[1-9]\d{3}`).MatchString(m.g.Do("GET", "/health", "").Body)
	})
	if m.count("Held") != 0 || !strings.Contains(m.g.Metrics(), "herald_sending_paused 1") {
		t.Fatal("the pause has ended")
	}

	if body := succeed(t, m.g, "POST", "/sending/resume", "").Body; !strings.Contains(body, "HERALD_SENDING=paused") {
		t.Errorf("resuming does not warn of the paused node: %s", body)
	}
	m.awaitEmail(id, "sent")
}
