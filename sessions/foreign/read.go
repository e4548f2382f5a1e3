package foreign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/sessions"
)

var (
	errTooLarge  = fmt.Errorf("%w: it is larger than 1 MiB", sessions.ErrUnreadable)
	errNotString = fmt.Errorf("%w: its key is not a string (WRONGTYPE)", sessions.ErrUnreadable)
)

// row is the result of reading a session's key.
type row struct {
	owner
	expires time.Time // also set with errTooLarge and errNotString
	size    int       // set with errTooLarge
	err     error     // wraps sessions.ErrNotFound if the key is missing or names no user
}

// read reads the session of a key.
func (s *Store) read(ctx context.Context, key string, slide time.Duration) row {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	return s.parseRow(readScript.Run(ctx, s.rdb, []string{key}, MaxBytes, slide.Milliseconds()))
}

// probeKeys is how many keys Probe tries. Keys that end in consecutive digits lie in all quarters of a Cluster's slots.
const probeKeys = 8

// Probe fails with ErrUnavailable unless Redis responds, and permits all that reading a session needs. It also fails if
// the client knows only one server of a Cluster, and sessions can be on the others.
func (s *Store) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	calls := make([]redisx.Call, probeKeys)
	for i := range calls {
		key := s.prefix + "herald\tprobe" + strconv.Itoa(i) // no session's ID has a control character
		calls[i] = redisx.Call{Keys: []string{key}, Args: []any{s.slide > 0}}
	}

	for _, cmd := range redisx.RunEach(ctx, s.rdb, probeScript.Script, calls) {
		if cmd.Err() != nil {
			return redisx.Unavailable("sessions", cmd.Err())
		}
	}

	return nil
}

// Limits of one round trip of readAll, so that it neither stalls Redis nor takes longer than the timeout.
const (
	batchKeys  = 250
	batchBytes = MaxBytes
)

// readAll reads many sessions, by their keys. The first round returns small sessions and the sizes of the others, with
// which the second round plans its batches.
func (s *Store) readAll(ctx context.Context, keys []string) map[string]row {
	rows := make(map[string]row, len(keys))
	for batch := range slices.Chunk(keys, batchKeys) {
		s.readBatch(ctx, batch, batchBytes/len(batch), rows)
	}

	var batch []string
	bytes := 0

	for _, key := range keys {
		size := rows[key].size
		if size == 0 || size > MaxBytes {
			continue
		}

		if bytes+size > batchBytes {
			s.readBatch(ctx, batch, MaxBytes, rows)
			batch, bytes = nil, 0
		}

		batch, bytes = append(batch, key), bytes+size
	}

	if len(batch) > 0 {
		s.readBatch(ctx, batch, MaxBytes, rows)
	}

	return rows
}

// readBatch reads sessions of at most maxBytes each into rows, in one round trip.
func (s *Store) readBatch(ctx context.Context, keys []string, maxBytes int, rows map[string]row) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	calls := make([]redisx.Call, len(keys))
	for i, key := range keys {
		calls[i] = redisx.Call{Keys: []string{key}, Args: []any{maxBytes, 0}}
	}

	for i, cmd := range redisx.RunEach(ctx, s.rdb, readScript.Script, calls) {
		rows[keys[i]] = s.parseRow(cmd)
	}
}

// parseRow names only types in its errors: values may be secret.
func (s *Store) parseRow(cmd *redis.Cmd) (r row) {
	reply, err := cmd.Slice()
	switch {
	case errors.Is(err, redis.Nil):
		return row{err: sessions.ErrNotFound}
	case err != nil:
		return row{err: redisx.Unavailable("sessions", err)}
	case len(reply) != 2:
		return row{err: redisx.Unavailable("sessions", fmt.Errorf("unexpected reply of %d values", len(reply)))}
	}

	ms, _ := reply[1].(int64)
	if ms > 0 {
		r.expires = time.UnixMilli(ms).UTC()
	}

	value, returned := reply[0].(string)
	size, _ := reply[0].(int64)

	switch {
	case returned:
		r.owner, r.err = parseSession([]byte(value), s.path)
	case size > 0:
		r.size, r.err = int(size), errTooLarge
	default:
		r.err = errNotString
	}

	return r
}
