package explain

import (
	"context"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/recipients"
)

const respectComplaint = "After a spam complaint, turn email on again only if the user asks for it."

// RecordComplaint records that a notification's email was reported as spam. It fails with redisx.ErrUnavailable.
func (j *Journal) RecordComplaint(ctx context.Context, userID string, id notify.ID) error {
	return j.WriteThrough(ctx, userID, func() {
		j.Keep(history.Event{At: time.Now(), What: history.Complained, UserID: userID, ID: id})
	})
}

// withComplaint mentions a spam complaint in the timeline step of an email. It always does so for the email that was
// reported. While the user has email turned off, it also does so for emails that were skipped after the complaint, and
// for emails sent before it, which may have been in the same digest as the reported one.
func (f *facts) withComplaint(a Answer, s Step) Step {
	if s.At == nil {
		return s
	}

	by := f.wishes(a.labels(), recipients.Email).TurnedOff
	off := by == delivery.User || by == delivery.InWorkspace
	related := s
	explained := false

	resubscribing := ""
	if off {
		resubscribing = sentences(respectComplaint, f.turningOn(a.labels(), recipients.Email))
	}

	for _, e := range f.journal {
		if e.What != history.Complained {
			continue
		}

		sentBefore := s.State == Sent && *s.At <= e.At.UnixMilli()
		skippedAfter := s.Reason == delivery.TurnedOff && *s.At >= e.At.UnixMilli()

		if sentBefore && e.ID == a.ID {
			s.Detail += " A spam complaint about it came at " + clock(e.At) + "."
			s.remedy = sentences("The email arrived and was reported as spam, so do not resend it.", resubscribing)
			return s
		}

		if off && (sentBefore || skippedAfter) && !explained {
			related.Detail += " A spam complaint about an email to this user came at " + clock(e.At) + "."
			related.remedy = resubscribing
			if skippedAfter {
				related.remedy = sentences(respectComplaint, s.remedy)
			}
			explained = true
		}
	}

	return related
}
