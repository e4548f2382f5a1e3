package api

import (
	"strconv"

	"herald/internal/notify"
)

// The sizes of a page of notifications.
const (
	defaultPage = 50
	MaxPage     = 100
)

// PageLimit parses the values of ?limit=, the size of a page of notifications.
func PageLimit(v []string) (int, error) {
	if len(v) == 0 {
		return defaultPage, nil
	}
	limit, err := strconv.Atoi(v[0])
	if err != nil || limit < 1 || limit > MaxPage {
		return 0, &notify.FieldError{Field: "limit", Problem: "must be a number from 1 to 100"}
	}
	return limit, nil
}
