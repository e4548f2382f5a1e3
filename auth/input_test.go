package auth

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

func keysOfFile(entry, content string) (*JWTKeys, error) {
	return ParseJWTKeys([]string{entry}, func(string) ([]byte, error) { return []byte(content), nil })
}

// inUTF16 is ASCII text as Windows PowerShell writes it.
func inUTF16(text string) string {
	return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
}

func TestPublicKeysAsEditorsSaveThem(t *testing.T) {
	clean := string(publicPEM(t, asymmetric().ed.Public()))
	token := signed(t, jwt.SigningMethodEdDSA, asymmetric().ed, "a")
	escaped := strings.ReplaceAll(clean, "\n", `\n`)
	for _, content := range []string{"\ufeff" + clean, "  " + strings.ReplaceAll(clean, "\n", "\r\n  "), escaped, inUTF16(clean)} {
		for _, entry := range []string{"a=EdDSA:@file", "a=EdDSA:" + escaped} {
			keys, err := keysOfFile(entry, content)
			if err != nil {
				t.Fatalf("%q: %v", content, err)
			}
			wantVerify(t, NewVerifier(keys, VerifierOptions{Now: atNow}), token, nil)
		}
		if _, err := keysOfFile("a=HS256:@file", content); err == nil {
			t.Errorf("the public key %q is taken as a secret", content)
		}
	}
}

func TestAnHMACFileCountsAsTextAndAsBytes(t *testing.T) {
	for _, content := range []string{"\ufeff" + secretA, inUTF16(secretA + "\r\n"), "  " + secretA + " "} {
		keys, err := keysOfFile("a=HS256:@file", content)
		if err != nil {
			t.Fatal(err)
		}
		v := NewVerifier(keys, VerifierOptions{Now: atNow})
		for secret, want := range map[string]error{secretA: nil, content: nil, secretB: errSignature} {
			wantVerify(t, v, signed(t, jwt.SigningMethodHS256, []byte(secret), "a"), want)
		}
	}
}

func TestTheScopeClaim(t *testing.T) {
	for _, c := range []struct {
		claim, member string
		want          Scopes
	}{
		{"scp", `"scp":"publish broadcast"`, ScopePublish | ScopeBroadcast},
		{"scp", `"scp":"herald:support"`, ScopeSupport},
		{"scp", `"scp":"herald:sending herald:publish"`, ScopeSending},
		{"scp", `"scp":["support","timeline"]`, ScopeTimeline},
		{"scp", `"scp":"publish online"`, ScopePublish | ScopeOnline},
		{"roles", `"roles":["admin","sessions"],"scope":"publish"`, ScopeSessions},
		{"realm_access.roles", `"realm_access":{"roles":["presence"]}`, ScopePresence},
		{"https://app.example/roles", `"https://app.example/roles":["publish"]`, ScopePublish},
		{"roles", `"roles":["may not publish"]`, 0},
		{"roles", `"roles":{"publish":false}`, 0},
		{"", `"scp":"publish","roles":["publish"]`, 0},
	} {
		v := NewVerifier(mustKeys(t, "a=HS256:"+secretA), VerifierOptions{Now: atNow, ScopeClaim: c.claim, Backends: Backends{all: true}})
		if p, err := v.Verify(t.Context(), hs256(t, claimsOf("42", c.member))); err != nil || p.Scopes != c.want {
			t.Errorf("%q of %s: %q, %v; want %q", c.claim, c.member, p.Scopes, err, c.want)
		}
	}
}

func TestScopesInAnotherClaimAreExplained(t *testing.T) {
	v, token := verifier(t, "a=HS256:"+secretA), hs256(t, claimsOf("42", `"roles":["publish"]`))
	_, err := NewAuthenticator(&APIKeys{}, v, nil, nil).Publisher(t.Context(), Given(token, true, nil), ScopePublish)
	if !errors.Is(err, ErrScope) || !strings.Contains(Detail(err), "HERALD_JWT_SCOPE_CLAIM") {
		t.Errorf("the backend is told %v", err)
	}
	checks := v.Explain(t.Context(), token)
	if !slices.ContainsFunc(checks, func(c Check) bool { return !c.Problem && strings.Contains(c.Advice, "HERALD_JWT_SCOPE_CLAIM=roles") }) {
		t.Errorf("the operator is told %+v", checks)
	}
}

// Only requests that closely follow a fetch may pass while the next one is under way.
func TestRequestsAfterAQuietTimeWaitForTheKeys(t *testing.T) {
	k := asymmetric()
	first, second := keySetOf(t, k.ed.Public(), `,"kid":"old"`), keySetOf(t, k.ed.Public(), `,"kid":"new"`)
	token := signed(t, jwt.SigningMethodEdDSA, k.ed, "old")
	for quiet, want := range map[time.Duration]error{90 * time.Second: nil, 10 * time.Minute: errKeyID} {
		synctest.Test(t, func(t *testing.T) {
			sets := make(chan string, 1)
			j := NewJWKS(func(context.Context, bool) ([]byte, error) {
				if set, ok := <-sets; ok {
					return []byte(set), nil
				}
				return []byte(second), nil
			}, JWKSOptions{})
			v := NewVerifier(&JWTKeys{}, VerifierOptions{Now: atNow, JWKS: []*JWKS{j}})
			sets <- first
			wantVerify(t, v, token, nil)
			time.Sleep(quiet)
			go wantVerify(t, v, token, errKeyID) // fetches
			synctest.Wait()
			go wantVerify(t, v, token, want)
			synctest.Wait()
			close(sets)
			synctest.Wait()
		})
	}
}

func TestAnEmptyKeySetWithdrawsTheLastKey(t *testing.T) {
	k := asymmetric()
	p, v := jwksVerifier(t, keySetOf(t, k.ed.Public(), `,"kid":"k"`), "")
	token := signed(t, jwt.SigningMethodEdDSA, k.ed, "k")
	wantVerify(t, v, token, nil)
	p.set(`{"error":"try later"}`, nil, time.Minute)
	wantVerify(t, v, token, nil)
	p.set(`{"keys":[]}`, nil, time.Minute)
	wantVerify(t, v, token, errKeyID)
}

func TestATrailingSlashOfTheIssuerIsNamed(t *testing.T) {
	v := NewVerifier(mustKeys(t, "a=HS256:"+secretA), VerifierOptions{Now: atNow, Issuers: []string{"https://sso.example"}})
	for iss, named := range map[string]bool{"https://sso.example/": true, "https://other.example/": false} {
		_, err := v.Verify(t.Context(), hs256(t, claimsOf("42", `"iss":"`+iss+`"`)))
		if !errors.Is(err, errIssuer) || strings.Contains(Detail(err), "trailing slash") != named {
			t.Errorf("%s: %v", iss, err)
		}
	}
}
