package sdk_test

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

func everyRoute(s *scene) {
	const user = "routes"
	notificationRoutes(s, user)
	broadcastRoutes(s, user)
	recallRoutes(s, user+"-recalls")
	emailRoutes(s, user+"-email")
	thingRoutes(s, user+"-things")
	liveRoutes(s, user+"-live")
	appendRoutes(s)
	workspaceRoutes(s, user+"-workspaces")
	scheduleRoutes(s, user+"-schedules")
	deviceRoutes(s, user)
	failureRoutes(s, user+"-missed")
	supportRoutes(s, user+"-support")
	userRoutes(s, user)
	logoutRoutes(s, user+"-logout")
	sendingRoutes(s, user+"-flooded")
	// `type` is another name of `kind`. The SDKs add a mark's `kind` to its `kinds`, name a muted resource in the query,
	// and put a denial's `noWorkspace` into its body.
	value{s.T, convert[any](unused(s.sent(-1)))}.is(list{
		"changeLiveAccess?noWorkspace", "markReadForUser.kind", "muteForUser", "muteForUser?noWorkspace", "muteForUser?workspace", "publish.type",
		"unmuteForUser", "unmuteForUser?noWorkspace", "unmuteForUser?workspace",
	})
}

func notificationRoutes(s *scene, user string) {
	group := obj{"key": "post:9", "actor": obj{"id": "ana", "name": "Ana", "avatar": "https://example.com/a.png"}}
	receipt := s.ok("notify", obj{"userId": user, "message": obj{"text": "Hi"}, "kind": "comment", "ttl": 3600, "workspace": "acme", "group": group, "urgency": "high"},
		with{"waitForAck": 0.01, "traceparent": traceparent}).is(obj{"ok": true, "online": false, "acknowledged": false})
	id := receipt.at("id").v
	s.ok("updateNotification", user, id, obj{"text": "Hello"})
	s.ok("getNotification", user, id).is(obj{
		"id": id, "message": obj{"text": "Hello"}, "rev": 2, "kind": "comment", "workspace": "acme", "traceparent": traceparent,
		"group": obj{"count": 1, "actors": list{group["actor"]}}, "urgency": "high", "acknowledged": false, "devices": list{},
	})
	s.ok("notifyBatch", list{to(user, 2)}, with{"traceparent": traceparent})
	s.ok("notify", obj{"userIds": list{user}, "message": 3, "ephemeral": true}).is(obj{"results": list{obj{"userId": user, "id": nil}}})
	s.ok("countInbox", user, with{"workspace": "acme", "kinds": list{"comm*"}}).is(obj{"unread": 1, "kinds": obj{"comment": 1}, "workspaces": obj{"acme": 1}})
	s.ok("markRead", user, obj{"upTo": id, "workspace": "acme", "kind": "comment", "kinds": list{"other"}}).is(obj{"unread": 1})
	s.ok("markNotifications", user, obj{"ids": list{id}, "read": false, "archived": true}).is(obj{"unread": 1})
	s.ok("listInbox", user, with{"archived": true, "workspace": "acme", "kinds": list{"comment"}, "after": 0}).is(list{obj{"id": id, "archived": true}})
	s.ok("listInbox", user, with{"q": "absent"}).is(list{})
	s.ok("listInbox", user, with{"unread": true}).at("*.message").is(list{2})
	s.ok("resendNotification", user, id, list{"webpush"})
	s.ok("resendAndLiftSuppression", user, id, list{"webpush"})
	s.ok("recallNotification", user, id, with{"wholeGroup": true})
	s.fails("not_found", "resendNotification", user, id, list{"webpush"})
	s.fails("not_found", "getNotification", user, id)
	next := s.ok("getTimeline", user, with{"limit": 1}).at("next").v
	s.ok("getTimeline", user, with{"before": next}).is(obj{"next": nil, "notifications": list{obj{"id": id, "cause": "recalled"}}})
	s.ok("getTimeline", user, with{"notification": fmt.Sprintf("%.0f", id)}).at("notifications.*.cause").is(list{"recalled"})

	fallback := obj{"after": 600, "unless": "read", "via": list{"webpush"}, "digest": 3600}
	at := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	scheduled := s.ok("notify", obj{"userId": user, "message": 4, "deliverAt": at, "ttl": 60, "collapseKey": "c", "fallback": fallback}).at("scheduled").v
	s.ok("listScheduled", user).is(list{obj{"id": scheduled, "message": 4, "ttl": 60, "collapseKey": "c", "fallback": obj{"unless": "read"}}})
	s.ok("cancelScheduled", scheduled)
	s.ok("listScheduled", user).is(list{})

	s.ok("notify", obj{"userId": user, "message": 5, "delay": 3600, "scheduleKey": "a&b", "workspace": "w"})
	s.ok("notify", obj{"userId": user, "message": 6, "delay": 7200, "scheduleKey": "a&b", "workspace": "w"})
	s.ok("listScheduled", user).is(list{obj{"message": 6, "scheduleKey": "a&b"}})
	s.fails("workspace_required", "cancelScheduledByKey", user, "a&b")
	s.ok("cancelScheduledByKey", user, "a&b", with{"noWorkspace": true}).is(false)
	s.ok("cancelScheduledByKey", user, "a&b", with{"workspace": "w"}).is(true)
	s.pagedOnce(`{"scheduled":[],"next":"`+fmt.Sprint(scheduled)+`"}`, "listScheduled", user).is(list{})
}

// pagedOnce lists after an empty first page, which is not the last.
func (s *scene) pagedOnce(page, method, name string) value {
	s.Helper()
	s.stub(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, page) })
	return s.ok(method, name)
}

func broadcastRoutes(s *scene, user string) {
	s.ok("addMembers", "team", list{user, "other", "third"}).is(3)
	s.ok("removeMembers", "team", list{"third"}).is(2)
	s.pagedOnce(`{"userIds":[],"next":"other"}`, "listMembers", "team").is(list{user})
	s.pagedOnce(`{"topics":[],"next":"a"}`, "listTopics", user).is(list{"team"})
	id := s.ok("notify", obj{"topics": list{"team"}, "except": list{"other"}, "message": "all"}).at("broadcast").v
	await.True(s.T, "the broadcast is done", func() bool { return s.ok("getBroadcast", id).at("state").v == "done" })
	s.ok("updateBroadcast", id, "edited")
	s.ok("getBroadcast", id).is(obj{"id": id, "delivered": 1, "topics": list{"team"}})
	await.True(s.T, "the copy is edited", func() bool { return s.stored(user).at("1").v == "edited" })

	done := id
	id = s.ok("notify", obj{"everyone": true, "message": "soon", "delay": 3600}).at("broadcast").v
	s.ok("listAllBroadcasts").says(fmt.Sprint(id))
	s.stub(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"broadcasts":[],"unfinished":0,"next":%q}`, id)
	})
	if older := fmt.Sprint(s.ok("listAllBroadcasts").v); !strings.Contains(older, fmt.Sprint(done)) || strings.Contains(older, fmt.Sprint(id)) {
		s.Errorf("the page before %s: %s", id, older)
	}
	s.ok("listBroadcasts").at("broadcasts").says(fmt.Sprint(id))
	s.ok("recallBroadcast", id, with{"wholeGroup": true})
	s.ok("getBroadcast", id).is(obj{"state": "recalled", "everyone": true})
	s.ok("deleteTopic", "team")
	s.ok("listMembers", "team").is(list{})

	s.ok("addMembers", "team", list{user}).is(1)
	s.stub(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Method + " " + r.URL.RawQuery; got != "DELETE pending=send" {
			s.Errorf("the request is %s", got)
		}
		_, _ = fmt.Fprint(w, `{"deleted":true}`)
	})
	s.ok("deleteTopicAndSendPending", "team")
	s.ok("deleteTopicAndSendPending", "team")
	s.ok("listMembers", "team").is(list{})
}

func recallRoutes(s *scene, user string) {
	event := func(audience obj, actor string) value {
		audience["message"], audience["group"] = actor, obj{"key": "post:9", "actor": obj{"id": actor}}
		return s.ok("notify", audience)
	}
	holds := func(messages ...any) {
		s.Helper()
		await.True(s.T, fmt.Sprint("the inbox has ", messages), func() bool { return contains(s.stored(user).v, append(list{}, messages...)) })
	}
	s.ok("changeMembers", "readers", obj{"add": list{user, "a, b"}}).is(obj{"members": 2}).at("warnings").says("a, b")
	s.fails("bad_request", "changeMembers", "readers", obj{"add": list{user}, "remove": list{user}}).at("detail").says("only one")
	event(obj{"userId": user}, "ana")
	s.ok("recallEvent", user, event(obj{"userId": user}, "bo").at("id").v)
	holds("ana")
	id := event(obj{"topics": list{"readers"}}, "cy").at("broadcast").v
	holds("cy")
	s.ok("recallBroadcastEvent", id)
	holds("ana")

	s.ok("addMembers", "leavers", list{user})
	s.ok("notify", obj{"topics": list{"leavers"}, "message": "members"})
	holds("ana", "members")
	s.ok("changeMembers", "leavers", obj{"remove": list{user}, "recall": true}).is(obj{"members": 0})
	holds("ana")

	s.ok("notify", obj{"userId": user, "message": "work", "workspace": "a&b"})
	s.ok("recallWorkspace", user, "a&b").is(1)
	holds("ana")
}

func deviceRoutes(s *scene, user string) {
	phone := obj{"app": "expo", "token": "ExponentPushToken[aaaaaaaaaaaaaaaaaaaaaa]", "locale": "pt_BR", "platform": "ios"}
	id := s.ok("registerDevice", user, phone).v
	s.ok("registerDevice", user, phone).is(id)
	s.ok("listDevices", user).is(list{obj{"id": id, "app": "expo", "locale": "pt-BR", "platform": "ios", "token": nil}})
	s.fails("bad_request", "registerDevice", user, obj{"app": "other", "token": phone["token"]}).at("detail").says("app")
	s.ok("removeDevice", user, id)
	s.ok("listDevices", user).is(list{})
	s.ok("registerDevice", user, phone)
	s.fails("bad_request", "removeDevice", user, "") // it must not remove all
	s.ok("removeDevices", user).is(1)
	s.ok("removeDevices", user).is(0)
}

func failureRoutes(s *scene, user string) {
	service := pushtest.Start(s.T)
	for range 2 {
		browser := service.Subscribe()
		browser.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusGone) })
		s.g.Do("POST", "/push/subscriptions", browser.Subscription, "Authorization: Bearer "+gatewaytest.UserToken(user))
	}
	id := s.ok("notify", obj{"userId": user, "message": 1, "fallback": obj{"after": 1, "via": list{"webpush"}}}).at("id").v
	var next any
	await.True(s.T, "a failure for each browser", func() bool {
		next = s.ok("getFailures", with{"limit": 1}).at("next").v
		return next != nil
	})
	s.ok("getFailures", with{"channel": "webpush", "before": next}).
		is(obj{"next": nil, "failures": list{obj{"userId": user, "notification": id, "channel": "webpush", "reason": "receiver_gone"}}})
}

func userRoutes(s *scene, user string) {
	quiet, channels := obj{"from": "22:00", "to": "07:00", "timezone": "Europe/Berlin"}, obj{"comment.*": obj{"email": false}}
	s.ok("setPreferences", user, obj{"muted": list{"tips"}, "quietHours": quiet, "channels": channels, "kinds": list{obj{"kind": "ignored"}}, "warnings": list{"ignored"}}).is(obj{"quietHours": quiet})
	s.ok("updatePreferences", user, obj{"muted": list{"ads"}, "quietHours": nil, "channels": obj{}})
	s.ok("getPreferences", user).is(obj{"muted": list{"ads"}, "channels": channels, "quietHours": nil})
	s.ok("notify", obj{"userId": user, "message": 1, "kind": "ads"}).is(obj{"skipped": "muted", "online": nil})
	s.ok("invalidatePreferences", user)

	contact := obj{"email": "ana@example.com", "locale": "de", "timezone": "Europe/Berlin"}
	s.ok("setContact", user, obj{"email": "ana@example.com", "bounced": obj{"at": 1, "detail": "ignored"}}).is(obj{"bounced": nil})
	s.ok("setContact", user, contact).is(contact)
	s.ok("getContact", user).is(contact)
	s.ok("deleteContact", user)
	s.fails("not_found", "getContact", user)
	s.ok("reportEmailEvent", obj{"email": "nobody@example.com", "type": "bounce", "detail": "550 no such user"})
	s.fails("bad_request", "reportEmailEvent", obj{"email": "nobody", "type": "complaint"})

	session := s.ok("createSession", user, obj{"device": "phone"})
	value{s.T, s.g.Do("GET", "/sessions/current", "", fmt.Sprint("Cookie: sid=", session.at("sessionId").v)).Body}.says(user)
	s.ok("updateSession", session.at("handle").v, obj{"device": nil, "theme": "dark"}).at("data").is(obj{"device": nil, "theme": "dark"})
	s.ok("createSession", user, nil)
	s.ok("revokeSession", session.at("handle").v)
	s.ok("listSessions", user).is(list{obj{"userId": user, "sessionId": nil}})
	s.ok("revokeSessions", user)
	s.ok("listSessions", user).is(list{})

	service := pushtest.Start(s.T)
	for range 2 {
		s.g.Do("POST", "/push/subscriptions", service.Subscribe().Subscription, "Authorization: Bearer "+gatewaytest.UserToken(user))
	}
	s.ok("removePushSubscription", user, s.ok("listPushSubscriptions", user).is(list{obj{}, obj{}}).at("0.id").v)
	s.ok("listPushSubscriptions", user).is(list{obj{}})
	s.ok("removePushSubscriptions", user)
	s.ok("listPushSubscriptions", user).is(list{})

	s.ok("getPresence", user).is(obj{"online": false, "connections": 0})
	s.ok("queryPresence", list{user}).is(list{obj{"userId": user, "online": false}})
	s.ok("eraseUser", user)
	s.stored(user).is(list{})
}

func oddNames(s *scene) {
	for _, name := range []string{"a/b", "../x", "a b+c", "%2F", "%2e", "a?b#c&d=e", `a\b`, "ü日本🔔", "{a}", "...", " a ", "a.", "A;b,'c'", ".", ".."} {
		s.ok("notify", to(name, name))
		if s.fetch && (name == "." || name == "..") {
			s.sent(-1)
			s.fails("bad_request", "eraseUser", name).at("detail").says("fetch cannot send")
			s.fails("bad_request", "listMembers", name)
			s.sent(0)
			continue
		}
		s.ok("listInbox", name).at("*.message").is(list{name})
		s.ok("addMembers", name, list{name})
		s.ok("listTopics", name).is(list{name})
		s.ok("cancelScheduled", s.ok("notify", obj{"userId": name, "message": 1, "delay": 3600}).at("scheduled").v)
	}
	s.sent(-1)
	s.fails("bad_request", "removePushSubscription", "a/b", "") // it must not remove all
	s.fails("bad_request", "listInbox", "")
	if s.fetch { // a number that has lost digits names another user
		s.fails("bad_request", "eraseUser", 1234567890123456789).at("detail").says("string")
	}
	s.sent(0)
}

func typedErrors(s *scene) {
	s.allowInvalid()
	s.fails("bad_request", "notify", obj{"userId": "errors"}).is(obj{"status": 400, "detail": "message is required", "retryable": false, "partial": nil}).
		at("text").says("bad_request: message is required")
	s.fails("bad_request", "notify", obj{"userId": "errors", "userIds": list{}, "message": 1})
	// No channel must not become the default channels.
	s.fails("bad_request", "notify", obj{"userId": "errors", "message": 1, "fallback": obj{"after": 60, "via": list{}}})
	s.fails("too_large", "notify", to("errors", strings.Repeat("x", 70_000))).is(obj{"status": 413})
	s.fails("not_found", "recallNotification", "errors", 1).is(obj{"status": 404})
	for _, body := range []string{"<html>", "{}", "[]"} { // of another server
		s.stub(func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, body) })
		s.fails("unexpected_response", "notify", to("errors", 1)).is(obj{"status": 200, "retryable": false})
	}
	s.client["apiKey"] = "hunter2-hunter2-hunter2"
	s.fails("unauthorized", "notify", to("errors", 1)).is(obj{"status": 401, "detail": "unknown API key"})
	s.client["apiKey"] = gatewaytest.Token(gatewaytest.Claims{"sub": "job", "scope": "online", "exp": time.Now().Add(time.Hour).Unix()})
	s.fails("insufficient_scope", "notify", to("errors", 1)).is(obj{"status": 403})
	s.sent(10)

	s.client["url"] = fmt.Sprint(s.client["url"], "behind/a/proxy/")
	s.fails("not_found", "getPresence", "errors")
	value{s.T, s.sent(1)[0].url.Path}.is("/behind/a/proxy/users/errors/presence")
}

func badOptions(s *scene) {
	if printed := fmt.Sprint(s.ok("print").v); strings.Contains(printed, gatewaytest.Key) {
		s.Errorf("a printed client shows its key: %s", printed)
	}
	for name, values := range map[string]list{
		"url":       {"", "127.0.0.1:3000", "ftp://127.0.0.1", "http://", "http://ana:hunter2@127.0.0.1", "http://127.0.0.1/?key=hunter2", gatewaytest.Key},
		"apiKey":    {"", "hunter2\nX: y", "Bearer hunter2", "hunter2é"},
		"chunkSize": {-1, 1001},
		"timeout":   {-1},
	} {
		good, had := s.client[name]
		for _, s.client[name] = range values {
			s.fails("usage", "print")
		}
		if s.client[name] = good; !had {
			delete(s.client, name)
		}
	}
	s.client["apiKey"] = gatewaytest.Key + "\r\n" // as read from a file
	s.ok("getPresence", "options")
}

func recallScopes(s *scene) {
	for _, c := range []struct {
		method, want string
		args         []any
	}{
		{"recallNotification", "", []any{"ana", 1}},
		{"recallEvent", "", []any{"ana", 1}},
		{"recallBroadcast", "", []any{"b"}},
		{"recallBroadcastEvent", "", []any{"b"}},
		{"recallNotification", "only=group", []any{"ana", 1, with{"wholeGroup": true}}},
		{"recallBroadcast", "only=group", []any{"b", with{"wholeGroup": true}}},
	} {
		s.allowInvalid()
		s.fails("not_found", c.method, c.args...)

		if got := s.sent(1)[0].url.RawQuery; got != c.want {
			s.Errorf("%s sends the query %q, want %q", c.method, got, c.want)
		}
	}
}
