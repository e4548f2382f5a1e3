package auth

import (
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"herald/internal/notify"
)

// TestUsersOfFurtherLibraries: tokens as backends write them that issue their own.
func TestUsersOfFurtherLibraries(t *testing.T) {
	const name = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/nameidentifier"
	for _, row := range []struct{ library, claim, claims, user string }{
		{"Hasura", "https://hasura.io/jwt/claims.x-hasura-user-id",
			`"sub":"x","https://hasura.io/jwt/claims":{"x-hasura-user-id":"42","x-hasura-default-role":"user"}`, "42"},
		{"ASP.NET", name, `"` + name + `":"42","unique_name":"ana"`, "42"},
		{"djangorestframework-simplejwt", "user_id", `"token_type":"access","user_id":42`, "42"},
		{"a Snowflake id", "", `"sub":1234567890123456789`, "1234567890123456789"},
		{"Laravel Passport", "", `"aud":"1","iat":1764000000.123456,"nbf":1764000000.123456,"sub":"42","scopes":[]`, "42"},
		{"a path whose names have dots", "a.b.c.d", `"a.b":{"c.d":7},"a.b.c":"x"`, "7"},
		{"a name that is a path too", "a.b", `"a.b":"name","a":{"b":"path"}`, "name"},
		{"a shorter name that is no object", "a.b.c", `"a":1,"a.b":{"c":"2"}`, ""},
	} {
		t.Run(row.library, func(t *testing.T) {
			v := NewVerifier(mustKeys(t, "a=HS256:"+secretA), VerifierOptions{UserClaim: row.claim, Leeway: 30 * time.Second, Now: atNow})
			p, err := v.Verify(t.Context(), hs256(t, `{"exp":1764003600,`+row.claims+`}`))
			if p.UserID != row.user || (err == nil) != (row.user != "") {
				t.Errorf("user %q, %v; want %q", p.UserID, err, row.user)
			}
		})
	}
}

// TestAKeyIDMayEndWithEqualsSigns: Cognito's do.
func TestAKeyIDMayEndWithEqualsSigns(t *testing.T) {
	v := verifier(t, "abc+d/e==RS256:@rsa.pem,old=HS256:"+secretA)
	wantVerify(t, v, signed(t, jwt.SigningMethodRS256, asymmetric().rsa, "abc+d/e="), nil)
}

// FuzzClaims: with any setting and any token, the user's id is valid.
func FuzzClaims(f *testing.F) {
	f.Add("user.id=42,roles=push", []byte(`{"user":{"id":42},"roles":["a","push"]}`))
	f.Add("a..b=x, c==y", []byte(`{"a":{"":{"b":null}},"c":"\u003dy"}`))
	f.Fuzz(func(t *testing.T, setting string, token []byte) {
		claims, err := readObject(token)
		required, errSetting := ParseRequiredClaims(setting)
		if err != nil || errSetting != nil {
			return
		}
		for _, r := range required {
			_ = r.check(claims)
			if id, err := newUserClaim(r.claim).of(claims); err == nil && !notify.ValidUserID(id) {
				t.Errorf("%s of %s is the user %q", r.claim, token, id)
			}
		}
	})
}
