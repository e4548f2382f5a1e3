package fallback

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/notify"
)

// A digest that has failed is resent as one message. Its notifications join a new window with the resend's number in
// their codes, so each is decided as its own resend would be. They need no markers, because a notification can wait in
// only one window.

// regatherTime is how long the window of a resent digest stays open, so that all of its notifications can join.
const regatherTime = 2 * time.Second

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

	// No workspace's ID has a line break.
	return items, digests.Lane{Workspace: fmt.Sprintln("resend", digest), Length: regatherTime}, nil
}

// regather moves the items of a failed digest to a window of the lane. It skips the items that already wait in a window.
func (f *Fallback) regather(ctx context.Context, items []*sendpolicy.Item, lane digests.Lane) error {
	from := digests.Window{UserID: items[0].UserID, Channel: items[0].Channel.Name}

	waiting, err := f.windows.Live(ctx, from.UserID)
	if err != nil {
		return err
	}

	var last digests.Timer

	for _, it := range items {
		from.ID, _, err = f.windows.WindowOf(ctx, from.UserID, from.Channel, it.ID)
		if err != nil {
			return err
		}

		if slices.ContainsFunc(waiting, func(w *digests.LiveWindow) bool { return w.Window == from }) {
			continue
		}

		entry := resendEntry(it)
		entry.Digest = regatherTime
		member := digests.Member{ID: it.ID, Code: entry.Code()}

		timer, err := f.windows.Rejoin(ctx, from, unusedWindowID(time.Now()), member, digests.Group{}, lane, nil)
		if err == nil && timer != last {
			err = f.addTimer(ctx, timer)
		}
		if err != nil {
			return err
		}

		if timer.Closes != 0 {
			last = timer
			f.noteResend(ctx, it)
		}
	}

	return nil
}
