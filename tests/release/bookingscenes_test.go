package release

import (
	"encoding/base64"
	"fmt"
	"strings"

	"herald/internal/base/duration"
	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
)

// bookingScenes are stored scenes about reminders, attachments, senders, intervals, long pauses and short messages.
func bookingScenes() []scene {
	scenes := []scene{
		{"clicked-push", playClickedPush},
		{"digest-timers", playDigestTimers},
	}

	for _, s := range []sample{
		reminderSample, attachmentSample, senderSample, exportedSenderSample, exportedIntervalSample, openIntervalSample,
		longPauseSample, shortMessageSample,
	} {
		scenes = append(scenes, s.scene())
	}

	return scenes
}

// playClickedPush marks a notification as read with the secret of a subscription, as a service worker does.
func playClickedPush(p *player) func() {
	subscription := pushtest.Start(p.t).Subscribe().Subscription
	p.call("subscribe", "POST /push/subscriptions", subscription, p.token())
	id := p.publish("clicked")

	return func() {
		p.call("click", "POST /push/read", `{"userId":"$user","id":`+id+`,"subscription":`+subscription+`}`)
		p.call("inbox", "GET /inbox", "", p.token())
	}
}

// playDigestTimers records which queue has the timer of each channel's digest. If two releases chose different queues,
// a digest would have two timers, and could be sent twice.
func playDigestTimers(p *player) func() {
	channels := []string{"email", "webhook", "sms"}

	p.contact()
	p.link()
	p.publish("collected", `"fallback":{"after":"1s","via":["email","webhook","sms"],"digest":"1h"}`)

	for _, channel := range channels {
		await.True(p.t, p.user+" > the timer for "+channel, func() bool {
			queue := p.queueOfTimer(channel)
			p.steps[channel] = queue

			return queue != ""
		})
	}

	return nil
}

// queueOfTimer returns the name of the queue that has the timer of the user's digest on a channel, or "".
func (p *player) queueOfTimer(channel string) string {
	for _, dueKey := range keysLike(p.t, p.redis, "fallback*:due") {
		for _, entry := range p.redis.ZRange(p.t.Context(), dueKey, 0, -1).Val() {
			if containsAll(entry, []string{" " + p.user + " digest ", channel}) {
				queue, _, _ := strings.Cut(dueKey, ":")
				return queue
			}
		}
	}

	return ""
}

// remind schedules a message with further fields.
func (p *player) remind(message, fields string) {
	p.t.Helper()

	got := p.call("schedule "+message, "POST /notify", `{"userId":"$user","message":"`+message+`",`+fields+`}`, key)
	p.name(got["scheduled"], "id of "+message)
}

// reminderBatch has an idempotency key's fingerprint of its own kind, because it has a scheduleKey.
const reminderBatch = `{"notifications":[{"userId":"$user","message":"in a batch","scheduleKey":"task:3","delay":"4d"}]}`

// reminderSample leaves reminders, and then moves and cancels them by their keys. One key is used in two workspaces.
var reminderSample = sample{"reminders", "0.12.0", func(p *player, _ map[string]string) {
	p.remind("replaced", `"scheduleKey":"task:1","delay":"1d"`)
	p.remind("canceled", `"scheduleKey":"task:1","delay":"2d","workspace":"acme"`)

	results, _ := p.call("batch", "POST /notify/batch", reminderBatch, key, "Idempotency-Key: reminders")["results"].([]any)
	p.name(results[0].(map[string]any)["scheduled"], "id in a batch")
}, func(p *player, _ map[string]string) {
	p.call("retry", "POST /notify/batch", reminderBatch, key, "Idempotency-Key: reminders")
	p.call("before", "GET /users/$user/scheduled", "", key)

	p.remind("moved", `"scheduleKey":"task:1","delay":"3d"`)
	p.call("cancel", "DELETE /users/$user/scheduled?scheduleKey=task:1&workspace=acme", "", key)
	p.call("cancel again", "DELETE /users/$user/scheduled?scheduleKey=task:1&workspace=acme", "", key)

	after := p.call("after", "GET /users/$user/scheduled", "", key)
	p.record("is replaced", !strings.Contains(fmt.Sprint(after), "message:replaced"))
}}

// dueReminderSample leaves a reminder that has been moved, and that is due when it is read.
var dueReminderSample = sample{"due-reminder", "0.12.0", func(p *player, _ map[string]string) {
	p.remind("replaced", `"scheduleKey":"task:1","delay":"1d"`)
	p.remind("moved", fmt.Sprintf(`"scheduleKey":"task:1","delay":%.0f`, dueAfter.Seconds()))
}, func(p *player, _ map[string]string) {
	p.awaitText("/users/$user/inbox", `"moved"`)
	p.call("inbox", "GET /inbox", "", p.token())
}}

const invitation = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Acme//EN\r\nMETHOD:REQUEST\r\nBEGIN:VEVENT\r\nUID:7@example.com\r\n" +
	"DTSTAMP:20270104T090000Z\r\nDTSTART:20270301T090000Z\r\nORGANIZER:mailto:bo@example.com\r\nSUMMARY:Haircut\r\n" +
	"END:VEVENT\r\nEND:VCALENDAR\r\n"

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// attachmentSample leaves an email pending with an invitation, and with a file that is large enough to be counted
// against the limit for attachments.
var attachmentSample = sample{"attachments", "0.12.0", func(p *player, kept map[string]string) {
	p.holdEmail()

	// An email has 57 bytes on each line, so the last words begin one.
	invoice := strings.Repeat("x", 57*300) + "Total: EUR 40"
	files := fmt.Sprintf(`"email":{"attachments":[{"name":"invoice.csv","type":"text/csv","content":%q},
		{"name":"invite.ics","type":"text/calendar","content":%q}]}`, inBase64(invoice), inBase64(invitation))

	kept["id"] = p.publish("Your booking", files, `"fallback":{"after":"1s","unless":"never","via":["email"]}`)
	p.awaitKey(p.redis, "user:{attachments}:postponed")
}, func(p *player, kept map[string]string) {
	p.releaseEmail()
	p.email("email", "invoice.csv", "text/csv", inBase64("Total: EUR 40"), "text/calendar", "method=REQUEST")
	p.awaitSent(kept["id"], "email")
}}

// replyListBatch has an idempotency key's fingerprint of its own kind, because it has several reply addresses.
const replyListBatch = `{"notifications":[{"userId":"$user","workspace":"north","message":"Overdue",` + emailAtOnce + `,
	"email":{"replyTo":["desk@north.example","accounts@north.example"]}}]}`

// senderSample sends one email from a workspace's own address, and leaves another pending with two reply addresses.
var senderSample = sample{"senders", "0.12.0", func(p *player, _ map[string]string) {
	p.contact()
	p.call("register", "PUT /workspaces/north", `{"name":"North Studio","from":"hello@north.example"}`, key)

	id := p.publish("Welcome", `"workspace":"north"`, emailAtOnce,
		`"email":{"readers":{"$user":{"replyTo":["ana@north.example","bo@north.example"]}}}`)
	p.email("first email", "hello@north.example", "ana@north.example", "bo@north.example")
	p.awaitSent(id, "email")

	p.beginQuietHours()
	results, _ := p.call("publish", "POST /notify/batch", replyListBatch, key, "Idempotency-Key: senders")["results"].([]any)
	p.name(results[0].(map[string]any)["id"], "id")
	p.awaitKey(p.redis, "user:{senders}:postponed")
}, func(p *player, _ map[string]string) {
	p.call("retry", "POST /notify/batch", replyListBatch, key, "Idempotency-Key: senders")

	p.releaseEmail()
	p.email("email", "hello@north.example", "desk@north.example", "accounts@north.example")
}}

// exportedSenderSample leaves a workspace with its own sender.
var exportedSenderSample = sample{"exporting-sender", "0.12.0", func(p *player, _ map[string]string) {
	p.call("register", "PUT /workspaces/south", `{"name":"South Studio","from":"hello@south.example"}`, key)
}, func(p *player, _ map[string]string) {
	p.call("workspace", "GET /workspaces/south", "", key)
}}

// exportedIntervalSample leaves intervals, a time zone and a long pause. An export file may be read after the pause.
var exportedIntervalSample = sample{"exporting-intervals", "0.12.0", func(p *player, _ map[string]string) {
	p.call("general", "PATCH /preferences", `{"timezone":"Asia/Tokyo","emailSchedule":{"build.*":"90m"}}`, p.token())
	p.call("in a workspace", "PATCH /users/$user/preferences/workspaces/acme", `{"emailSchedule":{"*":"1h"}}`, key)
	p.pauseFor(80 * duration.Day)
}, func(p *player, _ map[string]string) {
	got, _ := decode(p.send("GET /users/$user/preferences", "", key).Body).(map[string]any)
	delete(got, "pausedUntil")
	p.record("preferences", got)

	p.call("workspace", "GET /users/$user/preferences/workspaces/acme", "", key)
}}

// openIntervalSample leaves two emails in an interval that is still open when it is read.
var openIntervalSample = sample{"open-interval", "0.12.0", func(p *player, kept map[string]string) {
	p.prefer(`{"emailSchedule":{"*":"12h"}}`)
	p.holdTwoEmails(kept)
}, func(p *player, kept map[string]string) {
	p.timeline("timeline", kept["id"], `"state":"pending"`)
}}

// endedIntervalSample leaves two emails in an interval that has ended when it is read.
var endedIntervalSample = sample{"ended-interval", "0.12.0", func(p *player, kept map[string]string) {
	p.prefer(fmt.Sprintf(`{"emailSchedule":{"*":"%.0fm"}}`, dueAfter.Minutes()))
	p.holdTwoEmails(kept)
}, func(p *player, _ map[string]string) {
	p.email("digest", "first", "second")
}}

// longPauseSample leaves a pause that outlasts the retention, with held email. Half a full inbox then causes a summary,
// and the pause goes on.
var longPauseSample = sample{"sabbatical", "0.12.0", func(p *player, kept map[string]string) {
	p.pauseFor(80 * duration.Day)
	p.holdTwoEmails(kept)
}, func(p *player, _ map[string]string) {
	for _, message := range []string{"third", "fourth", "fifth"} {
		p.publish(message, emailAtOnce)
	}

	p.email("summary", "first", "second", "fifth")
	p.call("preferences", "GET /users/$user/preferences", "", key)
}}

// shortMessageSample leaves a message pending that is longer than its custom channel's maxLength.
var shortMessageSample = sample{"short-messages", "0.12.0", func(p *player, kept map[string]string) {
	p.prefer(`{"linked":{"pager":{}}}`)
	p.beginQuietHours()

	long := `{"title":"Your appointment","text":"` + strings.Repeat("Please be on time. ", 10) + `"}`
	got := p.call("publish", "POST /notify", `{"userId":"$user","message":`+long+`,"fallback":{"after":"1s","via":["pager"]}}`, key)
	kept["id"] = p.name(got["id"], "id")
	p.awaitKey(p.redis, "user:{short-messages}:postponed")
}, func(p *player, kept map[string]string) {
	p.call("end the quiet hours", "PATCH /preferences", `{"quietHours":null}`, p.token())
	p.textMessage("message", "Your appointment")
	p.awaitSent(kept["id"], "pager")
}}
