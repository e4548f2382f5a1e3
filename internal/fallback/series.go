package fallback

import (
	"context"
	"errors"
	"fmt"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/followup"
	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// This file keeps the waits of notifications that replace each other (see sendpolicy/series.go). An entry claims its
// wait before it sends. The claim names the entry, so it needs no expiry: after a crash or a failed attempt, the same
// entry sends again, unless a later one has taken over.

// holdTime is for how long later entries rely on one that has a place in a queue, a digest or quiet hours. Then another
// takes a place too, so that a lost entry cannot keep a repeating alert silent for good.
const holdTime = 10 * time.Minute

// The entry of the newest notification relies on no other for good. But after maxOthers entries have come to a place, it
// first waits for lookAgain, by which time a fast alert has replaced it.
const (
	maxOthers = 10
	lookAgain = time.Minute
)

// sharePlaces returns the verdicts without those whose series has a place already where they would wait. So an alert
// that keeps repeating does not fill the queues.
func (f *Fallback) sharePlaces(ctx context.Context, t *task, verdicts []*sendpolicy.Verdict) (left []*sendpolicy.Verdict, later []retry, _ error) {
	for _, v := range verdicts {
		waits := v.Action == delivery.Wait || (v.Action == delivery.Send && !named(t.channels, v.Channel.Name).takes(t.overdue()))
		if !waits || v.Waiter == nil || v.Waiter.IsRetry {
			left = append(left, v)
			continue
		}

		var wait inbox.Wait

		err := f.boxes.ChangeWait(ctx, v.Series, v.Waiter.Channel, func(w *inbox.Wait) {
			takePlace(w, v)
			wait = *w
		})
		if err != nil {
			return nil, nil, err
		}

		switch id := v.Waiter.ID; {
		case id == wait.Holder || id == wait.Owner:
			left = append(left, v)
		case id != v.ID:
			// It was replaced, and the holder sends its message.
		case wait.Others > maxOthers && t.overdue() < lookAgain && v.Reason != sendpolicy.InDigest: // a window prunes its members
			later = append(later, retry{via: v.Channel.Name, after: lookAgain})
		default:
			left = append(left, v)
		}
	}

	return left, later, nil
}

// takePlace notes that a verdict's entry waits. It becomes the holder, unless a recent one waits for the same reason.
func takePlace(w *inbox.Wait, v *sendpolicy.Verdict) {
	id := v.Waiter.ID
	place := fmt.Sprint(v.Reason, int(v.Urgency))
	isHeld := w.Holder > w.Ended && w.Place == place && int64(id-w.Holder) < holdTime.Milliseconds()

	w.Due = max(w.Due, id)
	w.Others++

	if !isHeld {
		w.Holder = id
		w.Place = place
		w.Others = 0
	}
}

// claimWaits keeps the other entries of the items' series from sending the same notifications. It reports false if one
// of them was faster, so that the message must be decided again.
func (m *message) claimWaits(ctx context.Context) (claimed bool, _ error) {
	for _, v := range m.items {
		if v.Waiter == nil {
			continue
		}

		err := m.f.boxes.ChangeWait(ctx, v.Series, v.Waiter.Channel, func(w *inbox.Wait) { claimed = claim(w, v) })
		if err != nil || !claimed {
			return false, err
		}

		// What a channel reports later about a digest is recorded for the window's members.
		if m.window != 0 && v.Waiter.ID != v.ID && !v.Waiter.IsRetry {
			member, _ := memberOf(v, v.ID)

			err = m.f.windows.Add(ctx, m.stored(), member)
			if err != nil {
				return false, err
			}
		}
	}

	return true, nil
}

func claim(w *inbox.Wait, v *sendpolicy.Verdict) (claimed bool) {
	if w.Covers(v.Waiter.ID) {
		return false
	}

	// A retry for the remaining devices does not cover a later replacement, which the other devices still need.
	if w.Owner != v.Waiter.ID || !w.Reached {
		w.Ended = max(w.Ended, v.ID)
		w.Due = max(w.Due, v.ID)
		w.Owner = v.Waiter.ID
		w.Reached = false
	}

	return true
}

// noteReached records that one of the user's devices has the message, while others may get a retry.
func (m *message) noteReached(ctx context.Context) {
	for _, v := range m.items {
		m.f.changeWait(ctx, v, func(w *inbox.Wait) { w.Reached = w.Reached || w.Owner == v.Waiter.ID })
	}
}

// endWait ends the wait of a verdict that has been skipped or given up.
func (f *Fallback) endWait(ctx context.Context, v *sendpolicy.Verdict) {
	if v.Waiter != nil && !v.Waiter.IsRetry {
		f.changeWait(ctx, v, func(w *inbox.Wait) { w.Ended = max(w.Ended, v.ID) })
	}
}

func (f *Fallback) changeWait(ctx context.Context, v *sendpolicy.Verdict, change func(*inbox.Wait)) {
	if v.Waiter != nil {
		f.warnUnrecorded(followup.UntilStored(ctx, func() error { return f.boxes.ChangeWait(ctx, v.Series, v.Waiter.Channel, change) }))
	}
}

var errOvertaken = errors.New("another message has just taken the place of a stored one")

// claimStored is claimWaits for a message that a queued channel is about to attempt. A single message gets the event ID
// of the newest notification, so that one needs no other. A digest keeps its ID, and the receiver may drop a retry.
func (s *summary) claimStored(ctx context.Context) error {
	claimed, err := s.claimWaits(ctx)
	if err == nil && !claimed {
		err = errOvertaken
	}

	if v := s.items[0]; err == nil && s.window == 0 && v.Waiter != nil {
		err = s.f.boxes.ChangeWait(ctx, v.Series, s.ch.Name, func(w *inbox.Wait) { w.Ended = max(w.Ended, v.ID) })
	}

	return err
}

// memberID returns the ID under which a verdict's notification or group is in a window.
func memberID(v *sendpolicy.Verdict) notify.ID {
	if v.Waiter != nil {
		return v.Waiter.ID
	}

	return v.InboxID
}
