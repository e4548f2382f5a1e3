// Package pushjson encodes the JSON payloads of push notifications. Push services limit a payload's bytes, so it also
// measures and shortens strings by their encoded size.
package pushjson

import (
	"bytes"
	"encoding/json"
	"sort"
	"unicode/utf8"
)

// Marshal encodes a payload of strings and integers, without escaping HTML characters.
func Marshal(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // cannot fail for strings and integers
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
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
