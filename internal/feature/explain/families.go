package explain

import "herald/internal/redis/family"

var (
	journalFamily = family.Declare(family.Family{
		Name: "user:{id}:journal", Type: family.List, Ends: family.WithLog,
		Doc:   "the last 4,000 outcomes of messages, spam complaints, labels of recalled notifications, reasons why nothing was stored or sent, and devices lost to other users, for the timeline",
		Shows: family.Each("events", showEvent),
	})
	failuresFamily = family.Declare(family.Family{
		Name: "failures1:{<channel>}", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "the last 1,000 [failures](troubleshooting.md#resend-the-messages-that-failed), all with score 0: a cursor that begins with the time (ms), a tab and JSON; for the retention",
	})
	missedFamily = family.Declare(family.Family{
		Name: "failures1:{<channel>}:users", Type: family.ZSet, Ends: family.AfterTime,
		Doc: "hashes of the last 2,000 users with a failure, by its time (ms); erasing others searches nothing",
	})
)
