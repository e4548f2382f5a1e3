package addresses

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"
)

// MaxUsers is the most users that a search returns.
const MaxUsers = 100

// Result is what a search has found.
type Result struct {
	UserIDs []string `json:"userIds"` // sorted; of more than MaxUsers, the first
	// Complete says that the index has every contact. It says nothing about users beyond MaxUsers.
	Complete bool `json:"complete"`
}

// Search returns the users whose contact has an address, ignoring case and surrounding spaces. It fails with
// redisx.ErrUnavailable.
func (s *Scanner) Search(ctx context.Context, address string) (Result, error) {
	// The state comes first, because a scan may end while the entries are read.
	state, err := s.index.state(ctx)
	if err != nil {
		return Result{}, err
	}
	if !state.scanned {
		s.index.wakeScanner()
	}

	result, err := s.index.find(ctx, address)
	result.Complete = result.Complete && state.scanned

	return result, err
}

// find reports an incomplete result only if outdated entries may have hidden others.
func (x *Index) find(ctx context.Context, address string) (Result, error) {
	score := scoreOf(address)
	replies, err := x.send(ctx, shards, func(shard int) *redis.Cmd {
		return redis.NewCmd(ctx, "zrangebyscore", x.shardKey(shard), score, score, "limit", 0, MaxUsers)
	})
	if err != nil {
		return Result{}, err
	}

	var candidates []string
	truncated := false
	for _, reply := range replies {
		userIDs, _ := reply.StringSlice() // send has checked the reply
		candidates = append(candidates, userIDs...)
		truncated = truncated || len(userIDs) == MaxUsers
	}
	slices.Sort(candidates)

	found := []string{}
	for userIDs := range slices.Chunk(candidates, MaxUsers) {
		current, err := x.addressesOf(ctx, userIDs)
		if err != nil {
			return Result{}, err
		}

		for i, userID := range userIDs {
			if normalize(current[i]) == normalize(address) {
				found = append(found, userID)
			}
		}
		if len(found) >= MaxUsers {
			return Result{UserIDs: found[:MaxUsers], Complete: true}, nil
		}
	}

	return Result{UserIDs: found, Complete: !truncated}, nil
}
