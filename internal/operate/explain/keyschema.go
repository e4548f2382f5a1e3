package explain

import "herald/internal/redis/keyschema"

var (
	journalFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:journal", Type: keyschema.List, Ends: keyschema.WithLog,
		Doc:   "the last 4,000 outcomes of messages, spam complaints, labels of recalled notifications, reasons why nothing was stored or sent, and devices lost to other users, for the timeline",
		Shows: keyschema.Each("events", showEvent),
	})
	failuresFamily = keyschema.Declare(keyschema.Family{
		Name: "failures1:{<channel>}", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "the last 1,000 [failures](troubleshooting.md#resend-the-messages-that-failed), all with score 0: a cursor that begins with the time (ms), a tab and JSON; for the retention. `email_suppressed` lists skipped emails likewise, and `<channel>_resent` the last 2,000 resends that were sent",
	})
	missedFamily = keyschema.Declare(keyschema.Family{
		Name: "failures1:{<channel>}:users", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "hashes of the last 2,000 users with a failure, by its time (ms); erasing others searches nothing",
	})
)
