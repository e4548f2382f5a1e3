package janitor

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/retry"
	"herald/internal/redis/box"
	"herald/internal/redis/redisx"
)

// Memory is how much memory one Redis primary uses and may use, in bytes. A value is 0 if the server does not report
// it.
type Memory struct {
	Used   int64 // the memory that counts against the limit
	Data   int64 // Used without clients' buffers
	Limit  int64
	System int64 // the memory of the server's machine
	Evicts bool  // at the limit, the server evicts keys instead of rejecting writes
}

// pressure says how close a Redis primary is to its memory limit.
type pressure int

const (
	relaxed pressure = iota
	short
	full
)

// pressure returns the primary's memory pressure. rejecting says whether any primary is rejecting writes.
func (m Memory) pressure(rejecting bool) pressure {
	switch {
	case m.Limit == box.NoMemory:
		return relaxed
	case m.Used == 0 && rejecting:
		return full
	case m.Limit == 0:
		return relaxed
	case m.Used >= m.Limit/100*98:
		return full
	case m.Used >= m.Limit/100*80:
		return short
	}

	return relaxed
}

func (j *Janitor) memoryOf(ctx context.Context, primary redisx.Commands) Memory {
	ctx, cancel := context.WithTimeout(ctx, j.o.Budget)
	defer cancel()

	info := redis.NewInfoCmd(ctx, "info", "memory")
	_ = primary.Process(ctx, info) // after an error, all values are 0

	used, _ := strconv.ParseInt(info.Item("Memory", "used_memory"), 10, 64)
	limit, _ := strconv.ParseInt(info.Item("Memory", "maxmemory"), 10, 64)
	system, _ := strconv.ParseInt(info.Item("Memory", "total_system_memory"), 10, 64)
	policy := info.Item("Memory", "maxmemory_policy")

	// These buffers grow while the disk or a replica is slow, and do not count against the limit.
	buffers, _ := strconv.ParseInt(info.Item("Memory", "mem_not_counted_for_evict"), 10, 64)
	clients, _ := strconv.ParseInt(info.Item("Memory", "mem_clients_normal"), 10, 64)

	return Memory{Used: used - buffers, Data: used - buffers - clients, Limit: limit, System: system, Evicts: policy != "" && policy != "noeviction"}
}

const (
	minBackoff = 30 * time.Second
	maxBackoff = time.Hour
)

// backoff sets the wait between two cleanups of the same Redis primary.
type backoff struct {
	pressure pressure // the pressure at the last cleanup
	wait     time.Duration
	until    time.Time
}

// allows reports whether a cleanup may start. The backoff does not apply if the pressure has risen since the last
// cleanup.
func (b backoff) allows(p pressure, now time.Time) bool {
	return p > b.pressure || (p > relaxed && !now.Before(b.until))
}

// after returns the backoff that follows a cleanup. The wait doubles each time that a cleanup does not free enough
// memory. The next cleanup also waits at least ten times as long as this one took, so that cleanups run for less than a
// tenth of the time.
func (b backoff) after(p pressure, helped bool, began, ended time.Time) backoff {
	wait := minBackoff
	if !helped {
		wait = max(wait, retry.Backoff{Initial: b.wait, Max: maxBackoff}.Delay(2))
	}

	return backoff{pressure: p, wait: wait, until: ended.Add(max(wait, 10*ended.Sub(began)))}
}
