package webhook

import (
	"context"
	"encoding/json"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// Limit: Events can arrive out of order after a resend or a pause. A resent webhook may overtake the user's other
// events, and a notification.unacked that a pause of sending has held can follow later events of other types. Read the
// receipt if you need the current state.

// Channel returns the delivery channel that sends Unacked events. The caller must check that s Wants
// them. while returns the Event.While of a user, so that nothing is stored for one who was just erased.
func (s *Sender) Channel(while func(userID string) string) delivery.Channel { return channel{s, while} }

type channel struct {
	sender *Sender
	while  func(userID string) string
}

func (channel) Spec() via.Spec { return via.Webhook }

func (c channel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	err := c.sender.Send(ctx, Event{
		Type: Unacked, UserID: m.UserID, ID: m.EventID(), While: c.while(m.UserID), Data: unackedData(m),
		Workspace: notify.LabelsOf(m.Frame).Workspace,
	})
	if err != nil {
		return nil, err
	}
	return []delivery.Outcome{{Result: delivery.Sent}}, nil
}

func unackedData(m delivery.Message) map[string]any {
	data := map[string]any{"id": m.ID, "notification": json.RawMessage(m.Frame)}
	if d := m.Digest; d != nil {
		data["digest"] = map[string]any{"window": d.Window, "count": d.Count, "notifications": listedFrames(d)}
	}
	return data
}

// maxListed is how many bytes of frames a digest's event lists. With small notifications the event then stays
// below the 100 KB that many web frameworks accept by default.
const maxListed = 64 << 10

// listedFrames returns all of a digest's frames, or else those of the highest priority. They are newest first.
func listedFrames(d *delivery.Digest) (list []json.RawMessage) {
	var frames []string
	size := 0

	for _, it := range delivery.Prioritize(d.Listed()) {
		if len(frames) == 0 || size+len(it.Frame) <= maxListed {
			size += len(it.Frame)
			frames = append(frames, it.Frame)
		}
	}

	if len(frames) == d.Count {
		frames = d.Frames // in which a group stands by its newest shown event, whatever its id
	} else {
		frames = delivery.NewestFirst(frames)
	}

	for _, frame := range frames {
		list = append(list, json.RawMessage(frame))
	}

	return list
}
