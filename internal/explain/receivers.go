package explain

import (
	"context"
	"fmt"
	"slices"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/via"
)

// hasDevices reports whether a channel is one that this file explains: one with several receivers per user.
func hasDevices(channel string) bool {
	return via.Newer(channel) && slices.ContainsFunc(via.All(), func(s via.Spec) bool { return s.Name == channel && s.Several })
}

// reachable names those channels on which the user has a device.
func (e *Explainer) reachable(ctx context.Context, userID string) (names []string) {
	for _, ch := range e.Channels {
		if addressed, ok := ch.(delivery.Addressed); ok && hasDevices(ch.Spec().Name) {
			if has, _ := addressed.HasReceiver(ctx, userID); has { // User.Problem reports a failure of Redis
				names = append(names, ch.Spec().Name)
			}
		}
	}
	return names
}

var deviceOutcomes = map[inbox.DeliveryOutcome]string{
	inbox.DeliveryWaiting: `will be retried: at %s the service was busy, or rejected the credentials ("gateway doctor" says which).`,
	inbox.DeliveryRefused: "was rejected at %s. The device may belong to another app or environment.",
	inbox.DeliveryExpired: "was not delivered: at %s the device was gone.",
	inbox.DeliveryGivenUp: "was given up at %s, after a day of retries or a week in the queue.",
}

// unreachedDevice says why a device has not got a notification's message, "" if there is no sign of that.
func unreachedDevice(n inbox.Notification) string {
	for _, d := range n.Deliveries {
		if text, ok := deviceOutcomes[d.Outcome]; ok && hasDevices(d.Via()) {
			return fmt.Sprintf("The message via %s to the device %s "+text, d.Via(), d.Subscription, clock(time.UnixMilli(d.At)))
		}
	}
	return ""
}
