package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"herald/tests/model/site"
)

// This file plays and judges reminders, which a scheduleKey moves or cancels (docs/scheduling.md).

// supersededVersion is the version of the text in a batch's earlier item. No edit has this ID, so the judge reports the
// text as outdated wherever it appears.
const supersededVersion = 99999

// supersededItem returns a batch item that the next item, which is the request for e, must replace.
func supersededItem(id int, e event, now time.Time) json.RawMessage {
	e.Email = false
	e.Past = false
	e.Delay = 2 * time.Minute

	item := string(requestOf(id, e, now))

	return json.RawMessage(strings.ReplaceAll(item, textOf(id, 0), textOf(id, supersededVersion)))
}

// A sentPublish is an accepted request, which a later step may replay.
type sentPublish struct {
	path, body string
	header     []string
}

// listReminders records the IDs that each recipient's schedule lists under the key and workspace of a publish.
func (p *player) listReminders(e *entry) {
	e.Listed = map[string][]string{}

	for _, user := range e.Event.Users {
		var list struct {
			Scheduled []struct{ ID, ScheduleKey, Workspace string }
		}
		p.get("/users/"+user+"/scheduled?limit=100", &list)

		for _, listed := range list.Scheduled {
			if listed.ScheduleKey == e.Event.ScheduleKey && listed.Workspace == e.Event.Workspace {
				e.Listed[user] = append(e.Listed[user], listed.ID)
			}
		}
	}
}

func (p *player) cancelReminder(e *entry) bool {
	path := "/users/" + e.User + "/scheduled" + e.exactQuery("scheduleKey", e.ScheduleKey)

	var result struct{ Cancelled int }
	p.decode(p.backend("DELETE", path, ""), &result)
	e.Cancelled = result.Cancelled

	return true
}

// replay repeats an earlier publish with its Idempotency-Key.
func (p *player) replay(e *entry) bool {
	sent, ok := p.publishes[e.Target]
	if !ok {
		return false
	}

	p.say("the publish of note-%d again, with its Idempotency-Key", e.Target)
	response := p.request(func() site.Response { return p.site.Backend("POST", sent.path, sent.body, sent.header...) })
	e.Warned = strings.Contains(string(response.Body), "replaced")

	return response.Status != http.StatusNotFound
}

// unschedules reports whether a step replaces or cancels n, provided that n is still waiting.
func (e entry) unschedules(n *notice) bool {
	switch {
	case n.ScheduleKey == "":
		return false
	case e.Do == publish:
		return e.Event.ScheduleKey == n.ScheduleKey && e.Event.Workspace == n.Workspace && slices.Contains(e.Event.Users, n.user)
	case e.Do == cancelReminder:
		return e.ScheduleKey == n.ScheduleKey && e.Workspace == n.Workspace && e.User == n.user
	default:
		return false
	}
}

// waiting says whether n was in its user's schedule just before a step.
func (n *notice) waiting(e entry) verdict {
	if !slices.Contains(n.Users, n.user) || n.accepted.To.After(e.From) {
		return no
	}

	justBefore := span{e.From, e.From}.add(-1)
	delivered := fact{span: n.born, sure: true, undone: never}

	return yes - max(delivered.during(e.span), n.was(justBefore, "unscheduled", "recalled", "erased"))
}

// judgeReminders checks the responses to moves, cancellations and replays. The rules for all notifications check that
// the last reminder arrives, and no other.
func (j *judge) judgeReminders() {
	for _, e := range j.Entries {
		switch {
		case e.Do == publish && e.Event.ScheduleKey != "":
			j.judgeListedReminders(e)
		case e.Do == cancelReminder && !e.Unsure:
			j.judgeCancellation(e)
		case e.Do == replay:
			j.judgeReplay(e)
		}
	}
}

func (j *judge) judgeListedReminders(e entry) {
	for _, n := range j.notices {
		if n.id != e.ID || !slices.Contains(n.Users, n.user) {
			continue
		}

		listed := e.Listed[n.user]
		mayBeDelivered := len(listed) == 0 && n.born.From.Before(e.To)

		if !mayBeDelivered && !slices.Equal(listed, []string{n.receipt.Scheduled}) {
			j.blame("listed reminders", n, "was scheduled as %q, but its key then had %q", n.receipt.Scheduled, listed)
		}
	}
}

func (j *judge) judgeCancellation(e entry) {
	waiting := no

	for _, n := range j.notices {
		if e.unschedules(n) {
			waiting = max(waiting, n.waiting(e))
		}
	}

	if e.Cancelled > 1 || !waiting.allows(e.Cancelled == 1) {
		detail := fmt.Sprintf("%s's %s reported %d at %s", e.User, e.ScheduleKey, e.Cancelled, clock(e.To))
		j.faults = append(j.faults, fault{rule: "canceled reminders", user: e.User, detail: detail})
	}
}

func (j *judge) judgeReplay(e entry) {
	for _, n := range j.notices {
		if n.id != e.Target || n.receipt.Scheduled == "" || e.Warned {
			continue
		}

		if n.was(span{e.From, e.From}, "unscheduled") == yes && n.born.From.After(e.To) {
			j.blame("no warning", n, "was replaced or canceled, but its replay at %s did not say so", clock(e.To))
		}
	}
}
