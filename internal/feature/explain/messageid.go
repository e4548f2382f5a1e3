package explain

import (
	"context"

	"herald/internal/delivery"
	"herald/internal/store/recipients"
	"herald/notify"
)

// Limit: The timeline shows an e-mail's Message-ID for 7 days, and not for a digest. No record says whether an e-mail
// was a digest, so a derived id is shown only if the notes for matching bounces confirm it.

// withMessageID adds to a notification's e-mail the Message-ID with which it was sent, if that is certain.
func (e *Explainer) withMessageID(ctx context.Context, f *facts, id notify.ID, s Step) (_ Step, err error) {
	if e.Bounces == nil || (s.State != Sent && s.State != Failed) {
		return s, nil
	}

	if f.wasSent == nil {
		f.wasSent, err = e.Bounces.SentMessageIDs(ctx, f.userID)
		if err != nil {
			return s, err
		}
	}

	m := delivery.Message{UserID: f.userID, ID: id}
	resend, resent := resendsOf(f.journal, id)[recipients.Email]
	if resent && s.At != nil && *s.At >= resend.at.UnixMilli() { // otherwise the step shows the e-mail before it
		m.Resend = resend.at.UnixMilli()
	} else if resent {
		return s, nil
	}

	for _, ch := range e.Channels {
		mailer, ok := ch.(interface{ MessageID(delivery.Message) string })
		if ok && f.wasSent(mailer.MessageID(m)) {
			s.MessageID = "<" + mailer.MessageID(m) + ">"
		}
	}

	return s, nil
}
