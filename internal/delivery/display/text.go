// Package display formats the parts of an inbox item that also appear in emails and push notifications: the names of
// its actors, and its picture. It also makes user-supplied strings and URLs safe to show. web/inbox/rich.js does the
// same in the browser. Read text.go first.
package display

import (
	"strings"
	"unicode"

	"herald/internal/notify/translation/direction"
)

var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u0085", "\n", "\u2028", "\n", "\u2029", "\n")

// Clean shortens a string to at most limit characters. It removes control characters other than line feeds, and the
// characters that would change the text direction of whatever follows the string. Directional isolates stay, but are
// closed at the end of their line.
func Clean(s string, limit int) string {
	s = strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case r == '\t':
			return ' '
		case r != '\n' && unicode.IsControl(r), r >= '\u202a' && r <= '\u202e':
			return -1
		}
		return r
	}, lineBreaks.Replace(s)))
	if runes := []rune(s); len(runes) > limit {
		s = string(runes[:limit-1]) + "…"
	}
	return direction.Balance(s)
}

// OneLine is Clean for a string that must have no line breaks.
func OneLine(s string, limit int) string { return Clean(strings.Join(strings.Fields(s), " "), limit) }
