package recipients

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// BounceField is the field of the Keys.Contact hash that holds a storedBounce as JSON.
const BounceField = "bounced1"

const suppressionTTL = 30 * 24 * time.Hour

// Bounce says since when and why an address is suppressed.
type Bounce = struct {
	At     int64  `json:"at"`     // Unix ms
	Detail string `json:"detail"` // the provider's reason, with addresses masked
}

// storedBounce is a Bounce with the address that it applies to. Release 0.5.0 kept the bounce when a contact's address
// changed, so parseBounce compares the addresses to avoid suppressing the new one.
type storedBounce struct {
	Bounce
	Address string `json:"address"` // as a delivery.Fingerprint
}

// parseBounce returns the bounce in a contact's fields. It returns the zero value if there is none, or if it has
// expired or is for another address.
func parseBounce(userID string, fields map[string]string) Bounce {
	var b storedBounce
	if json.Unmarshal([]byte(fields[BounceField]), &b) != nil {
		return Bounce{}
	}

	expired := time.Since(time.UnixMilli(b.At)) >= suppressionTTL
	if expired || !slices.Contains(delivery.Fingerprints(userID, fields["email"]), b.Address) {
		return Bounce{}
	}
	return b.Bounce
}

// Bounce returns why a stored contact's address is suppressed, or nil if it is not.
func (c Contact) Bounce() *Bounce {
	if c.bounce.At == 0 {
		return nil
	}
	return &c.bounce
}

// Suppressed reports whether a message must not be sent because the contact's address has bounced. The result is for
// delivery.Facts.Suppressed. If the kinds file locks email on for the kind, sending is attempted despite the bounce.
func (c *Choice) Suppressed(contact Contact, kind, channel string) bool {
	return channel == Email && contact.Bounce() != nil && !c.catalogue.Locks(kind, Email)
}

// Suppress records a bounce, which stops email to the address for 30 days. It does nothing if the user's contact no
// longer has that address.
func (s *Store) Suppress(ctx context.Context, userID, address string, b Bounce) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	text, _ := json.Marshal(storedBounce{b, delivery.Fingerprint(userID, address)}) // strings and numbers always encode
	err := suppressScript.Run(ctx, s.rdb, []string{s.Keys.Contact(userID)}, address, text).Err()

	return redisx.Wrap("suppress an address", err)
}

// ReadUser reads a user's current preferences for notifications with the given labels. If withContact is set, it reads
// the contact in the same round trip.
func (s *Store) ReadUser(ctx context.Context, userID string, withContact bool, labels ...notify.Labels) (Choice, Contact, error) {
	var reply *redis.MapStringStringCmd
	choices, errs := s.readEach(ctx, []string{userID}, [][]notify.Labels{labels}, documentOf, func(p redisx.Pipeline) {
		if withContact {
			reply = p.HGetAll(ctx, s.Keys.Contact(userID))
		}
	})

	if errs[0] == nil {
		errs[0] = s.renewUserZone(ctx, userID, &choices[0].Document)
	}
	if errs[0] != nil || reply == nil {
		return choices[0], Contact{}, errs[0]
	}

	// Ignore an error reply from Redis, which means that the contact is damaged. That must not hold up the channels
	// that need no contact.
	if err := reply.Err(); err != nil && !redisx.Rejected(err) {
		return Choice{}, Contact{}, redisx.Unavailable("read a contact", err)
	}
	return choices[0], contactOf(userID, reply.Val()), nil
}
