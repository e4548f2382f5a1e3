package recipients

import (
	"context"

	"herald/internal/inbox"
	"herald/internal/redis/redisx"
)

// NoteCopied queues the changes to a user's state that write.lua and writeworkspace.lua would have made, for a caller
// that has copied a key of PreferencesFamily or WorkspacesFamily itself. record is the value of the former, or "".
func NoteCopied(ctx context.Context, p redisx.Pipeline, keys redisx.Keyspace, userID, record string) {
	state := inbox.Keys{Keyspace: keys}.State(userID)

	p.HDel(ctx, state, noRecord, noWorkspaces)
	if record != "" && record[0] > indexedRecord {
		p.HSet(ctx, state, "paused", "")
	}
}
