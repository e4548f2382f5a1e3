package bounces

import "herald/internal/redis/keyschema"

var (
	addressFamily = keyschema.Declare(keyschema.Family{
		Name: "mailed1:{<hash>}", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the last 1,000 users who were emailed at an address, by their last email (ms); 90 days",
	})
	notesFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:mailed1", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: noteTTL, OwnErase: true,
		Doc:   "the last 500 notes about the user's emails and their [bounces](bounces.md), with addresses hashed",
		Shows: keyschema.Each("emails", showNote),
	})
	summaryFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:mailed1:last", Type: keyschema.ZSet, Ends: keyschema.AfterTime, Life: summaryTTL, OwnErase: true,
		Doc:   "when the user was first emailed, when last at each address, which is hashed, and when they last [complained](bounces.md) (ms)",
		Shows: keyschema.Each("emails", showSummary),
	})
	lockFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:mailed1:lock", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc:   "exists while a node acts on the user's bounces; 6 s, more with a long `HERALD_REDIS_TIMEOUT`",
		Shows: keyschema.Nothing("it is a lock"),
	})
	strikeFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:strike1", Type: keyschema.String, Ends: keyschema.AfterTime, Life: strikeTTL, Repaired: true,
		Doc:   "a [bounce](bounces.md#when-herald-suppresses-an-address) that takes a second one to suppress the address, which is hashed",
		Shows: keyschema.Each("emails", showStrike),
	})
	sendersFamily = keyschema.Declare(keyschema.Family{
		Name: "email:senders1", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "hashes of the last 100 sender addresses, by their last email (ms); 90 days",
	})
	workspaceSenderFamily = keyschema.Declare(keyschema.Family{
		Name: "email:from1:{<hash>}", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc: "when an email last had this address of a [workspace](workspaces.md) in From (ms); 90 days",
	})
	lastEventFamily = keyschema.Declare(keyschema.Family{
		Name: "email:event1", Type: keyschema.String, Ends: keyschema.AfterTime,
		Doc: "when a mail provider last posted an event (ms); 90 days",
	})
)
