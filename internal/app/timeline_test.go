package app_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"herald/internal/operate/explain"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/redistest"
)

func timelineOf(t *testing.T, g *apptest.Gateway, userID, query string) (line explain.Timeline) {
	t.Helper()
	succeed(t, g, "GET", "/users/"+userID+"/timeline"+query, "").Decode(t, &line)
	return line
}

// summarize returns the newest notification as "cause channel=state/reason …", and all that is said about it.
func summarize(line explain.Timeline) (summary, words string) {
	if len(line.Notifications) == 0 {
		return fmt.Sprint("scheduled:", len(line.Scheduled)), ""
	}
	a := line.Notifications[0]
	summary = string(a.Cause)
	for _, name := range []string{"email", "mobile", "webhook", "webpush"} {
		if s, ok := (*a.Channels)[name]; ok {
			summary += fmt.Sprintf(" %s=%s/%s", name, s.State, s.Reason)
		}
	}
	return summary, strings.Join([]string{a.Title, a.Text, a.Also, a.Advice}, " ")
}

// visitor is a user to whom one thing happens.
type visitor struct {
	t    *testing.T
	g    *apptest.Gateway
	name string
}

func (v visitor) do(method, path, body string) {
	v.t.Helper()
	succeed(v.t, v.g, method, strings.ReplaceAll(path, "$", v.name), strings.ReplaceAll(body, "$", v.name))
}

// send publishes with these fields, and returns the id of the notification, the scheduled one or the broadcast.
func (v visitor) send(fields string) string {
	v.t.Helper()
	var r struct {
		ID                   json.Number
		Broadcast, Scheduled string
	}
	succeed(v.t, v.g, "POST", "/notify", strings.ReplaceAll(`{"kind":"news","message":{"title":"Hello"},`+fields+`}`, "$", v.name)).Decode(v.t, &r)
	return r.ID.String() + r.Broadcast + r.Scheduled
}

func (v visitor) ack(id string) {
	v.t.Helper()
	expectAnswer(v.t, v.g.Do("POST", "/inbox/ack", `{"upTo":`+id+`}`, "Authorization: Bearer "+gatewaytest.UserToken(v.name)), 200, "")
}

// toTopic returns when the user's copy is stored or skipped.
func (v visitor) toTopic(more string) {
	v.t.Helper()
	v.do("POST", "/topics/$/members", `{"add":["$"]}`)
	v.send(`"topics":["$"]` + more)
	await.True(v.t, "the copy", func() bool { return len(timelineOf(v.t, v.g, v.name, "").Notifications) > 0 })
}

func TestTheTimelineNamesTheReasonAfterARestart(t *testing.T) {
	t.Parallel()
	mail, expo, ios := mailtest.StartMock(t, mailtest.MockOptions{}), mobiletest.NewExpo(t), mobiletest.NewAPNs(t)
	redis, clock := redistest.StartWithClock(t)
	apps := mobiletest.AppsFile(t, map[string]map[string]any{"expo": expo.App(), "ios": ios.App()})
	settings := []string{"REDIS_URL=" + redis.URL(), "HERALD_SMTP_URL=smtp://" + mail.Addr, "HERALD_EMAIL_FROM=a@example.com", "HERALD_EMAIL_RATE=off", "HERALD_MOBILE_APPS_FILE=" + apps}
	g := apptest.Start(t, settings...)
	mail.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 {to}: no such user"}, "rejected")
	ios.RevokeKey()
	const (
		me    = `"userId":"$"`
		soon  = `,"fallback":{"after":"10m","unless":"read","via":["email"]}`
		later = `,"fallback":{"after":"1h","unless":"read","via":["email"]}`
		push  = `,"fallback":{"after":1,"via":["mobile"]}`
	)
	sends := func(fields string) func(visitor) { return func(v visitor) { v.send(me + fields) } }
	prefers := func(preferences, fields string) func(visitor) {
		return func(v visitor) { v.do("PUT", "/users/$/preferences", preferences); v.send(me + fields) }
	}
	reads := func(fields string) func(visitor) {
		return func(v visitor) { v.do("POST", "/users/$/inbox/read", `{"upTo":`+v.send(me+fields)+`}`) }
	}
	phones := func(app string, tokens ...string) func(visitor) {
		return func(v visitor) {
			for _, token := range tokens {
				v.do("POST", "/users/$/devices", fmt.Sprintf(`{"app":%q,"token":%q}`, app, token))
			}
			v.send(me + push)
		}
	}
	expo.Kill(expo.Token("late"))
	expo.Kill(expo.Token("digest"))
	expo.KillAtOnce(expo.Token("early"))
	ways := []struct {
		user       string
		happens    func(visitor)
		want, says string
	}{
		{"away", sends(""), "offline", "never have connected"},
		{"planned", sends(later), "offline email=pending/planned", "is due at"},
		{"grouped", func(v visitor) {
			v.send(me + later + `,"group":{"key":"k"}`)
			v.send(me + later + `,"group":{"key":"k"}`)
		}, "offline email=pending/planned", "Hello"},
		{"mailed", sends(soon), "offline email=sent/sent", "accepted"},
		{"reader", reads(soon), "read email=skipped/read", "A backend marked it as read"},
		{"unseen-reader", reads(`,"fallback":{"after":"10m","via":["email"]}`), "read email=skipped/read", "marked as read in time"},
		{"early-reader", reads(later), "read email=skipped/read", "marked as read in time"},
		{"muted", prefers(`{"muted":["news"]}`, ""), "muted", "muted"},
		{"unmuted", func(v visitor) {
			prefers(`{"muted":["news"]}`, "")(v)
			v.do("PUT", "/users/$/preferences", `{}`)
		}, "muted", "no longer muted"},
		{"muted-member", func(v visitor) { v.do("PUT", "/users/$/preferences", `{"muted":["news"]}`); v.toTopic("") }, "muted", "Hello"},
		{"off", prefers(`{"channels":{"*":{"email":false}}}`, soon), "offline email=skipped/turned_off", "unsubscribed"},
		{"kind-off", prefers(`{"channels":{"news":{"email":false}}}`, soon), "offline email=skipped/turned_off", "not for all kinds"},
		{"night", prefers(`{"quietHours":{"from":"00:00","to":"24:00"}}`, soon), "quiet_hours email=pending/quiet_hours", "until"},
		{"urgent", prefers(`{"quietHours":{"from":"00:00","to":"24:00"}}`, `,"urgency":"high"`), "offline", "Publish with a fallback"},
		{"digest", sends(`,"fallback":{"after":1,"via":["email"],"digest":"1h"}`), "offline email=pending/digest", "digest"},
		{"unreachable", func(v visitor) {
			v.do("DELETE", "/users/$/contact", "")
			v.send(me + `,"fallback":{"after":1,"via":["email","mobile","webpush","webhook"]}`)
		}, "offline email=skipped/no_receiver mobile=skipped/no_receiver webhook=skipped/not_configured webpush=skipped/no_receiver", "No email address was stored"},
		{"default-via", sends(`,"fallback":{"after":"1h"}`), "offline mobile=pending/planned webhook=skipped/not_configured webpush=pending/planned", "only if the fallback's via names it"},
		{"rejected", sends(soon), "offline email=failed/rejected", "no such user. Check the address"},
		{"dead", phones("expo", expo.Token("late"), expo.Token("early")), "offline mobile=failed/receiver_gone", "DeviceNotRegistered). To the device"},
		{"dead-digest", func(v visitor) {
			v.do("POST", "/users/$/devices", fmt.Sprintf(`{"app":"expo","token":%q}`, expo.Token("digest")))
			for range 2 {
				v.send(me + `,"fallback":{"after":1,"via":["mobile"],"digest":1}`)
			}
		}, "offline mobile=failed/receiver_gone", "DeviceNotRegistered"},
		{"paused", phones("ios", ios.Token("paused")), "offline mobile=pending/paused", "Fix the channel mobile"},
		{"expired", sends(`,"ttl":1` + soon), "expired email=skipped/expired", "Hello"},
		{"acked-too-late", func(v visitor) { v.send(me + `,"ttl":1`) }, "expired", "ttl"},
		{"acked-in-time", func(v visitor) { v.ack(v.send(me + `,"ttl":"5m"`)) }, "delivered", "left the inbox"},
		{"recalled", func(v visitor) { v.do("DELETE", "/users/$/notifications/"+v.send(me+soon), "") }, "recalled email=skipped/recalled", "kind and title were not kept"},
		{"later", sends(`,"delay":"1h"`), "scheduled:1", ""},
		{"cancelled", func(v visitor) { v.do("DELETE", "/scheduled/"+v.send(me+`,"delay":"1h"`), "") }, "cancelled", "cancelled"},
		{"leaver", func(v visitor) { v.toTopic(soon); v.do("POST", "/topics/$/members", `{"remove":["$"]}`) }, "offline email=skipped/left_topic", "members of the topic leaver"},
		{"withdrawn", func(v visitor) { v.toTopic(""); v.do("POST", "/topics/$/members", `{"remove":["$"],"recall":true}`) }, "recalled", "removed from the topic withdrawn"},
		{"announced", func(v visitor) { // last, or the others would get it too
			v.send(`"everyone":true,"ttl":"5m"`)
			var page struct{ Items []struct{ ID json.Number } }
			succeed(t, g, "GET", "/users/announced/inbox", "").Decode(t, &page)
			v.ack(page.Items[0].ID.String())
		}, "delivered", "left the inbox"},
	}
	for _, way := range ways {
		v := visitor{t, g, way.user}
		v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
		way.happens(v)
	}
	gatewaytest.SetClock(t, g, clock, 11*time.Minute)
	check := func(g *apptest.Gateway, patience time.Duration) {
		for _, way := range ways {
			var got, words string
			ok := func() bool {
				got, words = summarize(timelineOf(t, g, way.user, ""))
				return got == way.want && strings.Contains(words, way.says)
			}
			if !ok() {
				await.Within(patience, ok)
			}
			if !ok() || strings.Contains(got, "=") && strings.Contains(words, "with a fallback") || strings.Contains(words, way.user+"@") {
				t.Errorf("%s: %s (%s), want %s with %q", way.user, got, words, way.want, way.says)
			}
		}
	}
	check(g, time.Minute)
	visitor{t, g, "acked-too-late"}.ack(fmt.Sprint(timelineOf(t, g, "acked-too-late", "").Notifications[0].ID))
	await.True(t, "the correction of the whole digest", func() bool {
		return (*timelineOf(t, g, "dead-digest", "").Notifications[1].Channels)["mobile"].State != explain.Sent
	})
	g.Stop()
	g = apptest.Start(t, settings...)
	check(g, time.Millisecond)

	planned := timelineOf(t, g, "planned", "")
	if a := planned.Notifications[0]; *(*a.Channels)["email"].At != a.SentAt+3600_000 || planned.Contact.Email != "planned@example.com" {
		t.Errorf("%+v", planned)
	}
	if a := timelineOf(t, g, "reader", "").Notifications[0]; a.ReadAt == nil || *a.ReadAt < a.SentAt {
		t.Errorf("%+v", a)
	}
	if line := timelineOf(t, g, "muted-member", ""); len(line.Notifications) != 1 || len(line.Topics) != 1 || line.Stored == nil {
		t.Errorf("%+v", line)
	}
	if line := timelineOf(t, g, "paused", ""); len(line.MobileDevices) != 1 {
		t.Errorf("%+v", line)
	}
	for _, step := range [][2]string{{`{"channels":{"news":{"email":false}}}`, "can turn on email"}, {`{}`, "no need to turn on email"}, {`{}`, "so resend it"}} {
		succeed(t, g, "PUT", "/users/off/preferences", step[0])
		if a := timelineOf(t, g, "off", "").Notifications[0]; !strings.Contains(a.Advice, step[1]) {
			t.Errorf("with %s the advice is %q", step[0], a.Advice)
		}
	}
	const journal = "user:{muted}:journal"
	if life := redis.Client().PTTL(t.Context(), journal).Val(); life <= 0 {
		t.Errorf("the journal lives for %v", life)
	}
	if succeed(t, g, "DELETE", "/users/muted", ""); redis.Client().Exists(t.Context(), journal).Val() != 0 {
		t.Error("the journal of an erased user remains")
	}
	if redis.Client().Exists(t.Context(), "user:{away}:journal", "user:{planned}:journal").Val() != 0 {
		t.Error("a publish has written to the journal")
	}
}

func askAt(at time.Time) string { return "?notification=" + at.UTC().Format(time.RFC3339Nano) }

func TestTheTimelineSaysWhatItLacks(t *testing.T) {
	t.Parallel()
	g := apptest.Start(t, "HERALD_LOG_LENGTH=10")
	v := visitor{t, g, "ana"}
	for range 2 {
		v.do("DELETE", "/users/$/notifications/"+v.send(`"userId":"$"`), "")
	}
	first := v.send(`"userId":"$"`)
	before := timelineOf(t, g, "ana", "")
	if before.Note != "" {
		t.Errorf("a complete timeline says %q", before.Note)
	}
	recalled := before.Notifications[2]
	if a := timelineOf(t, g, "ana", askAt(recalled.At)).Notifications[0]; a.ID != recalled.ID || a.Cause != explain.Recalled {
		t.Errorf("at the time of the recalled %d: %+v", recalled.ID, a)
	}
	for range 10 {
		v.send(`"userId":"$"`)
	}
	for recalls := range 3 {
		line := timelineOf(t, g, "ana", "")
		if !strings.Contains(line.Note, "up to the id "+first) {
			t.Errorf("after %d recalls of its oldest entry, a trimmed timeline says %q", recalls, line.Note)
		}
		v.do("DELETE", fmt.Sprint("/users/$/notifications/", line.Notifications[9-recalls].ID), "")
	}
	v.do("DELETE", "/users/$", "")
	if a := timelineOf(t, g, "ana", askAt(recalled.At)).Notifications[0]; a.Cause != explain.Erased {
		t.Errorf("after an erasure: %+v", a)
	}
}

func TestTheTimelineGuardsItsInputAndItsTitles(t *testing.T) {
	t.Parallel()
	const support, publisher = "support-0123456789", "publisher-0123456789"
	g := apptest.Start(t, "HERALD_API_KEYS=all:"+strings.TrimPrefix(gatewaytest.BearerKey, "Authorization: Bearer ")+",s:"+support+":timeline,p:"+publisher+":publish", "HERALD_DEMO=off")
	v := visitor{t, g, "ana"}
	v.do("PUT", "/users/$/contact", `{"email":"ana@example.com"}`)
	id := v.send(`"userId":"$"`)
	v.send(`"userId":"$","delay":"1h"`)
	expectAnswer(t, g.Do("GET", "/users/ana/timeline?notification="+id, "", "Authorization: Bearer "+support), 200, `"title":"Hello"`)
	expectAnswer(t, g.Do("GET", "/users/ana/timeline", "", "Authorization: Bearer "+publisher), 403, "timeline")
	expectAnswer(t, g.Do("GET", "/users/ana/timeline", "", "Authorization: Bearer "+gatewaytest.UserToken("ana")), 403, "timeline")
	for query, says := range map[string]string{
		"limit=0": "limit must be", "limit=101": "limit must be", "limit=1&limit=2": "limit is given twice", "before=x": "before must be", "before=-1": "before must be",
		"notification=" + url.QueryEscape("<b>"): "notification must be", "notification=1&before=2": "cannot be combined",
	} {
		expectAnswer(t, g.Backend("GET", "/users/ana/timeline?"+query, ""), 400, says)
	}

	admin := *g
	admin.URL = g.AdminURL
	for header, want := range map[string]string{
		"Accept: */*": "403 false", "Authorization: Basic cHJveHk6": "403 false", "Authorization: Bearer " + publisher: "403 false",
		"Authorization: Bearer " + support: "200 true", "Herald-Key: " + support: "200 true", "Herald-Key: " + publisher: "403 false", "Herald-Key: x": "403 false",
	} {
		for _, query := range []string{"", "&notification=" + id} {
			a := admin.Do("GET", "/explain.json?user=ana"+query, "", header)
			if got := fmt.Sprint(a.Status, strings.Contains(a.Body, "Hello") || strings.Contains(a.Body, "ana@")); got != want {
				t.Errorf("%s: %d %s, want %s", header, a.Status, a.Body, want)
			}
		}
	}
}
