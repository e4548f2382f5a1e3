// Package bounces remembers which user was emailed at which address, and acts on the bounces and spam complaints that
// come back. It records the failure, suppresses a dead address, and unsubscribes a user who complains. The email
// channel calls Store.Sending before each email, and the route for providers' events calls Store.Apply. Read apply.go
// first.
package bounces

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"golang.org/x/net/idna"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// addressKey returns the key of a sorted set that holds the last maxUsers users who were emailed at an address. Each
// score is the time of the user's last email, in Unix ms. The key expires complaintTTL after the last email.
func (s *Store) addressKey(hash string) string { return addressFamily.Key(s.keys, hash) }

// notesKey returns the key of a sorted set that holds a user's last maxNotes notes. A note records a sent email or a
// handled event (see notes.go). It expires noteTTL after the last note.
func (s *Store) notesKey(userID string) string { return notesFamily.Of(s.keys, userID) }

// summaryKey returns the key of a sorted set that holds the notes which outlive those in notesKey: a lastMailNote for
// each address, the firstMailNote and the complaintNote. It expires summaryTTL after the last note.
func (s *Store) summaryKey(userID string) string { return summaryFamily.Of(s.keys, userID) }

// lockKey returns the key that exists while a node acts on a user's events.
func (s *Store) lockKey(userID string) string { return lockFamily.Of(s.keys, userID) }

// strikeKey returns the key that holds a user's first inconclusive bounce (see strike.go). It expires after strikeTTL.
func (s *Store) strikeKey(userID string) string { return strikeFamily.Of(s.keys, userID) }

// sendersKey returns the key of a sorted set that holds the hashes of the last maxSenders sender addresses. Each score
// is the time of the sender's last email, in Unix ms. The key expires complaintTTL after the last email.
func (s *Store) sendersKey() string { return sendersFamily.Key(s.keys) }

// lastEventKey returns the key that holds when Apply was last called, in Unix ms. It expires after LastEventTTL.
func lastEventKey(keys redisx.Keyspace) string { return lastEventFamily.Key(keys) }

const (
	noteTTL      = 7 * 24 * time.Hour  // how long after an email a bounce counts
	complaintTTL = 90 * 24 * time.Hour // how long after an email a complaint counts
	// summaryTTL is how long an addressKey can list a user, so that Erase finds that key. An email to another user at
	// the same address can renew the key just before the first user is old enough to be trimmed.
	summaryTTL = 2 * complaintTTL
	// neverTrimmed is added to the score of a note that must last as long as its key.
	neverTrimmed = 100 * 365 * 24 * time.Hour

	maxNotes   = 500
	maxUsers   = 1000
	maxSenders = 100

	strikeTTL = 35 * 24 * time.Hour // long enough for the next monthly email to bounce too

	// LastEventTTL is how long LastEvent remembers an event.
	LastEventTTL = 90 * 24 * time.Hour
)

// Deps holds the stores and callbacks that a Store uses. All but Sender, Tagged and MaskContent are required.
type Deps struct {
	Recipients *recipients.Store
	// Sender is the From address of this node's emails, or "" if it has none.
	Sender string
	// Tagged means that this node's emails carry a tag, which the provider repeats in a complaint.
	Tagged bool
	// Mask hides private data in a provider's reason, so that the reason can be stored. It may be slow.
	Mask func(reason, recipient string) string
	// MaskContent takes a reason that Mask has returned, and also hides any quotes from the notification's "email"
	// field.
	MaskContent func(ctx context.Context, userID string, id notify.ID, reason string) (string, error)
	// Undelivered records that an email has bounced after the mail server accepted it, and returns nil once that is
	// stored.
	Undelivered func(ctx context.Context, userID string, id notify.ID, o delivery.Outcome) error
	// Complained records that an email was reported as spam, and returns nil once that is stored.
	Complained func(ctx context.Context, userID string, id notify.ID) error
	// Suppressed is called when a bounce suppresses a user's address, which stops further email to it. eventID is the
	// same if the call is retried.
	Suppressed func(ctx context.Context, userID, eventID, address string, b recipients.Bounce) error
}

// Store records sent emails, and matches mail providers' bounces and complaints to them. It is safe for concurrent use.
// Its methods fail with redisx.ErrUnavailable.
type Store struct {
	rdb    redisx.Commands
	keys   redisx.Keyspace
	budget time.Duration
	d      Deps
}

// New returns a Store. budget is the timeout of one round trip.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration, d Deps) *Store {
	return &Store{rdb: rdb, keys: keys, budget: budget, d: d}
}

// LastEvent returns when a provider last reported anything, or zero if none has within LastEventTTL.
func LastEvent(ctx context.Context, rdb redisx.Commands, keys redisx.Keyspace) (time.Time, error) {
	ms, err := rdb.Get(ctx, lastEventKey(keys)).Int64()
	if errors.Is(err, redis.Nil) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, redisx.Unavailable("read the time of the last email event", err)
	}

	return time.UnixMilli(ms), nil
}

// pipeline sends the commands that queue adds in one round trip.
func (s *Store) pipeline(ctx context.Context, operation string, queue func(p redisx.Pipeline)) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	_, err := redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		queue(p)
		return nil
	})
	if err != nil {
		return redisx.Unavailable(operation, err)
	}
	return nil
}

// hashAddress returns a hash of an address. The hash is the same in upper and lower case, and for the Unicode and
// Punycode forms of the domain.
func hashAddress(address string) string {
	at := strings.LastIndexByte(address, '@') + 1
	if domain, err := idna.Lookup.ToASCII(address[at:]); err == nil {
		address = address[:at] + domain
	}

	return hash(strings.ToLower(address))
}

func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}
