package release

import (
	"fmt"
	"net/http"
	"strings"
)

// countingScenes are stored scenes about what Herald remembers beside the data itself: counts, who has set a preference,
// and how far a request has got.
var countingScenes = []scene{
	countersSample.scene(),
	authorshipSample.scene(),
	unfinishedRequestSample.scene(),
}

// countersSample leaves a user's unread counters, with a notification that they do not cover yet.
var countersSample = sample{"counted", "0.14.0", func(p *player, kept map[string]string) {
	for n := range 6 {
		kept[fmt.Sprint(n)] = p.publish(fmt.Sprint(n), fmt.Sprintf(`"kind":"k%d","workspace":"w%d"`, n%3, n%2))
	}

	// On a data directory, the counts by source are stored only after a recount. An exception to the read position causes one.
	p.call("read", "POST /inbox/read", `{"upTo":`+kept["1"]+`}`, p.token())
	p.call("unread again", "POST /inbox/state", `{"ids":[`+kept["0"]+`],"read":false}`, p.token())

	p.call("counts", "GET /inbox/counts", "", p.token())
	p.call("mark", "POST /inbox/state", `{"ids":[`+kept["2"]+`],"read":true}`, p.token())
	p.publish("not counted", `"kind":"k0","workspace":"w0"`)

	for _, field := range counterFields {
		if !p.redis.HExists(p.t.Context(), "user:{"+p.user+"}:state", field).Val() {
			p.t.Errorf("%s: the state has no field %s", p.user, field)
		}
	}
}, func(p *player, kept map[string]string) {
	p.call("stored counts", "GET /inbox/counts", "", p.token())
	p.call("counts of a workspace", "GET /inbox/counts?workspace=w0", "", p.token())

	p.call("mark another", "POST /inbox/state", `{"ids":[`+kept["5"]+`],"read":true}`, p.token())
	p.call("recall", "DELETE /users/$user/notifications/"+kept["4"], "", key)
	p.call("changed counts", "GET /inbox/counts", "", p.token())
}}

// authorshipSample leaves preferences from the user and from the backend. A backend's PUT removes only its own.
var authorshipSample = sample{"exporting-choices", "0.14.0", func(p *player, _ map[string]string) {
	p.call("by the backend", "PUT /users/$user/preferences", `{"channels":{"ads":{"webpush":false}}}`, key)
	p.call("by the user", "PATCH /preferences",
		`{"muted":["tips"],"channels":{"news":{"webpush":false}},"quietHours":{"from":"22:00","to":"07:00","timezone":"Asia/Tokyo"}}`, p.token())
}, func(p *player, _ map[string]string) {
	p.call("replace", "PUT /users/$user/preferences", `{}`, key)

	preferences := p.call("what is left", "GET /users/$user/preferences", "", key)
	left := encode(p.t, preferences)

	if !containsAll(left, []string{`"tips"`, `"news"`, `"22:00"`}) || strings.Contains(left, `"ads"`) {
		p.t.Errorf("%s: the backend's PUT has left %s", p.user, left)
	}
}}

// unfinishedRecipients is more than one run of a script takes.
const unfinishedRecipients = 100

// unfinishedRequest returns the body and the headers of a request whose recipients are $user-1 and so on.
func (p *player) unfinishedRequest() (body string, header []string) {
	var users []string
	for n := range unfinishedRecipients {
		users = append(users, fmt.Sprint(p.user, "-", n+1))
	}

	body = fmt.Sprintf(`{"userIds":%s,"about":"%s:1","message":1}`, encode(p.t, users), p.user)

	return body, []string{"Authorization: Bearer " + bulkKey, "Idempotency-Key: unfinished"}
}

// unfinishedRequestSample leaves a request that has stopped partway, because its last recipient's log was broken.
var unfinishedRequestSample = sample{"unfinished", "0.14.0", func(p *player, _ map[string]string) {
	lastLog := fmt.Sprintf("user:{%s-%d}:log", p.user, unfinishedRecipients)
	must(p.t, p.redis.Set(p.t.Context(), lastLog, "no stream", 0).Err())

	body, header := p.unfinishedRequest()
	stopped := p.g.Do(http.MethodPost, "/notify", body, header...) // p.send would retry
	p.record("stopped", fmt.Sprint(stopped.Status))

	must(p.t, p.redis.Del(p.t.Context(), lastLog).Err())
	p.awaitKey(p.redis, "user:{"+p.user+"-1}:log")
}, func(p *player, _ map[string]string) {
	body, header := p.unfinishedRequest()
	retried := p.g.Do(http.MethodPost, "/notify", body, header...) // extras would make it another request

	if retried.Status != http.StatusOK {
		p.t.Fatalf("%s: the retry gets %d %s", p.user, retried.Status, retried.Body)
	}

	for n := range unfinishedRecipients {
		stored := p.redis.XLen(p.t.Context(), fmt.Sprintf("user:{%s-%d}:log", p.user, n+1)).Val()
		if stored != 1 {
			p.t.Errorf("%s: recipient %d has %d notifications", p.user, n+1, stored)
		}
	}

	p.call("last recipient", fmt.Sprintf("GET /users/$user-%d/inbox", unfinishedRecipients), "", key)
}}

// collapsedWaitSample leaves a replacement that has taken over the wait of the replaced notification's email.
var collapsedWaitSample = sample{"collapsed", "0.14.0", func(p *player, _ map[string]string) {
	p.contact()

	for _, text := range []string{"replaced", "replacement"} {
		p.publish(text, `"collapseKey":"alert","workspace":"acme"`, pendingVia("email"))
	}
}, func(p *player, _ map[string]string) {
	p.email("email", "replacement")
	p.publish("third", `"collapseKey":"alert","workspace":"acme"`)
	p.call("inbox", "GET /inbox", "", p.token())
}}
