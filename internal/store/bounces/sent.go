package bounces

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// SentMessageIDs returns a function that reports whether one of a user's noted e-mails had a Message-ID. It fails with
// redisx.ErrUnavailable.
func (s *Store) SentMessageIDs(ctx context.Context, userID string) (func(messageID string) bool, error) {
	var members *redis.ZSliceCmd
	err := s.pipeline(ctx, "read the notes about e-mails", func(p redis.Pipeliner) {
		members = p.ZRangeWithScores(ctx, s.notesKey(userID), 0, -1)
	})
	if err != nil {
		return nil, err
	}

	sent := map[string]bool{}
	for _, hashed := range parseNotes(members.Val()).messageIDs {
		sent[hashed] = true
	}

	return func(messageID string) bool { return sent[hashMessageID(messageID)] }, nil
}
