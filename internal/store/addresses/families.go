package addresses

import "herald/internal/redis/family"

// Both follow from the contacts, so neither is exported or counts as data.
var (
	indexFamily = family.Declare(family.Family{
		Name: "addresses1:{shard}", Type: family.ZSet, Ends: family.AtErasure, Housekeeping: true,
		Doc: "the users who have a contact, scored by 31 bits of a hash of the address; 64 shards, chosen by the user's id",
	})
	stateFamily = family.Declare(family.Family{
		Name: "addresses1:{<number>}:scan", Type: family.Hash, Ends: family.AfterTime, Housekeeping: true,
		Doc: "on each primary: whether a scan has completed the index of addresses, and when the next is due (ms); two days",
	})
)
