package topics

import (
	"context"
	"fmt"
	"strconv"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Deletion records that a topic was deleted. A topic can be deleted, refilled and deleted again, so it can have several
// Deletions. A broadcast "belongs to" the first one that happened at or after the broadcast's due time. Times are Unix
// ms, by the clock of the Redis server that stores the broadcasts.
type Deletion struct {
	At     int64 // 0 means that there is no deletion
	Oldest int64 // the due time of the oldest broadcast that had not reached all members yet, or 0

	// Send means that the fallbacks (such as emails) of the topic's broadcasts are sent despite the deletion.
	Send bool

	// Set by the Store.
	id    string
	ends  int64 // when the snapshot of the members expires
	saved int64 // how many members the snapshot had at first
}

// needsSnapshot reports whether the topic's broadcasts still need its members.
func (d Deletion) needsSnapshot() bool { return d.Oldest != 0 || d.Send }

// Serves reports whether a broadcast takes its recipients from the snapshot of the members that was made at this
// deletion. The deletion must be the one that DeletionsOf returns for dueAt. If the clock is set back, a broadcast that
// was published after the deletion can get a due time before the deletion. Requiring dueAt to be at least Oldest keeps
// such a broadcast from reaching the former members.
func (d Deletion) Serves(dueAt int64) bool { return d.Oldest != 0 && d.Oldest <= dueAt }

// deletionFormat is the format in which a Deletion is stored in the sorted set Keys.Deletions. It lacks the last field,
// Deletion.saved, which record.lua appends.
const deletionFormat = "%d %s %d %t"

func (d Deletion) encode() string {
	return fmt.Sprintf(deletionFormat, d.ends, d.id, d.Oldest, d.Send)
}

func parseDeletion(z redis.Z) (Deletion, error) {
	d := Deletion{At: int64(z.Score)}
	text, _ := z.Member.(string)

	if _, err := fmt.Sscanf(text, deletionFormat+" %d", &d.ends, &d.id, &d.Oldest, &d.Send, &d.saved); err != nil {
		return Deletion{}, redisx.Unavailable("read a topic's deletions", err)
	}

	return d, nil
}

// DeletionsOf returns, for each topic, the deletion to which a broadcast with this due time belongs. That is the zero
// Deletion if there is none.
func (s *Store) DeletionsOf(ctx context.Context, topics []string, dueAt int64) ([]Deletion, error) {
	lists, err := s.deletions(ctx, topics, redis.ZRangeBy{Min: strconv.FormatInt(dueAt, 10), Max: "+inf", Count: 1})
	if err != nil {
		return nil, err
	}

	first := make([]Deletion, len(topics))
	for i, list := range lists {
		if len(list) > 0 {
			first[i] = list[0]
		}
	}

	return first, nil
}

// snapshots returns the keys of each topic's snapshots, oldest first.
func (s *Store) snapshots(ctx context.Context, topics ...string) (map[string][]string, error) {
	lists, err := s.deletions(ctx, topics, redis.ZRangeBy{Min: "-inf", Max: "+inf"})
	if err != nil {
		return nil, err
	}

	keys := map[string][]string{}
	for i, list := range lists {
		for _, d := range list {
			if d.saved > 0 {
				keys[topics[i]] = append(keys[topics[i]], s.keys.Snapshot(topics[i], d))
			}
		}
	}

	return keys, nil
}

func (s *Store) deletions(ctx context.Context, topics []string, times redis.ZRangeBy) ([][]Deletion, error) {
	cmds, err := s.send(ctx, "read a topic's deletions", func(p redisx.Pipeline) {
		for _, topic := range topics {
			p.ZRangeByScoreWithScores(ctx, s.keys.Deletions(topic), &times)
		}
	})
	if err != nil {
		return nil, err
	}

	lists := make([][]Deletion, len(topics))
	for i, cmd := range cmds {
		for _, z := range cmd.(*redis.ZSliceCmd).Val() {
			d, err := parseDeletion(z)
			if err != nil {
				return nil, err
			}

			lists[i] = append(lists[i], d)
		}
	}

	return lists, nil
}
