package release

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

// audienceScenes are stored scenes about who gets a notification, and how: topics, broadcasts, groups,
// preferences, contacts, digests and logins.
var audienceScenes = []scene{
	// On a Cluster, 0.3.0 takes a minute to notice a fallback in an empty shard. So no shard stays empty.
	{"crowd", func(p *player) func() {
		var users []string
		for n := range 150 {
			users = append(users, fmt.Sprint("crowd-", n))
		}
		list, _ := json.Marshal(users) // strings cannot fail
		token := gatewaytest.Token(gatewaytest.Claims{"sub": "job", "scope": "publish", "exp": time.Now().Add(time.Hour).Unix()})
		p.call("publish", "POST /notify", `{"userIds":`+string(list)+`,"message":1,"fallback":{"after":"1h","via":["email"]}}`, "Authorization: Bearer "+token)
		return nil
	}},
	{"topics", func(p *player) func() {
		p.call("add", "POST /topics/team:1/members", `{"add":["$user","topics|2","topics-3"]}`, key)
		p.call("remove", "POST /topics/team:1/members", `{"remove":["topics-3"]}`, key)
		p.call("another", "POST /topics/team:2/members", `{"add":["$user"]}`, key)
		return func() {
			p.call("members", "GET /topics/team:1/members", "", key)
			p.call("page", "GET /topics/team:1/members?limit=1", "", key)
			p.call("of the user", "GET /users/$user/topics", "", key)
			c := p.dial("", p.token())
			defer c.close()
			c.next("hello")
			p.call("ephemeral", "POST /notify", `{"topics":["team:1"],"ephemeral":true,"message":"typing"}`, key)
			p.name(c.expect("ephemeral frame", "notification")["broadcast"], "ephemeral broadcast")
			p.call("delete", "DELETE /topics/team:2", "", key)
			p.call("left", "GET /users/$user/topics", "", key)
			p.call("erase", "DELETE /users/$user", "", key)
			p.call("without the erased", "GET /topics/team:1/members", "", key)
		}
	}},
	{"jobs", func(p *player) func() {
		p.call("add", "POST /topics/jobs/members", `{"add":["$user","$user-2","$user-3"]}`, key)
		const to = `"topics":["jobs"],"except":["$user-3"],"kind":"news","workspace":"acme"`
		edited, recalled := p.broadcast("edited", to), p.broadcast("recalled", to)
		p.await("done", "/broadcasts/"+recalled, `"state":"done"`)
		scheduled := p.broadcast("scheduled", to+`,"delay":"1h"`)
		return func() {
			p.record("retried", p.broadcastAs("again", "edited", to) == edited)
			p.await("status", "/broadcasts/"+edited, `"state":"done"`)
			p.call("unfinished", "GET /broadcasts", "", key)
			p.call("copies", "GET /inbox", "", p.token())
			p.change("edit", "PATCH", edited, `{"message":"new"}`)
			p.change("recall", "DELETE", recalled, "")
			p.change("cancel", "DELETE", scheduled, "")
			p.call("changed copies", "GET /inbox", "", p.token())
		}
	}},
	{"pausing", func(p *player) func() { // pauses reach every user, so it has its own Redis
		rdb, ownURL := p.startOwnRedis()
		p.pauseBroadcasts(rdb)
		defer p.with(ownURL)()
		p.call("add", "POST /topics/all/members", `{"add":["$user"]}`, key)
		id := p.broadcast("unfinished", `"topics":["all"]`)
		p.await("paused", "/broadcasts/"+id, `"state":"paused"`)
		return func() {
			rdb.Del(p.t.Context(), "ballast")
			defer p.with(ownURL)()
			p.await("continued", "/broadcasts/"+id, `"state":"done"`)
			p.call("one copy", "GET /inbox", "", p.token())
		}
	}},
	{"announcing", func(p *player) func() {
		others := `"first"` // the user of start
		for _, user := range p.users {
			if user != p.user {
				others += `,"` + user + `"`
			}
		}
		id := p.broadcast("to everyone", `"everyone":true,"ttl":"1h","except":[`+others+`]`)
		p.await("copy", "/users/$user/inbox", id)
		return func() {
			p.await("a newcomer's copy", "/users/$user-new/inbox", id)
			p.call("one copy", "GET /inbox", "", p.token())
			p.send("PATCH /broadcasts/"+id, `{"message":"new"}`, key)
			p.await("edited", "/users/$user/inbox", `"message":"new"`)
			p.send("DELETE /broadcasts/"+id, "", key)
			p.await("recalled", "/users/$user/inbox", `"items":[]`)
		}
	}},
	{"groups", func(p *player) func() {
		comment := func(message, actor string) {
			p.publish(message, `"group":{"key":"post:9","actor":{"id":"`+actor+`","name":"`+actor+`"}}`, `"fallback":{"after":"1h","via":["webhook"]}`)
		}
		comment("first", "ana")
		comment("second", "bo")
		return func() {
			p.call("stored", "GET /inbox", "", p.token())
			comment("third", "ana")
			p.call("continued", "GET /inbox", "", p.token())
		}
	}},
	{"workspaces", func(p *player) func() {
		cookie, _ := p.session("phone")
		first, second := p.publish("first", `"workspace":"acme"`, `"kind":"a.b"`), p.publish("second", `"workspace":"other"`, `"kind":"c"`)
		asking := p.name(p.call("ask", "POST /notify", `{"userId":"$user","message":{"actions":[{"id":"yes"},{"id":"no"}]}}`, key)["id"], "question")
		p.call("act", "POST /inbox/action", `{"id":`+asking+`,"action":"yes"}`, p.token())
		p.call("ack a range", "POST /inbox/ack", `{"after":`+first+`,"upTo":`+second+`,"hidden":true}`, cookie, fromSite)
		p.call("read a workspace", "POST /inbox/read", `{"upTo":`+second+`,"workspace":"other"}`, cookie, fromSite)
		p.call("counts", "GET /inbox/counts", "", p.token())
		p.name(p.call("schedule", "POST /notify", `{"userId":"$user","message":1,"workspace":"acme","delay":"1h"}`, key)["scheduled"], "scheduled id")
		return func() {
			p.webhook("notification.action")
			p.record("another action", response(p.send("POST /inbox/action", `{"id":`+asking+`,"action":"no"}`, p.token())))
			p.call("selected", "GET /inbox?workspace=acme&kind=a.*", "", p.token())
			p.call("counts for the backend", "GET /users/$user/inbox/counts", "", key)
			p.call("receipt", "GET /users/$user/notifications/"+second, "", key)
			p.call("scheduled", "GET /users/$user/scheduled", "", key)
			p.call("read by the backend", "POST /users/$user/inbox/read", `{"upTo":`+first+`,"kinds":["a.*"]}`, key)
			p.call("marked by the backend", "POST /users/$user/inbox/state", `{"ids":[`+second+`],"read":false}`, key)
		}
	}},
	{"preferences", func(p *player) func() {
		p.publish("before any", `"kind":"ads.shoes"`)
		p.call("put", "PUT /preferences", `{"muted":["ads.*"],"channels":{"comment.*":{"webpush":false}}}`, p.token())
		p.call("quiet hours", "PUT /users/$user-2/preferences", `{"quietHours":{"from":"22:00","to":"07:00","timezone":"Europe/Berlin"}}`, key)
		return func() {
			p.call("get", "GET /preferences", "", p.token())
			p.call("muted", "POST /notify", `{"userId":"$user","message":1,"kind":"ads.shoes"}`, key)
			p.call("patch", "PATCH /preferences", `{"muted":["tips"]}`, p.token())
			p.publish("no longer muted", `"kind":"ads.shoes"`)
			p.call("patch by the backend", "PATCH /users/$user-2/preferences", `{"muted":["tips"]}`, key)
			p.call("invalidate", "DELETE /users/$user/preferences/cache", "", key)
		}
	}},
	{"unsubscribing", func(p *player) func() {
		link := p.unsubscribeLink()
		return func() {
			p.call("contact", "GET /users/$user/contact", "", key)
			p.unsubscribe(link)
			p.call("delete the contact", "DELETE /users/$user/contact", "", key)
			p.record("the link afterwards", p.send("POST "+link, "").Status)
		}
	}},
	{"digests", func(p *player) func() {
		p.contact()
		digest := func(length string) string {
			return `"fallback":{"after":"1s","unless":"read","via":["webhook","email"],"digest":"` + length + `"}`
		}
		read := p.publish("read meanwhile", digest("1h"))
		p.publish("pending", digest("1h"))
		await.True(p.t, "both to be in the windows of both channels", func() bool {
			return p.redis.ZCard(p.t.Context(), "user:{digests}:digested").Val() >= 4
		})
		return func() {
			p.call("read", "POST /inbox/read", `{"upTo":`+read+`}`, p.token())
			p.publish("closes the window", digest("1s"))
			p.webhook("notification.unacked")
			p.email("digest")
		}
	}},
	{"exporting", func(p *player) func() {
		link, file := p.unsubscribeLink(), filepath.Join(p.t.TempDir(), "herald.jsonl")
		p.call("preferences", "PUT /users/$user/preferences", `{"muted":["ads.*"],"channels":{"tips":{"webpush":false}}}`, key)
		p.call("member", "POST /topics/export:1/members", `{"add":["$user"]}`, key)
		parts := []string{"preferences", "contact", "topics", "preferences/workspaces/exported", "inbox/mutes"}
		p.call("workspace", "PUT /workspaces/exported", `{"name":"Exported"}`, key)
		p.call("preferences there", "PUT /users/$user/preferences/workspaces/exported", `{"emailSchedule":{"*":"daily"}}`, key)
		p.call("mute", "PUT /users/$user/inbox/mutes/issue:1?workspace=exported", "", key)
		id := p.publish("unwanted", `"kind":"comment"`, emailAtOnce)
		p.awaitSent(id, "email")
		p.submit("unsubscribe from the kind", p.email("unwanted e-mail"), "only=kind")
		p.record("export", p.run("export", file))
		records := map[string]any{}
		for line := range strings.Lines(readFile(p.t, file)) {
			if record, _ := decode(line).(map[string]any); record["userId"] == nil || record["userId"] == p.user {
				records[fmt.Sprint(record["type"])] = record
			}
		}
		records["end"] = shape{records["end"]} // it counts the records of all scenes
		if mute, ok := records["mutes"].(map[string]any); ok {
			mute["value"] = shape{mute["value"]} // its time
		}
		p.record("file", records)
		return func() {
			p.call("erase", "DELETE /users/$user", "", key)
			p.call("delete the workspace", "DELETE /workspaces/exported", "", key)
			defer p.call("imported workspace", "GET /workspaces/exported", "", key)
			p.record("import", p.run("import", file))
			for _, part := range parts {
				p.call("imported "+part, "GET /users/$user/"+part, "", key)
			}
			p.call("imported origin", "POST /users/$user/resubscribe", `{"kind":"comment"}`, bySupport)
			p.unsubscribe(link)
		}
	}},
	{"devices", func(p *player) func() {
		service := pushtest.Start(p.t)
		cookie, handle := p.session("phone")
		replaced := service.Subscribe()
		p.call("with a session", "POST /push/subscriptions", service.Subscribe().Subscription, cookie, fromSite)
		p.call("with a token", "POST /push/subscriptions", replaced.Subscription, p.token())
		list := func(step string) []any {
			all, _ := decode(p.send("GET /users/$user/push/subscriptions", "", key).Body).(map[string]any)["subscriptions"].([]any)
			p.record(step, len(all))
			return all
		}
		return func() {
			list("both")
			p.call("revoke", "DELETE /sessions/"+handle, "", key)
			p.call("replace", "POST /push/replacement", `{"userId":"$user","old":`+replaced.Subscription+`,"new":`+service.Subscribe().Subscription+`}`)
			for _, left := range list("without the session's") {
				p.record("listed", shape{left})
				p.call("remove", fmt.Sprint("DELETE /users/$user/push/subscriptions/", left.(map[string]any)["id"]), "", key)
			}
			p.call("remove all", "DELETE /users/$user/push/subscriptions", "", key)
		}
	}},
	{"login", func(p *player) func() {
		settings := []string{"HERALD_AUTH_URL=" + p.backend.URL + "/whoami", "HERALD_AUTH_TTL=1h", "HERALD_DEMO=off",
			"HERALD_SESSION_FORMAT=json", "HERALD_SESSION_PREFIX=app:", "HERALD_SESSION_COOKIE=app", "HERALD_SESSION_USER_PATH=id"}
		// A cached login holds only for the same forwarded headers, and their default has changed after 0.13.0.
		settings = append(settings, "HERALD_AUTH_FORWARD=agent")
		defer p.with(settings...)()
		p.call("asked", "GET /inbox", "", "Cookie: own=1")
		p.redis.Set(p.t.Context(), "app:9876543210", `{"id":"login"}`, time.Hour)
		p.call("subscribe with the app's session", "POST /push/subscriptions", pushtest.Start(p.t).Subscribe().Subscription, "Cookie: app=9876543210", fromSite)
		device := `{"app":"expo","token":"` + p.backend.phones.expo.Token(p.user) + `"}`
		p.name(p.call("register with the app's session", "POST /devices", device, "Cookie: app=9876543210", fromSite)["id"], "device")
		p.metrics()
		return func() {
			defer p.with(settings...)()
			p.call("cached", "GET /inbox", "", "Cookie: own=1")
			p.call("log out", "DELETE /users/$user/sessions", "", key)
			p.rejected("logged out", "GET /inbox", "", "Cookie: own=1")
		}
	}},
}

// pauseBroadcasts fills 91% of a Redis, until the key ballast is deleted. Jobs pause at 90%.
func (p *player) pauseBroadcasts(rdb *redis.Client) {
	p.t.Helper()

	redistest.AddBallast(p.t, rdb, 30<<20)
	redistest.Fill(p.t, rdb, 91)
}

// broadcast sends a message with further fields, and returns the broadcast's id.
func (p *player) broadcast(message, fields string) string {
	p.t.Helper()
	return p.name(p.broadcastAs("broadcast "+message, message, fields), "broadcast "+message)
}

// broadcastAs uses the message as the idempotency key.
func (p *player) broadcastAs(step, message, fields string) string {
	p.t.Helper()
	return fmt.Sprint(p.call(step, "POST /notify", `{"message":"`+message+`",`+fields+`}`, key, `Idempotency-Key: "broadcast `+message+`"`)["broadcast"])
}

// change edits or recalls a broadcast, and records its status once every copy has followed.
func (p *player) change(step, method, id, body string) {
	p.t.Helper()
	p.record(step, p.send(method+" /broadcasts/"+id, body, key).Status)
	await.True(p.t, p.user+" > "+step, func() bool {
		a := p.send("GET /broadcasts/"+id, "", key)
		p.steps["after the "+step] = response(a)
		return !strings.Contains(a.Body, `"changing"`) && !strings.Contains(a.Body, `"running"`)
	})
}
