package sending

import (
	"herald/internal/redis/family"
	"herald/limiter"
)

var (
	stateFamily = family.Declare(family.Family{
		Name: "sending1", Type: family.Hash, Ends: family.AtErasure, Housekeeping: true,
		Doc: "the [pause](pause-sending.md#pause-all-sending), and up to 1,000 discards",
	})
	floodFamily = family.Declare(family.Family{
		Name: "user:{id}:flood1", Type: family.ZSet, Ends: family.AfterTime, Life: limiter.MaxPer,
		Doc:   "the messages that count for `HERALD_FLOOD_LIMIT`, by time (ms)",
		Shows: family.Nothing("it only counts recent emails, which the export has"),
	})
)
