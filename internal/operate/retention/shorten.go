package retention

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/retry"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisx"
)

// limitsKey returns the key that holds the retention (in ms) and the length to which all logs have been trimmed. It
// expires doneLife after the last node has stopped.
func (e *Extender) limitsKey() string { return limitsFamily.Key(e.keys.Keyspace) }

// shorten deletes the history that exceeds this node's retention and length. Then it stores those limits in limitsKey,
// and keeps renewing that key until ctx ends. To tell whether the limits were lowered, it compares them with the
// previous ones in limitsKey. Release 0.5.0 writes only doneKey, so if limitsKey is missing, shorten compares with
// extendedTo, which is the retention in doneKey, in ms.
func (e *Extender) shorten(ctx context.Context, extendedTo int64) {
	cleaned := e.cleanWhile(ctx, func() (bool, error) { return e.isLowered(ctx, extendedTo) })
	e.retry(ctx, e.recordLimits)

	// Clean again later, because some keys still have the old, longer expiry: those that were too recent for the first
	// cleanup, and those that other nodes wrote during a rolling restart.
	settle := min(e.o.Settle, time.Duration(e.needed)*time.Millisecond)
	if cleaned && redisx.Sleep(ctx, settle) {
		e.cleanWhile(ctx, func() (bool, error) { return true, nil })
	}

	for redisx.Sleep(ctx, time.Hour) {
		e.retry(ctx, e.recordLimits)
	}
}

// cleanWhile retries the cleanup until it succeeds or is no longer needed. It reports whether this node has done the
// cleanup.
func (e *Extender) cleanWhile(ctx context.Context, isNeeded func() (bool, error)) bool {
	backoff := retry.Backoff{Initial: time.Second, Max: time.Hour}
	failures := 1

	for {
		needed, err := isNeeded()
		if needed {
			err = e.o.Clean(ctx)
		}
		if err == nil {
			return needed
		}

		if !redisx.Sleep(ctx, backoff.Delay(failures)) {
			return false
		}
		if needed && !errors.Is(err, janitor.ErrTaken) {
			failures++
		}
	}
}

// cleanNow deletes the history that exceeds the limits. If another node is doing the same, it waits for that node
// first.
func (e *Extender) cleanNow(ctx context.Context) error {
	for {
		err := e.o.Clean(ctx)
		if !errors.Is(err, janitor.ErrTaken) || !redisx.Sleep(ctx, time.Second) {
			return err
		}
	}
}

func (e *Extender) isLowered(ctx context.Context, extendedTo int64) (bool, error) {
	if e.o.Lowered {
		return true, nil
	}

	ctx, cancel := context.WithTimeout(ctx, e.o.Inbox.Budget)
	defer cancel()

	record, err := e.rdb.Get(ctx, e.limitsKey()).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return false, err
	}

	retention, length := extendedTo, 0
	_, _ = fmt.Sscan(record, &retention, &length) // if the key is missing, retention and length stay as set above

	return retention > e.needed || length > e.o.Inbox.LogLength, nil
}

func (e *Extender) recordLimits(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, e.o.Inbox.Budget)
	defer cancel()

	record := fmt.Sprint(e.needed, e.o.Inbox.LogLength)

	return redisx.Insist(ctx, e.rdb, redisx.SetAndRenew(ctx, e.rdb, e.limitsKey(), record, doneLife))
}
