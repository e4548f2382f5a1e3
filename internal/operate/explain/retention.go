package explain

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"herald/internal/base/duration"
	"herald/internal/inbox"
	"herald/internal/notify"
)

// retention returns a phrase that says how long notifications are kept, for use in a sentence.
func (e *Explainer) retention() string {
	return "the retention of " + duration.Spell(e.Broker.Boxes().Retention()) + " (HERALD_LOG_RETENTION)"
}

// emptyNote returns a text that says why a user's timeline may be empty. The text always says that old notifications
// may be gone, because once a user's Redis keys have expired, that user looks like one who never had a notification.
func (e *Explainer) emptyNote(ctx context.Context, userID string) (string, error) {
	dropped, err := e.droppedNote(ctx, userID)
	dropped = cmp.Or(dropped, "Any that were older than "+e.retention()+" are gone.")

	return "No notifications are stored for the user. " + dropped + " " + traceless + " To check a broadcast, ask with its id.", err
}

// droppedNote returns a sentence that says which of the user's old notifications have been deleted, and why. It returns
// "" if that is unknown.
func (e *Explainer) droppedNote(ctx context.Context, userID string) (string, error) {
	id, why, err := e.Broker.Boxes().DroppedUpTo(ctx, userID)

	switch why {
	case inbox.Trimmed:
		return fmt.Sprintf("The user's history keeps a limited number of notifications, and no longer has those up to the id %d, unless they are listed. To check one, ask with its id.", id), nil
	case inbox.Evicted:
		return fmt.Sprintf("The notifications up to the id %d are gone: %s.", id, evictionCause), nil
	case inbox.Outlived:
		return fmt.Sprintf("The notifications up to the id %d are gone, because they outlived %s.", id, e.retention()), nil
	}

	return "", err
}

// nothingAround explains why the user has no notification near the given time.
func (e *Explainer) nothingAround(ctx context.Context, userID string, at time.Time) (Answer, error) {
	absent, err := e.Broker.Boxes().Absence(ctx, userID, notify.ID(max(1, at.UnixMilli())))
	if err != nil {
		return Answer{}, err
	}

	a := Answer{UserID: userID}
	if absent.Why == inbox.Evicted {
		return a.evicted("Anything from " + clock(at)), nil
	}
	if absent.Why == inbox.Outlived {
		return a.because(TooOld, "Anything from %s is gone, because it is older than %s.", clock(at), e.retention()), nil
	}

	a = a.because(NeverPublished, "Nothing is stored for the user within a minute of %s.", clock(at))
	a.Advice = "Ask with the id from the publisher's response, which may be that of a broadcast."

	return a.noting(traceless), nil
}

const evictionCause = "Redis was short of memory, so HERALD_LOG_RETENTION=auto deleted the oldest history"

func (a Answer) evicted(subject string) Answer {
	a = a.because(TooOld, "%s is gone: %s.", subject, evictionCause)
	a.Advice = "Give Redis more memory to keep a longer history; gateway doctor says how."

	return a
}
