package broadcast

import (
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// The Redis keys and the channel of this package. All but the users' own and those of place.go are in one slot, the
// common one, so that a script can order jobs across topics.

// tag is the hash tag of that slot. It is also a valid user id, whose slot is the same.
const tag = "jobs"

// Slot is the slot of a Redis Cluster in which broadcasts are accepted and changed.
func Slot() redisx.SlotRange { return redisx.UserSlot(tag) }

// jobKey returns a key in the common slot.
func (b *Broadcasts) jobKey(id string) string { return jobFamily.Key(b.o.Keys, id) }

// badgesKey: zset; the users whose badges may count an announcement (badges.go), all with score 0. Lives until the
// announcement ends or is recalled.
func (b *Broadcasts) badgesKey(id string) string { return b.jobKey(id) + ":badges1" }

// dueKey: zset; id → when a node may claim the job, Unix ms. For a claimed job that is the end of its lease.
// A job that waits for others is absent. Exists while it has ids.
func (b *Broadcasts) dueKey() string { return b.jobKey("due") }

// openKey: zset; id → the job's place in the order of all, or 0 while it is scheduled. Exists while there
// are unfinished jobs.
func (b *Broadcasts) openKey() string { return b.jobKey("open") }

// linesKey: zset; "<topic>\n<place> <id>" for each topic of each job that has members left to visit, all with
// score 0. A job runs when it is first for all its topics. Exists while there are such jobs.
func (b *Broadcasts) linesKey() string { return b.jobKey("lines") }

// liveKey: zset; id of a broadcast to everyone → when it ends, Unix ms. It has scheduled ones too, and lives
// until the last one ends.
func (b *Broadcasts) liveKey() string { return b.jobKey("live") }

// exceptingKey: zset; id of a broadcast whose record has an except → when that record has expired, Unix ms,
// unless its job is late. Lives until the last of these times.
func (b *Broadcasts) exceptingKey() string { return b.jobKey("excepting") }

// finishedKey: zset; the ids of the newest maxFinished finished broadcasts, all with score 0, so that they sort by
// the time of their acceptance. Some may have no record any more. Lives as the job that was finished last.
func (b *Broadcasts) finishedKey() string { return b.jobKey("finished") }

// leavingKey: zset; id of a finished broadcast → when a node may move it out of the common slot, Unix ms. Exists on a
// Redis Cluster while there are such broadcasts, and at most as long as the last of them.
func (b *Broadcasts) leavingKey() string { return b.jobKey("leaving") }

// absentKey never exists. Redis runs a script that names it only while all keys of the slot are on one
// server, so the script may empty a key and write it again.
func (b *Broadcasts) absentKey() string { return b.jobKey("absent") }

// copiesKey: zset; the broker.Copy.Key of a user's copies from topics. Lives an hour longer than the log.
func (b *Broadcasts) copiesKey(userID string) string {
	return keyschema.WithSuffix("copies").Of(b.o.Keys, userID)
}

// announcedKey: zset; the same for broadcasts to everyone. It also has "<id>.<revision>" once an edit or
// recall has reached the copy. Lives an hour longer than the log.
func (b *Broadcasts) announcedKey(userID string) string { return announcedFamily.Of(b.o.Keys, userID) }

// Channel is the pub/sub channel of ephemeral broadcasts. An empty message says that those to everyone have
// changed.
func (b *Broadcasts) Channel() string { return channel(b.o.Keys) }

func channel(k redisx.Keyspace) string { return k.Channel("herald:broadcast") }

// keysOf returns the KEYS of queue.lua.
func (b *Broadcasts) keysOf(id string) []string {
	job := b.common(id)

	return []string{
		job.record(), job.pages(), b.dueKey(), b.openKey(), b.linesKey(), b.liveKey(), b.exceptingKey(), b.finishedKey(),
		b.leavingKey(), b.absentKey(),
	}
}
