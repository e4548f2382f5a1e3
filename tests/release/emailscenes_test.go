package release

import (
	"net/http"
	"slices"
	"strings"

	"herald/internal/testing/await"
)

// emailScenes are stored scenes about the app's own email, and about what a full inbox keeps.
func emailScenes() []scene {
	scenes := []scene{{"words", func(p *player) func() {
		p.call("set the contact", "PUT /users/$user/contact", `{"email":"$user@example.com","locale":"pl"}`, key)
		p.publish("in an added language", emailAtOnce)
		p.email("email", "Wypisz mnie")

		return nil
	}}}

	for _, s := range []sample{
		bodySample, emailOnlySample, neverSample, conversationSample, oneClickSample("thing"), oneClickSample("entry"), sparedSample,
	} {
		scenes = append(scenes, s.scene())
	}

	return scenes
}

// holdEmail gives the user an address, and quiet hours that keep email pending until releaseEmail.
func (p *player) holdEmail() {
	p.t.Helper()

	p.contact()
	p.beginQuietHours()
}

func (p *player) releaseEmail() {
	p.t.Helper()

	p.call("end the quiet hours", "PUT /users/$user/preferences", `{}`, key)
}

// bodyBatch has an idempotency key's fingerprint of its own kind, because it uses the field email.
const bodyBatch = `{"notifications":[{"userId":"$user","message":"Short","about":"$user:17","ref":"comment:9",` + emailAtOnce + `,
	"email":{"html":"<p>Shall we <b>ship</b>?</p>","subject":"For all","fromName":"Bo","replyTo":"all@example.com",
		"headers":{"List-Id":"Shop <shop.example.com>","X-App-Reason":"watching"},
		"readers":{"$user":{"subject":"For you","replyTo":"reply+k3y@example.com","headers":{"X-App-Reason":"mentioned"}}}}}]}`

// bodySample leaves an email with a body and the user's own values pending. Afterwards it edits and resends it.
var bodySample = sample{"bodies", "0.10.0", func(p *player, kept map[string]string) {
	p.holdEmail()

	results, _ := p.call("publish", "POST /notify/batch", bodyBatch, key, "Idempotency-Key: bodies")["results"].([]any)
	kept["id"] = p.name(results[0].(map[string]any)["id"], "id")
	p.awaitKey(p.redis, "user:{bodies}:postponed")
}, func(p *player, kept map[string]string) {
	p.call("retry", "POST /notify/batch", bodyBatch, key, "Idempotency-Key: bodies")

	p.releaseEmail()
	p.email("email", "Shall we ", ">ship</", "For you", "reply+k3y@example.com", "Bo (Acme)", "shop.example.com", "mentioned")
	p.awaitSent(kept["id"], "email")

	p.call("edit", "PATCH /notifications?about=$user:17&ref=comment:9", `{"message":"Short","email":{"html":"Let us wait","subject":"Edited"}}`, key)
	p.resend("resend", kept["id"], "email")
	p.email("edited email", "Let us wait", "Edited", "reply+k3y@example.com")
}}

// emailOnlySample leaves a notification pending that no inbox shows.
var emailOnlySample = sample{"email-only", "0.10.0", func(p *player, _ map[string]string) {
	p.holdEmail()
	p.publish("shown")
	p.publish("Your export is ready", `"kind":"export","inbox":false,"email":{"html":"It has 17 rows"}`)
	p.awaitKey(p.redis, "user:{email-only}:postponed")
}, func(p *player, _ map[string]string) {
	p.call("inbox", "GET /inbox", "", p.token())

	p.releaseEmail()
	p.email("email", "It has 17 rows")
}}

// neverSample leaves an email pending for a notification that has been read.
var neverSample = sample{"always", "0.10.0", func(p *player, _ map[string]string) {
	p.holdEmail()

	id := p.publish("read, but still emailed", `"about":"issue:3","fallback":{"after":"1s","unless":"never","via":["email"]}`)
	p.call("read", "POST /inbox/read", `{"about":"issue:3","shownKinds":[],"upTo":`+id+`}`, p.token())
	p.awaitKey(p.redis, "user:{always}:postponed")
}, func(p *player, _ map[string]string) {
	p.releaseEmail()
	p.email("email", "read, but still emailed")
}}

// conversationSample leaves the digests of two resources open. Shorter digests later send them one by one.
var conversationSample = sample{"conversation", "0.10.0", func(p *player, _ map[string]string) {
	p.contact()
	p.comment("first", "issue:1", "1h")
	p.comment("elsewhere", "issue:2", "1h")
	p.awaitDigested(2)
}, func(p *player, _ map[string]string) {
	p.comment("second", "issue:1", "1s")
	p.email("digest", "The first body", "The second body")

	p.comment("later", "issue:2", "1s")
	p.email("the other digest", "The elsewhere body", "The later body")
}}

func (p *player) comment(name, about, digest string) {
	p.t.Helper()

	p.publish(name, `"about":"`+about+`","email":{"html":"The `+name+` body","subject":"About `+about+`"}`,
		`"fallback":{"after":"1s","via":["email"],"digest":"`+digest+`","digestBy":"about"}`)
}

// oneClickSample keeps the link of an email whose kind has that oneClick, and then uses it as a mail program does.
func oneClickSample(choice string) sample {
	return sample{"exporting-click-" + choice, "0.10.0", func(p *player, kept map[string]string) {
		p.contact()

		id := p.publish("mailed", `"about":"issue:5","kind":"click.`+choice+`"`, emailAtOnce)
		kept["link"] = p.email("email")
		p.awaitSent(id, "email")
	}, func(p *player, kept map[string]string) {
		p.unsubscribe(kept["link"])

		mutes := p.send("GET /users/$user/inbox/mutes", "", key).Body
		p.record("has muted the issue", strings.Contains(mutes, "issue:5"))
	}}
}

// sparedSample leaves a mention in an inbox that a flood has filled, and floods it again.
var sparedSample = sample{"spared", "0.10.0", func(p *player, _ map[string]string) {
	p.publish("mention", `"kind":"mention"`)
	p.flood()
}, func(p *player, _ map[string]string) {
	p.flood()
	p.awaitText("/users/$user/inbox?kind=mention", `"text":"mention"`)
}}

// flood publishes twice as many notifications as an inbox holds, and waits until it has been trimmed.
func (p *player) flood() {
	p.t.Helper()

	items := slices.Repeat([]string{`{"userId":"$user","kind":"loop","message":1}`}, 20)

	a := p.send("POST /notify/batch", `{"notifications":[`+strings.Join(items, ",")+`]}`, "Authorization: Bearer "+loopKey)
	if a.Status != http.StatusOK {
		p.t.Fatalf("%s > flood: %d %s", p.user, a.Status, a.Body)
	}

	await.True(p.t, p.user+" > the trim", func() bool {
		return strings.Count(p.send("GET /users/$user/inbox?limit=100", "", key).Body, `"message"`) <= 15
	})
}
