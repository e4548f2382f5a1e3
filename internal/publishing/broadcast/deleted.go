package broadcast

import (
	"context"
	"slices"
	"strconv"
	"time"

	"herald/internal/recipients/topics"
)

// Deleting a topic stops future broadcasts, but not the ones that were already due. The deletion keeps a snapshot of
// the members (see package topics), and those broadcasts' jobs read the snapshot instead of the topic. The deletion
// cannot update the jobs, because they are in another Redis Cluster slot. Instead, a job checks for a deletion each
// time it has read members.

// DeletionLife returns how long a topic's deletion must be remembered. A broadcast's job may be paused for a week, and
// the notifications that it then delivers are kept for the retention period.
func (b *Broadcasts) DeletionLife() time.Duration { return b.retention() + 7*24*time.Hour }

// PlanDeletion returns the topics.Deletion that the caller must store in order to delete a topic now. It records when
// the topic's oldest unsent broadcast was due. It fails with redisx.ErrUnavailable.
func (b *Broadcasts) PlanDeletion(ctx context.Context, topic string) (topics.Deletion, error) {
	reply, err := b.evalTimed(ctx, unsentScript, []string{b.dueKey(), b.openKey(), b.linesKey()}, topic)
	if err != nil {
		return topics.Deletion{}, err
	}

	now, _ := strconv.ParseInt(reply[1], 10, 64)
	d := topics.Deletion{At: now}

	for ids := range slices.Chunk(reply[2:], listBatch) {
		records, err := b.read(ctx, []string{"v", "mode", "topics", "at", "begun"}, ids...)
		if err != nil {
			return topics.Deletion{}, err
		}

		for _, r := range records {
			isDue := r.begun != 0 || r.at <= now
			if !isDue || r.mode != modeTopics || !slices.Contains(r.audience.Topics, topic) {
				continue
			}

			d.At = max(d.At, r.at) // the clock may have been set back
			if d.Oldest == 0 || r.at < d.Oldest {
				d.Oldest = r.at
			}
		}
	}

	return d, nil
}

// memberKeys returns the keys of the current members of some topics.
func (b *Broadcasts) memberKeys(names []string) []string {
	keys := make([]string, len(names))
	for i, topic := range names {
		keys[i] = b.topics.Members(topic)
	}

	return keys
}

// recipientKeys returns the keys that hold a job's recipients: each topic's members, or its snapshot if the topic was
// deleted.
func (b *Broadcasts) recipientKeys(r *record, deletions []topics.Deletion) []string {
	keys := b.memberKeys(r.audience.Topics)
	for i, d := range deletions {
		if d.Serves(r.at) {
			keys[i] = b.topics.Snapshot(r.audience.Topics[i], d)
		}
	}

	return keys
}

// readRecipients calls read with keys, which are a guess at the keys of a job's recipients. If a deletion shows that
// the guess was wrong, it calls read again with the right keys.
func (b *Broadcasts) readRecipients(ctx context.Context, r *record, keys []string, read func(keys []string) error) error {
	for {
		if err := read(keys); err != nil {
			return err
		}

		deletions, err := b.members.DeletionsOf(ctx, r.audience.Topics, r.at)
		if err != nil {
			return err
		}

		actual := b.recipientKeys(r, deletions)
		if slices.Equal(actual, keys) {
			return nil
		}

		keys = actual
	}
}

// recipientsAmong filters users down to those who should get a copy of the job's broadcast.
func (b *Broadcasts) recipientsAmong(ctx context.Context, r *record, users []string) (found []string, _ error) {
	err := b.readRecipients(ctx, r, b.memberKeys(r.audience.Topics), func(keys []string) (err error) {
		found, err = b.usersIn(ctx, users, keys)

		return err
	})

	return found, err
}

// keepsFallbacks reports whether a user should still get a broadcast's fallback messages, although its topic was
// deleted. That is so if the topic was deleted with pending=send while the user was a member, and the user has not been
// removed since. The caller must check the topic's current members first. In the opposite order, a deletion between the
// two checks would hide the user from both.
func (b *Broadcasts) keepsFallbacks(ctx context.Context, r *record, userID string) (bool, error) {
	deletions, err := b.members.DeletionsOf(ctx, r.audience.Topics, r.at)
	if err != nil {
		return false, err
	}

	var keys []string
	for i, d := range deletions {
		if d.Send {
			keys = append(keys, b.topics.Snapshot(r.audience.Topics[i], d))
		}
	}
	if len(keys) == 0 {
		return false, nil
	}

	found, err := b.usersIn(ctx, []string{userID}, keys)

	return len(found) > 0, err
}
