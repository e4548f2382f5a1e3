package sendpolicy

import (
	"fmt"
	"strconv"
	"strings"

	"herald/internal/delivery/digests"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
)

// ResendMark is a separator in the text of a queue entry. It comes after the encoded fallback settings, and before the
// number in QueueEntry.Resend.
const ResendMark = "@"

// QueueEntry is a fallback that waits in a queue. A fallback is the email, push or other message that is sent if the
// user does not react to a notification in time. Its text is "<code> <reference> <receiver>", and the last two parts
// may be missing.
type QueueEntry struct {
	notify.Fallback
	Urgency   notify.Urgency
	Reference string // identifies the notification (see broker.FallbackID)
	Receiver  string // if set, this is a retry for only this device or browser
	Grouped   bool   // the entry covers this notification and later events of its group
	Series    string // the entry also covers the notifications that replace this one (series.go); optional
	Resend    int64  // tells the resends of a notification apart; 0 if this is not a resend
}

// ParseEntry parses the text of a queue entry. It reports false for any other text in a queue, such as a digest's
// timer.
func ParseEntry(text string) (e QueueEntry, ok bool) {
	code, rest, _ := strings.Cut(text, " ")
	e.Reference, e.Receiver, _ = strings.Cut(rest, " ")

	code, e.Series, _ = strings.Cut(code, via.SeriesMark)
	code, resend, _ := strings.Cut(code, ResendMark)
	e.Resend, _ = strconv.ParseInt(resend, 10, 64) // 0 if the entry is not a resend

	code, e.Grouped = strings.CutSuffix(code, via.GroupMark)
	e.Fallback, e.Urgency, ok = notify.ParseFallbackCode(code)

	return e, ok
}

// Text returns the entry in the form that ParseEntry reads.
func (e QueueEntry) Text() string { return e.Code() + " " + e.Reference + " " + e.Receiver }

// Code returns the first word of Text, which is all that a member of a digest window stores.
func (e QueueEntry) Code() string {
	code := string(e.AppendCode(nil, e.Urgency))
	if e.Grouped {
		code += via.GroupMark
	}
	if e.Resend != 0 {
		code += ResendMark + strconv.FormatInt(e.Resend, 10)
	}
	if e.Series != "" {
		code += via.SeriesMark + e.Series
	}

	return code
}

const timerMark = "digest "

// TimerText returns the text of the queue entry that closes a digest window. The format must never change: the queue
// detects a repeated timer by its text, so nodes with different formats would start two timers.
func TimerText(w digests.Window) string {
	return fmt.Sprint(timerMark, w.Channel, " ", int64(w.ID))
}

// ParseTimer returns the digest window that a queue entry from TimerText closes. It reports false for any other entry.
func ParseTimer(e delayed.Entry) (w digests.Window, ok bool) {
	rest, ok := strings.CutPrefix(e.Text, timerMark)
	if !ok {
		return w, false
	}

	channel, number, _ := strings.Cut(rest, " ")
	id, err := notify.ParseID(number)

	return digests.Window{UserID: e.UserID, Channel: channel, ID: id}, err == nil
}
