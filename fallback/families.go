package fallback

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/family"
)

var (
	resendsFamily = family.Declare(family.Family{
		Name: "user:{id}:resends", Type: family.Hash, Ends: family.AfterTime, Life: resendLife,
		Doc:   "pending [resends](pause-sending.md#resend-a-notification) by channel and notification",
		Shows: family.Each("pendingResends", showResend),
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: scheduledQueue, Pending: family.Fallbacks,
		Doc: "the timers of daily and weekly digests",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "postponed",
		Doc:   "the ends of quiet hours for fallbacks",
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: "postponed2",
		Doc:   "the ends of quiet hours for resends",
	})
)
