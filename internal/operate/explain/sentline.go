package explain

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// Most lines of a user's journal say that a message was sent, so those lines are stored in a short form. Its
// tab-separated fields are: "1"; the time in Unix ms; that time minus the notification's ID, in base 36; the channel;
// the address's fingerprint; and the browser or phone. Release 0.6.0 cannot parse the short form, but still deletes
// such a line when it is too old. That release reads the outcome from the notification's delivery receipt instead.
const sentLineFields = 6

// sentLine returns the short journal line for an Outcome whose Detail holds the address's fingerprint and the receiver,
// separated by a tab. Package fallback writes that form only for a sent message that is not a resend, and has no detail
// and no particular browser or phone. For any other event, ok is false.
func sentLine(e history.Event) (line string, ok bool) {
	if e.What != history.Outcome || !strings.Contains(e.Detail, "\t") { // a JSON Detail has no literal tabs
		return "", false
	}

	at := e.At.UnixMilli()
	delay := strconv.FormatInt(at-int64(e.ID), 36)

	return fmt.Sprintf("1\t%d\t%s\t%s\t%s", at, delay, e.Ref, e.Detail), true
}

// parseSentLine parses the fields of a line that sentLine has written. The returned event's Detail is an inbox.Record
// in JSON.
func parseSentLine(fields []string) history.Event {
	at, _ := strconv.ParseInt(fields[1], 10, 64) // cannot fail, because sentLine has written both numbers
	delay, _ := strconv.ParseInt(fields[2], 36, 64)

	sent := inbox.Delivery{Subscription: fields[5], Outcome: inbox.DeliverySent, At: at}
	detail, _ := json.Marshal(inbox.Record{Delivery: sent, Address: fields[4]}) // strings and numbers always encode

	return history.Event{
		At: time.UnixMilli(at), What: history.Outcome, Why: string(sent.Outcome), ID: notify.ID(at - delay), Ref: fields[3], Detail: string(detail),
	}
}
