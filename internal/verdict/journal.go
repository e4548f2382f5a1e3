package verdict

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"herald/internal/store/history"
	"herald/notify"
)

// ForOthers is the detail in the receipt of a group's item if a message that was not sent was owed only to its earlier
// events, or if a retry has left the item out. The timeline gives the item no row for it.
const ForOthers = "the message was for earlier events of the group"

// AlsoShown is the line of a journal that says which other events a group's message has shown. ID is the event that has
// headed it, Ref the channel, and Why has the others' ids. A bounce or a webhook's result is recorded only for ID, and
// the timeline applies it to the others. Release 0.8.0 ignores such lines.
const AlsoShown history.What = "also_shown"

// Instead is the Kind of such a line if the event ID has been recalled, and the item with its id shows the one before.
const Instead = "instead"

// AlsoShownLine returns the line for a message that was handed over at a time. ok is false if it needs none.
func (v *Verdict) AlsoShownLine(at time.Time) (_ history.Event, ok bool) {
	var ids []string
	for _, it := range v.Shown {
		if it.Event.ID != v.ID && (it.owed || v.Resend != 0 || it.Event == v.Event) {
			ids = append(ids, strconv.FormatInt(int64(it.Event.ID), 10))
		}
	}

	line := history.Event{At: at, What: AlsoShown, UserID: v.UserID, ID: v.ID, Ref: v.Channel.Name, Why: strings.Join(ids, " ")}
	if v.Event != nil && v.Event.ID != v.ID {
		line.Kind = Instead
	}

	return line, len(ids)+len(v.LeftOut) > 0
}

// Shows reports whether a line of AlsoShown has an event among the others.
func Shows(line history.Event, id notify.ID) bool {
	return slices.Contains(strings.Fields(line.Why), strconv.FormatInt(int64(id), 10))
}
