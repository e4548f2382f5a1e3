package digests

import (
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// itemOf returns the ID of the inbox item that now shows the notification group to which m belongs, or 0 if the group
// is gone. Each new event of a group replaces its item, so this ID may be newer than m.ID.
func (s *Store) itemOf(ctx context.Context, userID, key string, m Member) (notify.ID, error) {
	if m.Origin() == 0 {
		return s.Newest(ctx, userID, key, m.ID)
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	score, err := s.rdb.ZScore(ctx, s.keys.Changes(userID), "o"+decimal(m.Origin())).Result()

	return inbox.CollapsedID(score), failure("follow a group", err)
}

// WasSplit reports whether a user may have several unread groups with the same collapse key. That happens when an event
// had to start a new group instead of joining the existing one (see internal/publishing/broker/split.lua).
func (s *Store) WasSplit(ctx context.Context, userID, key string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	err := s.rdb.ZScore(ctx, s.keys.Changes(userID), inbox.CollapseMember(key)+" split").Err()

	return err == nil, failure("look up a group's split", err)
}

// earlierItem returns the ID of the inbox item that now shows the notification group to which the notification member
// belongs. It is needed when a newer group uses the same collapse key, and successor is that newer group's inbox item.
// It returns 0 if the older group is gone.
func (s *Store) earlierItem(ctx context.Context, userID, key string, member, successor notify.ID) (notify.ID, error) {
	if member >= successor {
		return 0, nil
	}

	between := &redis.ZRangeBy{Min: inbox.GroupScore(member), Max: inbox.GroupScore(successor - 1)}
	records, err := s.rdb.ZRangeByScoreWithScores(ctx, s.keys.Changes(userID), between).Result()
	if err != nil {
		return 0, failure("follow a group", err)
	}

	for _, record := range records {
		text, _ := record.Member.(string)
		origin := inbox.GroupOrigin([]string{text})
		if origin == 0 || origin > member {
			continue
		}

		id := inbox.CollapsedID(record.Score)
		entries, err := s.rdb.XRange(ctx, s.keys.Log(userID), decimal(id), decimal(id)).Result()
		if err != nil {
			return 0, failure("follow a group", err)
		}
		if len(entries) == 1 && hasCollapseKey(entries[0], key) {
			return id, nil
		}
	}

	return 0, nil
}

func hasCollapseKey(entry redis.XMessage, key string) bool {
	frame, _ := entry.Values["f"].(string)
	envelope, _, _ := strings.Cut(frame, `,"message":`)

	return strings.Contains(envelope, `,"collapseKey":"`+inbox.CollapseName(key)+`"`)
}
