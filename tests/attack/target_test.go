package attack

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/openapi"
	"herald/internal/testing/redistest"
)

// target is a gateway, and what its users and backends have.
type target struct {
	*gatewaytest.Gateway
	alice, bob   gatewaytest.Session
	rsaPEM       string // the public key "rsa" for tokens, which is no secret
	ecPEM        string // the same of "ec"
	own          string // the header line Origin of the gateway's own pages
	publish, see string // header lines with API keys for publishing only, and for presence only
	jwtKeys      string // path of HERALD_JWT_KEYS_FILE
	redis        *redistest.Server
}

// proxy is the only address whose X-Forwarded headers count.
const proxy = "127.0.0.9"

// newTarget starts a Redis and a gateway. Its limits are those of production, but per hour.
func newTarget(t *testing.T, settings ...string) *target {
	t.Helper()
	g := &target{
		publish: "Authorization: Bearer 0123456789abcdef-publish",
		see:     "Authorization: Bearer 0123456789abcdef-presence",
	}
	rsaKey, err := newRSAKey()
	if err != nil {
		t.Fatal(err)
	}
	ecKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	rsaFile, ecFile := filepath.Join(t.TempDir(), "rsa.pem"), filepath.Join(t.TempDir(), "ec.pem")
	g.rsaPEM, g.ecPEM = writePublic(t, rsaFile, &rsaKey.PublicKey), writePublic(t, ecFile, &ecKey.PublicKey)
	g.jwtKeys, g.redis = filepath.Join(t.TempDir(), "jwt-keys"), redistest.Start(t)
	writeFile(t, g.jwtKeys, stolenKey+"k1=HS256:"+gatewaytest.JWTSecret+"\nk2=HS512:"+secondSecret+"\nrsa=RS256:@"+rsaFile+"\nec=ES256:@"+ecFile)
	g.Gateway = gatewaytest.Start(t, gatewaytest.Settings(g.redis.URL(), append([]string{
		"HERALD_REDIS_TIMEOUT=10s", // the machine may be busy
		"HERALD_LOG_LEVEL=debug",   // whatever it may log
		"HERALD_CONNECT_LIMIT=60/1h", "HERALD_USER_CONNECT_LIMIT=60/1h", "HERALD_TRUSTED_PROXIES=" + proxy,
		"HERALD_JWT_BACKENDS=svc,robbed", "HERALD_LIVE_PUBLIC=lot:*,status",
		"HERALD_API_KEYS=backend:" + gatewaytest.Key + ",publisher:0123456789abcdef-publish:publish,viewer:0123456789abcdef-presence:presence",
		"HERALD_JWT_KEYS=", "HERALD_JWT_KEYS_FILE=" + g.jwtKeys,
	}, settings...)...)...)
	g.alice, g.bob, g.own = g.CreateSession("alice"), g.CreateSession("bob"), g.Origin()
	return g
}

// newRSAKey returns one key for all targets, because generating it is slow.
var newRSAKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

const secondSecret = "abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789"

func writePublic(t *testing.T, file string, key any) string {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return writePEM(t, file, "PUBLIC KEY", der)
}

func writePEM(t *testing.T, file, typ string, der []byte) string {
	t.Helper()
	text := string(pem.EncodeToMemory(&pem.Block{Type: typ, Bytes: der}))
	writeFile(t, file, text)
	return text
}

// writeFile replaces a file atomically, because the gateway may read it at any time.
func writeFile(t *testing.T, file, text string) {
	t.Helper()
	if err := errors.Join(os.WriteFile(file+".new", []byte(text), 0o600), os.Rename(file+".new", file)); err != nil {
		t.Fatal(err)
	}
}

// secrets must never be in a log or an answer.
func (g *target) secrets() []string {
	return []string{gatewaytest.Key, gatewaytest.JWTSecret, secondSecret, g.alice.SessionID, g.bob.SessionID}
}

// bearer returns the header line with a user's token.
func bearer(userID string) string { return "Authorization: Bearer " + gatewaytest.UserToken(userID) }

// head returns a request without its body. It has Host and Connection: close unless header names
// them.
func (g *target) head(method, path string, header ...string) string {
	lines := withDefaults(header, "Host: "+g.Addr(), "Connection: close")
	return method + " " + path + " HTTP/1.1\r\n" + strings.Join(lines, "\r\n") + "\r\n\r\n"
}

// withDefaults appends the lines whose names header does not have.
func withDefaults(header []string, defaults ...string) []string {
	all := slices.Clone(header)
	for _, line := range defaults {
		name, _, _ := strings.Cut(line, ":")
		if !slices.ContainsFunc(header, func(h string) bool { return strings.HasPrefix(strings.ToLower(h), strings.ToLower(name)) }) {
			all = append(all, line)
		}
	}
	return all
}

func (g *target) get(path string, header ...string) string { return g.head("GET", path, header...) }

// send returns a request with a JSON body.
func (g *target) send(method, path, body string, header ...string) string {
	return g.head(method, path, withDefaults(header, "Content-Type: application/json", fmt.Sprintf("Content-Length: %d", len(body)))...) + body
}

// notify returns a publish request of a backend.
func (g *target) notify(body string, header ...string) string {
	return g.send("POST", "/notify", body, withDefaults(header, gatewaytest.BearerKey)...)
}

// upgrade returns a WebSocket handshake.
func (g *target) upgrade(path string, header ...string) string {
	return g.get(path, withDefaults(header, "Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: "+nonce)...)
}

const nonce = "MDEyMzQ1Njc4OWFiY2RlZg=="

// documented returns docs/openapi.yaml, which every answer must fit.
var documented = sync.OnceValue(func() *openapi.Document {
	d, err := openapi.Load("../../docs/openapi.yaml")
	if err != nil {
		panic(err)
	}
	return d
})
