package foreign

import (
	"encoding/json"

	"herald/internal/base/input"
	"herald/internal/notify"
	"herald/sessions"
)

// userAt returns the user's id in a session: a string or an unsigned 64-bit integer at the path.
func userAt(value []byte, path []string) (userID string, ok bool) {
	userID, err := notify.ParseUserID(input.QuoteDigits(input.Field(value, path)))
	return userID, err == nil
}

// owner says whom a session admits.
type owner struct {
	userID     string
	generation string // of @fastify/session; "" if the session has none
}

// parseSession fails with sessions.ErrNoUser.
func parseSession(value []byte, userPath []string) (owner, error) {
	userID, ok := userAt(value, userPath)
	switch {
	case ok:
		return owner{userID, generationIn(value)}, nil
	case json.Valid(value):
		return owner{}, sessions.ErrNoUser
	}

	return owner{}, sessions.ErrNotJSON
}
