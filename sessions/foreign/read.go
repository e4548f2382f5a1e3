package foreign

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// row is a session in Redis; the zero value means none.
type row struct {
	value   []byte
	expires time.Time
}

// read reads the session of a key.
func (s *Store) read(ctx context.Context, key string, slide time.Duration) (row, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	return parseRow(readScript.Run(ctx, s.rdb, []string{key}, MaxBytes, slide.Milliseconds()))
}

// Probe fails with ErrUnavailable unless Redis responds, and permits all that reading a session needs. On a Redis
// Cluster, it asks only one shard.
func (s *Store) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	// No session's ID has a colon.
	err := probeScript.Run(ctx, s.rdb, []string{s.prefix + "herald:probe"}, s.slide > 0).Err()
	if err != nil {
		return redisx.Unavailable("sessions", err)
	}

	return nil
}

// readEach reads the sessions of some keys. Each has its own error.
func (s *Store) readEach(ctx context.Context, keys []string) ([]row, []error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	calls := make([]redisx.Call, len(keys))
	for i, key := range keys {
		calls[i] = redisx.Call{Keys: []string{key}, Args: []any{MaxBytes, 0}}
	}
	rows, errs := make([]row, len(keys)), make([]error, len(keys))
	for i, cmd := range redisx.RunEach(ctx, s.rdb, readScript.Script, calls) {
		rows[i], errs[i] = parseRow(cmd)
	}
	return rows, errs
}

// parseRow names only types in its errors: values may be secret.
func parseRow(cmd *redis.Cmd) (row, error) {
	v, err := cmd.Result()
	if errors.Is(err, redis.Nil) {
		return row{}, nil
	}
	if err != nil {
		return row{}, redisx.Unavailable("sessions", err)
	}
	pair, _ := v.([]any)
	if len(pair) != 2 {
		return row{}, redisx.Unavailable("sessions", fmt.Errorf("unexpected reply of type %T", v))
	}
	value, ok := pair[0].(string)
	ms, ok2 := pair[1].(int64)
	if !ok || !ok2 {
		return row{}, redisx.Unavailable("sessions", fmt.Errorf("unexpected reply of types %T, %T", pair[0], pair[1]))
	}
	r := row{value: []byte(value)}
	if ms >= 0 {
		r.expires = time.UnixMilli(ms).UTC()
	}
	return r, nil
}
