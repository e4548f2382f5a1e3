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

// current returns the body to post now. ok is false if the event is no longer true or wanted.
func (s *Sender) current(ctx context.Context, it outbox.Item) (body []byte, ok bool, _ error) {
	id := strings.TrimPrefix(it.ID, idPrefix)
	_, single := delivery.ParseEventID(id)
	_, digest := delivery.ParseDigestID(id)
	if s.o.Refresh == nil || !single && !digest || it.Attempts == 0 && it.Age < freshFor {
		return it.Body, true, nil
	}
	var stored struct {
		Timestamp time.Time
		Data      struct{ Notification json.RawMessage }
	}
	_ = json.Unmarshal(it.Body, &stored) // encode has written it
	m, ok, err := s.o.Refresh(ctx, it.UserID, id, string(stored.Data.Notification))
	if !ok || err != nil {
		return nil, false, err
	}
	body, err = (&Event{Type: Unacked, UserID: it.UserID, Time: stored.Timestamp, Data: unackedData(m)}).encode()
	return body, err == nil, err
}
