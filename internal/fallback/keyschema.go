package fallback

import (
	"herald/internal/queue/delayed"
	"herald/internal/redis/keyschema"
)

var (
	resendsFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:resends", Type: keyschema.Hash, Ends: keyschema.AfterTime, Life: resendLife,
		Doc:   "pending [resends](pause-sending.md#resend-a-notification) by channel and notification",
		Shows: keyschema.Each("pendingResends", showResend),
	})
	resendClaimsFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:resendclaims", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: resendClaimLife,
		Doc:   "the messages that an operator has just resent, by the time (ms) at which they had failed",
		Shows: keyschema.Nothing("it is a lock"),
	})
	_ = delayed.Declare(delayed.Declaration{
		Queue: scheduledQueue, Pending: keyschema.Fallbacks,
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
