// Package bounces remembers who was e-mailed at which address, and acts on what comes back: it records
// the failure, suppresses a dead address, and unsubscribes a user who complains.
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
	"herald/internal/redis/redisx"
	"herald/internal/store/recipients"
	"herald/notify"
)

// addressKey: zset; the last maxUsers users who were e-mailed at an address, by their last e-mail (Unix ms).
// Lives for noteTTL after the last one.
func (s *Store) addressKey(hash string) string { return addressFamily.Key(s.keys, hash) }

// notesKey: zset; a user's last maxNotes notes (notes.go). Lives for noteTTL after the last one.
func (s *Store) notesKey(userID string) string { return notesFamily.Of(s.keys, userID) }

// lockKey: string; exists while a node acts on a user's events, for at most lockTTL.
func (s *Store) lockKey(userID string) string { return lockFamily.Of(s.keys, userID) }

// strikeKey: string; a user's first inconclusive bounce (strike.go). Lives for strikeTTL.
func (s *Store) strikeKey(userID string) string { return strikeFamily.Of(s.keys, userID) }

// sendersKey: zset; the hashes of the last maxSenders sender addresses, by their last e-mail (Unix ms).
// Lives for noteTTL after the last one.
func (s *Store) sendersKey() string { return sendersFamily.Key(s.keys) }

// lastEventKey: string; when Apply was last called (Unix ms). Lives for LastEventTTL.
func lastEventKey(keys redisx.Keyspace) string { return lastEventFamily.Key(keys) }

const (
	noteTTL    = 7 * 24 * time.Hour
	maxNotes   = 500
	maxUsers   = 1000
	maxSenders = 100

	strikeTTL = 35 * 24 * time.Hour // spans a monthly e-mail

	// LastEventTTL is how long LastEvent remembers an event.
	LastEventTTL = 90 * 24 * time.Hour
)

// Deps are what a Store acts through. All but Sender, Tagged and MaskContent are required.
type Deps struct {
	Recipients *recipients.Store
	// Sender is the address from which this node sends, if it has one.
	Sender string
	// Tagged says that this node's e-mails have a tag, which the provider repeats in a complaint.
	Tagged bool
	// Mask returns a provider's reason as it may be stored. It may be slow.
	Mask func(reason, recipient string) string
	// MaskContent hides what a masked reason quotes of the field email of a user's notification.
	MaskContent func(ctx context.Context, userID string, id notify.ID, reason string) (string, error)
	// Undelivered records that an accepted e-mail has failed, and returns nil once that is stored.
	Undelivered func(ctx context.Context, userID string, id notify.ID, o delivery.Outcome) error
	// Complained records that an e-mail was reported as spam, and returns nil once that is stored.
	Complained func(ctx context.Context, userID string, id notify.ID) error
	// Suppressed reports that a suppression begins. eventID is the same if the call is retried.
	Suppressed func(ctx context.Context, userID, eventID, address string, b recipients.Bounce) error
}

// Store is safe for concurrent use. Its methods fail with redisx.ErrUnavailable.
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
func (s *Store) pipeline(ctx context.Context, operation string, queue func(p redis.Pipeliner)) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	_, err := s.rdb.Pipelined(ctx, func(p redis.Pipeliner) error {
		queue(p)
		return nil
	})
	if err != nil {
		return redisx.Unavailable(operation, err)
	}
	return nil
}

// hashAddress ignores case, and whether the domain is in Punycode.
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
