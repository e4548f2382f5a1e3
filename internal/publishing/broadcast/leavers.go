package broadcast

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
)

// Reaches reports whether a user who has a copy of a broadcast is still in its audience. That holds for an
// announcement, for a broadcast that is no longer known, and after a deletion with pending=send. It fails
// with redisx.ErrUnavailable.
func (b *Broadcasts) Reaches(ctx context.Context, userID, id string) (bool, error) {
	r, err := b.readAudience(ctx, id)
	if errors.Is(err, ErrNotFound) || err == nil && r.mode != modeTopics {
		return true, nil
	} else if err != nil {
		return false, err
	}
	members, err := b.membersAmong(ctx, []string{userID}, r.audience.Topics)
	if err != nil || len(members) > 0 {
		return len(members) > 0, err
	}
	return b.keepsFallbacks(ctx, r, userID)
}

// HasFewRecipients reports whether a broadcast went to at most smallTopic members. It reports false if that is not known.
func (b *Broadcasts) HasFewRecipients(ctx context.Context, id string) bool {
	r, err := b.readAudience(ctx, id)

	return err == nil && r.mode == modeTopics && r.members <= smallTopic
}

// readAudience is readOne with a cache, for a broadcast that has copies. Only its mode, topics, time and number of
// members may be used, which no longer change.
func (b *Broadcasts) readAudience(ctx context.Context, id string) (*record, error) {
	if r, ok := b.audiences.Get(id); ok {
		return r, nil
	}

	r, err := b.readOne(ctx, id)
	if err == nil {
		b.audiences.Set(id, r)
	}

	return r, err
}

// leaversAtOnce is how many users' copies Withdraw reads in one round trip. A user can have thousands.
const leaversAtOnce = 16

// Withdraw recalls the copies of a topic's broadcasts from users who have been removed from it, except those
// that went to another of their topics too. It fails with redisx.ErrUnavailable, and is safe to retry.
func (b *Broadcasts) Withdraw(ctx context.Context, topic string, users []string) error {
	if err := b.barFollowers(ctx, topic, users); err != nil {
		return err
	}

	w := withdrawal{b: b, topic: topic, jobs: map[string]*record{}}
	running, err := b.runningFor(ctx, topic)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(users, leaversAtOnce) {
		if running != nil { // it may have checked their memberships just before they ended
			members, err := b.recipientsAmong(ctx, running, some)
			if err == nil {
				_, err = b.bar(ctx, running.id, without(some, members))
			}
			if err != nil {
				return err
			}
		}
		if err := w.recall(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

// runningFor returns the first job of a topic, which may have read members and not served them, or nil.
func (b *Broadcasts) runningFor(ctx context.Context, topic string) (*record, error) {
	within, cancel := b.budget(ctx)
	defer cancel()
	line, err := b.rdb.ZRangeByLex(within, b.linesKey(), &redis.ZRangeBy{Min: topics.After(topic), Max: "(" + topic + "\v", Count: 1}).Result()
	if err != nil {
		return nil, redisx.Unavailable("find a topic's job", err)
	}
	if len(line) == 0 {
		return nil, nil
	}
	r, err := b.readOne(ctx, line[0][strings.LastIndexByte(line[0], ' ')+1:])
	if errors.Is(err, ErrNotFound) {
		return nil, nil
	}
	return r, err
}

// withdrawal is one call of Withdraw.
type withdrawal struct {
	b     *Broadcasts
	topic string
	jobs  map[string]*record // the jobs that were read; nil for one that lacks this topic
}

func (w *withdrawal) recall(ctx context.Context, users []string) error {
	within, cancel := w.b.budget(ctx)
	defer cancel()
	keys, copies := make([]string, len(users)), make([]*redis.ZSliceCmd, len(users))
	for i, user := range users {
		keys[i] = w.b.copiesKey(user)
	}
	redisx.PipelineEach(within, w.b.rdb, keys, func(p redisx.Pipeline, i int) { copies[i] = p.ZRangeWithScores(within, keys[i], 0, -1) })
	for i, user := range users {
		if err := copies[i].Err(); err != nil && !foreign(err) {
			return redisx.Unavailable("find a user's copies", err)
		}
		if err := w.recallFrom(ctx, user, copies[i].Val()); err != nil {
			return err
		}
	}
	return nil
}

// recallFrom recalls events, so that groups keep those of other origins.
func (w *withdrawal) recallFrom(ctx context.Context, user string, copies []redis.Z) error {
	for some := range slices.Chunk(copies, stepWeight/copyWeight) {
		list, err := w.revisions(ctx, user, some)
		if err == nil && len(list) > 0 {
			err = w.b.paced(ctx, len(list), 0, 0, func() error { return w.b.revise(ctx, list) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// revisions returns the recalls for some members of a user's copiesKey.
func (w *withdrawal) revisions(ctx context.Context, user string, copies []redis.Z) (list []revision, _ error) {
	if err := w.readJobs(ctx, copies); err != nil {
		return nil, err
	}
	stays := map[string]bool{} // by list of topics
	for _, c := range copies {
		id, _ := c.Member.(string)
		if w.jobs[id] == nil || copyID(c.Score) == 0 {
			continue
		}
		job := w.jobs[id]
		audience := strings.Join(job.audience.Topics, "\n")
		if _, known := stays[audience]; !known {
			members, err := w.b.membersAmong(ctx, []string{user}, job.audience.Topics)
			if err != nil {
				return nil, err
			}
			stays[audience] = len(members) > 0
		}
		keeps := stays[audience]
		if !keeps && len(job.audience.Topics) > 1 {
			var err error
			if keeps, err = w.b.keepsFallbacks(ctx, job, user); err != nil {
				return nil, err
			}
		}
		if !keeps {
			list = append(list, revision{user, copyID(c.Score), &record{id: id, recalled: true, onlyEvent: true, group: job.group, at: job.at}})
		}
	}
	return list, nil
}

func (w *withdrawal) readJobs(ctx context.Context, copies []redis.Z) error {
	var unknown []string
	for _, c := range copies {
		id, _ := c.Member.(string)
		if _, known := w.jobs[id]; !known {
			unknown, w.jobs[id] = append(unknown, id), nil
		}
	}
	records, err := w.b.read(ctx, []string{"v", "mode", "topics", "at", "group"}, unknown...)
	for _, r := range records {
		if slices.Contains(r.audience.Topics, w.topic) {
			w.jobs[r.id] = r
		}
	}
	return err
}

// BarSelected keeps the selected broadcasts to topics that are scheduled or running from giving a user a copy. It
// fails with redisx.ErrUnavailable, and is safe to retry.
func (b *Broadcasts) BarSelected(ctx context.Context, userID string, sel *notify.Selection) error {
	within, cancel := b.budget(ctx)
	defer cancel()

	ids, err := b.rdb.ZRange(within, b.openKey(), 0, -1).Result()
	if err != nil {
		return redisx.Unavailable("list broadcasts", err)
	}

	for some := range slices.Chunk(ids, listBatch) {
		records, err := b.read(ctx, []string{"v", "mode", "audience", "draft"}, some...)
		if err != nil {
			return err
		}

		for _, r := range records {
			if r.mode != modeTopics || !sel.Matches(r.draft.Labels()) {
				continue
			}
			if _, err := b.bar(ctx, r.id, []string{userID}); err != nil {
				return err
			}
		}
	}

	return nil
}
