package bounces

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// A note records one fact about a user's emails, such as that an email was sent or has bounced. It is a member of the
// sorted set at notesKey, scored by the time of writing in Unix ms. Each note begins with one of these prefixes, and
// the comment beside a prefix says what follows it.
const (
	mailNote     = "m " // an email that was sent, and its hashMessageID, which release 0.6.0 ignores
	failedNote   = "f " // an email that has bounced
	deadNote     = "d " // an email whose bounce said that the address is dead
	unclearNote  = "u " // an email whose bounce was inconclusive
	providerNote = "p " // the hash of an Event.ProviderID, and the email that the event was matched to
	spamNote     = "s " // an email that was reported as spam
	eventNote    = "e " // the hash of an event that has been handled
	// addressNote is followed by the hash of an address at which the user was emailed, so that Erase can find the
	// address's key. Its score is noteTTL in the future, so that trimming removes the other notes first.
	addressNote = "a "
	// lastMailNote is followed by the hash of an address, and by tagSuffix if the email had a tag. It is in summaryKey,
	// and its score is the time of the last such email.
	lastMailNote = "l "
	// firstMailNote is in summaryKey. Its score is the time of the user's first email plus neverTrimmed.
	firstMailNote = "first"
	liftedNote    = "lifted"
	complaintNote = "complaint"
)

// tagSuffix ends the mailNote of an email that carried Herald's tag (see Deps.Tagged). It is white space, so that
// release 0.7.0 ignores it when parsing the note. It is a single byte, so that the note stays within 64 bytes (see
// hashMessageID).
const tagSuffix = "\t"

// mail is one email to a user.
type mail struct {
	address string    // hashed
	id      notify.ID // the ID of the notification, or of a digest's newest notification
	at      int64     // Unix ms, just before it was sent
}

const mailFormat = "%s %d %d"

func (m mail) String() string { return fmt.Sprintf(mailFormat, m.address, int64(m.id), m.at) }

// sentNote returns the note that records the sending of this email.
func (m mail) sentNote(messageID string, tagged bool) string {
	note := mailNote + m.String() + " " + hashMessageID(messageID)
	if tagged {
		return note + tagSuffix
	}

	return note
}

// hashMessageID returns a short hash of a Message-ID that ignores case and angle brackets. It only has to distinguish
// the emails to one address. A longer hash would take a note past 64 bytes, and Redis would then stop storing the set
// in its compact encoding.
func hashMessageID(id string) string { return hash(bareMessageID(id))[:8] }

func bareMessageID(id string) string { return strings.ToLower(strings.Trim(id, "<> ")) }

// notes holds the parsed contents of notesKey and summaryKey: which emails a user was sent, and which bounces and
// complaints came back.
type notes struct {
	mails      []mail // oldest first
	untagged   []mail
	messageIDs map[mail]string  // the hashMessageID of each email
	byProvider map[string]mail  // the email that each report.providerHash was matched to
	times      map[string]int64 // when each note was written, in Unix ms
	added      []redis.Z        // new notes that are not in Redis yet
}

func parseNotes(members []redis.Z) *notes {
	n := &notes{messageIDs: map[mail]string{}, byProvider: map[string]mail{}, times: map[string]int64{}}
	for _, z := range members {
		note, _ := z.Member.(string)
		n.times[note] = max(n.times[note], int64(z.Score)) // both keys have the complaintNote

		var m mail
		var id string
		switch {
		case strings.HasPrefix(note, mailNote):
			fields, _ := fmt.Sscanf(note, mailNote+mailFormat+" %s", &m.address, &m.id, &m.at, &id)
			if fields < 3 {
				continue
			}

			n.mails = append(n.mails, m)
			n.messageIDs[m] = id
			if !strings.HasSuffix(note, tagSuffix) {
				n.untagged = append(n.untagged, m)
			}
		case strings.HasPrefix(note, lastMailNote) && !strings.HasSuffix(note, tagSuffix):
			n.untagged = append(n.untagged, mail{address: strings.TrimPrefix(note, lastMailNote), at: int64(z.Score)})
		case strings.HasPrefix(note, providerNote):
			if _, err := fmt.Sscanf(note, providerNote+"%s "+mailFormat, &id, &m.address, &m.id, &m.at); err == nil {
				n.byProvider[id] = m
			}
		}
	}

	return n
}

// queueNotes queues the reads of all of a user's notes. Call the result once the pipeline has run.
func (s *Store) queueNotes(ctx context.Context, p redisx.Pipeline, userID string) func() *notes {
	recent := p.ZRangeWithScores(ctx, s.notesKey(userID), 0, -1)
	summary := p.ZRangeWithScores(ctx, s.summaryKey(userID), 0, -1)

	return func() *notes { return parseNotes(append(recent.Val(), summary.Val()...)) }
}

// mailsTo returns the emails to a hashed address, oldest first.
func (n *notes) mailsTo(address string) []mail {
	return slices.DeleteFunc(slices.Clone(n.mails), func(m mail) bool { return m.address != address })
}

func (n *notes) has(note string) bool { return n.times[note] != 0 }

// hasExpiredMails reports whether the user was sent an email whose note has expired.
func (n *notes) hasExpiredMails() bool {
	first := time.UnixMilli(n.times[firstMailNote]).Add(-neverTrimmed)

	return n.has(firstMailNote) && time.Since(first) > noteTTL
}

// canBounce reports whether the user was emailed at a hashed address within noteTTL.
func (n *notes) canBounce(address string) bool {
	return n.times[addressNote+address] > time.Now().UnixMilli()
}

func (n *notes) add(note string) {
	now := time.Now()
	n.times[note] = now.UnixMilli()
	n.added = append(n.added, dated(note, now))
}

func dated(member string, at time.Time) redis.Z {
	return redis.Z{Score: float64(at.UnixMilli()), Member: member}
}

// expiredScore returns the highest score of a member that is older than ttl.
func expiredScore(ttl time.Duration) string {
	return strconv.FormatInt(time.Now().Add(-ttl).UnixMilli(), 10)
}

// addAndTrim adds members to a sorted set, and removes those that are older than ttl or exceed limit.
func addAndTrim(ctx context.Context, p redisx.Pipeline, key string, limit int64, ttl time.Duration, members ...redis.Z) {
	expired := expiredScore(ttl)
	for some := range slices.Chunk(members, maxNotes) { // Lua limits the number of arguments to a command
		var rows []any
		for _, z := range some {
			rows = append(rows, z.Score, z.Member, expired, limit, ttl.Milliseconds())
		}

		noteScript.Eval(ctx, p, []string{key}, rows...)
	}
}

// write stores new notes for a user. The callback first can queue other commands, which run earlier in the same round
// trip.
//
// write may race with the erasure of the user, which deletes the user's contact and then the notes. If the contact is
// gone after the write, the erasure may have missed the new notes, so write calls Erase itself.
func (s *Store) write(ctx context.Context, userID string, added []redis.Z, first func(p redisx.Pipeline)) error {
	_, err := s.writeOrErase(ctx, userID, added, first)

	return err
}

// writeOrErase is like write, but also reports whether it found no contact and erased the notes.
func (s *Store) writeOrErase(ctx context.Context, userID string, added []redis.Z, first func(p redisx.Pipeline)) (erased bool, _ error) {
	var contacts *redis.IntCmd
	err := s.pipeline(ctx, "store a note about an email", func(p redisx.Pipeline) {
		first(p)
		addAndTrim(ctx, p, s.notesKey(userID), maxNotes, noteTTL, added...)
		contacts = p.Exists(ctx, s.d.Recipients.Keys.Contact(userID))
	})
	if err != nil || contacts.Val() > 0 {
		return false, err
	}

	return true, s.Erase(ctx, userID)
}

// Sending records that an email is about to be sent, in one round trip. Call it before sending, because a bounce can
// arrive before the mail server has replied. If it returns delivery.ErrNoContact, the email must not be sent.
func (s *Store) Sending(ctx context.Context, userID, address, messageID string, id notify.ID, at time.Time) error {
	m := mail{hashAddress(address), id, at.UnixMilli()}
	added := []redis.Z{dated(m.sentNote(messageID, s.d.Tagged), at), dated(addressNote+m.address, at.Add(noteTTL))}

	lastMail := lastMailNote + m.address
	if s.d.Tagged {
		lastMail += tagSuffix
	}

	erased, err := s.writeOrErase(ctx, userID, added, func(p redisx.Pipeline) {
		p.ZAddNX(ctx, s.summaryKey(userID), dated(firstMailNote, at.Add(neverTrimmed)))
		addAndTrim(ctx, p, s.summaryKey(userID), maxNotes, summaryTTL, dated(lastMail, at))
		addAndTrim(ctx, p, s.addressKey(m.address), maxUsers, complaintTTL, dated(userID, at))
		if s.d.Sender != "" {
			addAndTrim(ctx, p, s.sendersKey(), maxSenders, complaintTTL, dated(hashAddress(s.d.Sender), at))
		}
	})
	if erased {
		return errors.Join(delivery.ErrNoContact, err)
	}

	return err
}

// SendingFrom records that an email is about to be sent with a workspace's own address in From.
func (s *Store) SendingFrom(ctx context.Context, sender string) error {
	return s.pipeline(ctx, "store the sender of an email", func(p redisx.Pipeline) {
		p.Set(ctx, workspaceSenderFamily.Key(s.keys, hashAddress(sender)), time.Now().UnixMilli(), complaintTTL)
	})
}

// NotSent undoes Sending if the server has not accepted the email. Call it with the same arguments.
func (s *Store) NotSent(ctx context.Context, userID, address, messageID string, id notify.ID, at time.Time) error {
	m := mail{hashAddress(address), id, at.UnixMilli()}

	return s.pipeline(ctx, "remove a note about an email", func(p redisx.Pipeline) {
		p.ZRem(ctx, s.notesKey(userID), m.sentNote(messageID, s.d.Tagged))
	})
}

// Erase deletes the notes about a user's emails. It also removes the user from the list of recipients (addressKey) of
// each address at which they were emailed. Call it after the user's contact has been deleted.
func (s *Store) Erase(ctx context.Context, userID string) error {
	const operation = "erase the notes about emails"

	var read func() *notes
	err := s.pipeline(ctx, operation, func(p redisx.Pipeline) { read = s.queueNotes(ctx, p, userID) })
	if err != nil {
		return err
	}

	all := read().times
	if len(all) == 0 {
		return nil
	}

	err = s.pipeline(ctx, operation, func(p redisx.Pipeline) {
		for note := range all {
			if strings.HasPrefix(note, addressNote) || strings.HasPrefix(note, lastMailNote) {
				p.ZRem(ctx, s.addressKey(strings.Fields(note)[1]), userID)
			}
		}
	})
	if err != nil {
		return err
	}

	return s.pipeline(ctx, operation, func(p redisx.Pipeline) { p.Unlink(ctx, s.notesKey(userID), s.summaryKey(userID), s.strikeKey(userID)) })
}
