package release

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
)

// storedScenes leave data in Redis, and use it with the next gateway. Those with something that is
// due soon come last, so that it is still pending when the first gateway stops.
var storedScenes = []scene{
	{"log", func(p *player) func() {
		var ids []string
		for n := range 12 { // two more than the log holds; only a log of one flow is cut exactly
			ids = append(ids, p.publish(fmt.Sprint(n), fmt.Sprintf(`"urgency":%q`, []string{"low", "high"}[n%2])))
		}
		p.publish("expiring", `"ttl":3600`)
		p.call("read", "POST /inbox/read", `{"upTo":`+ids[6]+`}`, p.token())
		return func() {
			p.call("inbox", "GET /inbox", "", p.token())
			p.call("page", "GET /inbox?limit=2&after="+ids[4], "", p.token())
			p.events("gap", "?since="+ids[0], 3, p.token())
			p.resume("resume", ids[8])
			p.call("read more", "POST /inbox/read", `{"upTo":`+ids[11]+`}`, p.token())
		}
	}},
	{"marks", func(p *player) func() {
		var ids []string
		for n := range 7 {
			ids = append(ids, p.publish(fmt.Sprint(n), []string{`"kind":"a"`, `"type":"b"`}[n%2]))
		}
		p.publish("collapsing", `"collapseKey":"k"`)
		p.call("read", "POST /inbox/read", `{"upTo":`+ids[1]+`}`, p.token())
		p.call("unread", "POST /inbox/state", `{"ids":[`+ids[0]+`],"read":false}`, p.token())
		p.call("read one", "POST /inbox/state", `{"ids":[`+ids[2]+`],"read":true}`, p.token())
		p.call("archive", "POST /inbox/state", `{"ids":[`+ids[3]+`],"archived":true}`, p.token())
		p.call("edit", "PATCH /users/$user/notifications/"+ids[4], `{"message":"edited"}`, key)
		p.call("recall", "DELETE /users/$user/notifications/"+ids[5], "", key)
		p.call("seen", "POST /inbox/seen", `{"upTo":`+ids[6]+`}`, p.token())
		return func() {
			for _, query := range []string{"", "?before=&limit=3", "?unread=true", "?unread=false", "?archived=true", "?kind=a"} {
				p.call("inbox"+query, "GET /inbox"+query, "", p.token())
			}
			p.resume("everything", "0")
			p.publish("replacing", `"collapseKey":"k"`)
			p.call("edit again", "PATCH /users/$user/notifications/"+ids[4], `{"message":"edited again"}`, key)
			p.call("restore", "POST /inbox/state", `{"ids":[`+ids[3]+`],"archived":false}`, p.token())
			p.call("afterwards", "GET /users/$user/inbox", "", key)
		}
	}},
	{"changes", func(p *player) func() {
		edited, recalled, marked := p.publish("edited"), p.publish("recalled"), p.publish("marked")
		p.call("edit", "PATCH /users/$user/notifications/"+edited, `{"message":"new"}`, key)
		p.call("recall", "DELETE /users/$user/notifications/"+recalled, "", key)
		p.call("mark", "POST /inbox/state", `{"ids":[`+marked+`],"archived":true}`, p.token())
		return func() { p.resume("what has changed", marked) }
	}},
	{"receipts", func(p *player) func() {
		cookie, _ := p.session("phone")
		ids := []string{p.publish("read"), p.publish("acknowledged"), p.publish("missed")}
		p.call("ack", "POST /inbox/ack", `{"upTo":`+ids[1]+`}`, cookie, fromSite)
		p.call("read", "POST /inbox/read", `{"upTo":`+ids[0]+`}`, cookie, fromSite)
		return func() {
			for n, id := range ids {
				p.call(fmt.Sprint("receipt ", n), "GET /users/$user/notifications/"+id, "", key)
			}
		}
	}},
	{"sessions", func(p *player) func() {
		cookie, handle := p.session("kept")
		revoked, revokedHandle := p.session("revoked")
		p.call("revoke", "DELETE /sessions/"+revokedHandle, "", key)
		p.call("change", "PATCH /sessions/"+handle, `{"data":{"role":{"admin":true}}}`, key)
		return func() {
			p.call("current", "GET /sessions/current", "", cookie)
			p.rejected("revoked", "GET /sessions/current", "", revoked)
			p.call("list", "GET /users/$user/sessions", "", key)
			p.call("change again", "PATCH /sessions/"+handle, `{"data":{"device":null}}`, key)
			other, _ := p.session("other")
			p.call("log out", "DELETE /sessions/current", "", other, fromSite)
			c := p.dial("", cookie, fromSite)
			c.next("hello")
			p.call("revoke all", "DELETE /users/$user/sessions", "", key)
			c.expectEnd("all revoked, on the socket")
			p.rejected("all revoked", "GET /sessions/current", "", cookie)
		}
	}},
	{"tickets", func(p *player) func() {
		ticketOf := func(lines ...string) string {
			c := p.dial("", lines...)
			defer c.close()
			return fmt.Sprint("?ticket=", c.next("hello")["ticket"])
		}
		cookie, _ := p.session("kept")
		revoked, handle := p.session("revoked")
		ofSession, ofToken, ofRevoked := ticketOf(cookie, fromSite), ticketOf(p.token()), ticketOf(revoked, fromSite)
		p.call("revoke", "DELETE /sessions/"+handle, "", key)
		return func() {
			for step, query := range map[string]string{"session": ofSession, "token": ofToken} {
				var c *client
				await.True(p.t, "the ticket of a "+step+" to be accepted", func() bool { // a node rejects all at its start
					c, _ = p.tryDial(query, fromSite)
					return c != nil
				})
				c.expect(step, "hello")
				c.close()
			}
			_, status := p.tryDial(ofRevoked, fromSite)
			p.record("revoked", status)
		}
	}},
	{"idempotency", func(p *player) func() {
		requests := map[string]string{
			"one":       `{"userId":"$user","message":1}`,
			"scheduled": `{"userId":"$user","message":1,"delay":3600}`,
		}
		for name, body := range requests {
			switch fields := p.call(name, "POST /notify", body, key, "Idempotency-Key: "+name); name {
			case "one":
				p.name(fields["id"], "id")
			case "scheduled":
				p.name(fields["scheduled"], "scheduled id")
			}
		}
		return func() {
			for name, body := range requests {
				p.call(name+" again", "POST /notify", body, key, "Idempotency-Key: "+name)
			}
			p.rejected("another body", "POST /notify", requests["scheduled"], key, "Idempotency-Key: one")
			p.call("published once", "GET /inbox", "", p.token())
		}
	}},
	{"repeating", func(p *player) func() {
		ids := func(step string) (list []string) {
			results, _ := p.call(step, "POST /notify", `{"userIds":["$user-1","$user-2"],"message":1}`, key, "Idempotency-Key: several")["results"].([]any)
			for _, r := range results {
				list = append(list, brief(r.(map[string]any)["id"]))
			}
			return list
		}
		first := ids("first")
		return func() { p.record("the same ids", slices.Equal(first, ids("again"))) }
	}},
	{"limit", func(p *player) func() {
		batch := `{"notifications":[` + strings.Repeat(`{"userId":"$user","message":1,"ephemeral":true},`, 149) + `{"userId":"$user","message":1}]}`
		const limited = "Authorization: Bearer " + limitedKey
		await.True(p.t, "the limit", func() bool { return p.send("POST /notify/batch", batch, limited).Status == http.StatusTooManyRequests })
		return func() {
			await.True(p.t, "a decision of the limiter", func() bool { // it fails open if Redis is slow
				a := p.send("POST /notify/batch", batch, limited)
				remaining := a.Header.Get("X-RateLimit-Remaining")
				p.steps["over the limit"], p.steps["remaining"] = response(a), remaining
				return remaining != ""
			})
		}
	}},
	{"outbox2", func(p *player) func() {
		id := p.publish("resent")
		p.resend("resend", id, "webhook")
		p.awaitText("/users/$user/notifications/"+id, `"status":500`)
		return func() {
			p.webhook("notification.unacked")
			p.await("sent", "/users/$user/notifications/"+id, `"outcome":"sent"`)
		}
	}},
	{"outbox", func(p *player) func() {
		id := p.publish("unacknowledged", `"fallback":{"after":"1s","via":["webhook"]}`)
		p.await("failed", "/users/$user/notifications/"+id, `"status":500`)
		return func() {
			p.webhook("notification.unacked")
			p.await("sent", "/users/$user/notifications/"+id, `"outcome":"sent"`)
		}
	}},
	{"expiring", func(p *player) func() {
		p.publish("short-lived", `"ttl":1`)
		return func() { p.webhook("notification.expired") }
	}},
	{"fallback", func(p *player) func() {
		browser := pushtest.StartAs(p.t, pushtest.FCM).Subscribe()
		p.name(p.call("key", "GET /push/key", "", p.token())["key"], "VAPID key")
		p.call("subscribe", "POST /push/subscriptions", browser.Subscription, p.token())
		p.publish("much later", `"fallback":{"after":"1h","unless":"read"}`)
		p.publish("much later by Web Push", `"fallback":{"after":"1h","via":["webpush"]}`) // the default via may have another queue
		p.publish("much later by phone", `"fallback":{"after":"1h","via":["mobile"]}`)
		p.publish("by its kind", `"kind":"order.shipped"`)
		id := p.publish("pushed", `"collapseKey":"k"`, `"urgency":"high"`, `"fallback":{"after":"2s","unless":"seen","via":["webpush"]}`)
		return func() {
			p.call("key again", "GET /push/key", "", p.token())
			m := browser.Await(p.t, 1)
			p.record("push message", map[string]any{"headers": headers(m.Header), "key": m.Key, "subject": m.Subject, "payload": decode(m.Payload)})
			p.await("receipt", "/users/$user/notifications/"+id, `"outcome":"sent"`)
			p.webhook("notification.unacked")
			p.call("unsubscribe", "DELETE /push/subscriptions", `{"endpoint":"`+browser.Endpoint+`"}`, p.token())
		}
	}},
	{"scheduling", func(p *player) func() {
		schedule := func(name, fields string) string {
			return p.name(p.call("schedule "+name, "POST /notify", `{"userId":"$user","message":"`+name+`",`+fields+`}`, key)["scheduled"], name)
		}
		first := schedule("first", `"delay":3600,"type":"a","ttl":60`)
		schedule("second", `"delay":7200,"ephemeral":true`)
		schedule("soon", `"deliverAt":"`+time.Now().Add(2*time.Second).Format(time.RFC3339Nano)+`","type":"b","ttl":3600`)
		return func() {
			c := p.dial("?since=0", p.token())
			defer c.close()
			c.expect("delivered", "notification")
			p.await("list", "/users/$user/scheduled?limit=1", `"message":"first"`)
			p.call("next page", "GET /users/$user/scheduled?after="+first, "", key)
			p.call("cancel", "DELETE /scheduled/"+first, "", key)
			p.rejected("cancel again", "DELETE /scheduled/"+first, "", key)
		}
	}},
}
