package release

import (
	"fmt"
	"net/http"
	"strings"
	"time"
)

// stepScenes are stored scenes about fallback steps, custom channels, users' pauses and edited email bodies.
func stepScenes() []scene {
	scenes := []scene{{"stepped-rule", playRuleWithSteps}}

	for _, s := range []sample{linkSample, heldStepsSample, pausedSample, pausedDaysSample, editedBodySample, channelQueueSample} {
		scenes = append(scenes, s.scene())
	}

	return scenes
}

const smsAtOnce = `"fallback":{"after":"1s","via":["sms"]}`

// link lets the app reach the user on the custom channel, in French.
func (p *player) link() {
	p.t.Helper()

	p.call("link", "PATCH /users/$user/preferences", `{"linked":{"sms":{"locale":"fr"}}}`, key)
}

// prefer patches the user's preferences without recording the response, which may depend on the date.
func (p *player) prefer(patch string) {
	p.t.Helper()

	got := p.send("PATCH /users/$user/preferences", patch, key)
	if got.Status != http.StatusOK {
		p.t.Fatalf("%s > %s: %d %s", p.user, patch, got.Status, got.Body)
	}
}

// pauseFor pauses the user's notifications.
func (p *player) pauseFor(length time.Duration) {
	p.t.Helper()

	end := time.Now().Add(length).UTC().Format(time.RFC3339)
	p.name(end, "end of the pause")
	p.prefer(fmt.Sprintf(`{"pausedUntil":%q}`, end))
}

// playRuleWithSteps uses a rule of HERALD_FALLBACK that has two steps, and the panel's rows for an email-only kind and
// for a kind that is locked on the custom channel.
func playRuleWithSteps(p *player) func() {
	p.contact()
	p.link()

	p.publish("by the rule", `"kind":"stepped"`)
	p.textMessage("first step", "by the rule")
	p.email("second step", "by the rule")

	return func() {
		panel := p.call("panel", "GET /preferences?include=options", "", p.token())
		options, _ := panel["options"].(map[string]any)
		delete(options, "schedules") // they follow from the retention
		p.steps["panel"] = panel

		p.rejected("a page links", "PATCH /preferences", `{"linked":{"sms":{}}}`, p.token())
	}
}

// linkSample leaves a link, and switches for the custom channel.
var linkSample = sample{"exporting-links", "0.11.0", func(p *player, _ map[string]string) {
	p.link()
	p.prefer(`{"channels":{"tips":{"sms":false}}}`)
	p.call("in a workspace", "PATCH /users/$user/preferences/workspaces/acme", `{"channels":{"*":{"sms":false}}}`, key)
}, func(p *player, _ map[string]string) {
	p.call("general", "GET /users/$user/preferences", "", key)
	p.call("workspace", "GET /users/$user/preferences/workspaces/acme", "", key)

	turnedOff := p.publish("tip", `"kind":"tips"`, smsAtOnce)
	p.call("publish", "POST /notify", `{"userId":"$user","message":`+translated+`,`+smsAtOnce+`}`, key)
	p.textMessage("in the link's language", `"locale":"fr"`)
	p.awaitText("/users/$user/timeline?notification="+turnedOff, `"state":"skipped"`)
}}

// exportedPauseSample leaves both kinds of pause in an export file. The file is read long after pausedUntil.
var exportedPauseSample = sample{"exporting-pause", "0.11.0", func(p *player, _ map[string]string) {
	p.pauseFor(dueAfter)
	p.prefer(`{"pausedDays":["sat","sun"],"muted":["ads"]}`)
}, func(p *player, _ map[string]string) {
	got, _ := decode(p.send("GET /users/$user/preferences", "", key).Body).(map[string]any)
	delete(got, "pausedUntil")
	p.record("preferences", got)
}}

// heldStepsBatch has an idempotency key's fingerprint of its own kind, because it has steps.
const heldStepsBatch = `{"notifications":[{"userId":"$user","message":{"text":"In two steps"},
	"fallback":[{"after":"1s","unless":"read","via":["sms"]},{"after":"2s","unless":"never","via":["email"]}]}]}`

// heldStepsSample leaves two steps that quiet hours hold.
var heldStepsSample = sample{"held-steps", "0.11.0", func(p *player, kept map[string]string) {
	p.holdEmail()
	p.prefer(`{"linked":{"sms":{}}}`)

	results, _ := p.call("publish", "POST /notify/batch", heldStepsBatch, key, "Idempotency-Key: steps")["results"].([]any)
	kept["id"] = p.name(results[0].(map[string]any)["id"], "id")
	p.awaitKey(p.redis, "user:{held-steps}:postponed")
}, func(p *player, kept map[string]string) {
	p.call("retry", "POST /notify/batch", heldStepsBatch, key, "Idempotency-Key: steps")

	p.releaseEmail()
	p.textMessage("first step", "In two steps")
	p.email("second step", "In two steps")

	p.awaitSent(kept["id"], "sms", "email")
}}

// pendingStepsSample leaves steps that are not due yet. Only the second one is still needed for a notification that
// has been read. A scheduled notification has steps too.
var pendingStepsSample = sample{"pending-steps", "0.11.0", func(p *player, kept map[string]string) {
	p.contact()
	p.link()

	steps := fmt.Sprintf(`"fallback":[{"after":"%s","unless":"read","via":["sms"]},{"after":"%s","unless":"never","via":["email"]}]`,
		dueAfter, dueAfter+time.Minute)
	kept["read"] = p.publish("already read", steps)
	p.call("read", "POST /inbox/read", `{"upTo":`+kept["read"]+`}`, p.token())

	scheduled := fmt.Sprintf(`{"userId":"$user","message":{"text":"scheduled"},"delay":%.0f,
		"fallback":[{"after":"1s","via":["webhook"]},{"after":"2s","via":["sms"]}]}`, dueAfter.Seconds())
	p.name(p.call("schedule", "POST /notify", scheduled, key)["scheduled"], "scheduled id")
}, func(p *player, kept map[string]string) {
	p.email("second step", "already read")
	p.awaitText("/users/$user/timeline?notification="+kept["read"], `"state":"skipped"`)

	p.webhook("notification.unacked")
	p.textMessage("scheduled second step", "scheduled")
}}

// holdTwoEmails publishes two notifications to a paused user, and waits until their email is held.
func (p *player) holdTwoEmails(kept map[string]string) {
	p.t.Helper()

	p.contact()
	kept["id"] = p.publish("first", emailAtOnce)
	p.publish("second", emailAtOnce)
	p.awaitDigested(2)
}

// pausedSample leaves a pause with held email, which the user ends early.
var pausedSample = sample{"on-holiday", "0.11.0", func(p *player, kept map[string]string) {
	p.pauseFor(48 * time.Hour)
	p.link()
	p.holdTwoEmails(kept)
}, func(p *player, kept map[string]string) {
	p.call("preferences", "GET /users/$user/preferences", "", key)
	p.awaitText("/users/$user/timeline?notification="+kept["id"], `"reason":"user_paused"`)

	c := p.dial("?quiet=1", p.token())
	defer c.close()

	c.next("hello")
	skipped := p.publish("without a toast", smsAtOnce)
	c.expect("frame", "notification")
	p.awaitText("/users/$user/timeline?notification="+skipped, `"state":"skipped"`, `"reason":"user_paused"`)

	p.call("resume", "PATCH /preferences", `{"pausedUntil":null}`, p.token())
	p.email("email", "first", "second")
}}

// endedPauseSample leaves held email of a pause that has ended when it is read.
var endedPauseSample = sample{"returned", "0.11.0", func(p *player, kept map[string]string) {
	p.pauseFor(dueAfter)
	p.holdTwoEmails(kept)
}, func(p *player, _ map[string]string) {
	p.email("email", "first", "second")
}}

// pausedDaysSample leaves email that paused days hold. Tomorrow is paused too, in case midnight passes.
var pausedDaysSample = sample{"weekend", "0.11.0", func(p *player, kept map[string]string) {
	today := time.Now().UTC()
	days := fmt.Sprintf(`[%q,%q]`, today.Format("Mon"), today.AddDate(0, 0, 1).Format("Mon"))

	p.prefer(`{"pausedDays":` + strings.ToLower(days) + `}`)
	p.holdTwoEmails(kept)
}, func(p *player, kept map[string]string) {
	p.awaitText("/users/$user/timeline?notification="+kept["id"], `"reason":"user_paused"`)

	p.call("remove the days", "PATCH /preferences", `{"pausedDays":null}`, p.token())
	p.email("email", "first", "second")
}}

// editedBodySample leaves an email pending whose body has been edited.
var editedBodySample = sample{"edited-body", "0.11.0", func(p *player, kept map[string]string) {
	p.holdEmail()

	kept["id"] = p.publish("Short", `"about":"$user:4","ref":"comment:2","email":{"html":"The first words"}`, emailAtOnce)
	p.call("edit", "PATCH /notifications?about=$user:4&ref=comment:2", `{"message":"Shorter","email":{"html":"The second words"}}`, key)
	p.awaitKey(p.redis, "user:{edited-body}:postponed")
}, func(p *player, kept map[string]string) {
	p.releaseEmail()
	p.email("email", "The second words")
	p.awaitSent(kept["id"], "email")

	p.call("edit again", "PATCH /users/$user/notifications/"+kept["id"], `{"message":"Shortest","email":{"html":"The third words"}}`, key)
	p.resend("resend", kept["id"], "email")
	p.email("edited email", "The third words")
}}

// channelQueueSample leaves a message in the custom channel's queue, because the app has failed. The retry must have
// the same ID, or an app that has sent the message after all would send it again.
var channelQueueSample = sample{"outbox-sms", "0.11.0", func(p *player, kept map[string]string) {
	p.link()

	kept["id"] = p.publish("retried", smsAtOnce)
	p.awaitText("/users/$user/notifications/"+kept["id"], `"status":500`)

	failedID, _ := p.backend.failedMessageIDs.Load(p.user)
	kept["webhook-id"] = fmt.Sprint(failedID)
}, func(p *player, kept map[string]string) {
	if id := p.textMessage("retry", "retried"); id != kept["webhook-id"] {
		p.t.Errorf("the retry has the ID %s, and the first attempt had %s", id, kept["webhook-id"])
	}

	p.awaitSent(kept["id"], "sms")
}}
