package emailcontent

import (
	"encoding/hex"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/keyschema"
)

// keptAfterDue is how long an email's content is kept after the email is first due. The email may still wait a week for
// a digest, another week for the user's weekly schedule, and a day for retries.
const keptAfterDue = 16 * keyschema.Day

var (
	contentFamily = keyschema.Declare(keyschema.Family{
		Name: "email1:{<emailId>}", Type: keyschema.Hash, Ends: keyschema.AfterTime,
		Doc: "the field [`email`](email-content.md) of one request, with its attachments and its values for each recipient; until no email needs it, and at most 16 days after its fallback is due",
	})
	ledgerFamily = keyschema.Declare(keyschema.Family{
		Name: "email:files1", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "each `emailId` of a request with more than 16 KiB of [attachments](attachments.md), by its last check (ms), and the sum of their sizes",
	})
	reserveFamily = keyschema.Declare(keyschema.Family{
		Name: "email:reserve1:<hash of the workspace>", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "like `email:files1`, for the files that one workspace has stored in its " +
			"[reserve](attachments.md#keep-files-from-filling-redis)",
	})
	ofResourceFamily = keyschema.Declare(keyschema.Family{
		Name: "email1:of:{<hash of about>}:<hash of the workspace>", Type: keyschema.ZSet, Ends: keyschema.AfterTime,
		Doc: "`emailId`, kind and ref of the requests about a resource, for edits and recalls, by their end (ms)",
	})
	ofUserFamily = keyschema.Declare(keyschema.Family{
		Name: "user:{id}:email1", Type: keyschema.ZSet, Ends: keyschema.AfterTime, OwnErase: true,
		Life:  notify.MaxAheadSeconds*time.Second + notify.MaxFallback + keptAfterDue,
		Doc:   "each `emailId` that names the user, for erasures, by its end (ms)",
		Shows: keyschema.Nothing("it is an index of random ids, and reply addresses are credentials"),
	})
)

func (s *Store) key(id string) string { return contentFamily.Key(s.o.Keys, id) }

func (s *Store) userKey(userID string) string { return ofUserFamily.Of(s.o.Keys, userID) }

func (s *Store) ledgerKey() string { return ledgerFamily.Key(s.o.Keys) }

// reserveKey returns the key of a workspace's ledger. Requests without a workspace share the one for "".
func (s *Store) reserveKey(workspace string) string {
	return reserveFamily.Key(s.o.Keys, hex.EncodeToString([]byte(checksumOf([]byte(workspace)))))
}

// resourceKey returns the key of a resource's index of emails. name is a resources.Name.
func (s *Store) resourceKey(name string) string {
	return ofResourceFamily.Key(s.o.Keys, strings.Split(name, ":")...)
}
