package search

import (
	"strings"
	"unicode"
)

// separate maps CJK and Arabic punctuation to a space, because people type it between words without a space.
func separate(r rune) rune {
	cjk := r >= '\u3000' && r <= '\u303f' && unicode.IsPunct(r)
	if cjk || strings.ContainsRune("，；！？（）｡｢｣､\u060c\u061b\u061f", r) {
		return ' '
	}

	return r
}

// isPunctuation reports whether r is punctuation, or a symbol that serves as a bracket or quote. Other symbols, as in
// c++ and $5, belong to the word.
func isPunctuation(r rune) bool {
	return unicode.IsPunct(r) || strings.ContainsRune("<>`", r)
}

// trimPunctuation removes the punctuation around a folded word.
func trimPunctuation(word string) string {
	word = strings.TrimLeftFunc(word, isPunctuation)
	trimmed := strings.TrimRightFunc(word, isPunctuation)

	// Keep the # of c# or f#, because a single letter would match nearly everything.
	if len(trimmed) == 1 && strings.HasPrefix(word[1:], "#") {
		return word[:2]
	}

	return trimmed
}
