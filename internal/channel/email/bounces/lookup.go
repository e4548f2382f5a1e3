package bounces

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/text/unicode/norm"

	"herald/internal/redis/redisx"
)

// lookUp groups a mail provider's events into one mailbox for each recipient address. It returns only the addresses
// that Herald has emailed within complaintTTL, and drops the events that cannot have any effect.
func (s *Store) lookUp(ctx context.Context, events []Event) ([]*mailbox, error) {
	mailboxes := groupByAddress(events)
	if err := s.readUsers(ctx, mailboxes); err != nil {
		return nil, err
	}

	mailboxes = slices.DeleteFunc(mailboxes, func(b *mailbox) bool { return len(b.users) == 0 })
	if len(mailboxes) == 0 {
		return nil, nil
	}

	senders, err := s.readSenders(ctx, events)
	if err != nil {
		return nil, err
	}

	sent, err := s.readMessageIDs(ctx, mailboxes)
	if err != nil {
		return nil, err
	}

	for _, b := range mailboxes {
		var reports []*report
		for _, e := range b.events {
			r := s.newReport(b, *e)
			r.foreign = e.Campaign || !senders.include(e) || !sent.claim(r)

			if !r.foreign || r.Suppress {
				reports = append(reports, r)
			}
		}

		b.index(reports)
	}

	return slices.DeleteFunc(mailboxes, func(b *mailbox) bool { return len(b.byKind) == 0 }), nil
}

func groupByAddress(events []Event) []*mailbox {
	byAddress := map[string]*mailbox{}
	for i := range events {
		// A provider may change the Unicode normalization of an address, and hashAddress does not normalize the part
		// before the "@". So look up the address as given, and in both normal forms.
		given := events[i].Address
		hashes := []string{hashAddress(given), hashAddress(norm.NFC.String(given)), hashAddress(norm.NFD.String(given))}
		slices.Sort(hashes)

		for _, address := range slices.Compact(hashes) {
			if byAddress[address] == nil {
				byAddress[address] = &mailbox{address: address}
			}

			b := byAddress[address]
			b.events = append(b.events, &events[i])
		}
	}

	return slices.Collect(maps.Values(byAddress))
}

func (s *Store) readUsers(ctx context.Context, mailboxes []*mailbox) error {
	recent := &redis.ZRangeBy{Min: expiredScore(complaintTTL), Max: "+inf"}

	for batch := range slices.Chunk(mailboxes, lookupBatch) {
		users := make([]*redis.ZSliceCmd, len(batch))
		err := s.pipeline(ctx, "look up email addresses", func(p redisx.Pipeline) {
			for i, b := range batch {
				users[i] = p.ZRevRangeByScoreWithScores(ctx, s.addressKey(b.address), recent)
			}
		})
		if err != nil {
			return err
		}

		for i, b := range batch {
			b.users = users[i].Val()
		}
	}

	return nil
}

// senders maps the hash of each address from which the gateway sends to the time of its last email.
type senders map[string]time.Time

// include reports whether the gateway has used an event's sender within the event's window. It is also true if the
// event names no sender, or no senders are known.
func (s senders) include(e *Event) bool {
	return e.Sender == "" || len(s) == 0 || time.Since(s[hashAddress(e.Sender)]) < e.window()
}

// readSenders returns the deployment's senders, and those senders of the events that belong to a workspace.
func (s *Store) readSenders(ctx context.Context, events []Event) (senders, error) {
	var used *redis.ZSliceCmd
	ofWorkspace := map[string]*redis.SliceCmd{}

	err := s.pipeline(ctx, "read the senders of emails", func(p redisx.Pipeline) {
		used = p.ZRangeWithScores(ctx, s.sendersKey(), 0, -1)

		for _, e := range events {
			if sender := hashAddress(e.Sender); ofWorkspace[sender] == nil && e.Sender != "" && e.Sender != s.d.Sender {
				ofWorkspace[sender] = p.MGet(ctx, workspaceSenderFamily.Key(s.keys, sender))
			}
		}
	})
	if err != nil {
		return nil, err
	}

	all := senders{}
	for _, z := range used.Val() {
		sender, _ := z.Member.(string)
		all[sender] = time.UnixMilli(int64(z.Score))
	}

	for sender, stored := range ofWorkspace {
		text, _ := stored.Val()[0].(string)
		ms, _ := strconv.ParseInt(text, 10, 64)
		if ms == 1 { // release 0.14.0 stored no time, and kept the key for noteTTL
			ms = time.Now().UnixMilli()
		}

		if ms > max(0, all[sender].UnixMilli()) {
			all[sender] = time.UnixMilli(ms)
		}
	}

	// Add this node's own sender address, which may be missing from Redis because release 0.6.0 did not record senders.
	if s.d.Sender != "" {
		all[hashAddress(s.d.Sender)] = time.Now()
	}

	return all, nil
}

// sentMails indexes the emails that were sent to some addresses.
type sentMails struct {
	// byID is keyed by the hashes of the address and the Message-ID. The second hash is "" for an email from release
	// 0.6.0, which did not record Message-IDs.
	byID map[[2]string]ownedMail
	// untagged holds the hashed addresses that were sent an email without Herald's tag (see Deps.Tagged) within
	// complaintTTL.
	untagged map[string]bool
	// expired holds the users who were sent an email whose record has expired.
	expired map[string]bool
}

type ownedMail struct {
	owner string
	mail  mail
}

var ourMessageID = regexp.MustCompile(`^[0-9a-f]{32}@`)

// claim reports whether a provider's event can be about an email that Herald sent. If the event's Message-ID identifies
// that email, claim also sets r.mail and r.owner.
func (s sentMails) claim(r *report) bool {
	if r.MessageID == "" {
		return !r.Untagged || s.untagged[r.mailbox.address]
	}

	if m, found := s.byID[[2]string{r.mailbox.address, hashMessageID(r.MessageID)}]; found {
		r.owner = m.owner
		r.mail = m.mail
		return true
	}

	// The Message-ID is unknown, but the complaint carries Herald's tag, so the email was ours. Our record of the email
	// may have expired, or a relay may have replaced its Message-ID.
	if r.Tagged && r.Complaint {
		return true
	}

	_, unrecorded := s.byID[[2]string{r.mailbox.address, ""}]

	hasExpired := func(user redis.Z) bool { return s.expired[fmt.Sprint(user.Member)] }
	mayBeExpired := r.Complaint && slices.ContainsFunc(r.mailbox.users, hasExpired)

	return (unrecorded || mayBeExpired) && ourMessageID.MatchString(bareMessageID(r.MessageID))
}

// readMessageIDs reads the records of the emails that were sent to the mailboxes' users. Only an event that has
// MessageID or Untagged set needs these records, so mailboxes without such an event are skipped.
func (s *Store) readMessageIDs(ctx context.Context, mailboxes []*mailbox) (sentMails, error) {
	mailboxes = slices.DeleteFunc(slices.Clone(mailboxes), func(b *mailbox) bool {
		return !slices.ContainsFunc(b.events, func(e *Event) bool { return e.MessageID != "" || e.Untagged })
	})
	userIDs := slices.Collect(maps.Keys(byUser(mailboxes)))

	sent := sentMails{byID: map[[2]string]ownedMail{}, untagged: map[string]bool{}, expired: map[string]bool{}}
	for batch := range slices.Chunk(userIDs, concurrentUsers) {
		reads := make([]func() *notes, len(batch))
		err := s.pipeline(ctx, "read the notes about emails", func(p redisx.Pipeline) {
			for i, userID := range batch {
				reads[i] = s.queueNotes(ctx, p, userID)
			}
		})
		if err != nil {
			return sentMails{}, err
		}

		for i, userID := range batch {
			sent.add(userID, reads[i]())
		}
	}

	return sent, nil
}

func (s sentMails) add(userID string, n *notes) {
	s.expired[userID] = n.hasExpiredMails()

	for m, id := range n.messageIDs {
		s.byID[[2]string{m.address, id}] = ownedMail{userID, m}
	}

	for _, m := range n.untagged {
		if time.Since(time.UnixMilli(m.at)) < complaintTTL {
			s.untagged[m.address] = true
		}
	}
}
