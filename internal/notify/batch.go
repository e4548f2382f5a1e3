package notify

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"herald/internal/base/input"
)

// BatchItem is one notification of a batch, or why it is refused.
type BatchItem struct {
	Request
	Err error // a *FieldError; the others of the batch are not affected
}

// ParseBatch reads the body of POST /notify/batch. An error means that the
// whole batch is refused; an item's own mistake is in its Err. It stops at the first item with
// which the good ones are for more than MaxRecipients users.
func ParseBatch(body []byte) ([]BatchItem, error) {
	list, err := batchList(body)
	if err != nil {
		return nil, err
	}
	errCount := fmt.Errorf("must contain 1 to %d notifications", MaxRecipients)
	var items []BatchItem
	var p parser
	recipients := 0
	err = elements(list, func(i int, value []byte) error {
		if i >= MaxRecipients {
			return adviseSplit(errCount, MaxRecipients)
		}
		r, err := p.parse(value)
		if r.Audience != nil {
			r, err = Request{}, r.Audience.conflict("is only supported by POST /notify")
		}
		if err != nil {
			err = inside(itemName(i), err)
		}
		if recipients += len(r.Users); recipients > MaxRecipients {
			return errors.New(input.TooManyUsers(MaxRecipients))
		}
		if r.Many {
			r.Users = slices.Clone(r.Users)
		}
		items = append(items, BatchItem{Request: r, Err: err})
		return nil
	})
	if err == nil && len(items) == 0 {
		err = errCount
	}
	if err != nil {
		return nil, asFieldError(fieldItems, err)
	}
	return items, nil
}

// batchList returns the value of a batch's only field.
func batchList(body []byte) (list []byte, _ error) {
	err := document(body, func(name string, value []byte) error {
		if name != fieldItems {
			return unknownField("", name, fieldItems)
		}
		if list != nil {
			return repeatedField("", name)
		}
		list = value
		return nil
	})
	if mistake, ok := errors.AsType[*syntaxError](err); ok {
		if i, ok := itemAt(body[:mistake.offset]); ok {
			return nil, asFieldError(itemName(i), err)
		}
	}
	if err != nil {
		return nil, asFieldError("", err)
	}
	if list == nil {
		return nil, &FieldError{Field: fieldItems, Problem: "is required"}
	}
	return list, nil
}

func itemName(i int) string { return fieldItems + "[" + strconv.Itoa(i) + "]" }
