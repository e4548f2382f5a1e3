// Package pushjson encodes the JSON payloads of push notifications. Push services limit a payload's bytes, so it also
// measures and shortens strings by their encoded size.
package pushjson

import (
	"sort"
	"unicode/utf8"

	"herald/internal/base/plainjson"
)

// Marshal encodes a payload of strings and integers, without escaping HTML characters.
func Marshal(v any) []byte {
	text, _ := plainjson.Marshal(v) // cannot fail for strings and integers
	return text
}

// Size returns the length of a string's JSON encoding in bytes, without the quotes.
func Size(s string) int { return len(Marshal(s)) - 2 }

// Cut returns s if its Size is at most maxSize. Otherwise it shortens s to fit, and ends it with "…", or returns "" if
// none of s fits. It never cuts inside a UTF-8 sequence.
func Cut(s string, maxSize int) string {
	const mark = "…"
	if len(s) <= maxSize && Size(s) <= maxSize {
		return s
	}
	head := func(end int) string {
		for end > 0 && end < len(s) && !utf8.RuneStart(s[end]) {
			end--
		}
		return s[:end]
	}
	end := sort.Search(min(len(s), maxSize), func(i int) bool { return Size(head(i+1)) > maxSize-len(mark) })
	if head(end) == "" {
		return ""
	}
	return head(end) + mark
}
