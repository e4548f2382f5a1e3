package auth

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// wantExplained fails unless Explain finds a problem exactly if the token is refused, has
// advice for each, and repeats no part of the token.
func wantExplained(t *testing.T, v *Verifier, token string, refused bool) {
	t.Helper()
	problems := 0
	text := ""
	for _, c := range v.Explain(t.Context(), token) {
		if c.Problem {
			problems++
		}
		if c.Name == "" || c.Text == "" || c.Problem && c.Advice == "" {
			t.Errorf("it says only %+v", c)
		}
		if c.Name == "token" {
			t.Errorf("there is no explanation for %q", c.Text)
		}
		text += c.Text + c.Advice + "\n"
	}
	if (problems > 0) != refused {
		t.Errorf("%d problems of a token that is refused: %v\n%s", problems, refused, text)
	}
	if strings.ContainsAny(strings.ReplaceAll(text, "\n", ""), "\r\x00\x1b") {
		t.Errorf("the text has control characters: %q", text)
	}
	for part := range strings.SplitSeq(token, ".") {
		if len(part) > 24 && strings.Contains(text, part) {
			t.Errorf("it repeats a part of the token:\n%s", text)
		}
	}
}

// explained returns the texts and the advice of all problems and hints.
func explained(t *testing.T, v *Verifier, token string) string {
	t.Helper()
	var b strings.Builder
	for _, c := range v.Explain(t.Context(), token) {
		if c.Advice != "" {
			fmt.Fprintf(&b, "%s: %s → %s\n", c.Name, c.Text, c.Advice)
		}
	}
	return b.String()
}

// A gateway without settings names those that an issuer's token needs.
func TestExplainNamesTheSettingsOfAnIssuersToken(t *testing.T) {
	for issuer, want := range map[string][]string{
		"Auth0 access token":                   {"HERALD_OIDC_ISSUER=https://tenant.eu.auth0.com/ ", "HERALD_JWT_AUDIENCE=https://api.example.com"},
		"Cognito access token":                 {"HERALD_OIDC_ISSUER=https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_example ", "HERALD_JWT_REQUIRE=client_id=3n4b5urk1ft4fl3mg5e62d9ado,token_use=access"},
		"Cognito id token":                     {"HERALD_OIDC_ISSUER=https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_example ", "HERALD_JWT_AUDIENCE=3n4b5urk1ft4fl3mg5e62d9ado"},
		"Entra ID v2":                          {"HERALD_OIDC_ISSUER=https://login.microsoftonline.com/2f1b/v2.0 ", "HERALD_JWT_AUDIENCE=6cb04018-a3f5-46a7-b995-940c78f5aef3"},
		"Keycloak":                             {"HERALD_OIDC_ISSUER=https://sso.example.com/realms/app ", "HERALD_JWT_REQUIRE=azp=web"},
		"Clerk":                                {"HERALD_OIDC_ISSUER=https://clerk.example.com ", "HERALD_JWT_REQUIRE=azp=https://app.example.com"},
		"Supabase, legacy secret":              {"HERALD_JWT_KEYS=k1=HS256:SECRET"},
		"nested claim":                         {"HERALD_JWT_KEYS=k1=HS256:SECRET", "token has no sub"},
		"Okta access token (RFC 9068 type)":    {"HERALD_OIDC_ISSUER=https://dev.okta.com/oauth2/default ", "HERALD_JWT_AUDIENCE=api://default"},
		"PyJWT without kid, during a rotation": {"HERALD_JWT_KEYS=k1=HS256:SECRET"},
	} {
		for _, c := range readTokenCases(t) {
			if c.Issuer != issuer {
				continue
			}
			_, key := c.verifier(t, startIssuers(t))
			token := c.token(t, key)
			v := NewVerifier(mustKeys(t, ""), VerifierOptions{Leeway: 30 * time.Second, Now: atNow})
			wantExplained(t, v, token, true)
			text := explained(t, v, token)
			for _, w := range want {
				if !strings.Contains(text, w) {
					t.Errorf("%s: it does not name %s:\n%s", issuer, w, text)
				}
			}
		}
	}
}

func TestExplainSaysWhatIsWrongAndWhatWouldChangeIt(t *testing.T) {
	k := asymmetric()
	away := NewJWKS(func(context.Context, bool) ([]byte, error) { return nil, errors.New("connection refused") }, JWKSOptions{Issuer: "https://sso.example", Now: atNow})
	hmac := VerifierOptions{Leeway: 30 * time.Second, Now: atNow}
	for name, row := range map[string]struct {
		keys    string
		o       VerifierOptions
		token   string
		want    []string
		problem string
	}{
		"encrypted": {"a=HS256:" + secretA, hmac, "a.b.c.d.e", []string{"JWE"}, "form"},
		"opaque":    {"a=HS256:" + secretA, hmac, "v4sTXbgWqkZ0", []string{"audience"}, "form"},
		"another key id": {"a=HS256:" + secretA, hmac, mint(t, jwt.SigningMethodHS256, []byte(secretA), `{"alg":"HS256","kid":"b"}`, claimsOf("42")),
			[]string{`"b"`, `"a" for HS256`, "HERALD_JWT_KEYS=b=HS256:SECRET"}, "key"},
		"another algorithm": {"a=RS256:@rsa.pem", hmac, mint(t, jwt.SigningMethodPS256, k.rsa, `{"alg":"PS256","kid":"a"}`, claimsOf("42")),
			[]string{"PS256", `"a" for RS256`, "HERALD_JWT_KEYS=a=PS256:@public.pem"}, "key"},
		"another secret":   {"a=HS256:" + secretB, hmac, hs256(t, claimsOf("42")), []string{"not signed with the secret of", `"a"`, "HERALD_JWT_KEYS"}, "signature"},
		"expired by a bit": {"a=HS256:" + secretA, hmac, hs256(t, fmt.Sprintf(`{"sub":"42","exp":%d}`, now.Unix()-45)), []string{"45s ago", "HERALD_JWT_LEEWAY=46s"}, "dates"},
		"milliseconds":     {"a=HS256:" + secretA, hmac, hs256(t, fmt.Sprintf(`{"sub":"42","exp":%d000}`, now.Unix())), []string{"milliseconds"}, "dates"},
		"another audience": {"a=HS256:" + secretA, VerifierOptions{Audiences: []string{"api"}, Now: atNow}, hs256(t, claimsOf("42", `"aud":"web"`)),
			[]string{`"web"`, `"api"`, "HERALD_JWT_AUDIENCE=web"}, "audience"},
		"another issuer": {"a=HS256:" + secretA, VerifierOptions{Issuers: []string{"us"}, Now: atNow}, hs256(t, claimsOf("42", `"iss":"them"`)),
			[]string{`"them"`, `"us"`, "HERALD_JWT_ISSUER=them"}, "issuer"},
		"a slash": {"a=HS256:" + secretA, VerifierOptions{Issuers: []string{"https://x.example"}, Now: atNow}, hs256(t, claimsOf("42", `"iss":"https://x.example/"`)),
			[]string{"HERALD_JWT_ISSUER=https://x.example/", "slash"}, "issuer"},
		"no user id": {"a=HS256:" + secretA, hmac, hs256(t, fmt.Sprintf(`{"oid":"42","exp":%d}`, now.Unix()+60)), []string{"HERALD_JWT_USER_CLAIM=oid"}, "user"},
		"an issuer that is away": {"", VerifierOptions{JWKS: []*JWKS{away}, Now: atNow}, mint(t, jwt.SigningMethodEdDSA, k.ed, `{"alg":"EdDSA","kid":"a"}`, claimsOf("42", `"iss":"https://sso.example"`)),
			[]string{"connection refused", "HERALD_OIDC_ISSUER"}, "key"},
		"an evil claim": {"", hmac, mint(t, jwt.SigningMethodRS256, k.rsa, `{"alg":"RS256","kid":"a"}`, claimsOf("42", `"iss":"https://x/$(reboot)\u001b[2J'"`)),
			[]string{`HERALD_JWT_KEYS=a=RS256:@public.pem`}, "key"},
	} {
		v := NewVerifier(mustKeys(t, row.keys), row.o)
		text := explained(t, v, row.token)
		if !strings.Contains("\n"+text, "\n"+row.problem+": ") {
			t.Errorf("%s: it does not blame the %s:\n%s", name, row.problem, text)
		}
		for _, w := range row.want {
			if !strings.Contains(text, w) {
				t.Errorf("%s: it does not say %s:\n%s", name, w, text)
			}
		}
		wantExplained(t, v, row.token, true)
	}
}

// Explain returns all problems, not only the first.
func TestExplainDoesNotStopAtTheFirstProblem(t *testing.T) {
	required, err := ParseRequiredClaims("role=x,plan=y")
	if err != nil {
		t.Fatal(err)
	}
	v := NewVerifier(mustKeys(t, "a=HS256:"+secretB), VerifierOptions{Audiences: []string{"api"}, Require: required, Now: atNow})
	var got []string
	for _, c := range v.Explain(t.Context(), hs256(t, fmt.Sprintf(`{"exp":%d,"plan":"z"}`, now.Unix()-60))) {
		if c.Problem {
			got = append(got, c.Name)
		}
	}
	if s := strings.Join(got, ", "); s != "signature, dates, audience, required claims, required claims, user" {
		t.Errorf("problems: %s", s)
	}
}
