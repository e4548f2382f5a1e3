package auth

import (
	"errors"
	"strings"
	"testing"
)

const backendKeys = "a=HS256:" + secretA

// backendOf presents a token to a route that needs the scope.
func backendOf(t *testing.T, o VerifierOptions, claims string, scope Scopes) (explained string, err error) {
	t.Helper()

	o.Now = atNow
	tokens := NewVerifier(mustKeys(t, backendKeys), o)
	token := hs256(t, claims)

	for _, check := range tokens.Explain(t.Context(), token) {
		if check.Problem {
			t.Fatalf("the token is rejected: %+v", check)
		}

		if check.Name == "scopes" {
			explained = check.Text + "; " + check.Advice
		}
	}

	authenticator := NewAuthenticator(new(APIKeys), tokens, nil, nil)
	_, err = authenticator.Publisher(t.Context(), Credential{Value: token, Present: true}, scope)

	return explained, err
}

func TestNoTokenHasScopesByDefault(t *testing.T) {
	const scopes = `"openid publish sessions herald:support herald:sending"`

	for name, token := range map[string]struct{ sub, more, claim string }{
		"signed by the app":   {"shop", `"name":"Shop"`, "scope"},
		"a user of Auth0":     {"auth0|5f", `"azp":"blog"`, "scope"},
		"a machine of Auth0":  {"Xk2pQ@clients", `"gty":"client-credentials"`, "scope"},
		"a Keycloak service":  {"7d1", `"clientHost":"127.0.0.1"`, "scope"},
		"a user of Entra":     {"bo", `"tid":"t","oid":"o"`, "scp"},
		"a role of an editor": {"bo", `"sid":"s1"`, "roles"},
	} {
		claims := claimsOf(token.sub, token.more, `"`+token.claim+`":`+scopes)

		for _, scope := range []Scopes{ScopePublish, ScopeSessions, ScopeSupport, ScopeSending} {
			explained, err := backendOf(t, VerifierOptions{ScopeClaim: token.claim}, claims, scope)
			if !errors.Is(err, ErrScope) {
				t.Fatalf("%s: the scope %s gives %v", name, scope, err)
			}

			for _, text := range []string{Detail(err), explained} {
				if !strings.Contains(text, "HERALD_JWT_BACKENDS") {
					t.Errorf("%s: %q does not name the setting", name, text)
				}
			}
		}
	}
}

func TestBackendsSettingChoosesTheTokensWithScopes(t *testing.T) {
	user := claimsOf("auth0|5f", `"azp":"blog","uid":"u1","scope":"publish herald:support","roles":["publish"]`)
	machine := claimsOf("shop", `"uid":"auth0|5f","scope":"publish herald:support","roles":["publish"]`)
	numbered := strings.Replace(machine, `"shop"`, "42", 1)

	for _, c := range []struct {
		setting, claims string
		admitted        bool
	}{
		{"*", user, true},
		{"*", machine, true},
		{"off", user, false},
		{"off", machine, false},
		{" OFF ", strings.Replace(machine, "shop", "OFF", 1), false},
		{"billing, auth0|5f", user, true},
		{"billing, auth0|5f", machine, false},
		{"Shop", machine, false},
		{"42", numbered, true},
	} {
		backends, err := ParseBackends(c.setting)
		if err != nil {
			t.Fatal(err)
		}

		for claim, scope := range map[string]Scopes{"scope": ScopeSupport, "roles": ScopePublish} {
			o := VerifierOptions{Backends: backends, ScopeClaim: claim, UserClaim: "uid"} // the list is about sub alone
			explained, err := backendOf(t, o, c.claims, scope)

			named := strings.Contains(Detail(err), "HERALD_JWT_BACKENDS") && strings.Contains(explained, "HERALD_JWT_BACKENDS")
			if (c.admitted && err != nil) || (!c.admitted && (!errors.Is(err, ErrScope) || !named)) {
				t.Errorf("%q, %s of %s: %v; %s", c.setting, claim, c.claims, err, explained)
			}
		}
	}
}

func TestAmbiguousBackendsSettingIsRejected(t *testing.T) {
	for _, setting := range []string{"shop,*", "off,shop", "shop,,billing"} {
		_, err := ParseBackends(setting)
		if err == nil {
			t.Errorf("%q is accepted", setting)
		}
	}
}

func TestExplanationAdvisesAListIfAProvidersUsersCanAskForScopes(t *testing.T) {
	for _, c := range []struct {
		setting, claim string
		advised        bool
	}{{"*", "scope", true}, {"*", "roles", false}, {"shop", "scope", false}} {
		backends, _ := ParseBackends(c.setting)
		o := VerifierOptions{Backends: backends, ScopeClaim: c.claim, JWKS: []*JWKS{NewJWKS(nil, JWKSOptions{})}}

		explained, err := backendOf(t, o, claimsOf("shop", `"`+c.claim+`":"publish"`), ScopePublish)
		if err != nil || strings.Contains(explained, "HERALD_JWT_BACKENDS") != c.advised {
			t.Errorf("%+v: %v; %s", c, err, explained)
		}
	}
}
