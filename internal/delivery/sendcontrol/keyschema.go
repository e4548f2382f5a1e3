package sendcontrol

import (
	"herald/internal/redis/keyschema"
	"herald/limiter"
)

var (
	stateFamily = keyschema.Declare(keyschema.Family{
		Name: "sending1", Type: keyschema.Hash, Ends: keyschema.AtErasure, Housekeeping: true,
		Doc: "the [pause](pause-sending.md#pause-all-sending), and up to 1,000 discards",
	})
	floodFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:flood1", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: limiter.MaxPer,
		Doc:   "the messages that count for `HERALD_FLOOD_LIMIT`, by time (ms)",
		Shows: keyschema.Nothing("it only counts recent emails, which the export has"),
	})
)
