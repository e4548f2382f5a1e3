package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/membership"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Each backup adds a random mark to the data just before it takes the snapshot. Data that has a backup's newest mark
// descends from that backup. Data that was emptied since, or restored from an older backup, lacks the mark.
// A restore sets the score of the newest mark to the time, in Unix ms, so that a repair knows which users are new.
var marksFamily = keyschema.Declare(keyschema.Family{
	Name: "herald:backups1", Type: keyschema.ZSet, Ends: keyschema.AtErasure, Housekeeping: true,
	Doc: "with `--data`, a random mark for each of the last 2,000 backups, in order",
})

const maxMarks = 2000

var noMark = redis.Z{Member: ""}

// Mark adds a mark to each deployment's data on a server, also if it is full.
func (c *Census) Mark(ctx context.Context, socket string) (err error) {
	client := connect(socket, 0)
	defer func() { _ = client.Close() }()

	for keys := range c.Keyspaces {
		newest, readErr := newestMark(ctx, client, keys)
		added := client.ZAdd(ctx, marksFamily.Key(keys), redis.Z{Member: rand.Text(), Score: newest.Score + 1})
		trimmed := client.ZRemRangeByRank(ctx, marksFamily.Key(keys), 0, -maxMarks-1)

		err = errors.Join(err, readErr, redisx.Insist(ctx, client, added, trimmed))
	}

	return err
}

// newestMark returns noMark if there is none.
func newestMark(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) (redis.Z, error) {
	marks, err := rdb.ZRangeWithScores(ctx, marksFamily.Key(keys), -1, -1).Result()
	if len(marks) == 0 {
		return noMark, err
	}

	return marks[0], nil
}

// Replaced describes data that a restore has replaced.
type Replaced struct {
	Descends bool // from the backup
	Later    bool // it descends from a later backup too
	Used     bool // a gateway may have run on it since it was restored itself
	Paused   bool // by that restore
}

// Examine describes the data of a server. mark is what Census.Adopt has returned for the backup.
func Examine(ctx context.Context, socket string, keys redisx.Keyspace, mark string, restoredAt time.Time) Replaced {
	client := connect(socket, 0)
	defer func() { _ = client.Close() }()

	laterMarks, markErr := client.ZRevRank(ctx, marksFamily.Key(keys), mark).Result()
	used := membership.MayHaveStarted(ctx, client, keys, restoredAt)
	sending, err := sendcontrol.New(client, keys, time.Minute, nil).Refresh(ctx)

	return Replaced{Descends: markErr == nil, Later: laterMarks > 0, Used: used, Paused: err == nil && sending.Restored()}
}
