package fallback

import (
	"context"
	"time"

	"herald/broker"
	"herald/internal/delayed"
	"herald/internal/inbox"
	"herald/notify"
)

// follower is an Inbox that has groups, as broker.Broker does.
type follower interface {
	FollowGroup(ctx context.Context, userID string, first notify.ID) (inbox.Newest, error)
}

var _ follower = (*broker.Broker)(nil)

// ackTime is how long a device may take to acknowledge a notification.
const ackTime = 2 * time.Second

// follow is receipt for a group, whose item is replaced by each event.
func (f *Fallback) follow(ctx context.Context, userID string, c check) (_ needs, n inbox.Newest, err error) {
	switch groups := f.d.Inbox.(type) {
	case *broker.Broker:
		n, err = groups.Boxes().Follow(ctx, userID, c.first)
	case follower:
		n, err = groups.FollowGroup(ctx, userID, c.first)
	}
	return c.needs(n.Notification, n.ID != 0), n, err
}

// lookAtGroup finds out what a user needs of a group's fallback, and points c at the newest item.
func (f *Fallback) lookAtGroup(ctx context.Context, e delayed.Entry, c *check) (needs, error) {
	need, n, err := f.follow(ctx, e.UserID, *c)
	if err != nil || n.ID == 0 {
		return need, err
	}
	c.id, c.frame = n.ID, n.JSON
	// A user who is following the thread would otherwise get a message whenever an ack is on its way.
	fresh := e.Age-time.Duration(int64(n.ID)-e.Added)*time.Millisecond < ackTime
	need.early = c.Unless == notify.FallbackAcked && !need.cancelled && n.FirstAcked && fresh && e.Age < c.After+2*ackTime
	return need, nil
}
