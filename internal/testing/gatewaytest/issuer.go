package gatewaytest

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

// Issuer is an OpenID Connect provider whose key set a test can change. It has a key for any name.
type Issuer struct {
	URL string

	keyIDs    bool
	published atomic.Pointer[[]string]
}

// StartIssuer starts a provider without keys. If keyIDs is false, neither its keys nor its tokens have a kid.
func StartIssuer(t testing.TB, keyIDs bool) *Issuer {
	issuer := &Issuer{keyIDs: keyIDs}
	issuer.Publish()

	mux := http.NewServeMux()
	mux.HandleFunc("GET /keys", issuer.serveKeys)
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, r *http.Request) {
		address := "http://" + r.Host
		_ = json.NewEncoder(w).Encode(Claims{"issuer": address, "jwks_uri": address + "/keys"}) // the gateway reports a broken response
	})

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	issuer.URL = server.URL

	return issuer
}

// Settings returns the settings with which a gateway accepts the provider's tokens.
func (i *Issuer) Settings() []string {
	return []string{"HERALD_OIDC_ISSUER=" + i.URL, "HERALD_JWT_AUDIENCE=herald"}
}

// Publish replaces the key set with the named keys.
func (i *Issuer) Publish(names ...string) { i.published.Store(&names) }

// Token signs claims with the named key. It adds iss, aud and exp unless the claims have them.
func (i *Issuer) Token(name string, claims Claims) string {
	all := Claims{"iss": i.URL, "aud": "herald", "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(all, claims)

	header := Claims{"alg": "EdDSA"}
	if i.keyIDs {
		header["kid"] = name
	}

	text := segment(header) + "." + segment(all)

	return text + "." + base64.RawURLEncoding.EncodeToString(ed25519.Sign(i.key(name), []byte(text)))
}

func (i *Issuer) key(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(i.URL + name))

	return ed25519.NewKeyFromSeed(seed[:])
}

func (i *Issuer) serveKeys(w http.ResponseWriter, _ *http.Request) {
	keys := []Claims{}

	for _, name := range *i.published.Load() {
		public := i.key(name).Public().(ed25519.PublicKey)

		key := Claims{"kty": "OKP", "crv": "Ed25519", "x": base64.RawURLEncoding.EncodeToString(public)}
		if i.keyIDs {
			key["kid"] = name
		}

		keys = append(keys, key)
	}

	_ = json.NewEncoder(w).Encode(Claims{"keys": keys}) // the gateway reports a broken response
}
