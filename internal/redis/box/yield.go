package box

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

const (
	yieldPoll = 100 * time.Millisecond
	// urgentPercent is the share of maxmemory above which the server rejects writes, or soon will.
	urgentPercent = 95
)

// Yield blocks bulk work while the Redis server is writing a snapshot for a rewrite or a backup, or until ctx ends. The
// server does that in a forked process, and every memory page that changes in the meantime is copied, so bulk writes
// could greatly increase its memory use. Yield does not block while the server is nearly out of memory, because the
// bulk work may be the deletion of old data that makes room for new writes.
//
// If Yield has to block, it first calls the function waiting. If the server does not respond, Yield returns without an
// error, and the caller's next Redis command reports the problem.
func Yield(ctx context.Context, rdb redisx.Commands, waiting func()) error {
	if !mustYield(ctx, rdb) {
		return context.Cause(ctx)
	}

	waiting()

	for redisx.Sleep(ctx, yieldPoll) {
		if !mustYield(ctx, rdb) {
			break
		}
	}

	return context.Cause(ctx)
}

func mustYield(ctx context.Context, rdb redisx.Commands) bool {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	info := rdb.Info(ctx, "persistence", "memory").Val()
	number := func(name string) int64 { return redisx.InfoNumber(info, name) }

	if number("aof_rewrite_in_progress") == 0 && number("rdb_bgsave_in_progress") == 0 {
		return false
	}

	limit := number("maxmemory")
	if limit == NoMemory {
		// The disk is full. Wait for a rewrite, because that frees disk space, but do not wait for a backup.
		return number("aof_rewrite_in_progress") != 0
	}
	if limit == 0 {
		return true
	}

	used := number("used_memory") - number("mem_not_counted_for_evict")

	return used < limit/100*urgentPercent
}
