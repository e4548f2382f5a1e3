package sendpolicy

import (
	"context"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/digests"
	"herald/internal/delivery/sendcontrol"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// A forecast simulates all of a user's pending messages in the order in which they become due, because one message can
// change another. For example, a group's message also covers the group's other pending events, which then need no
// message of their own. A notification with a shorter digest time makes its digest window close early. An urgent
// notification causes its whole digest to be sent during quiet hours.

// Expired is the skip reason in a forecast if the notification will leave the inbox before its message is sent.
const Expired = "expired"

// Forecast says what will happen to a notification on a channel if nothing changes. It ignores the time spent in the
// channel's queue, a paused channel and the operator's pause.
type Forecast struct {
	delivery.Decision           // its Action is either Send or Skip
	At                time.Time // when the message is sent or skipped
	Ends              time.Time // when the notification leaves the inbox; zero if it is already skipped
	// Final means that the skip is practically certain. The user has already met the fallback's condition (for example
	// by reading the notification), the notification is gone or discarded, or no node has the channel configured.
	Final     bool
	OnlyShown bool // the event needs no message itself, but its group's message may show it

	// The message waits for the following, in this order. A field is zero if it does not apply.
	Due        time.Time      // the end of the fallback's delay
	Closes     time.Time      // the closing of a digest window
	Retry      inbox.Delivery // a failed attempt, whose RetryAt says when the next attempt is due
	QuietUntil time.Time      // the end of quiet hours

	// HeldUntil is the end of the user's pause, if the pause holds the message. Such a message may pass through several
	// digest windows, and Closes is then the closing time of the last.
	HeldUntil time.Time
	Early     bool // the message is sent before the pause ends or its summary is due, because it would otherwise be lost

	Unless  string        // the user's action that cancels the message, such as "read"; set with Due
	Digest  time.Duration // how long the message may wait in a digest window; set with Due and Closes
	Flooded bool          // the message waits in a digest window because of the flood limit
	InOrder bool          // the window is no digest, but sends its messages one at a time
	// MayFlood means that several messages are due at once and the flood limit allows only some of them, so this
	// message may have to wait.
	MayFlood  bool
	Interval  time.Duration // the user's email interval, if the message waits for its end
	Scheduled bool          // the message waits for a daily or weekly digest
	Schedule  string        // daily or weekly; "" if the user changed the schedule after the digest window opened

	floodKey sendcontrol.MessageKey // identifies the message to the flood limit; "" if the limit does not apply
}

// Forecasts holds the forecasts by the ID of the notification or event, and then by channel.
type Forecasts map[notify.ID]map[string]Forecast

// PendingMessage is a message that has not been sent yet: either a queue entry on one channel, or a digest window.
type PendingMessage struct {
	Candidates []*Candidate
	Due        time.Time           // when the fallback's delay ends; zero once the entry has left the delay queue
	Window     *digests.LiveWindow // nil for a queue entry

	next       time.Time
	quietUntil time.Time
}

// maxSteps limits the decisions that a forecast simulates for each candidate, on average. A message that is still
// waiting after that gets no forecast.
const maxSteps = 200

// Forecast loads the facts of one user's pending messages, and simulates what happens to them from now on.
func (s *FactLoader) Forecast(ctx context.Context, now time.Time, pending ...*PendingMessage) (Forecasts, error) {
	p := forecaster{now: now, pending: slices.Clone(pending), forecasts: Forecasts{}, limits: s.SummaryLimits()}

	var candidates []*Candidate
	for _, m := range pending {
		m.next = m.firstDecisionAt(now)
		for _, c := range m.Candidates {
			c.dueAt = m.Due
			if m.Window != nil {
				c.State = m.Window.State
			}
			candidates = append(candidates, c)
		}
	}

	if err := s.Load(ctx, candidates...); err != nil {
		return nil, err
	}

	if items := neededItems(candidates...); len(items) > 0 {
		p.recipient = items[0].Recipient
	}

	for steps := maxSteps * len(candidates); len(p.pending) > 0 && steps > 0; steps-- {
		m := slices.MinFunc(p.pending, func(a, b *PendingMessage) int { return a.next.Compare(b.next) })
		if p.step(m) {
			p.pending = slices.DeleteFunc(p.pending, func(other *PendingMessage) bool { return other == m })
		}
	}

	p.markMayFlood()

	return p.forecasts, nil
}

func (m *PendingMessage) closes() time.Time {
	if m.Window == nil {
		return time.Time{}
	}

	return time.UnixMilli(m.Window.Closes)
}

// firstDecisionAt returns when the sender will first decide about the message. It does not include any waits that the
// simulation adds.
func (m *PendingMessage) firstDecisionAt(now time.Time) time.Time {
	return latest(now, m.Due, m.closes())
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
