package delivery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// reviewPage is how many items of each lane one call of Review looks at.
const reviewPage = 1000

// Review looks at a page of the queue's items, because their turns may never come while the channel is paused. Each
// call goes on where the last has ended, so calls must not overlap.
//
// An item is removed if hasEnded reports true for it, or if it is older than longestLife. The Turn that hasEnded gets
// is not claimed, so its Send fails with ErrNotNow.
func (q *Queue) Review(ctx context.Context, hasEnded func(context.Context, *Turn) bool) error {
	_, mainErr := q.review(ctx, MainPartition, hasEnded)
	_, resendErr := q.review(ctx, ResendPartition, hasEnded)

	return errors.Join(mainErr, resendErr)
}

// ReviewAll is Review for all items of MainPartition.
func (q *Queue) ReviewAll(ctx context.Context, hasEnded func(context.Context, *Turn) bool) error {
	q.reviewedUpTo[MainPartition] = 0

	for {
		done, err := q.review(ctx, MainPartition, hasEnded)
		if done || err != nil {
			return err
		}
	}
}

// review looks at one page, and reports whether it was the last.
func (q *Queue) review(ctx context.Context, lane Partition, hasEnded func(context.Context, *Turn) bool) (isLast bool, _ error) {
	limited, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	start := q.reviewedUpTo[lane]

	page, err := q.rdb.ZRangeWithScores(limited, q.itemsKey(lane), start, start+reviewPage-1).Result()
	if err != nil {
		return false, err
	}

	q.reviewedUpTo[lane] += reviewPage

	for _, item := range page {
		t := q.unclaimedTurn(lane, item)

		_, isClaimed := q.ours.Load(t.member)
		if isClaimed || (!hasEnded(ctx, t) && t.Age < longestLife) {
			continue
		}

		err := q.settle(ctx, t, nil)
		if err != nil {
			return false, err
		}

		q.reviewedUpTo[lane]--
		q.runner.Look()
	}

	if len(page) < reviewPage {
		q.reviewedUpTo[lane] = 0
	}

	return len(page) < reviewPage, nil
}

// Unclaimed reports whether the turn comes from Review. Another node may be sending its message.
func (t *Turn) Unclaimed() bool { return t.unclaimed }

func (q *Queue) unclaimedTurn(lane Partition, item redis.Z) *Turn {
	t := q.decode(fmt.Sprint(item.Member), fmt.Sprint(item.Score), time.Now().UnixMilli())
	t.Lane = lane
	t.unclaimed = true

	return t
}
