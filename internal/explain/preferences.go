package explain

import (
	"context"

	"herald/internal/history"
	"herald/internal/recipients"
	"herald/notify"
)

// failedOpen says that the user's preferences were not applied to a notification, "" if they were or
// no node remembers.
func (f facts) failedOpen(id notify.ID) string {
	for _, e := range f.events() {
		if e.What == history.FailedOpen && e.ID == id {
			return "The user's preferences were not available from HERALD_RECIPIENTS_URL, so mutes and quiet hours were not applied (failed_open)."
		}
	}
	return ""
}

// storedPreferences returns a user's document; nil if it is empty or cannot be read.
func (e *Explainer) storedPreferences(ctx context.Context, userID string) *recipients.Document {
	d, err := e.Broker.Preferences().Get(ctx, userID)
	if err != nil || d.Empty() {
		return nil
	}
	return &d
}
