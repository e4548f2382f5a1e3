package recipients

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"herald/internal/base/retry"
	"herald/internal/inbox"
	"herald/internal/pubsub"
	"herald/internal/redis/redisx"
)

// updatePatience is for how many budgets a write competes with other changes of the same document.
const updatePatience = 20

// Update changes a user's document, tells the user's connections, and returns the result. If another change
// comes in between, it calls change again with the newer document, so neither is lost. An error of change is
// returned as it is, and nothing is stored. An unsubscribe stays unless change turns e-mail on. What it turns off,
// it also takes from the opt-ins in the user's workspaces. A full Redis accepts only a change that opts out of
// something, or removes the document.
func (s *Store) Update(ctx context.Context, userID string, change func(*Document) error) (Document, error) {
	return s.update(ctx, userID, choosing, change)
}

// purpose is why a document is changed.
type purpose int

const (
	choosing  purpose = iota
	optingOut         // it succeeds in a full Redis, and beyond any limit
	restoring         // likewise, and it may end an unsubscribe and leaves other documents alone
)

func (s *Store) update(ctx context.Context, userID string, why purpose, change func(*Document) error) (Document, error) {
	var before, d Document
	var cleared switchChanges
	read := func(ctx context.Context) (string, error) { return s.read(ctx, userID) }

	err := s.compete(ctx, read, func(ctx context.Context, record string) (current string, done bool, _ error) {
		before, _ = documentOf(record) // a damaged one is replaced
		before.dropEndedPause(time.Now())
		d = before.clone()
		if err := change(&d); err != nil {
			return "", false, err
		}

		if why != restoring {
			d.keepUnsubscribe(&before)
		}

		err := s.applyUserZone(ctx, userID, &d, before.QuietHours)
		if err == nil && why == choosing {
			err = d.checkQuietZone(&before)
		}
		if err != nil {
			return "", false, err
		}

		was := s.choiceOf(before)
		d.updateExemptions(&before, "", was, was, why)

		if why != restoring {
			// First, because after a failure a retry finds the difference only while the old document is there.
			more, err := s.clearOptIns(ctx, userID, d.turnedOffSince(&before))
			if err != nil {
				return "", false, err
			}

			cleared = cleared.followedBy(more)
			d.intent.changes = d.intent.changes.followedBy(cleared)
		}

		if err := s.updateExemptionsInWorkspaces(ctx, userID, was, s.choiceOf(d)); err != nil {
			return "", false, err
		}

		d.updateUserEntries(&before, why)

		origins, err := s.unsubscribeRecordEdits(ctx, userID, "", &before, &d)
		if err != nil {
			return "", false, err
		}

		evenIfFull := why != choosing || d.optsOut(&before) || d.pausesMore(&before)

		return s.swap(ctx, write{userID: userID, old: record, record: d.record(time.Now()), frame: d.Frame(), evenIfFull: evenIfFull, origins: origins})
	})
	if err != nil {
		return Document{}, err
	}

	s.replaced(ctx, userID, &before, &d)

	return d, nil
}

// compete calls swap with the stored record until that has replaced it. If another is there, swap returns that.
func (s *Store) compete(
	ctx context.Context, read func(context.Context) (string, error), swap func(ctx context.Context, old string) (current string, done bool, _ error),
) error {
	ctx, cancel := context.WithTimeout(ctx, updatePatience*s.budget)
	defer cancel()

	backoff := retry.Backoff{Initial: time.Millisecond, Max: 64 * time.Millisecond}

	record, err := read(ctx)
	for attempt := 1; err == nil; attempt++ {
		var done bool
		record, done, err = swap(ctx, record)
		if done {
			return nil
		}

		if err == nil && attempt > 1 { // there are several others, which must not all retry at once
			time.Sleep(rand.N(backoff.Delay(attempt)))
			record, err = read(ctx)
		}
	}

	return err
}

// PutEach replaces the documents of many users, in order, and tells their connections. It keeps their unsubscribes,
// and the entries that they have set themselves. It takes a round trip for each server, and another if users have
// documents already. The documents must come from ParseDocument. Each user has an own error.
func (s *Store) PutEach(ctx context.Context, userIDs []string, documents []Document) []error {
	type put struct {
		index         int
		old           string // at first a guess: there is none
		before, after Document
	}
	errs, left := make([]error, len(userIDs)), make([]put, len(userIDs))
	for i := range left {
		left[i].index = i
	}
	for len(left) > 0 {
		calls, now := make([]redisx.Call, len(left)), time.Now()
		for n := range left {
			p := &left[n]
			p.before, _ = documentOf(p.old)
			p.after = documents[p.index].clone()

			tooLarge := p.after.mergeImport(&p.before, s.choiceOf(p.before))
			p.after.keepUnsubscribe(&p.before)
			p.after.updateUserEntries(&p.before, choosing)

			origins, err := s.unsubscribeRecordEdits(ctx, userIDs[p.index], "", &p.before, &p.after)
			if tooLarge != nil {
				err = fmt.Errorf("user %q: %w", userIDs[p.index], tooLarge)
			}
			if err != nil {
				for _, unwritten := range left {
					errs[unwritten.index] = err
				}

				return errs
			}

			calls[n] = s.call(write{userID: userIDs[p.index], old: p.old, record: p.after.record(now), frame: p.after.Frame(), origins: origins})
		}
		round, cancel := context.WithTimeout(ctx, s.budget)
		replies := redisx.RunEach(round, s.rdb, writeScript.Script, calls)
		cancel()
		var again []put
		for n, p := range left {
			if err := replies[n].Err(); err != nil {
				errs[p.index] = redisx.Unavailable("store preferences", err)
			} else if current, changed := replies[n].Val().(string); changed {
				again = append(again, put{index: p.index, old: current})
			} else {
				s.replaced(ctx, userIDs[p.index], &p.before, &p.after)
			}
		}
		left = again
	}
	return errs
}

// replaced does what is due after a write.
func (s *Store) replaced(ctx context.Context, userID string, before, after *Document) {
	was, is := before.QuietHours, after.QuietHours

	// An import has not looked up the zone, and the contact may have changed during any other write.
	_ = s.renewUserZone(ctx, userID, after) // the next read tries again

	switch {
	case before.pausesMore(after), was != nil && (is == nil || *is != *was):
		s.TellQuietChange(ctx, userID)
	case was == nil && is != nil, before.Timezone != after.Timezone: // see DigestZone
		s.tellZoneChanges(ctx, userID)
	}
}

func (d *Document) clone() Document {
	c := *d
	c.Muted, c.Channels = slices.Clone(d.Muted), maps.Clone(d.Channels)
	c.EmailSchedule, c.Unsubscribed = maps.Clone(d.EmailSchedule), slices.Clone(d.Unsubscribed)
	c.asPublished = slices.Clone(d.asPublished)
	c.Linked = maps.Clone(d.Linked)
	c.spared = slices.Clone(d.spared)
	for pattern, switches := range c.Channels {
		c.Channels[pattern] = maps.Clone(switches)
	}
	if d.QuietHours != nil {
		c.QuietHours = new(*d.QuietHours)
	}
	return c
}

// Frame returns the frame that tells a user's pages of the document.
func (d *Document) Frame() string {
	text, _ := json.Marshal(struct { // a parsed time, strings and booleans cannot fail
		Type string `json:"type"`
		Document
		LinkedChannels []string `json:"linkedChannels,omitempty"`
	}{"preferences", d.ForPages(), slices.Sorted(maps.Keys(d.Linked))})

	return string(text)
}

// write replaces the record old, and sends a frame unless that is "".
type write struct {
	userID, old, record, frame string
	evenIfFull                 bool
	origins                    []any // see unsubscribeRecordEdits
}

// swap carries out a write. If another record is there, it returns that.
func (s *Store) swap(ctx context.Context, w write) (current string, done bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	call := s.call(w)
	reply, err := writeScript.Run(ctx, s.rdb, call.Keys, call.Args...).Result()
	if err != nil {
		return "", false, redisx.Unavailable("store preferences", err)
	}
	current, changed := reply.(string)
	return current, !changed, nil
}

// call returns the call of write.lua.
func (s *Store) call(w write) redisx.Call {
	channel, message := s.told(w.userID, w.frame)

	return redisx.Call{
		Keys: s.keysOf(w, s.Keys.Record(w.userID)),
		Args: append([]any{w.record, channel, message, w.old, w.evenIfFull}, w.origins...),
	}
}

// keysOf returns the keys of the script that writes a document to key.
func (s *Store) keysOf(w write, key string) []string {
	keys := []string{key, inbox.Keys{Keyspace: s.Keys.Keyspace}.State(w.userID)}
	if len(w.origins) > 0 {
		keys = append(keys, s.unsubscribesKey(w.userID))
	}

	return keys
}

// told returns how a frame reaches a user's connections; message is "" without a frame. It takes the channel of
// marks, whose frames all releases pass on unchanged.
func (s *Store) told(userID, frame string) (channel, message string) {
	user := redisx.Escape(userID)
	if frame != "" {
		message = user + " " + frame
	}

	return pubsub.NamesOf(s.Keys.Keyspace).Head + pubsub.ToldMark + user + pubsub.ChannelSuffix, message
}
