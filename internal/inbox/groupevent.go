package inbox

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"regexp"
	"strconv"
	"strings"
	"time"

	"herald/internal/notify"
)

// GroupEvent is one of the events that a notification group stores. A large group drops most of its older events, and
// keeps only their count. The code calls those dropped events "forgotten".
type GroupEvent struct {
	// Notification holds the group's frame as it was just after this event. Its Read and Archived fields describe the
	// group's inbox item as a whole. Its Deliveries are set only for the group's last event.
	Notification

	ID notify.ID // the ID that the event's publish returned
	// ReceiptID is the ID under which the event's delivery outcomes are stored. For the group's last event, it is the
	// ID of the group's inbox item. For other events, it equals ID.
	ReceiptID notify.ID
	Kind      string
	HasActor  bool // the frame's first actor is this event's actor
	Recent    bool // it is one of the group's last six events
	Gone      bool // it has expired, or was recalled
	Withdrawn bool // it was recalled, but is still included in the group's count

	// Noted is false if an older release wrote the group without an EventNote. The event may then have had any
	// fallback, and the fields below are zero.
	Noted bool
	// Planner is the ID of the group's event under which this event's fallback is queued, because several events can
	// share one entry in the fallback queue. It is 0 if this event has no fallback.
	Planner notify.ID
	Unless  string // the fallback's condition; a channel may have its own (see UnlessVia)
	Urgency notify.Urgency
	// Forgotten counts older events that the group no longer stores, and whose fallbacks were still pending when the
	// group dropped them. They had the same kind and fallback as this event, so this event represents them.
	Forgotten int

	rule     string // see EventNote.Rule
	tally    tally
	channels map[string]channelState
}

// channelState is the progress of an event's fallback on one channel.
type channelState struct {
	window  notify.ID // the digest window that the event has joined, if any
	pending bool
	passed  bool // a message was sent about later events of the group, and did not include this event
}

// Window returns the digest window that the event has joined on a channel, or 0. The value remains after the digest is
// sent.
func (e *GroupEvent) Window(channel string) notify.ID { return e.channels[channel].window }

// Listed reports whether the event has joined a window on a channel, and that window's digest has been sent.
func (e *GroupEvent) Listed(channel string) bool {
	state := e.channels[channel]

	return state.window != 0 && !state.pending
}

// EventNote describes an event's kind and fallback in three short strings, which internal/publishing/broker/group.lua stores with each
// event of a group. owed.lua documents their format.
type EventNote struct{ Kind, Rule, Channels string }

// NoteOf returns the EventNote for a draft. It is zero if the draft is not in a group.
func NoteOf(d *notify.Draft) (note EventNote) {
	if d.Group == nil {
		return note
	}

	note.Kind = shortDigest([]byte(d.Kind))
	if d.Fallback == nil {
		return note
	}

	// Each step of a fallback can have its own "unless" condition, but release 0.10.0 reads only the first condition in
	// Rule, and applies it to all channels. Put the email's condition first, so that such a node never skips an email
	// because of a push notification's condition.
	unless := cmp.Or(d.Fallback.StepVia("email"), d.Fallback).Unless

	var codes []byte
	exceptions := ""

	for step := range d.Fallback.Steps {
		codes = step.AppendCode(codes, d.Urgency)

		for _, channel := range step.Via {
			if step.Unless != unless {
				exceptions += ":" + channel + "." + step.Unless[:1]
			}
		}
	}

	note.Rule = unless[:1] + strconv.Itoa(int(d.Urgency)) + shortDigest(codes) + exceptions
	note.Channels = strings.Join(d.Fallback.Channels(), ",") + ","

	return note
}

// UnlessVia returns the "unless" condition, such as notify.FallbackRead, that cancels the event's fallback on a
// channel.
func (e *GroupEvent) UnlessVia(channel string) string {
	_, letter, _ := strings.Cut(e.rule, ":"+channel+".")
	if letter == "" {
		return e.Unless
	}

	return conditions[letter[0]]
}

// shortDigest returns a short hash, which only has to distinguish the few kinds and fallbacks of one group.
func shortDigest(text []byte) string {
	return strconv.FormatUint(uint64(crc32.ChecksumIEEE(text)), 36)
}

// EventList formats event IDs as the list that the Lua function withState in owed.lua takes. It returns "" if there are
// none.
func EventList(ids []notify.ID) string {
	if len(ids) == 0 {
		return ""
	}

	list := " "
	for _, id := range ids {
		list += idText(id) + " "
	}

	return list
}

var (
	eventPattern = regexp.MustCompile(`([+-])(\d+)([^+-]*)`)
	statePattern = regexp.MustCompile(`([a-z]+)@?(\d*)(\??)([,;])`)

	conditions = map[byte]string{'a': notify.FallbackAcked, 's': notify.FallbackSeen, 'r': notify.FallbackRead, 'n': notify.FallbackNever}
)

// parseEvent parses an event from a match of eventPattern.
func parseEvent(match []string) GroupEvent {
	e := GroupEvent{ID: idIn(match[2]), HasActor: match[1] == "+", Noted: match[3] != ""}
	e.ReceiptID = e.ID

	words := strings.Split(strings.TrimPrefix(match[3], " "), " ")
	if len(words) < 5 {
		return e
	}

	rule := words[1]
	e.rule = rule
	e.Unless = conditions[rule[0]]
	e.Urgency = notify.Urgency(rule[1] - '0')
	e.Planner = e.ID - idIn(words[2])
	e.Forgotten = int(idIn(words[3]))

	e.channels = map[string]channelState{}
	for _, state := range statePattern.FindAllStringSubmatch(words[4], -1) {
		e.channels[state[1]] = channelState{window: idIn(state[2]), passed: state[3] != "", pending: state[4] == ","}
	}

	return e
}

// positions is a snapshot of an inbox: how far it is read and seen, its oldest visible ID, and the current time.
type positions struct{ read, seen, horizon, now notify.ID }

func parsePositions(text string) (p positions) {
	_, _ = fmt.Sscan(text, &p.read, &p.seen, &p.horizon, &p.now) // cannot fail, because groupview.lua wrote it
	return p
}

// setEarlier fills in e, which is any event of a group except the newest. The argument member is the event's record in
// the sorted set Keys.Changes, in the score range sortEarlier. earlier.lua documents the record's format.
func (e *GroupEvent) setEarlier(member string, item *Newest, at positions) {
	_, frame, _ := strings.Cut(member, " ")
	expires := e.setFrame(frame)

	e.Archived = item.Archived
	e.Withdrawn = !strings.HasPrefix(member, "e")
	e.Gone = e.Withdrawn || e.ID < at.horizon || (expires != 0 && expires <= at.now)

	e.TTL = item.TTL
	if left := time.Duration(expires-at.now) * time.Millisecond; left > 0 && (e.TTL == 0 || left < e.TTL) {
		e.TTL = left
	}
}

// tally holds a group frame's counts and actors (see tally.lua).
type tally struct {
	Count      int
	ActorCount int
	Actors     []json.RawMessage
}

// setFrame fills in the event from its frame. It returns when the event expires, in Unix ms, or 0 if it has no ttl.
func (e *GroupEvent) setFrame(frame string) (expires notify.ID) {
	var fields struct {
		Kind      string
		ExpiresAt int64
		Group     tally
	}
	envelope, _, _ := strings.Cut(frame, `,"message":`)
	_ = json.Unmarshal([]byte(envelope+"}"), &fields) // a damaged frame is reported later, by the delivery channel

	e.JSON, e.tally = frame, fields.Group
	e.Kind = fields.Kind

	// Older releases marked a group's first event as having no actor, even if it had one. So for a first event, only
	// the frame's list of actors decides.
	e.HasActor = len(e.tally.Actors) > 0 && (e.HasActor || e.tally.Count == 1)

	return notify.ID(fields.ExpiresAt)
}
