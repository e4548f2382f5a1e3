package sessions

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// sweepHandles limits the handles of one user that are checked in one round trip.
const sweepHandles = 100

// Sweep removes handles without a session from the users' indexes, and returns how many.
// Such handles remain when sessions expire. A session never gets a handle that is in an index
// already, so one created meanwhile stays visible to RevokeAll. Call it from a nightly job with
// a few hundred users.
func (s *Store) Sweep(ctx context.Context, userIDs []string) (removed int, _ error) {
	var rest []swept
	for _, id := range userIDs {
		if notify.ValidUserID(id) {
			rest = append(rest, swept{index: s.indexKey(id)})
		}
	}
	for len(rest) > 0 {
		n, err := s.sweep(ctx, rest)
		removed += n
		if err != nil {
			return removed, fmt.Errorf("sweep sessions: %w", redisx.Unavailable("sessions", err))
		}
		rest = unfinished(rest)
	}
	return removed, nil
}

// swept is the progress in one user's index.
type swept struct {
	index   string
	rank    int64    // where the next step begins
	handles []string // of this step
	dead    []string // those without a session
}

func unfinished(list []swept) (rest []swept) {
	for _, u := range list {
		if len(u.handles) == sweepHandles {
			rest = append(rest, swept{index: u.index, rank: u.rank + int64(len(u.handles)-len(u.dead))})
		}
	}
	return rest
}

// sweep checks the next handles of each user, in three round trips.
func (s *Store) sweep(ctx context.Context, users []swept) (removed int, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	indexes := make([]string, len(users))
	for i, u := range users {
		indexes[i] = u.index
	}
	read := make([]*redis.StringSliceCmd, len(users))
	redisx.PipelineEach(ctx, s.rdb, indexes, func(p redisx.Pipeline, i int) {
		read[i] = p.ZRange(ctx, indexes[i], users[i].rank, users[i].rank+sweepHandles-1)
	})
	var sessions []string
	for i := range users {
		if users[i].handles, err = read[i].Result(); err != nil {
			return 0, err
		}
		for _, h := range users[i].handles {
			sessions = append(sessions, s.sessionKey(h))
		}
	}
	exist := make([]*redis.IntCmd, len(sessions))
	redisx.PipelineEach(ctx, s.rdb, sessions, func(p redisx.Pipeline, i int) { exist[i] = p.Exists(ctx, sessions[i]) })
	for i := range users {
		for _, h := range users[i].handles {
			n, err := exist[0].Result()
			if err != nil {
				return 0, err
			}
			if exist = exist[1:]; n == 0 {
				users[i].dead = append(users[i].dead, h)
			}
		}
	}
	return s.removeDead(ctx, users, indexes)
}

func (s *Store) removeDead(ctx context.Context, users []swept, indexes []string) (removed int, err error) {
	gone := make([]*redis.IntCmd, len(users))
	redisx.PipelineEach(ctx, s.rdb, indexes, func(p redisx.Pipeline, i int) {
		if len(users[i].dead) > 0 {
			gone[i] = p.ZRem(ctx, indexes[i], redisx.AppendArgs(nil, users[i].dead)...)
		}
	})
	for _, cmd := range gone {
		if cmd == nil {
			continue
		}
		if cmd.Err() != nil {
			return removed, cmd.Err()
		}
		removed += int(cmd.Val())
	}
	return removed, nil
}
