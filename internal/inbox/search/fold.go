package search

import (
	"strings"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// fold removes the differences that a search ignores: case, accents, width and presentation forms.
func fold(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(text)
	}

	folded := make([]byte, 0, len(text))
	for _, r := range text {
		folded = append(folded, cachedFold(r)...)
	}

	// Compose the whole text, because a Japanese voiced mark may have been typed as a character separate from its kana.
	return string(norm.NFC.Bytes(folded))
}

const blockSize = 128

// blocks caches foldRune for the first 65,536 characters, because folding would otherwise take most of a search's time.
var blocks [1 << 16 / blockSize]atomic.Pointer[[blockSize]string]

func cachedFold(r rune) string {
	index := int(r / blockSize)
	if index >= len(blocks) {
		return foldRune(r)
	}

	block := blocks[index].Load()
	if block == nil { // no lock is needed, because concurrent searches compute identical blocks
		block = new([blockSize]string)
		for i := range block {
			block[i] = foldRune(rune(index*blockSize + i))
		}
		blocks[index].Store(block)
	}

	return block[r%blockSize]
}

func foldRune(r rune) string {
	var folded []byte
	for _, part := range norm.NFKD.String(string(r)) {
		if !ignored(part) {
			folded = appendLetter(folded, part)
		}
	}

	// Compose again, so that か does not match the first half of が, nor 하 the start of 한.
	return string(norm.NFC.Bytes(folded))
}

// ignored reports whether a character is an accent, an optional vowel mark, or invisible. Other marks,
// such as those of Japanese, Thai and Hindi, make a different word.
func ignored(r rune) bool {
	switch {
	case r >= '\u0300' && r <= '\u036f': // Latin, Greek and Cyrillic accents
		return true
	case r == '\u0640': // the Arabic tatweel, a stroke that only stretches a word
		return true
	case r >= '\u0590' && r <= '\u08ff': // Hebrew, Arabic and their neighbours
		return unicode.In(r, unicode.Mn, unicode.Cf)
	}

	return unicode.In(r, unicode.Cf, unicode.Variation_Selector)
}

// spellings maps characters that Unicode does not decompose to what people type instead.
var spellings = map[rune]string{
	'ß': "ss", 'æ': "ae", 'œ': "oe", 'ø': "o", 'ł': "l", 'đ': "d", 'ħ': "h",
	'‘': "'", '’': "'", '“': `"`, '”': `"`, '„': `"`, '‐': "-",

	'\u0671': "\u0627", // Arabic alef wasla becomes alef
	'\u0629': "\u0647", // Arabic teh marbuta becomes heh
	'\u0649': "\u064a", // Arabic alef maksura becomes yeh
	'\u06cc': "\u064a", // Persian yeh becomes Arabic yeh
	'\u06a9': "\u0643", // Persian kaf becomes Arabic kaf
}

func appendLetter(folded []byte, r rune) []byte {
	switch {
	case r >= '\u0660' && r <= '\u0669': // Arabic digits
		return append(folded, '0'+byte(r-'\u0660'))
	case r >= '\u06f0' && r <= '\u06f9': // Persian digits
		return append(folded, '0'+byte(r-'\u06f0'))
	}

	// Convert to upper case first, because ς and σ, or ı and i, are different lower-case letters with the same capital.
	r = unicode.ToLower(unicode.ToUpper(r))
	if spelling, ok := spellings[r]; ok {
		return append(folded, spelling...)
	}

	return utf8.AppendRune(folded, r)
}
