package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"

	"herald/internal/base/input"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// typeNotification is the type of a record that an import reads, but that no export writes.
//
// The record's sentAt becomes the notification's ts, from which the retention counts. sentAt is also used as the ID. If
// that would not be higher than the ID of the user's previous row, the previous ID plus one is used instead.
//
// Imported notifications have "quiet":true, so that clients list them without an alert. Preferences do not filter them.
// Their expiry is not reported as a notification.expired event, but whatever a user does with them is reported as
// usual. A repeated import keeps the read and archived states that users have changed, and does not bring back recalled
// notifications.
const typeNotification = "notification"

// A sentAt outside this range (the years 1973 to 5138) cannot be in milliseconds.
const (
	minUnixMillis = 1e11
	maxUnixMillis = 1e14
)

// parseNotification parses a notification record. The row has no ID yet.
func parseNotification(l *line) *inbox.ImportRow {
	row := &inbox.ImportRow{Draft: takeDraft(l)}
	row.SentAt = take(l, "sentAt", parseSentAt)

	if l.has("read") {
		row.Read = take(l, "read", parseMark)
	}
	if l.has("archived") {
		row.Archived = take(l, "archived", parseMark)
	}

	return row
}

// takeDraft parses the fields that a record shares with a publish request, using the HTTP API's parser.
func takeDraft(l *line) notify.Draft {
	raw := func(value []byte) ([]byte, error) { return value, nil }

	body := fmt.Appendf(nil, `{"userId":%s,"message":%s`, take(l, "userId", raw), take(l, "message", raw))
	for _, name := range []string{"kind", "workspace", "about", "ref"} {
		if l.has(name) {
			body = fmt.Appendf(body, `,"%s":%s`, name, take(l, name, raw))
		}
	}
	if l.err != nil {
		return notify.Draft{}
	}

	request, err := notify.ParseRequest(append(body, '}'))
	l.err = err

	return request.Draft
}

// parseSentAt parses a time, and returns it in Unix ms. A number may be quoted, because some database drivers return a
// bigint as a string.
func parseSentAt(value []byte) (int64, error) {
	var text string
	if err := json.Unmarshal(value, &text); err != nil {
		text = string(value)
	}

	number, err := strconv.ParseFloat(text, 64)
	switch {
	case err != nil || math.IsNaN(number):
		at, err := input.Time(text)
		return at.UnixMilli(), err
	case number < minUnixMillis:
		return 0, errors.New("is too small for Unix milliseconds: if it is in seconds, multiply it by 1000")
	case number > maxUnixMillis:
		return 0, errors.New("is far in the future: a number must be in Unix milliseconds")
	}

	return int64(number), nil
}

// parseMark parses a boolean. It also accepts the 0 and 1 of MySQL and SQLite, and null for an empty column.
func parseMark(value []byte) (bool, error) {
	switch string(value) {
	case "true", "1":
		return true, nil
	case "false", "0", "null":
		return false, nil
	}

	return false, errors.New("must be true or false")
}

func notificationWarnings(record any) []string {
	draft := &record.(*inbox.ImportRow).Draft

	var warnings []string
	if warning := notify.MessageWarning(draft.Message); warning != "" {
		warnings = append(warnings, warning)
	}
	if bytes.HasPrefix(draft.Message, []byte(`"{\"`)) {
		warnings = append(warnings, "message is a string that contains JSON, so the inbox shows it as text")
	}

	return aboutUser(draft.UserID, warnings)
}
