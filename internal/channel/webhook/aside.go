package webhook

import (
	"context"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/notify"
)

// The operator's pause holds Unacked events, but no others. Most of them wait in their channel's queue (package
// fallback). One that the outbox has stored already would block its user's later events, so it moves to a second
// outbox, which the pause holds as a whole. Resends are stored there too.

// queueOf returns the outbox for a new event. An Unacked event stays behind those of its user that were set aside.
func (s *Sender) queueOf(ctx context.Context, e Event) (*outbox.Outbox, error) {
	if e.Type != Unacked {
		return s.outbox, nil
	}

	follows, err := s.aside.Has(ctx, e.UserID)
	if follows || delivery.ResendOf(e.ID) != 0 {
		return s.aside, err
	}

	return s.outbox, err
}

// postOrSetAside is the outbox.Send of the main outbox.
func (s *Sender) postOrSetAside(ctx context.Context, it outbox.Item) outbox.Outcome {
	if !isUnacked(it) || !s.o.FallbacksHeld() {
		return s.post(ctx, it)
	}

	e := Event{Type: Unacked, Workspace: notify.LabelsOf(string(parseStored(it).Data.Notification)).Workspace}
	it.Source = e.source()
	if s.o.Outbox.While != nil {
		it.While = s.o.Outbox.While(it.UserID)
	}

	err := s.aside.Add(ctx, it)
	if err != nil {
		return outbox.Untried(err, time.Second)
	}

	s.aside.Look() // for Has

	return outbox.Drop
}

// postFromAside is the outbox.Send of the second outbox.
func (s *Sender) postFromAside(ctx context.Context, it outbox.Item) outbox.Outcome {
	if s.o.FallbacksHeld() { // the pause has begun after the user's queue was claimed
		return outbox.Untried(delivery.ErrNotNow, time.Second)
	}

	it.Age = max(it.Age, freshFor) // an event that has just moved here was checked long ago

	return s.post(ctx, it)
}
