package simulation

import (
	"fmt"
	"slices"
	"time"
)

// This file has the notifications that guests get.

// receive sends her ordinary notifications, and some of each other sort: required ones, files, groups and the rest.
func (u *guest) receive() {
	u.publishTwice(0)

	sorts := [][]func(){
		{u.exemptions, u.exemptions, u.expiring, u.expiring, u.digests, u.resends, u.rewrites},
		{u.requiredEmails, u.manyEmails, u.files, u.files, u.files, u.sharedFiles},
		{u.likes, u.likes, u.timers, u.timers, u.urgentEvent, u.newGroup, u.acknowledgedEvent, u.deadlines, u.discardedRun},
		{u.alerts},
	}

	for _, choices := range sorts {
		if u.chance(80) {
			pick(u.generator, choices...)()
		}
	}

	if u.Limits {
		u.awaitHour()
	}
}

// event returns an ordinary notification about a new resource. No rule gives its kind a fallback.
func (u *guest) event() event {
	u.resources++

	e := event{Users: []string{u.name}, Workspace: u.workspace, Email: u.chance(60)}
	e.Kind = fmt.Sprint("task", u.resources)
	e.About = fmt.Sprint(u.name, ":", u.resources)
	e.Fallback = fallback{After: 2 * time.Minute, Unless: "read", Via: u.via}

	// All guests together must stay within a workspace's limit.
	if u.Limits && u.resources > 1 {
		e.Workspace = ""
	}

	return e
}

// required returns an email that is sent even if she has read it.
func (u *guest) required() event {
	e := u.event()
	e.Email = true
	e.Fallback = fallback{After: 2 * time.Minute, Unless: "never", Via: []string{"email"}}

	return e
}

func (e event) onlyEmailed() event {
	e.NoBell = true
	e.Fallback.Via = nil

	return e
}

func (u *guest) publish(at time.Duration, e event) int { return u.do(at, step{Do: publish, Event: e}) }

// publishTwice sends two ordinary notifications, of which she may read one while it waits.
func (u *guest) publishTwice(at time.Duration) {
	first := u.publish(at, u.event())

	second := u.event()
	second.Workspace = pick(u.generator, second.Workspace, second.Workspace, workspaces[1])
	u.publish(at, second)

	if at == 0 && u.chance(25) {
		u.do(afterDue, step{Do: mark, How: "read", Target: first})
	}
}

// exemptions sends an urgent notification and each sort of locked one, often more of one than the flood limit allows.
func (u *guest) exemptions() {
	for _, kind := range []string{"", "billing.due", "security", "receipt"} {
		e := u.event()

		if kind == "" {
			e.Urgency = "high"
			e.Fallback.Digest = pick(u.generator, 0, 0, 10*time.Minute)
		} else {
			e.Kind = kind
		}

		for range pick(u.generator, 1, 1, floodCount+1) {
			u.publish(0, e)
		}
	}

	u.stopAt(afterward)
}

// expiring sends notifications whose ttl ends during a wait, more of them than the flood limit allows.
func (u *guest) expiring() {
	e := u.event()
	e.TTL = briefLife

	for range floodCount + 1 {
		u.publish(0, e)
	}

	emailOnly := u.required().onlyEmailed()
	emailOnly.TTL = briefLife
	u.publish(0, emailOnly)

	// This one outlasts her next digest time, but not a week.
	lasting := u.event()
	lasting.TTL = secondEnd + time.Hour
	u.publish(0, lasting)

	u.stopAt(afterward, briefLife-lastChance+5*time.Second)
}

func (u *guest) digests() {
	e := u.event()
	e.Fallback.Digest = 10 * time.Minute
	e.Fallback.DigestBy = pick(u.generator, "", "", "about")

	for range 2 {
		u.publish(0, e)
	}

	e.About += ".2"
	u.publish(0, e)
	u.stopAt(afterward)
}

// resends resends notifications while they are held, more of them than the flood limit allows.
func (u *guest) resends() {
	e := u.event()
	e.Urgency = pick(u.generator, "", "", "high")

	for range floodCount + 1 {
		id := u.publish(0, e)
		u.do(afterDue, step{Do: resend, Target: id, Channel: pick(u.generator, "email", pick(u.generator, u.via...))})
	}
}

// rewrites replaces her preferences while messages wait, perhaps after an unsubscribe.
func (u *guest) rewrites() {
	urgent := u.event()
	urgent.Kind = kinds[1]
	urgent.Urgency = "high"
	u.publish(0, urgent)

	if u.chance(60) {
		u.do(afterDue, step{Do: unsubscribe, How: pick(u.generator, "kind", "kind", "all")})
		u.do(afterDue, u.backendOptIn(u.name, urgent.Kind))
	}

	switches := object{"news": object{"email": false}}
	nights := object{"from": u.clockAt(-3 * time.Hour), "to": u.clockAt(-2 * time.Hour), "timezone": u.zone}

	u.choose(afterDue, "PUT", pick(u.generator, object{"channels": switches}, object{"quietHours": nights}))
	u.choose(afterDue, "PATCH", object{"channels": nil})

	for _, body := range []string{`{"emailSchedule":{"news":"daily"}}`, `{"muted":["news"]}`} {
		u.do(afterDue, step{Do: prefer, How: "PUT", Workspace: workspaces[1], Body: body})
	}

	u.publish(afterDue, urgent)
	u.stopAt(afterward)
}

// requiredEmails sends emails that must arrive whole, often more than one digest can hold.
func (u *guest) requiredEmails() {
	e := u.required()
	e.Workspace = ""
	e.Padding = hugeText

	count := pick(u.generator, 2, overflowCount, overflowCount, 2*overflowCount)

	for i := range count {
		own := e
		own.About += fmt.Sprint(".", i)

		if u.chance(30) {
			own = own.onlyEmailed()
		}

		id := u.publish(0, own)

		if i == 0 {
			u.do(afterDue, pick(u.generator, step{Do: mark, How: "read", Target: id}, step{Do: edit, How: "id", Target: id}))
		}
	}
}

// manyEmails sends more than a digest lists, or enough to make a pause send a summary.
func (u *guest) manyEmails() {
	e := u.event()
	e.Workspace = ""
	e.Email = false
	e.Padding = longText
	e.Fallback.Via = []string{"email"}

	count := digestLines + 3
	if u.ShortLog {
		count = shortLog / 2
	}

	// Without a hold, this would only be slow.
	if u.release == afterDue {
		count = floodCount + 2
	}

	for range count {
		u.publish(0, e)
	}

	u.stopAt(afterward)
}

// files sends emails with files, and changes some of them while they wait. The last one is resent.
func (u *guest) files() {
	e := u.required()
	e.Fallback.Unless = pick(u.generator, "never", "never", "read")
	e.Fallback.Digest = pick(u.generator, 0, 0, 10*time.Minute)
	e.Fallback.Via = pick(u.generator, e.Fallback.Via, u.via)

	var ids []int

	for range 4 + u.IntN(2) {
		e.Files = pick(u.generator, smallFiles, largeFiles, oddFiles, invitation, invitation, invitation)
		if len(ids) == 1 && u.chance(15) {
			e.Files = blockedFile
		}

		ids = append(ids, u.publish(0, e))
	}

	for _, change := range []step{{Do: edit, How: "id"}, {Do: recall, How: "id"}, {Do: mark, How: "read"}} {
		change.Target = pick(u.generator, ids...)

		if u.chance(40) {
			u.do(pick(u.generator, beforeDue, afterDue), change)
		}
	}

	invoice := u.required()
	invoice.Files = pick(u.generator, smallFiles, largeFiles, largeFiles)
	id := u.publish(0, invoice)

	// A resend before the email is due, soon after it, or when large files may be gone.
	for _, at := range []time.Duration{beforeDue, afterward, firstEnd + justAfter} {
		if u.chance(40) {
			u.do(at, step{Do: resend, Target: id, Channel: "email"})
		}
	}

	u.stopAt(afterward)
}

// sharedFiles sends files to her and to the first guest, who gets them at once or loses her copy.
func (u *guest) sharedFiles() {
	e := u.required()
	e.Users = slices.Compact([]string{guests[0], u.name})
	e.Files = pick(u.generator, smallFiles, largeFiles, largeFiles)
	e.Delay = pick(u.generator, 0, 0, time.Second)
	id := u.publish(0, e)

	if u.chance(40) && e.Delay == 0 {
		first := *u
		first.name = guests[0]
		first.do(beforeDue, step{Do: recall, How: "id", Target: id})
	}

	u.do(firstEnd+justAfter, step{Do: resend, Target: id, Channel: "email"})
}

func (u *guest) groupEvent() event {
	e := u.event()
	e.Group = "thread"

	return e
}

// likes sends a group in which people may have several events, and recalls or edits some of those.
func (u *guest) likes() {
	e := u.groupEvent()
	count := pick(u.generator, 3, 5, heldEvents+1, heldEvents+2, heldEvents+4)

	var ids []int

	for range count {
		e.Actor = pick(u.generator, "", "", "", "pat", "pat", "sam", nobody)
		ids = append(ids, u.publish(0, e))
	}

	oldestOfLast := ids[max(0, count-heldEvents)]

	for range u.IntN(3) {
		target := pick(u.generator, ids[0], ids[1], oldestOfLast, ids[count-1], pick(u.generator, ids...))
		change := step{Do: recall, How: "id", Target: target}

		switch pick(u.generator, "id", "id", "ref", "ref", "edit") {
		case "ref":
			change.How = "thing"
			change.About = e.About
			change.Workspace = e.Workspace
		case "edit":
			change = step{Do: edit, How: "id", Target: ids[count-1]}
		}

		u.do(pick(u.generator, beforeDue, afterDue), change)
	}

	u.publish(pick(u.generator, beforeDue, afterDue), e)
	u.stopAt(afterward)
}

// timers sends a group whose events share a timer, have their own or have none. Another kind uses its key.
func (u *guest) timers() {
	e := u.groupEvent()

	slow := e
	slow.Fallback.After = 10 * time.Minute

	otherKind := e
	otherKind.Kind += ".other"

	silent := e
	silent.Fallback = fallback{}

	events := []event{e, slow, otherKind, silent}
	u.Shuffle(len(events), func(a, b int) { events[a], events[b] = events[b], events[a] })

	for _, own := range events[:2+u.IntN(3)] {
		u.publish(0, own)
	}

	if u.chance(30) {
		off := object{otherKind.Kind: object{pick(u.generator, u.via...): false}}
		u.choose(beforeDue, "PATCH", object{"channels": off})
	}

	u.publish(beforeDue, e)
	u.publish(afterDue, pick(u.generator, e, slow))
	u.stopAt(afterward)
}

// urgentEvent sends a group with one urgent event, whose own timer may end later.
func (u *guest) urgentEvent() {
	e := u.groupEvent()

	urgent := e
	urgent.Urgency = "high"
	urgent.Fallback.After = pick(u.generator, 2*time.Minute, 10*time.Minute, 10*time.Minute)

	u.publish(0, e)
	u.publish(0, urgent)
	u.publish(pick(u.generator, 0, afterDue), e)
	u.stopAt(afterward)
}

// newGroup sends two events, and a third that must join them or must not.
func (u *guest) newGroup() {
	e := u.groupEvent()
	third := e

	reason := pick(u.generator, "ttl", "ttl", "kind", "kind", "buttons", "answered", "read", "archived", "workspace")
	e.Buttons = reason == "buttons" || reason == "answered"

	u.publish(0, e)
	second := u.publish(0, e)

	switch reason {
	case "ttl":
		third.TTL = pick(u.generator, 30*time.Second, briefLife)
	case "kind":
		third.Kind += ".other"
	case "workspace":
		third.Workspace = workspaces[1]
	case "answered", "read", "archived":
		u.do(beforeDue, step{Do: mark, How: reason, Target: second})
	}

	u.publish(beforeDue, third)
	u.stopAt(afterward)
}

// acknowledgedEvent has her confirm a group's newest event, which may then be recalled.
func (u *guest) acknowledgedEvent() {
	e := u.groupEvent()
	e.Fallback.Unless = "acked"

	otherKind := e
	otherKind.Kind += ".other"

	u.publish(0, pick(u.generator, e, otherKind))
	u.publish(0, e)
	newest := u.publish(0, e)

	u.do(beforeDue, step{Do: mark, How: "acked", Target: newest})

	if u.chance(60) {
		u.do(beforeDue, step{Do: recall, How: "id", Target: newest})
	}
}
