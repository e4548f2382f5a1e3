package bounces

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// Limit: Users who share an address share its bounces and complaints. The suppression or unsubscribe applies to every
// user who was emailed at that address in the last 7 days, or 90 days for a complaint. For a user who has changed their
// address since, the event only marks the email to the old address as failed.

// Event is a mail provider's report of a bounce or a spam complaint for one address.
type Event struct {
	Address      string
	Complaint    bool      // true for a spam complaint, false for a bounce
	Suppress     bool      // the bounce says that the address is dead
	Inconclusive bool      // the bounce suppresses the address only if an earlier email has bounced too
	Detail       string    // the provider's reason on one line, which may still contain private data
	At           time.Time // by the provider's clock; zero if unknown

	// These optional fields identify the email. If Sender or MessageID shows that Herald did not send it, the event can
	// only suppress the address.
	Sender     string
	MessageID  string
	ProviderID string

	Campaign bool // the event is about a marketing campaign, which Herald cannot have sent
	Tagged   bool // the provider's report includes the tag that Herald puts on its emails
	Untagged bool // the email is known to have lacked Herald's tag
}

const (
	lookupBatch     = 250 // how many addresses are looked up in one round trip
	concurrentUsers = 32
)

// Apply acts on events, and returns when the results are stored. It ignores duplicates, and addresses that were not
// emailed within the event's window. After an error, it is safe to apply all events again.
func (s *Store) Apply(ctx context.Context, events []Event) error {
	err := s.pipeline(ctx, "store the time of an email event", func(p redisx.Pipeline) {
		redisx.SetAndRenew(ctx, p, lastEventKey(s.keys), time.Now().UnixMilli(), LastEventTTL)
	})
	if err != nil {
		return err
	}

	mailboxes, err := s.lookUp(ctx, events)
	if err != nil {
		return err
	}

	if err := s.applyToAll(ctx, mailboxes); err != nil {
		return err
	}

	return s.applyToAll(ctx, s.suppressedByStrike(mailboxes))
}

// suppressedByStrike handles addresses that several users share. When a second inconclusive bounce has just suppressed
// such an address for one user, the address must be suppressed for the other users too. suppressedByStrike returns the
// mailboxes of those addresses, for the caller to apply again. It replaces the reports in each of these mailboxes with
// a single report that the address is dead.
func (s *Store) suppressedByStrike(mailboxes []*mailbox) []*mailbox {
	var dead []*mailbox
	for _, b := range mailboxes {
		second := b.secondStrike.Load()
		if second == nil || len(b.users) == 1 {
			continue
		}

		r := s.newReport(b, Event{Address: second.Address, Suppress: true, Detail: second.Detail, At: second.At})
		r.foreign = true

		b.index([]*report{r})
		dead = append(dead, b)
	}

	return dead
}

func (s *Store) applyToAll(ctx context.Context, mailboxes []*mailbox) error {
	// After an error, do not start on further users, but let the users in progress finish. An interrupted user's events
	// would not be marked as handled, and a retry would record them twice.
	group, open := errgroup.WithContext(ctx)
	group.SetLimit(concurrentUsers)
	for userID, own := range byUser(mailboxes) {
		group.Go(func() error {
			if err := open.Err(); err != nil {
				return redisx.Unavailable("store email events", err)
			}
			return s.locked(ctx, userID, func(ctx context.Context) error { return s.applyToUser(ctx, userID, own) })
		})
	}

	return group.Wait()
}

// applyToUser applies the mailboxes' bounces and complaints to one user. The caller must hold the user's lock. The
// events are marked as handled (see notes.go) only at the end, so that the retry of an interrupted call does not skip
// them as duplicates.
func (s *Store) applyToUser(ctx context.Context, userID string, mailboxes []*mailbox) error {
	var read func() *notes
	var inboxes *redis.IntCmd
	err := s.pipeline(ctx, "read the notes about emails", func(p redisx.Pipeline) {
		read = s.queueNotes(ctx, p, userID)
		inboxes = p.Exists(ctx, inbox.Keys{Keyspace: s.keys}.State(userID))
	})
	if err != nil {
		return err
	}

	n := read()
	for _, b := range mailboxes {
		for _, r := range b.reportsFor(userID, n.mailsTo(b.address)) {
			v := n.decide(userID, r)
			// Record no failure for a user without an inbox, who may have been erased. When release 0.5.0 erased a
			// user, it left the records of their emails behind, so a bounce can still match that user.
			v.fail = v.fail && inboxes.Val() > 0

			if err := s.applyActions(ctx, userID, r, v); err != nil {
				return err
			}
		}
	}

	if len(n.added) == 0 {
		return nil
	}

	return s.write(ctx, userID, n.added, func(p redisx.Pipeline) {
		if n.has(complaintNote) {
			addAndTrim(ctx, p, s.summaryKey(userID), maxNotes, summaryTTL, dated(complaintNote, time.UnixMilli(n.times[complaintNote])))
		}
	})
}

func (s *Store) applyActions(ctx context.Context, userID string, r *report, v actions) error {
	if !v.fail && !v.complain && !v.suppress && !v.unsubscribe && v.strike == nil {
		return nil
	}

	contact, err := s.d.Recipients.Contact(ctx, userID)
	if err != nil {
		return err
	}

	reason := r.masked()
	if s.d.MaskContent != nil && reason != "" && v.mail.id != 0 {
		reason, err = s.d.MaskContent(ctx, userID, v.mail.id, reason)
		if err != nil {
			return err
		}
	}

	address := r.Address
	if hashAddress(contact.Email) == r.mailbox.address {
		address = contact.Email // the provider may spell it differently

		err = s.changeContact(ctx, userID, contact, r, v, reason)
	}

	if v.complain && err == nil {
		err = s.d.Complained(ctx, userID, v.mail.id)
	}
	if v.fail && err == nil {
		o := delivery.Outcome{Result: delivery.Refused, Detail: reason, Address: delivery.Fingerprint(userID, address)}
		err = s.d.Undelivered(ctx, userID, v.mail.id, o)
	}
	return err
}

// changeContact unsubscribes the user or suppresses the address, as v requires. The caller has checked that the user
// still has the event's address.
func (s *Store) changeContact(ctx context.Context, userID string, contact recipients.Contact, r *report, v actions, reason string) error {
	if v.unsubscribe {
		return s.d.Recipients.UnsubscribeBy(ctx, userID, recipients.ByComplaint)
	}

	if v.strike != nil {
		second, err := s.countStrike(ctx, userID, *v.strike)
		if err != nil || !second {
			return err
		}

		shared := *r
		shared.Detail = reason
		r.mailbox.secondStrike.Store(&shared)
	} else if !v.suppress {
		return nil
	}

	return s.suppress(ctx, userID, contact, hash(userID+v.cause), reason)
}
