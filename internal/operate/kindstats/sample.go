package kindstats

import (
	"context"
	"errors"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// SCAN returns keys in the order of their hashes, and a Redis Cluster also assigns users to servers by hash. So the
// first keys of a scan are a random sample, and the scan can stop once it has found enough users. The counts are then
// multiplied by the total number of keys, divided by the number of scanned keys. For that ratio to be right, the scan
// must see every key, so it does not filter by a pattern.
//
// Limit: Kvrocks scans in the order of the keys' names, and does not keep DBSIZE current. With more than 2,000 users
// there, the figures by kind describe only the first users.

const (
	// exactUsers is the number of users up to which all of them are counted. With more users, the scan stops after the
	// step that exceeds this number.
	exactUsers = 2000
	scanStep   = 1000 // keys per step

	// maxScanned is the number of keys after which the scan stops, even without exactUsers users. That happens only if
	// Redis is shared with other programs.
	maxScanned = 5_000_000
)

// sample is the set of users that a tally reads.
type sample struct {
	userIDs []string
	partial bool    // there may be other users
	scale   float64 // how many users each sampled user represents
}

var errEnough = errors.New("the sample is large enough")

// userKeys returns a user's Redis keys that count for the sample. Someone is a user if any of them exists. The user is
// sampled only when the scan finds the first key in this list that exists. Otherwise, users with several keys would be
// more likely to be sampled.
func (d Deps) userKeys(userID string) []string {
	return []string{
		inbox.Keys{Keyspace: d.Keys}.Log(userID),
		recipients.PreferencesFamily.Of(d.Keys, userID),
		recipients.WorkspacesFamily.Of(d.Keys, userID),
	}
}

func (d Deps) drawSample(ctx context.Context) (sample, error) {
	s := sample{scale: 1}
	drawn := map[string]bool{}
	scanned := 0

	err := janitor.Scan(ctx, d.Redis, "*", janitor.Options{Step: scanStep, Budget: d.Budget}, func(keys []string) error {
		userIDs, err := d.usersIn(ctx, keys)
		if err != nil {
			return err
		}

		for _, userID := range userIDs {
			if !drawn[userID] {
				drawn[userID] = true
				s.userIDs = append(s.userIDs, userID)
			}
		}

		scanned += len(keys)
		if len(drawn) > exactUsers || scanned >= maxScanned {
			return errEnough
		}

		return nil
	})
	if !errors.Is(err, errEnough) {
		return s, err
	}

	total, err := d.countKeys(ctx)
	s.partial = true
	s.scale = max(1, float64(total)/float64(scanned))

	return s, err
}

// usersIn returns the users to sample for one page of scanned keys, by the rule described at userKeys.
func (d Deps) usersIn(ctx context.Context, keys []string) (userIDs []string, _ error) {
	// The slice doubtful holds the users for whom the scan found a key other than the first one that userKeys lists.
	// Such a user is sampled only if none of the earlier keys in that list exists. The slice slots holds the key that
	// was found for each of them, which routes the check to the right Redis server.
	var doubtful, slots []string
	var earlier [][]string

	for _, key := range keys {
		userID, _, ok := d.Keys.CutUserKey(key)
		if !ok {
			continue
		}

		own := d.userKeys(userID)
		switch i := slices.Index(own, key); {
		case i == 0:
			userIDs = append(userIDs, userID)
		case i > 0:
			doubtful = append(doubtful, userID)
			slots = append(slots, key)
			earlier = append(earlier, own[:i])
		}
	}
	if len(doubtful) == 0 {
		return userIDs, nil
	}

	ctx, cancel := context.WithTimeout(ctx, d.Budget)
	defer cancel()

	// Send a separate EXISTS for each key, because Redis can reject a command with several keys while their Cluster
	// slot is migrating.
	exist := make([][]*redis.IntCmd, len(doubtful))
	redisx.PipelineEach(ctx, d.Redis, slots, func(p redisx.Pipeline, i int) {
		for _, key := range earlier[i] {
			exist[i] = append(exist[i], p.Exists(ctx, key))
		}
	})

	for i, userID := range doubtful {
		var found int64
		for _, cmd := range exist[i] {
			if err := cmd.Err(); err != nil {
				return nil, err
			}
			found += cmd.Val()
		}

		if found == 0 {
			userIDs = append(userIDs, userID)
		}
	}

	return userIDs, nil
}

func (d Deps) countKeys(ctx context.Context) (total int64, _ error) {
	ctx, cancel := context.WithTimeout(ctx, d.Budget)
	defer cancel()

	servers, err := redisx.Primaries(ctx, d.Redis)
	if err != nil {
		return 0, err
	}

	for _, server := range servers {
		n, err := server.DBSize(ctx).Result()
		if err != nil {
			return 0, err
		}
		total += n
	}

	return total, nil
}
