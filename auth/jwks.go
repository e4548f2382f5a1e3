package auth

import (
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/MicahParks/jwkset"

	"herald/internal/base/wakeup"
)

// KeySetSource returns a JSON Web Key Set (RFC 7517, section 5). If renew is set,
// the set must be at most a few seconds old; otherwise a cached one will do. It
// returns when ctx ends.
type KeySetSource func(ctx context.Context, renew bool) ([]byte, error)

// JWKSOptions configures a JWKS. The zero value works.
type JWKSOptions struct {
	Every   time.Duration    // age after which the set is fetched again; default 1 min
	Unknown time.Duration    // least time between fetches for unknown key ids; default 10 s
	Keep    time.Duration    // how long a set is used while the source fails; default 1 h
	Budget  time.Duration    // timeout of one fetch; default 3 s
	Now     func() time.Time // default: time.Now

	// Issuer is the issuer whose keys these are: they sign only tokens with its iss. The
	// source is an IssuerKeys. Default: keys for tokens of any issuer.
	Issuer string

	// Withdrawn gets the keys that have left the set. A set without any usable key is more likely the provider's
	// mistake, so it does not count. Default: ignored.
	Withdrawn func([]KeyHash)
}

// JWKS holds the keys that an issuer publishes and rotates. It is safe for
// concurrent use.
type JWKS struct {
	// Static after construction.
	source KeySetSource
	o      JWKSOptions

	asking chan struct{} // holds one token during a call to source; taken before mu; never closed

	trusted atomic.Pointer[JWTKeys] // the last set that had a usable key, or nil; written while holding asking

	mu      sync.Mutex
	keys    *keySet   // guarded by mu; a set is never modified
	got     time.Time // guarded by mu; when source last returned a usable set
	tried   time.Time // guarded by mu; when source last returned
	failed  error     // guarded by mu; the error of that call
	renewed time.Time // guarded by mu; when source was last called for an unknown key id
}

// NewJWKS returns the keys that source publishes. Run or the first token starts the
// first fetch.
func NewJWKS(source KeySetSource, o JWKSOptions) *JWKS {
	for _, d := range []struct {
		field     *time.Duration
		otherwise time.Duration
	}{{&o.Every, time.Minute}, {&o.Unknown, 10 * time.Second}, {&o.Keep, time.Hour}, {&o.Budget, 3 * time.Second}} {
		if *d.field <= 0 {
			*d.field = d.otherwise
		}
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Withdrawn == nil {
		o.Withdrawn = func([]KeyHash) {}
	}
	return &JWKS{source: source, o: o, asking: make(chan struct{}, 1)}
}

// Run keeps the set current until ctx ends. Open connections and resume tickets show no token, so without it a node
// might never learn that their key was withdrawn.
func (j *JWKS) Run(ctx context.Context) {
	wakeup.Every(ctx, j.o.Every/2, func() {
		_, _ = j.current(ctx) // the source logs its failures
	})
}

// trust replaces the trusted keys, and reports the keys that have left. The caller holds asking.
func (j *JWKS) trust(keys *JWTKeys) {
	before := j.trusted.Swap(keys)
	if before == nil {
		return
	}

	var withdrawn []KeyHash
	for _, key := range before.list {
		if !keys.has(key.hash) {
			withdrawn = append(withdrawn, key.hash)
		}
	}

	if len(withdrawn) > 0 {
		j.o.Withdrawn(withdrawn)
	}
}

// retry is the least time between fetches from a source that fails.
const retry = time.Second

// current returns the keys and refreshes them if that is due. One request fetches;
// the others wait for it unless they have keys to use meanwhile.
func (j *JWKS) current(ctx context.Context) (*keySet, error) {
	keys, due := j.look()
	if !due {
		return j.usable(keys)
	}
	if keys != nil && j.bridging() {
		select {
		case j.asking <- struct{}{}:
		default:
			return keys, nil
		}
	} else if err := j.startAsking(ctx); err != nil {
		return nil, err
	}
	defer j.stopAsking()
	if _, due = j.look(); due { // no other request has fetched meanwhile
		j.ask(ctx, false)
	}
	if keys, due = j.look(); due && ctx.Err() != nil { // the fetch was given up
		return nil, noKeySet(ctx.Err())
	}
	return j.usable(keys)
}

// bridging reports whether the keys may be used during a fetch: the last one, whether it succeeded or
// failed, was recent. After a quiet time nothing is known about the source, and a key may have been
// withdrawn long ago.
func (j *JWKS) bridging() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.o.Now().Sub(j.tried) < 2*j.o.Every
}

// startAsking waits until no other request asks the source, or ctx ends.
func (j *JWKS) startAsking(ctx context.Context) error {
	select {
	case j.asking <- struct{}{}:
		return nil
	case <-ctx.Done():
		return noKeySet(ctx.Err())
	}
}

func (j *JWKS) stopAsking() { <-j.asking }

func (j *JWKS) usable(keys *keySet) (*keySet, error) {
	if keys != nil {
		return keys, nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failed != nil {
		return nil, j.failed
	}
	return nil, errNoKeySet
}

// look returns the keys, nil if they are older than Keep, and whether a fetch is due.
func (j *JWKS) look() (keys *keySet, due bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	now := j.o.Now()
	if now.Sub(j.got) < j.o.Keep {
		keys = j.keys
	}
	return keys, now.Sub(j.got) >= j.o.Every && now.Sub(j.tried) >= retry
}

// renew fetches a newer set. Within Unknown of the last time it returns that
// fetch's outcome instead.
func (j *JWKS) renew(ctx context.Context) (*keySet, error) {
	if err := j.startAsking(ctx); err != nil {
		return nil, err
	}
	defer j.stopAsking()
	if j.renewable() {
		j.ask(ctx, true)
		if ctx.Err() != nil {
			return nil, noKeySet(ctx.Err())
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.keys, j.failed
}

func (j *JWKS) renewable() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.o.Now().Sub(j.renewed) >= j.o.Unknown
}

// ask fetches a set. A text that is no key set counts as a failure and changes no
// key; with an empty set, no token is accepted. The caller holds asking. If ctx is canceled, the outcome is not kept: it says
// nothing about the source, which the next request asks. A deadline that passes counts
// as a failure, or each request would wait for a source that hangs.
func (j *JWKS) ask(ctx context.Context, renew bool) {
	fetch, cancel := context.WithTimeout(ctx, j.o.Budget)
	defer cancel()
	text, err := j.source(fetch, renew)
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return
	}
	var keys *keySet
	if err == nil {
		keys, err = j.parse(text)
	}
	j.store(keys, err, renew)
	if err == nil && keys.Len() > 0 {
		j.trust(&keys.JWTKeys) // after store, so that no token of a withdrawn key is accepted later
	}
}

// store keeps the outcome of a fetch.
func (j *JWKS) store(keys *keySet, err error, renew bool) {
	now := j.o.Now()
	j.mu.Lock()
	defer j.mu.Unlock()
	j.tried, j.failed = now, nil
	if renew {
		j.renewed = now
	}
	if err != nil {
		j.failed = noKeySet(err)
		return
	}
	keys.sortBy(j.keys)
	j.keys, j.got = keys, now
}

var errNoKeySet = &refusal{kind: ErrUnavailable, detail: "the keys for verifying tokens are unavailable"}

func noKeySet(cause error) error {
	return &refusal{kind: ErrUnavailable, detail: errNoKeySet.detail, cause: cause}
}

// CheckKeySet returns an error if text is not a JSON Web Key Set with at least one
// key that can verify tokens.
func CheckKeySet(text []byte) error {
	set, err := parseKeySet(text)
	if err == nil && set.Len() == 0 {
		err = errors.New("it contains no usable key: RSA of 2048 bits or more, P-256, P-384, P-521 or Ed25519, for signatures")
	}
	return err
}

// keySet is a parsed set.
type keySet struct {
	JWTKeys
	issuer string // the value of iss that the keys sign for; "" for any
}

// sortBy sorts the keys, newest first: those that the last set did not have, then the
// others as they were. A set says nothing of the age of its keys.
func (s *keySet) sortBy(last *keySet) {
	if last == nil {
		return
	}
	age := map[string]int{} // 0 for a new key
	for i, key := range last.list {
		age[key.id] = i + 1
	}
	slices.SortStableFunc(s.list, func(a, b jwtKey) int { return age[a.id] - age[b.id] })
}

// parse reads a set of the source.
func (j *JWKS) parse(text []byte) (*keySet, error) {
	set, err := parseKeySet(text)
	if err != nil || j.o.Issuer == "" {
		return set, err
	}
	var m struct{ Issuer string }
	if err := json.Unmarshal(text, &m); err != nil || !sameIssuer(m.Issuer, j.o.Issuer) {
		return nil, fmt.Errorf("not the key set of the issuer %q", j.o.Issuer)
	}
	set.issuer = m.Issuer
	return set, nil
}

// parseKeySet returns the keys that can verify tokens and ignores the others,
// because a set may also hold keys for other purposes (RFC 7517, section 5).
func parseKeySet(text []byte) (*keySet, error) {
	var m struct {
		Keys      []json.RawMessage `json:"keys"`
		Discovery json.RawMessage   `json:"jwks_uri"`
		Issuer    json.RawMessage   `json:"issuer"` // added by IssuerKeys
	}
	switch err := json.Unmarshal(text, &m); {
	case err != nil:
		return nil, fmt.Errorf("not a JSON Web Key Set: %w", err)
	case m.Keys == nil && m.Discovery != nil:
		return nil, errors.New("not a JSON Web Key Set, but an OpenID Connect configuration: use its jwks_uri, or set HERALD_OIDC_ISSUER")
	case m.Keys == nil:
		return nil, errors.New("not a JSON Web Key Set: it has no array named keys")
	}
	set := &keySet{}
	for _, raw := range m.Keys {
		key, err := parseJWK(raw, string(m.Issuer))
		if _, taken := set.byID[key.id]; err == nil && !taken { // keys without id are none of byID
			set.add(key)
		}
	}
	return set, nil
}

var errJWK = errors.New("not a public key for signatures")

// parseJWK binds a key to the algorithm that it names, or else to those allowed for its
// type. A key without an id verifies only tokens without a key id. parseJWK refuses symmetric
// keys, because a published key is not secret, and keys whose private half is published too.
func parseJWK(raw json.RawMessage, issuer string) (jwtKey, error) {
	var m jwkset.JWKMarshal
	if err := json.Unmarshal(raw, &m); err != nil {
		return jwtKey{}, err
	}
	signs := (m.USE == "" || m.USE == jwkset.UseSig) && (len(m.KEYOPS) == 0 || slices.Contains(m.KEYOPS, jwkset.KeyOpVerify))
	if !signs || m.KTY == jwkset.KtyOct || m.D != "" || len(m.KID) > maxKeyIDBytes {
		return jwtKey{}, errJWK
	}
	// Certificates are not verified, and their URLs are never fetched.
	m.X5C, m.X5U, m.X5T, m.X5TS256 = nil, "", "", ""
	m.USE, m.KEYOPS = "", nil // checked above; the library would also reject harmless extra operations
	k, err := jwkset.NewJWKFromMarshal(m, jwkset.JWKReadOptions{})
	if err != nil {
		return jwtKey{}, err
	}
	key, err := boundKey(m.KID, string(m.ALG), k.Key())
	key.hash = hashOfKey(issuer, m.KID, m.N, m.E, m.X, m.Y)
	key.anyRSA = m.KTY == jwkset.KtyRSA && m.ALG == ""
	return key, err
}

func boundKey(id, alg string, public crypto.PublicKey) (jwtKey, error) {
	for _, method := range jwtMethods {
		if symmetric(method) || alg != "" && alg != method.Alg() {
			continue
		}
		if material, err := suited(method, public); err == nil {
			return verifyingKey(id, method, material), nil
		}
	}
	return jwtKey{}, errJWK
}
