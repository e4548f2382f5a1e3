package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/app"
)

const secret = "0123456789abcdef0123456789abcdef"

// read parses a command line and NAME=value variables as the program does.
func read(t *testing.T, args []string, env ...string) (*cli, *app.Config) {
	t.Helper()
	c := new(cli)
	cfg := app.NewConfig(c.program())
	if err := cfg.Read(args, env); err != nil {
		t.Fatal(err)
	}
	return c, cfg
}

func tempFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func publicKeyEntry(t *testing.T) string {
	t.Helper()
	der, err := x509.MarshalPKIXPublicKey(ed25519.NewKeyFromSeed([]byte(secret)).Public())
	if err != nil {
		t.Fatal(err)
	}
	return "ed=EdDSA:@" + tempFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})))
}

func TestTokenSuitsItsSettings(t *testing.T) {
	key := "HERALD_JWT_KEYS=k1=HS256:" + secret
	for name, c := range map[string]struct {
		env             []string
		kid, alg, claim string
	}{
		"plain":          {[]string{key}, "k1", "HS256", "sub"},
		"first HMAC key": {[]string{"HERALD_JWT_KEYS=" + publicKeyEntry(t) + ", a==HS512:" + secret + ",b=HS256:x" + secret}, "a=", "HS512", "sub"},
		"file of keys":   {[]string{"HERALD_JWT_KEYS_FILE=" + tempFile(t, "\ufeffk2=HS384:"+secret+"\r\n")}, "k2", "HS384", "sub"},
		"file of secret": {[]string{"HERALD_JWT_KEYS=k3=HS256:@" + tempFile(t, secret+"\r\n")}, "k3", "HS256", "sub"},
		"claims": {[]string{key, "HERALD_JWT_ISSUER=a, b", "HERALD_JWT_AUDIENCE=c,d", "HERALD_JWT_USER_CLAIM=data.user.id",
			"HERALD_JWT_REQUIRE=iss=b,aud=e,data.admin=true,role=x,role=y"}, "k1", "HS256", "data.user.id"},
		"other settings": {[]string{key, "HERALD_PING=25", "HERALD_URL=x", "HERALD_API_KEYS_FILE=/missing", "REDIS_URL=x", "HERALD_LISTEN=:$PORT"}, "k1", "HS256", "sub"},
	} {
		t.Run(name, func(t *testing.T) {
			commands, cfg := read(t, []string{"token", "'ana ", "--ttl", "2d"}, c.env...)
			now := time.Now().Truncate(time.Second)
			text, err := commands.Token.issue(cfg, now)
			if err != nil {
				t.Fatal(err)
			}
			claims := jwt.MapClaims{}
			token, err := jwt.ParseWithClaims(text, claims, func(*jwt.Token) (any, error) { return []byte(secret), nil })
			if err != nil {
				t.Fatal(err)
			}
			if token.Header["kid"] != c.kid || token.Header["alg"] != c.alg || claims[c.claim] != "'ana " || claims["exp"] != float64(now.Unix()+2*86400) {
				t.Errorf("%v %v", token.Header, claims)
			}
		})
	}
}

func TestTokenErrors(t *testing.T) {
	key := "HERALD_JWT_KEYS=k1=HS256:" + secret
	for _, c := range []struct {
		args string
		env  []string
		want string
	}{
		{"ana", nil, "HERALD_JWT_KEYS: there is no HMAC key"},
		{"ana", []string{"HERALD_JWT_KEYS=" + publicKeyEntry(t)}, "there is no HMAC key"},
		{"ana", []string{"HERALD_JWT_KEYS=k1=HS256:short"}, "at least 32 bytes"},
		{"ana", []string{key, "HERALD_JWT_REQUIRE=sub=ben"}, "would reject"},
		{"ana --ttl=0s", []string{key}, "from 1s to 366d"},
		{"ana --ttl=367d", []string{key}, "from 1s to 366d"},
		{"a\x1bna", []string{key}, "the user id must be"},
	} {
		commands, cfg := read(t, strings.Fields("token "+c.args), c.env...)
		if _, err := commands.Token.issue(cfg, time.Now()); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q %q: %v, want %q", c.args, c.env, err, c.want)
		}
	}
}
