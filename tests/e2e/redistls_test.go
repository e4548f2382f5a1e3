package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/faultproxy"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// authority is a private certificate authority with its files.
type authority struct {
	t    testing.TB
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t testing.TB) *authority {
	a := &authority{t: t, dir: t.TempDir()}
	a.cert, a.key = a.issue("ca", &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return a
}

// issue writes name.pem and name.key.
func (a *authority) issue(name string, c *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.t.Fatal(err)
	}
	c.SerialNumber, c.Subject = big.NewInt(time.Now().UnixNano()), pkix.Name{CommonName: name}
	c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, &key.PublicKey, signer)
	if err != nil {
		a.t.Fatal(err)
	}
	private, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		a.t.Fatal(err)
	}
	for file, block := range map[string]*pem.Block{".pem": {Type: "CERTIFICATE", Bytes: der}, ".key": {Type: "EC PRIVATE KEY", Bytes: private}} {
		if err := os.WriteFile(a.file(name+file), pem.EncodeToMemory(block), 0o600); err != nil {
			a.t.Fatal(err)
		}
	}
	issued, err := x509.ParseCertificate(der)
	if err != nil {
		a.t.Fatal(err)
	}
	return issued, key
}

func (a *authority) file(name string) string { return filepath.Join(a.dir, name) }

// TestTLSToADistantRedis: with a private authority, a client certificate, and a round trip of
// 100 ms, of which a new connection needs several.
func TestTLSToADistantRedis(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	a.issue("server", &x509.Certificate{DNSNames: []string{"redis.internal"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	a.issue("client", &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	port := redistest.FreePort(t)
	r := redistest.StartAlone(t, "--tls-port", strconv.Itoa(port), "--tls-ca-cert-file", a.file("ca.pem"),
		"--tls-cert-file", a.file("server.pem"), "--tls-key-file", a.file("server.key"))
	if err := r.Client().ConfigSet(t.Context(), "requirepass", "p@ss/word").Err(); err != nil {
		t.Fatal(err)
	}
	far := faultproxy.Start(t, "127.0.0.1:"+strconv.Itoa(port))
	far.Delay(50*time.Millisecond, 50*time.Millisecond)
	settings := append(gatewaytest.Settings("rediss://"+far.Addr, quickToGiveUp), "REDIS_PASSWORD=p@ss/word",
		"HERALD_REDIS_CA="+a.file("ca.pem"), "HERALD_REDIS_CERT="+a.file("client.pem"), "HERALD_REDIS_KEY="+a.file("client.key"))
	g := gatewaytest.Launch(t, gatewaytest.Build(t), settings...)
	eventually(t, "a certificate for another name is refused", func() bool { return strings.Contains(g.Log(), "x509:") })
	if g.Ready() == http.StatusOK {
		t.Error("ready without Redis")
	}
	g = gatewaytest.Start(t, append(settings, "HERALD_REDIS_SERVER_NAME=redis.internal")...)
	inARow := 0
	eventually(t, "ten requests in a row are answered", func() bool {
		a, err := g.Try("GET", "/inbox", "", bearer("alice"))
		if inARow++; err != nil || a.Status != http.StatusOK {
			inARow = 0
		}
		return inARow == 10
	})
	s := connectAs(t, g, "alice")
	g.Publish("alice", "1")
	s.expect(t, "notification")
}
