package auth

import "strings"

// scopeClaims are where issuers put scopes and roles.
var scopeClaims = []string{"scope", "scp", "scopes", "roles", "permissions", "realm_access.roles", "cognito:groups", "groups"}

// scopes says what a backend may do with the token. It is silent about a user's token, which has no
// scopes in any claim.
func (e *explanation) scopes() {
	granted, reason := e.v.grantedScopes(e.claims.object, e.v.o.ScopeClaim)
	if reason != "" {
		e.hint("scopes", "none: the token's "+e.claims.scopes(e.v.o.ScopeClaim).inToken()+" cannot be used, because "+reason,
			"list its sub in HERALD_JWT_BACKENDS only if this is a backend's token, and no user can get a token with that sub")
		return
	}

	if granted != 0 {
		advice := ""
		if len(e.v.o.JWKS) > 0 && e.v.o.OpenToUsers() {
			advice = "replace the * in HERALD_JWT_BACKENDS with your backends' subjects: a user's token from this issuer may get these scopes too"
		}

		e.hint("scopes", granted.inToken()+", from "+quotable(e.v.o.ScopeClaim, "the configured claim"), advice)
		return
	}

	for _, name := range scopeClaims {
		claimed := e.claims.scopes(name)
		if claimed == 0 {
			continue
		}

		advice := "set " + assign("HERALD_JWT_SCOPE_CLAIM", name)
		if _, reason := e.v.grantedScopes(e.claims.object, name); reason != "" {
			advice += " and list its sub in HERALD_JWT_BACKENDS"
		}

		e.hint("scopes", "none, but "+name+" has "+strings.ReplaceAll(claimed.inToken(), " ", ", "),
			advice+" if this is a backend's token, and no user can get these values")
		return
	}

	for _, name := range e.claims.scopeList(e.v.o.ScopeClaim) {
		if scopeNamed(name)&prefixedScopes != 0 {
			e.ok("scopes", "none: in a token, the scope "+name+" is spelled "+scopePrefix+name)
			return
		}
	}
}
