// Package addresses finds users by the email address of their contact. Read addresses.go first.
//
// The index has one entry for each user, in a shard that the user's ID selects. Erasing a user therefore finds the
// entry even if the contact has changed or is gone, and users who share an address are spread over all shards. A search
// asks every shard. An entry holds only a short hash of the address as it is written, so a search tries the usual
// spellings, and checks each hit against the contact.
//
// A contact and its entry are in different Cluster slots, so no script can write both. Instead, whoever writes either
// one compares them afterwards, and corrects the entry until they agree. After any race, the last writer leaves the
// entry correct.
//
// Releases before 0.8.0 stored contacts without the index. A Scanner adds the missing entries, removes stale ones, and
// records when the index is complete.
package addresses

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// shards is the number of index keys. It is part of the stored format, so it must never change.
const shards = 64

// Index is the index of a deployment's contacts. It is safe for concurrent use, and its methods fail with
// redisx.ErrUnavailable.
type Index struct {
	// Static after construction.
	rdb      redisx.Commands
	keys     redisx.Keyspace
	contacts *keyschema.Family
	budget   time.Duration
	wake     chan struct{} // holds one token when the Scanner should check the state; never closed

	// invalidations counts how often this node has found that the index may be wrong. recorded says how many of those
	// invalidations have been written to Redis. The index counts as incomplete while the two differ.
	invalidations, recorded atomic.Int64
}

// New returns an Index of the contacts in the given key family, whose hashes have the field "email". budget is the
// timeout of each round trip.
func New(rdb redisx.Commands, keys redisx.Keyspace, contacts *keyschema.Family, budget time.Duration) *Index {
	return &Index{rdb: rdb, keys: keys, contacts: contacts, budget: budget, wake: make(chan struct{}, 1)}
}

// Write is a command that changes a user's contact.
type Write struct {
	UserID  string
	Address string // the contact's address after the command; "" if the command removes it
	Command *redis.Cmd
}

// Apply sends the commands that change users' contacts, and leaves each reply or error in its Write.Command. It updates
// the users' index entries in the same pipeline, so that Redis syncs its disk once for the contacts and the index. If a
// contact is written but its index entry is not, the index is incomplete until the next scan.
func (x *Index) Apply(ctx context.Context, writes []Write) {
	var userIDs, keys []string
	var cmds []*redis.Cmd
	for _, w := range writes {
		userIDs = append(userIDs, w.UserID)
		keys = append(keys, x.contacts.Of(x.keys, w.UserID), x.shardOf(w.UserID))
		cmds = append(cmds, w.Command, x.entryCommand(ctx, w.UserID, scoreOf(w.Address)))
	}

	round, cancel := context.WithTimeout(ctx, x.budget)
	defer cancel()
	redisx.SendEach(round, x.rdb, keys, cmds)

	unavailable := func(cmd *redis.Cmd) bool { return cmd.Err() != nil && !redisx.Full(cmd.Err()) }
	if slices.ContainsFunc(writes, func(w Write) bool { return unavailable(w.Command) }) {
		// Redis is unavailable, so the caller's request fails anyway. Calling Invalidate would make that request wait
		// for a second Redis timeout. So mark the index as incomplete only on this node, and let the Scanner tell the
		// other nodes later.
		x.MarkIncomplete()
		return
	}

	if slices.ContainsFunc(cmds, unavailable) || x.reconcile(ctx, userIDs) != nil {
		_ = x.Invalidate(ctx) // if this fails, the Scanner retries the invalidation
	}
}

// Erase removes the index entry of a user whose contact has been removed. It works when Redis is out of memory.
func (x *Index) Erase(ctx context.Context, userID string) error {
	return x.reconcile(ctx, []string{userID})
}

// maxCorrections limits the rounds of reconcile. Only a contact that keeps changing needs more than one round.
const maxCorrections = 10

// reconcile makes the given users' index entries match the addresses in their contacts.
func (x *Index) reconcile(ctx context.Context, userIDs []string) error {
	for range maxCorrections {
		corrected, err := x.correct(ctx, userIDs)
		if err != nil || len(corrected) == 0 {
			return err
		}

		userIDs = corrected
	}

	return redisx.Unavailable("index an address", errors.New("the contact keeps changing"))
}

// correct rewrites each index entry that does not match the user's contact, and returns the IDs of those users.
func (x *Index) correct(ctx context.Context, userIDs []string) (corrected []string, _ error) {
	addresses, err := x.addressesOf(ctx, userIDs)
	if err != nil {
		return nil, err
	}

	entries, err := x.send(ctx, len(userIDs), func(i int) *redis.Cmd {
		return redis.NewCmd(ctx, "zscore", x.shardOf(userIDs[i]), userIDs[i])
	})
	if err != nil {
		return nil, err
	}

	var scores []int64
	for i, entry := range entries {
		if score := scoreOf(addresses[i]); score != scoreIn(entry) {
			corrected = append(corrected, userIDs[i])
			scores = append(scores, score)
		}
	}

	_, err = x.send(ctx, len(corrected), func(i int) *redis.Cmd { return x.entryCommand(ctx, corrected[i], scores[i]) })

	return corrected, err
}

// addressesOf reads the current addresses. A user without a contact has "".
func (x *Index) addressesOf(ctx context.Context, userIDs []string) ([]string, error) {
	replies, err := x.send(ctx, len(userIDs), func(i int) *redis.Cmd {
		return redis.NewCmd(ctx, "hget", x.contacts.Of(x.keys, userIDs[i]), "email")
	})

	addresses := make([]string, len(replies))
	for i, reply := range replies {
		addresses[i], _ = reply.Val().(string)
	}

	return addresses, err
}

// send runs n commands, whose first argument is their key, in one round trip for each server. It is not an error if a
// key is missing, or if a contact's key is not a hash.
func (x *Index) send(ctx context.Context, n int, command func(i int) *redis.Cmd) ([]*redis.Cmd, error) {
	keys := make([]string, n)
	cmds := make([]*redis.Cmd, n)
	for i := range n {
		cmds[i] = command(i)
		keys[i], _ = cmds[i].Args()[1].(string)
	}

	ctx, cancel := context.WithTimeout(ctx, x.budget)
	defer cancel()
	redisx.SendEach(ctx, x.rdb, keys, cmds)

	for _, cmd := range cmds {
		err := cmd.Err()
		isContactOfAnotherType := cmd.Name() == "hget" && redis.HasErrorPrefix(err, "WRONGTYPE")
		if err != nil && !errors.Is(err, redis.Nil) && !isContactOfAnotherType {
			return cmds, redisx.Unavailable("use the index of addresses", err)
		}
	}

	return cmds, nil
}

func (x *Index) entryCommand(ctx context.Context, userID string, score int64) *redis.Cmd {
	if score == 0 {
		return redis.NewCmd(ctx, "zrem", x.shardOf(userID), userID)
	}

	return redis.NewCmd(ctx, "zadd", x.shardOf(userID), score, userID)
}

func (x *Index) shardOf(userID string) string {
	return x.shardKey(int(crc32.ChecksumIEEE([]byte(userID)) % shards))
}

func (x *Index) shardKey(shard int) string { return indexFamily.Key(x.keys, strconv.Itoa(shard)) }

// scoreOf returns the hash of an address, which is its entry's score. It is 0 only for "". The hash has 31 bits, so
// that Redis stores it in four bytes.
func scoreOf(address string) int64 {
	if address == "" {
		return 0
	}

	sum := sha256.Sum256([]byte(strings.ToLower(strings.TrimSpace(address))))

	return cmp.Or(int64(binary.BigEndian.Uint32(sum[:])>>1), 1)
}

// scoreIn parses the reply to ZSCORE, which is a number in RESP3 and a string in RESP2. It returns 0 if there is no
// entry.
func scoreIn(reply *redis.Cmd) int64 {
	score, isNumber := reply.Val().(float64)
	if !isNumber {
		score, _ = reply.Float64()
	}

	return int64(score)
}
