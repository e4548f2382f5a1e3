package broadcast

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Fate is what Redis knows about one user's copy of a broadcast.
type Fate struct {
	Status // zero if the broadcast is unknown; the user may still have a copy

	Copy      notify.ID // 0: none was stored
	SkippedAt time.Time // when preferences ruled the copy out; zero: they did not

	Workspace string
	Title     string // as last edited; it may be cut, and is "" after a recall

	Recalled  bool // also while the recall has not reached every copy
	Ephemeral bool
	Ended     bool // an announcement reaches no more users
	Outlived  bool // it began before the retention, so the note of a copy may have expired
	Excepted  bool // never true once a job has finished, because it then forgets its except
	Member    bool // of one of its topics, now
	Recipient bool // like Member, but of the snapshot if the topic was deleted before the job was done
	Passed    bool // the job will not visit the user any more
	Waiting   bool // for an earlier job that shares a topic

	RevokedTopic string // one of its topics that was deleted since, without pending=send
	RevokedAt    time.Time
}

// fateFields add how far a job has got, and what it is about.
var fateFields = slices.Concat(allFields, []string{"cursor", "page", "sent", "title"})

// Fate looks up a user's copy of the broadcast with a ValidID. It only reads, so it is not a contact. It fails
// with redisx.ErrUnavailable, or for a record of a later release.
func (b *Broadcasts) Fate(ctx context.Context, id, userID string) (f Fate, _ error) {
	// The record comes first: a job that had passed the user by then has already noted the copy.
	list, err := b.read(ctx, fateFields, id)
	if err != nil {
		return Fate{}, err
	}
	lookups := []lookup{{b.copiesKey(userID), id}, {b.announcedKey(userID), id}, {b.dueKey(), id}}
	for _, r := range list {
		for _, topic := range r.audience.Topics {
			lookups = append(lookups, lookup{b.topics.Members(topic), userID})
		}
	}
	scores, err := b.scores(ctx, lookups)
	if err != nil {
		return Fate{}, err
	}
	notes, due, memberships := scores[:2], scores[2], scores[3:]
	for _, note := range notes {
		if note == nil {
			continue
		}
		if f.Copy = copyID(*note); wasMuted(*note) {
			f.SkippedAt = time.UnixMilli(int64(*note))
		}
	}
	if len(list) == 0 {
		return f, nil
	}
	r := list[0]
	f.Status, f.Recalled, f.Ephemeral = r.status(), r.recalled, r.mode == modeEphemeral
	if !r.recalled { // a 0.3.0 node leaves the title
		f.Title = r.title
	}
	f.Workspace = r.thing.Workspace
	f.Excepted = r.audience.Excludes(userID)
	f.Member = slices.ContainsFunc(memberships, func(score *float64) bool { return score != nil })
	if err := b.noteDeletions(ctx, &f, r, userID); err != nil {
		return Fate{}, err
	}
	if r.older && r.mode == modeTopics && !f.Member {
		f.SkippedAt = time.Time{} // that release also bars a member who has left with this note
	}
	if r.begun != 0 {
		f.Ended = r.mode == modeEveryone && r.begun+r.lasts <= b.now()
		f.Outlived = r.begun+b.retention().Milliseconds() <= b.now()
		f.Passed = r.sent || userID <= r.cursor && !slices.Contains(split(r.page), userID)
		f.Waiting = r.finished == 0 && !r.sent && due == nil
	}
	return f, nil
}

// noteDeletions adds to f what has followed from deletions of a broadcast's topics.
func (b *Broadcasts) noteDeletions(ctx context.Context, f *Fate, r *record, userID string) error {
	if len(r.audience.Topics) == 0 {
		return nil
	}

	deletions, err := b.members.DeletionsOf(ctx, r.audience.Topics, r.at)
	if err != nil {
		return err
	}

	for i, d := range deletions {
		if d.At != 0 && !d.Send {
			f.RevokedTopic, f.RevokedAt = r.audience.Topics[i], time.UnixMilli(d.At)
		}
	}

	found, err := b.usersIn(ctx, []string{userID}, b.recipientKeys(r, deletions))
	f.Recipient = len(found) > 0

	return err
}

// Notes returns the broadcasts that have visited a user: the ids of the copies, and for the others when they were
// ruled out. It fails with redisx.ErrUnavailable.
func (b *Broadcasts) Notes(ctx context.Context, userID string) (copies map[notify.ID]string, skipped map[string]time.Time, _ error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	copies, skipped = map[notify.ID]string{}, map[string]time.Time{}
	for _, key := range []string{b.copiesKey(userID), b.announcedKey(userID)} {
		notes, err := b.rdb.ZRangeWithScores(ctx, key, 0, -1).Result()
		if err != nil && !foreign(err) {
			return nil, nil, redisx.Unavailable("look up a user's copies of broadcasts", err)
		}
		for _, note := range notes {
			switch id, _ := note.Member.(string); {
			case !ValidID(id): // a revision
			case copyID(note.Score) != 0:
				copies[copyID(note.Score)] = id
			default:
				skipped[id] = time.UnixMilli(int64(note.Score))
			}
		}
	}
	return copies, skipped, nil
}

// lookup names a member of a zset.
type lookup struct{ key, member string }

// scores returns the score of each lookup, or nil if there is none.
func (b *Broadcasts) scores(ctx context.Context, lookups []lookup) ([]*float64, error) {
	ctx, cancel := b.budget(ctx)
	defer cancel()
	keys, cmds := make([]string, len(lookups)), make([]*redis.FloatCmd, len(lookups))
	for i, l := range lookups {
		keys[i] = l.key
	}
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { cmds[i] = p.ZScore(ctx, keys[i], lookups[i].member) })
	scores := make([]*float64, len(lookups))
	for i, cmd := range cmds {
		if score, err := cmd.Result(); err == nil {
			scores[i] = &score
		} else if !errors.Is(err, redis.Nil) && !foreign(err) {
			return nil, redisx.Unavailable("look up a user's copy of a broadcast", err)
		}
	}
	return scores, nil
}
