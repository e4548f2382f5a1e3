package digests

import (
	"context"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

var (
	carryScript   = lua.Script("digest", "carry.lua")
	advanceScript = lua.Script("digest", "advance.lua")
)

// keptAfterClosing is how long the keys of an unfinished window are kept after it has closed. That is far longer than
// it may wait, so that its notifications still get a failure record if no node was running when the wait ended.
const keptAfterClosing = 3 * longestWait

// continuedMark marks a digest window that Carry has created. carry.lua stores the original window's lane name (see
// Lane.name) for the new window, with this prefix.
const continuedMark = "+"

// Carry moves some notifications from the digest window w to a new window, so that they are sent in a separate digest.
// next gives the new window's ID and closing time. summary becomes its State.Summary. Carry is idempotent.
func (s *Store) Carry(ctx context.Context, w Window, members []notify.ID, next Timer, summary bool) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	args := redisx.Values{
		"channel": w.Channel, "window": decimal(w.ID), "target": decimal(next.ID), "ids": idList(members),
		"closes": decimal(next.Closes), "keep": decimal(keptAfterClosing.Milliseconds()), "summary": redisx.Flag(summary),
	}

	return failure("continue a digest", s.run(ctx, carryScript, w.UserID, args).Err())
}

// Advance takes the finished notifications out of a window, forgets its failed attempts, and makes it close again after
// the given delay, or at once if it no longer closes at w.Closes.
// It returns the new closing time in Unix ms, or 0 if the window is empty and has therefore ended.
// target is an unused window ID, under which the finished notifications are remembered.
func (s *Store) Advance(
	ctx context.Context, w Timer, finished []notify.ID, target notify.ID, after time.Duration,
) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	args := redisx.Values{
		"channel": w.Channel, "window": decimal(w.ID), "finished": idList(finished), "target": decimal(target),
		"length": decimal(after.Milliseconds()), "expected": decimal(w.Closes),
		"keep": decimal(keptAfterClosing.Milliseconds()),
	}
	closes, err := s.run(ctx, advanceScript, w.UserID, args).Int64()

	return closes, failure("continue a digest", err)
}

func idList(ids []notify.ID) string {
	var texts []string
	for _, id := range ids {
		texts = append(texts, decimal(id))
	}

	return strings.Join(texts, " ")
}
