package redisx

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"
)

// AnswerTime is how long an answer of Redis may take after the deadline that the request
// carries. A caller waits that much longer than Redis may still write, so that an answer on
// its way is read before the caller gives up.
const AnswerTime = time.Second

// Clock estimates Redis's clock from times that its answers carry and this process's
// monotonic clock. Scripts compare the estimate with TIME and refuse what comes too late.
//
// The estimate is early by at most the length of the call that it was learnt from, and not
// late. Deadlines are late only if Redis's clock, or its machine, stopped or stepped back
// while a call was in flight; the next answer corrects that. A clock that steps forward, and
// a pause of this process's machine, make deadlines early. Then Redis refuses, and the
// refusal carries the new time. It is safe for concurrent use.
type Clock struct {
	start  time.Time
	offset atomic.Int64 // Redis's Unix ms minus ms since start; 0: unknown
}

// NewClock returns a clock that knows no time yet.
func NewClock() *Clock { return &Clock{start: time.Now()} }

// Learn records Redis's time, in Unix ms, from the answer to a call that began at sent.
//
// Redis read its clock between sent and now, which bounds the offset on both sides. A
// recorded offset within these bounds is kept: it comes from a shorter call.
func (c *Clock) Learn(ms int64, sent time.Time) {
	least := ms - time.Since(c.start).Milliseconds() - 1
	most := ms - sent.Sub(c.start).Milliseconds() + 1
	if offset := c.offset.Load(); offset == 0 || offset < least || offset > most {
		c.offset.Store(least)
	}
}

// LearnText is Learn for a time as text. It ignores other text.
func (c *Clock) LearnText(ms string, sent time.Time) {
	if n, err := strconv.ParseInt(ms, 10, 64); err == nil {
		c.Learn(n, sent)
	}
}

// At returns Redis's time at t, in Unix ms. known is false before the first answer.
func (c *Clock) At(t time.Time) (ms int64, known bool) {
	offset := c.offset.Load()
	return offset + t.Sub(c.start).Milliseconds(), offset != 0
}

// Ask learns the time from Redis unless a time is known.
func (c *Clock) Ask(ctx context.Context, rdb Commands) error {
	if c.offset.Load() != 0 {
		return nil
	}
	sent := time.Now()
	t, err := rdb.Time(ctx).Result()
	if err == nil {
		c.Learn(t.UnixMilli(), sent)
	}
	return err
}
