package auth

import "strings"

// Scopes is a set of permissions of a backend.
type Scopes uint16

// The scopes. An API key without a scope list has ScopesAll and all later ones, which allow
// everything. ScopesAll keeps the value with which it was released.
const (
	ScopePublish   Scopes = 1 << iota // send notifications
	ScopeSessions                     // create, list, change and revoke sessions
	ScopePresence                     // ask who is online
	ScopeOnline                       // the same as ScopePresence
	ScopeBroadcast                    // manage topics, and publish to topics and to everyone
	ScopeTimeline                     // read any user's timeline, with titles and addresses
	ScopeSupport                      // resend, resubscribe and export; whatever admits ScopeTimeline admits it too
	ScopeSending                      // pause, resume and discard e-mail and pushes
	ScopeLive                         // update live resources, and decide who may watch them

	ScopesAll = ScopePublish | ScopeSessions | ScopePresence
)

// scopeNames maps scopes to their names in settings, in the order in which String prints them.
var scopeNames = []struct {
	scope Scopes
	name  string
}{
	{ScopePublish, "publish"},
	{ScopeSessions, "sessions"},
	{ScopePresence, "presence"},
	{ScopeOnline, "online"},
	{ScopeBroadcast, "broadcast"},
	{ScopeTimeline, "timeline"},
	{ScopeSupport, "support"},
	{ScopeSending, "sending"},
	{ScopeLive, "live"},
}

// String returns the names of the scopes, separated by spaces (RFC 6749, section 3.3).
func (s Scopes) String() string {
	var names []string
	for _, n := range scopeNames {
		if s&n.scope != 0 {
			names = append(names, n.name)
		}
	}
	return strings.Join(names, " ")
}

// scopeNamed returns the scope with the given name, or 0. Names are case-sensitive.
func scopeNamed(name string) Scopes {
	for _, n := range scopeNames {
		if n.name == name {
			return n.scope
		}
	}
	return 0
}

// prefixedScopes begin with scopePrefix in a JWT, because existing tokens may have roles with their plain names.
const (
	prefixedScopes = ScopeSupport | ScopeSending
	scopePrefix    = "herald:"
)

// scopeInToken is scopeNamed for a name in a JWT.
func scopeInToken(name string) Scopes {
	if plain, ok := strings.CutPrefix(name, scopePrefix); ok {
		return scopeNamed(plain) & prefixedScopes
	}

	return scopeNamed(name) &^ prefixedScopes
}

// inToken is String with the names that a JWT needs.
func (s Scopes) inToken() string {
	names := strings.Fields(s.String())
	for i, name := range names {
		if scopeNamed(name)&prefixedScopes != 0 {
			names[i] = scopePrefix + name
		}
	}

	return strings.Join(names, " ")
}
