package auth

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// issuers are HTTP servers of several issuers, all behind one loopback address.
type issuers struct {
	mu        sync.Mutex
	documents map[string]string // guarded by mu; by address
	asked     []string          // guarded by mu
	server    *httptest.Server
}

func startIssuers(t *testing.T) *issuers {
	i := &issuers{documents: map[string]string{}}
	i.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		i.mu.Lock()
		defer i.mu.Unlock()
		address := "https://" + r.Host + r.URL.Path
		i.asked = append(i.asked, address)
		text, ok := i.documents[address]
		if !ok {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(i.server.Close)
	return i
}

func (i *issuers) says(address, text string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.documents[address] = text
}

// publishes serves the configuration of an issuer and its keys.
func (i *issuers) publishes(issuer, keys string) {
	base := strings.TrimSuffix(issuer, "/")
	i.says(base+"/.well-known/openid-configuration", fmt.Sprintf(`{"issuer":%q,"jwks_uri":%q,"id_token_signing_alg_values_supported":["RS256"]}`, issuer, base+"/keys"))
	i.says(base+"/keys", keys)
}

// get asks the loopback server for a document of any host.
func (i *issuers) get(ctx context.Context, address string) ([]byte, error) {
	host, path, _ := strings.Cut(strings.TrimPrefix(address, "https://"), "/")
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, i.server.URL+"/"+path, nil)
	if err != nil {
		return nil, err
	}
	req.Host = host
	resp, err := i.server.Client().Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %d", resp.StatusCode)
	}
	return io.ReadAll(resp.Body)
}

// discovered returns the keys that the issuer publishes.
func (i *issuers) discovered(issuer string) *JWKS {
	return NewJWKS(func(ctx context.Context, _ bool) ([]byte, error) { return IssuerKeys(ctx, issuer, i.get) },
		JWKSOptions{Issuer: issuer, Now: atNow})
}

func (i *issuers) atURL(address string) *JWKS {
	return NewJWKS(func(ctx context.Context, _ bool) ([]byte, error) { return i.get(ctx, address) }, JWKSOptions{Now: atNow})
}

// tokenCase is one token as an issuer writes it.
type tokenCase struct {
	Issuer   string
	Alg      string
	Header   map[string]any
	Claims   json.RawMessage
	Settings map[string]string
	User     string
}

func (c tokenCase) iss(t *testing.T) string {
	t.Helper()
	var claims struct{ Iss string }
	if err := json.Unmarshal(c.Claims, &claims); err != nil {
		t.Fatal(err)
	}
	return claims.Iss
}

var atTime = regexp.MustCompile(`"NOW([+-]\d+)?(\.\d+)?"`)

// token signs the case's token. Its dates are relative to now.
func (c tokenCase) token(t *testing.T, key any) string {
	t.Helper()
	claims := atTime.ReplaceAllStringFunc(string(c.Claims), func(s string) string {
		m := atTime.FindStringSubmatch(s)
		offset, _ := strconv.ParseInt(strings.TrimPrefix(m[1], "+"), 10, 64)
		return strconv.FormatInt(now.Unix()+offset, 10) + m[2]
	})
	header := map[string]any{"alg": c.Alg}
	for name, v := range c.Header {
		header[name] = v
	}
	text, err := json.Marshal(header)
	if err != nil {
		t.Fatal(err)
	}
	return mint(t, methodOf(c.Alg), key, string(text), claims)
}

// verifier returns a Verifier with the case's settings, and the key that signs.
func (c tokenCase) verifier(t *testing.T, servers *issuers) (*Verifier, any) {
	t.Helper()
	k := asymmetric()
	list := func(name string) []string {
		values, err := ParseList(c.Settings[name])
		if err != nil {
			t.Fatal(err)
		}
		return values
	}
	required, err := ParseRequiredClaims(c.Settings["HERALD_JWT_REQUIRE"])
	if err != nil {
		t.Fatal(err)
	}
	o := VerifierOptions{
		Audiences: list("HERALD_JWT_AUDIENCE"), Require: required, UserClaim: c.Settings["HERALD_JWT_USER_CLAIM"],
		Leeway: 30 * time.Second, Now: atNow,
	}
	if methodOf(c.Alg) == jwt.SigningMethod(jwt.SigningMethodHS256) {
		o.JWKS = []*JWKS{servers.atURL("https://jwks.example/")}
		servers.says("https://jwks.example/", keySetOf(t, k.p256.Public(), `,"kid":"another"`))
		return NewVerifier(mustKeys(t, "new=HS256:"+secretB+",old=HS256:"+secretA), o), []byte(secretA)
	}
	signer := map[string]any{"RS256": k.rsa, "ES256": k.p256}[c.Alg]
	set := keySetOf(t, signer.(crypto.Signer).Public(), fmt.Sprintf(`,"kid":%q,"alg":%q,"use":"sig"`, c.Header["kid"], c.Alg))
	if c.Settings["HERALD_JWKS_URL"] != "" {
		o.JWKS = []*JWKS{servers.atURL("https://jwks.example/")}
		servers.says("https://jwks.example/", set)
		return NewVerifier(mustKeys(t, "legacy=HS256:"+secretA), o), signer
	}
	iss := c.iss(t)
	if configured := c.Settings["HERALD_OIDC_ISSUER"]; configured != "" && configured != "…" && configured != iss {
		t.Fatalf("the case's issuer is %q and its setting %q", iss, configured)
	}
	servers.publishes(iss, set)
	o.JWKS = []*JWKS{servers.discovered(iss)}
	return NewVerifier(mustKeys(t, ""), o), signer
}

func readTokenCases(t *testing.T) (cases []tokenCase) {
	t.Helper()
	text, err := os.ReadFile("testdata/tokens.json")
	if err == nil {
		err = json.Unmarshal(text, &cases)
	}
	if err != nil || len(cases) != 16 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	return cases
}

func TestTokensOfEachIdentityProviderGetIn(t *testing.T) {
	for _, c := range readTokenCases(t) {
		t.Run(c.Issuer, func(t *testing.T) {
			v, key := c.verifier(t, startIssuers(t))
			token := c.token(t, key)
			p, err := v.Verify(t.Context(), token)
			wantExplained(t, v, token, false)
			if err != nil || p.UserID != c.User {
				t.Fatalf("user %q, %v; want %q", p.UserID, err, c.User)
			}
			if len(c.Settings) > 4 {
				t.Errorf("it needs %d settings", len(c.Settings))
			}
			forged := token[:strings.LastIndexByte(token, '.')+1] + segment(strings.Repeat("x", 64))
			wantVerify(t, v, forged, ErrCredentials)
		})
	}
}

// What a case's settings require is required: each is refused with a claim changed.
func TestTokensWithoutWhatTheSettingsRequireAreRefused(t *testing.T) {
	for name, row := range map[string]struct {
		issuer, old, new string
		want             string
	}{
		"another audience":       {"Auth0 access token", `"https://api.example.com"`, `"https://other.example.com"`, Detail(errAudience)},
		"another client":         {"Cognito access token", `"client_id": "3n4b5urk1ft4fl3mg5e62d9ado"`, `"client_id": "x"`, "token's client_id is missing or not as required"},
		"an id token":            {"Cognito access token", `"token_use": "access"`, `"token_use": "id"`, "token's token_use is missing or not as required"},
		"no such claim":          {"Keycloak", `"azp"`, `"azp2"`, "token's azp is missing or not as required"},
		"without the user claim": {"Entra ID v2", `"oid"`, `"oid2"`, "token has no oid"},
		"a path without end":     {"nested claim", `{"id": 7}`, `{}`, "token has no data.user.id"},
		"a path into a text":     {"nested claim", `{"id": 7}`, `"7"`, "token has no data.user.id"},
		"a path to an object":    {"nested claim", `{"id": 7}`, `{"id": {}}`, "token's data.user.id is not a user id"},
		"a path that repeats":    {"nested claim", `{"id": 7}`, `{"id": 7, "id": 8}`, "token has a duplicate field"},
		"a float":                {"nested claim", `{"id": 7}`, `{"id": 7.5}`, "token's data.user.id is a number, but not an unsigned 64-bit integer"},
		"an id that is too long": {"Entra ID v2", `"690222be-`, `"` + strings.Repeat("x", 128), "token's oid is not a user id"},
		"another issuer":         {"Auth0 access token", `"iss": "https://tenant.eu.auth0.com/"`, `"iss": "https://evil.example/"`, "token has the wrong issuer"},
		"no issuer":              {"Auth0 access token", `"iss"`, `"iss2"`, "token has the wrong issuer"},
		"an issuer without its slash": {"Auth0 access token", `"iss": "https://tenant.eu.auth0.com/"`, `"iss": "https://tenant.eu.auth0.com"`,
			"token has the wrong issuer"},
		"a clock 31 s ahead":  {"issuer's clock 20 s ahead", `"iat": "NOW+20"`, `"iat": "NOW+31"`, "token issued in the future"},
		"valid in 31 s":       {"issuer's clock 20 s ahead", `"nbf": "NOW+20"`, `"nbf": "NOW+31"`, "token not valid yet"},
		"expired before 30 s": {"issuer's clock 20 s ahead", `"exp": "NOW+600"`, `"exp": "NOW-30"`, "token expired"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, c := range readTokenCases(t) {
				if c.Issuer != row.issuer {
					continue
				}
				v, key := c.verifier(t, startIssuers(t))
				changed := strings.Replace(string(c.Claims), row.old, row.new, 1)
				if changed == string(c.Claims) {
					t.Fatalf("nothing of %s was changed", changed)
				}
				c.Claims = json.RawMessage(changed)
				token := c.token(t, key)
				wantExplained(t, v, token, true)
				p, err := v.Verify(t.Context(), token)
				if !errors.Is(err, ErrCredentials) || Detail(err) != row.want || p != (Principal{}) {
					t.Errorf("%v, want %s", err, row.want)
				}
				return
			}
			t.Fatalf("no case %q", row.issuer)
		})
	}
}

// withoutID returns a token that names no key.
func withoutID(t *testing.T, method jwt.SigningMethod, key any) string {
	t.Helper()
	return mint(t, method, key, `{"alg":"`+method.Alg()+`"}`, claimsOf("42"))
}

func TestATokenWithoutKeyIDFitsAKeyOfTheSet(t *testing.T) {
	k := asymmetric()
	p, v := jwksVerifier(t, `{"keys":[`+jwkOf(t, k.p256.Public(), `,"kid":"a"`)+`,`+jwkOf(t, k.ed.Public(), `,"kid":"b"`)+`]}`, "s=HS256:"+secretA)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodES256, k.p256), nil)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodEdDSA, k.ed), nil)
	p.wantAsked(t, 1)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodHS256, []byte(secretB)), ErrCredentials)
	p.wantAsked(t, 1)

	// A key that is newer than the set, of an algorithm that it does not have yet.
	wantVerify(t, v, withoutID(t, jwt.SigningMethodRS256, k.rsa), ErrCredentials)
	p.wantAsked(t, 2)
	p.set(keySetOf(t, k.rsa.Public(), `,"kid":"c"`), nil, 10*time.Second-1)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodRS256, k.rsa), ErrCredentials)
	p.wantAsked(t, 2)
	p.set(p.text, nil, 1)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodRS256, k.rsa), nil)
	p.wantAsked(t, 3)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodES256, k.p256), ErrCredentials)

	p.set("", errors.New("issuer is away"), 10*time.Second) // the token's key may be new
	wantVerify(t, v, withoutID(t, jwt.SigningMethodES256, k.p256), ErrUnavailable)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodRS256, k.rsa), nil)
}

func TestKeysOfASetMayLackAnID(t *testing.T) {
	k := asymmetric()
	_, v := jwksVerifier(t, `{"keys":[`+jwkOf(t, k.p256.Public(), "")+`,`+jwkOf(t, k.ed.Public(), "")+`]}`, "")
	wantVerify(t, v, withoutID(t, jwt.SigningMethodES256, k.p256), nil)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodEdDSA, k.ed), nil)
	wantVerify(t, v, signed(t, jwt.SigningMethodEdDSA, k.ed, "k"), ErrCredentials)
	wantVerify(t, v, signed(t, jwt.SigningMethodEdDSA, k.ed, ""), nil)
}

func TestNewKeysAreTriedFirst(t *testing.T) {
	j := NewJWKS(nil, JWKSOptions{})
	text := func(ids ...string) []byte {
		var keys []string
		for _, id := range ids {
			keys = append(keys, jwkOf(t, asymmetric().ed.Public(), `,"kid":"`+id+`"`))
		}
		return []byte(`{"keys":[` + strings.Join(keys, ",") + `]}`)
	}
	var last *keySet
	for _, row := range []struct{ ids, want string }{
		{"a b", "a b"}, {"a b c", "c a b"}, {"d b a c", "d c a b"}, {"a b", "a b"}, {"e a f b", "e f a b"},
	} {
		set, err := j.parse(text(strings.Fields(row.ids)...))
		if err != nil {
			t.Fatal(err)
		}
		set.sortBy(last)
		var got []string
		for _, key := range set.of("EdDSA") {
			got = append(got, key.id)
		}
		if s := strings.Join(got, " "); s != row.want {
			t.Errorf("the set %s is tried as %s, want %s", row.ids, s, row.want)
		}
		last = set
	}
	many, err := j.parse(text(strings.Fields("1 2 3 4 5 6 7 8 9 10")...))
	if err != nil || len(many.of("EdDSA")) != 8 {
		t.Errorf("%d of 10 keys are tried, %v; want 8", len(many.of("EdDSA")), err)
	}
}

func TestSeveralKeySets(t *testing.T) {
	k := asymmetric()
	first, second := &published{now: now}, &published{now: now}
	first.set(keySetOf(t, k.ed.Public(), `,"kid":"a"`), nil, 0)
	second.set(keySetOf(t, k.p256.Public(), `,"kid":"b"`), nil, 0)
	v := NewVerifier(mustKeys(t, ""), VerifierOptions{Now: atNow, JWKS: []*JWKS{
		NewJWKS(first.source, JWKSOptions{Now: first.clock}), NewJWKS(second.source, JWKSOptions{Now: second.clock}),
	}})
	wantVerify(t, v, signed(t, jwt.SigningMethodES256, k.p256, "b"), nil)
	wantVerify(t, v, signed(t, jwt.SigningMethodEdDSA, k.ed, "a"), nil)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodES256, k.p256), nil)
	wantVerify(t, v, signed(t, jwt.SigningMethodES256, k.p256, "a"), ErrCredentials)
	first.wantAsked(t, 1)
	second.wantAsked(t, 1)
	wantVerify(t, v, signed(t, jwt.SigningMethodEdDSA, k.ed, "c"), ErrCredentials)
	first.wantAsked(t, 2)
	second.wantAsked(t, 2)

	// While one is away, the other's keys are good, and a third key may exist.
	first.set("", errors.New("issuer is away"), time.Hour)
	second.set(second.text, nil, time.Hour)
	wantVerify(t, v, signed(t, jwt.SigningMethodES256, k.p256, "b"), nil)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodES256, k.p256), nil)
	wantVerify(t, v, signed(t, jwt.SigningMethodEdDSA, k.ed, "a"), ErrUnavailable)
	wantVerify(t, v, signed(t, jwt.SigningMethodEdDSA, k.ed, "c"), ErrUnavailable)
}

// Each token is signed with a good key of another issuer, or of none.
func TestAKeySignsOnlyForItsIssuer(t *testing.T) {
	k := asymmetric()
	const a, b = "https://a.example/", "https://b.example"
	servers := startIssuers(t)
	servers.publishes(a, keySetOf(t, k.ed.Public(), `,"kid":"k"`))
	servers.publishes(b, keySetOf(t, k.p256.Public(), `,"kid":"k"`))
	servers.says("https://set.example/", keySetOf(t, k.rsa.Public(), `,"kid":"k"`))
	v := NewVerifier(mustKeys(t, "h=HS256:"+secretA), VerifierOptions{Issuers: []string{"us"}, Now: atNow, JWKS: []*JWKS{
		servers.discovered("https://a.example"), servers.discovered(b), servers.atURL("https://set.example/"),
	}})
	keys := map[string]struct {
		method jwt.SigningMethod
		key    any
	}{
		a: {jwt.SigningMethodEdDSA, k.ed}, b: {jwt.SigningMethodES256, k.p256},
		"us": {jwt.SigningMethodRS256, k.rsa}, "us, with HMAC": {jwt.SigningMethodHS256, []byte(secretA)},
	}
	for signer, key := range keys {
		for _, iss := range []string{a, b, "us", "https://a.example", "https://b.example/", "https://c.example", ""} {
			for _, kid := range []string{`,"kid":"k"`, ""} {
				if kid != "" && symmetric(key.method) {
					kid = `,"kid":"h"`
				}
				token := mint(t, key.method, key.key, `{"alg":"`+key.method.Alg()+`"`+kid+`}`, claimsOf("42", fmt.Sprintf(`"iss":%q`, iss)))
				_, err := v.Verify(t.Context(), token)
				if good := strings.HasPrefix(signer, iss) && iss != "" && iss != "https://a.example"; (err == nil) != good || err != nil && !errors.Is(err, ErrCredentials) {
					t.Errorf("a key of %s signs for %q%s: %v", signer, iss, kid, err)
				}
			}
		}
	}
}

func TestIssuersThatAreNotWhatTheyShouldBe(t *testing.T) {
	const issuer = "https://tenant.example/"
	good := keySetOf(t, asymmetric().ed.Public(), `,"kid":"k"`)
	for name, row := range map[string]struct {
		configuration, keys, want string
	}{
		"no configuration":     {"", good, "status 404"},
		"not JSON":             {"<html>", good, "not valid JSON"},
		"another issuer":       {`{"issuer":"https://tenant.example.evil/","jwks_uri":"https://tenant.example/keys"}`, good, "tenant.example.evil"},
		"no issuer":            {`{"jwks_uri":"https://tenant.example/keys"}`, good, `the issuer ""`},
		"no keys":              {`{"issuer":"https://tenant.example/"}`, good, "must be https"},
		"keys by http":         {`{"issuer":"https://tenant.example/","jwks_uri":"http://tenant.example/keys"}`, good, "must be https"},
		"keys of this machine": {`{"issuer":"https://tenant.example/","jwks_uri":"http://127.0.0.1/keys"}`, good, "must be https"},
		"keys in a file":       {`{"issuer":"https://tenant.example/","jwks_uri":"file:///keys"}`, good, "must be https"},
		"no key set":           {`{"issuer":"https://tenant.example/","jwks_uri":"https://tenant.example/keys"}`, `{}`, "not a JSON Web Key Set"},
		"an empty set":         {`{"issuer":"https://tenant.example/","jwks_uri":"https://tenant.example/keys"}`, ``, "status 404"},
		"good":                 {`{"issuer":"https://tenant.example","jwks_uri":"https://tenant.example/keys"}`, good, ""},
	} {
		servers := startIssuers(t)
		if row.configuration != "" {
			servers.says("https://tenant.example/.well-known/openid-configuration", row.configuration)
		}
		if row.keys != "" {
			servers.says("https://tenant.example/keys", row.keys)
		}
		set, err := IssuerKeys(t.Context(), issuer, servers.get)
		if row.want == "" && err != nil || row.want != "" && (err == nil || !strings.Contains(err.Error(), row.want) || set != nil) {
			t.Errorf("%s: %v, want %s", name, err, row.want)
		}
	}
}

func TestKeysAreFetchedFromSafeAddressesOnly(t *testing.T) {
	for address, ok := range map[string]bool{
		"https://tenant.eu.auth0.com/": true, "https://a/x?y=1": true, "HTTPS://a/": true,
		"http://localhost:8080/x": true, "http://127.0.0.1/": true, "http://127.8.8.8:1/": true, "http://[::1]:8080/": true, "http://[::ffff:127.0.0.1]/": true,
		"http://a/": false, "http://localhost.example/": false, "http://127.0.0.1.example/": false, "http://10.0.0.1/": false,
		"http://0.0.0.0/": false, "http://[fe80::1]/": false, "http://127.1/": false, "http://2130706433/": false, "http://": false,
		"": false, "a": false, "ftp://127.0.0.1/": false, "https://": false, "https:///x": false, "https://u:p@a/": false, "https://a/#x": false, "http://u@127.0.0.1/": false,
	} {
		if err := CheckKeyURL(address); (err == nil) != ok {
			t.Errorf("%q: %v", address, err)
		}
		if err := CheckIssuer(address); (err == nil) != (ok && !strings.Contains(address, "?")) {
			t.Errorf("the issuer %q: %v", address, err)
		}
	}
}

func TestWhatARequiredClaimEquals(t *testing.T) {
	for _, row := range []struct {
		require, claims string
		ok              bool
	}{
		{"a=x", `"a":"x"`, true}, {"a=x", `"a":"\u0078"`, true}, {"a=x", `"a":["y","x"]`, true}, {"a=x=y", `"a":"x=y"`, true},
		{" a=x , b=y ", `"a":"x","b":"y"`, true}, {"a=x,a=y", `"a":["y","x"]`, true},
		{"a=42", `"a":42`, true}, {"a=42", `"a":"42"`, true}, {"a=42", `"a":[42]`, true}, {"a=true", `"a":true`, true}, {"a=false", `"a":[true,false]`, true},
		{"a.b=x", `"a":{"b":"x"}`, true}, {"a.b=x", `"a.b":"x","a":{"b":"y"}`, true}, {"a.b.c=x", `"a":{"b":{"c":["x"]}}`, true},
		{"https://x.example/r=x", `"https://x.example/r":"x"`, true},

		{"a=x", `"b":"x"`, false}, {"a=x", `"a":"X"`, false}, {"a=x", `"a":"xy"`, false}, {"a=x", `"A":"x"`, false}, {"a=x", `"a":["xy"]`, false},
		{"a=x", `"a":[["x"]]`, false}, {"a=x", `"a":{"x":"x"}`, false}, {"a=x", `"a":null`, false}, {"a=null", `"a":null`, false}, {"a=[]", `"a":[]`, false},
		{"a={}", `"a":{}`, false}, {"a=x", `"a":[]`, false}, {"a=42", `"a":42.0`, false}, {"a=42", `"a":4.2e1`, false}, {"a=true", `"a":false`, false},
		{"a=x,b=y", `"a":"x"`, false}, {"a=x,a=y", `"a":"x"`, false}, {"a.b=x", `"a":["x"]`, false}, {"a.b=x", `"a":"x"`, false}, {"a.b=x", `"a":{"b":"x","b":"y"}`, false},
		{"a.b=x", `"a.b":"y","a":{"b":"x"}`, false}, {"a=x", `"a":"x y"`, false},
	} {
		required, err := ParseRequiredClaims(row.require)
		if err != nil {
			t.Fatalf("%s: %v", row.require, err)
		}
		v := NewVerifier(mustKeys(t, "a=HS256:"+secretA), VerifierOptions{Require: required, Now: atNow})
		_, err = v.Verify(t.Context(), hs256(t, claimsOf("42", row.claims)))
		if (err == nil) != row.ok || err != nil && !errors.Is(err, ErrCredentials) {
			t.Errorf("%s with %s: %v", row.require, row.claims, err)
		}
	}
	for _, text := range []string{"a", "=x", "a=", ",", "a=x,", "a=x,b"} {
		if got, err := ParseRequiredClaims(text); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
}

// With leeway, a token that has expired gets in, but its connection does not outlive it.
func TestLeeway(t *testing.T) {
	v := NewVerifier(mustKeys(t, "a=HS256:"+secretA), VerifierOptions{Leeway: 30 * time.Second, Now: atNow})
	for _, row := range []struct {
		exp     int64
		want    error
		expires time.Duration
	}{
		{60, nil, 60 * time.Second}, {1, nil, time.Second}, {0, nil, 30 * time.Second}, {-29, nil, time.Second}, {-30, errExpired, 0},
	} {
		p, err := v.Verify(t.Context(), hs256(t, fmt.Sprintf(`{"sub":"42","exp":%d}`, now.Unix()+row.exp)))
		if err != row.want || err == nil && !p.Expires.Equal(now.Add(row.expires)) {
			t.Errorf("exp in %d s: %v, until %v", row.exp, err, p.Expires.Sub(now))
		}
	}
}

func TestOnlyTheTokensIssuerIsAsked(t *testing.T) {
	k := asymmetric()
	servers := startIssuers(t)
	set := keySetOf(t, k.ed.Public(), `,"kid":"k"`)
	servers.publishes("https://a.example", set)
	servers.publishes("https://b.example", set)
	v := NewVerifier(mustKeys(t, ""), VerifierOptions{Now: atNow, JWKS: []*JWKS{servers.discovered("https://a.example"), servers.discovered("https://b.example")}})
	of := func(iss, header string) string {
		return mint(t, jwt.SigningMethodEdDSA, k.ed, header, claimsOf("42", fmt.Sprintf(`"iss":%q`, iss)))
	}
	for _, header := range []string{`{"alg":"EdDSA","kid":"k"}`, `{"alg":"EdDSA"}`, `{"alg":"EdDSA","kid":"unknown"}`} {
		wantVerify(t, v, of("https://evil.example", header), ErrCredentials)
	}
	if len(servers.asked) > 0 {
		t.Errorf("a token of another issuer had %q fetched", servers.asked)
	}
	wantVerify(t, v, of("https://a.example", `{"alg":"EdDSA"}`), nil)
	wantVerify(t, v, of("https://a.example", `{"alg":"EdDSA","kid":"unknown"}`), ErrCredentials)
	for _, address := range servers.asked {
		if !strings.HasPrefix(address, "https://a.example/") {
			t.Errorf("a token of a.example had %s fetched", address)
		}
	}
}

// What the nodes share is checked again.
func TestAKeySetOfAnotherIssuerIsNotUsed(t *testing.T) {
	k := asymmetric()
	for name, set := range map[string]string{
		"another's": `{"issuer":"https://b.example","keys":[` + jwkOf(t, k.ed.Public(), `,"kid":"k"`) + `]}`,
		"nobody's":  keySetOf(t, k.ed.Public(), `,"kid":"k"`),
	} {
		p := &published{text: set, now: now}
		v := NewVerifier(mustKeys(t, ""), VerifierOptions{Now: atNow, JWKS: []*JWKS{NewJWKS(p.source, JWKSOptions{Issuer: "https://a.example", Now: p.clock})}})
		for _, iss := range []string{"https://a.example", "https://b.example"} {
			token := mint(t, jwt.SigningMethodEdDSA, k.ed, `{"alg":"EdDSA","kid":"k"}`, claimsOf("42", fmt.Sprintf(`"iss":%q`, iss)))
			if _, err := v.Verify(t.Context(), token); err == nil {
				t.Errorf("the set is %s, and a token of %s is accepted", name, iss)
			}
		}
	}
}

func TestANewKeyIsTriedThoughEightOldOnesRemain(t *testing.T) {
	k := asymmetric()
	_, fresh, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var old []string
	for i := range maxCandidates {
		old = append(old, jwkOf(t, k.ed.Public(), fmt.Sprintf(`,"kid":"k%d"`, i)))
	}
	p, v := jwksVerifier(t, `{"keys":[`+strings.Join(old, ",")+`]}`, "")
	wantVerify(t, v, withoutID(t, jwt.SigningMethodEdDSA, k.ed), nil)
	p.set(`{"keys":[`+strings.Join(append(old, jwkOf(t, fresh.Public(), `,"kid":"new"`)), ",")+`]}`, nil, 0)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodEdDSA, fresh), nil)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodEdDSA, k.ed), nil)
}

// While a set cannot be fetched, a token that no configured key fits may be good.
func TestATokenWithoutKeyIDWhileTheSetIsAway(t *testing.T) {
	k := asymmetric()
	p, v := jwksVerifier(t, "", "a=RS256:@rsa.pem,h=HS256:"+secretA)
	p.set("", errors.New("issuer is away"), 0)
	_, other, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	forged := withoutID(t, jwt.SigningMethodRS256, k.rsa)
	forged = forged[:strings.LastIndexByte(forged, '.')+1] + segment(strings.Repeat("x", 256))
	wantVerify(t, v, withoutID(t, jwt.SigningMethodRS256, k.rsa), nil)
	wantVerify(t, v, forged, ErrUnavailable)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodEdDSA, other), ErrUnavailable)
	wantVerify(t, v, withoutID(t, jwt.SigningMethodHS256, []byte(secretB)), ErrCredentials)
}
