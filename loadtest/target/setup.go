//go:build linux

package target

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Setup describes the gateways and the Redis to start. The zero value is one gateway on one Redis
// server.
type Setup struct {
	Nodes      int      // gateways that share sockets and publishers evenly
	Shards     int      // primaries of a Redis Cluster; 0: no cluster
	Replica    bool     // the one Redis server has a replica
	Embedded   bool     // the gateway's embedded Redis
	Data       bool     // one gateway with --data, for Server.Disk
	TLS        bool     // the gateways terminate TLS themselves
	Token      bool     // publishers send a JWT instead of the API key
	RequestLog bool     // the gateways log each request to a file
	Callgrind  bool     // each redis-server runs under callgrind, for Server.CountSteps
	Mail       bool     // the gateways send e-mail, to a server in this process that discards it
	Login      bool     // sockets log in with an app in this process, which the gateways ask every second
	Relay      bool     // the gateways reach Redis through Server.Relay
	Streams    bool     // visitors stand for users and appends for notifications; socket.io uses its Redis streams adapter
	Flags      []string // are added to the gateways' flags, and override them
	RedisFlags []string // are added to those of each redis-server
}

// Start starts the Redis and the gateways. The result lists the processes of all, and closes all.
func (u Setup) Start(ctx context.Context, b *Builder) (*Server, error) {
	all, err := u.group(ctx, b)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		s.Dialect.(*herald).streams = u.Streams
	}
	all[0].Share(all)
	return all[0], nil
}

// WithoutCluster starts the gateways of s once more, on one Redis server. Closing s closes them.
func (s *Server) WithoutCluster(ctx context.Context) (*Server, error) {
	setup := s.setup
	setup.Shards = 0

	var b Builder
	b.Use(s.program)

	single, err := setup.Start(ctx, &b)
	if err != nil {
		return nil, err
	}

	s.stop = append(s.stop, single.Close)

	return single, nil
}

// Share spreads the sockets and publishers of s evenly over these gateways, of which s is the first.
func (s *Server) Share(all []*Server) {
	s.others = all[1:]
	for _, node := range all {
		s.Nodes = append(s.Nodes, node.Addr)
	}
}

func (u Setup) group(ctx context.Context, b *Builder) (all []*Server, err error) {
	program, err := b.Build(ctx)
	if err != nil {
		return nil, err
	}
	first := &Server{Dialect: &herald{key: apiKey, tls: u.TLS}, Name: Herald.Title(), setup: u, program: program}
	defer func() {
		if err != nil {
			first.Close()
		}
	}()
	flags, err := u.prepare(ctx, first)
	if err != nil {
		return nil, err
	}
	if err := first.startNode(ctx, program, flags); err != nil {
		return nil, err
	}
	for all = []*Server{first}; len(all) < u.Nodes; {
		node, err := first.another(ctx, b, flags)
		if err != nil {
			return nil, err
		}
		first.Processes.Server = append(first.Processes.Server, node.Processes.Server...)
		all = append(all, node)
	}
	return all, nil
}

// jwtSecret signs the publishers' token.
const jwtSecret = "loadtest-0123456789abcdef0123456789abcdef"

// publisherToken returns a JWT with all scopes, which is valid for a day. It has iat, so it is checked for a logout.
func publisherToken() string {
	encode := base64.RawURLEncoding.EncodeToString
	now := time.Now()
	claims := fmt.Appendf(nil, `{"sub":"loadtest","scope":"publish sessions presence","iat":%d,"exp":%d}`, now.Unix(), now.Add(24*time.Hour).Unix())
	signed := encode([]byte(`{"alg":"HS256","kid":"loadtest","typ":"JWT"}`)) + "." + encode(claims)
	mac := hmac.New(sha256.New, []byte(jwtSecret))
	mac.Write([]byte(signed))
	return signed + "." + encode(mac.Sum(nil))
}

// prepare starts the Redis of s, creates the files that the gateways need, and returns their flags.
func (u Setup) prepare(ctx context.Context, s *Server) (flags []string, err error) {
	dir, err := s.tempDir()
	if err != nil {
		return nil, err
	}
	if u.TLS {
		cert, key := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
		if s.TLS, err = selfSigned(cert, key); err != nil {
			return nil, err
		}
		flags = append(flags, "--tls-cert="+cert, "--tls-key="+key)
	}
	if u.Token {
		s.Dialect.(*herald).key = publisherToken()
		flags = append(flags, "--jwt-keys=loadtest=HS256:"+jwtSecret, "--jwt-backends=loadtest")
	}
	if u.RequestLog {
		s.log = filepath.Join(dir, "gateway.log")
		flags = append(flags, "--log-requests", "--log-level=info", "--log-format=json")
	}
	if u.Mail {
		mailFlags, err := s.startMailServer()
		if err != nil {
			return nil, err
		}
		flags = append(flags, mailFlags...)
	}
	if u.Login {
		loginFlags, err := s.startLoginRoute()
		if err != nil {
			return nil, err
		}
		flags = append(flags, loginFlags...)
	}
	if u.Relay {
		s.Relay = &Relay{addrs: map[string]string{}}
	}
	if u.Callgrind {
		s.profiled = map[string]string{}
	}
	switch {
	case u.Data:
		err = s.prepareDisk(ctx, dir)
	case u.Shards > 0:
		err = s.startCluster(ctx, u.Shards, u.RedisFlags)
	case u.Replica:
		err = s.startReplicated(ctx, u.RedisFlags)
	case !u.Embedded:
		err = s.startRedis(ctx, u.RedisFlags...)
	}
	return slices.Concat(flags, u.Flags), err
}

// LoggedPublishes counts the publishes in the request log; ok is false without Setup.RequestLog.
func (s *Server) LoggedPublishes() (n int64, ok bool) {
	text, err := os.ReadFile(s.log)
	return int64(bytes.Count(text, []byte(`"/notify"`))), err == nil
}

// selfSigned writes a certificate for 127.0.0.1 and its key, and returns the configuration of a
// client that trusts it.
func selfSigned(certFile, keyFile string) (*tls.Config, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	cert, roots := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), x509.NewCertPool()
	roots.AppendCertsFromPEM(cert)
	return &tls.Config{RootCAs: roots, ServerName: "127.0.0.1", CurvePreferences: []tls.CurveID{tls.X25519}}, errors.Join(
		os.WriteFile(certFile, cert, 0o600),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600),
	)
}
