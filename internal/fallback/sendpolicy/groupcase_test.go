package sendpolicy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/recipients"
)

const testWindow = 1000

// testEvent is a kind, and words for its facts. Without one of the first five it has no fallback.
//
//	planned    it shares the fallback of the first such event, whose entry the scope is about
//	pending    it has a fallback of its own
//	joined     that has joined testWindow
//	listed     and the window's digest has been sent with it
//	marked     the scope's message in an outbox has ended its fallback
//	sent       the last message has shown the events up to this one
//	unnoted    release 0.4.0 has stored it, with a fallback
//	forgotten  the group only counts it
//	waiting, received   its receipt has that record
type testEvent struct {
	id    notify.ID
	words []string
}

func (e testEvent) is(words ...string) bool {
	return slices.ContainsFunc(e.words[1:], func(word string) bool { return slices.Contains(words, word) })
}

func (e testEvent) hasFallback() bool {
	return e.is("planned", "pending", "joined", "listed", "marked", "unnoted")
}

func (e testEvent) frame() string {
	urgency := ""
	if e.is("urgent") {
		urgency = `,"urgency":"high"`
	}

	return fmt.Sprintf(`%s%d,"prev":0,"ts":1,"kind":%q%s,"group":{"key":"k","count":%[2]d,"actorCount":0,"actors":[]},"message":1}`,
		notify.StoredHead, e.id, e.words[0], urgency)
}

// note returns the event as inbox/owed.lua describes it. Its fallback is by e-mail, unless it is acked.
func (e testEvent) note(scope DecisionScope) string {
	if e.is("unnoted") {
		return fmt.Sprint("-", e.id)
	}
	if !e.hasFallback() {
		return fmt.Sprint("-", e.id, " ", e.words[0])
	}

	planner := e.id
	if e.is("planned") {
		planner = scope.ID
	}

	urgency := notify.UrgencyOf(e.frame())

	state := ","
	switch {
	case e.is("joined"):
		state = fmt.Sprint("@", testWindow, ",")
	case e.is("listed"):
		state = fmt.Sprint("@", testWindow, ";")
	case e.is("marked"):
		state = fmt.Sprint("@", scope.ID, ";") // the group's origin is 1
	}

	return fmt.Sprintf("-%d %s a%d %d 0 email%s", e.id, e.words[0], urgency, e.id-planner, state)
}

// storedGroup returns a group as it is read from Redis.
func storedGroup(scope DecisionScope, events []testEvent) *inbox.Group {
	item := events[len(events)-1].id
	history := fmt.Sprint("h", item, " . 0")

	var planner, sent string
	var frames []string

	for _, e := range events {
		if e.hasFallback() && (!e.is("planned") || e.id == scope.ID) {
			planner = fmt.Sprint("f", e.id)
		}
		if e.is("sent") {
			sent = fmt.Sprint("1s1 email ", scope.ID, " ", e.id)
		}
		if !e.is("forgotten") {
			history += e.note(scope)
			frames = append(frames, e.frame())
		}
	}

	earlier := frames[:len(frames)-1]
	reply := []string{strings.Join([]string{"o1", history, planner, sent}, "\n"), "0 0 0 1", fmt.Sprint(len(earlier))}
	for _, frame := range earlier {
		reply = append(reply, "e1 "+frame)
	}
	reply = append(reply, frames[len(earlier)], "0", "0", "0", "0", fmt.Sprint(item))

	g := inbox.ParseGroup(reply, scope.ID)
	for _, held := range g.Events {
		e := events[held.ID-1]
		held.Seen = e.is("seen")
		held.Gone = e.is("gone")
		held.Recent = !e.is("old")

		if e.is("acked") {
			held.Devices = []inbox.Holder{{Device: "phone", Acknowledged: true}}
		}
		if e.is("waiting") {
			held.Deliveries = []inbox.Delivery{{Channel: recipients.Email, Outcome: inbox.DeliveryWaiting}}
		}
		if e.is("received") {
			g.Deliveries = []inbox.Delivery{{Channel: recipients.Email, Outcome: inbox.DeliverySent}}
		}
	}

	return g
}

// groupCase returns a group on e-mail, given its testEvents with commas between them. Their ids count from 1. The reader
// wants the kind "daily" once a day.
func groupCase(scope DecisionScope, list string) *Candidate {
	var events []testEvent
	for i, text := range strings.Split(list, ",") {
		events = append(events, testEvent{notify.ID(i + 1), strings.Fields(text)})
	}

	planner := slices.IndexFunc(events, func(e testEvent) bool { return e.is("planned") }) + 1
	scope.ID = cmp.Or(scope.ID, notify.ID(planner), 1)
	scope.Channel = via.Spec{Name: recipients.Email, Personal: true, StoredAddress: true, Scheduled: true, FloodLimited: true, Standalone: true}
	scope.Entry.Unless = notify.FallbackSeen

	c := scope.Grouped(storedGroup(scope, events))

	reader := &Recipient{Choice: &recipients.Choice{}, Retention: 30 * 24 * time.Hour}
	reader.Choice.EmailSchedule = map[string]string{"daily": recipients.Daily}

	for _, it := range c.items { // what FactLoader.Load adds
		e := events[it.Event.ID-1]
		it.Recipient = reader
		it.LeftTopic = e.is("left")
		it.Stored.Quiet = e.is("quiet")

		if e.is("off") {
			it.Stored.TurnedOff = delivery.User
		}
	}

	return c
}
