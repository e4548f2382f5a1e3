package fallback

import (
	"context"
	"maps"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/redis/redisx"
)

// A timer closes a digest window, and an alarm releases the messages that quiet hours have postponed. Neither is ever
// canceled: when a window is rescheduled or quiet hours are removed, the old timer or alarm stays in its queue, and
// finds nothing to do when it is due. Counting them would overstate what is waiting. So NotDue uses them only to find
// the users, and then counts the windows and postponed messages that those users really have.

// usersPerCount is the number of users that NotDue passes to one call of countWaiting.
const usersPerCount = 200

// NotDue estimates, for all nodes, how many fallbacks and digests are not due yet, or are postponed until quiet hours
// end. The estimate is 0 only if there are none. It fails with redisx.ErrUnavailable.
func (f *Fallback) NotDue(ctx context.Context) (int64, error) {
	total, timers, err := f.countEntries(ctx)
	if err != nil {
		return 0, err
	}

	// An exact count is needed only to tell whether anything is waiting at all, so stop once the total is above 0. For
	// the remaining users, the number of timers and alarms is a good enough estimate.
	for users := range slices.Chunk(slices.Sorted(maps.Keys(timers)), usersPerCount) {
		waiting, err := f.countWaiting(ctx, users)
		if err != nil {
			return 0, err
		}

		for _, userID := range users {
			delete(timers, userID)
		}

		total += waiting
		if total > 0 {
			break
		}
	}

	for _, n := range timers {
		total += n
	}

	return total, nil
}

// countEntries counts the entries of the fallback queues and the alarm queues. timers maps each user to their number of
// digest timers and quiet-hours alarms, and others is the number of all other entries. delayed.Queue.Count returns only
// the entries that are due soonest, so any later timer or alarm is counted in others.
func (f *Fallback) countEntries(ctx context.Context) (others int64, timers map[string]int64, _ error) {
	queues := slices.Clone(f.queues)
	for _, p := range f.postponed {
		queues = append(queues, p.alarms)
	}

	timers = map[string]int64{}

	for i, q := range queues {
		n, soonest, err := q.Count(ctx)
		if err != nil {
			return 0, nil, err
		}

		others += n
		hasAlarms := i >= len(f.queues)

		for _, e := range soonest {
			if _, isTimer := sendpolicy.ParseTimer(e); isTimer || hasAlarms {
				timers[e.UserID]++
				others--
			}
		}
	}

	return others, timers, nil
}

// countWaiting returns the total number of digest windows and postponed messages that the given users have.
func (f *Fallback) countWaiting(ctx context.Context, userIDs []string) (int64, error) {
	total, err := f.windows.CountLive(ctx, userIDs)
	if err != nil {
		return 0, err
	}

	var keys []string
	for _, userID := range userIDs {
		for _, p := range f.postponed {
			keys = append(keys, p.key(userID))
		}
	}

	ctx, cancel := context.WithTimeout(ctx, f.budget)
	defer cancel()

	sizes := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(ctx, f.rdb, keys, func(p redisx.Pipeline, i int) { sizes[i] = p.ZCard(ctx, keys[i]) })

	for _, size := range sizes {
		if err := size.Err(); err != nil {
			return 0, redisx.Unavailable("count postponed fallbacks", err)
		}

		total += size.Val()
	}

	return total, nil
}
