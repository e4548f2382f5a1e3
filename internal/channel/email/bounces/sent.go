package bounces

import (
	"context"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// SentMessageIDs returns a function that looks up when the user's email with a given Message-ID was sent, in Unix ms.
// That function returns 0 for an unknown Message-ID. SentMessageIDs fails with redisx.ErrUnavailable.
func (s *Store) SentMessageIDs(ctx context.Context, userID string) (func(messageID string) int64, error) {
	var members *redis.ZSliceCmd
	err := s.pipeline(ctx, "read the notes about emails", func(p redisx.Pipeline) {
		members = p.ZRangeWithScores(ctx, s.notesKey(userID), 0, -1)
	})
	if err != nil {
		return nil, err
	}

	sent := map[string]int64{}
	for m, hashed := range parseNotes(members.Val()).messageIDs {
		sent[hashed] = max(sent[hashed], m.at)
	}

	return func(messageID string) int64 { return sent[hashMessageID(messageID)] }, nil
}
