package delayed

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Each shard has an index of its due set (its sorted set of due times). When a user is erased, the index finds the
// user's timers and retries in that set without a scan. Two other types of member are not indexed. One is a delay,
// which stands for the list of all queue entries that wait for that length of time. The other is an entry that a node
// has claimed from such a list. Publishing a notification creates only these two types, so the index does not slow it
// down.
//
// The index can be out of date for two reasons. While the shard's Cluster slot migrates, the due set is changed without
// the index. Also, release 0.5.0 stored no index. If lookup.lua detects a mismatch, the erasure scans the due set
// instead, and rebuilds the index.

const (
	indexLife  = 30 * 24 * time.Hour
	smallShard = 32 // a due set with fewer members is simply read whole

	// rebuildInterval is the shortest time between two rebuilds of a shard's index. It is long, because a rebuild costs
	// more than a scan, and an ongoing slot migration would soon make the index wrong again.
	rebuildInterval = 10 * time.Minute
	maxKnownDelays  = 4 * maxDelays
)

// indexMember returns the string under which a queue entry is stored in the index: the entry with a hash in place of
// its user ID. The hash is SHA-1, because Lua scripts must compute it too, and Redis offers them no other.
func indexMember(entry string) string {
	added, user, text := cut(entry)
	hash := sha1.Sum([]byte(user))

	return fmt.Sprintf("%x %d %s", hash[:8], added, text)
}

func indexMembers(entries []string) []string {
	members := make([]string, len(entries))
	for i, entry := range entries {
		members[i] = indexMember(entry)
	}

	return members
}

// runIndexed runs a script on a due set and its index. While their slot migrates, Redis rejects a script whose two keys
// are on different servers, so the script then runs without the index.
func (q *Queue) runIndexed(ctx context.Context, script *redisx.Script, shard int, args ...any) *redis.Cmd {
	keys := []string{q.keys.dueKey(shard), q.keys.indexKey(shard)}

	reply := q.runScript(ctx, script, keys, args...)
	if !redisx.Moving(reply.Err()) {
		return reply
	}

	return q.runScript(context.WithoutCancel(ctx), script, keys[:1], args...) // the first attempt may have used up the context's time
}

func (q *Queue) runScript(ctx context.Context, script *redisx.Script, keys []string, args ...any) *redis.Cmd {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	return script.Run(ctx, q.rdb, keys, args...)
}

// findDue returns a user's entries in a shard's due set. It also returns the delays in that set, each of which names a
// list of entries. user is the escaped user ID.
func (q *Queue) findDue(ctx context.Context, shard int, user string) (entries, delays []string, _ error) {
	members, err := q.lookup(ctx, shard, user)
	if errors.Is(err, redis.Nil) {
		return q.scanAndRepair(ctx, shard, user)
	}

	for _, member := range members {
		_, owner, _ := cut(member)
		if owner == user {
			entries = append(entries, member)
		} else if !strings.Contains(member, " ") {
			delays = append(delays, member)
		}
	}

	return entries, delays, err
}

// lookup returns some members of a shard's due set, which include all of the user's entries and all delays. The caller
// must filter out other users' entries. It fails with redis.Nil if the index cannot be trusted, and the caller must
// then scan the set.
func (q *Queue) lookup(ctx context.Context, shard int, user string) ([]string, error) {
	members, err := q.rdb.ZRange(ctx, q.keys.dueKey(shard), 0, smallShard-1).Result()
	if len(members) < smallShard {
		return members, err
	}

	args := []any{user, q.o.Lease.Milliseconds()}
	q.mu.Lock()
	args = redisx.AppendArgs(args, slices.Concat(q.delays[shard], q.scannedDelays))
	q.mu.Unlock()

	return q.runIndexed(ctx, lookupScript, shard, args...).StringSlice()
}

// scanAndRepair returns the same results as findDue, but scans the due set instead of using the index. It also tries to
// make the next scan unnecessary. A lookup in the index can fail if the due set has a delay that this node does not
// know, so scanAndRepair remembers the delays that it finds. If none of them is new, the index itself must be wrong,
// and is rebuilt.
func (q *Queue) scanAndRepair(ctx context.Context, shard int, user string) (entries, delays []string, _ error) {
	entries, delays, err := readDue(ctx, q.rdb, q.keys.dueKey(shard), user, true)
	if err != nil {
		return nil, nil, err
	}

	learned := q.rememberDelays(delays)
	if !learned && q.mayRebuild(shard) {
		// The error is ignored: if Redis is out of memory and rejects the rebuild, later erasures simply scan again.
		_ = q.rebuildIndex(ctx, shard)
	}

	return entries, delays, nil
}

// rememberDelays stores the delays that a scan has found, and reports whether any was new to this node.
func (q *Queue) rememberDelays(delays []string) (learned bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for _, delay := range delays {
		if slices.Contains(q.scannedDelays, delay) {
			continue
		}
		if len(q.scannedDelays) == maxKnownDelays {
			q.scannedDelays = q.scannedDelays[1:]
		}
		q.scannedDelays = append(q.scannedDelays, delay)
		learned = true
	}

	return learned
}

// mayRebuild allows one rebuild of a shard's index per rebuildInterval.
func (q *Queue) mayRebuild(shard int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	if time.Since(q.rebuilt[shard]) < rebuildInterval {
		return false
	}
	q.rebuilt[shard] = time.Now()

	return true
}

func (q *Queue) rebuildIndex(ctx context.Context, shard int) error {
	dueKey, indexKey := q.keys.dueKey(shard), q.keys.indexKey(shard)
	if err := q.rdb.Unlink(ctx, indexKey).Err(); err != nil {
		return err
	}

	for cursor := uint64(0); ; {
		found, next, err := redisx.ZScan(ctx, q.rdb, dueKey, cursor, "", findChunk)
		if err != nil {
			return err
		}

		var members []any
		for pair := range slices.Chunk(found, 2) { // the reply alternates members and scores
			members = append(members, pair[0])
		}

		err = q.runScript(ctx, reindexScript, []string{dueKey, indexKey}, members...).Err()
		if err != nil || next == 0 {
			return err
		}
		cursor = next
	}
}
