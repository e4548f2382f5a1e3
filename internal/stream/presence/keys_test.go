package presence

import "herald/internal/redis/redisx"

// presenceKey is the key of a Tracker without a prefix.
func presenceKey(userID string) string { return redisx.UserKey(userID, "presence") }
