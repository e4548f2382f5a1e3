package box

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// mailroom is a deployment with every channel, and every kind of waiting message. Each user has one kind, and the
// titles of the user's notifications name the user, as in "for-digest".
type mailroom struct {
	t        *testing.T
	g        *gatewaytest.Gateway
	env      []string
	mail     *mailtest.Mock
	expo     *mobiletest.Expo
	browser  *pushtest.Browser
	ids      map[string]int64  // of each user's newest notification
	deferred map[string]string // the IDs of scheduled notifications and broadcasts, by title

	mu    sync.Mutex
	posts []string // guarded by mu: webhooks and the messages of the custom channel
}

const webhookSecret = "whsec_c2VjcmV0IG9mIHRoZSBkb2N1bWVudGF0aW9u"

// The users whose messages are pending in the backup, by what happens to those afterwards.
var (
	sentSince     = []string{"custom", "digest", "group", "mobile", "push", "quiet", "resent", "series", "single", "steps", "webhook", "webhookdigest"}
	canceledSince = []string{"discarded", "left", "read", "readlater", "recalled", "recalledlater"}
)

func newMailroom(t *testing.T) (*mailroom, []string) {
	m := &mailroom{t: t, mail: mailtest.StartMock(t, mailtest.MockOptions{}), expo: mobiletest.NewExpo(t)}
	m.browser = pushtest.Start(t).Subscribe()
	m.ids = map[string]int64{}
	m.deferred = map[string]string{}

	app := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)

		m.mu.Lock()
		defer m.mu.Unlock()
		m.posts = append(m.posts, string(body))
	}))
	t.Cleanup(app.Close)

	return m, []string{
		"HERALD_KEY_PREFIX=shop:", "HERALD_SMTP_URL=smtp://" + m.mail.Addr, "HERALD_EMAIL_FROM=notify@example.com",
		"HERALD_PUBLIC_URL=http://127.0.0.1:1", "HERALD_EMAIL_RATE=off", "HERALD_PUSH_HOSTS=127.0.0.1",
		"HERALD_MOBILE_APPS_FILE=" + mobiletest.AppsFile(t, map[string]map[string]any{"shop": m.expo.App()}),
		"HERALD_CHANNELS_FILE=" + writeTemp(t, fmt.Sprintf(`[{"name":"sms","url":%q,"secret":%q}]`, app.URL, webhookSecret)),
		"HERALD_WEBHOOK_URL=" + app.URL, "HERALD_WEBHOOK_SECRET=" + webhookSecret,
		"HERALD_WEBHOOK_EVENTS=notification.unacked,notification.read",
	}
}

func (m *mailroom) call(method, path, body string) string {
	m.t.Helper()

	return backend(m.t, m.g, method, path, body)
}

func (m *mailroom) asUser(user, path, body string) {
	m.t.Helper()

	response := m.g.Do("POST", path, body, "Authorization: Bearer "+gatewaytest.UserToken(user))
	if response.Status >= http.StatusBadRequest {
		m.t.Fatalf("%s: %d %s", path, response.Status, response.Body)
	}
}

func stepVia(channel, after, more string) string {
	return fmt.Sprintf(`{"after":%q,"unless":"read","via":[%q]%s}`, after, channel, more)
}

func (m *mailroom) publish(user, fallback, more string) {
	m.call("PUT", "/users/"+user+"/contact", fmt.Sprintf(`{"email":"%s@example.com"}`, user))

	body := fmt.Sprintf(`{"userId":%q,"message":{"title":"for-%[1]s"},"fallback":%s%s}`, user, fallback, more)
	m.ids[user] = int64(m.g.PublishBody(body).ID)
}

func (m *mailroom) path(user string) string {
	return fmt.Sprintf("/users/%s/notifications/%d", user, m.ids[user])
}

func (m *mailroom) schedule(title, fields string) {
	response := m.call("POST", "/notify", fmt.Sprintf(`{"message":{"title":%q},%s}`, title, fields))
	m.deferred[title] = step(m.t, response, `"(?:scheduled|broadcast)":"([^"]+)"`)
}

func (m *mailroom) setQuiet(quiet bool) {
	hours := "null"
	if quiet {
		now := time.Now().UTC()
		hours = fmt.Sprintf(`{"from":%q,"to":%q,"timezone":"UTC"}`, now.Add(-time.Hour).Format("15:04"), now.Add(time.Hour).Format("15:04"))
	}

	m.call("PATCH", "/users/quiet/preferences", `{"quietHours":`+hours+`}`)
}

// received counts the messages that have arrived since the mailroom was made, by user.
func (m *mailroom) received() map[string]int {
	m.mu.Lock()
	all := slices.Concat(m.posts, m.mail.Messages())
	m.mu.Unlock()

	counts := map[string]int{"push": len(m.browser.Messages()), "mobile": len(m.expo.Pushes())}
	for _, text := range all {
		if match := regexp.MustCompile(`for-([a-z]+)|"notification\.read".*"(click)er"`).FindStringSubmatch(text); match != nil {
			counts[match[1]+match[2]]++
		}
	}

	return counts
}

func (m *mailroom) awaitMore(before map[string]int, users ...string) {
	m.t.Helper()

	for _, user := range users {
		await.True(m.t, user+" gets a message", func() bool { return m.received()[user] > before[user] })
	}
}

// fill starts a gateway that sends nothing, and returns when every message waits where it should.
func (m *mailroom) fill() {
	m.g = gatewaytest.Start(m.t, append(m.env, sendingPaused)...)
	email := stepVia("email", "1s", "")

	m.asUser("push", "/push/subscriptions", m.browser.Subscription)
	m.call("POST", "/users/mobile/devices", fmt.Sprintf(`{"app":"shop","token":%q}`, m.expo.Token("mobile")))
	m.call("PATCH", "/users/custom/preferences", `{"linked":{"sms":{}}}`)
	m.setQuiet(true)

	for range 2 {
		m.publish("digest", stepVia("email", "1s", `,"digest":"2s"`), "")
		m.publish("webhookdigest", stepVia("webhook", "1s", `,"digest":"2s"`), "")
		m.publish("group", email, `,"group":{"key":"likes"}`)
		m.publish("series", email, `,"collapseKey":"alert"`)
	}

	for _, user := range []string{"single", "quiet", "read", "recalled", "unsent"} {
		m.publish(user, email, "")
	}

	for _, user := range []string{"readlater", "recalledlater", "later"} {
		m.publish(user, stepVia("email", "1h", ""), "")
	}

	m.publish("left", email, `,"workspace":"acme"`)
	m.publish("discarded", email, `,"kind":"flood"`)
	m.publish("steps", "["+stepVia("webhook", "1s", "")+","+stepVia("email", "1h", "")+"]", "")
	m.publish("push", stepVia("webpush", "1s", ""), "")
	m.publish("mobile", stepVia("mobile", "1s", ""), "")
	m.publish("custom", stepVia("sms", "1s", ""), "")
	m.publish("webhook", stepVia("webhook", "1s", ""), "")
	m.publish("resent", stepVia("webhook", "1h", ""), "")
	m.call("POST", m.path("resent")+"/resend", `{"via":["email"]}`)
	m.asUser("clicker", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, m.g.Publish("clicker", `{}`).ID))

	// The recall of a group's first event leaves the second without a queue entry of its own.
	m.publish("regrouped", stepVia("email", "1h", ""), `,"group":{"key":"likes"}`)
	first := m.path("regrouped")
	m.publish("regrouped", stepVia("email", "1h", ""), `,"group":{"key":"likes"}`)
	m.call("DELETE", first, "")

	m.call("POST", "/topics/news/members", `{"add":["single"]}`)
	m.schedule("canceled", `"userId":"single","delay":"1h"`)
	m.schedule("moved", `"userId":"single","delay":"1h","scheduleKey":"meeting"`)
	m.schedule("kept", `"userId":"single","delay":"1h"`)
	m.schedule("canceled broadcast", `"topics":["news"],"delay":"1h"`)
	m.schedule("kept broadcast", `"topics":["news"],"delay":"1h"`)

	for _, user := range []string{"digest", "webhookdigest", "webhook"} {
		await.True(m.t, user+" waits for its turn", func() bool {
			timeline := m.call("GET", "/users/"+user+"/timeline", "")
			return !strings.Contains(timeline, `"reason":"digest"`) && !strings.Contains(timeline, `"reason":"planned"`)
		})
	}
}

// moveOn sends or cancels most of what fill has left, and stops the gateway.
func (m *mailroom) moveOn() {
	for _, user := range []string{"read", "readlater"} {
		m.asUser(user, "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, m.ids[user]))
	}

	m.call("DELETE", m.path("recalled"), "")
	m.call("DELETE", m.path("recalledlater"), "")
	m.call("DELETE", m.path("regrouped"), "")
	m.call("DELETE", "/users/left/workspaces/acme", "")
	m.call("POST", "/sending/discard", `{"workspace":null,"kind":"flood"}`)
	m.call("DELETE", "/scheduled/"+m.deferred["canceled"], "")
	m.call("DELETE", "/broadcasts/"+m.deferred["canceled broadcast"], "")
	m.schedule("moved again", `"userId":"single","delay":"2h","scheduleKey":"meeting"`)
	m.g.Stop()

	m.mail.Apply(mailtest.Rule{Verb: "RCPT", Reply: "451 4.2.0 try again later"}, "unsent")
	m.g = gatewaytest.Start(m.t, m.env...)
	m.setQuiet(false)
	m.awaitMore(nil, append(slices.Clone(sentSince), "click")...)
	m.g.Stop()
	m.mail.Apply(mailtest.Rule{}, "")
}

// Each digest and the group have two notifications, and "regrouped" has one.
var stoppedMessages = len(sentSince) + len(canceledSince) + 4

func (m *mailroom) expectReport(report string, messages, scheduled int) {
	m.t.Helper()

	expectWords(m.t, report, fmt.Sprintf(" %d messages ", messages), fmt.Sprintf(" %d scheduled notification", scheduled), " 0 exceed ")
}

// expectNothingTwice starts a gateway on the repaired data, and resumes sending.
func (m *mailroom) expectNothingTwice() {
	t := m.t
	want := m.received()
	m.g = gatewaytest.Start(t, m.env...)

	var page struct {
		Failures []struct {
			UserID, Channel string
			Notification    int64
		}
	}
	check(t, json.Unmarshal([]byte(m.call("GET", "/failures?limit=100", "")), &page))
	if len(page.Failures) != stoppedMessages {
		t.Errorf("%d failures are listed, want %d: %v", len(page.Failures), stoppedMessages, page)
	}

	for user, state := range map[string]string{"single": "failed", "recalledlater": "failed", "webhook": "failed", "push": "failed", "later": "pending"} {
		timeline := m.call("GET", "/users/"+user+"/timeline", "")
		if !strings.Contains(timeline, `"state":"`+state) || strings.Contains(timeline, "exhausted") {
			t.Errorf("the message of %s is not %s: %s", user, state, timeline)
		}
	}

	// A push that was never attempted has no device, and its failure must not be taken for a webhook's.
	for _, user := range []string{"push", "mobile"} {
		if receipt := m.call("GET", m.path(user), ""); strings.Contains(receipt, `"outcome":"given_up"`) {
			t.Errorf("the receipt of %s has a record without a device: %s", user, receipt)
		}
	}

	left := m.call("GET", "/users/single/scheduled", "") + m.call("GET", "/broadcasts", "")
	for title, id := range m.deferred {
		if strings.Contains(left, id) != strings.HasPrefix(title, "kept") {
			t.Errorf("%q is wrong among what is scheduled: %s", title, left)
		}
	}

	m.call("POST", "/sending/resume", "")
	m.setQuiet(true) // a change wakes the postponed message
	m.setQuiet(false)
	m.publish("last", "["+stepVia("webhook", "2s", "")+","+stepVia("email", "3s", "")+"]", "")
	m.awaitMore(map[string]int{"last": 1}, "last", "unsent")

	want["last"] = 2
	want["unsent"] = 1
	if got := m.received(); !maps.Equal(got, want) {
		t.Errorf("the users have received\n%v, want\n%v", got, want)
	}

	// A group is resent under its newest event, which is listed too.
	for _, f := range page.Failures {
		m.g.Backend("POST", fmt.Sprintf("/users/%s/notifications/%d/resend", f.UserID, f.Notification), `{"via":["`+f.Channel+`"]}`)
	}
	m.awaitMore(want, slices.Concat(sentSince, canceledSince)...)
}

func TestIntegrationThePrintedRepairSendsNothingTwice(t *testing.T) {
	t.Parallel()

	m, more := newMailroom(t)
	m.env = slices.Clip(settings(t, t.TempDir(), "redis-server", more...))
	file := filepath.Join(t.TempDir(), "herald.rdb")

	m.fill()
	command(t, m.env, 0, "Backed up", "backup", file)
	m.moveOn()

	repair := step(t, command(t, m.env, 0, "Sending is paused", "restore", file), printedRepair)
	dryRun := shell(t, nil, repair+" --dry-run")
	m.expectReport(dryRun, stoppedMessages, 3)
	expectWords(t, dryRun, m.deferred["moved again"], " 1 other webhook ")

	m.expectReport(shell(t, nil, repair+" --keep-scheduled"), stoppedMessages, 0)
	m.expectReport(shell(t, nil, repair), 0, 3)
	m.expectReport(shell(t, nil, repair), 0, 0)
	m.expectNothingTwice()

	// A late repair leaves alone what was published or resent since the restore.
	m.call("POST", "/sending/pause", "")
	m.publish("single", stepVia("email", "1s", ""), "")
	m.call("POST", m.path("recalled")+"/resend", `{"via":["email"]}`)
	m.schedule("new", `"userId":"single","delay":"1h"`)
	m.schedule("new broadcast", `"topics":["news"],"delay":"1h"`)
	m.expectReport(shell(t, nil, repair), 0, 0)
}

func TestIntegrationARepairOnAClusterSendsNothingTwice(t *testing.T) {
	t.Parallel()

	m, more := newMailroom(t)
	cluster := redistest.StartCluster(t, 3, false)
	m.env = slices.Clip(gatewaytest.Settings(cluster.URL(), append(more, "HERALD_ROUTING=user")...))
	export := filepath.Join(t.TempDir(), "export.jsonl")

	m.fill()
	m.g.Stop()
	restore := snapshotKeys(t, cluster)
	m.g = gatewaytest.Start(t, append(m.env, sendingPaused)...)
	m.moveOn()
	command(t, m.env, 0, "Exported", "export", "--repair", export)
	restore()

	m.expectReport(command(t, m.env, 0, "", "import", "--repair", export), stoppedMessages, 3)
	m.expectNothingTwice()
}

// reminders is a deployment on a Redis of its own.
type reminders struct {
	t     *testing.T
	redis *redistest.Server
	env   []string
}

func startReminders(t *testing.T, args ...string) *reminders {
	server := redistest.StartAlone(t, args...)

	return &reminders{t, server, gatewaytest.Settings(server.URL(), "HERALD_SMTP_URL=smtp://"+redistest.FreeAddr(t),
		"HERALD_EMAIL_FROM=notify@example.com", "HERALD_PUBLIC_URL=http://127.0.0.1:1")}
}

// run sends requests such as "PUT /path {}" to a gateway, which it then stops.
func (r *reminders) run(requests ...string) {
	g := gatewaytest.Start(r.t, r.env...)
	for _, request := range requests {
		parts := strings.SplitN(request+" ", " ", 3)
		backend(r.t, g, parts[0], parts[1], strings.TrimSpace(parts[2]))
	}
	g.Stop()
}

// snapshot returns another Redis with the same data.
func (r *reminders) snapshot() *reminders {
	dir := r.t.TempDir()
	check(r.t, r.redis.Client().Save(r.t.Context()).Err())
	check(r.t, os.Rename(filepath.Join(r.redis.Dir(), "dump.rdb"), filepath.Join(dir, "dump.rdb")))

	return startReminders(r.t, "--dir", dir, "--dbfilename", "dump.rdb")
}

func (r *reminders) export() string {
	file := filepath.Join(r.t.TempDir(), "newer.jsonl")
	command(r.t, r.env, 0, "Exported", "export", "--repair", file)

	return file
}

func (r *reminders) writes() string {
	return r.redis.Client().InfoMap(r.t.Context(), "persistence").Item("Persistence", "rdb_changes_since_last_save")
}

func TestIntegrationOnlyDescendingDataStopsMessagesOnYourOwnRedis(t *testing.T) {
	t.Parallel()

	const (
		contact  = `PUT /users/ana/contact {"email":"ana@example.com"}`
		greeting = `POST /notify {"userId":"bo","message":{}}`
		reminder = `POST /notify {"userId":"ana","message":{},"delay":"1h","scheduleKey":"meeting"}`
		cancel   = `DELETE /users/ana/scheduled?scheduleKey=meeting`
	)

	users := numbered(501, `"u#"`, ",")

	original := startReminders(t)
	original.run(contact, greeting, `POST /notify {"userIds":[`+users+`],"message":{}}`)
	older := original.snapshot()

	many := `POST /notify {"userIds":[` + users + `],"about":"post:1","message":{},"fallback":` + stepVia("email", "1h", "") + `}`
	original.run(reminder, greeting, many, many)
	restored := original.snapshot()
	later := original.snapshot()
	original.run(cancel, "DELETE /notifications?about=post:1")
	newer := original.export()

	// A file of release 0.14.0 has no list of what is pending.
	earlierFormat := regexp.MustCompile(`(?m)^\{"type":"pending.*\n|,"records":\d+|,"newest":\d+`).ReplaceAll(bytesOf(t, newer), nil)
	command(t, restored.env, 0, "does not list", "import", "--repair", "--dry-run", writeTemp(t, string(earlierFormat)))

	before := restored.writes()
	dryRun := command(t, restored.env, 0, "", "import", "--repair", "--dry-run", newer)
	if restored.writes() != before || before == "" {
		t.Error("the dry run has changed the data")
	}

	for _, report := range []string{dryRun, command(t, restored.env, 0, "", "import", "--repair", newer)} {
		expectWords(t, report, " 1002 messages ", " 2 exceed ", " 1 scheduled notification ")
	}

	// Here the replaced data has gone back to before the backup.
	expectWords(t, command(t, later.env, 1, "does not descend", "import", "--repair", older.export()), "nothing was changed")
	if later.redis.Client().Exists(t.Context(), "user:{ana}:scheduled").Val() != 1 {
		t.Error("older data has dropped a scheduled notification")
	}

	// Here it was emptied, and the backend has stored the contacts again.
	emptied := startReminders(t)
	emptied.run(contact, reminder)
	backup := emptied.snapshot()
	check(t, emptied.redis.Client().FlushAll(t.Context()).Err())
	emptied.run(contact)
	command(t, backup.env, 1, "was emptied", "import", "--repair", emptied.export())
}

// goBack stores the pause with which a running gateway responds to a Redis that has gone back.
func (r *reminders) goBack() {
	check(r.t, sendcontrol.New(r.redis.Client(), redisx.Keyspace{}, time.Minute, nil).PauseAfterSetback(r.t.Context(), "0", 1))
}

func (r *reminders) expectScheduled(want map[string]int64) {
	r.t.Helper()

	for user, n := range want {
		if got := r.redis.Client().HLen(r.t.Context(), "user:{"+user+"}:scheduled").Val(); got != n {
			r.t.Errorf("%s has %d scheduled notifications, want %d", user, got, n)
		}
	}
}

func TestIntegrationARepairTellsACanceledReminderFromAnErasure(t *testing.T) {
	t.Parallel()

	// Only Ana has any other data.
	original := startReminders(t)
	g := gatewaytest.Start(t, original.env...)
	g.Publish("ana", `{}`)

	schedule := func(user string) (cancellation string) {
		response := backend(t, g, "POST", "/notify", `{"userId":"`+user+`","message":{},"delay":"1h"}`)

		return "DELETE /scheduled/" + step(t, response, `"scheduled":"([^"]+)"`)
	}
	cancellations := []string{schedule("bo"), schedule("cy"), schedule("erased")}
	g.Stop()

	restored := original.snapshot()
	original.run(append(cancellations, "DELETE /users/erased")...)
	newer := original.export()

	command(t, restored.env, 0, " 1 erasure", "import", "--repair", "--keep-scheduled", newer)
	restored.expectScheduled(map[string]int64{"bo": 1, "cy": 1, "erased": 0})

	command(t, restored.env, 0, " 2 scheduled notifications ", "import", "--repair", newer)
	restored.expectScheduled(map[string]int64{"bo": 0, "cy": 0})
}

func TestIntegrationARepairAfterRedisHasGoneBack(t *testing.T) {
	t.Parallel()

	const greeting = `POST /notify {"userIds":["ana","bo"],"message":{}}`

	remind := func(user string) string {
		return `POST /notify {"userId":"` + user + `","message":{},"delay":"1h","scheduleKey":"meeting"}`
	}

	primary := startReminders(t)
	primary.run(greeting, remind("ana"))
	lagging := primary.snapshot()
	primary.run("DELETE /users/ana/scheduled?scheduleKey=meeting", remind("cy"), `PUT /users/cy/contact {"email":"cy@example.com"}`)
	latest := primary.snapshot()

	// The gateways go on with a replica that was behind. The old primary is exported only later.
	lagging.goBack()
	lagging.run(remind("bo"), greeting)
	command(t, lagging.env, 0, " 1 scheduled notification ", "import", "--repair", primary.export())
	lagging.expectScheduled(map[string]int64{"ana": 0, "bo": 1})

	// Data that has gone back is incomplete, so it says nothing about a newer snapshot's reminders.
	command(t, latest.env, 0, "no pending message", "import", "--repair", lagging.export())
	latest.expectScheduled(map[string]int64{"cy": 1})
}

func TestIntegrationARepairKeepsTheMessageOfAGroupThatHasGrown(t *testing.T) {
	t.Parallel()

	like := func(ref int) string {
		return fmt.Sprintf(`POST /notify {"userId":"ana","message":{},"about":"post:1","ref":"%d","group":{"key":"likes"},"fallback":%s}`,
			ref, stepVia("email", "1h", ""))
	}

	var likes []string
	for ref := range 20 {
		likes = append(likes, like(ref))
	}

	original := startReminders(t)
	original.run(likes[:10]...)
	restored := original.snapshot()
	original.run(append(likes[10:], "DELETE /users/ana/notifications?about=post:1&ref=7")...)

	// The replaced data only counts most of the backup's events. Only the recalled one is no longer pending.
	report := command(t, restored.env, 0, "", "import", "--repair", original.export())
	expectWords(t, report, " 1 message ", " 10 newer items ")
}

func TestIntegrationARepairKeepsTheWebhooksThatAPauseHasHeld(t *testing.T) {
	t.Parallel()

	var isUp atomic.Bool
	var failed, arrived atomic.Int64

	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if isUp.Load() {
			arrived.Add(1)
			return
		}

		failed.Add(1)
		w.WriteHeader(http.StatusInternalServerError)
	}))
	t.Cleanup(app.Close)

	hooks := []string{"HERALD_WEBHOOK_URL=" + app.URL, "HERALD_WEBHOOK_SECRET=" + webhookSecret}
	publish := func(user, after string) string {
		return `{"userId":"` + user + `","message":{},"fallback":` + stepVia("webhook", after, "") + `}`
	}

	// In the backup, Ana's webhook is in the outbox, and Bo's is not due. The pause then moves both to other queues.
	original := startReminders(t)
	g := gatewaytest.Start(t, append(hooks, original.env...)...)
	g.PublishBody(publish("ana", "1s"))
	await.True(t, "a failed attempt", func() bool { return failed.Load() > 0 })
	g.PublishBody(publish("bo", "2s"))
	restored := original.snapshot()
	backend(t, g, "POST", "/sending/pause", "")
	gatewaytest.AwaitNotDue(t, g, 0)
	await.True(t, "Ana's webhook is set aside", func() bool {
		return original.redis.Client().Exists(t.Context(), "user:{ana}:outbox:webhook2").Val() == 1
	})
	g.Stop()

	report := command(t, restored.env, 0, " 0 messages ", "import", "--repair", original.export())
	if strings.Contains(report, "newer item") {
		t.Errorf("a webhook has another name in the replaced data: %s", report)
	}

	isUp.Store(true)
	backend(t, gatewaytest.Start(t, append(hooks, restored.env...)...), "POST", "/sending/resume", "")
	await.True(t, "both webhooks", func() bool { return arrived.Load() == 2 })
}

func TestIntegrationOnlyCompleteDescendingDataStopsMessagesInADirectory(t *testing.T) {
	t.Parallel()

	for want, harm := range map[string]func(t *testing.T, dir string, env []string, earlier string){
		"incomplete": func(t *testing.T, dir string, _ []string, _ string) {
			log := dataFile(t, dir, ".incr.aof")
			check(t, os.Truncate(log, int64(len(bytesOf(t, log))-1)))
		},
		"does not descend": func(t *testing.T, _ string, env []string, earlier string) {
			command(t, env, 0, "Restored", "restore", "--resume", earlier)
			gatewaytest.Start(t, env...).Stop()
		},
	} {
		t.Run(want, func(t *testing.T) {
			dir, files := t.TempDir(), t.TempDir()
			env := settings(t, dir, "redis-server")
			earlier, file := filepath.Join(files, "earlier.rdb"), filepath.Join(files, "herald.rdb")

			g := gatewaytest.Start(t, env...)
			g.Publish("ana", `{}`)
			command(t, env, 0, "Backed up", "backup", earlier)
			backend(t, g, "POST", "/notify", `{"userId":"ana","message":{},"delay":"1h","scheduleKey":"meeting"}`)
			command(t, env, 0, "Backed up", "backup", file)
			backend(t, g, "DELETE", "/users/ana/scheduled?scheduleKey=meeting", "")
			g.Stop()
			harm(t, dir, env, earlier)

			// The operator adds the flags, although the printed line lacks them.
			printed := step(t, command(t, env, 0, "Restored", "restore", file), printedRepair)
			forced := strings.NewReplacer(" export ", " export --repair ", " import ", " import --repair ").Replace(printed)
			expectWords(t, shell(t, nil, forced), want, "no pending message")

			if scheduled := backend(t, gatewaytest.Start(t, env...), "GET", "/users/ana/scheduled", ""); !strings.Contains(scheduled, "meeting") {
				t.Errorf("the scheduled notification is gone: %s", scheduled)
			}
		})
	}
}

// takeSnapshot returns a function that restarts a server with the data that it has now.
func takeSnapshot(t *testing.T, server *redistest.Server) (restore func()) {
	check(t, server.Client().Save(t.Context()).Err())
	file := filepath.Join(server.Dir(), "dump.rdb")
	snapshot := bytesOf(t, file)

	return func() {
		server.Kill()
		check(t, os.WriteFile(file, snapshot, 0o600))
		server.Restart()
	}
}

func TestIntegrationARepairOfADayOldSnapshot(t *testing.T) {
	t.Parallel()

	m, more := newMailroom(t)
	server, clock := redistest.StartWithClock(t)
	m.env = gatewaytest.Settings(server.URL(), more...)
	m.g = gatewaytest.Start(t, m.env...)
	export := filepath.Join(t.TempDir(), "newer.jsonl")

	failing := pushtest.Start(t).Subscribe()
	failing.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	m.asUser("push", "/push/subscriptions", m.browser.Subscription)
	m.asUser("push", "/push/subscriptions", failing.Subscription)
	m.mail.Apply(mailtest.Rule{Verb: "RCPT", Reply: "451 4.2.0 try again later"}, "retried")
	m.call("PATCH", "/users/daily/preferences", `{"emailSchedule":{"*":"daily"}}`)
	m.call("PATCH", "/users/paused/preferences", fmt.Sprintf(`{"pausedUntil":%q}`, time.Now().Add(time.Hour).Format(time.RFC3339)))

	busy := pushtest.Start(t).Subscribe()
	busy.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	m.asUser("busy", "/push/subscriptions", busy.Subscription)
	m.publish("busy", stepVia("webpush", "1s", ""), "")

	for _, user := range []string{"daily", "paused", "retried"} {
		m.publish(user, stepVia("email", "1s", ""), "")
	}

	m.publish("push", stepVia("webpush", "1h", ""), "")
	m.publish("recalled", stepVia("email", "30h", ""), "")
	m.publish("tomorrow", stepVia("email", "31h", ""), `,"group":{"key":"likes"}`)
	recalledEvent := m.path("tomorrow")
	m.publish("tomorrow", stepVia("email", "31h", ""), `,"group":{"key":"likes"}`)
	m.call("PUT", "/users/reminded/contact", `{"email":"reminded@example.com"}`)
	m.schedule("for-reminded", `"userId":"reminded","delay":"1h","fallback":`+stepVia("email", "1s", ""))

	for user, reason := range map[string]string{"daily": "digest", "paused": "user_paused", "retried": "retrying", "busy": "retrying"} {
		await.True(t, user+" waits", func() bool {
			return strings.Contains(m.call("GET", "/users/"+user+"/timeline", ""), `"reason":"`+reason)
		})
	}

	restore := takeSnapshot(t, server)
	m.call("DELETE", m.path("recalled"), "")
	m.call("DELETE", recalledEvent, "")
	m.call("DELETE", m.path("busy"), "")
	m.mail.Apply(mailtest.Rule{}, "")

	// A gateway that starts looks at all queues.
	restartAt := func(ahead time.Duration) {
		m.g.Stop()
		clock.Set(ahead)
		m.g = gatewaytest.Start(t, m.env...)
	}

	restartAt(25 * time.Hour)
	m.awaitMore(nil, "daily", "paused", "retried", "reminded", "push")
	m.g.Stop()
	command(t, m.env, 0, "Exported", "export", "--repair", export)
	restore()
	m.expectReport(command(t, m.env, 0, "", "import", "--repair", export), 7, 1)

	want := m.received()
	m.g = gatewaytest.Start(t, m.env...)
	expectWords(t, m.call("GET", m.path("busy"), ""), `"host":`, `"outcome":"given_up"`)
	m.call("POST", "/sending/resume", "")
	restartAt(32 * time.Hour)
	m.publish("last", stepVia("email", "2s", ""), "")
	m.awaitMore(nil, "tomorrow", "last")

	want["tomorrow"] = 1
	want["last"] = 1
	if got := m.received(); !maps.Equal(got, want) {
		t.Errorf("the users have received\n%v, want\n%v", got, want)
	}
}

func TestIntegrationARepairEndsAHalfSentBroadcast(t *testing.T) {
	t.Parallel()

	r := startReminders(t)
	g := gatewaytest.Start(t, r.env...)
	for _, name := range []string{`"a#"`, `"b#"`} {
		backend(t, g, "POST", "/topics/news/members", `{"add":[`+numbered(1000, name, ",")+`]}`)
	}

	// Jobs pause at 90% of the memory, so this leaves room for only some of the copies.
	redistest.SetMaxMemory(t, r.redis.Client(), (redistest.StoredBytes(t, r.redis.Client())+2000*4200+1_200_000)/9*10)
	response := backend(t, g, "POST", "/notify", `{"topics":["news"],"message":"`+strings.Repeat("x", 4000)+`"}`)
	path := "/broadcasts/" + step(t, response, `"broadcast":"(\w+)"`)
	awaitState := func(state string) string {
		await.True(t, "the broadcast is "+state, func() bool { return strings.Contains(backend(t, g, "GET", path, ""), `"state":"`+state) })

		return backend(t, g, "GET", path, "")
	}

	awaitState("paused")
	restored := r.snapshot()
	check(t, r.redis.Client().ConfigSet(t.Context(), "maxmemory", "0").Err())
	awaitState("done")
	g.Stop()
	command(t, restored.env, 0, " 1 unfinished broadcast", "import", "--repair", r.export())

	g = gatewaytest.Start(t, restored.env...)
	if status := awaitState("done"); strings.Contains(status, `"delivered":2000`) || strings.Contains(status, `"delivered":0`) {
		t.Errorf("the broadcast is %s", status)
	}

	backend(t, g, "POST", "/notify", `{"topics":["news"],"message":"next"}`)
	await.True(t, "the topic gets its next broadcast", func() bool { return strings.Contains(backend(t, g, "GET", "/users/b999/inbox", ""), "next") })
	if inbox := backend(t, g, "GET", "/users/a0/inbox", ""); !strings.Contains(inbox, "xxx") {
		t.Errorf("a member has lost the copy: %s", inbox)
	}
}
