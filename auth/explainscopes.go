package auth

import "strings"

// scopeClaims are where issuers put scopes and roles.
var scopeClaims = []string{"scope", "scp", "scopes", "roles", "permissions", "realm_access.roles", "cognito:groups", "groups"}

// scopes says what a backend may do with the token. It is silent about a user's token, which has no
// scopes in any claim.
func (e *explanation) scopes() {
	if granted := e.claims.scopes(e.v.o.ScopeClaim); granted != 0 {
		e.ok("scopes", granted.inToken()+", from "+quotable(e.v.o.ScopeClaim, "the configured claim"))
		return
	}
	for _, name := range scopeClaims {
		if granted := e.claims.scopes(name); granted != 0 {
			e.hint("scopes", "none, but "+name+" has "+strings.ReplaceAll(granted.inToken(), " ", ", "),
				"set "+assign("HERALD_JWT_SCOPE_CLAIM", name)+" if this is a backend's token, and no user can get these values")
			return
		}
	}

	for _, name := range e.claims.scopeList(e.v.o.ScopeClaim) {
		if scopeNamed(name)&prefixedScopes != 0 {
			e.ok("scopes", "none: in a token, the scope "+name+" is spelled "+scopePrefix+name)
			return
		}
	}
}
