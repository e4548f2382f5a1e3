package topics

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Membership says that a user is a member of a topic. Both names must satisfy notify.ValidUserID.
type Membership struct{ Topic, UserID string }

// Of returns the memberships of some users in one topic.
func Of(topic string, userIDs []string) []Membership {
	list := make([]Membership, len(userIDs))
	for i, userID := range userIDs {
		list[i] = Membership{topic, userID}
	}
	return list
}

// Options configures a Store. The zero value works.
type Options struct {
	Keys   redisx.Keyspace
	Budget time.Duration // timeout of one round trip; default 300 ms

	// AwaitReplicas returns when the replicas of the slots have all earlier writes. Default: writes do not
	// wait for each other.
	AwaitReplicas func(context.Context, redisx.SlotRange) error
}

// Store reads and changes memberships. It is safe for concurrent use. Its methods fail only with
// redisx.ErrUnavailable; a change may then be partly applied, and is safe to retry.
type Store struct {
	// Static after construction.
	rdb  redisx.Commands
	keys Keys
	o    Options

	added, removed, deleted atomic.Uint64
}

// New returns a store. rdb must obey contexts.
func New(rdb redisx.Commands, o Options) *Store {
	o.Budget = cmp.Or(o.Budget, 300*time.Millisecond)
	return &Store{rdb: rdb, keys: Keys{o.Keys}, o: o}
}

// Stats holds counters since New.
type Stats struct {
	Added, Removed uint64 // memberships that began and ended
	Deleted        uint64 // topics that had members
}

// Stats returns the counters.
func (s *Store) Stats() Stats { return Stats{s.added.Load(), s.removed.Load(), s.deleted.Load()} }

// chunk is the most memberships that one round trip changes. That takes Redis about a millisecond.
const chunk = 500

// send makes one round trip with the commands that queue adds.
func (s *Store) send(ctx context.Context, operation string, queue func(redisx.Pipeline)) ([]redis.Cmder, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	p := redisx.NewPipeline(s.rdb)
	queue(p)
	cmds, err := p.Exec(ctx)
	if err != nil {
		return cmds, redisx.Unavailable(operation, err)
	}
	return cmds, nil
}

// eachTopic calls f for each run of memberships that have the same topic.
func eachTopic(list []Membership, f func(topic string, userIDs []string)) {
	for len(list) > 0 {
		topic, userIDs := list[0].Topic, []string(nil)
		for ; len(list) > 0 && list[0].Topic == topic; list = list[1:] {
			userIDs = append(userIDs, list[0].UserID)
		}
		f(topic, userIDs)
	}
}
