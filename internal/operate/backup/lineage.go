package backup

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/redis/go-redis/v9"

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

// Descends reports whether the data of a server descends from the backup for which Census.Adopt has returned mark.
func Descends(ctx context.Context, socket string, keys redisx.Keyspace, mark string) bool {
	client := connect(socket, 0)
	defer func() { _ = client.Close() }()

	return client.ZScore(ctx, marksFamily.Key(keys), mark).Err() == nil
}
