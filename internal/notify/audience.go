package notify

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
)

// Audience is who gets a broadcast: the members of some topics, or everyone.
type Audience struct {
	Topics   []string `json:"topics,omitempty"` // sorted, no two the same
	Except   []string `json:"except,omitempty"` // user ids, likewise
	Everyone bool     `json:"everyone,omitempty"`
}

// Excludes reports whether the publisher has left a user out.
func (a *Audience) Excludes(userID string) bool {
	_, found := slices.BinarySearch(a.Except, userID)
	return found
}

// conflict returns an error for the field that makes the request a broadcast.
func (a *Audience) conflict(problem string) error {
	if a.Everyone {
		return &FieldError{Field: fieldEveryone, Problem: problem}
	}
	return &FieldError{Field: fieldTopics, Problem: problem}
}

func (r *Request) audience() *Audience {
	if r.Audience == nil {
		r.Audience = new(Audience)
	}
	return r.Audience
}

func parseTopics(r *parser, value []byte) (err error) {
	r.audience().Topics, err = parseNames(fieldTopics, value, 1, MaxTopics)
	return err
}

func parseExcept(r *parser, value []byte) (err error) {
	r.audience().Except, err = parseNames(fieldExcept, value, 0, MaxRecipients)
	return err
}

func parseEveryone(r *parser, value []byte) error {
	flag, err := parseFlag(value)
	if err == nil && *flag {
		r.audience().Everyone = true
	}
	return err
}

// parseNames reads an array of names that follow the rules of user ids, and returns each once, sorted.
func parseNames(field string, value []byte, least, most int) (ids []string, _ error) {
	errCount := fmt.Errorf("must be an array of %d to %d ids", least, most)
	err := elements(value, func(i int, v []byte) error {
		if i >= most {
			return errCount
		}
		id, err := ParseUserID(v)
		if err != nil {
			return asFieldError(field+"["+strconv.Itoa(i)+"]", err)
		}
		ids = append(ids, id)
		return nil
	})
	if err == nil && len(ids) < least || errors.Is(err, errArray) {
		err = errCount
	}
	slices.Sort(ids)
	return slices.Compact(ids), err
}

// completeAudience checks the fields of a broadcast against the others.
func (r *Request) completeAudience() error {
	switch a := r.Audience; {
	case a == nil:
		return nil
	case a.Topics == nil && !a.Everyone:
		return &FieldError{Field: fieldExcept, Problem: "needs topics or everyone"}
	case a.Topics != nil && a.Everyone:
		return a.conflict("cannot be combined with topics")
	case r.Many:
		return a.conflict("cannot be combined with userIds")
	case r.UserID != "":
		return a.conflict("cannot be combined with userId")
	case a.Everyone && r.Fallback != nil:
		return &FieldError{Field: fieldFallback, Problem: "cannot be combined with everyone: offline users are not known"}
	case a.Everyone && r.Workspace != "":
		return &FieldError{Field: fieldWorkspace, Problem: "cannot be combined with everyone: use a topic for the workspace"}
	case a.Everyone && r.About != "":
		return &FieldError{Field: fieldAbout, Problem: "cannot be combined with everyone: use a topic for the resource's watchers"}
	}
	return nil
}
