package fallback

import (
	"context"
	"fmt"

	"herald/internal/delivery"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/redis/redisx"
)

// beginResend stores the marker of a new resend (see resendsKey), and returns the resend's number and the time at which
// it was added. It returns nil if a resend of the notification is already queued. A marker can outlive its queue item,
// for example after the failover of one Cluster shard. In that case, beginResend replaces the old marker.
func (f *Fallback) beginResend(ctx context.Context, it *sendpolicy.Item) ([]int64, error) {
	marker, err := f.markResend(ctx, "begin", it)
	if err != nil || len(marker) == 2 {
		return marker, err
	}
	// This channel keeps messages in a separate queue of its own, which resendStored does not search. So assume that
	// the earlier resend is still pending.
	if it.Channel.Queued {
		return nil, nil
	}

	pending := *it
	pending.Resend = marker[0]

	stored, err := f.resendStored(ctx, &pending)
	if err != nil || stored {
		return nil, err
	}

	if _, err := f.markResend(ctx, "remove", &pending); err != nil {
		return nil, err
	}

	marker, err = f.markResend(ctx, "begin", it)
	if len(marker) != 2 {
		return nil, err
	}
	return marker, nil
}

// resendStored reports whether a resend is in its channel's queue, or among the messages that are postponed until quiet
// hours end. It checks the queue both before and after the postponed messages, because the resend can move in either
// direction between two checks.
func (f *Fallback) resendStored(ctx context.Context, it *sendpolicy.Item) (bool, error) {
	type place struct{ key, prefix string }
	queue := place{delivery.ResendPartition.ItemsKey(f.keys, it.Channel.Name), redisx.Escape(it.UserID)}
	quiet := place{f.postponed[delivery.ResendPartition].key(it.UserID), it.Channel.Name}

	for _, p := range []place{queue, quiet, queue} {
		found, err := f.hasMember(ctx, p.key, fmt.Sprintf("%s *%s%d*", p.prefix, sendpolicy.ResendMark, it.Resend))
		if err != nil || found {
			return found, err
		}
	}

	return false, nil
}

// hasMember reports whether any member of a sorted set matches a glob pattern.
func (f *Fallback) hasMember(ctx context.Context, key, pattern string) (bool, error) {
	var cursor uint64
	for {
		limited, cancel := context.WithTimeout(ctx, f.budget)
		found, next, err := redisx.ZScan(limited, f.rdb, key, cursor, pattern, 1000)
		cancel()
		if err != nil {
			return false, redisx.Unavailable("find a pending resend", err)
		}
		if len(found) > 0 || next == 0 {
			return len(found) > 0, nil
		}

		cursor = next
	}
}
