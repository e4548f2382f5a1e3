package release

import (
	"encoding/base64"
	"strings"

	"herald/internal/testing/pushtest"
)

// providerSecret opens the routes for e-mail providers' webhooks.
const providerSecret = "0123456789abcdef-of-the-mail-provider"

// repairScenes are stored scenes about messages that did not arrive: bounces, suppressions, pauses and resends.
var repairScenes = []scene{
	{"suppressed", func(p *player) func() {
		bounced := p.sendEmail("bounced")
		p.call("report", "POST /email/events", `{"email":"$user@example.com","type":"bounce","detail":"550 5.1.1 unknown"}`, key)
		p.webhook("contact.bounced")
		p.await("suppressed", "/users/$user/contact", `"bounced":`)

		return func() {
			p.await("still suppressed", "/users/$user/contact", `"bounced":`)
			p.timeline("timeline of the bounce", bounced)

			read := p.send("GET /users/$user/contact", "", key).Body
			p.call("store what was read", "PUT /users/$user/contact", read, key)

			skipped := p.publish("skipped", `"fallback":{"after":"1s","via":["email"]}`)
			p.timeline("timeline of the skip", skipped, `"reason":"suppressed","detail"`)

			p.resend("resend", skipped, "email")
			p.email("resent e-mail")
			p.awaitSent(skipped, "email")
			p.call("no longer suppressed", "GET /users/$user/contact", "", key)

			p.call("erase", "DELETE /users/$user", "", key)
			p.record("notes afterwards", p.redis.Exists(p.t.Context(), "user:{suppressed}:mailed1").Val())
		}
	}},
	{"complaining", func(p *player) func() {
		provider := "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("herald:"+providerSecret))
		const route = "POST /email/events/postmark"

		id := p.sendEmail("unwanted")
		p.call("delivered", route, `{"RecordType":"Delivery","Recipient":"$user@example.com"}`, provider)
		p.rejected("no secret", route, `{}`)
		p.rejected("unknown provider", "POST /email/events/other", `{}`, provider)

		return func() {
			p.call("complaint", route, `{"RecordType":"SpamComplaint","Type":"SpamComplaint","Email":"$user@example.com"}`, provider)
			p.call("unsubscribed", "GET /users/$user/preferences", "", key)
			p.timeline("timeline", id)
		}
	}},
	{"resent", func(p *player) func() {
		browser := pushtest.Start(p.t).Subscribe()
		p.subscribe(browser, "en")
		p.beginQuietHours()

		id := p.publish("resent in quiet hours")
		p.resend("resend", id, "webpush")
		p.awaitKey(p.redis, "user:{resent}:postponed2")
		p.awaitKey(p.redis, "postponed2:*:due")
		p.rejected("no channel", "POST /users/$user/notifications/"+id+"/resend", `{}`, key)
		p.rejected("no notification", "POST /users/$user/notifications/1/resend", `{"via":["webpush"]}`, key)

		return func() {
			p.resend("already pending", id, "webpush")
			p.record("postponed", p.channelSteps(id))

			p.call("end the quiet hours", "PUT /users/$user/preferences", `{}`, key)
			p.record("push", decode(browser.Await(p.t, 1).Payload))
			p.awaitSent(id, "webpush")
			p.timeline("timeline", id)

			p.record("failures page", p.adminWithKey("POST /resend?user=resent&channel=webpush&notification="+id, operatorLogin))
			p.send("POST /users/$user/notifications/"+id+"/resend", `{"via":["webpush"]}`, key) // the page leaves out what was sent
			p.record("second push", decode(browser.Await(p.t, 2).Payload))
		}
	}},
	{"held", func(p *player) func() {
		rdb, ownURL := p.startOwnRedis()
		channels := []string{"webpush", "webhook", "email", "mobile"}
		browser := pushtest.Start(p.t).Subscribe()
		expo := p.backend.phones.expo

		defer p.with(ownURL, "HERALD_SENDING=paused")()
		p.contact()
		p.subscribe(browser, "en")
		p.register("expo", expo.Token(p.user), "en")

		health, _ := decode(p.awaitText("/health", `"sending"`)).(map[string]any)
		p.record("health", health["sending"])
		p.metrics()

		id := p.publish("resent during a pause")
		p.resend("resend", id, channels...)
		p.awaitKey(rdb, "delivery2:*:items")

		return func() {
			p.record("pushes during the pause", len(browser.Messages()))

			defer p.with(ownURL)()
			p.record("push", decode(browser.Await(p.t, 1).Payload))
			p.webhook("notification.unacked")
			p.email("e-mail")
			p.phonePush("phone", expo.Service, expo.Token(p.user), 1)
			p.awaitSent(id, channels...)
			p.call("one item", "GET /inbox", "", p.token())
		}
	}},
	{"withdrawn", func(p *player) func() { // an announcement reaches every user, so it has its own Redis
		rdb, ownURL := p.startOwnRedis()
		apns := p.backend.phones.apns

		defer p.with(ownURL)()
		p.register("ios", apns.Token(p.user), "en")

		announcement := p.broadcast("to everyone", `"everyone":true,"ttl":"1h"`)
		p.awaitText("/users/$user/inbox", announcement)

		p.awaitSent(p.publishTranslated("pushed", "mobile"), "mobile")
		p.phonePush("alert", apns.Service, apns.Token(p.user), 1)
		p.awaitKey(rdb, "broadcast:{jobs}:*:badges1")

		return func() {
			defer p.with(ownURL)()
			p.record("recall", p.send("DELETE /broadcasts/"+announcement, "", key).Status)
			p.badgePush("lower badge", apns.Service, apns.Token(p.user), 1)
		}
	}},
}

// sendEmail gives the user an address, sends an e-mail there, and returns the notification's id.
func (p *player) sendEmail(message string) string {
	p.t.Helper()

	p.contact()
	id := p.publish(message, `"fallback":{"after":"1s","via":["email"]}`)
	p.email("e-mail")
	p.awaitSent(id, "email")

	return id
}

func (p *player) resend(step, id string, via ...string) {
	p.t.Helper()

	p.call(step, "POST /users/$user/notifications/"+id+"/resend", `{"via":["`+strings.Join(via, `","`)+`"]}`, key)
}
