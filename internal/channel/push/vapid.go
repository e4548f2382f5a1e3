package push

import (
	"context"
	"crypto"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/base/wakeup"
	"herald/internal/notify/pushjson"
	"herald/internal/redis/redisx"
)

// Limit: A site can have pushes from only one gateway deployment. Give each deployment its own origin.
//
// Limit: Pushes stop if the signing key is lost or changed, for each browser until its user opens your site again.
// A generated key lives in Redis, and a running node that has used it stores it again after a loss. Set
// HERALD_VAPID_KEY from the start to be independent of that.

// defaultSubject is no one's address. Apple's push service refuses messages without any.
const defaultSubject = "mailto:webpush@example.com"

// CheckSubject accepts the contacts that RFC 8292 allows: mailto: and https: URIs.
func CheckSubject(s string) error {
	address, mail := strings.CutPrefix(s, "mailto:")
	if mail && strings.Contains(address, "@") || strings.HasPrefix(s, "https://") {
		return nil
	}
	return errors.New("must be mailto:you@example.com or https://example.com/contact")
}

// privateDomains are top-level domains that do not exist on the internet.
var privateDomains = []string{"localhost", "localdomain", "local", "internal", "invalid", "test", "example", "lan", "home", "corp", "arpa"}

// SubjectWarning says why Apple's push service is likely to reject a subject that CheckSubject accepts,
// or returns "".
func SubjectWarning(s string) string {
	host := hostOf(s)
	if address, mail := strings.CutPrefix(s, "mailto:"); mail {
		address, _, _ = strings.Cut(address, "?")
		name, domain, _ := strings.Cut(address, "@")
		if host = strings.ToLower(domain); name == "" || strings.Contains(domain, "@") {
			host = ""
		}
	}
	labels := strings.Split(strings.TrimSuffix(host, "."), ".")
	_, notIP := netip.ParseAddr(strings.Trim(host, "[]"))
	const effect = ": Apple's push service rejects such a subject with 403, so Safari and iOS get no push notifications"
	switch {
	case slices.Contains(labels, "") || strings.ContainsAny(s, " \t\r\n<>\"'"):
		return fmt.Sprintf("%q is not a plain address", s) + effect
	case len(labels) == 1 || notIP == nil || slices.Contains(privateDomains, labels[len(labels)-1]):
		return fmt.Sprintf("%q has no public domain", s) + effect
	}
	return ""
}

// Key is a VAPID key pair (RFC 8292), both halves in base64url. The zero value is none.
type Key struct{ private, Public string }

// ParseKey reads a private key: 32 bytes in base64url, as `npx web-push generate-vapid-keys`
// prints them. Its error does not repeat the text.
func ParseKey(text string) (Key, error) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
	if err == nil {
		var k *ecdh.PrivateKey
		if k, err = ecdh.P256().NewPrivateKey(b); err == nil {
			return keyOf(k), nil
		}
	}
	return Key{}, errors.New("must be the private key of a VAPID pair: 32 bytes in base64url")
}

func keyOf(k *ecdh.PrivateKey) Key {
	return Key{base64.RawURLEncoding.EncodeToString(k.Bytes()), base64.RawURLEncoding.EncodeToString(k.PublicKey().Bytes())}
}

// tokenPeriod is how long a token is used. Apple asks for at most one an hour. A token is valid for two
// periods, well within the day that RFC 8292 allows, so a wrong clock does no harm.
const tokenPeriod = 6 * time.Hour

// authorization returns the header for a push service's origin (RFC 8292). The signature is
// deterministic (RFC 6979), so all nodes send the same token for a period without sharing it.
func (k Key) authorization(origin, subject string, now time.Time) (string, error) {
	raw, err := decode(k.private)
	if err != nil {
		return "", err
	}
	private, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), raw)
	if err != nil {
		return "", err
	}
	encode := base64.RawURLEncoding.EncodeToString
	claims := map[string]any{"aud": origin, "sub": subject, "exp": now.Truncate(tokenPeriod).Add(2 * tokenPeriod).Unix()}
	token := encode([]byte(`{"typ":"JWT","alg":"ES256"}`)) + "." + encode(pushjson.Marshal(claims))
	sum := sha256.Sum256([]byte(token))
	der, err := private.Sign(nil, sum[:], crypto.SHA256)
	if err != nil {
		return "", err
	}
	var parts struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &parts); err != nil {
		return "", err
	}
	signature := append(parts.R.FillBytes(make([]byte, 32)), parts.S.FillBytes(make([]byte, 32))...)
	return "vapid t=" + token + "." + encode(signature) + ", k=" + k.Public, nil
}

// sharedKey is the key in Redis, as this node has read it.
type sharedKey struct {
	Key
	read time.Time
}

// keyAge is how long a node uses the key in Redis before it looks again.
const keyAge = time.Minute

// Key returns the key that signs the messages. Without one in Options it is the one in Redis,
// which the first call on any node generates. While Redis is away, a key that was read before
// remains valid; otherwise Key fails with redisx.ErrUnavailable.
func (s *Sender) Key(ctx context.Context) (Key, error) {
	if s.o.Key != (Key{}) {
		return s.o.Key, nil
	}
	known := s.shared.Load()
	if known != nil && time.Since(known.read) < keyAge {
		return known.Key, nil
	}
	k, err := s.agree(ctx, known)
	if err != nil && known != nil {
		return known.Key, nil
	}
	if err != nil {
		return Key{}, redisx.Unavailable("VAPID key", err)
	}
	s.shared.Store(&sharedKey{k, time.Now()})
	return k, nil
}

// agree returns the key in Redis. If there is none, it stores the known one, which Redis has lost,
// or a new one.
func (s *Sender) agree(ctx context.Context, known *sharedKey) (Key, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Budget)
	defer cancel()
	switch text, err := s.rdb.Get(ctx, s.vapidKey()).Result(); { // a full Redis rejects SETNX, also of a key that exists
	case err == nil:
		return ParseKey(text)
	case !errors.Is(err, redis.Nil):
		return Key{}, err
	}
	var ours Key
	if known != nil {
		ours = known.Key
	} else {
		k, err := ecdh.P256().GenerateKey(rand.Reader)
		if err != nil {
			return Key{}, err
		}
		ours = keyOf(k)
	}
	var first *redis.BoolCmd
	var text *redis.StringCmd
	cmds, _ := redisx.Pipelined(ctx, s.rdb, func(p redisx.Pipeline) error {
		first = p.SetNX(ctx, s.vapidKey(), ours.private, 0)
		text = p.Get(ctx, s.vapidKey())
		return nil
	})
	if err := redisx.Insist(ctx, s.rdb, cmds...); err != nil {
		return Key{}, err
	}
	if first.Val() {
		s.o.Log.Warn("STORED A NEW VAPID KEY for Web Push in Redis: if it is lost, every browser must subscribe again. Back Redis up, or keep the key in HERALD_VAPID_KEY",
			"key", s.vapidKey(), "public", ours.Public, "restored", known != nil)
	}
	return ParseKey(text.Val())
}

// DataLost makes Run store the generated key again, before a new node generates another. Call it when
// Redis has lost data. It never blocks.
func (s *Sender) DataLost() { wakeup.Send(s.lost) }

// restoreKey stores the known key after each DataLost, and retries while Redis fails, until ctx ends.
func (s *Sender) restoreKey(ctx context.Context) {
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.lost:
		case <-retry:
		}
		if known := s.shared.Load(); known != nil {
			if _, err := s.agree(ctx, known); err != nil {
				retry = time.After(time.Second)
			}
		}
	}
}
