package foreign

import (
	"herald/internal/input"
	"herald/notify"
)

// userAt returns the user's id in a session: a string or an integer at the path, as
// notify.ParseUserID takes it.
func userAt(value []byte, path []string) (userID string, ok bool) {
	userID, err := notify.ParseUserID(input.Field(value, path))
	return userID, err == nil
}
