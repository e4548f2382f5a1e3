package login

import "herald/sessions"

// listKey: zset; the handles of a user's cached logins, and the member "forgotten", each scored by the
// time it was added (Unix µs). Members and the key expire after listLife. The name has the SHA-256 of
// the user id, because the key outlasts an erasure.
func (c *Checker) listKey(userID string) string {
	return listFamily.Key(c.o.Keys, sessions.Handle(userID))
}
