package inbox

import (
	"fmt"
	"strings"
	"time"

	"herald/internal/notify"
)

// Limits on what is kept of a user's devices.
const (
	maxDevices   = 32
	maxStepBytes = 400 // of a device's steps, about the last 16 of them
)

// step is one of a device's steps, as steps.lua has written it: it has acknowledged, or read, the
// notifications after from, up to upTo. If both are the same, it has marked that one as unread.
type step struct {
	from, upTo notify.ID
	at         time.Time
}

func (s step) covers(id notify.ID) bool { return s.from < id && id <= s.upTo }

// parseSteps returns the steps in a text, the newest first. The last one may be cut off.
func parseSteps(text string) (steps []step) {
	for {
		one, rest, whole := strings.Cut(text, ";")
		var upTo, n, delay int64
		if _, err := fmt.Sscan(one, &upTo, &n, &delay); err != nil || !whole {
			return steps
		}
		steps = append(steps, step{notify.ID(upTo - n), notify.ID(upTo), time.UnixMilli(upTo + delay)})
		text = rest
	}
}

// acknowledgedUpTo returns the newest notification that a device has acknowledged, 0 for none.
func acknowledgedUpTo(steps string) notify.ID {
	first, _, _ := strings.Cut(steps, " ")
	id, _ := notify.ParseID(first) // ack.lua has written it
	return id
}

// markedUnread returns which device last marked a notification as unread, "" if none is known.
func markedUnread(reads map[string][]step, id notify.ID) (device string, at time.Time) {
	for name, steps := range reads {
		for _, s := range steps {
			if s.from == id && s.upTo == id && s.at.After(at) {
				device, at = name, s.at
			}
		}
	}
	return device, at
}

// reader returns which device has read a notification that is read now: the first one after it was last
// marked as unread. It returns "" if that is no longer known.
func reader(reads map[string][]step, id notify.ID) (device string, at time.Time) {
	_, unread := markedUnread(reads, id)
	for name, steps := range reads {
		for _, s := range steps {
			if s.covers(id) && !s.at.Before(unread) && (device == "" || s.at.Before(at)) {
				device, at = name, s.at
			}
		}
	}
	return device, at
}
