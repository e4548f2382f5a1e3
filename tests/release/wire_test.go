package release

import (
	"strings"

	"herald/internal/testing/gatewaytest"
)

const key = gatewaytest.BearerKey

// wireScenes are about requests and frames.
var wireScenes = []scene{
	{"publishing", func(p *player) func() {
		c := p.dial("", p.token())
		defer c.close()
		c.expect("hello", "hello")
		p.publish("plain")
		c.expect("plain", "notification")
		p.name(p.call("all fields", "POST /notify", `{"userId":"$user","message":[1.50,null,"ü"],"type":"a.b","ttl":3600,"urgency":"high"}`, key,
			"traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")["id"], "second id")
		c.expect("frame with all fields", "notification")
		p.call("ephemeral", "POST /notify", `{"userId":"$user","message":1,"ephemeral":true}`, key)
		c.expect("ephemeral frame", "notification")
		if err := p.redis.Publish(p.t.Context(), "user:"+p.user+":events", `{"from":"another program"}`).Err(); err != nil {
			p.t.Fatal(err)
		}
		c.expect("frame of another program", "notification")
		return nil
	}},
	{"several", func(p *player) func() {
		p.call("users", "POST /notify", `{"userIds":["$user-1","$user-2"],"message":1}`, key)
		p.call("batch", "POST /notify/batch", `{"notifications":[{"userId":"$user","message":1},{"userIds":["$user-1"],"message":2}]}`, key)
		a := p.send("POST /notify/batch", `{"notifications":[{"userId":"$user"},{"userId":"$user","message":1}]}`, key)
		p.record("batch with a bad item", shape{response(a)})
		return nil
	}},
	{"muting", func(p *player) func() {
		p.call("muted", "POST /notify", `{"userId":"$user","message":1,"type":"offer.shoes"}`, key)
		p.publish("wanted", `"type":"mention"`)
		return nil
	}},
	{"errors", func(p *player) func() {
		const good = `{"userId":"$user","message":1}`
		p.rejected("no key", "POST /notify", good)
		p.rejected("wrong scope", "POST /notify", good, "Authorization: Bearer "+presenceKey)
		p.rejected("no message", "POST /notify", `{"userId":"$user"}`, key)
		p.rejected("no JSON", "POST /notify", good, key, "Content-Type: text/plain")
		p.rejected("compressed", "POST /notify", good, key, "Content-Encoding: gzip")
		p.rejected("too large", "POST /notify", `{"userId":"$user","message":"`+strings.Repeat("x", 70_000)+`"}`, key)
		p.rejected("method", "GET /notify", "", key)
		p.rejected("path", "GET /nothing", "")
		p.rejected("no credentials", "GET /inbox", "")
		p.rejected("no upgrade", "GET /ws", "", p.token())
		p.rejected("origin", "GET /events", "", p.token(), "Origin: https://other.example.com")
		return nil
	}},
	{"connecting", func(p *player) func() {
		cookie, handle := p.session("laptop")
		token := gatewaytest.UserToken(p.user)
		first := p.publish("first")
		p.publish("second")
		byProtocol := p.dial("", "Sec-WebSocket-Protocol: herald.v1, bearer."+token)
		p.record("subprotocol", byProtocol.conn.Subprotocol())
		byProtocol.expect("token as a subprotocol", "hello")
		byURL := p.dial("?token=" + token)
		byURL.expect("token in the URL", "hello")
		c := p.dial("", cookie, fromSite)
		c.expect("cookie", "hello")
		p.await("presence", "/users/$user/presence", `"connections":3`)
		p.call("preflight", "OPTIONS /inbox/read", "", fromSite, "Access-Control-Request-Method: POST")
		p.call("CORS", "GET /inbox", "", cookie, fromSite)
		p.events("events", "?since=0", 3, p.token())
		p.events("Last-Event-ID", "?since=0", 2, p.token(), "Last-Event-ID: "+first)
		p.events("lastEventId", "?since=0&lastEventId="+first, 2, p.token())

		byURL.send(`{"type":"token","token":"` + token + `"}`)
		byURL.send(`{"type":"ping"}`)
		p.record("a token is no error", byURL.next("pong", "error"))
		c.send(`{"type":"read","upTo":` + first + `}`)
		byProtocol.expect("read elsewhere", "read")
		c.send(`{"type":"nonsense"}`)
		p.record("invalid frame", shape{c.next("error")})
		p.call("revoke", "DELETE /sessions/"+handle, "", key)
		c.expectEnd("revoked")
		byProtocol.close()
		byURL.close()
		return nil
	}},
	{"changing", func(p *player) func() {
		c := p.dial("", p.token())
		defer c.close()
		c.next("hello")
		first, second := p.publish("first", `"kind":"a"`), p.publish("second", `"collapseKey":"k"`)
		third := p.publish("third", `"collapseKey":"k"`)

		// The frame's last is just before the third id, which is the second id only by chance.
		replaced := c.next("recall")
		if last, ok := replaced["last"]; ok { // 0.2.0 has none
			replaced["last"] = p.relativeID(last, third)
		}
		p.record("replaced", replaced)

		c.expect("replacement", "notification")
		p.rejected("the replaced one", "GET /users/$user/notifications/"+second, "", key)
		p.call("edit", "PATCH /users/$user/notifications/"+first, `{"message":"edited"}`, key)
		c.expect("edited", "update")
		c.send(`{"type":"seen","upTo":` + first + `}`)
		c.expect("seen", "seen")
		c.send(`{"type":"state","id":` + first + `,"read":true,"archived":true}`)
		c.expect("marked", "state")
		p.webhook("notification.read")
		c.send(`{"type":"ack","upTo":` + third + `}`)
		p.await("acknowledged", "/users/$user/notifications/"+third, `"acknowledgedAt"`)
		p.call("recall", "DELETE /users/$user/notifications/"+third, "", key)
		c.expect("recalled", "recall")
		p.name(p.call("wait", "POST /notify?wait=ack&timeout=50ms", `{"userId":"$user","message":1}`, key)["id"], "awaited id")
		p.awaitText("/users/$user/presence", `"connections":1`)
		p.call("presence", "POST /presence", `{"userIds":["$user","nobody"]}`, "Authorization: Bearer "+presenceKey)
		p.record("inbox by the scope presence", p.send("GET /users/$user/inbox", "", "Authorization: Bearer "+presenceKey).Status)
		p.call("erase", "DELETE /users/$user", "", key)
		c.expectEnd("erased")
		return nil
	}},
	{"polling", func(p *player) func() {
		first := p.publish("first")
		p.call("begin", "GET /poll?wait=0", "", p.token())
		second := p.publish("second")
		p.call("missed", "GET /poll?changed=0&since="+first, "", p.token())
		p.call("nothing", "GET /poll?wait=1&since="+second, "", p.token())
		return nil
	}},
	{"checking", func(p *player) func() {
		p.rejected("unsupported filter", "DELETE /users/$user/devices?token=x", "", key)
		p.rejected("long search", "GET /inbox?q="+strings.Repeat("x", 257), "", p.token())
		p.name(p.call("subscription", "GET /push/key?subscription=AAAAAAAAAAAAAAAA", "", p.token())["key"], "VAPID key")
		p.record("warning", shape{decode(p.send("PUT /users/a,b/preferences", `{}`, key).Body)})

		return nil
	}},
	{"visiting", func(p *player) func() {
		return func() {
			c := p.dial("", p.token())
			p.webhook("user.online")
			c.close()
			p.webhook("user.offline")
		}
	}},
}
