package inbox

import (
	"time"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Keys names the Redis keys of a user's log and inbox. They are all in one slot.
type Keys struct{ redisx.Keyspace }

// StateAfterLog is how long a user's state outlives the log.
const StateAfterLog = 30 * 24 * time.Hour

// Log is a stream; entries <id>-0 with f (the complete frame), n (sequence number within
// this user's log), x (Unix ms when its ttl ends; "0" without one, absent if 0.2.0 wrote it). Lives for the retention
// after the last entry.
func (k Keys) Log(userID string) string { return logKey.Of(k.Keyspace, userID) }

// State is a hash; last (newest id), seq (notifications ever stored), read (read up to), seen
// (seen up to), readAt and seenAt (when these last moved, Unix ms), changed (time of the last change
// of a notification, Unix ms, or the newest id if that is later), and references of fallbacks on a
// Redis Cluster (internal/publishing/broker/fallback.go), rebuildAt (rebuild.lua), evictedFrom and evictedUpTo (evict.lua),
// imported (imported.lua), trimmed (trim.lua), unlisted (unlist.lua), trim1 (internal/publishing/broker/length.lua),
// counts1 (counters.lua), sources1 (sources.lua) and BadgeField.
// Outlives the log by StateAfterLog.
func (k Keys) State(userID string) string { return stateKey.Of(k.Keyspace, userID) }

// BadgeField is a field of State that package badges writes. It begins with the highest badge that the user's
// phones may show. A change reads it with the other fields, so a user without it costs no further command.
const BadgeField = "badge1"

// Expiring is a zset id → Unix ms, of the unread entries with a ttl: an
// exact unread count subtracts them. Lives as long as the log.
func (k Keys) Expiring(userID string) string { return expiringKey.Of(k.Keyspace, userID) }

// Flags is a string; which notifications are marked as read, unread or archived, or are gone, 8 bytes
// for each (flags.lua). Lives an hour longer than the log.
func (k Keys) Flags(userID string) string { return flagsKey.Of(k.Keyspace, userID) }

// Changes is a zset; removals, updates, collapse keys and groups, and what else inbox.lua says. Lives as Flags
// does.
func (k Keys) Changes(userID string) string { return changesKey.Of(k.Keyspace, userID) }

// Edits is a hash id → frame, of the notifications that were updated or have an action. Lives as Flags does.
func (k Keys) Edits(userID string) string { return editsKey.Of(k.Keyspace, userID) }

// Acks is a hash device → the last steps in which it has acknowledged notifications (steps.lua). Lives
// for the retention after the last one.
func (k Keys) Acks(userID string) string { return acksKey.Of(k.Keyspace, userID) }

// Ranges is a hash device → the ranges that it has acknowledged with after or hidden (ranges.lua). Release
// 0.2.0 does not read it. Lives as Acks does.
func (k Keys) Ranges(userID string) string { return rangesKey.Of(k.Keyspace, userID) }

// Index is a string; id, labels and expiry of the log's entries (index.go). It is derived from the log, and
// expires with the entries that it had when it was written.
func (k Keys) Index(userID string) string { return indexKey.Of(k.Keyspace, userID) }

// All returns a user's log, then the state, and then the other keys that are erased with them.
func (k Keys) All(userID string) []string {
	keys := []string{k.Log(userID), k.State(userID)}
	for _, f := range keyschema.OfUsers(isBesideLog) {
		if f != stateKey && !f.OwnErase {
			keys = append(keys, f.Of(k.Keyspace, userID))
		}
	}

	return keys
}

// Named returns the key of a user that a script names, such as "flags". It panics if that is not declared.
func (k Keys) Named(userID, name string) string {
	return keyschema.WithSuffix(name).Of(k.Keyspace, userID)
}

// Reads is a hash device → the last steps in which it has marked notifications as read or unread
// (steps.lua). Lives an hour longer than the log.
func (k Keys) Reads(userID string) string { return readsKey.Of(k.Keyspace, userID) }

// Presence is the key of the hash of package presence, which says whether the user is online.
func (k Keys) Presence(userID string) string { return presenceKey.Of(k.Keyspace, userID) }
