package auth

import (
	"context"
	"crypto/sha256"
	"slices"
	"time"

	"herald/internal/base/recent"
)

// verified is a token that was valid a short while ago. A backend sends the same one with each request,
// and parsing it and checking its signature cost more than a publish.
type verified struct {
	principal   Principal
	header      header
	iss         string
	keys        []jwtKey  // the candidates, one of which has signed it
	from, until time.Time // it is valid in between
}

// tokenHash stands for a token, which is a secret and may be long.
type tokenHash [sha256.Size]byte

func newVerified() *recent.Map[tokenHash, *verified] {
	return &recent.Map[tokenHash, *verified]{Life: time.Minute, Most: 1024}
}

func (v *Verifier) remember(token string, c *claims, t *verified) {
	t.from = v.o.Now()
	t.until, _ = c.date("exp")
	v.verified.Set(sha256.Sum256([]byte(token)), t)
}

// recall returns the Principal of a token that is known to be valid. The keys are chosen again as for any
// token, so one that is withdrawn takes effect just as soon.
func (v *Verifier) recall(ctx context.Context, token string) (Principal, bool) {
	t, ok := v.verified.Get(sha256.Sum256([]byte(token)))
	if !ok {
		return Principal{}, false
	}
	found, err := v.candidates(ctx, t.header, t.iss)
	now := v.o.Now()
	return t.principal, err == nil && slices.EqualFunc(found.keys, t.keys, sameAndNamedAlike) && !now.Before(t.from) && now.Before(t.until)
}

// sameAndNamedAlike also compares the hashes, because Principal.Key is one of them.
func sameAndNamedAlike(a, b jwtKey) bool { return a.hash == b.hash && a.same(b) }
