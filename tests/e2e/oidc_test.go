package e2e

import (
	"crypto/ed25519"
	"encoding/base64"
	"net/http"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

// publishes serves an OpenID Connect configuration and a key set below /name, and
// returns the issuer.
func (b *backend) publishes(name string, keys ...string) (issuer string) {
	issuer = b.URL + "/" + name
	b.says("/"+name+"/.well-known/openid-configuration", body(`{"issuer":"`+issuer+`","jwks_uri":"`+issuer+`/keys"}`))
	b.says("/"+name+"/keys", keySet(keys...))
	return issuer
}

// signs returns the header line with a token of these claims, which expires in an hour.
func (i *issuer) signs(kid string, claims gatewaytest.Claims) string {
	header := gatewaytest.Claims{"alg": "EdDSA", "typ": "at+jwt", "kid": kid}
	claims["exp"] = time.Now().Add(time.Hour).Unix()
	unsigned := gatewaytest.SignToken(header, claims, "")
	text := unsigned[:strings.LastIndexByte(unsigned, '.')]
	return "Authorization: Bearer " + text + "." + base64.RawURLEncoding.EncodeToString(ed25519.Sign(i.keys[kid], []byte(text)))
}

func TestAnIssuerAloneConfiguresItsKeys(t *testing.T) {
	t.Parallel()
	app, keys := startBackend(t), newIssuer()
	// Both have a key with the id "k".
	ours := app.publishes("ours", keys.jwk("k", `,"use":"sig"`), keys.jwk("ours", ""))
	other := newIssuer()
	theirs := app.publishes("theirs", other.jwk("k", ""), other.jwk("theirs", ""))
	r := []string{"HERALD_OIDC_ISSUER=" + ours + "/," + theirs, "HERALD_JWT_KEYS=", "HERALD_JWT_AUDIENCE=*"}
	a, b, _ := twoNodes(t, r...)
	type claims = gatewaytest.Claims
	for _, g := range []*gatewaytest.Gateway{a, b} {
		for name, header := range map[string]string{
			"our token":   keys.signs("k", claims{"sub": "alice", "iss": ours}),
			"their token": other.signs("k", claims{"sub": "alice", "iss": theirs}),
			"by number":   other.signs("theirs", claims{"sub": 42, "iss": theirs}),
		} {
			if got := g.Do("GET", "/inbox", "", header); got.Status != 200 {
				t.Errorf("%s: %d %s", name, got.Status, got.Body)
			}
			s, _ := connect(t, g, dialOptions{header: []string{header}})
			s.alive(t)
		}
		for name, header := range map[string]string{
			"signed by them for us":                other.signs("k", claims{"sub": "alice", "iss": ours}),
			"signed by us for them":                keys.signs("k", claims{"sub": "alice", "iss": theirs}),
			"signed by a key of theirs for us":     other.signs("theirs", claims{"sub": "alice", "iss": ours}),
			"without issuer":                       keys.signs("k", claims{"sub": "alice"}),
			"of another issuer":                    keys.signs("k", claims{"sub": "alice", "iss": app.URL + "/others"}),
			"of our issuer, with a trailing slash": keys.signs("k", claims{"sub": "alice", "iss": ours + "/"}),
		} {
			checkProblem(t, g.Do("GET", "/inbox", "", header), http.StatusUnauthorized)
			if t.Failed() {
				t.Fatalf("%s", name)
			}
		}
	}
	if n := app.times("/ours/.well-known/openid-configuration"); n > 2 {
		t.Errorf("two nodes fetched the configuration %d times", n)
	}
}

// An issuer that cannot be reached at the start is asked again, and causes 503, not 401.
func TestAnIssuerThatIsAwayAtTheStart(t *testing.T) {
	t.Parallel()
	app, keys := startBackend(t), newIssuer()
	key := keys.jwk("k", "")
	issuer := app.URL + "/ours"
	g, _ := node(t, "HERALD_OIDC_ISSUER="+issuer, "HERALD_JWT_AUDIENCE=*")
	header := keys.signs("k", gatewaytest.Claims{"sub": "alice", "iss": issuer})
	checkProblem(t, g.Do("GET", "/inbox", "", header), http.StatusServiceUnavailable)
	checkProblem(t, g.Do("GET", "/inbox", "", keys.signs("k", gatewaytest.Claims{"sub": "alice", "iss": issuer + "2"})), http.StatusUnauthorized)
	if a := g.Do("GET", "/inbox", "", bearer("alice")); a.Status != 200 {
		t.Errorf("a configured key, meanwhile: %d", a.Status)
	}
	for name, configuration := range map[string]func(http.ResponseWriter){
		"another issuer's configuration": body(`{"issuer":"` + app.URL + `/theirs","jwks_uri":"` + issuer + `/keys"}`),
		"keys over plain HTTP":           body(`{"issuer":"` + issuer + `","jwks_uri":"http://192.0.2.1/keys"}`),
		"a redirect": func(w http.ResponseWriter) {
			w.Header().Set("Location", app.URL+"/moved")
			w.WriteHeader(http.StatusFound)
		},
	} {
		app.says("/moved", body(`{"issuer":"`+issuer+`","jwks_uri":"`+issuer+`/keys"}`))
		app.says("/ours/keys", keySet(key))
		app.says("/ours/.well-known/openid-configuration", configuration)
		before := app.times("/ours/.well-known/openid-configuration")
		eventually(t, name+" is fetched", func() bool {
			checkProblem(t, g.Do("GET", "/inbox", "", header), http.StatusServiceUnavailable)
			return app.times("/ours/.well-known/openid-configuration") > before
		})
	}
	if app.times("/moved") > 0 {
		t.Error("it followed a redirect")
	}
	app.publishes("ours", key)
	eventually(t, "the key is accepted", func() bool { return g.Do("GET", "/inbox", "", header).Status == 200 })
}
