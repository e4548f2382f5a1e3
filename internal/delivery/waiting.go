package delivery

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// PostponedLife is the lifetime of the key that Partition.PostponedKey returns.
const PostponedLife = LongestWait + keyschema.Day

var (
	_ = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:postponed", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: PostponedLife, Pending: keyschema.Fallbacks,
		Doc:   "fallbacks that wait for the end of quiet hours",
		Shows: keyschema.Each("postponedMessages", showPostponed),
	})
	_ = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:postponed2", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: PostponedLife, Pending: keyschema.Fallbacks,
		Doc:   "resends that wait for the end of quiet hours",
		Shows: keyschema.Each("postponedMessages", showPostponed),
	})
)

func showPostponed(e keyschema.Entry) (any, error) {
	channel, it := ParsePostponed("", e.Name)

	return keyschema.Item{"channel": channel, "queuedAt": keyschema.Time(it.Added), "givenUpAt": keyschema.Time(int64(e.Score))}, nil
}

// PostponedName returns the name of the partition's delayed queue. Each entry in that queue is a timer that fires when
// a user's quiet hours end.
func (p Partition) PostponedName() string { return [NumPartitions]string{"postponed", "postponed2"}[p] }

// PostponedKey returns the key that holds a user's messages while they wait for the end of quiet hours. It is a sorted
// set whose members are "<channel> <rank> <added, Unix ms> <entry's text>". Each score is the time when Herald stops
// trying to send that message, in Unix ms. The key expires at least a day after the last of those times.
func (p Partition) PostponedKey(keys redisx.Keyspace, userID string) string {
	return keyschema.WithSuffix(p.PostponedName()).Of(keys, userID)
}

// ParsePostponed parses a member of the sorted set at Partition.PostponedKey.
func ParsePostponed(userID, member string) (channel string, it Item) {
	fields := append(strings.SplitN(member, " ", 4), "", "", "")
	rank, _ := strconv.Atoi(fields[1])
	added, _ := strconv.ParseInt(fields[2], 10, 64)

	return fields[0], Item{UserID: userID, Added: added, Text: fields[3], Rank: Rank(rank)}
}

// MaxWaiting limits how many entries Waiting reads from each queue.
const MaxWaiting = 250

// Waiting returns a user's newest queue entries on all channels, whether they wait for their turn, for a retry or for
// the end of quiet hours. It reads the queues' indexes, so it may miss an entry that was added while a Redis Cluster
// slot was migrating. If Redis fails, it returns the entries found so far, and redisx.ErrUnavailable.
func Waiting(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace, userID string) (entries []delayed.Entry, err error) {
	sum := sha1.Sum([]byte(redisx.Escape(userID))) // the same hash as in index.lua
	user := hex.EncodeToString(sum[:8])
	own := &redis.ZRangeBy{Min: "[" + user + " ", Max: "(" + user + "!", Count: MaxWaiting}

	var indexes, postponed []string
	for partition := range NumPartitions {
		for _, channel := range via.Names() {
			indexes = append(indexes, partition.key(keys, channel, "index"))
		}
		postponed = append(postponed, partition.PostponedKey(keys, userID))
	}

	queued := make([]*redis.StringSliceCmd, len(indexes))
	redisx.PipelineEach(ctx, rdb, indexes, func(p redisx.Pipeline, i int) { queued[i] = p.ZRevRangeByLex(ctx, indexes[i], own) })

	// These come second, so that a message is found if it is postponed in between.
	held := make([]*redis.StringSliceCmd, len(postponed))
	redisx.PipelineEach(ctx, rdb, postponed, func(p redisx.Pipeline, i int) { held[i] = p.ZRange(ctx, postponed[i], -MaxWaiting, -1) })

	for _, read := range queued {
		err = cmp.Or(err, read.Err())
		for _, member := range read.Val() {
			t := new(Queue).decode(member, "", 0)
			entries = append(entries, delayed.Entry{UserID: userID, Added: t.Added, Text: t.Text})
		}
	}

	for _, read := range held {
		err = cmp.Or(err, read.Err())
		for _, member := range read.Val() {
			_, it := ParsePostponed(userID, member)
			entries = append(entries, it.Entry)
		}
	}

	return entries, redisx.Wrap("find waiting messages", err)
}
