// Package topics stores who is a member of which topic.
package topics

import (
	"strings"
	"time"

	"herald/internal/redis/redisx"
)

// Keys names the Redis keys of memberships. A topic's and a user's are in different slots of a Redis Cluster.
type Keys struct{ redisx.Keyspace }

// Members is a zset of a topic's user ids, unescaped, all with score 0, so that they are in the order of
// their bytes. It alone decides who is a member, and never expires.
func (k Keys) Members(topic string) string {
	return MembersFamily.Key(k.Keyspace, redisx.Escape(topic))
}

// Topics is a zset of a user's topics, in the same form: all of which the user is a member, and after a
// failure perhaps others. It never expires. A broadcast leaves out a user who has neither this key nor Former.
func (k Keys) Topics(userID string) string { return topicsFamily.Of(k.Keyspace, userID) }

// Former is a zset of the deleted topics whose snapshots may have a user, scored with the time when those expire
// (Unix ms). It lives as long as the last of them.
func (k Keys) Former(userID string) string { return formerFamily.Of(k.Keyspace, userID) }

func (k Keys) indexes(userID string) []string { return []string{k.Topics(userID), k.Former(userID)} }

// Deletions is a zset of the records of a topic's deletions (deletion.go), scored with their times. It lives as long as
// the last of them.
func (k Keys) Deletions(topic string) string {
	return deletionsFamily.Key(k.Keyspace, redisx.Escape(topic))
}

// Snapshot is what Members was at a deletion, without the users who have been removed since. It expires.
func (k Keys) Snapshot(topic string, d Deletion) string {
	return snapshotFamily.Key(k.Keyspace, redisx.Escape(topic), d.id)
}

// Leaving is a zset of the former members whose Topics a deletion has yet to update, so that its retry
// finds them. It lives for leavingLife after the last write.
func (k Keys) Leaving(topic string) string {
	return leavingFamily.Key(k.Keyspace, redisx.Escape(topic))
}

// leavingLife limits how long a deletion that is never retried keeps user ids.
const leavingLife = 7 * 24 * time.Hour

// CutMembers returns the topic in a key that Members made. ok is false for any other key.
func (k Keys) CutMembers(key string) (topic string, ok bool) {
	topic, ok = redisx.Unescape(strings.TrimSuffix(strings.TrimPrefix(key, k.Key("topic:{")), "}:members"))
	return topic, ok && k.Members(topic) == key
}

// After returns the lower bound of a ZRANGEBYLEX for the names after one, or for all after "". It is
// inclusive, because the embedded Redis takes "(-" and "(+" for the ends of the set.
func After(name string) string { return "[" + name + "\x00" }
