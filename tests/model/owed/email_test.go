package owed

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// addEmails gives two publishes in three an e-mail of their own. It draws no random number, so seeds keep their lives.
func (l *life) addEmails(seed uint64) {
	for i := range l.Steps {
		s := &l.Steps[i]
		s.Event.Email = s.Do == publish && !s.Event.Ephemeral && (uint64(s.ID)+seed)%3 != 0
	}
}

// bodyMark is only in bodies. They also have the trace of their version, so the rules for texts apply to them.
const bodyMark = "own-body"

func bodyOf(id, version int) object {
	text := textOf(id, version)

	return object{"subject": text, "html": "<b>" + bodyMark + "</b> " + text, "text": bodyMark + " " + text}
}

func replyAddress(user string, id int) string {
	return fmt.Sprintf("reply-%s-%d@example.com", user, id)
}

var replyTrace = regexp.MustCompile(`reply-(\w+)-(\d+)@`)

func emailOf(id int, e event) object {
	readers := object{}
	for _, user := range e.Users {
		readers[user] = object{"replyTo": replyAddress(user, id), "headers": object{"List-Post": "<mailto:" + replyAddress(user, id) + ">"}}
	}

	email := bodyOf(id, 0)
	email["fromName"] = authorOf(id)
	email["replyTo"] = replyAddress("all", id)
	email["headers"] = object{"List-Id": "<notes.example.com>"}
	email["readers"] = readers

	return email
}

// judgeEmailValues checks that a publish's own values reach only its e-mails, and a reader's only her.
func (j *judge) judgeEmailValues(m message) {
	report := func(rule, detail string) {
		j.faults = append(j.faults, fault{rule: rule, user: m.User, detail: fmt.Sprintf("%s by %s at %s: %s", m.To, m.Channel, clock(m.At), detail)})
	}

	addresses := replyTrace.FindAllStringSubmatch(m.Whole, -1)
	hasBody := strings.Contains(m.Whole, bodyMark)

	if m.Channel != "email" && (hasBody || len(addresses) > 0) {
		report("leak", m.Whole)
	}

	for _, address := range addresses {
		id, _ := strconv.Atoi(address[2])

		want := m.User
		if j.publishOf(id).Event.Topics != nil {
			want = "all"
		}

		if address[1] != want || !m.Traces.names(id) {
			report("wrong reply address", address[0])
		}
	}

	// Nothing but a change or its age may take the body from an e-mail about one event.
	for id := range m.Traces {
		published := j.publishOf(id)
		since := span{published.From, m.At}
		mayLack := j.did(edit, since) || j.did(recall, since) || j.did(erase, since) || m.At.Sub(published.From) > 16*day

		if m.Channel == "email" && len(m.Traces) == 1 && published.Event.Email && !mayLack && (!hasBody || len(addresses) == 0) {
			report("no body", m.Traces.String())
		}
	}
}
