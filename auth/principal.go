// Package auth authenticates requests: it turns API keys, JWTs and session cookies
// into a Principal, or an error whose Detail may be sent to the client. It also
// decides from which Origins a request with a cookie is accepted.
//
// It parses HTTP header fields but imports no HTTP library, and looks sessions up
// through functions that the caller supplies. Neither its errors nor its values ever
// print a secret or a token.
//
// Key sets do not use the keyfunc library, because it needs a kid and lets any key sign for any
// issuer.
package auth

import (
	"hash/fnv"
	"io"
	"strings"
	"time"
)

// Method is the kind of credential that a principal was authenticated by.
type Method string

// The methods.
const (
	MethodSession Method = "session" // a session cookie
	MethodLogin   Method = "login"   // cookies that the app has recognized
	MethodJWT     Method = "jwt"     // a JSON Web Token, in any place of the request
	MethodAPIKey  Method = "apikey"  // a configured API key
)

// Principal is an authenticated user or backend.
type Principal struct {
	UserID        string // the user it acts for; empty for API keys
	Name          string // what is logged and rate-limited: the API key's name, else the user id
	Method        Method
	Scopes        Scopes    // what it may do besides being UserID; none for sessions
	Unscoped      bool      // an API key that was configured without a scope list
	SessionHandle string    // the session's handle or the hash of a login's cookies, never a secret; empty for the other methods
	Expires       time.Time // when the credential expires; zero: never
	Issued        time.Time // the JWT's iat; zero if it has none, and for the other methods
	Key           KeyHash   // the key that signed the JWT; 0 for the other methods
	Guessed       bool      // the request also had a session id that was not found, and might be a guess
	Replaced      bool      // the app has replaced one of a login's cookies, which must not be repeated
	ReplacedNames string    // the names of those cookies, comma-separated, for the log

	withheld string // why the scopes in the JWT do not count; empty if they do
}

// KeyHash identifies a key that verifies JWTs, and is the same on all nodes. 0 means no key. A configured key is known by
// its ID alone, which tells nothing about its secret. A provider's key may have no ID, or the ID of another key, so its
// hash also covers its issuer and its public numbers.
type KeyHash uint64

func hashOfKey(identity ...string) KeyHash {
	h := fnv.New64a()
	_, _ = io.WriteString(h, strings.Join(identity, "\x00")) // never fails
	return KeyHash(h.Sum64())
}

// Has reports whether the principal was granted all of s. It is false if s is empty.
func (p Principal) Has(s Scopes) bool {
	return s != 0 && p.Scopes&s == s
}
