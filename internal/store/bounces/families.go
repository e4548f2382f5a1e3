package bounces

import "herald/internal/redis/family"

var (
	addressFamily = family.Declare(family.Family{
		Name: "mailed1:{<hash>}", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "the last 1,000 users who were emailed at an address, by their last email (ms); 7 days",
	})
	notesFamily = family.Declare(family.Family{
		Name: "user:{id}:mailed1", Type: family.ZSet, Ends: family.AfterTime, Life: noteTTL, OwnErase: true,
		Doc:   "the last 500 notes about the user's emails and their [bounces](bounces.md), with addresses hashed",
		Shows: family.Each("emails", showNote),
	})
	lockFamily = family.Declare(family.Family{
		Name: "user:{id}:mailed1:lock", Type: family.String, Ends: family.AfterTime,
		Doc:   "exists while a node acts on the user's bounces; 6 s, more with a long `HERALD_REDIS_TIMEOUT`",
		Shows: family.Nothing("it is a lock"),
	})
	strikeFamily = family.Declare(family.Family{
		Name: "user:{id}:strike1", Type: family.String, Ends: family.AfterTime, Life: strikeTTL,
		Doc:   "a [bounce](bounces.md#when-herald-suppresses-an-address) that takes a second one to suppress the address, which is hashed",
		Shows: family.Each("emails", showStrike),
	})
	sendersFamily = family.Declare(family.Family{
		Name: "email:senders1", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "hashes of the last 100 sender addresses, by their last email (ms); 7 days",
	})
	lastEventFamily = family.Declare(family.Family{
		Name: "email:event1", Type: family.String, Ends: family.AfterTime,
		Doc: "when a mail provider last posted an event (ms); 90 days",
	})
)
