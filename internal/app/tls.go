package app

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"herald/internal/app/config"
	"herald/internal/base/input"
	"herald/internal/server/api"
	"herald/internal/server/api/module"
)

// tlsSettings make the gateway speak TLS itself.
type tlsSettings struct {
	TLSCert string `name:"tls-cert" placeholder:"PATH" help:"Names a PEM file with the gateway's certificate chain. Setting it turns on TLS, except on Unix sockets. The gateway reloads the file when it changes."`
	TLSKey  string `name:"tls-key" placeholder:"PATH" help:"Names a PEM file with the private key for HERALD_TLS_CERT. The gateway reloads the file when it changes."`

	certificate *tls.Certificate // nil without HERALD_TLS_CERT
}

// Checks implements Checker.
func (*tlsSettings) Checks(c *Config) []config.Check {
	return []config.Check{
		config.That("HERALD_TLS_CERT", func() (err error) { c.certificate, err = c.loadCertificate(input.ReadFile); return }),
	}
}

// Module implements Feature.
func (s *tlsSettings) Module(g *Gateway) (module.Module, error) {
	g.useCertificate(s.certificate)
	m := api.Certificate(g.certificate.expires)
	m.Reloads = []module.Reload{{
		Setting: "HERALD_TLS_CERT", OtherFiles: config.Readable(s.TLSCert) && config.Readable(s.TLSKey),
		Parse: func(_ []string, read module.ReadFile) (func(), error) {
			pair, err := s.loadCertificate(read)
			return func() { g.useCertificate(pair) }, err
		},
	}}
	return m, nil
}

// useCertificate replaces the certificate of new connections.
func (g *Gateway) useCertificate(pair *tls.Certificate) {
	g.certificate.Store(pair)
	if end := g.certificate.expires(); !end.IsZero() && time.Now().After(end) {
		g.log.Warn("the certificate of HERALD_TLS_CERT has expired", "expired", end)
	}
}

// loadCertificate reads both files. It returns nil if there are none.
func (s tlsSettings) loadCertificate(read module.ReadFile) (*tls.Certificate, error) {
	switch {
	case s.TLSCert+s.TLSKey == "":
		return nil, nil
	case s.TLSCert == "" || s.TLSKey == "":
		return nil, errors.New("set both HERALD_TLS_CERT and HERALD_TLS_KEY, or neither")
	}
	return readKeyPair(read, s.TLSCert, s.TLSKey, "HERALD_TLS_KEY")
}

// readKeyPair reads a certificate and its private key. Its error names the file.
func readKeyPair(read module.ReadFile, certFile, keyFile, keySetting string) (*tls.Certificate, error) {
	cert, err := readPEM(read, certFile)
	if err != nil {
		return nil, err
	}
	key, err := readPEM(read, keyFile)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keySetting, err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", certFile, keyFile, err)
	}
	return &pair, nil
}

// readPEM returns the blocks of a file as encoding/pem reads them.
func readPEM(read module.ReadFile, path string) ([]byte, error) {
	if strings.Contains(path, "-----BEGIN ") { // the error of read would repeat it
		return nil, errors.New("must be the path of a PEM file, not its content")
	}
	b, err := read(path)
	if err != nil {
		return nil, err
	}
	if b, err = input.PEM(b); err != nil {
		return nil, fmt.Errorf("%s has no certificate in PEM, and no usable key: %w", path, err)
	}
	return b, nil
}

// certificate holds the certificate for new connections. Open ones keep theirs.
type certificate struct {
	atomic.Pointer[tls.Certificate]
}

// config returns nil if there is no certificate.
func (c *certificate) config() *tls.Config {
	if c.Load() == nil {
		return nil
	}
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.Load(), nil },
	}
}

// expires returns when the certificate expires; the zero time if there is none.
func (c *certificate) expires() (at time.Time) {
	if pair := c.Load(); pair != nil {
		at = pair.Leaf.NotAfter
	}
	return at
}
