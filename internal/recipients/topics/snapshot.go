package topics

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"herald/internal/redis/redisx"
)

// If a deleted topic's broadcasts still need its members, the members' key is renamed, and becomes a snapshot. That
// empties the topic atomically, and later members get a new key. Nobody can join a snapshot, but a user who is removed
// from the topic is also removed from all of its snapshots.
//
// Each user has two sorted sets of topic names: Keys.Topics for current topics, and Keys.Former for deleted ones. After
// the rename, the topic's name moves atomically from the first set to the second, for one member at a time. So code
// that checks Keys.Topics before Keys.Former always finds the name, even after a crash. Removing a user from a topic
// clears the two sets in the same order.

var (
	recordScript = lua.Script("topic_record", "record.lua")
	retireScript = lua.Script("topic_retire", "retire.lua")
)

// retiredAtOnce is how many calls of retire.lua are sent in one round trip.
const retiredAtOnce = 64

// DeleteWithHistory is like Delete, but for a topic that may have broadcasts. It records the deletion, and keeps a
// snapshot of the members if one is needed. The record and the snapshot both expire after the duration life.
func (s *Store) DeleteWithHistory(ctx context.Context, topic string, d Deletion, life time.Duration) error {
	d.id = rand.Text()[:12]
	d.ends = d.At + life.Milliseconds()

	members, err := s.record(ctx, topic, d, life)
	if err != nil {
		return err
	}

	// Make sure that the caller's next broadcast is not accepted in the same millisecond as the deletion. It would then
	// count as having been published before the deletion.
	defer time.Sleep(time.Millisecond)

	switch {
	case members == 0:
		// The topic may be empty because an earlier attempt made the snapshot and then failed. Finish that attempt's
		// work.
		err = s.retireNewest(ctx, topic, life)
	case d.needsSnapshot():
		s.deleted.Add(1)
		s.removed.Add(members)
		err = s.retire(ctx, topic, s.keys.Snapshot(topic, d), life)
	default:
		return s.Delete(ctx, topic)
	}
	if err != nil {
		return err
	}

	return s.releaseLeftovers(ctx, topic)
}

// record runs record.lua, and returns how many members the topic had.
func (s *Store) record(ctx context.Context, topic string, d Deletion, life time.Duration) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()

	keys := []string{s.keys.Members(topic), s.keys.Deletions(topic), s.keys.Snapshot(topic, d)}
	members, err := recordScript.Run(ctx, s.rdb, keys, d.At, life.Milliseconds(), d.encode(), d.needsSnapshot(), d.Oldest).Uint64()
	if err != nil {
		return 0, redisx.Unavailable("delete a topic", err)
	}

	return members, nil
}

func (s *Store) retireNewest(ctx context.Context, topic string, life time.Duration) error {
	snapshots, err := s.snapshots(ctx, topic)
	if err != nil {
		return err
	}

	keys := snapshots[topic]
	if len(keys) == 0 {
		return nil
	}

	return s.retire(ctx, topic, keys[len(keys)-1], life)
}

// retire moves the topic from Keys.Topics to Keys.Former for each member of a snapshot.
func (s *Store) retire(ctx context.Context, topic, snapshot string, life time.Duration) error {
	return s.walk(ctx, snapshot, "", func(userIDs []string) error {
		return s.changeIndexes(ctx, Of(topic, userIDs), func() error {
			for some := range slices.Chunk(userIDs, retiredAtOnce) {
				if err := s.moveEntries(ctx, topic, some, life); err != nil {
					return err
				}
			}

			return nil
		})
	})
}

func (s *Store) moveEntries(ctx context.Context, topic string, userIDs []string, life time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()

	calls := make([]redisx.Call, len(userIDs))
	for i, userID := range userIDs {
		calls[i] = redisx.Call{Keys: s.keys.indexes(userID), Args: []any{topic, life.Milliseconds()}}
	}

	for _, reply := range redisx.RunEach(ctx, s.rdb, retireScript.Script, calls) {
		if err := reply.Err(); err != nil {
			return redisx.Unavailable("remove from users' topics", err)
		}
	}

	return nil
}

// dropFromSnapshots removes users from their topics' snapshots. Call it after removing the users from the topics
// themselves. In the opposite order, a topic that is deleted between the two steps would get a new snapshot that still
// contains the users.
func (s *Store) dropFromSnapshots(ctx context.Context, list []Membership) error {
	var topics []string
	eachTopic(list, func(topic string, _ []string) { topics = append(topics, topic) })

	snapshots, err := s.snapshots(ctx, topics...)
	if err != nil || len(snapshots) == 0 {
		return err
	}

	_, err = s.send(ctx, "remove former members", func(p redisx.Pipeline) {
		eachTopic(list, func(topic string, userIDs []string) {
			for _, key := range snapshots[topic] {
				p.ZRem(ctx, key, userIDs)
			}
		})
	})

	return err
}
