package bounce

import (
	"encoding/json"
	"errors"
	"strings"

	"herald/internal/notify"
)

// ParseNeutral parses an event in Herald's own format, into which a backend can translate any provider's events. Its
// errors are of type *notify.FieldError.
func ParseNeutral(body []byte) (Report, error) {
	var event Event
	unread := map[string]any{"email": &event.Email, "type": &event.Type, "detail": &event.Detail}

	err := notify.Members(body, func(name string, value []byte) error {
		target, known := unread[name]
		if !known {
			shown := strings.ToValidUTF8(name[:min(len(name), 64)], "")
			return &notify.FieldError{Field: shown, Problem: "is not a known field: an event has email, type and detail"}
		}
		if target == nil {
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		}

		unread[name] = nil
		if json.Unmarshal(value, target) != nil {
			return &notify.FieldError{Field: name, Problem: "must be a string"}
		}

		return nil
	})
	if field, ok := errors.AsType[*notify.FieldError](err); ok {
		return Report{}, field
	}
	if err != nil {
		return Report{}, &notify.FieldError{Problem: "must be a JSON object"}
	}
	if event.Type != Bounce && event.Type != Complaint {
		return Report{}, &notify.FieldError{Field: "type", Problem: `must be "bounce" or "complaint"`}
	}

	var report Report
	report.add(event)
	if len(report.Events) == 0 {
		return report, &notify.FieldError{Field: "email", Problem: "must be one address of at most 254 bytes, such as ana@example.com"}
	}

	return report, nil
}
