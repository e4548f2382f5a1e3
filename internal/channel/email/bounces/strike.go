package bounces

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Limit: A dead address can get several attempts. Emails that are sent at the same time, up to one per SMTP connection,
// all fail before the address is suppressed. After 20 recipients in a row have failed on a node, the mail server is
// more likely at fault than the addresses, so its replies suppress no address until it accepts an email again. A
// temporary SMTP reply, such as Postfix's 450 for an unknown domain, suppresses no address either.

// strike is a bounce that does not prove that the address is dead. A second strike suppresses the address. The first
// strike is stored for longer than the other records of a user's emails (strikeTTL instead of noteTTL), because the
// user's next email may be weeks away.
type strike struct {
	address string // hashed
	sentAt  int64  // when the email was sent, in Unix ms
	id      string // a hash that identifies the email; optional
	only    bool   // the bounce cannot be about any other known email; not stored
}

const (
	strikeFormat = "%s %d %s"
	noID         = "-"
)

// follows reports whether s is about a different email than first, which is the earlier strike at the same address.
func (s strike) follows(first strike) bool {
	if s.id == "" || first.id == noID {
		return s.sentAt != first.sentAt
	}

	// Bounces that arrive late are all attributed to the most recent email, so bounces of different emails can have the
	// same sentAt. Different IDs therefore count as different emails, unless only one email can have bounced.
	return s.id != first.id && (s.sentAt != first.sentAt || !s.only)
}

// countStrike stores an inconclusive bounce if the address has none yet. Otherwise it reports whether the bounce is for
// a different email than the stored one, and so is the second strike. The caller must hold the user's lock.
func (s *Store) countStrike(ctx context.Context, userID string, this strike) (second bool, err error) {
	var stored *redis.SliceCmd
	err = s.pipeline(ctx, "read an earlier bounce", func(p redisx.Pipeline) { stored = p.MGet(ctx, s.strikeKey(userID)) })
	if err != nil {
		return false, err
	}

	var first strike
	text, _ := stored.Val()[0].(string)
	_, err = fmt.Sscanf(text, strikeFormat, &first.address, &first.sentAt, &first.id)
	if err == nil && first.address == this.address {
		return this.follows(first), nil
	}

	text = fmt.Sprintf(strikeFormat, this.address, this.sentAt, cmp.Or(this.id, noID))
	added := []redis.Z{dated(addressNote+this.address, time.Now().Add(noteTTL))}

	return false, s.write(ctx, userID, added, func(p redisx.Pipeline) {
		redisx.SetAndRenew(ctx, p, s.strikeKey(userID), text, strikeTTL)
	})
}
