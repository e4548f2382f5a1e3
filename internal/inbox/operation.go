package inbox

import (
	"strconv"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// operation is what a script does for one user. A script reads the fields that its directives name
// (redisx.Lua), and describes them. To pass something new, name it there, and add a field and a case here.
type operation struct {
	b      *Boxes
	userID string

	device               string
	id, from, upTo       notify.ID
	had, since           notify.ID
	after                notify.ID
	hidden, delivered    bool
	marks                notify.MarkRequest
	onlyCounts           bool
	withCounts           bool
	onlyEvent, isCopy    bool
	wholeGroup           bool
	withTraces           bool
	revision, room       int
	message, action      string
	deliveries, encoded  string
	channel, step, value string
	flow, series         string
	planner, window      notify.ID
	ended, passed        []notify.ID
	outbox               Events // that has the key for the events below
	readEvent            string
	actionEvent          string
	expiryEvent          string

	// Set for each attempt of a change.
	deadline int64
	sharded  bool
	noHurry  bool // Change.NoHurry

	// Of a batch.
	until time.Time // when its caller stops waiting
	reply string
	err   error
}

// Value implements redisx.Named.
func (op *operation) Value(name string) string {
	switch name {
	// Keys that are not simply the user's key of that name.
	case "presence":
		if !op.sharded {
			return ""
		}
		return op.b.keys.Presence(op.userID)
	case "outbox":
		if op.outbox == nil { // it is not used, and only needs the right slot
			return op.b.keys.Log(op.userID)
		}
		return op.outbox.Key(op.userID)

	// Fields.
	case "user":
		return redisx.Escape(op.userID)
	case "deadline":
		return strconv.FormatInt(op.deadline, 10)
	case "sharded":
		return redisx.Flag(op.sharded)
	case "device":
		return op.device
	case "id":
		return idText(op.id)
	case "from":
		return idText(op.from)
	case "upTo":
		return idText(op.upTo)
	case "had":
		return idText(op.had)
	case "since":
		return idText(op.since)
	case "after":
		if op.after == 0 {
			return ""
		}
		return idText(op.after)
	case "hidden":
		return redisx.Flag(op.hidden)
	case "unchecked":
		return redisx.Flag(!op.delivered)
	case "ids":
		return string(idList(op.marks.IDs))
	case "read":
		return choiceText(op.marks.Read)
	case "archived":
		return choiceText(op.marks.Archived)
	case "onlyCounts":
		return redisx.Flag(op.onlyCounts)
	case "withCounts":
		return redisx.Flag(op.withCounts)
	case "onlyEvent":
		return redisx.Flag(op.onlyEvent)
	case "isCopy":
		return redisx.Flag(op.isCopy)
	case "wholeGroup":
		return redisx.Flag(op.wholeGroup)
	case "withTraces":
		return redisx.Flag(op.withTraces)
	case "room":
		return strconv.Itoa(op.room)
	case "revision":
		return strconv.Itoa(op.revision)
	case "message":
		return op.message
	case "action":
		return op.action
	case "deliveries":
		return op.deliveries
	case "encoded":
		return op.encoded
	case "channel":
		return op.channel
	case "step":
		return op.step
	case "value":
		return op.value
	case "flow":
		return op.flow
	case "series":
		return op.series
	case "planner":
		return idText(op.planner)
	case "window":
		return idText(op.window)
	case "ended":
		return EventList(op.ended)
	case "passed":
		return EventList(op.passed)
	case "readEvent":
		return op.readEvent
	case "actionEvent":
		return op.actionEvent
	case "expiryEvent":
		return op.expiryEvent
	}

	return op.b.keys.Named(op.userID, name)
}

func idText(id notify.ID) string { return strconv.FormatInt(int64(id), 10) }

func choiceText(choice *bool) string {
	if choice == nil {
		return ""
	}
	return strconv.FormatBool(*choice)
}
