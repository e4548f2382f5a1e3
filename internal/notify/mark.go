package notify

import (
	"errors"
	"fmt"
)

// MarkRequest is the body of POST /inbox/state: which notifications to mark, and how.
type MarkRequest struct {
	IDs            []ID  // 1 to MaxMarked
	Read, Archived *bool // nil: as it is; at least one is set
}

const (
	fieldIDs      = "ids"
	fieldRead     = "read"
	fieldArchived = "archived"
)

// ParseMarkRequest parses the body of POST /inbox/state, {"ids":[…],"read":…,"archived":…}. A
// member that is null counts as absent. An error is a *FieldError.
func ParseMarkRequest(body []byte) (MarkRequest, error) {
	var r MarkRequest
	var seen [3]bool
	err := document(body, func(name string, value []byte) (err error) {
		if isNull(value) {
			return nil
		}
		switch name {
		case fieldIDs:
			r.IDs, err = parseIDs(value)
			return once(&seen[0], name, err)
		case "id": // as in a client's frame
			var id ID
			id, err = parseJSONID(value)
			r.IDs = []ID{id}
			return once(&seen[0], name, err)
		case fieldRead:
			r.Read, err = parseFlag(value)
			return once(&seen[1], name, err)
		case fieldArchived:
			r.Archived, err = parseFlag(value)
			return once(&seen[2], name, err)
		}
		return unknownField("", name, fieldIDs, fieldRead, fieldArchived)
	})
	switch {
	case err != nil:
	case r.IDs == nil:
		err = &FieldError{Field: fieldIDs, Problem: "is required"}
	default:
		err = r.check()
	}
	if err != nil {
		return MarkRequest{}, asFieldError("", err)
	}
	return r, nil
}

func (r *MarkRequest) check() error {
	if r.Read == nil && r.Archived == nil {
		return &FieldError{Field: fieldRead, Problem: "or archived is required"}
	}
	return nil
}

func parseIDs(value []byte) (ids []ID, _ error) {
	errCount := fmt.Errorf("must be an array of 1 to %d ids", MaxMarked)
	err := elements(value, func(i int, v []byte) error {
		if i >= MaxMarked {
			return adviseSplit(errCount, MaxMarked)
		}
		id, err := parseJSONID(v)
		if err != nil {
			return asFieldError(fmt.Sprintf("%s[%d]", fieldIDs, i), err)
		}
		ids = append(ids, id)
		return nil
	})
	if err == nil && len(ids) == 0 || errors.Is(err, errArray) {
		err = errCount
	}
	return ids, err
}

func parseFlag(value []byte) (*bool, error) {
	if s := string(value); s != "true" && s != "false" {
		return nil, errors.New("must be true or false")
	}
	flag := value[0] == 't'
	return &flag, nil
}
