package broker

import (
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/recipients"
)

func TestCopyDoesNotOvertakeOneThatFailed(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := New(rdb, Options{Budget: patience})
		rdb.Set(t.Context(), recipients.MutesFamily.Of(b.o.Keys, "ana"), "not a zset", 0)

		drafts := []notify.Draft{draft("ana", `1`), draft("ana", `2`), draft("bo", `2`)}
		drafts[0].About = "issue:1" // only this draft reads the mutes

		var copies []Copy
		for _, d := range drafts {
			copies = append(copies, Copy{Key: b.o.Keys.UserKey(d.UserID, "copies"), Name: string(d.Message)})
		}

		receipts, _ := b.PublishCopies(t.Context(), drafts, copies)
		if len(receipts) != 3 || receipts[0].Err == nil || receipts[1].Err == nil || receipts[2].ID == 0 {
			t.Errorf("the receipts are %+v", receipts)
		}
	})
}
