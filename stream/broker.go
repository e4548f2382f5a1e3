package stream

import (
	"context"

	"herald/broker"
	"herald/internal/inbox"
)

// The functions of this file bypass the forwarding methods of a *broker.Broker. They check for that exact
// type, because a Broker that embeds one may override any method.

// apply makes a change. Other implementations of Broker do not get its options.
func (s *Streams) apply(ctx context.Context, c inbox.Change) (inbox.State, error) {
	if b, ok := s.Broker.(*broker.Broker); ok {
		return b.Boxes().Apply(ctx, c)
	}
	switch c.Kind {
	case inbox.ReadUpTo:
		return s.Broker.MarkRead(ctx, c.UserID, c.Device, c.UpTo)
	case inbox.SeenUpTo:
		return s.Broker.MarkSeen(ctx, c.UserID, c.UpTo)
	}
	return s.Broker.Mark(ctx, c.UserID, c.Device, c.Marks)
}
