package explain

import (
	"context"
	"fmt"
	"slices"
	"time"

	"herald/internal/delivery/email"
	"herald/internal/history"
	"herald/internal/inbox"
	"herald/notify"
)

// hasAddress reports whether e-mail can reach a user; nil if this node sends none, or Redis fails.
func (e *Explainer) hasAddress(ctx context.Context, userID string) *bool {
	if !e.Email {
		return nil
	}
	c, err := e.Broker.Preferences().Contact(ctx, userID)
	if err != nil {
		return nil
	}
	return new(c.Email != "")
}

// unmailed says why a notification's e-mail has not been sent, "" if there is no sign of one that has not.
func (e *Explainer) unmailed(ctx context.Context, f facts, id notify.ID, n inbox.Notification) string {
	for _, d := range n.Deliveries {
		if d.Via() != email.Via.Name {
			continue
		}
		why := "it was queued behind others, the mail server was unavailable, or the send rate was used up"
		if d.Status != 0 {
			why = fmt.Sprint("the mail server responded with ", d.Status)
		}
		switch at := clock(time.UnixMilli(d.At)); d.Outcome {
		case inbox.DeliveryWaiting:
			return fmt.Sprintf("The e-mail will be retried: at %s %s. \"gateway doctor\" tests the server and the login.", at, why)
		case inbox.DeliveryGivenUp:
			return fmt.Sprintf("The e-mail was given up at %s, after a day of retries or a week in the queue.", at)
		}
	}
	if slices.ContainsFunc(f.events(), func(e history.Event) bool {
		return e.What == history.Fallback && e.ID == id && e.Why == history.Unreached
	}) {
		if has := e.hasAddress(ctx, f.userID); has != nil && !*has {
			return "No e-mail address is stored for the user (PUT /users/<id>/contact)."
		}
	}
	return ""
}
