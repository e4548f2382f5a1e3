package sendpolicy

import (
	"context"
	"slices"
	"strings"

	"herald/internal/inbox"
	"herald/internal/notify"
)

// A notification that replaces another with the same fallback does not restart its wait (inbox.Series). Both keep their
// queue entries. Whichever entry can send first sends the newest notification, and so covers the entries up to that
// one. Package fallback records this in an inbox.Wait.

// WaitChannel returns the name of the inbox.Wait that the decision is about. The messages that a queued channel has
// stored have a wait of their own, so that the first to leave the outbox covers the others.
func (s DecisionScope) WaitChannel() string {
	if s.Trigger == OutboxRetry || (s.Repeated && s.Channel.Queued) {
		return s.Channel.Name + "/outbox"
	}

	return s.Channel.Name
}

// loadSeries returns the series of the scope's notification, or nil if it has none.
func (s *FactLoader) loadSeries(ctx context.Context, scope DecisionScope) (*inbox.Series, error) {
	if scope.Entry.Series == "" {
		return nil, nil
	}

	return s.Inbox.Series(ctx, scope.UserID, scope.Entry.Series, scope.ID)
}

// inSeries returns the candidates for an entry of a series. One is for the message that the entry still has to send, if
// any. Another skips the entry's own notification, if that was replaced.
func (s DecisionScope) inSeries(series *inbox.Series) (candidates []*Candidate) {
	if s.Trigger == OutboxRetry {
		s.Entry.Unless = WithoutAcks(unlessVia(series.Signature, s.Channel.Name))
	}

	if wait := series.Wait(s.WaitChannel()); !wait.Covers(s.ID) {
		c := s.follow(series, wait)
		c.items[0].Waiter = &Waiter{ID: s.ID, Series: s.Entry.Series, Channel: s.WaitChannel(), IsRetry: s.Entry.Receiver != "" || s.Repeated}
		candidates = append(candidates, c)
	}

	isOwn := func(c *Candidate) bool { return c.items[0].ID == s.ID }
	if s.ID != series.Newest && !slices.ContainsFunc(candidates, isOwn) {
		candidates = append(candidates, s.Single(inbox.Notification{}, false))
	}

	for _, c := range candidates {
		c.items[0].Series = series
	}

	return candidates
}

// follow returns the candidate for the newest notification. But if the user has met the condition for all that are due,
// it returns a skipped one for these. Otherwise a user who is watching would get a message whenever an ack is on its way.
func (s DecisionScope) follow(series *inbox.Series, wait inbox.Wait) *Candidate {
	due := max(s.ID, wait.Due)

	for _, id := range []notify.ID{series.Acked, due} {
		if !series.Found || id < due || id == series.Newest {
			continue
		}

		s.ID = id
		replaced := series.Replaced(id)

		if met, visibly := replaced.Meets(s.Entry.Unless); met != "" && (visibly || !s.Channel.Personal) {
			return s.Single(replaced, false)
		}
	}

	s.ID = series.Newest
	s.Entry.Urgency = notify.UrgencyOf(series.Notification.JSON)

	return s.Single(series.Notification, series.Found)
}

// unlessVia returns the condition of the step that uses a channel, given a notify.Fallback.Signature.
func unlessVia(signature, channel string) string {
	for code := range strings.SplitSeq(signature, ",") {
		if step, _, _ := notify.ParseFallbackCode(code); slices.Contains(step.Via, channel) {
			return step.Unless
		}
	}

	return notify.FallbackRead
}

// Waiter is the queue entry or digest member that waits to send the message of a series.
type Waiter struct {
	ID      notify.ID // its own notification
	Series  string    // its notify.SeriesName
	Channel string    // see DecisionScope.WaitChannel
	IsRetry bool      // it repeats an attempt for only some of the user's devices
}

// IsWaiting reports whether the candidate is a series' newest notification, for which an entry still has to decide.
func (c *Candidate) IsWaiting() bool {
	return len(c.items) == 1 && c.items[0].Waiter != nil && c.ID == c.items[0].Series.Newest
}
