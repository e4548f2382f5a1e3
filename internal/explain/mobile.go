package explain

import (
	"fmt"
	"time"

	"herald/internal/delivery/mobile"
	"herald/internal/inbox"
)

var phoneOutcomes = map[inbox.DeliveryOutcome]string{
	inbox.DeliveryWaiting: `will be retried: at %s the service was busy, or the app was paused ("gateway doctor" says why).`,
	inbox.DeliveryRefused: "was rejected at %s. Its token may belong to another app or environment.",
	inbox.DeliveryExpired: "was not delivered: at %s the device was gone.",
	inbox.DeliveryGivenUp: "was given up at %s, after a day of retries or a week in the queue.",
}

// unpushed says why a phone has not got a notification's push, "" if there is no sign of one that has not.
func unpushed(n inbox.Notification) string {
	for _, d := range n.Deliveries {
		if text, ok := phoneOutcomes[d.Outcome]; ok && d.Via() == mobile.Via.Name {
			return "The push to the phone " + d.Subscription + " " + fmt.Sprintf(text, clock(time.UnixMilli(d.At)))
		}
	}
	return ""
}
