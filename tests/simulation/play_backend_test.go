package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/tests/model/site"
)

type object = map[string]any

// encode leaves out the fields that are empty.
func encode(o object) json.RawMessage {
	maps.DeleteFunc(o, func(_ string, value any) bool {
		text, _ := json.Marshal(value)
		return slices.Contains([]string{`""`, `"0s"`, "null", "[]", "{}"}, string(text))
	})

	text, _ := json.Marshal(o)

	return text
}

func query(pairs ...string) string {
	values := url.Values{}

	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			values.Set(pair[0], pair[1])
		}
	}

	if len(values) == 0 {
		return ""
	}

	return "?" + values.Encode()
}

func refOf(event int) string {
	if event == 0 {
		return ""
	}

	return fmt.Sprint("ref", event)
}

func messageOf(id, version int, e event) object {
	message := object{"title": textOf(id, version), "text": paddedText(id, version, e)}
	if e.Buttons {
		message["actions"] = []object{{"id": "accept", "label": "Accept"}}
	}

	return message
}

// fallbackOf returns the field fallback: an object, or a list of several steps.
func fallbackOf(e event) any {
	var steps []json.RawMessage

	for _, f := range append([]fallback{e.Fallback}, e.MoreSteps...) {
		steps = append(steps, encode(object{
			"after":    f.After.String(),
			"digest":   f.Digest.String(),
			"digestBy": f.DigestBy,
			"unless":   f.Unless,
			"via":      f.Via,
		}))
	}

	if len(steps) == 1 {
		return steps[0]
	}

	return steps
}

// requestOf returns the body of a publish at the time now.
func requestOf(id int, e event, now time.Time) json.RawMessage {
	body := object{
		"topics":      e.Topics,
		"except":      e.Except,
		"workspace":   e.Workspace,
		"about":       e.About,
		"collapseKey": e.Collapse,
		"scheduleKey": e.ScheduleKey,
		"urgency":     e.Urgency,
		"ttl":         e.TTL.String(),
		"message":     messageOf(id, 0, e),
		"fallback":    fallbackOf(e),
	}

	if len(e.Users) == 1 {
		body["userId"] = e.Users[0]
	} else {
		body["userIds"] = e.Users
	}

	if e.Synonyms {
		body["type"] = e.Kind
	} else {
		body["kind"] = e.Kind
	}

	switch {
	case e.Past:
		body["deliverAt"] = now.Add(-time.Hour).UTC().Format(time.RFC3339)
	case e.Synonyms && e.Delay > 0:
		body["deliverAt"] = now.Add(e.Delay).UTC().Format("2006-01-02T15:04:05.000Z")
	default:
		body["delay"] = e.Delay.String()
	}

	if e.About != "" {
		body["ref"] = refOf(id)
	}

	if e.Group != "" {
		body["group"] = encode(object{"key": e.Group, "actor": actorOf(id, e)})
	}

	if e.Email {
		body["email"] = emailOf(id, e)
	}

	if e.NoBell {
		body["inbox"] = false
	}

	if e.Ephemeral {
		body["ephemeral"] = true
	}

	return encode(body)
}

type published struct {
	receipt
	Broadcast string
	Results   []published
}

func (p *player) publish(e *entry) bool {
	path := "/notify"
	body := string(requestOf(e.ID, e.Event, e.From))

	batch := e.Event.Batch && e.Event.Topics == nil
	if batch && e.Event.Supersedes {
		body = string(supersededItem(e.ID, e.Event, e.From)) + "," + body
	}

	if batch {
		path = "/notify/batch"
		body = `{"notifications":[` + body + `]}`
	}

	key := []string{"Idempotency-Key", fmt.Sprint("step-", e.ID)}

	accepted, limited := p.publishWithinLimit(e, path, body, key)
	if limited {
		return true
	}

	p.publishes[e.ID] = sentPublish{path, body, key}

	var response published
	p.decode(accepted, &response)

	if e.Event.Twice {
		p.say("the same again, with its Idempotency-Key")
		p.request(func() site.Response { return p.site.Backend("POST", path, body, key...) })
	}

	e.Warned = strings.Contains(string(accepted.Body), "skips the email and its attachments")

	if batch {
		response = response.Results[len(response.Results)-1]
	}

	e.Broadcast = response.Broadcast
	e.Receipts = map[string]receipt{}

	for i, user := range e.Event.Users {
		e.Receipts[user] = response.receipt
		if response.Results != nil {
			e.Receipts[user] = response.Results[i].receipt
		}
	}

	if e.Event.ScheduleKey != "" {
		p.listReminders(e)
	}

	return true
}

// pathOf returns the path of the step's target by the id that its publish returned, or "".
func (p *player) pathOf(e *entry) string {
	target := p.publishOf(e.Target)
	if target.Event.Ephemeral {
		return ""
	}

	receipt := target.Receipts[e.User]

	// A recall by ID means the same with and without only=event.
	only := ""
	if e.Do == recall && e.How == "id" && target.Event.Group != "" && e.ID%2 == 0 {
		only = "?only=event"
	}

	switch {
	case target.Broadcast != "":
		e.User = ""
		return "/broadcasts/" + target.Broadcast + only
	case receipt.ID != 0:
		return fmt.Sprintf("/users/%s/notifications/%d%s", e.User, receipt.ID, only)
	case receipt.Scheduled != "" && e.Do == recall:
		return "/scheduled/" + receipt.Scheduled
	default:
		return ""
	}
}

func (e *entry) thingQuery() string {
	return e.exactQuery("about", e.About, "ref", refOf(e.Target), "kind", e.Kind)
}

// exactQuery returns the query of a removal, with the entry's workspace. Releases up to 0.14.0 reject noWorkspace.
func (e *entry) exactQuery(pairs ...string) string {
	isOld := *releaseFlag != "" && (gatewaytest.Release{Version: *releaseFlag}).Before("0.15.0")
	if e.Workspace == "" && !isOld {
		return query(append(pairs, "noWorkspace", "true")...)
	}

	return query(append(pairs, "workspace", e.Workspace)...)
}

func (p *player) edit(e *entry) bool {
	path := ""

	switch {
	case e.How == "id":
		path = p.pathOf(e)
	case e.About != "":
		path = "/notifications" + e.thingQuery()
	}

	if e.How == "id" && !p.followItem(e) {
		return false
	}

	target := p.publishOf(e.Target).Event
	body := object{"message": messageOf(e.Target, e.ID, target)}
	if hasBody(target, e.ID) {
		body["email"] = bodyOf(e.Target, e.ID, target)
	}

	return p.revise(e, "PATCH", path, string(encode(body)))
}

// followItem aims an edit by id at the event that the item with this id shows, and reports false if it shows none. An
// item keeps its id when its newest event is recalled (docs/openapi.yaml).
func (p *player) followItem(e *entry) bool {
	target := p.publishOf(e.Target)
	id := target.Receipts[e.User].ID

	if id == 0 || target.Event.Group == "" || !p.recalledWithin(span{target.To, e.From}) {
		return true
	}

	bell := p.bell(e.User)

	i := slices.IndexFunc(bell, func(i item) bool { return i.ID == id })
	if i < 0 {
		return true
	}

	for event := range bell[i].Traces {
		if bell[i].Traces.shows(event) {
			e.Target = event
			return true
		}
	}

	return false
}

// wholeGroup returns the query of a recall that removes a group's whole item. Releases before 0.14.0 reject only=group,
// and do that by default.
func wholeGroup() string {
	if *releaseFlag != "" && (gatewaytest.Release{Version: *releaseFlag}).Before("0.14.0") {
		return ""
	}

	return "?only=group"
}

func (p *player) recall(e *entry) bool {
	target := p.publishOf(e.Target)
	path := ""

	switch {
	case e.How == "id":
		path = p.pathOf(e)
	case e.How == "whole" && target.Broadcast != "" && !target.Event.Ephemeral:
		path = p.pathOf(e) + wholeGroup()
	case e.How == "workspace":
		path = "/users/" + e.User + "/inbox" + query("workspace", e.Workspace)
	case e.How == "item" && p.aim(e):
		path = fmt.Sprintf("/users/%s/notifications/%d", e.User, e.Items[0].ID) + wholeGroup()
	case e.About != "" && e.User != "":
		path = "/users/" + e.User + "/notifications" + e.thingQuery()
	case e.About != "":
		path = "/notifications" + e.thingQuery()
	}

	return p.revise(e, "DELETE", path, "")
}

func (p *player) revise(e *entry, method, path, body string) bool {
	if path == "" {
		return false
	}

	response := p.backend(method, path, body)
	if response.Status == http.StatusNotFound && e.Do == recall && e.How == "id" && !p.unsure {
		e.Do = missedRecall
		return true
	}

	if response.Status == http.StatusNotFound {
		return p.unsure
	}

	var result struct {
		State    string
		Changing any
	}
	p.decode(response, &result)
	e.Finished = (result.State == "done" || result.State == "recalled") && result.Changing == nil

	return true
}

func (p *player) changeTopic(e *entry) bool {
	path := "/topics/" + e.Topic

	switch {
	case e.Do == deleteTopic:
		p.backend("DELETE", path+query("pending", e.How), "")
	case e.Do == crowd:
		p.backend("POST", path+"/members", string(encode(object{e.How: bystanders()})))
	case e.Do == join:
		p.backend("POST", path+"/members", fmt.Sprintf(`{"add":[%q]}`, e.User))
	case e.How == "recall":
		p.backend("POST", path+"/members", fmt.Sprintf(`{"remove":[%q],"recall":true}`, e.User))
	default:
		p.backend("POST", path+"/members", fmt.Sprintf(`{"remove":[%q]}`, e.User))
	}

	return true
}

// bystander begins the names of members who only make a topic large. They sort between the readers.
const bystander = "b-"

// bystanders are more than a broadcast reaches in one step.
func bystanders() []string {
	names := make([]string, 1000)
	for i := range names {
		names[i] = fmt.Sprint(bystander, i)
	}

	return names
}

// resend asks for a notification again, by the id of its item or else by its own.
func (p *player) resend(e *entry) bool {
	id := p.idOf(e.Target, e.User)

	for _, i := range p.bell(e.User) {
		if i.Traces.shows(e.Target) {
			id = i.ID
			break
		}

		if i.ID == id {
			return false // it was recalled, and has left its id to another event
		}
	}

	if id == 0 {
		return false
	}

	p.say("%s's note-%d has the id %d", e.User, e.Target, id)

	path := fmt.Sprintf("/users/%s/notifications/%d/resend", e.User, id)
	e.Refused = p.backend("POST", path, fmt.Sprintf(`{"via":[%q]}`, e.Channel)).Status == http.StatusNotFound

	if e.Channel == "email" && !e.Refused {
		next := p.people[e.User].clone()
		next.Suppressed = false
		p.record(e, span{e.From, p.site.Now()}, next)
	}

	return true
}

// awaitCopies waits for the broadcasts since the last rest, which is much cheaper than another rest.
func (p *player) awaitCopies() {
	now := span{p.site.Now(), p.site.Now()}
	if !p.calm(&rest{span: now}) {
		p.rest()
		return
	}

	for _, e := range p.Entries {
		if e.Broadcast == "" || e.Event.Delay > 0 || e.Event.Ephemeral || p.restAfter(e.To) != nil {
			continue
		}

		await.True(p.t, "the end of a broadcast", func() bool {
			var status struct{ State string }
			p.get("/broadcasts/"+e.Broadcast, &status)

			return status.State == "done" || status.State == "recalled"
		})
	}
}
