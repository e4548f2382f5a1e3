package notify

import "fmt"

const (
	fieldAction = "action"

	// maxAction is the longest id of an action, in bytes.
	maxAction = 128
)

// ParseAction parses the body of POST /inbox/action, {"id":…,"action":"accept"}. A field that is null
// counts as absent. An error is a *FieldError.
func ParseAction(body []byte) (id ID, action string, _ error) {
	var seen [2]bool
	err := document(body, func(name string, value []byte) (err error) {
		if isNull(value) {
			return nil
		}
		switch name {
		case "id":
			id, err = parseJSONID(value)
			return once(&seen[0], name, err)
		case fieldAction:
			if action, err = decodeString(value); err == nil && (action == "" || len(action) > maxAction) {
				err = fmt.Errorf("must have 1 to %d bytes", maxAction)
			}
			return once(&seen[1], name, err)
		}
		return unknownField("", name, "id", fieldAction)
	})
	switch {
	case err != nil:
		return 0, "", asFieldError("", err)
	case !seen[0]:
		return 0, "", &FieldError{Field: "id", Problem: "is required"}
	case !seen[1]:
		return 0, "", &FieldError{Field: fieldAction, Problem: "is required"}
	}
	return id, action, nil
}
