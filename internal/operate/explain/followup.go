package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/notify/via"
)

// FollowUp is a failed message, with its notification's labels and what has happened to it since.
type FollowUp struct {
	Failure
	notify.Labels
	Title  string `json:"title,omitempty"`
	Events int    `json:"events,omitempty"` // of a group

	// ResendAs is the notification that the other fields describe. For a digest, it is the first one that is still
	// needed.
	ResendAs notify.ID `json:"resendAs"`

	State   State  `json:"state"`
	StateAt int64  `json:"stateAt"`        // when the message reached this state, in Unix ms
	Note    string `json:"note,omitempty"` // why the message is pending or was skipped

	item notify.ID // the inbox item, which a group's events share
}

// These states occur only in a FollowUp.
const (
	sentElsewhere    State = "sent_elsewhere" // sent to another browser or phone of the user
	notificationRead State = "read"
	notificationGone State = "gone"
	discarded        State = "discarded" // it is not sent, and the operator has discarded it since
)

// FollowUps looks up what has happened to failed messages since they failed. It takes a round trip for each failure and
// for each user, and fails with redisx.ErrUnavailable.
func (e *Explainer) FollowUps(ctx context.Context, failures []Failure) (_ []FollowUp, err error) {
	list := make([]FollowUp, len(failures))
	journals := map[string][]history.Event{}

	for i, failure := range failures {
		journal, cached := journals[failure.UserID]
		if !cached {
			journal, _, err = e.Journal.read(ctx, failure.UserID)
			if err != nil {
				return nil, err
			}
			journals[failure.UserID] = journal
		}

		list[i], err = e.followUpMessage(ctx, failure, journal)
		if err != nil {
			return nil, err
		}
	}

	return list, nil
}

// needlessStates are the states of a notification that "Resend all" passes over, with the most final one first.
var needlessStates = []State{notificationGone, notificationRead, discarded}

// followUpMessage describes a message by the first of its notifications that is still needed.
func (e *Explainer) followUpMessage(ctx context.Context, failure Failure, journal []history.Event) (best FollowUp, _ error) {
	for _, id := range failure.members() {
		followUp, err := e.followUpNotification(ctx, failure, id, journal)
		if err != nil || !slices.Contains(needlessStates, followUp.State) {
			return followUp, err
		}

		if slices.Index(needlessStates, followUp.State) > slices.Index(needlessStates, best.State) {
			best = followUp
		}
	}

	return best, nil
}

func (e *Explainer) followUpNotification(ctx context.Context, failure Failure, id notify.ID, journal []history.Event) (FollowUp, error) {
	g, err := e.Broker.Boxes().Group(ctx, failure.UserID, id)
	if err != nil {
		return FollowUp{}, err
	}

	n, stored := g.Resendable(id)

	t := trail{Notification: n, id: id}
	t.readJournal(journal)

	fr := parseFrame(n.JSON)
	followUp := t.followUp(failure, stored)
	followUp.ResendAs = id
	followUp.item = cmp.Or(g.ID, id)
	followUp.Labels = cmp.Or(fr.Labels, storedLabelsOf(journal, id).Labels)
	followUp.Title = titleOf(fr.Message)

	if fr.Group != nil {
		followUp.Events = fr.Group.Count
	}

	if followUp.State != Failed && followUp.State != Skipped {
		return followUp, nil
	}

	isDiscarded, err := e.isDiscarded(ctx, n.JSON, failure.Channel)
	if isDiscarded {
		followUp.State = discarded
	}

	return followUp, err
}

func (e *Explainer) isDiscarded(ctx context.Context, frame, channel string) (bool, error) {
	return e.factLoader(&facts{}).Discards(ctx, frame, via.Of(channel))
}

// resendable returns a stored notification, even if it is a group's event that one of another kind has replaced.
func (e *Explainer) resendable(ctx context.Context, userID string, id notify.ID) (_ inbox.Notification, stored bool, _ error) {
	g, err := e.Broker.Boxes().Group(ctx, userID, id)
	n, stored := g.Resendable(id)

	return n, stored, err
}

// MissedAt returns when a message last failed or was skipped, in Unix ms. It returns 0 if the message needs no resend,
// because it is pending, or was sent or read. A message that has reached only some devices needs one only if the
// operator has asked for it after seeing that: seenAt is the FollowUp.StateAt that they saw, or 0. A discarded
// message needs one only with withDiscarded. It fails with redisx.ErrUnavailable.
func (e *Explainer) MissedAt(ctx context.Context, userID string, id notify.ID, channel string, seenAt int64, withDiscarded bool) (at int64, _ error) {
	journal, _, err := e.Journal.read(ctx, userID)
	if err != nil {
		return 0, err
	}

	n, _, err := e.resendable(ctx, userID, id) // last, because its delivery records are never behind the journal
	if err != nil {
		return 0, err
	}

	isDiscarded, err := e.isDiscarded(ctx, n.JSON, channel)
	if err != nil || (isDiscarded && !withDiscarded) {
		return 0, err
	}

	t := trail{Notification: n, id: id}
	t.readJournal(journal)

	receivers := t.progress(channel, channelFacts{})
	for _, s := range receivers {
		if s.State == Pending || t.isRead(channel) {
			return 0, nil
		}
		at = max(at, s.endedAt())
	}

	wasSent := t.resends[channel].describe(channel, combine(channel, receivers)).State == Sent
	if wasSent && (!via.Of(channel).Several || at > seenAt) {
		return 0, nil
	}

	return at, nil
}

// isRead reports whether a resend would be skipped, because the user has read the notification.
func (t *trail) isRead(channel string) bool { return t.Read && !notify.SentAnywayVia(t.JSON, channel) }

// followUp returns the current state of a failed message. stored says whether the log still has the notification.
func (t *trail) followUp(f Failure, stored bool) FollowUp {
	latest := FollowUp{Failure: f, State: Failed, StateAt: f.At}
	var sentElsewhereAt int64

	records := map[string]inbox.Record{}
	maps.Copy(records, t.resends[f.Channel].earlier)
	maps.Copy(records, t.records[f.Channel])

	for receiver, r := range records {
		s := attempted(r.Delivery)
		own := f.wasFor(receiver) || f.wasFor("")
		switch {
		case s.State == Sent && !own:
			sentElsewhereAt = max(sentElsewhereAt, r.At)
		case s.State == Sent && r.At > f.At:
			return FollowUp{Failure: f, State: Sent, StateAt: r.At}
		case s.State == Failed && own && r.At > latest.StateAt:
			// The message has failed again. A failure is written to the notification's delivery records before it is
			// added to the list of failures, so f can be out of date.
			latest = FollowUp{Failure: f, State: Failed, StateAt: r.At}
			latest.At = r.At
			latest.Reason = s.Reason
			latest.Detail = serviceWords(r.Delivery)
		case r.At > latest.StateAt:
			latest = FollowUp{Failure: f, State: s.State, StateAt: r.At, Note: s.Detail}
		}
	}

	note := t.notes[f.Channel]
	if at := note.At.UnixMilli(); at >= latest.StateAt && at > f.At {
		s := t.noted(f.Channel, note, channelFacts{})
		if note.Why == delivery.QuietHours {
			s.Detail = "It was postponed by the user's quiet hours."
		}
		latest = FollowUp{Failure: f, State: s.State, StateAt: at, Note: s.Detail}
	}

	switch {
	case !stored:
		return FollowUp{Failure: f, State: notificationGone, StateAt: latest.StateAt}
	case t.isRead(f.Channel):
		return FollowUp{Failure: f, State: notificationRead, StateAt: latest.StateAt}
	case sentElsewhereAt >= latest.StateAt, sentElsewhereAt != 0 && latest.State != Pending:
		return FollowUp{Failure: f, State: sentElsewhere, StateAt: max(sentElsewhereAt, latest.StateAt)}
	case latest.State == Failed:
		latest.Note = "" // the newer failure has its own entry in the list of failures
	}

	return latest
}
