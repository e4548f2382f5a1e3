package login

import (
	"encoding/base64"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"

	"herald/auth"
	"herald/sessions"
)

// To tell an expiry from a logout, the gateway reads exp from the first eight cookies that have a JWT, except
// tokens that had already expired when the app admitted the user. If a rolling cookie has a lifetime of five
// minutes or more, its connection closes with 4001 after half of that. If the reconnect gets 401, the page's Push
// has the gateway check the current cookies, and having none counts as a logout. Changes to Auth.js's callback-url
// and csrf-token cookies are ignored.

// Some pages keep a short-lived JWT in a cookie and renew it, as Clerk's do. The app rejects an expired
// one as it does a logout, so only the token's exp tells the two apart. The token is not verified: it
// admits nobody, and only decides how its own browser's login ends. A token that was already expired
// when the app admitted the user is not what proves the login, and does not count.

const (
	maxTokens = 8                // of one visit; further ones are ignored
	appLeeway = 10 * time.Second // for how long an app may admit an expired token
	clockSkew = time.Second      // by how much the app's clock may be ahead
)

var jwtClaims = regexp.MustCompile(`eyJ[\w-]+\.(eyJ[\w-]+)\.`)

// token is a cookie that has a JWT with an expiry.
type token struct {
	cookie  string
	expires time.Time
}

func (t token) expired() bool             { return time.Until(t.expires) <= clockSkew }
func (t token) validAt(at time.Time) bool { return t.expires.Add(appLeeway).After(at) }
func (t token) id() string                { return sessions.Handle(t.cookie)[:8] }

func (v Visit) tokens() (found []token) {
	for name, value := range v.cookies() {
		match := jwtClaims.FindStringSubmatch(value)
		if match == nil {
			continue
		}
		var claims struct{ Exp float64 }
		text, err := base64.RawURLEncoding.DecodeString(match[1])
		if err == nil && json.Unmarshal(text, &claims) == nil && claims.Exp > 0 {
			found = append(found, token{name, time.Unix(int64(min(claims.Exp, 1<<40)), 0)})
		}
		if len(found) == maxTokens {
			break
		}
	}
	return found
}

// expiredSince returns the name of a cookie whose token has expired since an admission, or "".
func (v Visit) expiredSince(admitted time.Time) string {
	for _, t := range v.tokens() {
		if t.validAt(admitted) && t.expired() {
			return shorten(t.cookie)
		}
	}
	return ""
}

// Expiring identifies the cookies of an admitted visit that have a valid JWT, for Visit.Expired. It is
// no secret.
func (c *Checker) Expiring(v Visit, p auth.Principal) string {
	var ids []string
	for _, t := range v.tokens() {
		if t.validAt(c.admittedAt(p)) {
			ids = append(ids, t.id())
		}
	}
	return strings.Join(ids, ",")
}

// Expired reports whether the visit has an expired JWT in one of the cookies that Checker.Expiring found
// in the same browser. The app's rejection of such a visit is no logout.
func (v Visit) Expired(expiring string) bool {
	return slices.ContainsFunc(v.tokens(), func(t token) bool { return t.expired() && strings.Contains(expiring, t.id()) })
}
