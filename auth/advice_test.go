package auth

import (
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"
)

func TestAdviceNeverRepeatsWhatIsSet(t *testing.T) {
	const google = "https://accounts.google.com"

	k := asymmetric()
	servers := startIssuers(t)
	servers.publishes(google, keySetOf(t, k.rsa.Public(), `,"kid":"k","alg":"RS256"`))

	required, _ := ParseRequiredClaims("azp=web")
	alreadySet := []string{"HERALD_OIDC_ISSUER=" + google, "HERALD_JWT_ISSUER=accounts.google.com", "HERALD_JWT_AUDIENCE=app", "HERALD_JWT_REQUIRE=azp=web"}

	for name, c := range map[string]struct {
		method         jwt.SigningMethod
		kid, iss, more string
		want           string
	}{
		"an issuer without a scheme": {jwt.SigningMethodRS256, "k", "accounts.google.com", `"aud":"app"`, "HERALD_JWKS_URL"},
		"an unknown key":             {jwt.SigningMethodRS256, "gone", google, `"aud":"app"`, "new token"},
		"another algorithm":          {jwt.SigningMethodPS256, "k", google, `"aud":"app"`, "PS256"},
		"no audience":                {jwt.SigningMethodRS256, "k", google, `"x":1`, "add aud"},
		"Keycloak's own audience":    {jwt.SigningMethodRS256, "k", google, `"aud":"account"`, "leave HERALD_JWT_AUDIENCE out"},
	} {
		for _, static := range []string{"", "own=HS256:" + secretA} {
			v := NewVerifier(mustKeys(t, static), VerifierOptions{
				Issuers: []string{"accounts.google.com"}, Audiences: []string{"app"}, Require: required,
				JWKS: []*JWKS{servers.discovered(google)}, Now: atNow,
			})

			header := `{"alg":"` + c.method.Alg() + `","kid":"` + c.kid + `"}`
			token := mint(t, c.method, k.rsa, header, claimsOf("42", `"iss":"`+c.iss+`","azp":"web"`, c.more))
			wantExplained(t, v, token, true)

			text := explained(t, v, token)
			if !strings.Contains(text, c.want) {
				t.Errorf("%s: it does not say %q:\n%s", name, c.want, text)
			}

			for _, setting := range alreadySet {
				if strings.Contains(text, setting) {
					t.Errorf("%s: it advises %s:\n%s", name, setting, text)
				}
			}
		}
	}
}

func TestAnyAudienceAcceptsEveryToken(t *testing.T) {
	v := NewVerifier(mustKeys(t, "a=HS256:"+secretA), VerifierOptions{Audiences: []string{AnyAudience}, Now: atNow})

	for _, claims := range []string{claimsOf("42"), claimsOf("42", `"aud":"blog"`)} {
		token := hs256(t, claims)

		wantVerify(t, v, token, nil)
		wantExplained(t, v, token, false)
	}
}
