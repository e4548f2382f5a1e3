// Package bodies deletes the stored email bodies that no email needs any more, so that a runaway loop in the backend
// cannot fill Redis. Each node runs a Sweeper, and so does gateway trim. Read sweeper.go first.
//
// A body is stored once for all recipients, and has no reference count. So a sweep works like a garbage collector: it
// lists the bodies, checks which of them a recipient's notification still refers to, and deletes the others. A body
// with too many recipients to check is deleted only when it expires, or after a discard (an operator's request to drop
// pending messages). While the room for large files is full, a sweep also deletes the files of skipped emails
// (skipped.go). If Redis fails, the sweep stops and is repeated later. When in doubt, it keeps a body.
package bodies

import (
	"context"
	"maps"
	"slices"
	"time"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/redis/redisx"
)

const (
	// roundSize is how many bodies a sweep handles at a time, which limits its memory.
	roundSize = 100_000
	// usersAtOnce is how many users are read in one pipeline.
	usersAtOnce = 500
	// manyBodies limits the work of a routine sweep, which normally checks whether a body is still needed only if one
	// of the body's recipients has at least this many bodies.
	manyBodies = 50
	// discardsMatterFor is how long sweeps take a discard into account. By then, every body that the discard applies to
	// has expired.
	discardsMatterFor = 20 * 24 * time.Hour
)

// SettleTime returns how long a sweep waits for running publish requests to finish. A request stores its body before
// its notifications, so until it finishes, the body looks unused. timeout is the nodes' timeout for a call to Redis;
// opening a new connection may take five times as long. The result is capped, because Redis may be full until the sweep
// frees memory.
func SettleTime(timeout time.Duration) time.Duration {
	return min(3*time.Second+6*timeout, 15*time.Second)
}

// Amount is a number of bodies, and their total size.
type Amount struct {
	Count int64
	Bytes int64
}

func (a *Amount) add(bodies []*emailcontent.Body) {
	for _, b := range bodies {
		a.Count++
		a.Bytes += b.Bytes
	}
}

// Measure returns how many bodies are stored. After an error, it returns the bodies that it has counted so far.
func Measure(ctx context.Context, store *emailcontent.Store) (all Amount, _ error) {
	err := store.Scan(ctx, func(bodies []*emailcontent.Body) error {
		all.add(bodies)

		return nil
	})

	return all, err
}

// sweep is one pass over all bodies.
type sweep struct {
	*Sweeper
	discards  *sendcontrol.State
	lowMemory bool // Redis is short of memory
	dryRun    bool
	deadline  time.Time // optional; after this time, the sweep checks no more users
	began     time.Time // by Redis's clock, like the IDs of notifications

	// oldFiles holds this round's bodies with large files, whose only recipient has had the notification for longer
	// than skippedFilesAge. The keys are the recipient and the notification.
	oldFiles map[string]map[notify.ID]*emailcontent.Body

	seen, freed Amount
}

func (s *sweep) isOverdue() bool { return !s.deadline.IsZero() && time.Now().After(s.deadline) }

func (s *sweep) run(ctx context.Context) error {
	round := map[string]*emailcontent.Body{}

	err := s.Emails.Scan(ctx, func(bodies []*emailcontent.Body) error {
		s.seen.add(bodies)
		for _, b := range bodies {
			round[b.ID] = b
		}

		if len(round) < roundSize {
			return nil
		}
		defer clear(round)

		return s.collect(ctx, round)
	})
	if err != nil {
		return err
	}

	return s.collect(ctx, round)
}

// collect deletes the given bodies, except for those that are still needed.
func (s *sweep) collect(ctx context.Context, bodies map[string]*emailcontent.Body) error {
	settled := time.Now().Add(SettleTime(s.Timeout))

	if err := s.addBroadcasts(ctx, bodies); err != nil {
		return err
	}

	var garbage []*emailcontent.Body
	for id, b := range bodies {
		if s.isDiscarded(b) {
			garbage = append(garbage, b)
			delete(bodies, id)
		}
	}

	if err := s.free(ctx, garbage); err != nil {
		return err
	}

	candidates, users := s.candidates(bodies)
	if len(candidates) == 0 {
		return nil
	}

	if !redisx.Sleep(ctx, time.Until(settled)) {
		return context.Cause(ctx)
	}

	s.oldFiles = map[string]map[notify.ID]*emailcontent.Body{}

	checked := map[string]bool{}
	for _, userID := range users {
		if s.isOverdue() && len(checked) > 0 {
			break
		}

		if err := s.spareNeeded(ctx, userID, candidates); err != nil {
			return err
		}
		checked[userID] = true
	}

	maps.DeleteFunc(candidates, func(_ string, b *emailcontent.Body) bool {
		return slices.ContainsFunc(b.Recipients, func(userID string) bool { return !checked[userID] })
	})

	if err := s.free(ctx, slices.Collect(maps.Values(candidates))); err != nil {
		return err
	}

	return s.freeSkippedFiles(ctx)
}

// addBroadcasts completes the bodies that belong to broadcasts. It copies their workspace, kind, publishing time and
// recipients from the broadcasts' records.
func (s *sweep) addBroadcasts(ctx context.Context, bodies map[string]*emailcontent.Body) error {
	isUnknown := func(b *emailcontent.Body) bool { return b != nil && !b.Listed && b.From == 0 }
	if !slices.ContainsFunc(slices.Collect(maps.Values(bodies)), isUnknown) {
		return nil
	}

	return s.Broadcasts.ScanEmails(ctx, func(e broadcast.Email) (err error) {
		b := bodies[e.ID]
		if !isUnknown(b) {
			return nil
		}

		b.Workspace = e.Labels.Workspace
		b.Kind = e.Labels.Kind
		b.From = e.SentAt
		b.To = e.SentAt

		recipients, complete, err := e.Recipients(ctx, emailcontent.MaxListed)
		b.Recipients = append(b.Recipients, recipients...)
		b.Listed = complete

		return err
	})
}

// isLocked reports whether the kinds file locks email for a body's kind, or may do so. A discard applies to a locked
// email only if it names that kind explicitly.
func (s *sweep) isLocked(b *emailcontent.Body, kind string) bool {
	return b.Locked || s.Locked(kind) || (b.Legacy && s.IsCommand)
}

// discardsOf returns the recent discards that match a body's workspace and kind.
func (s *sweep) discardsOf(b *emailcontent.Body) []sendcontrol.Discard {
	named := s.discards.DiscardsOf(notify.Labels{Workspace: b.Workspace, Kind: b.Kind}, s.isLocked(b, b.Kind))

	return slices.DeleteFunc(named, func(d sendcontrol.Discard) bool { return time.Since(time.UnixMilli(d.Before)) > discardsMatterFor })
}

// isDiscarded reports whether an operator has discarded all emails that use a body, so that the body may be deleted
// even if users still have its notification.
func (s *sweep) isDiscarded(b *emailcontent.Body) bool {
	if b.From == 0 || (b.EmailOnly && !s.lowMemory) {
		return false
	}

	return slices.ContainsFunc(s.discardsOf(b), func(d sendcontrol.Discard) bool { return d.Covers(b.From) && d.Covers(b.To) })
}

// candidates returns the bodies that are worth checking against their recipients' notifications. It also returns those
// recipients, beginning with the one who has the most bodies.
func (s *sweep) candidates(bodies map[string]*emailcontent.Body) (candidates map[string]*emailcontent.Body, _ []string) {
	counts := map[string]int{}
	for _, b := range bodies {
		for _, userID := range b.Recipients {
			counts[userID]++
		}
	}

	hasMany := func(userID string) bool { return counts[userID] >= manyBodies }
	_, newestDiscard := s.discards.DiscardSum()
	anyDiscard := time.Since(newestDiscard) < discardsMatterFor

	candidates = map[string]*emailcontent.Body{}
	users := map[string]bool{}

	for id, b := range bodies {
		mayBeDiscarded := len(s.discardsOf(b)) > 0 || (b.Legacy && anyDiscard)
		isLarge := emailcontent.FileBytes(id) > emailcontent.SmallFiles
		isWorthIt := s.lowMemory || mayBeDiscarded || isLarge || len(b.Recipients) == 0 || slices.ContainsFunc(b.Recipients, hasMany)
		if !b.Listed || !isWorthIt {
			continue
		}

		candidates[id] = b
		for _, userID := range b.Recipients {
			users[userID] = true
		}
	}

	return candidates, slices.SortedFunc(maps.Keys(users), func(a, b string) int { return counts[b] - counts[a] })
}

// spareNeeded removes the bodies that a user still needs from the map candidates, so that the sweep keeps them. It
// reads the user's scheduled notifications before the published ones. A notification moves atomically from the schedule
// to the inbox, so reading in this order cannot miss it.
func (s *sweep) spareNeeded(ctx context.Context, userID string, candidates map[string]*emailcontent.Body) error {
	if err := s.Janitor.Yield(ctx); err != nil {
		return err
	}

	for after, more := "", true; more; {
		entries, hasMore, err := s.Schedule.List(ctx, userID, after, 100)
		if err != nil {
			return err
		}

		for _, e := range entries {
			delete(candidates, e.Draft.EmailID)
			after = e.ID
		}
		more = hasMore
	}

	return s.Inbox.EachFrame(ctx, userID, func(frame string) {
		id, _ := notify.EmailOf(frame)
		b := candidates[id]
		if b == nil {
			return
		}

		labels := notify.LabelsOf(frame)
		discarded := s.discards.Discards(labels, sendcontrol.PublishedAt(frame), s.isLocked(b, labels.Kind))
		keptForResend := notify.NoBell(frame) && !s.lowMemory

		if !discarded || keptForResend {
			delete(candidates, id)
			s.noteOldFiles(b, frame)
		}
	})
}

// withoutResent returns garbage without the bodies that a pending resend needs. A resend is sent even if the original
// email was discarded. Only the recipients that a body lists can be checked.
func (s *sweep) withoutResent(ctx context.Context, garbage []*emailcontent.Body) ([]*emailcontent.Body, error) {
	users := map[string]bool{}
	for _, b := range garbage {
		for _, userID := range b.Recipients {
			users[userID] = true
		}
	}

	needed := map[string]bool{}

	for userIDs := range slices.Chunk(slices.Collect(maps.Keys(users)), usersAtOnce) {
		pending, err := s.Resends(ctx, userIDs)
		if err != nil {
			return nil, err
		}

		for userID, ids := range pending {
			if err := s.addBodiesOf(ctx, userID, ids, needed); err != nil {
				return nil, err
			}
		}
	}

	return slices.DeleteFunc(garbage, func(b *emailcontent.Body) bool { return needed[b.ID] }), nil
}

// addBodiesOf adds to set the IDs of the email bodies that the given notifications use. For a notification in a group,
// it adds the bodies of all events in that group.
func (s *sweep) addBodiesOf(ctx context.Context, userID string, ids []notify.ID, set map[string]bool) error {
	for _, id := range ids {
		group, err := s.Inbox.Group(ctx, userID, id)
		if err != nil {
			return err
		}

		for _, event := range group.Events {
			bodyID, _ := notify.EmailOf(event.JSON)
			set[bodyID] = true
		}
	}

	return nil
}

func (s *sweep) free(ctx context.Context, garbage []*emailcontent.Body) error {
	garbage, err := s.withoutResent(ctx, garbage)
	if err != nil {
		return err
	}

	if !s.dryRun {
		if err := s.Emails.Free(ctx, garbage); err != nil {
			return err
		}
	}

	s.freed.add(garbage)

	return nil
}
