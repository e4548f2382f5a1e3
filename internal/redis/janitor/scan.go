package janitor

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Scan calls f with each page of the keys that match a pattern, one primary after the other, at the pace of
// o. It returns every key that exists during the whole scan, some more than once. Nothing is scanned while a
// primary is down, because the caller would begin again.
func Scan(ctx context.Context, rdb redisx.Commands, pattern string, o Options, f func(keys []string) error) error {
	o = o.withDefaults()
	servers, err := primaries(ctx, rdb, o)
	for i := 0; i < len(servers) && err == nil; i++ {
		err = scanServer(ctx, servers[i], pattern, o, f)
	}
	return err
}

// ScanReachable is Scan that goes on after a primary has failed, and returns the first error.
func ScanReachable(ctx context.Context, rdb redisx.Commands, pattern string, o Options, f func(keys []string) error) error {
	o = o.withDefaults()

	within, cancel := context.WithTimeout(ctx, o.Budget)
	defer cancel()

	servers, err := redisx.Primaries(within, rdb)
	for _, server := range servers {
		err = cmp.Or(err, scanServer(ctx, server, pattern, o, f))
	}

	return err
}

// ScanUsers is Scan for the users who have a key of a family. It may name a user more than once.
func (j *Janitor) ScanUsers(ctx context.Context, of *keyschema.Family, f func(userIDs []string) error) error {
	return Scan(ctx, j.rdb, of.Key(j.o.Keys, "*"), j.o, func(keys []string) error {
		return f(userSet{}.add(j.o.Keys, keys))
	})
}

// Pause returns Options.Pause.
func (j *Janitor) Pause() time.Duration { return j.o.Pause }

// Yield is Options.Yield.
func (j *Janitor) Yield(ctx context.Context) error { return j.o.Yield(ctx) }

func primaries(ctx context.Context, rdb redisx.Commands, o Options) ([]redisx.Commands, error) {
	ctx, cancel := context.WithTimeout(ctx, o.Budget)
	defer cancel()
	list, err := redisx.Primaries(ctx, rdb)
	for i := 0; i < len(list) && err == nil; i++ {
		err = list[i].Ping(ctx).Err()
	}
	if err != nil {
		return nil, fmt.Errorf("janitor: %w", err)
	}
	return list, nil
}

func scanServer(ctx context.Context, server redisx.Commands, pattern string, o Options, f func(keys []string) error) error {
	for cursor := uint64(0); ; {
		step, cancel := context.WithTimeout(ctx, o.Budget)
		keys, next, err := redisx.Scan(step, server, cursor, pattern, int64(o.Step))
		if cancel(); err != nil {
			return fmt.Errorf("janitor: scan: %w", err)
		}
		if err := f(keys); err != nil || next == 0 {
			return err
		}
		if cursor = next; !redisx.Sleep(ctx, o.Pause) {
			return context.Cause(ctx)
		}
	}
}
