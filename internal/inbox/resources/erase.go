package resources

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// resourcesAtOnce is how many of a user's resources are handled in one round trip.
const resourcesAtOnce = 500

// Erase removes a user from the lists of all resources. It is safe to retry, and works when Redis is full.
func (s *Store) Erase(ctx context.Context, userID string) error {
	key := ofUserFamily.Of(s.keys, userID)

	for {
		names, err := s.namesUpTo(ctx, []string{key}, "+inf")
		if err != nil || len(names[0]) == 0 {
			return err
		}

		err = s.eachResource(ctx, names[0], func(ctx context.Context, p redisx.Pipeline, members, _ string) redis.Cmder {
			return p.ZRem(ctx, members, userID)
		})
		if err != nil {
			return err
		}

		within, cancel := context.WithTimeout(ctx, s.budget)
		err = s.rdb.ZRem(within, key, names[0]).Err()
		cancel()
		if err != nil {
			return redisx.Unavailable("erase a user's resources", err)
		}
	}
}

// Sweep removes expired entries from the index: from each given user's list of resources, and from those resources'
// lists of users and broadcasts. It is a janitor.Chore. Letting the keys expire is not enough, because a key outlives
// its old entries if the retention was lowered, or if one entry is for a notification that is scheduled far ahead.
func (s *Store) Sweep(ctx context.Context, userIDs []string) (janitor.Removed, error) {
	within, cancel := context.WithTimeout(ctx, s.budget)
	now, err := s.rdb.Time(within).Result()
	cancel()
	if err != nil {
		return nil, redisx.Unavailable("sweep resources", err)
	}
	ended := strconv.FormatInt(now.Add(-s.retention()-time.Hour).UnixMilli(), 10)

	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = ofUserFamily.Of(s.keys, userID)
	}

	for len(keys) > 0 {
		names, err := s.namesUpTo(ctx, keys, ended)
		if err != nil {
			return nil, err
		}

		var unfinished []string
		for i, key := range keys {
			if err := s.sweepUser(ctx, key, names[i], ended); err != nil {
				return nil, err
			}
			if len(names[i]) == resourcesAtOnce {
				unfinished = append(unfinished, key)
			}
		}
		keys = unfinished
	}

	return nil, nil
}

// sweepUser removes the expired users and broadcasts from the lists of the named resources. Then it removes those
// resources from one user's list of resources, which is stored at key. The argument ended is the cutoff time in Unix
// ms. An entry is removed only if its score is still at most that cutoff, because a publish may have renewed the entry
// since the caller read the names.
func (s *Store) sweepUser(ctx context.Context, key string, names []string, ended string) error {
	if len(names) == 0 {
		return nil
	}

	err := s.eachResource(ctx, names, func(ctx context.Context, p redisx.Pipeline, members, workspaces string) redis.Cmder {
		p.ZRemRangeByScore(ctx, workspaces, "-inf", ended)
		return p.ZRemRangeByScore(ctx, members, "-inf", ended)
	})
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	err = redisx.RemoveUpTo(ctx, s.rdb, key, ended, names...)

	return redisx.Wrap("sweep resources", err)
}

// namesUpTo reads the users' lists with the given keys. From each, it returns the names of up to resourcesAtOnce
// resources whose score is at most score. A key of the wrong Redis type counts as empty.
func (s *Store) namesUpTo(ctx context.Context, keys []string, score string) ([][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	replies := make([]*redis.StringSliceCmd, len(keys))
	redisx.PipelineEach(ctx, s.rdb, keys, func(p redisx.Pipeline, i int) {
		replies[i] = p.ZRangeByScore(ctx, keys[i], &redis.ZRangeBy{Min: "-inf", Max: score, Count: resourcesAtOnce})
	})

	names := make([][]string, len(keys))
	for i, reply := range replies {
		if err := reply.Err(); err != nil && !redis.HasErrorPrefix(err, "WRONGTYPE") {
			return nil, redisx.Unavailable("read a user's resources", err)
		}
		names[i] = reply.Val()
	}

	return names, nil
}

// eachResource calls queue with the keys of each named resource, runs the queued commands, and checks the error of the
// command that queue returns.
func (s *Store) eachResource(ctx context.Context, names []string, queue func(ctx context.Context, p redisx.Pipeline, members, workspaces string) redis.Cmder) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	members := make([]string, len(names))
	workspaces := make([]string, len(names))
	for i, name := range names {
		members[i], workspaces[i], _ = s.keysOf(name)
	}

	replies := make([]redis.Cmder, len(names))
	redisx.PipelineEach(ctx, s.rdb, members, func(p redisx.Pipeline, i int) { replies[i] = queue(ctx, p, members[i], workspaces[i]) })

	for _, reply := range replies {
		if err := reply.Err(); err != nil {
			return redisx.Unavailable("remove a user from a resource", err)
		}
	}

	return nil
}
