package verdict

import (
	"fmt"
	"strconv"
	"strings"

	"herald/internal/message/via"
	"herald/internal/queue/delayed"
	"herald/internal/store/digests"
	"herald/notify"
)

// ResendMark separates an entry's code from the number of its resend.
const ResendMark = "@"

// Entry is a fallback in a queue: "<code> <reference> <receiver>", of which the last two may be missing.
type Entry struct {
	notify.Fallback
	Urgency   notify.Urgency
	Reference string // which notification it is (broker.FallbackID)
	Receiver  string // the only one that has not got it yet
	Grouped   bool   // it is about the events of a group that this notification has planned
	Resend    int64  // see delivery.Message.Resend
}

// ParseEntry reports false for any other text in a queue, such as a timer.
func ParseEntry(text string) (e Entry, ok bool) {
	code, rest, _ := strings.Cut(text, " ")
	e.Reference, e.Receiver, _ = strings.Cut(rest, " ")

	code, resend, _ := strings.Cut(code, ResendMark)
	e.Resend, _ = strconv.ParseInt(resend, 10, 64) // 0 without one

	code, e.Grouped = strings.CutSuffix(code, via.GroupMark)
	e.Fallback, e.Urgency, ok = notify.ParseFallbackCode(code)

	return e, ok
}

// Text returns what ParseEntry reads.
func (e Entry) Text() string {
	code := string(e.AppendCode(nil, e.Urgency))
	if e.Grouped {
		code += via.GroupMark
	}
	if e.Resend != 0 {
		code += ResendMark + strconv.FormatInt(e.Resend, 10)
	}

	return code + " " + e.Reference + " " + e.Receiver
}

const timerMark = "digest "

// TimerText returns the entry that closes a window. It never changes, because a member that added the timer again would
// start a second one.
func TimerText(w digests.Window) string {
	return fmt.Sprint(timerMark, w.Channel, " ", int64(w.ID))
}

// ParseTimer reads what TimerText has written.
func ParseTimer(e delayed.Entry) (w digests.Window, ok bool) {
	rest, ok := strings.CutPrefix(e.Text, timerMark)
	if !ok {
		return w, false
	}

	channel, number, _ := strings.Cut(rest, " ")
	id, err := notify.ParseID(number)

	return digests.Window{UserID: e.UserID, Channel: channel, ID: id}, err == nil
}
