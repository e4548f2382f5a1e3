package release

import (
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/pushtest"
)

// sample is a scene whose halves run at different times: write when a release is recorded, and read in every test
// run. So they share only the stored data and the values in kept. Changing one needs new recordings of the releases
// that play it, so add another instead.
//
// Nothing may be pending by Web Push, because a subscription names a port of the recording's run.
type sample struct {
	name        string // also the user's id; if it begins with "exporting", an export file has all that it reads
	since       string // the first release that can play it
	write, read func(p *player, kept map[string]string)
}

// What a sample leaves pending is due after dueAfter. The clocks show readAfter later when it is read.
const (
	dueAfter  = 10 * time.Minute
	readAfter = 20 * time.Minute
)

// pendingVia returns the field of a fallback that is due when the sample is read.
func pendingVia(channel string) string {
	return fmt.Sprintf(`"fallback":{"after":"%s","via":[%q]}`, dueAfter, channel)
}

var samples = []sample{
	{"log", "0.1.0", func(p *player, kept map[string]string) {
		for n := range 12 { // two more than the log holds
			kept[fmt.Sprint(n)] = p.publish(fmt.Sprint(n), `"type":"a"`, `"urgency":"high"`)
		}
		p.publish("expiring", `"ttl":3600`)
		p.call("read", "POST /inbox/read", `{"upTo":`+kept["6"]+`}`, p.token())
	}, func(p *player, kept map[string]string) {
		p.call("inbox", "GET /inbox", "", p.token())
		p.events("gap", "?since="+kept["0"], 3, p.token())
		p.resume("resume", kept["8"])
	}},
	{"sessions", "0.1.0", func(p *player, kept map[string]string) {
		kept["cookie"], _ = p.session("phone")
	}, func(p *player, kept map[string]string) {
		p.call("current", "GET /sessions/current", "", kept["cookie"])
		p.call("list", "GET /users/$user/sessions", "", key)
	}},
	{"scheduling", "0.1.0", func(p *player, _ map[string]string) {
		due := fmt.Sprintf(`{"userId":"$user","message":"due","type":"a","delay":%.0f}`, dueAfter.Seconds())
		p.name(p.call("due", "POST /notify", due, key)["scheduled"], "due id")
		p.name(p.call("later", "POST /notify", `{"userId":"$user","message":"later","delay":7200}`, key)["scheduled"], "later id")
	}, func(p *player, _ map[string]string) {
		p.await("delivered", "/users/$user/scheduled?limit=1", `"later"`)
		c := p.dial("?since=0", p.token())
		defer c.close()
		c.expect("frame", "notification")
	}},
	{"idempotency", "0.1.0", func(p *player, _ map[string]string) {
		p.name(p.call("publish", "POST /notify", `{"userId":"$user","message":1}`, key, "Idempotency-Key: once")["id"], "id")
	}, func(p *player, _ map[string]string) {
		p.call("retry", "POST /notify", `{"userId":"$user","message":1}`, key, "Idempotency-Key: once")
		p.call("published once", "GET /inbox", "", p.token())
	}},
	{"marks", "0.2.0", func(p *player, kept map[string]string) {
		cookie, _ := p.session("phone")
		for _, name := range []string{"read", "archived", "edited", "recalled"} {
			kept[name] = p.publish(name, `"kind":"a"`)
		}
		p.publish("collapsing", `"collapseKey":"k"`)

		p.call("ack", "POST /inbox/ack", `{"upTo":`+kept["edited"]+`}`, cookie, fromSite)
		p.call("seen", "POST /inbox/seen", `{"upTo":`+kept["edited"]+`}`, cookie, fromSite)
		p.call("read", "POST /inbox/read", `{"upTo":`+kept["read"]+`}`, cookie, fromSite)
		p.call("archive", "POST /inbox/state", `{"ids":[`+kept["archived"]+`],"archived":true}`, p.token())
		p.call("edit", "PATCH /users/$user/notifications/"+kept["edited"], `{"message":"new"}`, key)
		p.call("recall", "DELETE /users/$user/notifications/"+kept["recalled"], "", key)
	}, func(p *player, kept map[string]string) {
		p.publish("replacing", `"collapseKey":"k"`)
		for _, query := range []string{"", "?unread=true", "?archived=true", "?kind=a"} {
			p.call("inbox"+query, "GET /inbox"+query, "", p.token())
		}
		p.call("receipt", "GET /users/$user/notifications/"+kept["read"], "", key)
	}},
	{"fallback", "0.2.0", func(p *player, _ map[string]string) {
		p.publish("unacknowledged", pendingVia("webhook"))
	}, func(p *player, _ map[string]string) {
		p.webhook("notification.unacked")
	}},
	{"browsers", "0.2.0", func(p *player, _ map[string]string) {
		p.name(p.call("key", "GET /push/key", "", p.token())["key"], "VAPID key")
		p.call("subscribe", "POST /push/subscriptions", pushtest.Start(p.t).Subscribe().Subscription, p.token())
	}, func(p *player, _ map[string]string) {
		p.call("key", "GET /push/key", "", p.token())
		if !p.release.Before("0.3.0") {
			p.call("list", "GET /users/$user/push/subscriptions", "", key)
		}
	}},
	{"exporting", "0.3.0", func(p *player, kept map[string]string) {
		kept["link"] = p.unsubscribeLink()
		p.call("preferences", "PUT /users/$user/preferences", `{"muted":["ads.*"],"channels":{"tips":{"webpush":false}}}`, key)
		p.call("member", "POST /topics/exporting/members", `{"add":["$user"]}`, key)
	}, func(p *player, kept map[string]string) {
		for _, part := range []string{"preferences", "contact", "topics"} {
			p.call(part, "GET /users/$user/"+part, "", key)
		}
		p.call("muted", "POST /notify", `{"userId":"$user","message":1,"kind":"ads.shoes"}`, key)
		p.unsubscribe(kept["link"])
	}},
	{"broadcasts", "0.3.0", func(p *player, kept map[string]string) {
		p.call("member", "POST /topics/news/members", `{"add":["$user"]}`, key)
		kept["done"] = p.broadcast("done", `"topics":["news"],"kind":"news","workspace":"acme"`)
		p.await("done", "/broadcasts/"+kept["done"], `"state":"done"`)
		kept["due"] = p.broadcast("due", fmt.Sprintf(`"topics":["news"],"delay":%.0f`, dueAfter.Seconds()))
	}, func(p *player, kept map[string]string) {
		p.await("due", "/broadcasts/"+kept["due"], `"state":"done"`)
		p.change("edit", "PATCH", kept["done"], `{"message":"new"}`)
		p.call("copies", "GET /inbox", "", p.token())
	}},
	{"groups", "0.3.0", func(p *player, _ map[string]string) {
		p.contact()
		for _, actor := range []string{"ana", "bo"} {
			p.publish("by "+actor, `"group":{"key":"post:9","actor":{"id":"`+actor+`","name":"`+actor+`"}}`, pendingVia("email"))
		}
	}, func(p *player, _ map[string]string) {
		p.email("e-mail")
		p.publish("by cy", `"group":{"key":"post:9","actor":{"id":"cy"}}`)
		p.call("continued", "GET /inbox", "", p.token())
	}},
	{"digests", "0.3.0", func(p *player, _ map[string]string) {
		p.contact()
		fallback := fmt.Sprintf(`"fallback":{"after":"1s","via":["email"],"digest":"%s"}`, dueAfter)
		p.publish("first", fallback)
		p.publish("second", fallback)
		p.awaitDigested(2)
	}, func(p *player, _ map[string]string) {
		p.email("digest")
	}},
	{"phones", "0.4.0", func(p *player, _ map[string]string) {
		p.register("expo", p.backend.phones.expo.Token(p.user), "fr")
		p.call("publish", "POST /notify", `{"userId":"$user","message":`+translated+`,`+pendingVia("mobile")+`}`, key)
	}, func(p *player, _ map[string]string) {
		expo := p.backend.phones.expo
		p.phonePush("push", expo.Service, expo.Token(p.user), 1)
		p.call("list", "GET /users/$user/devices", "", key)
	}},
	{"quiet", "0.4.0", func(p *player, _ map[string]string) {
		p.contact()
		p.beginQuietHours()
		p.publish("postponed", `"fallback":{"after":"1s","via":["email"]}`)
		p.awaitKey(p.redis, "user:{quiet}:postponed")
	}, func(p *player, _ map[string]string) {
		p.call("end the quiet hours", "PUT /users/$user/preferences", `{}`, key)
		p.email("e-mail")
	}},
	{"journal", "0.4.0", func(p *player, kept map[string]string) {
		kept["id"] = p.sendEmail("mailed")
	}, func(p *player, kept map[string]string) {
		p.timeline("timeline", kept["id"])
		p.call("receipt", "GET /users/$user/notifications/"+kept["id"], "", key)
	}},
	{"missed", "0.5.0", func(p *player, _ map[string]string) {
		p.bounce("bounced")
	}, func(p *player, _ map[string]string) {
		p.call("failures", "GET /failures?channel=email", "", key)
		p.call("contact", "GET /users/$user/contact", "", key)
	}},
	{"resent", "0.6.0", func(p *player, _ map[string]string) {
		p.contact()
		p.beginQuietHours()
		p.resend("resend", p.publish("resent in quiet hours"), "email")
		p.awaitKey(p.redis, "user:{resent}:postponed2")
	}, func(p *player, _ map[string]string) {
		p.call("end the quiet hours", "PUT /users/$user/preferences", `{}`, key)
		p.email("e-mail")
	}},
	{"things", "0.7.0", func(p *player, _ map[string]string) {
		p.publish("recalled", `"about":"issue:17","ref":"comment:1"`)
		p.publish("kept", `"about":"issue:17","ref":"comment:2"`)
	}, func(p *player, _ map[string]string) {
		p.call("recall", "DELETE /notifications?about=issue:17&ref=comment:1", "", key)
		p.call("list", "GET /inbox?about=issue:17", "", p.token())
	}},
	{"exporting-workspaces", "0.7.0", func(p *player, _ map[string]string) {
		p.contact()
		p.call("register", "PUT /workspaces/globex", `{"name":"Globex","accent":"#c2410c"}`, key)
		p.publish("mailed", `"kind":"comment","about":"issue:7","workspace":"globex"`, `"fallback":{"after":"1s","via":["email"]}`)

		link := p.email("e-mail")
		for _, choice := range []string{"only=about", "only=kind", "only=workspace"} {
			p.submit(choice, link, choice)
		}
	}, func(p *player, _ map[string]string) {
		p.call("look", "GET /workspaces/globex", "", key)
		for _, part := range []string{"preferences", "preferences/workspaces/globex"} {
			p.call(part, "GET /users/$user/"+part, "", key)
		}
		p.call("muted", "POST /notify", `{"userId":"$user","message":1,"about":"issue:7","workspace":"globex"}`, key)
	}},
	{"daily", "0.7.0", func(p *player, _ map[string]string) {
		p.contact()
		p.scheduleDailyDigest(dueAfter)
		p.publish("first", `"fallback":{"after":"1s","via":["email"]}`)
		p.publish("second", `"fallback":{"after":"1s","via":["email"]}`)
		p.awaitDigested(2)
	}, func(p *player, _ map[string]string) {
		p.email("digest")
	}},
	addressSample,
	originsSample,
	repairSample,
	deletedTopicSample,
	heldEventsSample,
	floodWindowSample,
	entrySample("entry"),
	entrySample("entry_daily"),
	bodySample,
	emailOnlySample,
	neverSample,
	conversationSample,
	oneClickSample("thing"),
	oneClickSample("entry"),
	sparedSample,
	linkSample,
	exportedPauseSample,
	heldStepsSample,
	pendingStepsSample,
	pausedSample,
	endedPauseSample,
	pausedDaysSample,
	editedBodySample,
	channelQueueSample,
	reminderSample,
	dueReminderSample,
	attachmentSample,
	senderSample,
	exportedSenderSample,
	exportedIntervalSample,
	openIntervalSample,
	endedIntervalSample,
	longPauseSample,
	shortMessageSample,
	logoutSample,
	droppedEventsSample,
	webhookSourcesSample,
	fileReserveSample,
	orderedInvitationsSample,
	orderedTextsSample,
	countersSample,
	authorshipSample,
	unfinishedRequestSample,
	collapsedWaitSample,
	liveSample,
	recentLogoutSample,
	{"outbox", "0.2.0", func(p *player, _ map[string]string) {
		id := p.publish("rejected", `"fallback":{"after":"1s","via":["webhook"]}`)
		p.awaitText("/users/$user/notifications/"+id, `"status":500`)
	}, func(p *player, _ map[string]string) {
		p.webhook("notification.unacked")
	}},
	{"disbanded", "0.8.0", func(p *player, kept map[string]string) { // the last, because it pauses all broadcasts
		p.pauseBroadcasts(p.redis.(*redis.Client))
		must(p.t, p.redis.Expire(p.t.Context(), "ballast", dueAfter).Err())
		kept["id"] = p.deleteTopicDuringBroadcast()
	}, func(p *player, kept map[string]string) {
		p.finishBroadcastOfDeletedTopic(kept["id"])
	}},
}

// scene plays both halves in one run. The sample must not wait for dueAfter.
func (s sample) scene() scene {
	return scene{s.name, func(p *player) func() {
		kept := map[string]string{}
		s.write(p, kept)

		return func() { s.read(p, kept) }
	}}
}

// awaitDigested waits until so many of the user's messages are in pending digests.
func (p *player) awaitDigested(n int64) {
	p.t.Helper()

	await.True(p.t, p.user+" > a pending digest", func() bool {
		return p.redis.ZCard(p.t.Context(), "user:{"+p.user+"}:digested").Val() == n
	})
}
