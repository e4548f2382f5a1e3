package sending

import "herald/internal/redis/family"

var stateFamily = family.Declare(family.Family{
	Name: "sending1", Type: family.Hash, Ends: family.AtErasure, Housekeeping: true,
	Doc: "the [pause](fallbacks.md#pause-sending), and up to 1,000 discards",
})
