package release

// thingScenes are stored scenes about what notifications belong to: things and workspaces.
var thingScenes = []scene{
	{"things", func(p *player) func() {
		const about = `"about":"issue:17"`
		p.publish("edited", about, `"ref":"comment:1"`, `"kind":"comment"`)
		recalled := p.publish("recalled", about, `"ref":"comment:2"`)
		p.publish("in a workspace", about, `"workspace":"beta"`)
		p.publish("another thing", `"about":18`)
		p.publish("first event", about, `"ref":"like:1"`, `"group":{"key":"likes","actor":{"id":"ana"}}`)
		p.publish("second event", about, `"ref":"like:2"`, `"group":{"key":"likes","actor":{"id":"bo"}}`)

		reminder := p.call("schedule", "POST /notify", `{"userId":"$user","message":1,"delay":"1h","ref":"reminder",`+about+`}`, key)
		p.name(reminder["scheduled"], "reminder")

		p.call("watch", "POST /topics/watchers/members", `{"add":["$user"]}`, key)
		broadcast := p.broadcast("to watchers", `"topics":["watchers"],"about":"issue:19","ref":"closed"`)
		p.await("done", "/broadcasts/"+broadcast, `"state":"done"`)

		return func() {
			p.call("list", "GET /inbox?about=issue:17", "", p.token())
			p.call("one event", "GET /users/$user/inbox?about=issue:17&ref=comment:1", "", key)
			p.call("counts", "GET /inbox/counts?about=issue:17&about=18", "", p.token())
			p.call("scheduled", "GET /users/$user/scheduled", "", key)
			p.call("receipt", "GET /users/$user/notifications/"+recalled, "", key)

			c := p.dial("", p.token())
			defer c.close()
			c.next("hello")
			p.call("edit", "PATCH /notifications?about=issue:17&ref=comment:1", `{"message":"new"}`, key)
			c.expect("edited", "update")
			p.publish("live", about, `"ref":"comment:3"`)
			c.expect("frame", "notification")

			for _, ref := range []string{"comment:2", "like:1", "reminder"} {
				p.call("recall "+ref, "DELETE /notifications?about=issue:17&ref="+ref, "", key)
			}
			p.call("recall for the user", "DELETE /users/$user/notifications?about=issue:17&workspace=beta", "", key)
			p.call("recall a broadcast", "DELETE /notifications?about=issue:19", "", key)
			p.await("no copy", "/users/$user/inbox?about=issue:19", `"items":[]`)
			p.rejected("no thing", "DELETE /notifications", "", key)

			p.call("read", "POST /inbox/read", `{"about":18}`, p.token())
			p.call("afterwards", "GET /inbox", "", p.token())
			p.call("no reminder", "GET /users/$user/scheduled", "", key)
		}
	}},
	{"mutes", func(p *player) func() {
		p.publish("before the mute", `"about":"issue:1"`)
		p.call("mute", "PUT /inbox/mutes/issue:1", "", p.token())
		p.call("mute in a workspace", "PUT /users/$user/inbox/mutes/issue:2?workspace=beta", "", key)

		return func() {
			p.call("list", "GET /inbox/mutes?about=issue:1", "", p.token()) // mutes of one millisecond have no fixed order
			p.call("list for the backend", "GET /users/$user/inbox/mutes?workspace=beta&about=issue:2", "", key)
			p.record("page", shape{decode(p.send("GET /inbox/mutes?limit=1", "", p.token()).Body).(map[string]any)["next"]})

			p.call("muted", "POST /notify", `{"userId":"$user","message":1,"about":"issue:1"}`, key)
			p.call("muted in a workspace", "POST /notify", `{"userId":"$user","message":1,"about":"issue:2","workspace":"beta"}`, key)
			p.publish("not muted elsewhere", `"about":"issue:2"`)

			p.call("unmute", "DELETE /inbox/mutes/issue:1", "", p.token())
			p.call("unmute by the backend", "DELETE /users/$user/inbox/mutes/issue:2?workspace=beta", "", key)
			p.publish("no longer muted", `"about":"issue:1"`)
			p.call("none left", "GET /inbox/mutes", "", p.token())
		}
	}},
	{"registered", func(p *player) func() {
		const look = `{"name":"Initech","accent":"#c2410c","logoUrl":"https://initech.example.com/logo.png",` +
			`"replyTo":"help@initech.example.com","appUrl":"https://initech.example.com"}`
		const workspace = `"workspace":"initech"`
		const own, backends = "/preferences/workspaces/initech", "/users/$user/preferences/workspaces/initech"

		p.contact()
		p.call("register", "PUT /workspaces/initech", look, key)
		p.call("member", "POST /topics/initech:all/members", `{"add":["$user"]}`, key)
		p.call("put", "PUT "+own, `{"muted":["ads"]}`, p.token())
		p.call("patch by the backend", "PATCH "+backends, `{"channels":{"tips":{"email":false}},"emailSchedule":{"news":"weekly"}}`, key)
		p.publish("stored", workspace)

		return func() {
			p.call("look", "GET /workspaces/initech", "", key)
			p.call("get", "GET "+own, "", p.token())
			p.call("options", "GET "+backends+"?include=options", "", key)
			p.call("muted there", "POST /notify", `{"userId":"$user","message":1,"kind":"ads",`+workspace+`}`, key)
			p.publish("not muted elsewhere", `"kind":"ads"`)

			mailed := p.publish("mailed", workspace, `"fallback":{"after":"1s","via":["email"]}`)
			p.email("e-mail")
			p.awaitSent(mailed, "email")

			p.call("patch", "PATCH "+own, `{"muted":null}`, p.token())
			p.call("put by the backend", "PUT "+backends, `{"muted":["tips"]}`, key)
			p.call("leave", "DELETE /users/$user/workspaces/initech?topics=initech:*", "", key)
			p.call("after leaving", "GET "+backends, "", key)
			p.call("inbox", "GET /inbox", "", p.token())

			p.call("delete", "DELETE /workspaces/initech", "", key)
			p.rejected("deleted", "GET /workspaces/initech", "", key)
		}
	}},
}
