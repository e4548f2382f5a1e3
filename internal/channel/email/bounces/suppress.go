package bounces

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// Suppress stops email to an address that a mail server has rejected, unless the user has changed their address since.
// An inconclusive rejection suppresses the address only if an earlier email was rejected too.
func (s *Store) Suppress(ctx context.Context, userID string, o delivery.Outcome) error {
	return s.locked(ctx, userID, func(ctx context.Context) error {
		contact, err := s.d.Recipients.Contact(ctx, userID)
		if err != nil || !slices.Contains(delivery.Fingerprints(userID, contact.Email), o.Address) {
			return err
		}

		if o.Inconclusive != "" {
			this := strike{address: hashAddress(contact.Email), sentAt: time.Now().UnixMilli(), id: hash(o.Inconclusive)}

			second, err := s.countStrike(ctx, userID, this)
			if err != nil || !second {
				return err
			}
		}

		return s.suppress(ctx, userID, contact, rand.Text(), o.Detail)
	})
}

// suppress stops email to the contact's address. The caller must hold the user's lock. It calls Deps.Suppressed before
// it stores the suppression. In the other order, a failed callback would never be repeated, because a retry returns
// early once the suppression is stored.
func (s *Store) suppress(ctx context.Context, userID string, contact recipients.Contact, eventID, detail string) error {
	if contact.Bounce() != nil {
		return nil
	}

	b := recipients.Bounce{At: time.Now().UnixMilli(), Detail: detail}
	if err := s.d.Suppressed(ctx, userID, eventID, contact.Email, b); err != nil {
		return err
	}

	return s.d.Recipients.Suppress(ctx, userID, contact.Email, b)
}

// EndSuppression lets a user's address be emailed again. A bounce that happened before this call does not suppress the
// address again, even if the provider reports it later.
//
// If the context's delivery.Requester may not lift suppressions, EndSuppression changes nothing. It then fails with
// delivery.ErrSuppressed if the address is suppressed.
func (s *Store) EndSuppression(ctx context.Context, userID string) error {
	if delivery.RequesterOf(ctx).KeepsSuppression {
		contact, err := s.d.Recipients.Contact(ctx, userID)
		if contact.Bounce() != nil {
			return delivery.ErrSuppressed
		}

		return err
	}

	return s.write(ctx, userID, []redis.Z{dated(liftedNote, time.Now())}, func(p redisx.Pipeline) {
		p.HDel(ctx, s.d.Recipients.Keys.Contact(userID), recipients.BounceField)
		p.Del(ctx, s.strikeKey(userID))
	})
}
