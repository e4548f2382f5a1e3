package broker

import "herald/internal/redis/redisx"

// channelPattern matches the users' channels without a prefix, on database 0.
const channelPattern = "user:*:events"

func expiringKey(userID string) string { return redisx.UserKey(userID, "expiring") }
func channel(userID string) string     { return "user:" + redisx.Escape(userID) + ":events" }
