package topics

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"herald/internal/notify"
)

// MaxChange is the most user ids that one request adds and removes.
const MaxChange = 10_000

// Change is the body of POST /topics/<topic>/members. An id may repeat, but is never in both lists.
type Change struct {
	Add, Remove []string
	Recall      bool // those in Remove also lose their copies of the topic's broadcasts
}

// ParseChange reads a Change from JSON. Its error is a *notify.FieldError.
func ParseChange(body []byte) (c Change, _ error) {
	lists, seen := map[string]*[]string{"add": &c.Add, "remove": &c.Remove}, map[string]bool{}
	err := notify.Members(body, func(name string, value []byte) (err error) {
		switch {
		case lists[name] == nil && name != "recall":
			return &notify.FieldError{Field: fmt.Sprintf("%.64q", name), Problem: "is not a known field: use add, remove and recall"}
		case seen[name]:
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		}
		if seen[name] = true; name == "recall" {
			if json.Unmarshal(value, &c.Recall) != nil {
				return &notify.FieldError{Field: name, Problem: "must be true or false"}
			}
			return nil
		}
		*lists[name], err = parseIDs(name, value, MaxChange-len(c.Add)-len(c.Remove))
		return err
	})
	var field *notify.FieldError
	switch {
	case errors.As(err, &field):
		return Change{}, err
	case err != nil:
		return Change{}, &notify.FieldError{Problem: err.Error()}
	case c.Recall && !seen["remove"]:
		return Change{}, &notify.FieldError{Field: "recall", Problem: "needs remove"}
	case !seen["add"] && !seen["remove"]:
		return Change{}, &notify.FieldError{Problem: "must have add or remove"}
	}
	return c, c.contradiction()
}

// parseIDs reads a JSON value that is null or an array of at most room user ids.
func parseIDs(field string, value []byte, room int) (ids []string, _ error) {
	d := json.NewDecoder(bytes.NewReader(value))
	switch first, err := d.Token(); {
	case err == nil && first == nil:
		return nil, nil
	case first != json.Delim('['):
		return nil, &notify.FieldError{Field: field, Problem: "must be an array of user ids"}
	}
	for raw := (json.RawMessage{}); d.More(); {
		if len(ids) == room {
			return nil, &notify.FieldError{Field: field, Problem: fmt.Sprintf("has too many ids: add and remove take %d together, so split the request", MaxChange)}
		}
		id, err := "", d.Decode(&raw)
		if err == nil {
			id, err = notify.ParseUserID(raw)
		}
		if err != nil {
			return nil, &notify.FieldError{Field: fmt.Sprintf("%s[%d]", field, len(ids)), Problem: err.Error()}
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// contradiction rejects an id that is in both lists, because either outcome would surprise some callers.
func (c Change) contradiction() error {
	removed := make(map[string]int, len(c.Remove))
	for i, id := range c.Remove {
		removed[id] = i
	}
	for i, id := range c.Add {
		if j, both := removed[id]; both {
			return &notify.FieldError{Field: fmt.Sprintf("remove[%d]", j), Problem: fmt.Sprintf("is also add[%d]: name a user in only one of the lists", i)}
		}
	}
	return nil
}
