package pubsub

import (
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"

	"herald/internal/notify"
)

// receiver passes the messages of one connection to its handlers. Owned by its goroutine.
type receiver struct {
	*Bus
	h        Handlers
	patterns []string // those of h, sorted

	alive      atomic.Int64 // ns since Bus.start when the canary was last heard
	steps      int          // of routes.begin that Redis has answered
	hearsSince int64        // what agreement.hears returned when this node was last subscribed; 0: it is not
	byPattern  bool         // the users' pattern is subscribed, so messages to their channels are repetitions

	bound int64  // ids up to it are not ahead of Redis's time, Unix ms
	frame []byte // memory for the frame of another program's message
	id    []byte // memory for a user id that is escaped in its channel's name
	fault fault

	auto      auto // owned by tend
	noPattern bool // Redis rejects the users' pattern; written only while tend does not run
}

// channelMessage handles a message to a channel that is subscribed. Both strings are valid
// until it returns.
func (r *receiver) channelMessage(ch, payload string) {
	if _, ok := r.names.cut(ch); ok {
		if !r.byPattern {
			r.user(ch, payload)
		}
		return
	}
	r.sub.received.Add(1)
	r.sub.control.Add(1)
	if handle := r.h.Channels[ch]; handle != nil {
		handle(strings.Clone(payload))
	}
}

// user handles a message to a channel that the users' pattern matches. Both strings are valid
// until it returns.
func (r *receiver) user(ch, payload string) {
	r.sub.received.Add(1)
	name, ok := r.names.cut(ch)
	if ok && name[0] == canaryMark[0] {
		switch {
		case name[1:] == r.o.Node:
			r.sub.control.Add(1)
			r.canary()
		case strings.HasPrefix(name, ToldMark):
			r.read(ch, payload)
		case strings.HasPrefix(name, liveMark):
			r.resource(name[len(liveMark):], payload)
		case strings.HasPrefix(name, QuietMark):
			if userID, valid := r.readUserID(name[len(QuietMark):]); valid && r.h.Quiet {
				r.message(userID, payload)
			}
		default:
			r.sub.canaries.Add(1)
		}
		return
	}
	userID, valid := r.readUserID(name)
	if !ok || !valid {
		r.drop("channel names no user", ch)
		return
	}
	r.message(userID, payload)
}

// read handles the read frame of a user, whose id is in front of it.
func (r *receiver) read(ch, payload string) {
	name, frame, _ := strings.Cut(payload, " ")
	userID, valid := r.readUserID(name)
	if !valid {
		r.drop("not a frame", ch)
		return
	}
	r.readFrame(userID, frame, ch)
}

func (r *receiver) readFrame(userID, frame, ch string) {
	event := notify.EventOf(frame)
	invalid := notify.Members(bytesOf(frame), func(string, []byte) error { return nil }) // CheckJSON has no room for the deepest message
	if event == "" || invalid != nil {
		r.drop("not a frame", ch)
		return
	}
	r.h.Deliver(userID, notify.Frame{Event: strings.Clone(event), JSON: frame})
}

// message passes our own frames on unchanged. It wraps JSON that another program published
// on a user's channel in an ephemeral frame.
func (r *receiver) message(userID, payload string) {
	if id, prev, ok := notify.ParseStored(payload); ok {
		if r.h.Suspect != nil && r.ahead(id) {
			r.h.Suspect(userID, id)
			return
		}
		r.h.Deliver(userID, notify.Frame{Event: "notification", ID: id, Prev: prev, JSON: payload})
		return
	}
	if notify.IsEphemeral(payload) {
		r.h.Deliver(userID, notify.Frame{Event: "notification", JSON: payload})
		return
	}
	if len(payload) > notify.MaxMessageBytes {
		r.Drop(userID, "message of "+strconv.Itoa(len(payload))+" bytes")
		return
	}
	raw := bytesOf(payload)
	if err := notify.CheckJSON(raw); err != nil {
		r.Drop(userID, "message "+err.Error())
		return
	}
	r.sub.foreign.Add(1)
	r.frame = notify.AppendEphemeral(r.frame[:0], &notify.Draft{Message: raw}, time.Now().UnixMilli())
	r.h.Deliver(userID, notify.Frame{Event: "notification", JSON: view(r.frame)})
}

// aheadOfTime is how far an id may be ahead of the estimate of Redis's time. The estimate is
// early, by about the length of a call.
const aheadOfTime = 250 * time.Millisecond

// ahead reports whether an id is ahead of Redis's time. Another program may have made it up;
// it is real only if the user gets more than a notification a millisecond, or Redis's clock
// was set back.
func (r *receiver) ahead(id notify.ID) bool {
	if int64(id) <= r.bound {
		return false
	}
	now, _ := r.Clock().At(time.Now().Add(aheadOfTime)) // while no time is known, every id is ahead
	r.bound = now
	return int64(id) > now
}

// Drop counts and logs a message for a user that is not delivered.
func (b *Bus) Drop(userID, why string) { b.drop(why, b.channel(userID)) }

// drop counts a message that cannot be delivered, and logs at most one a second.
func (b *Bus) drop(why, ch string) {
	b.sub.malformed.Add(1)
	if b.sub.warnings.Allow() {
		b.o.Log.Warn("dropped a published message", "why", why, "channel", strconv.QuoteToASCII(clip(ch, 160)))
	}
}

func clip(s string, n int) string {
	if len(s) > n {
		return s[:n]
	}
	return s
}

// bytesOf returns the bytes of s without a copy; they must not be changed.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// view returns b as a string without a copy; b must not change while it is used.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
