package explain

import (
	"context"
	"encoding/json"
	"time"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// This file finds the labels of notifications that are no longer in the log.

// wasRecalled is the type of the history.Event that records a notification's recall. The event's ID is the
// notification's, and its Detail is a storedLabels as JSON. Such events are stored only in the user's journal.
const wasRecalled = history.Recalled

// storedLabels is what the journal keeps about a notification that was recalled, or whose message has failed.
type storedLabels struct {
	notify.Labels
	Group *struct{} `json:"group,omitempty"`
}

// RecordRecall stores a recalled notification's labels in the user's journal, and is meant for broker.Options.Recalled.
// An email-only notification is always recorded. Any other notification is recorded only if it has a workspace, a
// resource or a required message, and is not a user's copy of a broadcast. The labels of such a copy are already in the
// broadcast's record.
func RecordRecall(log *history.Log, userID, frame string) {
	var fields struct {
		storedLabels
		ID        notify.ID
		Broadcast string
		Inbox     *bool // an email-only notification is always recorded, because nothing else shows its recall
	}
	_ = json.Unmarshal([]byte(frame), &fields) // a frame that cannot be parsed simply has no labels

	matters := fields.Workspace+fields.About != "" || anySentAnyway(frame)
	needed := fields.Inbox != nil || (matters && fields.Broadcast == "")
	if log == nil || log.Keep == nil || !needed {
		return
	}

	detail, _ := json.Marshal(fields.storedLabels) // strings always encode
	log.Keep(history.Event{At: time.Now(), What: wasRecalled, UserID: userID, ID: fields.ID, Detail: string(detail)})
}

// storedLabelsOf returns a notification's labels from the journal, or the zero value if it has none.
func storedLabelsOf(journal []history.Event, id notify.ID) (r storedLabels) {
	for _, e := range journal {
		if e.ID == id && (e.What == wasRecalled || e.What == history.Outcome) && r == (storedLabels{}) {
			_ = json.Unmarshal([]byte(e.Detail), &r) // cannot fail, because we wrote it
		}
	}

	return r
}

// maxReplacements limits how many steps groupResource follows along a chain of inbox items that have replaced each
// other. A page of the timeline needs few steps, because it begins with the newest item, and the results are cached.
const maxReplacements = 50

// groupResource returns the workspace and resource that all events of a group share. id may be the group's current
// inbox item, or an earlier item that has been replaced. The result is zero for a notification that is not in a group.
func (e *Explainer) groupResource(ctx context.Context, f *facts, id notify.ID, lookups int) (notify.Thing, error) {
	resource, known := f.groupThings[id]
	if known || lookups == 0 {
		return resource, nil
	}

	n, found, err := e.Broker.Boxes().Notification(ctx, f.userID, id)
	var absent inbox.Absence
	if err == nil && !found {
		absent, err = e.Broker.Boxes().Absence(ctx, f.userID, id)
	}
	if err != nil {
		return resource, err
	}

	r := storedLabelsOf(f.journal, id)
	_ = json.Unmarshal([]byte(n.JSON+absent.Frame), &r) // at most one of the two frames is set

	if absent.Why == inbox.Replaced {
		resource, err = e.groupResource(ctx, f, absent.By, lookups-1)
	} else if r.Group != nil {
		resource = r.Thing()
	}
	f.groupThings[id] = resource

	return resource, err
}
