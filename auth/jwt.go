package auth

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/base/recent"
)

// AnyAudience is the audience that accepts tokens for any app.
const AnyAudience = "*"

// maxTokenBytes bounds what is decoded for an unauthenticated client.
const maxTokenBytes = 16 << 10

var (
	errNotAToken  = refuse(ErrCredentials, "not a JWT")
	errTokenSize  = refuse(ErrCredentials, "token is longer than 16384 bytes")
	errCritical   = refuse(ErrCredentials, "token requires extensions (crit)")
	errTyp        = refuse(ErrCredentials, "token has the wrong type (typ)")
	errKeyID      = refuse(ErrCredentials, "unknown key id")
	errAlgorithm  = refuse(ErrCredentials, "algorithm not allowed")
	errSignature  = refuse(ErrCredentials, "token signature is invalid")
	errExpired    = refuse(ErrCredentials, "token expired")
	errNotYet     = refuse(ErrCredentials, "token not valid yet")
	errFromFuture = refuse(ErrCredentials, "token issued in the future")
	errIssuer     = refuse(ErrCredentials, "token has the wrong issuer")
	errAudience   = refuse(ErrCredentials, "token has the wrong audience: its aud is missing, or not in HERALD_JWT_AUDIENCE")
	errNoKeys     = refuse(ErrCredentials, "no JWT is accepted here: set HERALD_JWT_KEYS, HERALD_JWKS_URL or HERALD_OIDC_ISSUER")
)

var errIssuerSlash = fmt.Errorf("%w: %w", refuse(ErrCredentials, "token has the wrong issuer: its iss differs from HERALD_JWT_ISSUER by a trailing slash"), errIssuer)

var (
	tokenBase64 = base64.RawURLEncoding.Strict()

	// headerTypes are the types of tokens for this purpose (RFC 7519, 5.1; RFC 9068,
	// 2.1), and the one that Okta writes. The prefix application/ is optional (RFC
	// 7515, 4.1.9), and case does not matter.
	headerTypes = []string{"jwt", "at+jwt", "okta-internal-at+jwt"}
)

// Verifier verifies JWTs (RFC 7519). It is safe for concurrent use.
type Verifier struct {
	// Static after construction.
	o      VerifierOptions
	parser *jwt.Parser
	user   userClaim

	keys     atomic.Pointer[JWTKeys]
	verified *recent.Map[tokenHash, *verified]
}

// VerifierOptions are the settings of a Verifier. The zero value works.
type VerifierOptions struct {
	// Issuers are the values of iss that are accepted; default: any. They do not apply
	// to keys of a JWKS with an issuer, which sign for that issuer only.
	Issuers   []string
	Audiences []string         // aud must be or hold one of them; default or AnyAudience: not checked
	Require   []RequiredClaim  // further claims that a token must have; default: none
	UserClaim string           // the claim that holds the user id: a name, else a dotted path; default sub
	Leeway    time.Duration    // tolerance of exp, nbf and iat for clocks that differ; default 0
	JWKS      []*JWKS          // further keys, used if no given one has the key id; default: none
	Now       func() time.Time // default: time.Now

	// ScopeClaim is the claim that holds a backend's scopes: a name, else a dotted path; default scope.
	ScopeClaim string
	// Backends says which tokens may have scopes; default: none.
	Backends Backends
}

// NewVerifier returns a Verifier for tokens signed with one of keys.
func NewVerifier(keys *JWTKeys, o VerifierOptions) *Verifier {
	if o.Now == nil {
		o.Now = time.Now
	}
	o.UserClaim = cmp.Or(o.UserClaim, "sub")
	o.ScopeClaim = cmp.Or(o.ScopeClaim, "scope")
	options := []jwt.ParserOption{
		jwt.WithValidMethods(algorithms()), jwt.WithStrictDecoding(), jwt.WithExpirationRequired(),
		jwt.WithIssuedAt(), jwt.WithLeeway(o.Leeway), jwt.WithTimeFunc(o.Now),
	}
	if len(o.Audiences) > 0 && !slices.Contains(o.Audiences, AnyAudience) {
		options = append(options, jwt.WithAudience(o.Audiences...))
	}
	v := &Verifier{o: o, parser: jwt.NewParser(options...), user: newUserClaim(o.UserClaim), verified: newVerified()}
	v.keys.Store(keys)
	return v
}

// SetKeys replaces the keys of NewVerifier. It returns the hashes of the removed ones, to compare with
// Principal.Key. A key whose id now belongs to another one counts as removed.
func (v *Verifier) SetKeys(keys *JWTKeys) (removed []KeyHash) {
	for _, old := range v.keys.Swap(keys).list {
		if now, ok := keys.byID[old.id]; !ok || !old.same(now) {
			removed = append(removed, old.hash)
		}
	}
	return removed
}

// AcceptsTokens reports whether a key, or a source of keys, is configured.
func (v *Verifier) AcceptsTokens() bool { return v.keys.Load().Len() > 0 || len(v.o.JWKS) > 0 }

// Trusts reports whether a key is configured, or is in the last usable set of a provider. It never waits.
func (v *Verifier) Trusts(key KeyHash) bool {
	published := func(j *JWKS) bool { return j.trusted.Load().has(key) }

	return v.keys.Load().has(key) || slices.ContainsFunc(v.o.JWKS, published)
}

// Verify returns the Principal of a valid token. Errors: ErrCredentials if the token
// is not valid, ErrUnavailable if its key cannot be fetched now.
//
// golang-jwt parses and validates it. Verify also refuses some tokens that golang-jwt accepts:
// with other bytes around them, repeated members, crit, other types, numbers that are no
// dates, or without a user id. Header fields that offer keys (jwk, jku, x5c, x5u) are
// never followed.
//
// The leeway decides only whether a token is accepted: the Principal expires at exp,
// or Leeway after it if that has passed.
func (v *Verifier) Verify(ctx context.Context, token string) (Principal, error) {
	p, _, err := v.verify(ctx, token)
	return p, err
}

// verify also returns the user of a token that was valid and has expired.
func (v *Verifier) verify(ctx context.Context, token string) (_ Principal, user string, _ error) {
	if p, ok := v.recall(ctx, token); ok {
		return p, "", nil
	}
	h, err := readHeader(token)
	if err != nil {
		return Principal{}, "", err
	}
	c, iss := new(claims), ""
	found, err := v.parse(token, c, func() (candidates, error) {
		iss, _ = c.text("iss")
		return v.candidates(ctx, h, iss)
	})
	if sets := found.sets; len(sets) > 0 && (err == errSignature || err == errAlgorithm) {
		// The token names no key: it may be signed with one that is newer than the sets.
		found, err = v.parse(token, c, func() (candidates, error) { return renewed(ctx, h, c, sets) })
	}
	if err == errIssuer {
		if !slices.Contains(v.o.Issuers, iss) && slices.ContainsFunc(v.o.Issuers, func(s string) bool { return sameIssuer(s, iss) }) {
			err = errIssuerSlash
		}
	}
	if err == errExpired { // and so its signature is right
		user, _ = v.user.of(c.object)
	}
	if err != nil {
		return Principal{}, user, err
	}
	p, err := v.principal(c)
	if err == nil {
		p.Key = found.signer(token)
		v.remember(token, c, &verified{principal: p, header: h, iss: iss, keys: found.keys})
	}
	return p, "", err
}

// parse verifies signature and claims with the keys that choose returns once c holds
// the claims. It returns these keys.
func (v *Verifier) parse(token string, c *claims, choose func() (candidates, error)) (found candidates, _ error) {
	_, err := v.parser.ParseWithClaims(token, c, func(*jwt.Token) (_ any, err error) {
		if c.object == nil {
			return nil, errJSON // null
		}
		if found, err = choose(); err != nil {
			return nil, err
		}
		return found.keySet(), nil
	})
	if err = reason(err); err == errSignature && found.unknown != nil {
		err = found.unknown
	}
	return found, err
}

// reason translates golang-jwt's errors. If several claims are wrong, a malformed one
// comes first.
func reason(err error) error {
	if err == nil {
		return nil
	}
	var r *refusal
	var notBase64 base64.CorruptInputError
	switch {
	case errors.As(err, &r):
		return r
	case errors.As(err, &notBase64):
		return errNotAToken
	case errors.Is(err, jwt.ErrTokenMalformed):
		return errJSON
	case errors.Is(err, jwt.ErrTokenSignatureInvalid):
		return errSignature
	case errors.Is(err, jwt.ErrTokenExpired):
		return errExpired
	case errors.Is(err, jwt.ErrTokenNotValidYet):
		return errNotYet
	case errors.Is(err, jwt.ErrTokenUsedBeforeIssued):
		return errFromFuture
	case errors.Is(err, jwt.ErrTokenInvalidAudience), errors.Is(err, jwt.ErrTokenRequiredClaimMissing):
		return errAudience // claims reports a missing exp itself
	}
	return errNotAToken
}

// header holds the members of a token's header that select its key.
type header struct {
	alg   string
	kid   string
	named bool // it has a kid that is neither empty nor null
}

// readHeader refuses, before golang-jwt parses the token, what golang-jwt accepts or
// cannot tell apart. Every token that is accepted has exactly one spelling (RFC 7515,
// 7.1): Go's base64 skips newlines.
func readHeader(token string) (header, error) {
	if len(token) > maxTokenBytes {
		return header{}, errTokenSize
	}
	if strings.Count(token, ".") != 2 || !only(token, isTokenByte) {
		return header{}, errNotAToken
	}
	text, _, _ := strings.Cut(token, ".")
	decoded, err := tokenBase64.DecodeString(text)
	if err != nil {
		return header{}, errNotAToken
	}
	o, err := readObject(decoded)
	if err != nil {
		return header{}, err
	}
	if _, critical := o["crit"]; critical {
		return header{}, errCritical // RFC 7515, 4.1.11: none of them is understood here
	}
	if !allowedType(o) {
		return header{}, errTyp
	}
	h := header{}
	if h.alg, _ = o.text("alg"); methodOf(h.alg) == nil {
		return header{}, errAlgorithm
	}
	h.named = o.has("kid") && string(o["kid"]) != `""`
	h.kid, _ = o.text("kid")
	return h, nil
}

func isTokenByte(c byte) bool {
	return isAlphanumeric(c) || c == '-' || c == '_' || c == '.'
}

// allowedType keeps out tokens that the same issuer signs for other purposes,
// such as logout+jwt (RFC 8725, 3.11).
func allowedType(o object) bool {
	if _, present := o["typ"]; !present {
		return true
	}
	typ, ok := o.text("typ")
	return ok && slices.Contains(headerTypes, strings.TrimPrefix(strings.ToLower(typ), "application/"))
}

// principal checks the claims that golang-jwt does not know, of a token whose
// signature was right.
func (v *Verifier) principal(c *claims) (Principal, error) {
	for _, r := range v.o.Require {
		if err := r.check(c.object); err != nil {
			return Principal{}, err
		}
	}
	user, err := v.user.of(c.object)
	if err != nil {
		return Principal{}, err
	}
	expires, _ := c.date("exp")
	if !v.o.Now().Before(expires) {
		expires = expires.Add(v.o.Leeway)
	}

	p := Principal{UserID: user, Name: user, Method: MethodJWT, Expires: expires}
	p.Issued, _ = c.date("iat")
	p.Scopes, p.withheld = v.grantedScopes(c.object, v.o.ScopeClaim)

	return p, nil
}
