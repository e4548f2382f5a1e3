package explain

import (
	"context"
	"math"
	"slices"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/recipients"
)

// Limit: The timeline shows an email's Message-ID for only 7 days after the mail server has accepted the email. No
// delivery record stores the ID, so it is computed again. It is shown only if it is still in the list of sent
// Message-IDs that Herald keeps for matching bounces.

// withMessageID adds the Message-ID to the step of a sent or failed email, if the ID is certain.
func (e *Explainer) withMessageID(ctx context.Context, f *facts, t *trail, s Step) (_ Step, err error) {
	if e.Bounces == nil || s.At == nil || (s.State != Sent && s.State != Failed) {
		return s, nil
	}

	if f.mailedAt == nil {
		f.mailedAt, err = e.Bounces.SentMessageIDs(ctx, f.userID)
		if err != nil {
			return s, err
		}
	}

	heads := t.heads(f)
	messages, isResend := singleMessages(f, heads, *s.At)
	s.MessageID = e.closestMessageID(f, messages, *s.At)
	if s.MessageID != "" || isResend {
		return s, nil
	}

	messages, err = e.digestMessages(ctx, f, t, heads)
	s.MessageID = e.closestMessageID(f, messages, *s.At)

	return s, err
}

// heads returns the notification IDs under which an email that showed t's notification may have been sent. There can be
// several, because an email for a group is sent under the ID of just one of its events.
func (t *trail) heads(f *facts) []notify.ID {
	heads := []notify.ID{t.id}
	if event := t.event(); event != nil {
		heads = append(heads, event.ID)
	}

	_, shownIn := t.selectLines(f.journal)
	for _, line := range shownIn {
		if line.Ref == recipients.Email {
			heads = append(heads, line.ID)
		}
	}
	slices.Sort(heads)

	return slices.Compact(heads)
}

// singleMessages returns the emails that could have produced an outcome recorded at the given time (Unix ms), not
// counting digests. If resends were requested before that time, it returns only the emails of the last resend.
func singleMessages(f *facts, heads []notify.ID, at int64) (messages []delivery.Message, isResend bool) {
	var resend int64
	for _, line := range f.journal {
		requested := line.Ref == recipients.Email && line.Detail == delivery.ResendRequested && slices.Contains(heads, line.ID)
		if requested && line.At.UnixMilli() <= at {
			resend = max(resend, line.At.UnixMilli())
		}
	}

	for _, id := range heads {
		messages = append(messages, delivery.Message{UserID: f.userID, ID: id, Resend: resend})
	}

	return messages, resend != 0
}

// digestMessages returns the digest emails that may have included t's notification, under any of the IDs in heads.
func (e *Explainer) digestMessages(ctx context.Context, f *facts, t *trail, heads []notify.ID) (messages []delivery.Message, _ error) {
	add := func(window notify.ID) {
		messages = append(messages, delivery.Message{UserID: f.userID, Digest: &delivery.Digest{Window: window}})
	}

	event := t.event()
	// Window usually returns the ID of the event's digest window. A value below firstID is not a window's ID: it is 0,
	// or a sendpolicy.OutboxMark, which is stored in the same field.
	if event != nil && event.Window(recipients.Email) >= firstID {
		add(event.Window(recipients.Email))
		return messages, nil
	}

	if e.Digests == nil {
		return nil, nil
	}

	for _, id := range heads {
		window, _, err := e.Digests.WindowOf(ctx, f.userID, recipients.Email, id)
		if err != nil {
			return nil, err
		}
		add(window)
	}

	return messages, nil
}

// closestMessageID returns the Message-ID of the message that was sent closest to the given time (Unix ms), or "" if
// none of them was sent.
func (e *Explainer) closestMessageID(f *facts, messages []delivery.Message, at int64) (closest string) {
	minDistance := int64(math.MaxInt64)

	for _, ch := range e.Channels {
		mailer, ok := ch.(interface{ MessageID(delivery.Message) string })
		if !ok {
			continue
		}

		for _, m := range messages {
			id := mailer.MessageID(m)
			sent := f.mailedAt(id)
			distance := max(sent-at, at-sent)

			if sent != 0 && distance < minDistance {
				closest = "<" + id + ">"
				minDistance = distance
			}
		}
	}

	return closest
}
