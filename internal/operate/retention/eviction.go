package retention

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// cutoffMember is the only member of the sorted set cutoffFamily. Its score is the latest time, in Unix ms, up to which
// "auto" has deleted history on any Redis primary.
const cutoffMember = "upTo"

// evictionBatch is how many users' histories are trimmed concurrently before Redis's memory is checked again.
const evictionBatch = 8

// History is the store from which "auto" deletes. Times are Unix ms, and 0 means that a user has no history.
type History interface {
	// Oldest returns when each user's history begins.
	Oldest(ctx context.Context, userIDs []string) ([]int64, error)
	// Evict deletes a user's history from oldest to upTo, and returns when the remaining history begins. It must work
	// when Redis is full.
	Evict(ctx context.Context, userID string, oldest, upTo int64) (int64, error)
}

// ReadKept returns how far back every user's history is complete under "auto".
func (s Store) ReadKept(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	cutoff, err := s.Redis.ZScore(ctx, cutoffFamily.Key(s.Keys), cutoffMember).Result()
	if errors.Is(err, redis.Nil) {
		return AutoDuration, nil
	}
	if err != nil {
		return 0, err
	}

	now, err := s.Redis.Time(ctx).Result()
	if err != nil {
		return 0, err
	}

	return min(AutoDuration, now.Sub(time.UnixMilli(int64(cutoff)))), nil
}

// eviction deletes the oldest history on one primary, as a Decision for "auto" requires.
type eviction struct {
	*Enforcer
	primary  janitor.Primary
	decision Decision
	cutoff   int64 // the latest time up to which it has deleted history
	recorded int64 // the latest cutoff that Redis has stored
}

type candidate struct {
	userID string
	oldest int64
}

// run scans the users once, and then deletes history one day at a time, oldest first, until there is room. If deleting
// fails for a user, that user is skipped, so that one damaged inbox cannot leave Redis full.
func (e *eviction) run(ctx context.Context) error {
	floor := e.decision.UpTo.UnixMilli()

	users, err := e.candidates(ctx, floor)
	if err != nil {
		return err
	}

	for len(users) > 0 {
		slices.SortFunc(users, func(a, b candidate) int { return cmp.Compare(a.oldest, b.oldest) })
		upTo := min(users[0].oldest+day.Milliseconds()-1, floor)
		due, _ := slices.BinarySearchFunc(users, upTo+1, func(c candidate, at int64) int { return cmp.Compare(c.oldest, at) })

		for batch := range slices.Chunk(users[:due], evictionBatch) {
			if err := e.primary.Yield(ctx); err != nil {
				return err
			}
			if e.hasRoom(ctx) {
				return err
			}

			recordErr := e.record(ctx, upTo)
			evictErr := e.evict(ctx, batch, upTo)
			err = cmp.Or(err, evictErr, recordErr)
		}

		users = slices.DeleteFunc(users, func(c candidate) bool { return c.oldest <= upTo || c.oldest > floor })
	}

	return err
}

// hasRoom reports whether the primary's data is small enough to stop deleting. If the operator has raised maxmemory in
// the meantime, the target rises with it. If the memory cannot be read, hasRoom returns true. A decision without a
// target always gets false, so that everything up to Decision.UpTo is deleted.
func (e *eviction) hasRoom(ctx context.Context) bool {
	if e.decision.Target == 0 {
		return false
	}

	m := e.primary.Memory(ctx)

	return m.Limit == 0 || e.dataOf(ctx, m) <= max(e.decision.Target, m.Limit/100*targetPercent)
}

// candidates returns the primary's users who have history that may be deleted.
func (e *eviction) candidates(ctx context.Context, floor int64) ([]candidate, error) {
	var users []candidate

	err := e.primary.ScanLogs(ctx, func(userIDs []string) error {
		times, err := e.o.History.Oldest(ctx, userIDs)

		for i, oldest := range times {
			if oldest > 0 && oldest <= floor {
				users = append(users, candidate{userIDs[i], oldest})
			}
		}

		return err
	})

	return users, err
}

// evict trims the given users' history, and updates their oldest times in place.
func (e *eviction) evict(ctx context.Context, users []candidate, upTo int64) error {
	errs := make([]error, len(users))

	var calls sync.WaitGroup
	for i, user := range users {
		calls.Go(func() { users[i].oldest, errs[i] = e.o.History.Evict(ctx, user.userID, user.oldest, upTo) })
	}
	calls.Wait()

	return cmp.Or(errs...)
}

// record stores the time (Unix ms) up to which history is being deleted, for ReadKept.
func (e *eviction) record(ctx context.Context, cutoff int64) error {
	e.cutoff = cutoff
	if cutoff == e.recorded {
		return nil
	}

	s := e.o.Store
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	key := cutoffFamily.Key(s.Keys)
	add := s.Redis.ZAddGT(ctx, key, redis.Z{Member: cutoffMember, Score: float64(cutoff)})
	expire := redisx.Renew(ctx, s.Redis, key, AutoDuration)

	err := redisx.Insist(ctx, s.Redis, add, expire)
	if err == nil {
		e.recorded = cutoff
	}

	return err
}

// noAllowanceLimit is the value of EvictableHistory.Allowance when no allowance is stored, because "auto" has not begun
// to delete on that Redis primary in the last 24 hours.
const noAllowanceLimit = math.MaxInt64

func (k *Enforcer) readAllowance(ctx context.Context, p janitor.Primary) (int64, error) {
	s := k.o.Store
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	allowance, err := s.Redis.Get(ctx, allowanceFamily.Key(s.Keys, p.Name)).Int64()
	if errors.Is(err, redis.Nil) {
		return noAllowanceLimit, nil
	}

	return allowance, err
}

// spendAllowance must be called before a day of history is deleted on a Redis primary that hides its memory limit. The
// allowance is how many more notifications "auto" may delete there. The first deletion is always allowed, and sets the
// allowance for the next 24 hours to a tenth of the remaining notifications. Later deletions are subtracted from it.
func (k *Enforcer) spendAllowance(ctx context.Context, p janitor.Primary, old EvictableHistory, total int64) error {
	s := k.o.Store
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()

	key := allowanceFamily.Key(s.Keys, p.Name)
	if old.Allowance == noAllowanceLimit {
		return redisx.Insist(ctx, s.Redis, s.Redis.Set(ctx, key, (total-old.DayCount)/10, day))
	}

	left := s.Redis.SetXX(ctx, key, max(0, old.Allowance-old.DayCount), redis.KeepTTL)

	return redisx.Insist(ctx, s.Redis, left)
}
