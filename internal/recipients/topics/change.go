package topics

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Limit: A large change of members is not atomic. It runs in steps of 500, so a reader can see part of it, and a
// user who is added while the topic is being deleted may stay a member. After a 503, retry the request, which
// completes the change and repairs the users' lists of topics.

// A membership is stored with the topic and in the user's index, which no script can write together on a
// Redis Cluster. So the index is written before a user joins and cleared after the user has left, and a
// change that stops halfway leaves at most a needless entry there.
//
// Two schedules of an addition A and a removal R would still leave a member without an entry:
//
//	A indexes, R leaves, R unindexes, A joins     so A indexes again at its end
//	R leaves, A indexes, A joins, R unindexes     so R checks the topic at its end, and indexes members
//
// If one of them fails before that last step, its retry repairs the index.

// Add stores memberships. It is fastest if those of one topic are next to each other.
func (s *Store) Add(ctx context.Context, list []Membership) error {
	for part := range slices.Chunk(list, chunk) {
		if _, err := s.index(ctx, part); err != nil {
			return err
		}
		if err := s.replicate(ctx, part, func(m Membership) string { return s.keys.Topics(m.UserID) }); err != nil {
			return err
		}
		if err := s.join(ctx, part); err != nil {
			return err
		}
		if err := s.reindex(ctx, part); err != nil {
			return err
		}
	}
	return nil
}

// Remove ends memberships, also those that a deleted topic has kept, and also if Redis is full.
func (s *Store) Remove(ctx context.Context, list []Membership) error {
	_, err := s.remove(ctx, list)

	return err
}

// remove is Remove, and returns how many of the users were members.
func (s *Store) remove(ctx context.Context, list []Membership) (removed uint64, _ error) {
	for part := range slices.Chunk(list, chunk) {
		n, err := s.drop(ctx, part, s.keys.Members)
		s.removed.Add(n)
		removed += n
		if err != nil {
			return removed, err
		}

		if err := s.dropFromSnapshots(ctx, part); err != nil {
			return removed, err
		}
		if err := s.unindex(ctx, part, s.keys.Topics, s.keys.Former); err != nil {
			return removed, err
		}
	}

	return removed, nil
}

// Repair writes the indexes of users again, for those of the topics of which they are members. Like a removal
// it checks the topics at its end.
func (s *Store) Repair(ctx context.Context, topics, userIDs []string) error {
	for _, topic := range topics {
		list, err := s.existing(ctx, Of(topic, userIDs))
		if err == nil {
			err = s.reindex(ctx, list)
		}
		if err != nil {
			return err
		}
		still, err := s.existing(ctx, list)
		if err == nil && len(still) < len(list) {
			err = s.unindex(ctx, slices.DeleteFunc(list, func(m Membership) bool { return slices.Contains(still, m) }), s.keys.Topics)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Erase ends all memberships of a user, also if Redis is full.
func (s *Store) Erase(ctx context.Context, userID string) error {
	_, err := s.Leave(ctx, userID, func(string) bool { return true })

	return err
}

// Leave removes a user from the topics that match, deleted ones included. It returns of how many the user was a member.
func (s *Store) Leave(ctx context.Context, userID string, matches func(topic string) bool) (left uint64, _ error) {
	leave := func(topics []string) error {
		list := in(slices.DeleteFunc(topics, func(topic string) bool { return !matches(topic) }), userID)
		if _, err := s.drop(ctx, list, s.keys.Leaving); err != nil {
			return err
		}

		n, err := s.remove(ctx, list)
		left += n

		return err
	}

	if err := s.walk(ctx, s.keys.Topics(userID), "", leave); err != nil {
		return left, err
	}

	cmds, err := s.send(ctx, "list memberships", func(p redisx.Pipeline) { p.ZRange(ctx, s.keys.Former(userID), 0, -1) })
	if err != nil {
		return left, err
	}

	for topics := range slices.Chunk(cmds[0].(*redis.StringSliceCmd).Val(), chunk) {
		if err := leave(topics); err != nil {
			return left, err
		}
	}

	return left, nil
}

func (s *Store) join(ctx context.Context, list []Membership) error {
	cmds, err := s.send(ctx, "add members", func(p redisx.Pipeline) {
		eachTopic(list, func(topic string, userIDs []string) {
			members := make([]redis.Z, len(userIDs))
			for i, userID := range userIDs {
				members[i].Member = userID
			}
			p.ZAdd(ctx, s.keys.Members(topic), members...)
		})
	})
	s.added.Add(sum(cmds))
	return err
}

// drop removes users from a zset of their topic, and returns how many were in it.
func (s *Store) drop(ctx context.Context, list []Membership, key func(topic string) string) (uint64, error) {
	cmds, err := s.send(ctx, "remove members", func(p redisx.Pipeline) {
		eachTopic(list, func(topic string, userIDs []string) { p.ZRem(ctx, key(topic), userIDs) })
	})
	return sum(cmds), err
}

func (s *Store) index(ctx context.Context, list []Membership) ([]redis.Cmder, error) {
	return s.send(ctx, "add to users' topics", func(p redisx.Pipeline) {
		for _, m := range list {
			p.ZAdd(ctx, s.keys.Topics(m.UserID), redis.Z{Member: m.Topic})
		}
	})
}

// reindex is index for entries that existed a moment ago, so it works even if Redis is full.
func (s *Store) reindex(ctx context.Context, list []Membership) error {
	cmds, err := s.index(ctx, list)
	if !redisx.Full(err) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	err = redisx.Insist(ctx, s.rdb, cmds...)

	return redisx.Wrap("add to users' topics", err)
}

// unindex clears some indexes of users who have left their topics.
func (s *Store) unindex(ctx context.Context, list []Membership, indexes ...func(userID string) string) error {
	return s.changeIndexes(ctx, list, func() error {
		_, err := s.send(ctx, "remove from users' topics", func(p redisx.Pipeline) {
			for _, index := range indexes {
				for _, m := range list {
					p.ZRem(ctx, index(m.UserID), m.Topic)
				}
			}
		})

		return err
	})
}

// changeIndexes calls remove, which takes memberships out of Keys.Topics, and then restores those that have begun again.
func (s *Store) changeIndexes(ctx context.Context, list []Membership, remove func() error) error {
	if err := s.replicate(ctx, list, func(m Membership) string { return s.keys.Members(m.Topic) }); err != nil {
		return err
	}
	if err := remove(); err != nil {
		return err
	}
	rejoined, err := s.existing(ctx, list)
	if err != nil {
		return err
	}
	return s.reindex(ctx, rejoined)
}

// replicate keeps a failover of one shard from undoing a step but not the next. A single server needs no
// wait, because it replicates in order.
func (s *Store) replicate(ctx context.Context, list []Membership, key func(Membership) string) error {
	if s.o.AwaitReplicas == nil || !redisx.Clustered(s.rdb) {
		return nil
	}
	slots := redisx.SlotRange{First: redisx.Slots}
	for _, m := range list {
		slot := redisx.Slot(key(m))
		slots.First, slots.Last = min(slots.First, slot), max(slots.Last, slot)
	}
	return s.o.AwaitReplicas(ctx, slots)
}

// sum adds up the replies of commands that return a count.
func sum(cmds []redis.Cmder) (n uint64) {
	for _, cmd := range cmds {
		n += uint64(cmd.(*redis.IntCmd).Val())
	}
	return n
}

// in returns the memberships of one user in some topics.
func in(topics []string, userID string) []Membership {
	list := make([]Membership, len(topics))
	for i, topic := range topics {
		list[i] = Membership{topic, userID}
	}
	return list
}
