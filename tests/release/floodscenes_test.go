package release

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"herald/internal/testing/await"
)

const (
	bySending = "Authorization: Bearer " + sendingKey

	// floodLimit is above the e-mails of one kind that any other scene sends to its user.
	floodLimit = 6
)

// floodScenes are stored scenes about how an operator or a reader stops too much e-mail.
var floodScenes = []scene{
	{pauseSample.name, func(p *player) func() { // a pause holds every user, so it has its own Redis
		_, ownURL := p.startOwnRedis()

		defer p.with(ownURL)()
		read := pauseSample.scene().play(p)
		p.metrics("herald_delivery_oldest_age_seconds")

		return func() {
			defer p.with(ownURL)()
			read()
		}
	}},
	floodWindowSample.scene(),
	entrySample("entry").scene(),
	entrySample("entry_daily").scene(),
}

// pauseSample leaves sending paused, with three flows in the queue. A discard covers one of them.
var pauseSample = sample{"stopped", "0.9.0", func(p *player, kept map[string]string) {
	p.contact()
	p.call("pause", "POST /sending/pause", "", bySending)

	kept["discarded"] = p.publish("loop 1", `"workspace":"stopped","kind":"loop"`, emailAtOnce)
	p.awaitTimeAfter(p.publish("loop 2", `"workspace":"stopped","kind":"loop"`, emailAtOnce))
	kept["other kind"] = p.publish("other kind", `"workspace":"stopped","kind":"mention"`, emailAtOnce)
	p.awaitTimeAfter(kept["other kind"])
	kept["other workspace"] = p.publish("other workspace", `"workspace":"stopped-too","kind":"loop"`, emailAtOnce)
	p.awaitText("/sending", `"loop","waiting":2`, `"mention","waiting":1`, `"loop","waiting":1`)

	p.discard("discard", `{"workspace":"stopped","kind":"loop"}`)
}, func(p *player, kept map[string]string) {
	state, _ := decode(p.awaitText("/sending")).(map[string]any)
	p.record("paused", state["paused"])
	p.record("flows", emailFlows(state, p.user))

	p.call("resume", "POST /sending/resume", "", bySending)
	p.awaitSent(kept["other kind"], "email")
	p.awaitSent(kept["other workspace"], "email")
	p.awaitText("/users/$user/timeline?notification="+kept["discarded"], `"state":"skipped"`, `"reason":"discarded"`)
}}

// awaitTimeAfter waits until the clock has passed an id. The next notification's id then equals its time, which
// GET /sending shows as "since".
func (p *player) awaitTimeAfter(id string) {
	p.t.Helper()

	ms, err := strconv.ParseInt(id, 10, 64)
	if err != nil {
		p.t.Fatal(err)
	}

	await.True(p.t, "the next millisecond", func() bool { return time.Now().UnixMilli() > ms })
}

// discard records only the shape of the response, whose time can equal an id.
func (p *player) discard(step, body string) {
	p.t.Helper()

	a := p.send("POST /sending/discard", body, bySending)
	if a.Status != http.StatusOK {
		p.t.Fatalf("%s > %s: %d %s", p.user, step, a.Status, a.Body)
	}
	p.record(step, shape{decode(a.Body)})
}

// emailFlows returns the flows of GET /sending whose workspace has a prefix, by name.
func emailFlows(state map[string]any, prefix string) map[string]any {
	channels, _ := state["channels"].(map[string]any)
	queue, _ := channels["email"].(map[string]any)
	list, _ := queue["flows"].([]any)

	flows := map[string]any{}
	for _, one := range list {
		flow, _ := one.(map[string]any)
		if name := fmt.Sprint(flow["workspace"], " ", flow["kind"]); strings.HasPrefix(name, prefix) {
			flows[name] = flow
		}
	}

	return flows
}

// floodWindowSample leaves a reader at the flood limit, with one e-mail collected.
var floodWindowSample = sample{"flooded", "0.9.0", func(p *player, _ map[string]string) {
	p.contact()

	var ids []string
	for n := range floodLimit {
		ids = append(ids, p.publish(fmt.Sprint("loop ", n), `"kind":"loop"`, emailAtOnce))
	}
	for _, id := range ids {
		p.awaitSent(id, "email")
	}

	p.publish("over the limit", `"kind":"loop"`, emailAtOnce)
	p.awaitDigested(1)
}, func(p *player, _ map[string]string) {
	id := p.publish("still over the limit", `"kind":"loop"`, emailAtOnce)
	p.awaitText("/users/$user/timeline?notification="+id, `"reason":"digest"`)

	p.publish("closes the window", `"fallback":{"after":"1s","via":["email"],"digest":"1s"}`)
	p.awaitSent(id, "email")
	p.email("the digest of three")
}}

// entrySample makes a choice of the unsubscribe page for an entry of testdata/kinds.json, which has a nested one.
func entrySample(choice string) sample {
	return sample{"exporting-" + choice, "0.9.0", func(p *player, _ map[string]string) {
		p.contact()
		id := p.publish("mailed", `"kind":"review.done"`, emailAtOnce)
		link := p.email("e-mail")
		p.awaitSent(id, "email")

		p.submit("choose", link, "only="+choice)
	}, func(p *player, _ map[string]string) {
		chosen := p.call("chosen", "GET /preferences?include=options", "", p.token())
		options, _ := chosen["options"].(map[string]any)
		delete(options, "schedules") // they follow from the retention, which an export lacks
		if every, ok := options["pauseSummaryEvery"]; ok {
			options["pauseSummaryEvery"] = shape{every} // it also follows from the retention
		}
		p.steps["chosen"] = chosen

		p.call("turn on", "POST /preferences/resubscribe", `{"kind":"review.*"}`, p.token())
		p.call("afterwards", "GET /preferences", "", p.token())
	}}
}

// playSendingCommand is the scene about what an operator's scripts and the dashboard use to stop a flood.
func playSendingCommand(p *player) func() {
	_, ownURL := p.startOwnRedis()
	defer p.with(ownURL, "HERALD_WORKSPACE_LIMIT=1/1h", "HERALD_AUTH_CONCURRENCY=8")()

	for _, action := range []string{"pause", "show", "discard --workspace=acme --all-kinds --yes", "resume"} {
		result := p.run(append(strings.Fields("sending "+action), "--json", "--url="+p.g.URL, "--api-key="+sendingKey)...)
		if result["exit code"] != 0 {
			p.t.Errorf("sending %s: %v", action, result)
		}
		p.record(action, result)
	}

	p.admin("queues", "GET /sending.json", "")
	for _, action := range []string{"pause", "resume"} {
		p.record("admin "+action, response(p.sendToAdmin("POST /sending/"+action, "{}", "Herald-Key: "+sendingKey)))
	}
	p.rejected("wrong scope", "POST /sending/pause", "", bySupport)

	p.publish("within the workspace's limit", `"workspace":"acme"`)
	p.rejected("over it", "POST /notify", `{"userId":"$user","workspace":"acme","message":1}`, key)
	p.metrics()

	return nil
}
