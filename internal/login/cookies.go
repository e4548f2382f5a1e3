package login

import (
	"slices"
	"strings"
)

// CookieHeader joins a request's Cookie fields into one (RFC 9113, section 8.2.3). It returns "" if there
// are none, or if they contain a control character, which no header may (RFC 9110, section 5.5).
func CookieHeader(headerValues []string) string {
	header := strings.Join(slices.DeleteFunc(slices.Clone(headerValues), func(v string) bool { return v == "" }), "; ")
	if strings.ContainsFunc(header, isControl) {
		return ""
	}
	return header
}

func isControl(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }
