package sendpolicy

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// ForEarlierEvents is the Detail of a delivery record that is stored on a group's newest event, but is not about that
// event. There are two cases. Either an unsent message was only for earlier events, or the retry of a message left the
// newest event out. The newest event's timeline hides such records.
const ForEarlierEvents = "the message was for earlier events of the group"

// AlsoShown is a type of line (record) in a user's history. A group's message leads with one event, and an AlsoShown
// line lists the other events that the message showed. The line's field ID is the leading event, its field Ref is the
// channel, and its field Why holds the other events' IDs. A bounce or a webhook's result is recorded only for the
// leading event, and the timeline uses this line to apply that result to the other events.
const AlsoShown history.What = "also_shown"

// KindRecalledHead is the Kind of an AlsoShown line if the group's newest event was recalled before the message was
// sent. The group's inbox item keeps the recalled event's ID, so the line has that ID too, although the message led
// with an earlier event.
const KindRecalledHead = "instead"

// AlsoShownLine returns the AlsoShown line for a message that was handed to its channel at the given time. ok is false
// if the message needs no line.
func (v *Verdict) AlsoShownLine(at time.Time) (_ history.Event, ok bool) {
	var ids []string
	for _, it := range v.Shown {
		if it.Event.ID != v.ID && (it.pending || v.Resend != 0 || it.Event == v.Event) {
			ids = append(ids, strconv.FormatInt(int64(it.Event.ID), 10))
		}
	}

	line := history.Event{At: at, What: AlsoShown, UserID: v.UserID, ID: v.ID, Ref: v.Channel.Name, Why: strings.Join(ids, " ")}
	if v.Event != nil && v.Event.ID != v.ID {
		line.Kind = KindRecalledHead
	}

	return line, len(ids)+len(v.LeftOut) > 0
}

// LineIncludes reports whether an AlsoShown line lists the event id.
func LineIncludes(line history.Event, id notify.ID) bool {
	return slices.Contains(strings.Fields(line.Why), strconv.FormatInt(int64(id), 10))
}
