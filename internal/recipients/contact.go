package recipients

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/mail"
	"strings"
	"time"
	"unicode"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/mailaddr"
	"herald/internal/delivery"
	"herald/internal/notify"
	"herald/internal/notify/translation"
	"herald/internal/recipients/addresses"
	"herald/internal/redis/redisx"
)

// Contact says how e-mail reaches a user. The zero value means that none is stored.
type Contact struct {
	Email    string `json:"email"`
	Locale   string `json:"locale,omitempty"`
	Timezone string `json:"timezone,omitempty"` // as in quiet hours
	// LinkKey signs the user's unsubscribe links. It is kept with the address, so that links work on every
	// node and after an import, and cannot store preferences for a user who has been erased.
	LinkKey string `json:"-"`
	// Bounced is set only in responses that show the suppression. The Store neither sets nor stores it.
	Bounced *Bounce `json:"bounced,omitempty"`

	bounce Bounce // see Bounce
}

// ParseContact reads {"email":…,"locale":…,"timezone":…}. Its errors are *notify.FieldError.
func ParseContact(body []byte) (c Contact, _ error) {
	fields := map[string]*string{"email": &c.Email, "locale": &c.Locale, "timezone": &c.Timezone}
	err := notify.Members(body, func(name string, value []byte) error {
		to, known := fields[name]
		switch {
		case name == "bounced": // so that a backend can store what it has read
			return nil
		case !known:
			return &notify.FieldError{Field: strings.ToValidUTF8(name[:min(len(name), 64)], ""), Problem: "is not a known field: a contact has email, locale and timezone"}
		case to == nil:
			return &notify.FieldError{Field: name, Problem: "is given twice"}
		case json.Unmarshal(value, to) != nil:
			return &notify.FieldError{Field: name, Problem: "must be a string"}
		}
		*to, fields[name] = strings.TrimSpace(*to), nil
		return nil
	})
	if _, named := errors.AsType[*notify.FieldError](err); err != nil && !named {
		err = &notify.FieldError{Problem: "must be a JSON object"}
	}
	switch {
	case err != nil:
		return Contact{}, err
	case !validEmail(c.Email):
		return Contact{}, &notify.FieldError{Field: "email", Problem: "must be one address of at most 254 bytes, without a name, such as ana@example.com"}
	}
	if c.Locale, err = translation.ParseLocale(c.Locale); err != nil {
		return Contact{}, &notify.FieldError{Field: "locale", Problem: err.Error()}
	}
	if c.Timezone != "" {
		if c.Timezone, err = checkZone(c.Timezone); err != nil {
			return Contact{}, &notify.FieldError{Field: "timezone", Problem: err.Error()}
		}
	}
	return c, nil
}

// Warnings returns what is valid in a contact, but probably a mistake.
func (c Contact) Warnings() []string {
	domain := c.Email[strings.LastIndexByte(c.Email, '@')+1:]
	if strings.ContainsAny(domain, ".。．｡") || strings.EqualFold(domain, "localhost") { // the dots of RFC 3490, 3.1
		return nil
	}
	return []string{"the domain of email has no dot, so only a private mail server can deliver to it"}
}

// Zone returns the contact's time zone, or nil if it has none that this node knows.
func (c Contact) Zone() *time.Location {
	if c.Timezone == "" {
		return nil
	}
	zone, _ := location(c.Timezone)
	return zone
}

// ForDelivery returns the contact as a channel needs it, for an e-mail that shows times in zone, which may be nil.
func (c Contact) ForDelivery(zone *time.Location) delivery.Contact {
	return delivery.Contact{Email: c.Email, Locale: c.Locale, LinkKey: c.LinkKey, Zone: zone}
}

func validEmail(s string) bool {
	if len(s) > mailaddr.MaxBytes || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) || r == '[' || r == unicode.ReplacementChar }) {
		return false
	}
	a, err := mail.ParseAddress(s)
	return err == nil && a.Address == s
}

// Contact returns a user's contact.
func (s *Store) Contact(ctx context.Context, userID string) (Contact, error) {
	list, err := s.Contacts(ctx, []string{userID})
	if err != nil {
		return Contact{}, err
	}
	return list[0], nil
}

// Contacts returns the contacts of many users, in one round trip for each server.
func (s *Store) Contacts(ctx context.Context, userIDs []string) ([]Contact, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()
	replies, p := make([]*redis.MapStringStringCmd, len(userIDs)), redisx.NewPipeline(s.rdb)
	for i, userID := range userIDs {
		replies[i] = p.HGetAll(ctx, s.Keys.Contact(userID))
	}
	if _, err := p.Exec(ctx); err != nil {
		return nil, redisx.Unavailable("read a contact", err)
	}
	list := make([]Contact, len(userIDs))
	for i, reply := range replies {
		list[i] = contactOf(userIDs[i], reply.Val())
	}
	return list, nil
}

func contactOf(userID string, fields map[string]string) Contact {
	return Contact{
		Email: fields["email"], Locale: fields["locale"], Timezone: fields["timezone"], LinkKey: fields["key"],
		bounce: parseBounce(userID, fields),
	}
}

// Addresses returns the index of the contacts' addresses.
func (s *Store) Addresses() *addresses.Index { return s.addresses }

// PutContacts replaces the contacts of users. One without a LinkKey keeps the stored key, or gets a new one.
func (s *Store) PutContacts(ctx context.Context, userIDs []string, contacts []Contact) error {
	var withoutZone []string

	writes := make([]addresses.Write, len(userIDs))
	for i, c := range contacts {
		if c.Timezone == "" {
			withoutZone = append(withoutZone, userIDs[i])
		}

		fingerprints := strings.Join(delivery.Fingerprints(userIDs[i], c.Email), " ")
		call := redisx.Call{Keys: []string{s.Keys.Contact(userIDs[i])}, Args: []any{c.Email, c.Locale, c.LinkKey, rand.Text(), c.Timezone, fingerprints}}
		writes[i] = addresses.Write{UserID: userIDs[i], Address: c.Email, Command: call.Command(ctx, contactScript.Script)}
	}

	err := s.keepZones(ctx, withoutZone...)
	if err != nil {
		return err
	}

	s.addresses.Apply(ctx, writes)

	var moved []string
	defer func() { s.tellZoneChanges(ctx, moved...) }()

	for _, w := range writes {
		if err := w.Command.Err(); err != nil {
			return redisx.Unavailable("store a contact", err)
		}
		if w.Command.Val() == int64(2) {
			moved = append(moved, w.UserID)
		}
	}

	return s.FollowZones(ctx, moved...)
}

// DeleteContact removes a user's contact, if there is one. The user's preferences keep its time zone if they use it.
func (s *Store) DeleteContact(ctx context.Context, userID string) error {
	err := s.keepZones(ctx, userID)
	if err != nil {
		return err
	}

	return s.EraseContact(ctx, userID)
}

// EraseContact is DeleteContact for the erasure of a user. It keeps nothing.
func (s *Store) EraseContact(ctx context.Context, userID string) error {
	unlink := redis.NewCmd(ctx, "unlink", s.Keys.Contact(userID))
	s.addresses.Apply(ctx, []addresses.Write{{UserID: userID, Command: unlink}})

	if err := unlink.Err(); err != nil {
		return redisx.Unavailable("erase a contact", err)
	}
	if unlink.Val() == int64(1) {
		s.tellZoneChanges(ctx, userID)
	}

	return nil
}

// Limits of a search. Each address in its text costs some hundred commands.
const (
	maxSearchBytes     = 4096
	maxSearchAddresses = 10
)

// ParseSearch reads {"email":…}, and returns the text. It need not have a valid address, since it is only compared.
// The errors are *notify.FieldError.
func ParseSearch(body []byte) (text string, _ error) {
	var search struct{ Email any }
	if err := json.Unmarshal(body, &search); err != nil {
		return "", &notify.FieldError{Problem: "must be a JSON object"}
	}

	text, _ = search.Email.(string)
	text = strings.TrimSpace(text)
	if len(text) > maxSearchBytes {
		return "", &notify.FieldError{Field: "email", Problem: fmt.Sprintf("must have at most %d bytes", maxSearchBytes)}
	}

	found := len(mailaddr.Find(text))
	if found > maxSearchAddresses {
		return "", &notify.FieldError{Field: "email", Problem: fmt.Sprintf("must have at most %d addresses", maxSearchAddresses)}
	}
	if text == "" || (found == 0 && len(text) > mailaddr.MaxBytes) {
		return "", &notify.FieldError{Field: "email", Problem: "must be a string with an address of at most 254 bytes, such as ana@example.com"}
	}

	return text, nil
}
