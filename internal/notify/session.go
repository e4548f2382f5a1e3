package notify

import (
	"encoding/json"
	"fmt"
)

// SessionRequest is the body of POST /sessions and PATCH /sessions/<handle>.
type SessionRequest struct {
	UserID string                     // "" if absent
	Data   map[string]json.RawMessage // nil if absent; values exactly as sent
}

// ParseSessionRequest parses the body of POST /sessions or PATCH /sessions/<handle>. It
// refuses unknown and repeated members. A member that is null counts as absent. An error is a
// *FieldError. The result does not refer to body.
func ParseSessionRequest(body []byte) (SessionRequest, error) {
	var r SessionRequest
	var seen [2]bool
	err := document(body, func(name string, value []byte) (err error) {
		switch name {
		case fieldUserID:
			if !isNull(value) {
				r.UserID, err = ParseUserID(value)
			}
			return once(&seen[0], name, err)
		case fieldData:
			if !isNull(value) {
				r.Data, err = parseData(value)
			}
			return once(&seen[1], name, err)
		}
		return unknownField("", name, fieldUserID, fieldData)
	})
	if err != nil {
		return SessionRequest{}, asFieldError("", err)
	}
	return r, nil
}

const fieldData = "data"

// maxDataFields bounds the fields of data in one request. A session holds fewer, but a request also
// names those that it removes.
const maxDataFields = 1000

func parseData(value []byte) (map[string]json.RawMessage, error) {
	data := make(map[string]json.RawMessage)
	err := members(value, func(name string, v []byte) error {
		if _, twice := data[name]; twice {
			return repeatedField(fieldData, quoteName(name))
		}
		if len(data) == maxDataFields {
			return fmt.Errorf("has more than %d fields", maxDataFields)
		}
		if err := checkNesting(v); err != nil {
			return err
		}
		data[name] = append(json.RawMessage(nil), v...)
		return nil
	})
	if err != nil {
		return nil, asFieldError(fieldData, err)
	}
	return data, nil
}

// ParseUpTo parses the body of POST /inbox/read and /inbox/seen, {"upTo":id}. upTo is
// required. An error is a *FieldError.
func ParseUpTo(body []byte) (ID, error) {
	var upTo ID
	var seen bool
	err := document(body, func(name string, value []byte) (err error) {
		if name != "upTo" {
			return unknownField("", name, "upTo")
		}
		upTo, err = parseJSONID(value)
		return once(&seen, name, err)
	})
	if err == nil && !seen {
		err = &FieldError{Field: "upTo", Problem: "is required"}
	}
	if err != nil {
		return 0, asFieldError("", err)
	}
	return upTo, nil
}

// ParsePresenceRequest parses the body of POST /presence, {"userIds":[…]} with 1 to 1,000
// different users. An error is a *FieldError. The result does not refer to body.
func ParsePresenceRequest(body []byte) (userIDs []string, _ error) {
	var seen bool
	err := document(body, func(name string, value []byte) (err error) {
		if name != fieldUserIDs {
			return unknownField("", name, fieldUserIDs)
		}
		userIDs, err = new(userList).parse(value)
		return once(&seen, name, err)
	})
	if err == nil && !seen {
		err = &FieldError{Field: fieldUserIDs, Problem: "is required"}
	}
	if err != nil {
		return nil, asFieldError("", err)
	}
	return userIDs, nil
}
