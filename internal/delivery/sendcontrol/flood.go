package sendcontrol

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/redis/redisx"
	"herald/limiter"
)

// MaxFloodLimit is the highest count that a FloodLimit allows. It is limited because each check reads all of a user's
// recent messages.
const MaxFloodLimit = 1000

var floodScript = lua.Script("delayed", "flood.lua")

// FloodLimit limits how many messages one user gets from one source (a workspace and a kind) within a sliding time
// window. It differs from package limiter in two ways: it knows which messages it has counted, so a retry counts only
// once, and its key is in the user's Cluster slot. It is safe for concurrent use, and its methods fail with
// redisx.ErrUnavailable.
type FloodLimit struct {
	rdb    redisx.Commands
	keys   redisx.Keyspace
	budget time.Duration
	limit  limiter.Limit
}

// NewFloodLimit returns a FloodLimit, or nil if the limit is off. budget is the timeout of one call to Redis.
func NewFloodLimit(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration, limit limiter.Limit) *FloodLimit {
	if limit.Off() {
		return nil
	}

	return &FloodLimit{rdb, keys, budget, limit}
}

// key returns the Redis key of a user's recently counted messages. It holds a sorted set of MessageKeys, each scored by
// when it was counted, in Unix ms. The key expires one period of the limit after the last message.
func (l *FloodLimit) key(userID string) string { return floodFamily.Of(l.keys, userID) }

// MessageKey identifies one of a user's messages. It is a hash of the source and the channel, a space, and the
// notification's ID.
type MessageKey string

// MessageKeyOf returns the MessageKey of a notification. Each channel is counted separately.
func MessageKeyOf(channel via.Spec, source delivery.Source, id notify.ID) MessageKey {
	name := source.String()

	// Email's hash omits the channel's name, so that it matches the hash that release 0.10.0 stores.
	if !channel.Standalone {
		name += "\n" + channel.Name
	}

	sum := sha256.Sum256([]byte(name))

	return MessageKey(fmt.Sprintf("%x %d", sum[:8], id))
}

// SameSource reports whether two messages have the same source and channel.
func (e MessageKey) SameSource(other MessageKey) bool {
	source, _, _ := strings.Cut(string(e), " ")

	return strings.HasPrefix(string(other), source+" ")
}

// RecentMessages holds the messages that the flood limit has recently counted for one user.
type RecentMessages struct {
	Limit  limiter.Limit
	SentAt map[MessageKey]time.Time
}

// Admits reports whether FloodLimit.Count would admit a message at the given time.
func (r *RecentMessages) Admits(e MessageKey, at time.Time) bool {
	others := 0
	for other, sent := range r.SentAt {
		if other != e && e.SameSource(other) && at.Sub(sent) < r.Limit.Per {
			others++
		}
	}

	return others < r.Limit.N
}

// Recent reads the messages that the limit has recently counted for a user.
func (l *FloodLimit) Recent(ctx context.Context, userID string) (*RecentMessages, error) {
	ctx, cancel := context.WithTimeout(ctx, l.budget)
	defer cancel()

	members, err := l.rdb.ZRangeWithScores(ctx, l.key(userID), 0, -1).Result()
	if err != nil {
		return nil, redisx.Unavailable("read a user's recent emails", err)
	}

	recent := &RecentMessages{Limit: l.limit, SentAt: map[MessageKey]time.Time{}}
	for _, m := range members {
		recent.SentAt[MessageKey(fmt.Sprint(m.Member))] = time.UnixMilli(int64(m.Score))
	}

	return recent, nil
}

// Count counts a message that is about to be sent. It returns false if the message's source has reached the limit.
func (l *FloodLimit) Count(ctx context.Context, userID string, e MessageKey) (admitted bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, l.budget)
	defer cancel()

	admitted, err := floodScript.Run(ctx, l.rdb, []string{l.key(userID)}, string(e), l.limit.N, l.limit.Per.Milliseconds()).Bool()
	if err != nil {
		return false, redisx.Unavailable("count a user's email", err)
	}

	return admitted, nil
}

// Refund undoes Count for a message that was not sent. If that fails, the message stays counted until the window has
// passed.
func (l *FloodLimit) Refund(ctx context.Context, userID string, e MessageKey) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), l.budget)
	defer cancel()

	l.rdb.ZRem(ctx, l.key(userID), string(e))
}
