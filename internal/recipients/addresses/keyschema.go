package addresses

import "herald/internal/redis/keyschema"

// Both keys can be rebuilt from the contacts, so `gateway export` leaves them out, and a Redis that has only these keys
// counts as empty.
var (
	indexFamily = keyschema.Declare(keyschema.Family{
		Name: "addresses1:{shard}", Type: keyschema.ZSet, Ends: keyschema.AtErasure, Housekeeping: true, Repaired: true,
		Doc: "the users who have a contact, scored by 31 bits of a hash of the address; 64 shards, chosen by the user's id",
	})
	stateFamily = keyschema.Declare(keyschema.Family{
		Name: "addresses1:{<number>}:scan", Type: keyschema.Hash, Ends: keyschema.AfterTime, Housekeeping: true,
		Doc: "on each primary: whether a scan has completed the index of addresses, and when the next is due (ms); two days",
	})
)
