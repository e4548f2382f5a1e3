package addresses

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/mailaddr"
)

// MaxUsers is the maximum number of users that a search returns.
const MaxUsers = 100

// Result is the result of a search.
type Result struct {
	UserIDs []string `json:"userIds"` // sorted, and cut off after MaxUsers
	// Complete means that the index covers every contact. It does not say whether UserIDs was cut off.
	Complete bool `json:"complete"`
}

// Search returns the users whose contact has the address in text, in any spelling. If no user has exactly that address,
// it looks for the addresses that mailaddr.Find extracts from the text. It fails with redisx.ErrUnavailable.
func (s *Scanner) Search(ctx context.Context, text string) (Result, error) {
	// Read whether the index is complete before searching it. In the opposite order, a scan could finish in between,
	// and a result from the incomplete index would be reported as complete.
	state, err := s.index.state(ctx)
	if err != nil {
		return Result{}, err
	}
	if !state.scanned {
		s.index.wakeScanner()
	}

	exact := cmp.Or(mailaddr.Parse(text), strings.TrimSpace(text))
	result, err := s.index.find(ctx, exact)
	if err != nil {
		return Result{}, err
	}

	pasted := mailaddr.Find(text)
	isBare := slices.Equal(pasted, []string{mailaddr.Canonical(exact)})
	if len(result.UserIDs) == 0 && !isBare {
		result, err = s.index.find(ctx, pasted...)
	}
	result.Complete = result.Complete && state.scanned

	return result, err
}

// find looks up the users who have any of the addresses. It reads at most MaxUsers index entries per shard and
// spelling. If a shard reaches that limit and some of the entries are stale, real matches may have been missed, and
// Result.Complete is false.
func (x *Index) find(ctx context.Context, addresses ...string) (Result, error) {
	wanted := map[string]bool{}
	var scores []int64
	for _, address := range addresses {
		wanted[mailaddr.Canonical(address)] = true
		for _, spelling := range mailaddr.Spellings(address) {
			scores = append(scores, scoreOf(spelling))
		}
	}

	replies, err := x.send(ctx, shards*len(scores), func(i int) *redis.Cmd {
		score := scores[i/shards]
		return redis.NewCmd(ctx, "zrangebyscore", x.shardKey(i%shards), score, score, "limit", 0, MaxUsers)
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
	candidates = slices.Compact(candidates)

	found := []string{}
	for userIDs := range slices.Chunk(candidates, MaxUsers) {
		current, err := x.addressesOf(ctx, userIDs)
		if err != nil {
			return Result{}, err
		}

		for i, userID := range userIDs {
			if wanted[mailaddr.Canonical(current[i])] {
				found = append(found, userID)
			}
		}
		if len(found) >= MaxUsers {
			return Result{UserIDs: found[:MaxUsers], Complete: true}, nil
		}
	}

	return Result{UserIDs: found, Complete: !truncated}, nil
}
