package auth

import (
	"slices"
	"strings"
)

// ErrNoLogin is ErrCredentials for cookies of which the app says that they log nobody in.
var ErrNoLogin = refuse(ErrCredentials, "not logged in to the app")

// CookieHeader joins a request's Cookie fields into one (RFC 9113, section 8.2.3). It returns "" if there
// are none, or if they contain a control character, which no header may (RFC 9110, section 5.5).
func CookieHeader(headerValues []string) string {
	header := strings.Join(slices.DeleteFunc(slices.Clone(headerValues), func(v string) bool { return v == "" }), "; ")
	if !only(header, func(c byte) bool { return c >= ' ' && c != 0x7f || c == '\t' }) {
		return ""
	}
	return header
}

// HasToken reports whether the request has a JWT, valid or not, in any place.
func (c Credentials) HasToken() bool {
	return c.Bearer.Present || c.Query.Present || c.Subprotocol.Present
}
