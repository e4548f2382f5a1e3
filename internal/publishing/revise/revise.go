// Package revise recalls and edits the notifications that match a selection, wherever they are: in the schedule, in
// inboxes and groups, and in broadcasts. The routes that recall or edit by resource call it. Digests and queued
// messages need no separate step, because they only refer to notifications, and read them when they are sent.
//
// A call keeps no state. It covers every publish that was acknowledged before the call began, and does no more work
// after it returns. After redisx.ErrUnavailable, repeating the call completes the work.
package revise

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/inbox/resources"
	"herald/internal/notify"
	"herald/internal/publishing/broadcast"
	"herald/internal/publishing/broker"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
)

// Reviser recalls and edits selected notifications. It is safe for concurrent use.
type Reviser struct {
	Broker   *broker.Broker
	Schedule *schedule.Scheduler // nil if scheduling is not available
	History  *history.Log        // records canceled notifications; may be nil

	// Only ForAll needs these fields.
	Resources  *resources.Store
	Emails     *emailcontent.Store
	Broadcasts *broadcast.Broadcasts
	Budget     time.Duration // the timeout of one call to Redis
}

// Change describes a recall or an edit.
type Change struct {
	Selection *notify.Selection // required
	Message   []byte            // nil for a recall
	Email     *notify.Email     // the new email content of an edit; optional
}

// Result says what a call has done.
type Result struct {
	Changed int

	// Missed means that a recall may be incomplete. A large notification group drops its oldest events from storage,
	// but still includes them in its count. A recall by ref finds a dropped event only if it has left a trace, as the
	// group's first 1,000 events do. Any other dropped event stays in the count.
	Missed bool

	Warnings []string // warnings about the new message and email content; set only by an edit
}

// concurrentSchedules is how many users' schedules ForAll changes at a time.
const concurrentSchedules = 16

// concurrentInboxes returns how many users' inboxes are changed at a time. A higher number is faster, because
// concurrent changes can share one sync of Redis's files to disk. But the number must be low enough for a slow Redis
// server to finish all of the changes within r.Budget.
func (r Reviser) concurrentInboxes() int {
	const timePerUser = 16 * time.Millisecond

	return min(max(16, int(r.Budget/timePerUser)), 128)
}

// ForAll recalls or edits all users' notifications about one resource, which the selection must name exactly. A
// broadcast counts as one change in the result. The users' copies of that broadcast may be changed later, in the
// background.
func (r Reviser) ForAll(ctx context.Context, c Change) (Result, error) {
	userIDs, broadcastIDs, err := r.Resources.Members(ctx, c.Selection.Thing(), c.Selection.Ref)
	if err != nil {
		return Result{}, err
	}

	emailIDs, err := r.Emails.Find(ctx, c.Selection)
	if err != nil {
		return Result{}, err
	}

	var warnings []string
	if c.Message != nil {
		warnings, err = r.Emails.Edit(ctx, notify.Edit{Message: c.Message, Email: c.Email}, "", emailIDs...)
		if err != nil {
			return Result{}, err
		}
	}

	result, usersErr := r.forUsers(ctx, userIDs, c, false)
	broadcasts, err := r.Broadcasts.ChangeSelected(ctx, broadcastIDs, c.Selection, c.Message)
	result.Changed += broadcasts
	if broadcasts > 0 && c.Selection.Ref != "" {
		// The selection's Ref matched a broadcast. Recalling a broadcast reaches every user's copy of it, so the recall
		// has missed nothing.
		result.Missed = false
	}

	result.Warnings = warnings

	err = errors.Join(usersErr, err)

	// Delete the stored email content only after the recall has succeeded. Otherwise, an email that is still queued
	// could be sent without its content.
	if err == nil && c.Message == nil {
		err = r.Emails.Delete(ctx, emailIDs...)
	}

	return result, err
}

// Recall recalls one user's selected notifications. It also keeps the user from receiving any selected broadcast that
// is still scheduled or being sent.
func (r Reviser) Recall(ctx context.Context, userID string, sel *notify.Selection) (Result, error) {
	if r.Broadcasts != nil {
		if err := r.Broadcasts.BarSelected(ctx, userID, sel); err != nil {
			return Result{}, err
		}
	}

	return r.forUsers(ctx, []string{userID}, Change{Selection: sel}, true)
}

// clockMargin is how much the clocks of a Cluster's servers may differ.
const clockMargin = 2 * time.Second

// forUsers applies a change to the users' scheduled notifications, and then to their inboxes. In that order, a
// notification that becomes due in between is found in the inbox. If withCopies is false, the users' copies of a
// broadcast are neither edited nor counted here, because the caller changes the broadcast itself. A recall still
// removes them.
//
// Each of the two steps ignores the notifications that were published after it started (allowing for clockMargin). That
// matters if a call is so slow that its caller gives up and retries. Without the cutoff, the first call could change
// notifications that were published after the retry had returned.
func (r Reviser) forUsers(ctx context.Context, userIDs []string, c Change, withCopies bool) (Result, error) {
	scheduled, err := r.changeSchedules(ctx, userIDs, c)
	if err != nil {
		return Result{Changed: scheduled}, err
	}

	until := time.Now().Add(clockMargin)
	misses := &missTracker{}
	slots := semaphore.NewWeighted(int64(inbox.ChangesAtOnce(c.Message)))

	stored, err := eachUser(ctx, userIDs, r.concurrentInboxes(), func(running context.Context, userID string) (int, error) {
		found, err := r.Broker.Boxes().Find(running, userID, c.Selection, until)
		if err != nil {
			return 0, err
		}
		misses.add(found)

		rest, recalled := found.Matches, 0
		if c.Message == nil && len(rest) > 1 {
			rest, recalled, err = r.recallItems(running, userID, rest, withCopies, slots)
		}
		if err != nil {
			return recalled, err
		}

		changed, err := inbox.ChangeEach(running, rest, func(m inbox.Match) (bool, error) {
			if err := slots.Acquire(running, 1); err != nil {
				return false, redisx.Unavailable("change notifications", err)
			}
			defer slots.Release(1)

			return r.changeMatch(ctx, userID, c, m, withCopies)
		})

		return recalled + changed, err
	})

	return Result{Changed: scheduled + stored, Missed: c.Message == nil && misses.missed(c.Selection)}, err
}

// missTracker combines the search results of all users, to tell whether a recall may have missed an event. That can
// happen because a group drops its oldest events from storage, but still counts them.
type missTracker struct {
	mu           sync.Mutex
	oldestMatch  notify.ID
	missedBefore notify.ID
}

func (r *missTracker) add(found inbox.FindResult) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.missedBefore = max(r.missedBefore, found.MissedBefore)
	for _, m := range found.Matches {
		r.oldestMatch = min(cmp.Or(r.oldestMatch, m.ID), m.ID)
	}
}

// missed reports whether the selection may match an event that a notification group has dropped from storage. If the
// selection has a Ref, missed assumes that the Ref names a single event, which several users may have received. If the
// copies that were found are newer than every dropped event, then no group can have dropped that event. A user without
// a match simply never received it, for example because that user is its author.
func (r *missTracker) missed(sel *notify.Selection) bool {
	if sel.Ref != "" && r.oldestMatch >= r.missedBefore {
		return false
	}

	return r.missedBefore != 0
}

// eachUser calls change for each user, with at most atOnce calls at a time, and sums the results. The first error
// cancels the context that is passed to change. eachUser returns only after all calls have returned.
func eachUser(ctx context.Context, userIDs []string, atOnce int, change func(running context.Context, userID string) (int, error)) (int, error) {
	var changed atomic.Int64
	all, running := errgroup.WithContext(ctx)
	all.SetLimit(atOnce)

	for _, userID := range userIDs {
		all.Go(func() error {
			if running.Err() != nil {
				return redisx.Unavailable("change notifications", running.Err())
			}

			n, err := change(running, userID)
			changed.Add(int64(n))

			return err
		})
	}
	err := all.Wait()

	return int(changed.Load()), err
}

// recallItems recalls the matches that are whole items, many at a time. It returns the matches that are left for
// changeMatch, and how many recalls count toward Result.Changed.
func (r Reviser) recallItems(
	ctx context.Context, userID string, matches []inbox.Match, withCopies bool, slots *semaphore.Weighted,
) (rest []inbox.Match, changed int, _ error) {
	var items []inbox.Match
	for _, m := range matches {
		if m.Event {
			rest = append(rest, m)
		} else {
			items = append(items, m)
		}
	}

	for some := range slices.Chunk(items, inbox.MaxRecalled) {
		ids := make([]notify.ID, len(some))
		for i, m := range some {
			ids[i] = m.ID
		}

		if err := slots.Acquire(ctx, int64(len(ids))); err != nil {
			return nil, changed, redisx.Unavailable("change notifications", err)
		}
		removed, err := r.Broker.Boxes().RecallItems(ctx, userID, ids)
		slots.Release(int64(len(ids)))
		if err != nil {
			return nil, changed, err
		}

		for i, m := range some {
			if !removed[i] {
				rest = append(rest, m)
			} else if withCopies || !m.Copy {
				changed++
			}
		}
	}

	return rest, changed, nil
}

// changeMatch changes one notification, and reports whether that counts toward Result.Changed.
func (r Reviser) changeMatch(ctx context.Context, userID string, c Change, m inbox.Match, withCopies bool) (bool, error) {
	counts := withCopies || !m.Copy
	if !counts && c.Message != nil {
		return false, nil
	}

	found, err := r.changeStored(ctx, userID, m, c.Message)

	return found && counts, err
}

func (r Reviser) changeStored(ctx context.Context, userID string, m inbox.Match, message []byte) (found bool, _ error) {
	switch {
	case message != nil:
		return r.Broker.Boxes().Edit(ctx, userID, m, message)
	case m.Rest:
		return r.Broker.Boxes().RecallEventAndRest(ctx, userID, m.ID)
	case m.Event:
		return r.Broker.RecallFromGroup(ctx, userID, m.ID, m.Origin)
	}

	return r.Broker.Boxes().Recall(ctx, userID, m.ID)
}

func (r Reviser) changeSchedules(ctx context.Context, userIDs []string, c Change) (int, error) {
	if r.Schedule == nil {
		return 0, nil
	}

	until := time.Now().Add(clockMargin)
	userIDs, err := r.Schedule.MayHaveEntries(ctx, userIDs)
	if err != nil {
		return 0, err
	}

	return eachUser(ctx, userIDs, concurrentSchedules, func(_ context.Context, userID string) (int, error) {
		return r.changeSchedule(ctx, userID, c, until)
	})
}

func (r Reviser) changeSchedule(ctx context.Context, userID string, c Change, until time.Time) (changed int, _ error) {
	found, err := r.Schedule.Find(ctx, userID, c.Selection)
	if err != nil {
		return 0, err
	}

	ids, err := r.Schedule.AcceptedUntil(ctx, slices.Sorted(maps.Keys(found)), until)
	if err != nil {
		return 0, err
	}

	if c.Message == nil {
		canceled, err := r.Schedule.CancelEach(ctx, userID, ids)
		for _, id := range canceled {
			r.History.Add(history.Event{What: history.Cancelled, UserID: userID, Ref: id}.Labelled(found[id]))
		}

		return len(canceled), err
	}

	for _, id := range ids {
		err := r.Schedule.Edit(ctx, id, c.Message)
		if err == nil {
			changed++
		} else if !errors.Is(err, schedule.ErrNotFound) {
			return changed, err
		}
	}

	return changed, nil
}
