package release

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/mobiletest"
	"herald/internal/testing/pushtest"
)

// translated is a message that shows which language each channel has chosen.
const translated = `{"title":"Invited","text":"Join us","url":"/join","translations":{` +
	`"de":{"title":"Eingeladen"},"fr":{"title":"Invitation","text":"Venez"},"pt-BR":{"title":"Convidado"}}}`

// withoutChannels leaves a node only Web Push, which has no switch.
var withoutChannels = []string{
	"HERALD_SMTP_URL", "HERALD_EMAIL_FROM", "HERALD_EMAIL_EVENTS_SECRET", "HERALD_MOBILE_APPS_FILE", "HERALD_FALLBACK",
	"HERALD_WEBHOOK_URL", "HERALD_WEBHOOK_SECRET", "HERALD_WEBHOOK_EVENTS",
}

// deliveryScenes are stored scenes about messages on their way to offline users, and about the timeline that
// reports on them. Those that hold up a whole channel have their own Redis.
var deliveryScenes = []scene{
	{"queues", func(p *player) func() {
		rdb, ownURL := p.startOwnRedis()
		first, lacking := p.program, append([]string{ownURL}, withoutChannels...)
		channels := []string{"webpush", "webhook", "email", "mobile"}
		browser, expo := pushtest.Start(p.t).Subscribe(), p.backend.phones.expo
		p.name(strings.TrimPrefix(expo.URL, "http://"), "host of Expo")

		restore := p.with(ownURL)
		p.contact()
		p.subscribe(browser, "pt-BR")
		p.register("expo", expo.Token(p.user), "fr")
		for _, channel := range channels {
			p.awaitKey(rdb, "delivery1:{"+channel+"}:served")
		}
		restore()

		// A node queues the messages of the channels that it lacks. A push enters its queue at the end of quiet
		// hours, and stays there while the push service is busy.
		defer p.with(lacking...)()
		browser.Answer(busy("1"))
		p.beginQuietHours()
		id := p.publishTranslated("queued", channels...)
		await.True(p.t, "three postponed messages", func() bool { return rdb.ZCard(p.t.Context(), "user:{queues}:postponed").Val() == 3 })
		p.call("end the quiet hours", "PUT /users/$user/preferences", `{}`, key)
		for _, channel := range channels {
			p.awaitKey(rdb, "delivery1:{"+channel+"}:items")
		}
		p.awaitText("/users/$user/notifications/"+id, `"status":503`)
		return func() {
			browser.Answer(nil)
			defer p.with(ownURL)()
			p.record("push", decode(browser.Await(p.t, 1).Payload))
			p.webhook("notification.unacked")
			p.email("e-mail")
			p.phonePush("phone", expo.Service, expo.Token(p.user), 1)
			p.awaitSent(id, channels...)
			p.timeline("timeline", id)
			p.call("receipt", "GET /users/$user/notifications/"+id, "", key)
			pushes, _ := p.steps["receipt"].(map[string]any)["body"].(map[string]any)["push"].([]any)
			outcome := func(record any) string { return fmt.Sprint(record.(map[string]any)["outcome"]) }
			slices.SortFunc(pushes, func(a, b any) int { return strings.Compare(outcome(a), outcome(b)) }) // their order follows a random id

			second := p.program
			if p.other != nil { // one release queues while the other sends
				p.program = first
			}
			restore := p.with(lacking...)
			p.program = second
			live := p.publishTranslated("live", channels...)
			p.email("second e-mail")
			p.phonePush("phone again", expo.Service, expo.Token(p.user), 2)
			p.awaitSent(live, channels...)
			p.timeline("timeline of the node without the channels", live)
			restore()
			for _, channel := range channels {
				await.True(p.t, "an empty queue of "+channel, func() bool {
					return rdb.Exists(p.t.Context(), "delivery1:{"+channel+"}:items").Val() == 0
				})
			}
			p.record("messages", []any{len(browser.Messages()), len(expo.To(expo.Token(p.user)))})
		}
	}},
	{"failing", func(p *player) func() {
		rdb, ownURL := p.startOwnRedis()
		browser, phones := pushtest.Start(p.t).Subscribe(), startPhones(p.t)
		settings := []string{ownURL, phones.setting}
		defer p.with(settings...)()
		p.contact()
		p.subscribe(browser, "en")
		p.register("ios", phones.apns.Token(p.user), "en")
		uninstalled := p.register("expo", phones.expo.Token(p.user), "en")

		browser.Answer(busy("1"))
		p.backend.mail.failures.Store(p.user+"@example.com", "421 4.3.2 service not available")
		phones.apns.RevokeKey()
		phones.expo.Kill(phones.expo.Token(p.user))
		phones.expo.HoldReceipts(true)
		id := p.publishTranslated("retried", "webpush", "email", "mobile")
		for _, name := range []string{"email:trouble", "mobile1:paused:ios", "mobile1:tickets:*:due"} {
			p.awaitKey(rdb, name)
		}
		p.awaitText("/users/$user/notifications/"+id, `"status":503`, `"status":421`, `"status":403`)
		return func() {
			browser.Answer(nil)
			p.backend.mail.failures.Delete(p.user + "@example.com")
			phones.apns.RotateKey()
			phones.expo.HoldReceipts(false)
			defer p.with(settings...)()
			p.record("push", decode(browser.Await(p.t, 1).Payload))
			p.email("e-mail")
			p.phonePush("phone", phones.apns.Service, phones.apns.Token(p.user), 1)
			await.True(p.t, "Expo's receipt to remove the device", func() bool {
				return !strings.Contains(p.send("GET /users/$user/devices", "", key).Body, uninstalled)
			})
			p.awaitText("/users/$user/timeline?notification="+id, `"reason":"receiver_gone"`)
			p.awaitSent(id, "webpush", "email", "mobile")
			p.timeline("timeline", id)
		}
	}},
	{"backpressure", func(p *player) func() {
		rdb, ownURL := p.startOwnRedis()
		var requests atomic.Int64
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			busy("3600")(w, r)
		}))
		p.t.Cleanup(receiver.Close)
		settings := []string{ownURL, "HERALD_WEBHOOK_URL=" + receiver.URL}
		const fallback = `"fallback":{"after":"1s","via":["webhook"]}`
		defer p.with(settings...)()
		id := p.publish("rejected", fallback)
		p.awaitText("/users/$user/notifications/"+id, `"status":503`)
		await.True(p.t, "a pause of all shards", func() bool { return len(rdb.Keys(p.t.Context(), "outbox:webhook:*:paused:*").Val()) == 16 })
		return func() {
			defer p.with(settings...)()
			p.name(p.call("another user", "POST /notify", `{"userId":"$user-2","message":1,`+fallback+`}`, key)["id"], "other id")
			p.awaitText("/health", `"pausedUntil"`)
			p.record("requests", requests.Load())
			p.timeline("timeline", id, `"state":"pending"`)
		}
	}},
	{"quiet", func(p *player) func() {
		browser := pushtest.Start(p.t).Subscribe()
		p.subscribe(browser, "de-AT")
		p.beginQuietHours()
		c := p.dial("?quiet=1", p.token())
		defer c.close()
		c.next("hello")
		id := p.publishTranslated("postponed", "webpush")
		c.expect("flagged", "notification")
		p.awaitKey(p.redis, "user:{quiet}:postponed")
		p.awaitKey(p.redis, "postponed:*:due")
		return func() {
			p.record("pushes in quiet hours", len(browser.Messages()))
			p.record("postponed", p.channelSteps(id))
			p.call("end the quiet hours", "PUT /users/$user/preferences", `{}`, key)
			p.record("push", decode(browser.Await(p.t, 1).Payload))
			p.awaitSent(id, "webpush")
			p.record("sent", p.channelSteps(id)) // the rest depends on whether the socket's node still runs
		}
	}},
	{"journal", func(p *player) func() {
		p.contact()
		p.call("mute", "PUT /users/$user/preferences", `{"muted":["ads"]}`, key)
		p.call("member", "POST /topics/journal/members", `{"add":["$user"]}`, key)
		p.call("muted", "POST /notify", `{"userId":"$user","message":1,"kind":"ads"}`, key)
		schedule := func(name string) string {
			return p.name(p.call("schedule "+name, "POST /notify", `{"userId":"$user","message":{"title":"Later"},"kind":"a","delay":"1h"}`, key)["scheduled"], name)
		}
		ids := map[string]string{
			"scheduled": schedule("scheduled"), "cancelled": schedule("cancelled"),
			"read": p.publish("read"), "recalled": p.publish("recalled"), "replaced": p.publish("replaced", `"collapseKey":"k"`),
			"planned":     p.publish("planned", `"collapseKey":"k"`, `"fallback":{"after":"1h","via":["email"]}`),
			"no receiver": p.publish("no receiver", `"kind":"a"`, `"fallback":{"after":"1s","via":["webpush"]}`),
		}
		p.call("cancel", "DELETE /scheduled/"+ids["cancelled"], "", key)
		p.call("recall", "DELETE /users/$user/notifications/"+ids["recalled"], "", key)
		p.call("read", "POST /inbox/read", `{"upTo":`+ids["read"]+`}`, p.token())
		await.True(p.t, "the last reason in the journal", func() bool { // it is written in the background, in order
			return strings.Contains(fmt.Sprint(p.redis.LRange(p.t.Context(), "user:{journal}:journal", 0, -1).Val()), "no_receiver")
		})
		return func() {
			for name, id := range ids {
				p.timeline("timeline of "+name, id)
			}
			// Entries of one millisecond have no fixed order.
			page, _ := decode(p.send("GET /users/$user/timeline", "", key).Body).(map[string]any)
			entries, _ := page["notifications"].([]any)
			byCause := map[string]any{}
			for _, entry := range entries {
				if fields, _ := entry.(map[string]any); fields["cause"] != "offline" {
					byCause[fmt.Sprint(fields["cause"])] = withoutProse(fields)
				}
			}
			p.record("entries", len(entries))
			p.record("by cause", byCause)
			p.record("page", shape{decode(p.send("GET /users/$user/timeline?limit=1", "", key).Body).(map[string]any)["next"]})
			p.rejected("wrong scope", "GET /users/$user/timeline", "", "Authorization: Bearer "+presenceKey)
			p.call("erase", "DELETE /users/$user", "", key)
			p.record("journals afterwards", p.redis.Exists(p.t.Context(), "user:{journal}:journal").Val())
		}
	}},
	{"recalling", func(p *player) func() {
		event := func(actor string) string {
			return p.publish("by "+actor, `"group":{"key":9,"actor":{"id":"`+actor+`"}}`)
		}
		event("ana")
		regretted := event("bo")
		event("cy")
		p.publish("of a workspace", `"workspace":7`)
		p.call("add", "POST /topics/recalling/members", `{"add":["$user"]}`, key)
		broadcast := p.broadcast("finished", `"topics":["recalling"]`)
		p.await("done", "/broadcasts/"+broadcast, `"state":"done"`)
		return func() {
			p.awaitText("/broadcasts?state=all", broadcast)
			p.call("copy", "GET /inbox", "", p.token())
			p.call("an event", "DELETE /users/$user/notifications/"+regretted+"?only=event", "", key)
			p.call("a workspace", "DELETE /users/$user/inbox?workspace=7", "", key)
			p.call("a member's copies", "POST /topics/recalling/members", `{"remove":["$user"],"recall":true}`, key)
			p.await("left", "/users/$user/inbox/counts", `"unread":1`)
			p.call("the group", "GET /inbox", "", p.token())
		}
	}},
	{"phones", func(p *player) func() {
		phones := p.backend.phones
		android, ios, expo := phones.fcm.Token(p.user), phones.apns.Token(p.user), phones.expo.Token(p.user)
		cookie, handle := p.session("phone")
		p.contact()
		own := p.name(p.call("by the user", "POST /devices", `{"app":"android","token":"`+android+`","locale":"pt_br"}`, p.token())["id"], "android device")
		p.name(p.call("with a session", "POST /devices", `{"app":"ios","token":"`+ios+`"}`, cookie, fromSite)["id"], "ios device")
		backends := p.register("expo", expo, "fr-CA")
		id := p.name(p.call("publish", "POST /notify", `{"userId":"$user","message":`+translated+`,"kind":"a","workspace":"acme",`+
			`"urgency":"high","fallback":{"after":"2s","via":["mobile"]}}`, key)["id"], "id")
		return func() {
			p.phonePush("FCM", phones.fcm.Service, android, 1)
			p.phonePush("APNs", phones.apns.Service, ios, 1) // in the contact's language
			p.phonePush("Expo", phones.expo.Service, expo, 1)
			p.awaitSent(id, "mobile")
			p.timeline("timeline", id)
			p.call("inbox", "GET /inbox", "", p.token())
			p.call("channels", "GET /preferences", "", p.token())
			p.call("revoke", "DELETE /sessions/"+handle, "", key)
			p.call("remove by the user", "DELETE /devices/"+own, "", p.token())
			p.call("list", "GET /users/$user/devices", "", key)
			p.call("remove by the backend", "DELETE /users/$user/devices/"+backends, "", key)
			p.rejected("remove again", "DELETE /users/$user/devices/"+backends, "", key)
		}
	}},
}

// busy asks for a retry after some seconds.
func busy(seconds string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", seconds)
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

// publishTranslated sends a message whose fallback is due in a second, and returns its id.
func (p *player) publishTranslated(name string, via ...string) string {
	p.t.Helper()
	body := `{"userId":"$user","message":` + translated + `,"kind":"a","fallback":{"after":"1s","via":["` + strings.Join(via, `","`) + `"]}}`
	fields := p.call("publish "+name, "POST /notify", body, key)
	return p.name(fields["id"], "id of "+name)
}

// beginQuietHours records nothing, because the hours depend on the time of day.
func (p *player) beginQuietHours() {
	p.t.Helper()
	now := time.Now().UTC()
	body := fmt.Sprintf(`{"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`, now.Add(-2*time.Hour).Format("15:04"), now.Add(2*time.Hour).Format("15:04"))
	if a := p.send("PUT /users/$user/preferences", body, key); a.Status != http.StatusOK {
		p.t.Fatalf("%s > quiet hours: %d %s", p.user, a.Status, a.Body)
	}
}

// subscribe gives the user a browser with a language.
func (p *player) subscribe(b *pushtest.Browser, locale string) {
	p.t.Helper()
	p.call("subscribe", "POST /push/subscriptions", `{"locale":"`+locale+`",`+b.Subscription[1:], p.token())
	list, _ := decode(p.send("GET /users/$user/push/subscriptions", "", key).Body).(map[string]any)["subscriptions"].([]any)
	for _, subscription := range list {
		p.name(subscription.(map[string]any)["id"], "subscription")
	}
}

// register gives the user a phone with a language, and returns its id.
func (p *player) register(app, token, locale string) string {
	p.t.Helper()
	body := fmt.Sprintf(`{"app":%q,"token":%q,"locale":%q}`, app, token, locale)
	return p.name(p.call("register "+app, "POST /users/$user/devices", body, key)["id"], app+" device")
}

// phonePush records what the app gets of a phone's n-th push, counted from 1.
func (p *player) phonePush(step string, service *mobiletest.Service, token string, n int) {
	p.t.Helper()
	await.True(p.t, p.user+" > "+step, func() bool { return len(service.To(token)) >= n })
	push, data := service.To(token)[n-1], map[string]any{}
	for name, value := range push.Data {
		data[name] = value
	}
	if body, ok := push.Data["body"]; ok { // Apple's payload repeats the data there, with the id
		data["body"] = decode(body)
	}

	p.record(step, map[string]any{"title": push.Title, "text": push.Text, "badge": push.Badge, "data": data, "request": shape{decode(string(push.Body))}})
}

// awaitKey waits until a key matches a pattern of KEYS.
func (p *player) awaitKey(rdb redis.UniversalClient, pattern string) {
	p.t.Helper()
	await.True(p.t, p.user+" > the key "+pattern, func() bool { return len(keysLike(p.t, rdb, pattern)) > 0 })
}

// awaitText retries a GET of the backend until its body has all strings, and returns that body.
func (p *player) awaitText(path string, texts ...string) (body string) {
	p.t.Helper()
	defer func() {
		if !containsAll(body, texts) {
			p.t.Logf("%s: the last response to %s: %s", p.user, path, body)
		}
	}()
	await.True(p.t, fmt.Sprint(p.user, " > ", path, " with ", texts), func() bool {
		body = p.send("GET "+path, "", key).Body
		return containsAll(body, texts)
	})
	return body
}

func containsAll(body string, texts []string) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(body, text) })
}

// timeline records the timeline of one notification as soon as it has all strings.
func (p *player) timeline(step, id string, texts ...string) {
	p.t.Helper()
	page, _ := decode(p.awaitText("/users/$user/timeline?notification="+id, texts...)).(map[string]any)
	entries, _ := page["notifications"].([]any)
	if len(entries) != 1 {
		p.t.Fatalf("%s > %s: want one entry: %s", p.user, step, brief(page))
	}
	withoutProse(entries[0].(map[string]any))
	withoutSummaryProse(page)
	devices, byApp := page["mobileDevices"], map[string]any{}
	if list, ok := devices.([]any); ok { // devices of one millisecond have no fixed order
		for _, device := range list {
			byApp[fmt.Sprint(device.(map[string]any)["app"])] = device
		}
		page["mobileDevices"] = byApp
	}
	p.record(step, page)
}

// channelSteps returns what the timeline says of each channel of a notification.
func (p *player) channelSteps(id string) map[string]any {
	p.t.Helper()
	a := p.send("GET /users/$user/timeline?notification="+id, "", key)
	page, _ := decode(a.Body).(map[string]any)
	entries, _ := page["notifications"].([]any)
	if len(entries) != 1 {
		p.t.Fatalf("%s: want one entry in the timeline: %d %s", p.user, a.Status, a.Body)
	}
	steps, _ := entries[0].(map[string]any)["channels"].(map[string]any)
	return steps
}

// awaitSent waits until the channels have sent a notification and no receiver is pending.
func (p *player) awaitSent(id string, channels ...string) {
	p.t.Helper()
	for _, channel := range channels {
		await.True(p.t, p.user+" > sent via "+channel, func() bool {
			fields, _ := p.channelSteps(id)[channel].(map[string]any)
			return fields["state"] == "sent" && !strings.Contains(fmt.Sprint(fields["receivers"]), "state:pending")
		})
	}
}

// withoutProse keeps only the types of a timeline entry's sentences, which may be reworded.
func withoutProse(entry map[string]any) map[string]any {
	for _, name := range []string{"text", "advice", "plainText", "plainAdvice", "plainNote", "note", "also"} {
		if sentence, ok := entry[name]; ok {
			entry[name] = shape{sentence}
		}
	}
	return entry
}
