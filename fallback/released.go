package fallback

import (
	"context"
	"encoding/json"
	"slices"

	"herald/internal/delivery"
	"herald/internal/message/via"
	"herald/internal/net/tracing"
	"herald/notify"
	"herald/push"
)

// This file adapts the API of release 0.2.0, which names Web Push and webhooks, to the list of channels.

// channels returns Channels, and those that Push and Event stand for.
func (d Deps) channels(tracer *tracing.Tracer) []delivery.Channel {
	list := slices.Clone(d.Channels)
	if d.Push != nil {
		list = append(list, push.NewChannel(d.Push, tracer))
	}
	if d.Event != nil {
		list = append(list, eventChannel(d.Event))
	}
	return list
}

type eventChannel func(ctx context.Context, userID string, id notify.ID, frame json.RawMessage) error

func (eventChannel) Spec() via.Spec { return via.Webhook }

func (send eventChannel) Send(ctx context.Context, m delivery.Message) ([]delivery.Outcome, error) {
	frames := []string{m.Frame}
	if m.Digest != nil { // the function's signature has no room for one
		frames = delivery.NewestFirst(m.Digest.Frames)
	}
	for _, frame := range slices.Backward(frames) {
		id := m.ID
		if m.Digest != nil {
			id, _, _ = notify.ParseStored(frame)
		}
		if err := send(ctx, m.UserID, id, json.RawMessage(frame)); err != nil {
			return nil, err
		}
	}
	return []delivery.Outcome{{Result: delivery.Sent}}, nil
}

// EventID returns the id of the event about a notification. It is the same each time, and has only
// letters, digits and '_'.
func EventID(userID string, id notify.ID) string { return delivery.EventID(userID, id) }

// EventTried is Tried for webhooks.
func (f *Fallback) EventTried(ctx context.Context, a Attempt) { f.Tried(ctx, via.Webhook.Name, a) }

// Stats holds this node's counters. Fallback.Outcomes has those of all channels.
type Stats struct {
	Needless  uint64 // the user had it in time, or has muted its kind, or it was recalled or had expired
	Pushed    uint64 // push messages that a push service took
	Told      uint64 // events for the backend
	Unreached uint64 // no channel had a receiver for the user
	Refused   uint64 // every receiver of a channel refused the message
	GivenUp   uint64 // Redis or a channel failed for a day after it was due
}

// Stats returns the counters without contacting Redis.
func (f *Fallback) Stats() Stats {
	n := f.Outcomes()
	return Stats{n[needless], n[via.WebPush.Sent.Label], n[via.Webhook.Sent.Label], n[unreached], n[refused], n[givenUp]}
}
