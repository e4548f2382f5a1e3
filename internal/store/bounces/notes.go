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
	"herald/notify"
)

// A note is a member of notesKey, whose score is the time of writing (Unix ms). It begins with one of these.
const (
	mailNote      = "m " // and an e-mail, which was sent, and its hashMessageID, which release 0.6.0 neither writes nor reads
	failedNote    = "f " // and an e-mail, which has bounced
	deadNote      = "d " // and an e-mail, whose bounce has blamed the address
	unclearNote   = "u " // and an e-mail, whose bounce was inconclusive
	providerNote  = "p " // and the hash of a provider's id, and the e-mail that it was matched to
	spamNote      = "s " // and an e-mail, which was reported as spam
	eventNote     = "e " // and the hash of an event that has been acted on
	addressNote   = "a " // and the hash of an address, for Erase; dated noteTTL ahead, so that it is trimmed last
	liftedNote    = "lifted"
	complaintNote = "complaint"
)

// tagSuffix ends the mailNote of an e-mail with a tag. Release 0.7.0 skips it, and a note has room for one byte (see
// hashMessageID).
const tagSuffix = "\t"

// mail is one e-mail to a user.
type mail struct {
	address string    // hashed
	id      notify.ID // of the notification, or of a digest's newest one
	at      int64     // Unix ms, just before it was sent
}

const mailFormat = "%s %d %d"

func (m mail) String() string { return fmt.Sprintf(mailFormat, m.address, int64(m.id), m.at) }

// sentNote returns the note with which an e-mail is sent.
func (m mail) sentNote(messageID string, tagged bool) string {
	note := mailNote + m.String() + " " + hashMessageID(messageID)
	if tagged {
		return note + tagSuffix
	}

	return note
}

// hashMessageID ignores case and angle brackets. It only has to tell one address's e-mails apart, and a note of over
// 64 bytes would make Redis unpack them all.
func hashMessageID(id string) string { return hash(bareMessageID(id))[:8] }

func bareMessageID(id string) string { return strings.ToLower(strings.Trim(id, "<> ")) }

// notes are those of one user.
type notes struct {
	mails      []mail // oldest first
	untagged   []mail
	messageIDs map[mail]string  // hashed
	byProvider map[string]mail  // by the hash of the provider's id
	times      map[string]int64 // by note
	added      []redis.Z        // not in Redis yet
}

func parseNotes(members []redis.Z) *notes {
	n := &notes{messageIDs: map[mail]string{}, byProvider: map[string]mail{}, times: map[string]int64{}}
	for _, z := range members {
		note, _ := z.Member.(string)
		n.times[note] = int64(z.Score)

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
		case strings.HasPrefix(note, providerNote):
			if _, err := fmt.Sscanf(note, providerNote+"%s "+mailFormat, &id, &m.address, &m.id, &m.at); err == nil {
				n.byProvider[id] = m
			}
		}
	}

	return n
}

// mailsTo returns the e-mails to a hashed address, oldest first.
func (n *notes) mailsTo(address string) []mail {
	return slices.DeleteFunc(slices.Clone(n.mails), func(m mail) bool { return m.address != address })
}

func (n *notes) has(note string) bool { return n.times[note] != 0 }

func (n *notes) add(note string) {
	now := time.Now()
	n.times[note] = now.UnixMilli()
	n.added = append(n.added, dated(note, now))
}

func dated(member string, at time.Time) redis.Z {
	return redis.Z{Score: float64(at.UnixMilli()), Member: member}
}

// expiredScore is the score up to which members are older than noteTTL.
func expiredScore() string { return strconv.FormatInt(time.Now().Add(-noteTTL).UnixMilli(), 10) }

// addAndTrim adds members to a zset that keeps at most limit of them, for noteTTL.
func addAndTrim(ctx context.Context, p redis.Pipeliner, key string, limit int64, members ...redis.Z) {
	expired := expiredScore()
	for some := range slices.Chunk(members, maxNotes) { // Lua limits the arguments of a command
		var rows []any
		for _, z := range some {
			rows = append(rows, z.Score, z.Member, expired, limit)
		}

		noteScript.Eval(ctx, p, []string{key}, rows...)
	}
}

// write adds notes after the commands of first, in one round trip. An erasure removes the contact before the notes,
// so a write that finds no contact may have come too late for it, and erases the notes itself.
func (s *Store) write(ctx context.Context, userID string, added []redis.Z, first func(p redis.Pipeliner)) error {
	_, err := s.writeOrErase(ctx, userID, added, first)

	return err
}

// writeOrErase is write, and also reports that it has found no contact.
func (s *Store) writeOrErase(ctx context.Context, userID string, added []redis.Z, first func(p redis.Pipeliner)) (erased bool, _ error) {
	var contacts *redis.IntCmd
	err := s.pipeline(ctx, "store a note about an email", func(p redis.Pipeliner) {
		first(p)
		addAndTrim(ctx, p, s.notesKey(userID), maxNotes, added...)
		contacts = p.Exists(ctx, s.d.Recipients.Keys.Contact(userID))
	})
	if err != nil || contacts.Val() > 0 {
		return false, err
	}

	return true, s.Erase(ctx, userID)
}

// Sending notes an e-mail in one round trip. Call it first, because a bounce can overtake the server's reply. After
// delivery.ErrNoContact the e-mail must not be sent.
func (s *Store) Sending(ctx context.Context, userID, address, messageID string, id notify.ID, at time.Time) error {
	m := mail{hashAddress(address), id, at.UnixMilli()}
	added := []redis.Z{dated(m.sentNote(messageID, s.d.Tagged), at), dated(addressNote+m.address, at.Add(noteTTL))}

	erased, err := s.writeOrErase(ctx, userID, added, func(p redis.Pipeliner) {
		addAndTrim(ctx, p, s.addressKey(m.address), maxUsers, dated(userID, at))
		if s.d.Sender != "" {
			addAndTrim(ctx, p, s.sendersKey(), maxSenders, dated(hashAddress(s.d.Sender), at))
		}
	})
	if erased {
		return errors.Join(delivery.ErrNoContact, err)
	}

	return err
}

// NotSent follows Sending, with the same arguments, if the server has not accepted the e-mail.
func (s *Store) NotSent(ctx context.Context, userID, address, messageID string, id notify.ID, at time.Time) error {
	m := mail{hashAddress(address), id, at.UnixMilli()}

	return s.pipeline(ctx, "remove a note about an email", func(p redis.Pipeliner) {
		p.ZRem(ctx, s.notesKey(userID), m.sentNote(messageID, s.d.Tagged))
	})
}

// Erase removes a user's notes, also those under former addresses. Call it after the contact is removed.
func (s *Store) Erase(ctx context.Context, userID string) error {
	const operation = "erase the notes about emails"

	var all *redis.StringSliceCmd
	err := s.pipeline(ctx, operation, func(p redis.Pipeliner) { all = p.ZRange(ctx, s.notesKey(userID), 0, -1) })
	if err != nil || len(all.Val()) == 0 {
		return err
	}

	err = s.pipeline(ctx, operation, func(p redis.Pipeliner) {
		for _, note := range all.Val() {
			if address, ok := strings.CutPrefix(note, addressNote); ok {
				p.ZRem(ctx, s.addressKey(address), userID)
			}
		}
	})
	if err != nil {
		return err
	}

	return s.pipeline(ctx, operation, func(p redis.Pipeliner) { p.Unlink(ctx, s.notesKey(userID), s.strikeKey(userID)) })
}
