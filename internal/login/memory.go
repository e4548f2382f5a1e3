package login

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"herald/internal/base/recent"
	"herald/patterns/cache"
	"herald/sessions"
)

// maxRemembered is how many logins are certain to stay cached for their whole lifetime. The same limit applies
// separately to rejections. Each cache stores at most twice this number. If a result is dropped early, the app is
// simply asked about that login again.
const maxRemembered = 100_000

// memoryCache caches login lookups in this process instead of in Redis, if Options.InMemory is set. It keeps no list of
// each user's logins, so forgetting a user deletes nothing. Instead, forget records the time, and get ignores any
// result for that user that was requested from the app before that time.
type memoryCache struct {
	rejectionTTL time.Duration

	results recent.Map[string, Result]

	// rejections holds the expiry time of each cached rejection. It is separate from results, so that made-up cookies
	// cannot push a valid login out of the cache.
	rejections recent.Map[string, time.Time]

	// forgotten holds the time of each user's last forget call, by the SHA-256 of the user ID. It has no size limit,
	// because dropping an entry would make a logged-out user's cached login valid again.
	forgotten recent.Map[string, time.Time]
	flights   singleflight.Group

	hits, misses, loads, loadErrors atomic.Uint64
}

func newMemoryCache(ttl time.Duration) *memoryCache {
	return &memoryCache{
		rejectionTTL: min(ttl, refusalTTL),
		results:      recent.Map[string, Result]{Life: ttl, Most: maxRemembered},
		rejections:   recent.Map[string, time.Time]{Life: refusalTTL, Most: maxRemembered},
		forgotten:    recent.Map[string, time.Time]{Life: ttl + 2*longestLoad},
	}
}

// get works like cache.Cache.Get.
func (m *memoryCache) get(ctx context.Context, key string, load cache.Loader[Result]) (Result, error) {
	r, ok := m.results.Get(key)
	if ok && time.Now().Before(r.expires) && !m.forgottenSince(r.UserID, r.asked) {
		m.hits.Add(1)
		return r, nil
	}

	until, _ := m.rejections.Get(key)
	if time.Now().Before(until) {
		m.hits.Add(1)
		return Result{}, cache.ErrNotFound
	}

	m.misses.Add(1)
	for {
		// The load ends within longestLoad, even if no caller is waiting any more.
		flight := m.flights.DoChan(key, func() (any, error) { return m.fill(ctx, key, load) })

		select {
		case <-ctx.Done():
			return Result{}, ctx.Err()
		case done := <-flight:
			r, _ := done.Val.(Result)
			if done.Err != nil || !m.forgottenSince(r.UserID, r.asked) {
				return r, done.Err
			}
		}
	}
}

// fill loads a result, and caches it unless the load fails.
func (m *memoryCache) fill(ctx context.Context, key string, load cache.Loader[Result]) (r Result, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("look a login up: panic: %v", v)
		}
	}()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), longestLoad)
	defer cancel()

	m.loads.Add(1)
	began := time.Now()

	r, err = load(ctx)
	switch {
	case err == nil:
		m.results.Set(key, r)
	case errors.Is(err, cache.ErrNotFound):
		m.rejections.Set(key, began.Add(m.rejectionTTL))
	default:
		m.loadErrors.Add(1)
	}

	return r, err
}

func (m *memoryCache) forget(userID string) { m.forgotten.Set(sessions.Handle(userID), time.Now()) }

func (m *memoryCache) forgottenSince(userID string, since time.Time) bool {
	at, ok := m.forgotten.Get(sessions.Handle(userID))

	return ok && !at.Before(since)
}

// Stats returns the counters of the cache, whether it is in Redis or in memory.
func (c *Checker) Stats() cache.Stats {
	m := c.memory
	if m == nil {
		return c.Cache.Stats()
	}

	return cache.Stats{Hits: m.hits.Load(), Misses: m.misses.Load(), Loads: m.loads.Load(), LoadErrors: m.loadErrors.Load()}
}
