package bounces

import (
	"fmt"
	"strings"

	"herald/internal/redis/keyschema"
)

// noteEvents maps the prefix of each note about a user's email (see notes.go) to the event name in the user's data
// export. The notes that hold only hashes are not listed, and so are not exported.
var noteEvents = map[string]string{
	mailNote: "sent", failedNote: "bounced", deadNote: "bounce blamed the address", unclearNote: "bounce was inconclusive",
	spamNote: "reported as spam", liftedNote: "suppression lifted", complaintNote: "unsubscribed by a complaint",
}

func showNote(e keyschema.Entry) (any, error) {
	kind, rest, hasMail := strings.Cut(e.Name, " ")
	if hasMail {
		kind += " "
	}
	if noteEvents[kind] == "" {
		return nil, nil
	}

	item := keyschema.Item{"event": noteEvents[kind], "at": keyschema.Time(int64(e.Score))}

	var m mail
	if _, err := fmt.Sscanf(rest, mailFormat, &m.address, &m.id, &m.at); err == nil && m.at != 0 {
		item["notification"] = m.id
		item["sentAt"] = keyschema.Time(m.at)
	}

	return item, nil
}

func showSummary(e keyschema.Entry) (any, error) {
	event, at := "last email to an address", int64(e.Score)

	switch e.Name {
	case complaintNote:
		event = "last complaint"
	case firstMailNote:
		event = "first email"
		at -= neverTrimmed.Milliseconds()
	}

	return keyschema.Item{"event": event, "at": keyschema.Time(at)}, nil
}

func showStrike(e keyschema.Entry) (any, error) {
	var s strike
	_, err := fmt.Sscanf(e.Value, strikeFormat, &s.address, &s.sentAt, &s.id)

	return keyschema.Item{"event": "a second bounce will suppress the address", "sentAt": keyschema.Time(s.sentAt)}, err
}
