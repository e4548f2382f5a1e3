package release

import (
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
)

// outcomeScenes are stored scenes about what becomes of a message: what a phone shows, and who was missed.
var outcomeScenes = []scene{
	{"missed", func(p *player) func() {
		first := p.bounce("first")
		p.call("list", "GET /failures?channel=email", "", key)

		return func() {
			p.bounce("second")
			p.timeline("timeline", first)
			p.record("replies of the mail server", strings.Count(p.send("GET /failures?channel=email", "", key).Body, "no such user"))

			page := p.call("first page", "GET /failures?channel=email&limit=1", "", key)
			cursor := p.name(page["next"], "cursor")
			p.call("second page", "GET /failures?channel=email&before="+url.QueryEscape(cursor), "", key)
			p.rejected("wrong scope", "GET /failures", "", "Authorization: Bearer "+presenceKey)

			p.record("admin page", p.sendToAdmin("GET /failures", "", operatorLogin).Status)
			p.record("admin list", p.adminWithKey("GET /failures.json?channel=email", key))

			p.call("erase", "DELETE /users/$user", "", key)
			p.call("after the erasure", "GET /failures?channel=email", "", key)
		}
	}},
	{"badges", func(p *player) func() {
		apns := p.backend.phones.apns
		fcm := p.backend.phones.fcm
		p.register("ios", apns.Token(p.user), "en")
		device := p.call("iPhone of FCM", "POST /devices", `{"app":"android","platform":"ios","token":"`+fcm.Token(p.user)+`"}`, p.token())
		p.name(device["id"], "FCM device")

		first := p.publish("not pushed")
		pushed := p.publishTranslated("pushed", "mobile")
		p.phonePush("alert", apns.Service, apns.Token(p.user), 1)
		p.awaitSent(pushed, "mobile")
		p.awaitKey(p.redis, "badges1:*:due")

		return func() {
			p.call("read", "POST /inbox/read", `{"upTo":`+first+`}`, p.token())
			p.badgePush("APNs", apns.Service, apns.Token(p.user), 1)
			p.badgePush("FCM", fcm.Service, fcm.Token(p.user), 1)

			p.call("remove all", "DELETE /users/$user/devices", "", key)
			p.call("none left", "GET /users/$user/devices", "", key)
		}
	}},
	{"escalating", func(p *player) func() {
		const group = `"group":{"key":"incident"}`
		p.publish("first", group, `"urgency":"low"`, `"fallback":{"after":"2h","via":["webhook"]}`)
		p.publish("sooner", group, `"fallback":{"after":"1h","via":["webhook"]}`)

		return func() {
			p.publish("now", group, `"urgency":"high"`, `"fallback":{"after":"1s","via":["webhook"]}`)
			p.webhook("notification.unacked")
		}
	}},
	{"options", func(p *player) func() {
		expo := p.backend.phones.expo
		browser := pushtest.Start(p.t).Subscribe()
		p.subscribe(browser, "fr-CA")
		device := p.call("register", "POST /devices", `{"app":"expo","platform":"android","locale":"zh_TW","token":"`+expo.Token(p.user)+`"}`, p.token())
		p.name(device["id"], "device")
		p.call("contact", "PUT /users/$user/contact", `{"email":"$user@example.com","timezone":"Asia/Taipei"}`, key)

		const body = `{"userId":"$user","fallback":{"after":"2s","via":["mobile","webpush"]},"message":{"title":"Shipped","lang":"en",` +
			`"translations":{"fr-FR":{"title":"Expédié","body":"En route"},"zh-Hant":{"title":"已出貨"}},` +
			`"push":{"data":{"order":7},"sound":"bell.caf","androidChannel":"orders"}}}`
		unique := []string{key, "Idempotency-Key: options", "Idempotency-Unique: true"}
		p.name(p.call("publish", "POST /notify", body, unique...)["id"], "id")

		return func() {
			p.phonePush("phone", expo.Service, expo.Token(p.user), 1)
			p.record("browser", decode(browser.Await(p.t, 1).Payload))

			p.call("retry", "POST /notify", body, unique...)
			p.call("published once", "GET /inbox", "", p.token())
			p.call("platform", "GET /users/$user/devices", "", key)
			p.call("time zone", "GET /users/$user/contact", "", key)
			p.record("warnings", shape{decode(p.send("PUT /users/$user/contact", `{"email":"ana@example"}`, key).Body)})
		}
	}},
}

// bounce sends the user an e-mail that the mail server rejects, and returns its id once the failure is listed.
func (p *player) bounce(message string) string {
	p.t.Helper()

	p.backend.mail.failures.Store(p.user+"@example.com", "550 5.1.1 no such user")
	p.send("DELETE /users/$user/contact", "", key) // ends the suppression after an earlier bounce
	p.call("contact for "+message, "PUT /users/$user/contact", `{"email":"$user@example.com"}`, key)
	p.call("failures before "+message, "GET /failures?channel=email", "", key)

	id := p.publish(message, `"fallback":{"after":"1s","via":["email"]}`)
	p.awaitText("/failures?channel=email", id)

	return id
}

// badgePush records the push that only sets a phone's badge to a count.
func (p *player) badgePush(step string, service *mobiletest.Service, token string, count int) {
	p.t.Helper()

	var index int
	await.True(p.t, p.user+" > the badge via "+step, func() bool {
		index = slices.IndexFunc(service.To(token), func(push mobiletest.Push) bool { return push.BadgeOnly && push.Badge == count })
		return index >= 0
	})

	p.phonePush(step, service, token, index+1)
}

// adminWithKey sends a request such as "GET /failures.json" to the admin port with an API key, and returns the body.
func (p *player) adminWithKey(request, keyHeader string) any {
	p.t.Helper()

	a := p.sendToAdmin(request, "", keyHeader)
	if a.Status != http.StatusOK {
		p.t.Fatalf("%s > %s: %d %s", p.user, request, a.Status, a.Body)
	}

	return decode(a.Body)
}

// sendToAdmin sends one request to the admin port. In it and in the JSON body, $user is the user's id.
func (p *player) sendToAdmin(request, body string, lines ...string) gatewaytest.Answer {
	p.t.Helper()

	method, path, _ := strings.Cut(strings.ReplaceAll(request, "$user", p.user), " ")
	body = strings.ReplaceAll(body, "$user", p.user)
	req, err := http.NewRequestWithContext(p.t.Context(), method, p.g.AdminURL+path, strings.NewReader(body))
	must(p.t, err)

	req.Close = true
	req.Header = header(lines)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}

	resp, err := http.DefaultClient.Do(req)
	must(p.t, err)
	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)
	must(p.t, err)

	return gatewaytest.Answer{Status: resp.StatusCode, Header: resp.Header, Body: string(text)}
}
