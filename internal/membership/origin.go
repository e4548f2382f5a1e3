package membership

import (
	"context"
	"time"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// OriginFamily has a key on each primary. Two copies of the data whose keys differ belong to different deployments, or
// one of them has been emptied since.
var OriginFamily = keyschema.Declare(keyschema.Family{
	Name: "herald:origin1:{<number>}", Type: keyschema.String, Ends: keyschema.AtErasure, Housekeeping: true,
	Doc: "on each primary of your own Redis: when a node first started on its data (ms), for the [repair](backups.md#when-you-restore) after a restore",
})

// NoteOrigin writes the keys of OriginFamily that are missing. If Redis fails, that is left to the next node that starts.
func NoteOrigin(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) {
	for _, tag := range redisx.ShardTags(ctx, rdb, redisx.AllSlots) {
		rdb.SetNX(ctx, OriginFamily.Key(keys, tag), time.Now().UnixMilli(), 0)
	}
}
