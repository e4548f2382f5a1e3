package webhook

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
)

// freshFor is how long the check before an Unacked event was stored still holds.
const freshFor = 500 * time.Millisecond

// storedEvent has the parts of an Unacked event's body that are read again.
type storedEvent struct {
	Timestamp time.Time
	Data      struct{ Notification json.RawMessage }
}

func parseStored(it outbox.Item) (stored storedEvent) {
	_ = json.Unmarshal(it.Body, &stored) // encode has written it

	return stored
}

// isUnacked reports whether an item is the event of a fallback or a digest.
func isUnacked(it outbox.Item) bool {
	id := strings.TrimPrefix(it.ID, idPrefix)
	_, single := delivery.ParseEventID(id)
	_, digest := delivery.ParseDigestID(id)

	return single || digest
}

// current returns the event to post now. ok is false if it is no longer true or wanted.
func (s *Sender) current(ctx context.Context, it outbox.Item) (_ outbox.Item, ok bool, _ error) {
	id := strings.TrimPrefix(it.ID, idPrefix)
	_, single := delivery.ParseEventID(id)
	// A digest is never fresh. Only Refresh tells Tried which members were recalled while it waited in the channel's queue.
	isFresh := single && it.Attempts == 0 && it.Age < freshFor
	if s.o.Refresh == nil || !isUnacked(it) || isFresh {
		return it, true, nil
	}
	stored := parseStored(it)
	m, ok, err := s.o.Refresh(ctx, it.UserID, id, string(stored.Data.Notification))
	if !ok || err != nil {
		return it, false, err
	}
	if single && m.Groups == nil { // a replacement has an ID of its own, or the receiver might drop it as a duplicate
		it.ID = idPrefix + m.EventID()
	}
	it.Body, err = (&Event{Type: Unacked, UserID: it.UserID, Time: stored.Timestamp, Data: unackedData(m)}).encode()
	return it, err == nil, err
}
