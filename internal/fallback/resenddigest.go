package fallback

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// A digest that has failed is resent as one message. Its notifications join a new window with the resend's number in
// their codes, so each is decided as its own resend would be. They need no markers, because a notification can wait in
// only one window.

const (
	// The window of a resent digest stays open for regatherTime, and for timePerItem longer for each notification, so that
	// all of them can join.
	regatherTime = 2 * time.Second
	timePerItem  = 20 * time.Millisecond

	// For justResent after a resent digest has arrived, a resend of one of its notifications does nothing. Otherwise a
	// backend that resends them one by one would send most of them twice.
	justResent = 10 * time.Minute
)

// failedDigest returns the items of the failed digest that has a resent item, oldest first, and the lane in which they
// gather. It leaves out the discarded notifications, unless the resent one is among them.
func (f *Fallback) failedDigest(ctx context.Context, resent *sendpolicy.Item) (items []*sendpolicy.Item, _ digests.Lane, _ error) {
	if f.past == nil || f.past.Kept == nil {
		return nil, digests.Lane{}, nil
	}

	journal, err := f.past.Kept(ctx, resent.UserID)
	digestOf := sendpolicy.FailedDigests(journal, resent.Channel.Name)

	digest, hasFailed := digestOf[resent.ID]
	if err != nil || !hasFailed {
		return nil, digests.Lane{}, err
	}

	maps.DeleteFunc(digestOf, func(_, other notify.ID) bool { return other != digest })

	for _, id := range slices.Sorted(maps.Keys(digestOf)) {
		found, err := f.resendItems(ctx, resent.UserID, id, []string{resent.Channel.Name})
		if err != nil {
			return nil, digests.Lane{}, err
		}

		items = append(items, found...)
	}

	items = slices.DeleteFunc(items, func(it *sendpolicy.Item) bool { return it.Discarded && !resent.Discarded })

	length := regatherTime + time.Duration(len(digestOf))*timePerItem

	// No workspace's ID has a line break.
	return items, digests.Lane{Workspace: fmt.Sprintln("resend", digest), Length: length}, nil
}

// gathering is the window in which a notification was last.
type gathering struct {
	digests.Window
	state digests.State

	// isResent says that the window is that of a resend, which is pending or has just delivered the notification.
	isResent bool
}

func (f *Fallback) lastGathering(ctx context.Context, it *sendpolicy.Item) (last gathering, _ error) {
	id, member, err := f.windows.WindowOf(ctx, it.UserID, it.Channel.Name, it.ID)

	last.Window = digests.Window{UserID: it.UserID, Channel: it.Channel.Name, ID: id}
	if err != nil || id == 0 {
		return last, err
	}

	last.state, err = f.windows.State(ctx, last.Window)
	entry, _ := sendpolicy.ParseEntry(member.Code)

	if err != nil || entry.Resend == 0 || last.state.Closes != 0 {
		last.isResent = entry.Resend != 0
		return last, err
	}

	g, err := f.boxes.Group(ctx, it.UserID, it.ID)
	if err != nil {
		return last, err
	}

	n, _ := g.Resendable(it.ID)
	since := max(entry.Resend, time.Now().Add(-justResent).UnixMilli())

	for _, d := range n.Deliveries {
		if d.Via() != it.Channel.Name || d.At < since {
			continue
		}

		last.isResent = d.Outcome == inbox.DeliverySent
		if !last.isResent {
			break
		}
	}

	return last, nil
}

// resendMessage queues the message that a resent item belongs to: its failed digest, or else the item alone.
func (f *Fallback) resendMessage(ctx context.Context, it *sendpolicy.Item) error {
	last, err := f.lastGathering(ctx, it)
	if err != nil || (last.isResent && !last.state.Open) {
		return err
	}

	digest, lane, err := f.failedDigest(ctx, it)

	switch {
	case err != nil:
		return err
	case len(digest) > 1 || last.isResent: // an open window may lack members or its timer, if a request was cut off
		return f.regather(ctx, digest, lane)
	default:
		return f.queueResend(ctx, it)
	}
}

// regather moves the items of a failed digest to a window of the lane. It is safe to repeat.
func (f *Fallback) regather(ctx context.Context, items []*sendpolicy.Item, lane digests.Lane) error {
	var added digests.Timer

	for _, it := range items {
		timer, moved, err := f.moveToResend(ctx, it, lane)
		if err == nil && timer != added {
			err = f.addTimer(ctx, timer)
		}
		if err != nil {
			return err
		}

		added = timer

		if moved {
			f.noteResend(ctx, it)
		}
	}

	return nil
}

// moveToResend moves an item to the lane, unless it waits in a window or was just resent. It returns the timer that the
// item needs, if any.
func (f *Fallback) moveToResend(ctx context.Context, it *sendpolicy.Item, lane digests.Lane) (_ digests.Timer, moved bool, _ error) {
	last, err := f.lastGathering(ctx, it)

	switch {
	case err == nil && last.isResent && last.state.Open:
		return timerOf(last.Window, last.state), false, nil
	case err != nil || last.isResent || last.state.Closes != 0:
		return digests.Timer{}, false, err
	}

	entry := resendEntry(it)
	entry.Digest = regatherTime
	member := digests.Member{ID: it.ID, Code: entry.Code()}

	timer, err := f.windows.Rejoin(ctx, last.Window, unusedWindowID(time.Now()), member, digests.Group{}, lane, nil)
	if err == nil && timer.Closes == 0 { // an event that has left the log, such as a group's earlier one, can join no window
		return timer, false, f.queueResend(ctx, it)
	}

	return timer, true, err
}

// resentInWindows returns the notifications that wait in a user's resent digests on a channel.
func (f *Fallback) resentInWindows(ctx context.Context, userID, channel string) (ids []notify.ID, _ error) {
	windows, err := f.windows.Live(ctx, userID)
	if err != nil {
		return nil, err
	}

	for _, w := range windows {
		members, err := f.windows.Members(ctx, w.Window)
		if err != nil {
			return nil, err
		}

		for _, member := range members {
			if entry, _ := sendpolicy.ParseEntry(member.Code); entry.Resend != 0 && w.Channel == channel {
				ids = append(ids, member.ID)
			}
		}
	}

	return ids, nil
}
