package auth

import (
	"context"
	"slices"
	"strings"

	"github.com/golang-jwt/jwt/v5"
)

// maxCandidates bounds the keys that a token is tried with. More keys of one algorithm
// are not a rotation.
const maxCandidates = 8

// candidates are the keys that a token may be signed with. Each has the token's
// algorithm and may sign for the token's issuer.
type candidates struct {
	keys    []jwtKey
	unknown error       // why some further keys are not known now; nil if all are
	sets    []consulted // sets that may have a newer key; empty if the token names its key
}

// consulted is a JWKS and the state of it that the candidates come from.
type consulted struct {
	source *JWKS
	set    *keySet // nil if it is not known
}

func (c candidates) keySet() jwt.VerificationKeySet {
	keys := make([]jwt.VerificationKey, 0, len(c.keys))
	for _, key := range c.keys {
		keys = key.appendForms(keys)
	}
	return jwt.VerificationKeySet{Keys: keys}
}

// signer returns which key signed a token, whose signature must have been verified.
func (c candidates) signer(token string) KeyHash {
	if len(c.keys) == 1 {
		return c.keys[0].hash
	}
	dot := strings.LastIndexByte(token, '.')
	signature, _ := tokenBase64.DecodeString(token[dot+1:])
	for _, key := range c.keys {
		for _, form := range key.appendForms(nil) {
			if methodOf(key.alg).Verify(token[:dot], signature, form) == nil {
				return key.hash
			}
		}
	}
	return 0
}

// candidates chooses by claims that are not proven yet. That is safe: a key that may
// not sign for the token's iss is none of them, so the right signature proves iss too.
func (v *Verifier) candidates(ctx context.Context, h header, iss string) (candidates, error) {
	if v.keys.Load().Len() == 0 && len(v.o.JWKS) == 0 {
		return candidates{}, errNoKeys
	}
	static, sources := v.keysOf(iss)
	if static.Len() == 0 && len(sources) == 0 {
		return candidates{}, errIssuer
	}
	if !h.named {
		found := candidates{keys: static.of(h.alg)}
		if symmetric(methodOf(h.alg)) {
			sources = nil // no set holds such keys
		}
		return found.gather(h, iss, sources, func(j *JWKS) (*keySet, error) { return j.current(ctx) })
	}
	if key, ok := static.byID[h.kid]; ok {
		if key.alg != h.alg {
			return candidates{}, errAlgorithm
		}
		return candidates{keys: []jwtKey{key}}, nil
	}
	return named(ctx, h, iss, sources)
}

// keysOf returns what may sign tokens with that iss. Whether a JWKS's issuer has a
// trailing slash is known only when the set is.
func (v *Verifier) keysOf(iss string) (static *JWTKeys, sources []*JWKS) {
	static = v.keys.Load()
	listed := len(v.o.Issuers) == 0 || slices.Contains(v.o.Issuers, iss)
	if !listed {
		static = &JWTKeys{}
	}
	for _, j := range v.o.JWKS {
		if j.o.Issuer == "" && listed || j.o.Issuer != "" && sameIssuer(j.o.Issuer, iss) {
			sources = append(sources, j)
		}
	}
	return static, sources
}

// of returns the keys of one algorithm, newest first.
func (k *JWTKeys) of(alg string) (keys []jwtKey) {
	for _, key := range k.list {
		if key, ok := key.forAlgorithm(alg); ok && len(keys) < maxCandidates {
			keys = append(keys, key)
		}
	}
	return keys
}

func (s *keySet) signsFor(iss string) bool { return s.issuer == "" || s.issuer == iss }

// gather adds the keys of the token's algorithm that the sources have.
func (c candidates) gather(h header, iss string, sources []*JWKS, get func(*JWKS) (*keySet, error)) (candidates, error) {
	refused := errAlgorithm
	for _, j := range sources {
		set, err := get(j)
		switch {
		case err != nil:
			c.unknown = err
			continue
		case set.signsFor(iss):
			c.keys = append(c.keys, set.of(h.alg)...)
		default:
			refused = errIssuer
		}
		c.sets = append(c.sets, consulted{j, set})
	}
	if len(c.keys) == 0 {
		if c.unknown != nil {
			refused = c.unknown
		}
		return c, refused
	}
	c.keys = c.keys[:min(len(c.keys), maxCandidates)]
	return c, nil
}

// renewed gathers the keys of those sets that have changed since, after a token without
// key id did not fit. A forged token causes as few fetches as an unknown key id.
func renewed(ctx context.Context, h header, c *claims, sets []consulted) (candidates, error) {
	iss, _ := c.text("iss")
	var changed []*JWKS
	var failed error
	fresh := map[*JWKS]*keySet{}
	for _, s := range sets {
		set, err := s.source.renew(ctx)
		switch {
		case err != nil:
			failed = err
		case set != s.set:
			changed, fresh[s.source] = append(changed, s.source), set
		}
	}
	if len(changed) == 0 {
		if failed == nil {
			failed = errSignature
		}
		return candidates{}, failed
	}
	return candidates{unknown: failed}.gather(h, iss, changed, func(j *JWKS) (*keySet, error) { return fresh[j], nil })
}

// named returns the keys with the token's key id. If no set has one, the sets are
// fetched again, as often as JWKSOptions.Unknown allows.
func named(ctx context.Context, h header, iss string, sources []*JWKS) (candidates, error) {
	if h.kid == "" || len(h.kid) > maxKeyIDBytes {
		return candidates{}, errKeyID
	}
	s := search{header: h, iss: iss, refused: errKeyID}
	var answering []*JWKS
	for _, j := range sources {
		if s.in(j.current(ctx)) {
			answering = append(answering, j)
		}
	}
	for _, j := range answering {
		if !s.decided() {
			s.in(j.renew(ctx))
		}
	}
	return s.result()
}

// search looks for a token's key id in several sets.
type search struct {
	header
	iss     string
	keys    []jwtKey
	refused error // the reason if there are none
	unknown error // why a set is not known; nil if all are
}

// in takes the keys from a set, and reports whether there is one.
func (s *search) in(set *keySet, err error) bool {
	if err != nil {
		s.unknown = err
		return false
	}
	key, ok := set.byID[s.kid]
	key, suits := key.forAlgorithm(s.alg)
	switch {
	case !ok:
	case !set.signsFor(s.iss):
		s.refused = errIssuer
	case !suits:
		s.refused = errAlgorithm
	case len(s.keys) < maxCandidates:
		s.keys = append(s.keys, key)
	}
	return true
}

func (s *search) decided() bool { return len(s.keys) > 0 || s.refused != errKeyID }

func (s *search) result() (candidates, error) {
	switch {
	case len(s.keys) > 0:
		return candidates{keys: s.keys}, nil
	case s.unknown != nil && !s.decided():
		return candidates{}, s.unknown
	}
	return candidates{}, s.refused
}
