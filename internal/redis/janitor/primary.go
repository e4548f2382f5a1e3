package janitor

import (
	"context"
	"time"

	"herald/internal/redis/redisx"
)

// Primary is a Redis primary, which stores the data of some or all users.
type Primary struct {
	Name  string // every Herald node uses the same name for this server
	Redis redisx.Commands

	janitor *Janitor
}

// Primaries returns all of the deployment's Redis primaries.
func (j *Janitor) Primaries(ctx context.Context) ([]Primary, error) {
	servers, err := j.primaries(ctx)

	var all []Primary
	for _, server := range servers {
		all = append(all, Primary{Name: j.nameOf(server), Redis: server, janitor: j})
	}

	return all, err
}

// Now returns the time by Redis's clock, or the zero time and an error.
func (j *Janitor) Now(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, j.o.Budget)
	defer cancel()

	return j.rdb.Time(ctx).Result()
}

// Memory returns a primary's memory use. It is zero if the primary does not report it.
func (p Primary) Memory(ctx context.Context) Memory { return p.janitor.memoryOf(ctx, p.Redis) }

// IsShort reports whether a primary uses so much of its memory that a Reclaimer would clean it.
func (p Primary) IsShort(ctx context.Context) bool {
	m := p.Memory(ctx)

	return m.pressure(false) > relaxed || (m.Limit == 0 && p.Rejects(ctx))
}

// Yield calls Options.Yield, which may delay the caller. Call it before each cleanup step that changes data.
func (p Primary) Yield(ctx context.Context) error { return p.janitor.o.Yield(ctx) }

// Rejects reports whether a primary rejects writes for lack of memory. It writes nothing.
func (p Primary) Rejects(ctx context.Context) bool {
	j := p.janitor
	ctx, cancel := context.WithTimeout(ctx, j.o.Budget)
	defer cancel()

	keys := j.o.Keys.ScratchKeys(ctx, j.rdb, redisx.AllSlots)
	for _, key := range keys {
		if len(keys) == 1 || redisx.Shard(ctx, j.rdb, key) == p.Name {
			return redisx.Full(j.rdb.SetXX(ctx, key, "", 0).Err())
		}
	}

	return false
}

// ScanLogs calls f with batches of the users whose notification log is stored on this Redis primary. Each user is
// passed once.
func (p Primary) ScanLogs(ctx context.Context, f func(userIDs []string) error) error {
	j := p.janitor
	seen := userSet{}

	return scanServer(ctx, p.Redis, j.o.Keys.UserKeys()+"log", j.o, func(keys []string) error {
		return f(seen.add(j.o.Keys, keys))
	})
}

// Exclusively calls clean, unless another node is doing the cleanup with that name on this primary. In that case it
// returns ErrTaken.
func (p Primary) Exclusively(ctx context.Context, name string, clean func(context.Context) error) error {
	return p.janitor.withLease(ctx, name+":"+p.Name, 0, clean)
}

// These limits apply to HERALD_LOG_RETENTION=auto, which deletes the oldest notifications when Redis is short of
// memory.
const (
	// TrimPercent is the percentage of maxmemory that a Redis primary's data may use. If the data stays above it, the
	// oldest notifications are deleted.
	TrimPercent = 85
	// FilesPercent is the percentage of maxmemory that large email attachments may use, in addition to TrimPercent.
	// Without a maxmemory, it applies to the memory of Redis's machine.
	FilesPercent = 10
	// MinKept is the age below which a notification is never deleted to make room.
	MinKept = 7 * 24 * time.Hour
)

// WithReserves takes the bytes that FilesPercent allows, and adds the reserves of all workspaces, which they can use
// once that room is full. The result is an eighth of maxmemory.
func WithReserves(room int64) int64 { return room + room/4 }
