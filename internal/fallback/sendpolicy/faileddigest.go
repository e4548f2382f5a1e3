package sendpolicy

import (
	"slices"
	"strconv"
	"strings"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// FailedDigest is a type of line in a user's history. It lists the notifications of a digest that has failed, so that a
// resend can send them together again. Its fields are those of an AlsoShown line.
const FailedDigest history.What = "failed_digest"

// FailedDigestLine returns the line for the event under which a digest's failure is listed.
func FailedDigestLine(e history.Event) history.Event {
	var ids []string
	for _, id := range e.Message.Digest {
		ids = append(ids, strconv.FormatInt(int64(id), 10))
	}

	return history.Event{At: e.At, What: FailedDigest, UserID: e.UserID, ID: e.ID, Ref: e.Ref, Why: strings.Join(ids, " ")}
}

// InFailedDigest reports whether some lines of a journal have a failed digest with a notification.
func InFailedDigest(journal []history.Event, channel string, id notify.ID) bool {
	return slices.ContainsFunc(journal, func(e history.Event) bool {
		return e.What == FailedDigest && e.Ref == channel && strings.Contains(e.Why, strconv.FormatInt(int64(id), 10))
	})
}

// FailedDigests returns the notifications of a user's failed digests on a channel. Each maps to the ID under which its
// last failed digest is listed. It leaves out the notifications that a resend has delivered since.
func FailedDigests(journal []history.Event, channel string) map[notify.ID]notify.ID {
	digestOf := map[notify.ID]notify.ID{}
	isResent := map[notify.ID]bool{}

	// The nodes write their lines in the background, so the journal is only roughly in order.
	lines := slices.DeleteFunc(slices.Clone(journal), func(e history.Event) bool { return e.Ref != channel })
	slices.SortStableFunc(lines, func(a, b history.Event) int { return a.At.Compare(b.At) })

	for _, e := range lines {
		switch {
		case e.What == FailedDigest:
			for text := range strings.FieldsSeq(e.Why) {
				id, _ := notify.ParseID(text) // FailedDigestLine has written it
				digestOf[id] = e.ID
				delete(isResent, id)
			}

		case e.What == history.Channel && e.Detail == delivery.ResendRequested:
			isResent[e.ID] = true

		case e.What == history.Outcome && e.Why == string(inbox.DeliverySent) && isResent[e.ID]:
			delete(digestOf, e.ID)
		}
	}

	return digestOf
}
