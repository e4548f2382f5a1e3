package release

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

const (
	bySupport     = "Authorization: Bearer " + supportKey
	supportLogin  = "Herald-Key: " + supportKey // on the admin port
	operatorLogin = "Herald-Key: " + gatewaytest.Key

	allEmailOff = `{"channels":{"*":{"email":false}}}`
	emailAtOnce = `"fallback":{"after":"1s","via":["email"]}`

	// A digest keeps a message pending until a later one shortens its window.
	longDigest  = `"fallback":{"after":"1s","via":["webhook"],"digest":"1h"}`
	shortDigest = `"fallback":{"after":"1s","via":["webhook"],"digest":"1s"}`
)

// supportScenes are stored scenes about what a reader is still owed, and how support finds and repairs that.
var supportScenes = []scene{
	addressSample.scene(),
	originsSample.scene(),
	repairSample.scene(),
	deletedTopicSample.scene(),
	{"mentioned", longGroupScene},
	{"disbanded", func(p *player) func() { // a pause reaches every user, so it has its own Redis
		rdb, ownURL := p.startOwnRedis()
		p.pauseBroadcasts(rdb)

		defer p.with(ownURL)()
		id := p.deleteTopicDuringBroadcast()

		return func() {
			rdb.Del(p.t.Context(), "ballast")

			defer p.with(ownURL)()
			p.finishBroadcastOfDeletedTopic(id)
		}
	}},
	{"reducing", func(p *player) func() {
		p.contact()
		id := p.publish("mailed", `"kind":"comment"`, emailAtOnce)
		link := p.email("e-mail")
		p.awaitSent(id, "email")
		undo := p.submit("daily", link, "only=daily")

		p.call("mute", "PUT /inbox/mutes?about=repo/1", "", p.token())
		p.call("mute by the backend", "PUT /users/$user/inbox/mutes?about=repo/2", "", key)

		return func() {
			p.call("schedule", "GET /users/$user/preferences", "", key)
			p.submit("undo", link, "choice=daily&undo="+undo)
			p.call("no schedule", "GET /users/$user/preferences", "", key)

			p.call("muted", "GET /inbox/mutes?about=repo/1", "", p.token())
			p.call("unmute", "DELETE /inbox/mutes?about=repo/1", "", p.token())
			p.call("one left", "GET /inbox/mutes", "", p.token())
			p.call("unmute by the backend", "DELETE /users/$user/inbox/mutes?about=repo/2", "", key)
			p.call("none left", "GET /inbox/mutes", "", p.token())
		}
	}},
}

var addressSample = sample{"exporting-address", "0.8.0", func(p *player, _ map[string]string) {
	p.contact()

	// A new node's scan would repair another layout, but nodes that run side by side must agree on it.
	entries := map[string]any{}
	for _, shard := range keysLike(p.t, p.redis, "addresses1:*}") {
		score, err := p.redis.ZScore(p.t.Context(), shard, p.user).Result()
		if err == nil {
			entries[shard] = score
		}
	}
	p.record("index", entries)
}, func(p *player, _ map[string]string) {
	const address = `{"email":" $user@Example.com"}`
	awaitSearch(p.t, p.g, p.user, p.user)

	p.call("search", "POST /contacts/search", address, bySupport)
	p.rejected("wrong scope", "POST /contacts/search", address, "Authorization: Bearer "+presenceKey)
	p.admin("admin search", "POST /search.json", address)
	p.admin("unknown id", "POST /known.json", `{"text":"$user@example.com"}`)

	p.call("move", "PUT /users/$user/contact", `{"email":"moved@example.com"}`, key)
	p.call("former address", "POST /contacts/search", address, bySupport)
	p.call("new address", "POST /contacts/search", `{"email":"moved@example.com"}`, bySupport)
}}

var originsSample = sample{"exporting-origins", "0.8.0", func(p *player, _ map[string]string) {
	p.contact()
	p.call("switches", "PUT /preferences", `{"channels":{"comment":{"email":true},"invoice":{"email":true}}}`, p.token())
	p.call("register", "PUT /workspaces/initech", `{"name":"Initech"}`, key)
	id := p.publish("mailed", `"kind":"comment","workspace":"initech"`, emailAtOnce)
	link := p.email("e-mail")
	p.awaitSent(id, "email")

	p.submit("from the kind", link, "only=kind")
	p.submit("from the workspace", link, "only=workspace")
	p.call("by complaint", "POST /email/events", `{"email":"$user@example.com","type":"complaint"}`, key)
}, func(p *player, _ map[string]string) {
	const resubscribe = "POST /users/$user/resubscribe"

	p.admin("origins", "GET /repairs.json?user=$user", "")
	p.rejected("no consent", resubscribe, "", bySupport)

	p.call("end the complaint", resubscribe, `{"kind":"*","userAsked":true}`, bySupport)
	p.call("end the workspace's", resubscribe, `{"workspace":"initech"}`, bySupport)
	p.call("end the kind's", resubscribe, `{"kind":"comment"}`, bySupport)
	p.call("restored switches", "GET /users/$user/preferences", "", key)
}}

var repairSample = sample{"repaired", "0.8.0", func(p *player, kept map[string]string) {
	p.contact()
	p.call("unsubscribe", "PATCH /preferences", allEmailOff, p.token())
	p.call("resubscribe", "POST /users/$user/resubscribe", "", bySupport)
	p.call("unsubscribe again", "PATCH /preferences", allEmailOff, p.token())

	kept["id"] = p.publish("declined", `"kind":"invoice","workspace":"repaired"`, emailAtOnce)
	p.awaitText("/users/$user/export", `"deliveries"`, `"turned_off"`)
}, func(p *player, kept map[string]string) {
	p.timeline("timeline", kept["id"])
	p.admin("known id", "POST /known.json", `{"text":" $user "}`)
	p.call("kinds", "GET /stats/kinds?days=7&workspace=repaired", "", bySupport)
	p.admin("admin kinds", "GET /kinds.json?days=7&workspace=repaired", "")

	names := []string{"userId", "exportedAt", "contact", "preferences", "unsubscribes", "notifications"}
	exported := p.send("GET /users/$user/export", "", bySupport)
	p.record("export", p.sections(decode(exported.Body), names...))
	p.record("admin export", p.sections(p.adminWithKey("GET /export.json?user=$user", supportLogin), names...))

	p.admin("preview", "GET /repairs.json?user=$user", "")
	p.admin("turn on", "POST /resubscribe.json?user=$user", `{}`)
	p.admin("resend", "POST /resend-missed.json?user=$user", `{"includeDeclined":true,"liftSuppression":true}`)
	p.email("resent e-mail")
	p.awaitSent(kept["id"], "email")
}}

var deletedTopicSample = sample{"former", "0.8.0", func(p *player, _ map[string]string) {
	for _, topic := range []string{"former:sent", "former:stopped"} {
		p.call("join "+topic, "POST /topics/"+topic+"/members", `{"add":["$user"]}`, key)
		id := p.broadcast(topic, `"topics":["`+topic+`"],`+longDigest)
		p.awaitText("/broadcasts/"+id, `"state":"done"`)
	}
	p.awaitDigested(2)

	// A node of 0.8.0 warns, and stops the fallbacks, unless all nodes announce that they know snapshots.
	deleted := p.call("delete and send", "DELETE /topics/former:sent?pending=send", "", key)
	p.record("warnings", deleted["warnings"])
	p.call("delete", "DELETE /topics/former:stopped", "", key)
}, func(p *player, _ map[string]string) {
	exported := p.send("GET /users/$user/export", "", bySupport)
	p.record("export", p.sections(decode(exported.Body), "deletedTopics"))

	p.publish("closes the window", shortDigest)
	p.webhook("notification.unacked")
}}

// longGroupScene continues a group that holds its first event and a pending one, although neither is among its last six.
func longGroupScene(p *player) func() {
	const event = `"kind":"comment","group":{"key":"post:9","actor":{"id":"ana"}}`

	first := p.publish("first", event)
	p.publish("pending", event, longDigest)
	p.awaitDigested(1)

	for n := range 7 {
		p.publish(fmt.Sprint("comment ", n), event)
	}

	return func() {
		p.call("recall the first", "DELETE /users/$user/notifications/"+first+"?only=event", "", key)
		last := p.publish("last", event)
		p.call("item", "GET /inbox", "", p.token())

		p.contact()
		p.resend("resend the group", last, "email")
		p.email("the group's e-mail")

		p.publish("closes the window", shortDigest)
		p.webhook("notification.unacked")
	}
}

// The group holds its first event and the pending mention, although neither is among its last six. Only release 0.14.0
// and earlier ones store a group with several kinds.
var heldEventsSample = sample{"mentioned", "0.8.0", func(p *player, kept map[string]string) {
	const group = `"group":{"key":"post:9","actor":{"id":"ana"}}`

	kept["first"] = p.publish("first", group, `"kind":"comment"`)
	kept["mention"] = p.publish("mention", group, `"kind":"mention"`, longDigest)
	p.awaitDigested(1)

	kept["forgotten"] = p.publish("forgotten", group, `"kind":"comment"`)
	for n := range 6 {
		p.publish(fmt.Sprint("comment ", n), group, `"kind":"comment"`, `"fallback":{"after":"2h","via":["webhook"]}`)
	}
}, func(p *player, kept map[string]string) {
	const path = " /users/$user/notifications/"

	p.call("recall the first", "DELETE"+path+kept["first"]+"?only=event", "", key)
	p.rejected("not held", "DELETE"+path+kept["forgotten"]+"?only=event", "", key)
	p.call("item", "GET /inbox", "", p.token())

	p.contact()
	p.resend("resend the mention", kept["mention"], "email")
	p.email("the mention's e-mail")

	p.publish("closes the window", shortDigest)
	p.webhook("notification.unacked")
}}

// deleteTopicDuringBroadcast needs pauseBroadcasts, and returns the id of the unfinished broadcast.
func (p *player) deleteTopicDuringBroadcast() string {
	p.t.Helper()

	p.call("join", "POST /topics/$user/members", `{"add":["$user"]}`, key)
	id := p.broadcast("accepted", `"topics":["$user"]`)
	p.awaitText("/broadcasts/"+id, `"state":"paused"`)

	p.call("delete", "DELETE /topics/$user", "", key)
	p.call("join too late", "POST /topics/$user/members", `{"add":["$user-late"]}`, key)

	return id
}

func (p *player) finishBroadcastOfDeletedTopic(id string) {
	p.t.Helper()

	p.await("continued", "/broadcasts/"+id, `"state":"done"`)
	p.call("the former member's copy", "GET /inbox", "", p.token())
	p.call("none for the later member", "GET /users/$user-late/inbox", "", key)
}

// playAdminLogin is the scene about what support's credentials allow.
func playAdminLogin(p *player) func() {
	defer p.with("HERALD_ADMIN_LOGIN=required")()

	for _, path := range []string{"/kinds", "/metrics", "/key.json", "/stats.json", "/explain.json?user=$user", "/failures.json", "/log-level"} {
		p.record(path+" without a key", p.sendToAdmin("GET "+path, "").Status)
		p.record(path+" for support", p.sendToAdmin("GET "+path, "", supportLogin).Status)
		p.record(path+" without scopes", p.sendToAdmin("GET "+path, "", operatorLogin).Status)
	}
	p.admin("key", "GET /key.json", "")

	token := gatewaytest.Token(gatewaytest.Claims{"sub": "desk", "scope": "herald:support", "exp": time.Now().Add(time.Hour).Unix()})
	p.call("JWT", "GET /users/$user/export", "", "Authorization: Bearer "+token)
	p.rejected("publish", "POST /notify", `{"userId":"$user","message":1}`, bySupport)

	p.contact()
	listener := "--admin-listen=" + strings.TrimPrefix(p.g.AdminURL, "http://")
	explained := p.run("explain", p.user+"@example.com", "--json", listener)
	p.record("explain an address", p.sections(explained["output"], "userId"))

	return nil
}

// admin records the response to a request of support on the admin port, which must succeed.
func (p *player) admin(step, request, body string) {
	p.t.Helper()

	var a gatewaytest.Answer
	await.True(p.t, "another response than 503 to "+request, func() bool {
		a = p.sendToAdmin(request, body, supportLogin)
		return a.Status != http.StatusServiceUnavailable
	})

	if a.Status != http.StatusOK {
		p.t.Errorf("%s > %s: %s: %d %s", p.user, step, request, a.Status, a.Body)
	}
	p.record(step, response(a))
}

// sections returns some fields of a JSON object, whose others depend on timing or on other scenes.
func (p *player) sections(object any, names ...string) map[string]any {
	p.t.Helper()

	fields, _ := object.(map[string]any)

	some := map[string]any{}
	for _, name := range names {
		if fields[name] == nil {
			p.t.Errorf("%s: no %s in %s", p.user, name, brief(object))
		}
		some[name] = fields[name]
	}

	return some
}

// withoutSummaryProse is withoutProse for a timeline's summary and repairs.
func withoutSummaryProse(page map[string]any) map[string]any {
	summary, _ := page["summary"].(map[string]any)
	finding, _ := summary["email"].(map[string]any)
	withoutProse(finding)

	repairs, _ := page["repairs"].([]any)
	for _, repair := range repairs {
		withoutProse(repair.(map[string]any))
	}

	return page
}
