// Package keyschema declares every key that Herald stores in Redis. Each package declares its own keys in its
// keyschema.go. Erasure, the daily sweep, changes of the retention, exports, a backup's counts and
// docs/reference/redis-keys.md are all derived from the declarations, so a new key needs no other edit. Read
// keyschema.go first.
package keyschema

import (
	"time"

	"herald/internal/redis/redisx"
)

// Family describes a family of keys whose names have the same form, such as "user:{id}:log".
type Family struct {
	// Name is the form of the keys' names. {id}, {shard}, {name} and <word> stand for a part without a colon, and
	// <word…> for any text. A name that begins with "user:{id}:" belongs to a user, is erased with the user, and has no
	// other placeholder.
	Name string
	Type Type
	Ends Expiry
	// Life is a duration whose meaning depends on the field Ends. With AfterTime, it is the longest lifetime of a
	// user's key after a write, or 0 if the lifetime is configurable. With WithLog and WithItem, it is how long the key
	// outlives the user's notification log; the default is an hour. The code that writes a key must set its expiry. If
	// a user's key has no expiry, the daily sweep sets one.
	Life time.Duration
	// Doc describes the content in docs/reference/redis-keys.md.
	Doc string
	// Shows says what GET /users/<id>/export shows of a user's key. It is required for every family that belongs to a
	// user.
	Shows View

	// OwnErase means that Erase skips this key, and the package that owns the key must remove it when the user is
	// erased. Set it if the key lists data in other Cluster slots, which could not be found without the key.
	OwnErase bool
	// Exported includes the keys in `gateway export`. That needs no further code if the key belongs to a user, and is a
	// string, hash, set or sorted set of UTF-8 text. The export uses the key's suffix as the type of its records, so
	// the suffix can never change afterwards. An export has no notifications, so this is rarely useful with WithItem.
	Exported bool
	// Repaired means that the keys say who may be reached or log in, so a restore must not take them back in time.
	// `gateway import --repair` makes them what they were in the replaced data. They cannot be lists or streams.
	Repaired bool
	// Counted makes a backup count the keys of this family, which must belong to users. If the keys are streams, their
	// entries are counted instead. The field's value is the noun that is printed with the count. A backup warns if the
	// count has dropped by half.
	Counted Noun
	// Pending is set if the key is a queue of unsent work, and names the category of that work. A restore reports how
	// many entries each category has, because a gateway would send them once it starts.
	Pending PendingCategory
	// Housekeeping means that any running gateway writes these keys, without being asked to store anything. A server
	// that has only such keys counts as empty.
	Housekeeping bool

	// Set by Declare.
	suffix string // the part after the ID in a user's key
	form   form
}

// Type is a key's data type, as Redis's TYPE command returns it.
type Type string

// The data types.
const (
	String Type = "string"
	Hash   Type = "hash"
	List   Type = "list"
	Set    Type = "set"
	ZSet   Type = "zset"
	Stream Type = "stream"
)

// Expiry says what removes a key, apart from the erasure of its user.
type Expiry int

// The ways in which keys expire.
const (
	// AtErasure keys never expire. They stay until they are erased or deleted.
	AtErasure Expiry = iota + 1
	// WithLog keys describe a user's notification log, and expire with that log. A longer retention extends them.
	WithLog
	// WithItem is like WithLog, but for a hash or sorted set whose fields or members are decimal notification IDs. An
	// entry is removed when its notification is recalled or replaced, or by the first sweep after the notification has
	// left the log.
	WithItem
	// AfterTime keys expire after a fixed time.
	AfterTime
	// WhenEmpty keys hold pending work, and exist until it is done.
	WhenEmpty
	// WithScores keys are sorted sets whose scores are times in Unix ms. Such a key expires at its highest score plus
	// the retention plus Family.Life. A longer retention extends it.
	WithScores
)

// Noun is the singular and the plural name of the counted items.
type Noun struct{ One, Many string }

// PendingCategory is a category of work that waits in Redis. The values are stored beside backups, so they must not
// change.
type PendingCategory string

// The categories of pending work.
const (
	Messages      PendingCategory = "messages" // messages for the channel in the key's hash tag
	Webhooks      PendingCategory = "webhooks"
	Fallbacks     PendingCategory = "fallbacks"
	Schedule      PendingCategory = "schedule"
	Broadcasts    PendingCategory = "broadcasts"
	Announcements PendingCategory = "announcements"
)

// Day is a unit for Family.Life.
const Day = 24 * time.Hour

// Suffix returns the part after the ID in a user's key, or "" if the family does not belong to a user.
func (f *Family) Suffix() string { return f.suffix }

// FollowsLog reports whether the keys expire with the user's log.
func (f *Family) FollowsLog() bool { return f.Ends == WithLog || f.Ends == WithItem }

// Lifetime returns the longest time that a key lives with the given retention, or 0 if that is not declared.
func (f *Family) Lifetime(retention time.Duration) time.Duration {
	if f.FollowsLog() || f.Ends == WithScores {
		return retention + f.Life
	}

	return f.Life
}

// Of returns a user's key in this family.
func (f *Family) Of(keys redisx.Keyspace, userID string) string {
	if f.suffix == "" {
		panic("family: " + f.Name + " belongs to no user")
	}

	return keys.UserKey(userID, f.suffix)
}

// Key returns the key that has the given parts in place of the name's placeholders. It does not escape the parts.
func (f *Family) Key(keys redisx.Keyspace, parts ...string) string {
	return f.form.fill(keys.Prefix, parts)
}
