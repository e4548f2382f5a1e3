package fallback

import (
	"cmp"
	"context"
	"errors"
	"time"

	"herald/internal/delivery/digests"
	"herald/internal/fallback/sendpolicy"
)

// The window of a daily or weekly digest closes at a fixed hour of the user's local time. If the user changes time
// zones, the window is rescheduled to close at that hour in the new zone.

// scheduledQueue holds the timers of daily and weekly windows. It is a separate queue because many of them are due at
// once, and they must not delay other fallbacks.
const scheduledQueue = "digests1"

// readRecipient returns a user's preferences, with the time zone of their digests.
func (f *Fallback) readRecipient(ctx context.Context, userID string) (*sendpolicy.Recipient, error) {
	choice, contact, err := f.preferences.ReadUser(ctx, userID, true)
	if err != nil {
		return nil, err
	}

	recipient := &sendpolicy.Recipient{Choice: &choice, Contact: contact}
	f.sources.LoadZone(ctx, userID, recipient)

	return recipient, nil
}

// moveIfEarly is called when the timer of a daily or weekly digest window fires. If the digest's hour has not yet come
// in the user's current time zone, it reschedules the window for that hour. This is needed if the time zone changed and
// no node was told of the change.
func (f *Fallback) moveIfEarly(ctx context.Context, w digests.Window, hour time.Time) (moved bool, _ error) {
	recipient, err := f.readRecipient(ctx, w.UserID)
	if err != nil || recipient.ZoneIsUnknown {
		return false, err
	}

	now := cmp.Or(recipient.Choice.Now(), time.Now()) // the zero Choice has no clock
	closes := recipient.InZone(hour)
	// Allow a minute of tolerance, because the clocks of a Redis Cluster's servers may differ.
	if closes.Before(now.Add(time.Minute)) {
		return false, nil
	}

	timer, err := f.windows.Move(ctx, w, closes, true)

	return timer.Closes != 0, errors.Join(err, f.addTimer(ctx, timer))
}

// moveWindows reschedules a user's daily and weekly digest windows after a change of time zone, so that they close at
// the same local hour in the new zone.
func (f *Fallback) moveWindows(ctx context.Context, userID string) error {
	hours, err := f.windows.Hours(ctx, userID)
	if err != nil || len(hours) == 0 {
		return err
	}

	recipient, err := f.readRecipient(ctx, userID)
	if err != nil || recipient.ZoneIsUnknown {
		return err
	}

	for w, hour := range hours {
		timer, unmoved := f.windows.Move(ctx, w, recipient.InZone(hour), false)
		err = errors.Join(err, unmoved, f.addTimer(ctx, timer))
	}

	return err
}
