package email

import (
	"context"
	"errors"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/display"
	"herald/internal/notify"
)

// Tracker remembers sent emails, so that a later bounce can be traced to its user. It also suppresses dead addresses.
type Tracker interface {
	Sending(ctx context.Context, userID, address, messageID string, id notify.ID, at time.Time) error
	NotSent(ctx context.Context, userID, address, messageID string, id notify.ID, at time.Time) error
	SendingFrom(ctx context.Context, sender string) error
	Suppress(ctx context.Context, userID string, o delivery.Outcome) error
}

// trackedAttempt records the email with the Tracker, and then calls attempt. It sends the email even if recording
// fails. Recording may fail because Redis is full, and in that case only sending the queued emails can empty the queue.
func (c *Channel) trackedAttempt(ctx context.Context, m delivery.Message, to Contact, known *Failure) delivery.Outcome {
	if c.o.Tracker == nil {
		return c.attempt(ctx, m, to, known)
	}

	now := time.Now()
	messageID := c.MessageID(m)
	err := c.o.Tracker.Sending(ctx, m.UserID, to.Email, messageID, m.About(), now)
	if errors.Is(err, delivery.ErrNoContact) {
		// The user has been erased. The queue will notice that when it next decides whether to send this email.
		return interrupted
	}
	c.warnUntracked(ctx, err)

	o := c.attempt(ctx, m, to, known)
	if o.Result != delivery.Sent {
		err = c.o.Tracker.NotSent(ctx, m.UserID, to.Email, messageID, m.About(), now)
		c.warnUntracked(ctx, err)
	}

	return o
}

// trackSender records a workspace's sender address, so that a bounce which names it is recognized. sender may be "".
func (c *Channel) trackSender(ctx context.Context, sender string) {
	if sender != "" && c.o.Tracker != nil {
		err := c.o.Tracker.SendingFrom(ctx, sender)
		c.warnUntracked(ctx, err)
	}
}

// Suppress implements delivery.Suppressor.
func (c *Channel) Suppress(ctx context.Context, userID string, o delivery.Outcome) {
	if c.o.Tracker != nil {
		err := c.o.Tracker.Suppress(ctx, userID, o)
		c.warnUntracked(ctx, err)
	}
}

func (c *Channel) warnUntracked(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && c.untracked.Allow() {
		c.o.Log.Warn("the bounce of an email may be missed", "error", err)
	}
}

// MaskReason prepares a provider's reason for storing: it puts it on one line, shortens it and masks addresses.
func MaskReason(reason, recipient string) string {
	return display.OneLine(mask(reason, recipient), maxReply)
}
