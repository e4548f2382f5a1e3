package bodies

import (
	"context"
	"maps"
	"slices"
	"time"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// The files of a skipped email are kept so that it can be resent. While the room for large files is full, a sweep gives
// up that possibility for the emails that their only recipient has not needed or wanted.

// skippedFilesAge is the age up to which a notification keeps its files in any case.
const skippedFilesAge = time.Hour

// unwantedReasons are the skip reasons after which files may be deleted. delivery.NoReceiver and delivery.Suppressed
// are not among them, because the manual tells operators to correct the address and resend the email.
var unwantedReasons = []string{
	notify.FallbackAcked, notify.FallbackSeen, notify.FallbackRead, "archived", delivery.Muted, delivery.TurnedOff,
}

// noteOldFiles adds a notification's body to s.oldFiles if it belongs there.
func (s *sweep) noteOldFiles(b *emailcontent.Body, frame string) {
	id, _, ok := notify.ParseStored(frame)
	isOld := ok && s.began.Sub(time.UnixMilli(int64(id))) > skippedFilesAge

	if !isOld || b.Owner == "" || emailcontent.FileBytes(b.ID) <= emailcontent.SmallFiles {
		return
	}

	if s.oldFiles[b.Owner] == nil {
		s.oldFiles[b.Owner] = map[notify.ID]*emailcontent.Body{}
	}

	s.oldFiles[b.Owner][id] = b
}

// freeSkippedFiles deletes the bodies in s.oldFiles whose email was skipped as unwanted, provided that the room for
// large files is full. Call it after the other garbage has been freed, which may already have made room.
func (s *sweep) freeSkippedFiles(ctx context.Context) error {
	if len(s.oldFiles) == 0 {
		return nil
	}

	full, err := s.Emails.IsRoomFull(ctx)
	if err != nil || !full {
		return err
	}

	for userID, bodies := range s.oldFiles {
		if s.isOverdue() {
			break
		}

		garbage, err := s.unwantedBodies(ctx, userID, bodies)
		if err != nil {
			return err
		}

		err = s.free(ctx, garbage)
		if err != nil {
			return err
		}
	}

	return nil
}

// unwantedBodies takes a user's bodies by notification, and returns those whose email was skipped as unwanted.
func (s *sweep) unwantedBodies(
	ctx context.Context, userID string, bodies map[notify.ID]*emailcontent.Body,
) (garbage []*emailcontent.Body, _ error) {
	reasons, err := s.Journal.LastDecisions(ctx, userID, recipients.Email, slices.Collect(maps.Keys(bodies)))
	if err != nil {
		return nil, err
	}

	for id, reason := range reasons {
		if !slices.Contains(unwantedReasons, reason) {
			continue
		}

		// The journal can lack its newest lines after a crash or in a full Redis, so check the receipt too.
		n, _, err := s.Inbox.Notification(ctx, userID, id)
		if err != nil {
			return nil, err
		}

		if !slices.ContainsFunc(n.Deliveries, isEmailPendingOrTried) {
			garbage = append(garbage, bodies[id])
		}
	}

	return garbage, nil
}

func isEmailPendingOrTried(d inbox.Delivery) bool {
	return d.Via() == recipients.Email && (d.Attempted() || d.Outcome == inbox.DeliveryWaiting)
}
