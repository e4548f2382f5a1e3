package auth

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/base/input"
)

const (
	minHMACSecret = 32 // bytes; golang-jwt accepts an empty one
	minRSABits    = 2048
	maxKeyIDBytes = 128
)

// jwtMethods is the allow-list of algorithms. A token cannot name another. The first
// one that suits a published key is used if the key names none.
var jwtMethods = []jwt.SigningMethod{
	jwt.SigningMethodHS256, jwt.SigningMethodHS384, jwt.SigningMethodHS512,
	jwt.SigningMethodRS256, jwt.SigningMethodRS384, jwt.SigningMethodRS512,
	jwt.SigningMethodPS256, jwt.SigningMethodPS384, jwt.SigningMethodPS512,
	jwt.SigningMethodES256, jwt.SigningMethodES384, jwt.SigningMethodES512,
	jwt.SigningMethodEdDSA,
}

// methodOf returns the allowed method of that name, or nil.
func methodOf(alg string) jwt.SigningMethod {
	for _, m := range jwtMethods {
		if m.Alg() == alg {
			return m
		}
	}
	return nil
}

// algorithms returns the names of all allowed algorithms.
func algorithms() []string {
	names := make([]string, len(jwtMethods))
	for i, m := range jwtMethods {
		names[i] = m.Alg()
	}
	return names
}

func symmetric(method jwt.SigningMethod) bool {
	_, hmac := method.(*jwt.SigningMethodHMAC)
	return hmac
}

// JWTKeys are keys that JWTs may be signed with. The zero value holds none and so
// accepts no token. It never changes once parsed.
type JWTKeys struct {
	byID map[string]jwtKey
	list []jwtKey // all of them, newest first
}

// jwtKey is bound to one algorithm, or to those for RSA, so a token cannot choose how its key is
// used (a public RSA key as an HMAC secret). The key itself is only in the closure,
// so that printing a jwtKey cannot show it.
type jwtKey struct {
	id, alg  string
	material func() jwt.VerificationKey
	hash     KeyHash
	anyRSA   bool // a provider has published this RSA key without an algorithm
}

// forAlgorithm returns the key as it verifies a token's algorithm. ok is false if it may not be used for that.
func (k jwtKey) forAlgorithm(alg string) (_ jwtKey, ok bool) {
	if k.anyRSA && (strings.HasPrefix(alg, "RS") || strings.HasPrefix(alg, "PS")) {
		k.alg = alg
	}

	return k, k.alg == alg
}

// secretForms is an HMAC secret from a file with a byte order mark, or with space around it: as text,
// and as bytes. The issuer may have read the file either way.
type secretForms [2][]byte

// appendForms appends the key in each form that verifies tokens.
func (k jwtKey) appendForms(keys []jwt.VerificationKey) []jwt.VerificationKey {
	if both, ok := k.material().(secretForms); ok {
		return append(keys, both[0], both[1])
	}
	return append(keys, k.material())
}

// same reports whether both are the same key for the same algorithm.
func (k jwtKey) same(other jwtKey) bool {
	return k.alg == other.alg && reflect.DeepEqual(k.material(), other.material())
}

// has reports whether a key is among these. k may be nil.
func (k *JWTKeys) has(hash KeyHash) bool {
	return k != nil && slices.ContainsFunc(k.list, func(key jwtKey) bool { return key.hash == hash })
}

// add adds a key with a new id, or without one.
func (k *JWTKeys) add(key jwtKey) {
	if k.byID == nil {
		k.byID = map[string]jwtKey{}
	}
	if key.id != "" {
		k.byID[key.id] = key
	}
	k.list = append(k.list, key)
}

// ParseJWTKeys parses entries of the form kid=ALG:secret or kid=ALG:@file.pem. It ignores space
// around an entry. ALG is HS256, HS384, HS512, RS256, RS384, RS512, PS256, PS384, PS512 (RSA of
// 2048 bits or more), ES256 (P-256), ES384 (P-384), ES512 (P-521) or EdDSA (Ed25519). Several
// keys at once are for rotation, the newest first, and no two share a key id.
//
// An HMAC secret has at least 32 bytes, literally as given. From a file it is the file's bytes
// without one newline at their end, and also its text without a byte order mark and surrounding
// space. PEM is refused there, because public keys are no secret. The others are one PEM block, a
// public key or a certificate, from a file or in place of the secret. The block may be indented, or
// have \n for line breaks. Only the key of a certificate counts, not its dates and issuer.
//
// readFile is like os.ReadFile. Errors name the key id or the position and repeat nothing that may be
// a secret.
func ParseJWTKeys(entries []string, readFile func(name string) ([]byte, error)) (*JWTKeys, error) {
	k := &JWTKeys{}
	for i, entry := range entries {
		id, alg, source, err := splitJWTKey(strings.TrimSpace(entry))
		if err != nil {
			return nil, fmt.Errorf("JWT key %d: %w", i+1, err)
		}
		if _, taken := k.byID[id]; taken {
			return nil, fmt.Errorf("JWT key %q: its key id is used twice", id)
		}
		key, err := newJWTKey(id, alg, source, readFile)
		if err != nil {
			return nil, fmt.Errorf("JWT key %q: %w", id, err)
		}
		k.add(key)
	}
	return k, nil
}

// Len returns the number of keys.
func (k *JWTKeys) Len() int { return len(k.list) }

// splitJWTKey splits an entry at the last equals sign in front of an algorithm, because key
// ids may end with some (Cognito's do). Otherwise it splits at the first: behind it may be a
// secret, and the id is printed.
func splitJWTKey(entry string) (id, alg, source string, err error) {
	head, source, ok := strings.Cut(entry, ":")
	at := strings.LastIndexByte(head, '=')
	if methodOf(head[at+1:]) == nil {
		at = strings.IndexByte(head, '=')
	}
	if !ok || at < 0 {
		return "", "", "", errors.New("must have the form kid=ALG:secret or kid=ALG:@file.pem")
	}
	id, alg = head[:at], head[at+1:]
	if len(id) == 0 || len(id) > maxKeyIDBytes || !only(id, isKeyIDChar) {
		return "", "", "", fmt.Errorf("its key id must be 1 to %d characters of A-Z a-z 0-9 . _ ~ + / @ - =", maxKeyIDBytes)
	}
	return id, alg, source, nil
}

// isKeyIDChar leaves out the colon, so that a key without id ("HS256:c2Vj…=")
// is not taken for an id, and printed.
func isKeyIDChar(c byte) bool {
	return isAlphanumeric(c) || strings.IndexByte("._~+/@-=", c) >= 0
}

func newJWTKey(id, alg, source string, readFile func(string) ([]byte, error)) (jwtKey, error) {
	method := methodOf(alg)
	if method == nil {
		return jwtKey{}, errors.New("its algorithm must be HS256, RS256, PS256, ES256, one of these with 384 or 512, or EdDSA")
	}
	material, err := readKey(method, source, readFile)
	if err != nil {
		return jwtKey{}, err
	}
	return verifyingKey(id, method, material), nil
}

func verifyingKey(id string, method jwt.SigningMethod, material jwt.VerificationKey) jwtKey {
	return jwtKey{id: id, alg: method.Alg(), material: func() jwt.VerificationKey { return material }, hash: hashOfKey(id)}
}

func readKey(method jwt.SigningMethod, source string, readFile func(string) ([]byte, error)) (any, error) {
	name, inFile := strings.CutPrefix(source, "@")
	switch {
	case !inFile && symmetric(method):
		return hmacSecret([]byte(source))
	case !inFile && strings.Contains(source, pemBegin):
		return keyFor(method, []byte(source))
	case !inFile:
		return nil, fmt.Errorf("%s needs a public key from a file: %s:@file.pem", method.Alg(), method.Alg())
	}
	if strings.ContainsFunc(name, unicode.IsControl) {
		return nil, errors.New("the name of its file has a control character")
	}
	data, err := readFile(name)
	if err != nil {
		return nil, fmt.Errorf("read its file: %w", err)
	}
	if symmetric(method) {
		return hmacFile(data)
	}
	return keyFor(method, data)
}

func keyFor(method jwt.SigningMethod, data []byte) (any, error) {
	public, err := publicKey(data)
	if err != nil {
		return nil, err
	}
	return suited(method, public)
}

const pemBegin = "-----BEGIN "

func hmacFile(data []byte) (any, error) {
	raw, text := withoutNewline(data), bytes.TrimSpace(input.Text(data))
	secret, err := hmacSecret(raw)
	if err != nil || len(text) < minHMACSecret || bytes.Equal(text, raw) {
		return secret, err
	}
	return secretForms{text, raw}, nil
}

func hmacSecret(secret []byte) (any, error) {
	if bytes.Contains(input.Text(secret), []byte(pemBegin)) {
		return nil, errors.New("its file contains PEM; an HMAC secret must be random bytes")
	}
	if len(secret) < minHMACSecret {
		return nil, fmt.Errorf("its HMAC secret must have at least %d bytes", minHMACSecret)
	}
	return secret, nil
}

func withoutNewline(data []byte) []byte {
	s := strings.TrimSuffix(string(data), "\n")
	return []byte(strings.TrimSuffix(s, "\r"))
}

// publicKey reads the one public key or certificate of a PEM file. A private
// key is refused even though its public half would do: it has no business here.
func publicKey(data []byte) (crypto.PublicKey, error) {
	data, err := input.PEM(data)
	if err != nil {
		return nil, fmt.Errorf("its file must contain one PEM block, not 0: %w", err)
	}
	var blocks []*pem.Block
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if strings.Contains(block.Type, "PRIVATE KEY") {
			return nil, errors.New("its file contains a private key; give the public one")
		}
		blocks = append(blocks, block)
	}
	if len(blocks) != 1 {
		return nil, fmt.Errorf("its file must contain one PEM block, not %d", len(blocks))
	}
	key, err := parseBlock(blocks[0])
	if err != nil {
		return nil, fmt.Errorf("read its PEM block: %w", err)
	}
	return key, nil
}

func parseBlock(b *pem.Block) (crypto.PublicKey, error) {
	switch b.Type {
	case "PUBLIC KEY":
		return x509.ParsePKIXPublicKey(b.Bytes)
	case "RSA PUBLIC KEY":
		return x509.ParsePKCS1PublicKey(b.Bytes)
	case "CERTIFICATE":
		cert, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return nil, err
		}
		return cert.PublicKey, nil
	}
	return nil, errors.New("it is neither a public key nor a certificate")
}

// suited checks that the key is of the algorithm's kind and strong enough.
func suited(method jwt.SigningMethod, public crypto.PublicKey) (any, error) {
	switch key := public.(type) {
	case *rsa.PublicKey:
		switch method.(type) {
		case *jwt.SigningMethodRSA, *jwt.SigningMethodRSAPSS:
			return key, rsaProblem(key)
		}
	case *ecdsa.PublicKey:
		if m, ok := method.(*jwt.SigningMethodECDSA); ok {
			return key, ecdsaProblem(m, key)
		}
	case ed25519.PublicKey:
		if _, ok := method.(*jwt.SigningMethodEd25519); ok {
			return key, nil
		}
	}
	return nil, fmt.Errorf("its file contains no key for %s", method.Alg())
}

func rsaProblem(key *rsa.PublicKey) error {
	if key.N.BitLen() < minRSABits {
		return fmt.Errorf("its RSA key must have at least %d bits", minRSABits)
	}
	return nil
}

// ecdsaProblem checks the curve (RFC 7518, 3.4): golang-jwt looks only at the length
// of the signature.
func ecdsaProblem(method *jwt.SigningMethodECDSA, key *ecdsa.PublicKey) error {
	if curve := fmt.Sprintf("P-%d", method.CurveBits); key.Curve.Params().Name != curve {
		return fmt.Errorf("%s needs a key on the curve %s", method.Alg(), curve)
	}
	return nil
}
