package fallback

import (
	"herald/internal/delivery"
	"herald/internal/queue/delayed"
	"herald/internal/redis/family"
)

var (
	_ = family.Declare(family.Family{
		Name: "user:{id}:postponed", Type: family.ZSet, Ends: family.AfterTime, Life: postponedLife, Pending: family.Fallbacks,
		Doc:   "fallbacks that wait for the end of quiet hours",
		Shows: family.Each("postponedMessages", showPostponed),
	})
	_ = family.Declare(family.Family{
		Name: "user:{id}:postponed2", Type: family.ZSet, Ends: family.AfterTime, Life: postponedLife, Pending: family.Fallbacks,
		Doc:   "resends that wait for the end of quiet hours",
		Shows: family.Each("postponedMessages", showPostponed),
	})
	resendsFamily = family.Declare(family.Family{
		Name: "user:{id}:resends", Type: family.Hash, Ends: family.AfterTime, Life: resendLife,
		Doc:   "pending [resends](fallbacks.md#resend-a-notification) by channel and notification",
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

const postponedLife = delivery.LongestWait + family.Day
