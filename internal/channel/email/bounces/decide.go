package bounces

import (
	"fmt"
	"slices"
	"time"
)

// A bounce or complaint is matched to its email by address and time, because several providers replace the Message-ID
// or do not return it. For this, Store.Sending records the address and time of each email, which costs one round trip.
// Package bounce decides whether a bounce's reason means that the address is dead. A suppression is stored as a field
// of the user's contact, so the sender reads it together with the preferences.
//
// Limit: A bounce can be attached to the wrong email, because events are matched by address and time, unless SendGrid
// names its smtp-id. A dead address is suppressed either way. Check the user's whole timeline before you resend.
//
// These are the cases:
//
//   - The address got several emails before the bounce. The timeline shows the last of them as failed.
//   - Two events have the same address, time and reason, and name no email. They count as one failure.
//   - Other mail of yours has the gateway's sender address, or its event names neither a sender nor a campaign. Its
//     bounce or complaint then counts as the gateway's. The exception is a complaint at SendGrid, if all of our
//     emails to the address had a tag.
//   - A digest's bounce arrives before the mail server has confirmed the digest. Only its newest item shows as failed.

const (
	burstMillis = 60_000 // emails to one address that are this close together are assumed to bounce together
	skewMillis  = 5_000  // how far a provider's clock may be behind ours
)

// actions lists what to do about an event for one user. suppress, strike and unsubscribe apply only if the user still
// has the address.
type actions struct {
	mail                  mail
	fail, complain        bool // record that the email has failed, or was reported as spam
	suppress, unsubscribe bool
	strike                *strike // set for an inconclusive bounce; the second such bounce suppresses the address
	// cause goes into the event ID of the webhook that reports a suppression, so that each suppression of the user's
	// address gets a different ID.
	cause string
}

// timed reports whether the event has a time, and that time is within noteTTL, which is how long sent emails are
// remembered.
func (e Event) timed() bool { return time.Since(e.At) < noteTTL }

// window returns for how long after an email the event counts.
func (e Event) window() time.Duration {
	if e.Complaint {
		return complaintTTL
	}

	return noteTTL
}

// latest returns the latest time at which the event can have happened, in Unix ms.
func (e Event) latest() int64 {
	switch {
	case !e.timed():
		return time.Now().UnixMilli()
	case e.At.Nanosecond() == 0: // the provider has rounded down to whole seconds
		return e.At.UnixMilli() + 999
	default:
		return e.At.UnixMilli()
	}
}

// note returns the prefix of the note (see notes.go) that records this type of event for an email.
func (e Event) note() string {
	switch {
	case e.Complaint:
		return spamNote
	case e.Suppress:
		return deadNote
	case e.Inconclusive:
		return unclearNote
	default:
		return failedNote
	}
}

// decide returns the actions for an event. It also records in n that the event was handled, so that a duplicate of the
// event causes no actions.
func (n *notes) decide(userID string, r *report) actions {
	if !r.Complaint && !n.canBounce(r.mailbox.address) {
		return actions{}
	}
	if r.foreign {
		return n.decideForeign(r)
	}

	// The note of a handled complaint expires long before the complaint's window ends, so recognize it by its time.
	isOldComplaint := r.Complaint && !r.timed() && time.Since(r.At) < complaintTTL
	event := r.fingerprint()
	if n.has(event) || (isOldComplaint && r.At.UnixMilli() < n.times[complaintNote]) {
		return actions{}
	}

	m, certain := n.identify(userID, r)
	repeated := n.has(r.note() + m.String())
	if repeated && (certain || !r.Inconclusive) {
		return actions{}
	}

	predates := func(note string) bool {
		return r.timed() && max(m.at, r.At.UnixMilli()) < n.times[note]
	}

	var lastToPeer int64
	if r.owner == "" {
		lastToPeer = r.mailbox.lastToPeer(userID, r.latest())
	}

	aboutPeer := lastToPeer-m.at > burstMillis
	v := actions{mail: m, cause: m.String()}
	if r.Complaint {
		// Do not unsubscribe the user for a complaint that was made before we last handled a complaint of theirs. That
		// one has already unsubscribed them, and they may have resubscribed since.
		v.unsubscribe = !predates(complaintNote)
		v.complain = m.id != 0 && !aboutPeer
		n.add(complaintNote)
	} else {
		v.fail = m.id != 0 && !aboutPeer && !n.resent(m) && !n.has(failedNote+m.String())
		v.suppress = r.Suppress && !predates(liftedNote)
		n.add(failedNote + m.String())
	}

	sentAt := max(m.at, lastToPeer)
	if r.Inconclusive && sentAt != 0 && !predates(liftedNote) {
		users := r.mailbox.users
		only := len(n.mails) == 1 && (len(users) == 1 || time.Since(time.UnixMilli(int64(users[1].Score))) > noteTTL)
		v.strike = &strike{address: m.address, sentAt: sentAt, id: r.providerHash(), only: only}
	}

	n.add(r.note() + m.String())
	switch {
	case r.ProviderID != "":
		n.byProvider[r.providerHash()] = m
		n.add(providerNote + r.providerHash() + " " + m.String())
	// Remember the event's fingerprint only if the event has a time. Otherwise, the bounce of the next email would have
	// the same fingerprint, and be ignored as a duplicate.
	case r.owner == "" && !r.At.IsZero():
		n.add(event)
	}

	return v
}

// decideForeign is like decide, but for the bounce of an email that Herald did not send. Such a bounce can only
// suppress the address.
func (n *notes) decideForeign(r *report) actions {
	event := eventNote + hash("foreign "+r.fingerprint())
	lifted := n.times[liftedNote]
	if n.has(event) || (r.timed() && r.At.UnixMilli() < lifted) {
		return actions{}
	}

	if !r.At.IsZero() {
		n.add(event)
	}

	return actions{suppress: true, cause: fmt.Sprint(event, lifted)}
}

// identify returns the email that an event is about. certain is true if a message ID or a provider's ID has identified
// it. If the email went to another user with the same address, m.id is 0.
func (n *notes) identify(userID string, r *report) (m mail, certain bool) {
	switch {
	case r.owner == userID:
		return r.mail, true
	case r.owner != "":
		return mail{address: r.mail.address, at: r.mail.at}, true
	}

	if m, found := n.byProvider[r.providerHash()]; found {
		return m, true
	}

	return n.match(r), false
}

// match returns the email that an event is most likely about, judging by time. If no email to the address was accepted,
// the result's id is 0.
func (n *notes) match(r *report) mail {
	mails := n.mailsTo(r.mailbox.address)
	if len(mails) == 0 {
		return mail{address: r.mailbox.address}
	}

	last := len(mails) - 1
	if !r.timed() {
		return mails[last]
	}

	at := r.latest()
	for last > 0 && mails[last].at > at {
		if mails[last].at-at < skewMillis && at-mails[last-1].at > burstMillis {
			break
		}
		last--
	}

	// Each email of a burst gets its own bounce, and all of the bounces may arrive after the last email. So pick the
	// newest email that has not bounced yet.
	for _, m := range slices.Backward(mails[:last+1]) {
		if !r.Complaint && mails[last].at-m.at <= burstMillis && !n.has(r.note()+m.String()) {
			return m
		}
	}

	return mails[last]
}

// resent reports whether a later email was for the same notification. If so, a bounce of m must not overwrite the later
// email's outcome.
func (n *notes) resent(m mail) bool {
	return slices.ContainsFunc(n.mails, func(other mail) bool { return other.id == m.id && other.at > m.at })
}
